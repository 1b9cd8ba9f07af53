{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.hasUIService }}
{{- $service := $v.ui.service }}
{{- $ports := list }}
{{- range $name, $port := $v.apiPorts }}
  {{- $ports = append $ports (dict "name" $name "port" (get $service.port $name) "targetPort" $port "nodePort" (get $service.nodePort $name)) }}
{{- end }}
{{ include "proconsul.service" (list $v "ui" "server" $service $ports) }}
{{- with $ingress := $v.ui.ingress }}
{{- if .enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "proconsul.metadata" (list $v "ui") | nindent 2 }}
  annotations: {{ .annotations | default dict | toJson }}
spec:
  {{- with .ingressClassName }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls: {{ .tls | default list | toJson }}
  rules:
    {{- range .hosts }}
    - host: {{ .host | default "" | quote }}
      http:
        paths:
          {{- range .paths | default (list "/") }}
          - path: {{ quote . }}
            pathType: {{ $ingress.pathType }}
            backend: {service: {name: consul-ui, port: {number: {{ get $service.port $v.uiScheme }}}}}
          {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- if $v.hasTraefikTransport }}
---
apiVersion: traefik.io/v1alpha1
kind: ServersTransport
metadata:
  {{- include "proconsul.metadata" (list $v "ui") | nindent 2 }}
spec:
  serverName: {{ quote $v.api.serverName }}
  rootCAsSecrets: [{{ $v.secrets.caCert.name }}]
{{- end }}
{{- end }}
