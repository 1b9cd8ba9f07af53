{{- $v := include "proconsul.values" . | fromJson }}
{{- $annotations := dict }}
{{- if and $v.global.metrics.enabled $v.global.metrics.enableGatewayMetrics }}
  {{- $annotations = dict "prometheus.io/scrape" "true" "prometheus.io/port" "20200" "prometheus.io/path" "/metrics" }}
{{- end }}
{{- $hasWebhook := and $v.gateways (lookup "admissionregistration.k8s.io/v1" "MutatingWebhookConfiguration" "" (print $v.prefix "-controller")) }}
{{- range $v.gateways }}
{{- $component := printf "gateway-%s" .name }}
{{- if eq .kind "ingress" }}
  {{- /* Its listeners may have ports such as 80. */}}
  {{- $_ := set . "securityContext" (dict "sysctls" (list (dict "name" "net.ipv4.ip_unprivileged_port_start" "value" "0"))) }}
{{- end }}
---
{{ include "proconsul.account" (list $v $component .) }}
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
      {{- include "proconsul.podMetadata" (list $v . (dict "component" $component "consul.hashicorp.com/connect-inject-managed-by" $v.podLabel) $annotations) | nindent 6 }}
    spec:
      {{- include "proconsul.pod" (list $v .) | nindent 6 }}
      {{- if not .topologySpreadConstraints }}{{ include "proconsul.spread" $component | nindent 6 }}{{ end }}
      serviceAccountName: consul-{{ $component }}
      automountServiceAccountToken: false
      {{- $installed := lookup "apps/v1" "Deployment" $v.namespace (print "consul-" $component) }}
      {{- if or (not $hasWebhook) (dig "spec" "template" "spec" "overhead" "" $installed) }}
      # Helm creates the webhook after this Deployment, and a pod that misses it never becomes a gateway. Kubernetes refuses
      # a pod with an overhead and no RuntimeClass, so none is created until the webhook is there to remove this field.
      overhead: {cpu: 1m}
      {{- end }}
      containers:
        # The webhook adds its command, and what it needs to reach the servers.
        - name: gateway
          {{- include "proconsul.container" $v | nindent 10 }}
          resources: {{ toJson .resources }}
          # Until its callers have learned that it goes.
          lifecycle: {preStop: {sleep: {seconds: {{ .terminationGracePeriodSeconds | default 5 | min 5 }}}}}
          {{- with .hostPort }}
          ports: [{containerPort: 8443, hostPort: {{ . }}}]
          {{- end }}
          volumeMounts:
            {{- include "proconsul.extraMounts" . | indent 12 }}
      volumes:
        {{- include "proconsul.extraVolumes" . | indent 8 }}
{{- if eq .kind "mesh" }}
{{- $port := dict "name" "gateway" "port" .service.port "targetPort" 8443 "nodePort" .service.nodePort }}
---
{{ include "proconsul.service" (list $v "mesh-gateway" $component .service (list $port)) }}
{{- else if eq .kind "ingress" }}
{{- $ports := .service.ports | default (list (dict "port" 8080) (dict "port" 8443)) }}
{{- range $index, $port := $ports }}{{ $_ := set $port "name" (printf "gateway-%d" $index) }}{{ end }}
---
{{ include "proconsul.service" (list $v .name $component .service $ports) }}
{{- end }}
{{- end }}
