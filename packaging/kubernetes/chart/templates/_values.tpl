{{/* The values with everything that follows from them, as JSON. Every template begins with these. */}}
{{- define "proconsul.values" -}}
{{- /* The templates of a chart share their context, so only the first has to do the work. */}}
{{- if not (hasKey . "proconsulValues") }}{{ $_ := set . "proconsulValues" (include "proconsul.computeValues" .) }}{{ end }}
{{- .proconsulValues }}
{{- end }}

{{- define "proconsul.computeValues" -}}
{{- $v := .Values | toJson | fromJson }}
{{- $table := .Files.Get "rules.yaml" | fromYaml }}
{{- $review := dict "root" . "table" $table "refusals" dict "unknown" dict "notes" dict "renamed" dict "origins" dict }}
{{- $_ := include "proconsul.reviewBlock" (list $review $table.values $v "") }}
{{- $_ := include "proconsul.translate" (list $review $v) }}
{{- $_ := include "proconsul.listGateways" $v }}
{{- $external := $v.externalServers }}
{{- $namespace := .Release.Namespace }}
{{- $_ := set $v "namespace" $namespace }}
{{- $_ := set $v "prefix" ($v.prefix | default (ternary $v.clusterName "consul" $external.enabled)) }}
{{- $_ := set $v "podLabel" (ternary "proconsul" (printf "proconsul-%s" $v.prefix) (eq $v.prefix "consul")) }}
{{- $_ := set $v "hasAgents" (and $external.enabled $external.agents.enabled) }}
{{- $_ := set $v "scheme" (ternary "https" "http" $v.tls) }}
{{- $_ := set $v "port" (ternary 8501 8500 $v.tls) }}
{{- $_ := set $v "hasHTTP" (not (and $v.tls $v.global.tls.httpsOnly)) }}
{{- $_ := set $v "apiPorts" (merge (dict $v.scheme $v.port) (ternary (dict "http" 8500) dict $v.hasHTTP)) }}
{{- $_ := set $v "gossipAddress" (printf "consul-server.%s.svc:%v" $namespace $v.server.ports.serflan.port | trimSuffix ":8301") }}
{{- $_ := set $v "release" .Release.Name }}
{{- $_ := set $v "clientsAutoEncrypt" (and $v.client.enabled $v.tls $v.global.tls.enableAutoEncrypt) }}
{{- $_ := set $v "hasController" (or $v.connectInject.enabled $v.controller.enabled $v.syncCatalog.enabled $v.gateways $v.gatewayAPI.enabled $v.peering.enabled | empty | not) }}

{{- range list "checkStarting" "checkAuthority" "planIngress" "check" }}{{ $_ := include (print "proconsul." .) (list $review $v) }}{{ end }}
{{- with merge $review.refusals $review.unknown }}
  {{- fail (printf "These values cannot be installed:%s" (include "proconsul.messages" .)) }}
{{- end }}
{{- $_ := include "proconsul.remark" (list $review $v) }}
{{- $_ := set $v "notes" $review.notes }}

{{- range $purpose, $usual := dict "caCert" "ca-cert/tls.crt" "caKey" "ca-key/tls.key" "gossipKey" "gossip-encryption-key/key" "token" "bootstrap-acl-token/token" }}
  {{- $given := get $v.secrets $purpose }}
  {{- $_ := set $v.secrets $purpose (dict "usual" (dir $usual) "name" ($given.secretName | default (printf "consul-%s" (dir $usual))) "key" ($given.secretKey | default (base $usual))) }}
{{- end }}

{{- /* What the controller and the proxies talk to. */}}
{{- $api := dict "servers" (list (printf "consul-server.%s.svc" $namespace)) "ca" $v.secrets.caCert "serverName" (printf "server.%s.%s" $v.datacenter $v.domain) }}
{{- $_ := set $api "url" (printf "%s://consul-api.%s.svc:%v" $v.scheme $namespace $v.port) }}
{{- if $v.hasAgents }}
  {{- $_ := set $api "ca" (dict "name" "consul-agent-ca-cert" "key" "tls.crt") }}
{{- else if $external.enabled }}
  {{- $host := first $external.hosts }}
  {{- $host = contains "=" $host | ternary "" (contains ":" $host | ternary (printf "[%s]" $host) $host) }}
  {{- $_ := set $api "servers" $external.hosts }}
  {{- $_ := set $api "url" (printf "%s://%s:%v" $v.scheme $host $external.httpsPort) }}
  {{- $_ := set $api "serverName" ($external.tlsServerName | default $api.serverName) }}
  {{- if $external.useSystemRoots }}{{ $_ := unset $api "ca" }}{{ end }}
{{- end }}
{{- if not $v.tls }}{{ $api = omit $api "ca" "serverName" }}{{ end }}
{{- $_ := set $v "api" $api }}

{{- toJson $v }}
{{- end }}

{{/* Sets `gateways` in the values: all gateways of the chart, each with its kind, its name and its complete settings. */}}
{{- define "proconsul.listGateways" -}}
{{- $gateways := list }}
{{- with .meshGateway }}{{ if .enabled }}{{ $gateways = list (merge (dict "kind" "mesh" "name" .consulServiceName) .) }}{{ end }}{{ end }}
{{- range $kind, $group := dict "terminating" .terminatingGateways "ingress" .ingressGateways }}
  {{- if $group.enabled }}
    {{- range dig "gateways" (list (dict "name" (print $kind "-gateway"))) $group }}
      {{- $gateways = append $gateways (mergeOverwrite (dict "kind" $kind "replicas" 1) (deepCopy $group.defaults) .) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $_ := set . "gateways" $gateways }}
{{- end }}

{{/*
Annotations that record values, after refusing any that differs from the installed object's. Takes the values, the object's kind
and name, and for each value a list of its name, its content and why it cannot change.
*/}}
{{- define "proconsul.lasting" -}}
{{- $installed := lookup "apps/v1" (index . 1) (first .).namespace (index . 2) | dig "metadata" "annotations" dict }}
{{- range slice . 3 }}
{{- $key := printf "consul.hashicorp.com/%s" (first .) }}
{{- $value := index . 1 | default "" | toString }}
{{- if and (hasKey $installed $key) (ne (get $installed $key) $value) }}
  {{- fail (printf "%s cannot change from %q to %q: %s" (first .) (get $installed $key) $value (last .)) }}
{{- end }}
{{ $key }}: {{ quote $value }}
{{- end }}
{{- end }}
