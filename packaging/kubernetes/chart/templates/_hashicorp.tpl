{{/* Values of HashiCorp's chart that have another name here. values.schema.json refuses those without a counterpart. */}}
{{- define "proconsul.renamed" -}}
global.image: image
global.imagePullPolicy: imagePullPolicy
global.imagePullSecrets: imagePullSecrets
global.datacenter: datacenter
global.domain: domain
global.logLevel: logLevel
global.recursors: server.config.recursors
global.peering.enabled: peering.enabled
global.tls.enabled: tls
global.tls.enableAutoEncrypt: externalServers.agents.autoEncrypt
global.tls.caCert: secrets.caCert
global.tls.caKey: secrets.caKey
global.acls.manageSystemACLs: acls
global.acls.bootstrapToken: secrets.token
global.gossipEncryption.secretName: secrets.gossipKey.secretName
global.gossipEncryption.secretKey: secrets.gossipKey.secretKey
server.snapshotAgent.enabled: backups.enabled
server.snapshotAgent.configSecret: backups.configSecret
server.snapshotAgent.resources: backups.resources
connectInject.replicas: controller.replicas
connectInject.resources: controller.resources
connectInject.nodeSelector: controller.nodeSelector
connectInject.tolerations: controller.tolerations
connectInject.namespaceSelector: sidecar.namespaceSelector
connectInject.k8sAllowNamespaces: sidecar.namespaces
connectInject.transparentProxy.defaultEnabled: sidecar.transparentProxy
connectInject.sidecarProxy.resources: sidecar.resources
connectInject.consulNamespaces.mirroringK8SPrefix: mirrorNamespaces.prefix
connectInject.apiGateway.managedGatewayClass.serviceType: gatewayAPI.serviceType
connectInject.apiGateway.managedGatewayClass.deployment.defaultInstances: gatewayAPI.replicas
{{- end }}

{{/* Changes a copy of the values, so that ours say what those of HashiCorp's chart say. */}}
{{- define "proconsul.translate" -}}
{{- $v := . }}
{{- range $theirs, $ours := include "proconsul.renamed" . | fromYaml }}
  {{- $from := $v }}
  {{- range splitList "." $theirs | initial }}{{ $from = get $from . | default dict }}{{ end }}
  {{- $value := get $from (splitList "." $theirs | last) }}
  {{- if or $value (kindIs "bool" $value) }}
    {{- $to := $v }}
    {{- range splitList "." $ours | initial }}{{ $to = get $to . }}{{ end }}
    {{- $_ := set $to (splitList "." $ours | last) $value }}
  {{- end }}
{{- end }}

{{- /* It has YAML and JSON in strings. */}}
{{- range $place := list (list $v.server "nodeSelector") (list $v.controller "nodeSelector") (list $v.sidecar "namespaceSelector") (list $v.meshGateway.service "annotations") (list $v.server "tolerations") (list $v.controller "tolerations") (list $v.server "extraConfig") }}
  {{- $text := get (first $place) (last $place) }}
  {{- if and $text (kindIs "string" $text) }}
    {{- $parsed := printf "value:%s" ($text | replace "\t" " " | nindent 2) | fromYaml }}
    {{- if $parsed.Error }}{{ fail (printf "%s cannot be read: %s" (last $place) $parsed.Error) }}{{ end }}
    {{- $_ := set (first $place) (last $place) $parsed.value }}
  {{- end }}
{{- end }}

{{- $global := $v.global | default dict }}
{{- $_ := set $v.server "config" (mergeOverwrite ($v.server.extraConfig | default dict) $v.server.config) }}
{{- if has "*" $v.sidecar.namespaces }}{{ $_ := set $v.sidecar "namespaces" list }}{{ end }}
{{- if not (dig "connectInject" "k8sAllowNamespaces" true $v) }}{{ fail "connectInject.k8sAllowNamespaces is empty, which is not supported: name a namespace, or *" }}{{ end }}
{{- with $global.gossipEncryption }}{{ $_ := set $v "gossipEncryption" (not (empty (or .autoGenerate .secretName))) }}{{ end }}
{{- if dig "adminPartitions" "enabled" false $global }}{{ $_ := set $v "partition" (dig "adminPartitions" "name" "default" $global) }}{{ end }}
{{- if $global.enableConsulNamespaces }}{{ $_ := set $v.mirrorNamespaces "enabled" (dig "connectInject" "consulNamespaces" "mirroringK8S" true $v) }}{{ end }}
{{- with dig "snapshotAgent" "interval" "" $v.server }}{{ $_ := set $v.backups "schedule" (printf "@every %s" .) }}{{ end }}
{{- if and $v.server.bootstrapExpect (ne (int $v.server.bootstrapExpect) (int $v.server.replicas)) }}
  {{- fail "server.bootstrapExpect is always server.replicas: remove it, or set server.join" }}
{{- end }}
{{- $hasServers := dig "enabled" "-" $v.server | toString | replace "-" (dig "enabled" (not $v.externalServers.enabled) $global | toString) }}
{{- if eq $hasServers (toString $v.externalServers.enabled) }}
  {{- fail "an installation has either its own servers or external ones: check server.enabled, global.enabled and externalServers.enabled" }}
{{- end }}
{{- end }}
