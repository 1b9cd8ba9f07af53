{{- $v := include "proconsul.values" . | fromJson }}
{{- if or $v.hasAgents (not $v.externalServers.enabled) }}
{{- $component := ternary "agent" "server" $v.hasAgents }}
# The addresses of all servers or agents, by which they join each other and sidecars find them.
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list $v "server") | nindent 2 }}
  {{- with $v.server.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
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
  ports:
    - {name: {{ $v.scheme }}, port: {{ $v.port }}}
    {{- if not $v.hasAgents }}
    - {name: grpc, port: 8502}
    {{- if and $v.tls $v.hasHTTP }}
    - {name: http, port: 8500}
    {{- end }}
    {{- end }}
{{- if $v.dns.enabled }}
{{- $ports := list (dict "name" "dns-tcp" "port" 53 "targetPort" 8600) (dict "name" "dns-udp" "port" 53 "targetPort" 8600 "protocol" "UDP") }}
---
{{ include "proconsul.service" (list $v "dns" $component $v.dns $ports) }}
{{- end }}
{{- if and $v.server.exposeService.enabled (not $v.hasAgents) }}
{{- $ports := list }}
{{- range $name, $port := merge (dict "serf" $v.server.ports.serflan.port "rpc" 8300 "grpc" 8502) $v.apiPorts }}
  {{- $ports = append $ports (dict "name" $name "port" $port "nodePort" (get $v.server.exposeService.nodePort $name)) }}
{{- end }}
---
{{ include "proconsul.service" (list $v "expose-servers" "server" $v.server.exposeService $ports) }}
{{- end }}
---
{{ include "proconsul.budget" (list $v $component) }}
{{- end }}
