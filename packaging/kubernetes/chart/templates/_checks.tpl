{{/* Refuses values that do not go together. Takes the review and the values. */}}
{{- define "proconsul.check" -}}
{{- $refusals := (first .).refusals }}{{ $v := last . }}{{ $external := $v.externalServers }}{{ $global := $v.global }}
{{- $images := dict (empty $global.image | ternary "image" "global.image") $v.image }}
{{- if not $external.enabled }}{{ $_ := set $images "server.image" $v.server.image }}{{ end }}
{{- if $v.client.enabled }}{{ $_ := set $images "client.image" $v.client.image }}{{ end }}
{{- range $path, $image := $images }}
  {{- if regexMatch `((^|/)hashicorp[a-z]*/|^(docker\.io/)?(library/)?)consul(-enterprise)?([:@]|$)` (toString $image) }}
    {{- $_ := set $refusals $path (printf "%s is HashiCorp's image, which lacks the commands that this chart runs. Name Proconsul's image, or remove this value." $image) }}
  {{- else if and $image (ne $path "image") (not (contains "proconsul" $image)) }}
    {{- $_ := set (first $).notes $path (printf "Make sure that %s is an image of Proconsul. The pods do not start with one of Consul." $image) }}
  {{- end }}
{{- end }}

{{- if eq (dig "enabled" (dig "enabled" (not $external.enabled) $global) $v.server) $external.enabled }}
  {{- $_ := set $refusals "server.enabled" "An installation has either its own servers or external ones. Set exactly one of server.enabled, which follows global.enabled, and externalServers.enabled." }}
{{- end }}
{{- if $external.enabled }}
  {{- if not $external.hosts }}{{ $_ := set $refusals "externalServers.hosts" "List the addresses or names of the servers." }}{{ end }}
  {{- if contains `"exec=` (toJson $external.hosts) }}{{ $_ := set $refusals "externalServers.hosts" "Commands are not run to find the servers. Give addresses, names, or a cloud query such as provider=aws." }}{{ end }}
  {{- if or (eq $v.clusterName "default") (eq $v.prefix "consul") (not (regexMatch "^[a-z0-9][a-z0-9-]{0,40}$" $v.clusterName)) }}
    {{- $_ := set $refusals "clusterName" "With external servers, it tells this cluster from the others. Choose lower-case letters, digits and dashes, other than default and consul." }}
  {{- end }}
  {{- if and $v.acls (not $external.k8sAuthMethodHost) }}
    {{- $_ := set $refusals "externalServers.k8sAuthMethodHost" "The servers ask this cluster's API server about each pod. Give the URL at which they reach it." }}
  {{- end }}
  {{- if $v.backups.enabled }}{{ $_ := set $refusals "backups.enabled" "It is for the chart's own servers. Run the snapshot agent beside external ones." }}{{ end }}
  {{- if and $v.hasAgents (or $v.partition $v.mirrorNamespaces.enabled $external.useSystemRoots) }}
    {{- $_ := set $refusals "externalServers.agents.enabled" "These agents work only without partition, mirrorNamespaces and externalServers.useSystemRoots. Remove those, or the agents." }}
  {{- end }}
  {{- if $v.client.enabled }}
    {{- $_ := set $refusals "client.enabled" "Agents on each node need the chart's own servers. Remove this value, and set externalServers.agents.enabled if the servers run Consul." }}
  {{- end }}
{{- else }}
  {{- if not (has $v.partition (list "" "default")) }}
    {{- $_ := set $refusals (empty $global.adminPartitions.enabled | ternary "partition" "global.adminPartitions.name") "The chart's own servers are in the partition default. Set externalServers to use another." }}
  {{- end }}
  {{- if and $v.server.bootstrapExpect (lt (int $v.server.bootstrapExpect) (int $v.server.replicas)) }}
    {{- $_ := set $refusals "server.bootstrapExpect" (printf "It is less than server.replicas (%v), so the servers could form several datacenters. Make the two equal, or remove this value." $v.server.replicas) }}
  {{- end }}
  {{- if and $v.server.separateNodes $v.server.affinity }}
    {{- $_ := set $refusals "server.separateNodes" "server.affinity replaces the rule that this value adds. Put a podAntiAffinity there, and remove this value." }}
  {{- end }}
  {{- if and (not $v.server.connect) (or $v.connectInject.enabled $v.gateways $v.gatewayAPI.enabled $v.clientsAutoEncrypt) }}
    {{- $_ := set $refusals "server.connect" "Sidecars, gateways and auto-encrypt need the mesh. Remove this value, or turn those off, beginning with connectInject.enabled." }}
  {{- end }}
  {{- if and $v.client.enabled $v.client.exposeGossipPorts $v.server.exposeGossipAndRPCPorts (eq (int $v.server.ports.serflan.port) 8301) }}
    {{- $_ := set $refusals "server.ports.serflan.port" "The client agents take port 8301 of each node. Choose another for the servers, such as 9301." }}
  {{- end }}
  {{- if and $global.federation.enabled (not (and $v.tls $v.meshGateway.enabled)) }}
    {{- $_ := set $refusals "global.federation.enabled" "Datacenters federate over TLS and through mesh gateways. Set global.tls.enabled and meshGateway.enabled." }}
  {{- end }}
  {{- if and $v.acls $global.acls.replicationToken.secretName (not $v.isSecondary) }}
    {{- $_ := set $refusals "global.acls.replicationToken" "It is for secondary datacenters. Set global.federation.enabled and .primaryDatacenter, or remove this value." }}
  {{- end }}
{{- end }}
{{- if and $global.federation.enabled $global.federation.createFederationSecret (or $v.isSecondary $external.enabled) }}
  {{- $_ := set $refusals "global.federation.createFederationSecret" "Only the chart's own servers in the primary datacenter can write that Secret. Remove this value." }}
{{- end }}
{{- if and $v.isSecondary $v.gatewayAPI.enabled }}
  {{- $_ := set $refusals (empty $v.apiGateway.enabled | ternary "gatewayAPI.enabled" "apiGateway.enabled") "Gateways are not supported in a secondary datacenter. Run them in the primary, or use ingressGateways." }}
{{- end }}
{{- if and $v.connectInject.enabled (not (dig "k8sAllowNamespaces" true $v.connectInject)) }}
  {{- $_ := set $refusals "connectInject.k8sAllowNamespaces" "It is empty. Name a namespace or *, or set connectInject.enabled to false." }}
{{- end }}
{{- if and $v.syncCatalog.enabled $global.enableConsulNamespaces }}
  {{- range $key, $ours := dict "mirroringK8S" $v.mirrorNamespaces.enabled "mirroringK8SPrefix" $v.mirrorNamespaces.prefix }}
    {{- if ne (dig $key $ours $v.syncCatalog.consulNamespaces) $ours }}
      {{- $_ := set $refusals (print "syncCatalog.consulNamespaces." $key) "Pods and synced Services share this setting. Make it equal to the one in connectInject.consulNamespaces." }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and $v.ui.enabled $v.ui.ingress.enabled (not $external.enabled) (not (and $v.ui.ingress.hosts $v.ui.service.enabled)) }}
  {{- $_ := set $refusals "ui.ingress.enabled" "An Ingress needs a host and a Service. Set ui.ingress.hosts, and leave ui.service.enabled on." }}
{{- end }}
{{- if and $v.meshGateway.enabled (eq (toString $v.meshGateway.wanAddress.source) "Static") (not $v.meshGateway.wanAddress.static) }}
  {{- $_ := set $refusals "meshGateway.wanAddress.static" "It is empty. Give the address at which other networks reach the gateway." }}
{{- end }}
{{- $names := list }}
{{- range $v.gateways }}
  {{- if has .name $names }}{{ $_ := set $refusals (print .kind "Gateways.gateways") (printf "Two gateways have the name %v. Rename one." .name) }}{{ end }}
  {{- $names = append $names .name }}
{{- end }}
{{- if and $v.backups.enabled (not (or $v.backups.config $v.backups.configSecret.secretName $v.backups.volumeClaim)) }}
  {{- $_ := set $refusals "backups.enabled" "Backups need a destination. Set backups.config, backups.configSecret or backups.volumeClaim." }}
{{- end }}
{{- if and $v.backups.enabled $v.backups.configSecret.secretName (not $v.backups.configSecret.secretKey) }}
  {{- $_ := set $refusals "backups.configSecret.secretKey" "It is missing. Name the key that holds the configuration." }}
{{- end }}
{{- end }}

{{/* Adds notes where the result may surprise somebody who knows HashiCorp's chart. Takes the review and the values. */}}
{{- define "proconsul.remark" -}}
{{- $review := first . }}{{ $notes := $review.notes }}{{ $v := last . }}{{ $global := $v.global }}{{ $given := $review.root.Values }}
{{- if or $given.global $given.connectInject $given.ui $given.client }}
  {{- if and $v.tls (not $global.tls.enabled) }}
    {{- $_ := set $notes "global.tls.enabled" "TLS is on, unlike in HashiCorp's chart, so the API and the UI use HTTPS. Set this to false for programs that expect HTTP on port 8500." }}
  {{- end }}
  {{- if and $v.acls (not $global.acls.manageSystemACLs) }}
    {{- $_ := set $notes "global.acls.manageSystemACLs" "ACLs are on, unlike in HashiCorp's chart, so requests need a token and each service its own service account. Set this to false to do without." }}
  {{- end }}
  {{- if and $v.syncCatalog.enabled (not $v.syncCatalog.toK8S) }}
    {{- $_ := set $notes "syncCatalog.toK8S" "It is off, while HashiCorp's chart has it on by default. Set it to get Services for the services of the catalog." }}
  {{- end }}
{{- end }}
{{- if and $given.client (not (hasKey $v.client "enabled")) }}
  {{- $_ := set $notes "client" "No agents run on the nodes. Older versions of HashiCorp's chart ran them by default, so set client.enabled if a program calls one." }}
{{- end }}
{{- if and $v.hasUIService $v.ui.service.nodePort.http (not $v.hasHTTP) }}
  {{- $_ := set $notes "ui.service.nodePort.http" "The UI has only HTTPS. Set ui.service.nodePort.https instead, or set global.tls.httpsOnly to false." }}
{{- end }}
{{- if not $v.gatewayAPI.enabled }}
  {{- if $v.apiGateway.enabled }}
    {{- $_ := set $notes "apiGateway.enabled" "No Gateways are run, because Helm did not find the definitions of the Gateway API. Apply them, and upgrade with gatewayAPI.enabled." }}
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
  {{- $_ := set $notes "global.metrics.enableAgentMetrics" "To scrape the agents, Prometheus needs their CA if TLS is on, and a token with agent:read if ACLs are on." }}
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
