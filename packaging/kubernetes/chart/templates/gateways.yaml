{{- $v := include "proconsul.values" . | fromJson }}
{{- range $v.gateways }}
{{- $component := printf "gateway-%s" .name }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "proconsul.metadata" (list $v $component) | nindent 2 }}
---
{{ include "proconsul.budget" (list $v $component) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "proconsul.metadata" (list $v $component) | nindent 2 }}
spec:
  replicas: {{ .replicas }}
  selector: {matchLabels: {app: consul, component: {{ $component }}}}
  template:
    metadata:
      labels: {app: consul, component: {{ $component }}, consul.hashicorp.com/connect-inject-managed-by: {{ $v.podLabel }}}
    spec:
      {{- include "proconsul.pod" (list $v .) | nindent 6 }}
      {{- include "proconsul.spread" $component | nindent 6 }}
      serviceAccountName: consul-{{ $component }}
      automountServiceAccountToken: false
      containers:
        # The webhook adds its command, and what it needs to reach the servers.
        - name: gateway
          {{- include "proconsul.container" $v | nindent 10 }}
          resources: {{ toJson .resources }}
          # Until its callers have learned that it goes.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          volumeMounts:
            {{- range $index, $volume := .extraVolumes }}
            - {name: extra-{{ $index }}, mountPath: /consul/userconfig/{{ .name }}, readOnly: true}
            {{- end }}
      volumes:
        {{- range $index, $volume := .extraVolumes }}
        - name: extra-{{ $index }}
          {{ .type }}: { {{- ternary "secretName" "name" (eq .type "secret") }}: {{ .name }}, items: {{ .items | default list | toJson }}}
        {{- end }}
{{- end }}
{{- with $v.meshGateway }}
{{- if .enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list $v "mesh-gateway") | nindent 2 }}
  annotations: {{ .service.annotations | default dict | toJson }}
spec:
  type: {{ .service.type }}
  selector: {app: consul, component: gateway-{{ .consulServiceName }}}
  ports: [{name: gateway, port: {{ .service.port }}, targetPort: 8443{{ with .service.nodePort }}, nodePort: {{ . }}{{ end }}}]
{{- end }}
{{- end }}
