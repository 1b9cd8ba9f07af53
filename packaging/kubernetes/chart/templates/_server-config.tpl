{{/* The servers' options, before server.config is added. Takes the values. */}}
{{- define "proconsul.serverConfig" -}}
{{- $v := . }}{{ $federation := $v.global.federation -}}
{{ include "proconsul.sharedConfig" (list $v $v.server) }}
server: true
{{- if not $v.server.join }}
bootstrap_expect: {{ $v.server.bootstrapExpect | default $v.server.replicas }}
{{- end }}
retry_join: {{ prepend ($v.server.join | default list) $v.gossipAddress | toJson }}
# A pod that restarts stays a voter, and autopilot never shrinks the cluster below its size.
leave_on_terminate: false
autopilot: {min_quorum: {{ $v.server.replicas }}}
connect:
  enabled: {{ $v.server.connect }}
{{- if $federation.enabled }}
  enable_mesh_gateway_wan_federation: true
{{- with $federation.primaryDatacenter }}
primary_datacenter: {{ quote . }}
{{- end }}
{{- if and $v.isSecondary $federation.primaryGateways }}
primary_gateways: {{ toJson $federation.primaryGateways }}
{{- end }}
{{- end }}
ui_config:
  enabled: {{ $v.ui.enabled }}
  {{- if and $v.ui.enabled (dig "enabled" $v.global.metrics.enabled $v.ui.metrics) }}
  metrics_provider: {{ quote $v.ui.metrics.provider }}
  metrics_proxy: {base_url: {{ quote $v.ui.metrics.baseURL }}}
  {{- end }}
  {{- with $v.ui.dashboardURLTemplates.service }}
  dashboard_url_templates: {service: {{ quote . }}}
  {{- end }}
{{- if or $v.mirrorNamespaces.enabled $v.partition }}
tenancy: {enabled: true}
{{- end }}
ports:
  {{- if ne (int $v.server.ports.serflan.port) 8301 }}
  serf_lan: {{ $v.server.ports.serflan.port }}
  {{- end }}
  grpc: {{ ternary -1 8502 $v.tls }}
  grpc_tls: {{ ternary 8502 -1 $v.tls }}
{{- if $v.tls }}
  http: {{ ternary 8500 -1 $v.hasHTTP }}
  https: 8501
{{- $verify := $v.global.tls.verify }}
tls:
  internal_rpc: {verify_incoming: {{ $verify }}, verify_outgoing: {{ $verify }}, verify_server_hostname: {{ $verify }}}
{{- end }}
{{- if $v.clientsAutoEncrypt }}
auto_encrypt: {allow_tls: true}
{{- end }}
{{- if $v.acls }}
acl: {enabled: true, default_policy: deny, down_policy: extend-cache{{ if $v.isSecondary }}, enable_token_replication: true{{ end }}}
{{- end }}
{{- with $v.server.limits.requestLimits }}
{{- if ne .mode "disabled" }}
limits: {request_limits: {mode: {{ eq .mode "enforce" | ternary "enforcing" .mode }}, read_rate: {{ .readRate }}, write_rate: {{ .writeRate }}}}
{{- end }}
{{- end }}
{{- if $v.server.auditLogs.enabled }}
audit:
  enabled: true
  sink: { {{- range $v.server.auditLogs.sinks }}{{ quote .name }}: {{ omit . "name" | toJson }}, {{ end }}}
{{- end }}

{{- $entry := dict }}
{{- with $v.connectInject.centralConfig }}
  {{- if and .enabled $v.connectInject.enabled }}
    {{- with .proxyDefaults }}{{ $_ := set $entry "config" . }}{{ end }}
    {{- with .defaultProtocol }}{{ $_ := merge $entry (dict "config" (dict "protocol" .)) }}{{ end }}
  {{- end }}
{{- end }}
{{- with and $v.meshGateway.enabled $v.meshGateway.globalMode }}{{ $_ := set $entry "mesh_gateway" (dict "mode" .) }}{{ end }}
{{- with $entry }}
config_entries: {bootstrap: [{{ merge . (dict "kind" "proxy-defaults" "name" "global") | toJson }}]}
{{- end }}
{{- end }}
