{{/* Refuses values that do not go together. Takes the review and the values. */}}
{{- define "proconsul.check" -}}
{{- $refusals := (first .).refusals }}{{ $v := last . }}{{ $external := $v.externalServers }}{{ $global := $v.global }}
{{- $images := dict (empty $global.image | ternary "image" "global.image") $v.image }}
{{- if not $external.enabled }}{{ $_ := set $images "server.image" $v.server.image }}{{ end }}
{{- if $v.client.enabled }}{{ $_ := set $images "client.image" $v.client.image }}{{ end }}
{{- range $path, $image := $images }}
  {{- /* In our own value, a plain `consul` may be a local build of Proconsul. */}}
  {{- $origin := eq $path "image" | ternary "" `|^(docker\.io/)?(library/)?` }}
  {{- if regexMatch (printf `((^|/)hashicorp[a-z]*/%s)consul(-enterprise)?([:@]|$)` $origin) (toString $image) }}
    {{- $_ := set $refusals $path (printf "%s is HashiCorp's image, which lacks the commands that this chart runs. Name Proconsul's image, or remove this value." $image) }}
  {{- else if and $image (ne $path "image") (not (contains "proconsul" $image)) }}
    {{- $_ := set (first $).notes $path (printf "Make sure that %s is an image of Proconsul. The pods do not start with one of Consul." $image) }}
  {{- end }}
{{- end }}
{{- if not $v.image }}{{ $_ := set $refusals "image" "It is empty. Name Proconsul's image, or remove this value." }}{{ end }}

{{- if eq (dig "enabled" (dig "enabled" (not $external.enabled) $global) $v.server) $external.enabled }}
  {{- $_ := set $refusals "server.enabled" "An installation has either its own servers or external ones. Set one of server.enabled and externalServers.enabled to true, and the other to false." }}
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
  {{- if and (or $v.hasAgents $v.client.enabled) (or $v.partition $v.mirrorNamespaces.enabled) }}
    {{- $_ := set $refusals (empty $v.client.enabled | ternary "externalServers.agents.enabled" "client.enabled") "Agents cannot join external servers with a partition or mirrored namespaces. Set this to false, which needs servers of Proconsul." }}
  {{- end }}
  {{- if and $v.hasAgents $v.tls $external.useSystemRoots (not $v.secrets.caCert.secretName) }}
    {{- $_ := set $refusals "externalServers.useSystemRoots" "Agents verify the servers by their own CA. Name it in global.tls.caCert." }}
  {{- end }}
  {{- if and $v.client.enabled $v.tls (not (or $v.clientsAutoEncrypt $v.secrets.caKey.secretName)) }}
    {{- $_ := merge $refusals (dict "client.enabled" "The agents need certificates. Set global.tls.enableAutoEncrypt, or name the CA's key in global.tls.caKey.") }}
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
    {{- $_ := set $refusals "server.connect" "Sidecars, gateways and auto-encrypt need the mesh. Remove this value, or set connectInject.enabled to false and disable all gateways and auto-encrypt." }}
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
  {{- $_ := set $refusals (empty $v.server.snapshotAgent.enabled | ternary "backups.enabled" "server.snapshotAgent.enabled") "Backups need a destination. Set backups.config, backups.configSecret or backups.volumeClaim." }}
{{- end }}
{{- if and $v.backups.enabled $v.backups.configSecret.secretName (not $v.backups.configSecret.secretKey) }}
  {{- $_ := set $refusals "backups.configSecret.secretKey" "It is missing. Name the key that holds the configuration." }}
{{- end }}
{{- end }}
