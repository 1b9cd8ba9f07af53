{{/* The options that servers and the agents of nodes share. Takes the values, and those of the component. */}}
{{- define "proconsul.sharedConfig" -}}
{{- $v := first . -}}
datacenter: {{ quote $v.datacenter }}
domain: {{ quote $v.domain }}
log_level: {{ (last .).logLevel | default $v.logLevel | quote }}
{{- if $v.global.logJSON }}
log_json: true
{{- end }}
data_dir: /consul/data
retry_interval: 2s
auto_reload_config: true
{{- if $v.hasAgentMetrics }}
{{- with $v.global.metrics }}
telemetry:
  prometheus_retention_time: {{ quote .agentMetricsRetentionTime }}
  disable_hostname: {{ .disableAgentHostName }}
  enable_host_metrics: {{ .enableHostMetrics }}
  prefix_filter: [{{ range .prefixFilter.allowList }}"+{{ trimPrefix "+" . }}", {{ end }}{{ range .prefixFilter.blockList }}"-{{ trimPrefix "-" . }}", {{ end }}]
{{- end }}
{{- end }}
{{- end }}

{{/* The annotations of an agent's pod. Takes the values and the agent's configuration. */}}
{{- define "proconsul.agentAnnotations" -}}
{{- $v := first . -}}
kubectl.kubernetes.io/default-container: consul
checksum/config: {{ last . | sha256sum | quote }}
{{- if $v.hasAgentMetrics }}
prometheus.io/scrape: "true"
prometheus.io/scheme: {{ ternary "http" "https" $v.hasHTTP }}
prometheus.io/port: {{ ternary "8500" "8501" $v.hasHTTP | quote }}
prometheus.io/path: /v1/agent/metrics
prometheus.io/param_format: prometheus
{{- end }}
{{- end }}

{{/* This and the following templates print further elements of a list. They take the values of a component. */}}
{{- define "proconsul.extraVariables" -}}
{{- if and (or .securityContext .containerSecurityContext.server .containerSecurityContext.client) (not (hasKey (.extraEnvironmentVars | default dict) "CONSUL_DISABLE_PERM_MGMT")) }}
{{- /* As root, the image's entry point would change the user, for which the container lacks the capabilities. */}}
- {name: CONSUL_DISABLE_PERM_MGMT, value: "true"}
{{- end }}
{{- range $name, $value := .extraEnvironmentVars }}
- {{ dict "name" $name "value" $value | toJson }}
{{- end }}
{{- end }}

{{- define "proconsul.extraArguments" -}}
{{- range .extraVolumes }}
{{- if .load }}
- -config-dir=/consul/userconfig/{{ .name }}
{{- end }}
{{- end }}
{{- end }}

{{- define "proconsul.extraMounts" -}}
{{- range $index, $volume := .extraVolumes }}
- {name: extra-{{ $index }}, mountPath: /consul/userconfig/{{ .name }}, readOnly: true}
{{- end }}
{{- end }}

{{- define "proconsul.extraVolumes" -}}
{{- range $index, $volume := .extraVolumes }}
- name: extra-{{ $index }}
  {{ .type }}: { {{- ternary "secretName" "name" (eq .type "secret") }}: {{ .name }}, items: {{ .items | default list | toJson }}}
{{- end }}
{{- end }}
