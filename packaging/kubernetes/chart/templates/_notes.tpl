{{/* Adds notes where the result may surprise somebody who knows HashiCorp's chart. Takes the review and the values. */}}
{{- define "proconsul.remark" -}}
{{- $review := first . }}{{ $notes := $review.notes }}{{ $v := last . }}{{ $global := $v.global }}{{ $given := $review.root.Values }}
{{- if or $given.global $given.connectInject $given.ui $given.client }}
  {{- if and $v.tls (not $global.tls.enabled) }}
    {{- $_ := set $notes "global.tls.enabled" "TLS is on, unlike in HashiCorp's chart, so the API and the UI use HTTPS. For programs that expect HTTP on port 8500, set global.tls.httpsOnly to false, or pass the chart's hashicorp-defaults.yaml before your values." }}
  {{- end }}
  {{- if and $v.acls (not (or $global.acls.manageSystemACLs $global.bootstrapACLs)) }}
    {{- $_ := set $notes "global.acls.manageSystemACLs" "ACLs are on, unlike in HashiCorp's chart, so requests need a token and each service its own service account. To do without, set this to false before you add pods to the mesh, or pass the chart's hashicorp-defaults.yaml before your values." }}
  {{- end }}
  {{- if and $v.externalServers.enabled (not $v.hasAgents) }}
    {{- $_ := set $notes "externalServers.enabled" "If these servers run Consul, sidecars and gateways start only with externalServers.agents.enabled." }}
  {{- end }}
  {{- if and $v.syncCatalog.enabled (not $v.syncCatalog.toK8S) }}
    {{- $_ := set $notes "syncCatalog.toK8S" "It is off, while HashiCorp's chart has it on by default. Set it to get Services for the services of the catalog." }}
  {{- end }}
{{- end }}
{{- range $name, $block := pick $given "ui" "dns" }}
  {{- if and $block (not $v.externalServers.enabled) (not (get $v $name).enabled) (not (has (toString $block.enabled) (list "false" "-"))) }}
    {{- $_ := set $notes (print $name ".enabled") "It is off, because it follows global.enabled. Set it to true if you need it." }}
  {{- end }}
{{- end }}
{{- if and $given.client (not (hasKey $v.client "enabled")) }}
  {{- $_ := set $notes "client" "No agents run on the nodes. Older versions of HashiCorp's chart ran them by default, so set client.enabled if a program calls one." }}
{{- end }}
{{- if and $v.client.enabled $v.externalServers.enabled $v.acls }}
  {{- $_ := set $notes "client.enabled" "With external servers, the agent on each node holds the token of global.acls.bootstrapToken. The mesh does not need these agents, so set externalServers.agents.enabled instead if no program calls them." }}
{{- end }}
{{- $httpPorts := dict "server.exposeService.nodePort.http" (and $v.server.exposeService.enabled $v.server.exposeService.nodePort.http) }}
{{- if $v.hasUIService }}{{ $_ := merge $httpPorts (dict "ui.service.nodePort.http" $v.ui.service.nodePort.http "ui.service.port.http" (ne (int $v.ui.service.port.http) 80)) }}{{ end }}
{{- range $path, $isSet := $httpPorts }}
  {{- if and $isSet (not $v.hasHTTP) }}{{ $_ := set $notes $path (printf "The servers have only HTTPS. Set %ss instead, or set global.tls.httpsOnly to false." $path) }}{{ end }}
{{- end }}
{{- if and $global.adminPartitions.enabled (not (or $v.externalServers.enabled (hasKey $v.server.exposeService "enabled"))) }}
  {{- $_ := set $notes "server.exposeService.enabled" "The servers are not exposed. Set this to true if the clusters of other partitions have to reach them." }}
{{- end }}
{{- if and $v.acls $v.connectInject.enabled (eq (toJson $v.connectInject.aclBindingRuleSelector) `""`) }}
  {{- $_ := set $notes "connectInject.aclBindingRuleSelector" "The service account default still cannot join the mesh. Give each service its own." }}
{{- end }}
{{- if and $v.syncCatalog.enabled (hasKey $v.syncCatalog "k8sDenyNamespaces") (not (has "kube-system" $v.syncCatalog.k8sDenyNamespaces)) }}
  {{- $_ := set $notes "syncCatalog.k8sDenyNamespaces" "The Services of kube-system and kube-public are still synced only with the annotation consul.hashicorp.com/service-sync." }}
{{- end }}
{{- range $name, $block := pick $v "global" "server" "client" "connectInject" "meshGateway" }}
  {{- if pick ($block.extraLabels | default dict) "app" "component" }}
    {{- $_ := set $notes (print $name ".extraLabels") "The labels app and component keep their values, because the chart's selectors use them." }}
  {{- end }}
{{- end }}
{{- with and $review.root.Release.IsUpgrade (lookup "apps/v1" "Deployment" $v.namespace "consul-controller") }}
  {{- $flags := (first .spec.template.spec.containers).command | join " " }}
  {{- range $name, $was := dict "tls" (contains "-http-addr=https:" $flags) "acls" (regexMatch "-(login-method|token-file)=" $flags) }}
    {{- if ne $was (get $v $name) }}
      {{- $_ := set $notes $name "WARNING: This upgrade changes how proxies reach the servers. Restart all pods with a sidecar, and all gateways. Until then, they may enforce outdated intentions." }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if not $v.gatewayAPI.enabled }}
  {{- if $v.apiGateway.enabled }}
    {{- $_ := set $notes "apiGateway.enabled" "No Gateways are run, because Helm did not find the definitions of the Gateway API. Apply its standard channel from https://gateway-api.sigs.k8s.io, and upgrade with --set gatewayAPI.enabled=true." }}
  {{- else if values $v.connectInject.apiGateway.managedGatewayClass | compact }}
    {{- $_ := set $notes "connectInject.apiGateway" "No Gateways are run until you apply the definitions of the Gateway API and set gatewayAPI.enabled." }}
  {{- end }}
{{- end }}
{{- if and $v.hasController $v.customResources (not (dig "enabled" true $v.controller)) }}
  {{- $_ := set $notes "controller.enabled" "The controller runs, because other features need it. Set customResources to false to keep it from writing config entries." }}
{{- end }}
{{- if and $v.tls $global.tls.enableAutoEncrypt (not (or $v.client.enabled $v.hasAgents)) }}
  {{- $_ := set $notes "global.tls.enableAutoEncrypt" "The chart runs no client agents. For agents elsewhere, set auto_encrypt.allow_tls in the servers' configuration." }}
{{- end }}
{{- if and $v.hasAgentMetrics $v.externalServers.enabled }}
  {{- $_ := set $notes "global.metrics.enableAgentMetrics" "External servers have their own configuration. Set telemetry.prometheus_retention_time there." }}
{{- else if and $v.hasAgentMetrics (or $v.acls (not $v.hasHTTP)) }}
  {{- $_ := set $notes "global.metrics.enableAgentMetrics" (printf "With TLS, Prometheus needs the CA, and the server_name server.%s.%s for the servers. With ACLs, it needs a token with agent:read." $v.datacenter $v.domain) }}
{{- end }}
{{- if and $v.externalServers.enabled $given.ui $v.ui.enabled }}{{ $_ := set $notes "ui" "The external servers serve the UI, so the chart makes no Service for it." }}{{ end }}
{{- if and $v.externalServers.enabled $given.dns $v.dns.enabled (not $v.hasAgents) }}{{ $_ := set $notes "dns" "The external servers answer DNS queries, so the chart makes no Service for that." }}{{ end }}
{{- if and $v.connectInject.enabled (or $v.connectInject.centralConfig.proxyDefaults $v.connectInject.centralConfig.defaultProtocol) }}
  {{- $_ := set $notes "connectInject.centralConfig" "The chart's own servers write this into the entry proxy-defaults, once. The built-in proxy does not use Envoy's options for StatsD." }}
{{- end }}
{{- if and $global.federation.enabled $v.acls }}
  {{- $_ := set $notes "global.federation.enabled" "The token of a pod is valid only in its own datacenter. For upstreams in another, let the anonymous token read services and nodes." }}
{{- end }}
{{- end }}

{{/* A line for each message in a map by path. */}}
{{- define "proconsul.messages" -}}
{{- range $path, $message := . }}
- {{ printf "%s: %s" $path $message | replace "\n" " " }}
{{- end }}
{{- end }}

{{/* All notes with their heading, or nothing. Takes the values. */}}
{{- define "proconsul.notes" -}}
{{- with .notes -}}
These values are ignored, or need your attention:
{{- include "proconsul.messages" . }}
{{- end }}
{{- end }}
