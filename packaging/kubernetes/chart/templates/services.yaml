{{- $v := include "proconsul.values" . | fromJson }}
{{- if or $v.hasAgents (not $v.externalServers.enabled) }}
{{- $component := ternary "agent" "server" $v.hasAgents }}
# The addresses of all servers or agents, by which they join each other and sidecars find them.
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: consul, component: {{ $component }}}
  ports: [{name: server, port: 8300}]
---
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list $v "api") | nindent 2 }}
spec:
  selector: {app: consul, component: {{ $component }}}
  ports: [{name: {{ $v.scheme }}, port: {{ $v.port }}}{{ if not $v.hasAgents }}, {name: grpc, port: 8502}{{ end }}]
---
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list $v "dns") | nindent 2 }}
spec:
  selector: {app: consul, component: {{ $component }}}
  ports: [{name: dns-tcp, port: 53, targetPort: 8600}, {name: dns-udp, port: 53, targetPort: 8600, protocol: UDP}]
---
{{ include "proconsul.budget" (list $v $component) }}
{{- end }}
