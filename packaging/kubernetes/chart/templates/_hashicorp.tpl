{{/* Changes the reviewed values, so that ours say what those of HashiCorp's chart say. Takes the review and the values. */}}
{{- define "proconsul.translate" -}}
{{- $review := first . }}{{ $v := last . }}{{ $global := $v.global }}{{ $inject := $v.connectInject }}
{{- range $path, $value := $review.renamed }}
  {{- $block := $v }}
  {{- range splitList "." $path | initial }}{{ $block = get $block . }}{{ end }}
  {{- $_ := set $block (splitList "." $path | last) $value }}
{{- end }}

{{- range list $v.server $v.client }}{{ $_ := set . "config" (mergeOverwrite (.extraConfig | default dict) (.config | default dict)) }}{{ end }}
{{- with $global.recursors }}{{ $_ := set $v.server.config "recursors" . }}{{ $_ := set $v.client.config "recursors" . }}{{ end }}
{{- if has "*" $v.sidecar.namespaces }}{{ $_ := set $v.sidecar "namespaces" list }}{{ end }}
{{- with omit $global.gossipEncryption "logLevel" }}
  {{- $_ := set $v "gossipEncryption" (not (empty (or .enabled .autoGenerate .secretName))) }}
  {{- if not $v.gossipEncryption }}
    {{- $_ := set $review.notes "global.gossipEncryption" "Gossip is not encrypted, because neither autoGenerate nor secretName is set. Set one before the first installation." }}
  {{- end }}
{{- end }}
{{- if and $global.bootstrapACLs (not (hasKey $global.acls "manageSystemACLs")) }}{{ $_ := set $v "acls" true }}{{ end }}
{{- $secrets := list }}
{{- range $v.imagePullSecrets }}{{ $secrets = append $secrets (kindIs "string" . | ternary (dict "name" .) .) }}{{ end }}
{{- $_ := set $v "imagePullSecrets" $secrets }}
{{- if $global.adminPartitions.enabled }}{{ $_ := set $v "partition" $global.adminPartitions.name }}{{ end }}
{{- if $global.enableConsulNamespaces }}{{ $_ := set $v.mirrorNamespaces "enabled" $inject.consulNamespaces.mirroringK8S }}{{ end }}
{{- with $v.server.snapshotAgent.interval }}{{ $_ := set $v.backups "schedule" (printf "@every %s" .) }}{{ end }}
{{- with $v.syncCatalog.k8sSourceNamespace }}
  {{- $_ := set $v.syncCatalog "k8sAllowNamespaces" (list .) }}
  {{- $_ := unset $v.syncCatalog "k8sDenyNamespaces" }}
{{- end }}
{{- if not $v.syncCatalog.k8sAllowNamespaces }}{{ $_ := set $v.syncCatalog "toConsul" false }}{{ end }}
{{- if and $v.apiGateway.enabled ($review.root.Capabilities.APIVersions.Has "gateway.networking.k8s.io/v1") }}
  {{- $_ := set $v.gatewayAPI "enabled" true }}
{{- end }}
{{- $_ := set $v "hasUIService" (and $review.root.Values.ui $v.ui.enabled $v.ui.service.enabled (not $v.externalServers.enabled)) }}
{{- $_ := set $v "hasAgentMetrics" (and $global.metrics.enabled $global.metrics.enableAgentMetrics) }}

{{- $defaults := dict }}
{{- if $inject.default }}{{ $_ := set $defaults "connect-inject" true }}{{ end }}
{{- if dig "defaultEnabled" $global.metrics.enabled $inject.metrics }}{{ $_ := set $defaults "enable-metrics" true }}{{ end }}
{{- with $inject.metrics.defaultPrometheusScrapePort }}{{ if ne (int .) 20200 }}{{ $_ := set $defaults "prometheus-scrape-port" . }}{{ end }}{{ end }}
{{- if not $inject.transparentProxy.defaultOverwriteProbes }}{{ $_ := set $defaults "transparent-proxy-overwrite-probes" false }}{{ end }}
{{- with $inject.sidecarProxy.concurrency }}{{ $_ := set $defaults "consul-envoy-proxy-concurrency" . }}{{ end }}
{{- $_ := set $v.sidecar "defaultAnnotations" $defaults }}

{{- /* HashiCorp's chart has no name for a cluster. The URL of its API server usually tells it from the others. */}}
{{- if and $v.externalServers.enabled (eq $v.clusterName "default") $v.externalServers.k8sAuthMethodHost }}
  {{- $_ := set $v "clusterName" (sha256sum $v.externalServers.k8sAuthMethodHost | trunc 8 | printf "k8s-%s") }}
  {{- $_ := set $review.notes "clusterName" (printf "It is %s, which was derived from externalServers.k8sAuthMethodHost. Put it into your values before that URL changes." $v.clusterName) }}
{{- end }}
{{- /* A file with client agents has all that these agents need, and its servers may run Consul. */}}
{{- if and $v.externalServers.enabled $v.client.enabled (not (or $v.partition $v.mirrorNamespaces.enabled)) }}
  {{- $_ := set $v.externalServers.agents "enabled" true }}
  {{- with $v.client.join }}{{ $_ := merge $v.externalServers.agents.config (dict "retry_join" .) }}{{ end }}
{{- end }}
{{- if and $global.federation.enabled (not $v.externalServers.enabled) }}{{ include "proconsul.translateFederation" $v }}{{ end }}

{{- $features := dict "server" (not $v.externalServers.enabled) "global.tls" $v.tls "global.acls" $v.acls }}
{{- $_ := set $features "connectInject.consulNamespaces" $global.enableConsulNamespaces }}
{{- $_ := set $features "syncCatalog.consulNamespaces" $global.enableConsulNamespaces }}
{{- $_ := set $features "connectInject.apiGateway.managedGatewayClass" $v.gatewayAPI.enabled }}
{{- range list "externalServers" "client" "dns" "ui" "ui.service" "ui.ingress" "syncCatalog" "connectInject" "apiGateway" "meshGateway" "terminatingGateways" "ingressGateways" "global.federation" "global.metrics" "global.adminPartitions" "server.snapshotAgent" "server.exposeService" }}
  {{- $block := $v }}
  {{- range splitList "." . }}{{ $block = get $block . }}{{ end }}
  {{- $_ := set $features . $block.enabled }}
{{- end }}
{{- range $path, $isOn := $features }}{{ if not (or $isOn (hasKey $review.refusals (print $path ".enabled"))) }}{{ include "proconsul.excuse" (list $review $path) }}{{ end }}{{ end }}
{{- end }}

{{/* A datacenter is a secondary one if it names another as the primary, or loads the options from the primary's Secret. */}}
{{- define "proconsul.translateFederation" -}}
{{- $v := . }}
{{- $primary := $v.global.federation.primaryDatacenter | default $v.server.config.primary_datacenter | default $v.datacenter }}
{{- $_ := set $v "isSecondary" (ne (toString $primary) $v.datacenter) }}
{{- $secret := $v.secrets.caKey.secretName | default "consul-federation" }}
{{- range $v.server.extraVolumes }}
  {{- if and .load (contains `"serverConfigJSON"` (toJson .items)) }}{{ $_ := set $v "isSecondary" true }}{{ $secret = .name }}{{ end }}
{{- end }}
{{- if $v.isSecondary }}
  {{- if not $v.secrets.token.secretName }}{{ $_ := set $v.secrets "token" $v.global.acls.replicationToken }}{{ end }}
  {{- range $purpose, $key := dict "caCert" "caCert" "caKey" "caKey" "gossipKey" "gossipEncryptionKey" "token" "replicationToken" }}
    {{- if not (get $v.secrets $purpose).secretName }}{{ $_ := set $v.secrets $purpose (dict "secretName" $secret "secretKey" $key) }}{{ end }}
  {{- end }}
  {{- /* All datacenters share policies and config entries, and a controller deletes the entries with its cluster's name. */}}
  {{- $name := lower $v.datacenter | replace "_" "-" | printf "consul-%s" }}
  {{- if eq $v.clusterName "default" }}{{ $_ := set $v "clusterName" $name }}{{ end }}
  {{- $_ := set $v "prefix" ($v.prefix | default $name) }}
{{- end }}
{{- end }}
