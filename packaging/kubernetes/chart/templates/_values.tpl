{{/* The values with everything that follows from them, as JSON. Every template begins with these. */}}
{{- define "proconsul.values" -}}
{{- $v := .Values | toJson | fromJson }}
{{- $_ := include "proconsul.translate" $v }}
{{- $external := $v.externalServers }}
{{- $namespace := .Release.Namespace }}
{{- $_ := set $v "namespace" $namespace }}
{{- $_ := set $v "prefix" ($v.prefix | default (ternary $v.clusterName "consul" $external.enabled)) }}
{{- $_ := set $v "podLabel" (ternary "proconsul" (printf "proconsul-%s" $v.prefix) (eq $v.prefix "consul")) }}
{{- $_ := set $v "hasAgents" (and $external.enabled $external.agents.enabled) }}
{{- $_ := set $v "scheme" (ternary "https" "http" $v.tls) }}
{{- $_ := set $v "port" (ternary 8501 8500 $v.tls) }}
{{- $_ := include "proconsul.check" $v }}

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

{{- $gateways := list }}
{{- if $v.meshGateway.enabled }}{{ $gateways = append $gateways (merge (dict "name" $v.meshGateway.consulServiceName) $v.meshGateway) }}{{ end }}
{{- if $v.terminatingGateways.enabled }}
  {{- range $v.terminatingGateways.gateways }}{{ $gateways = append $gateways (mergeOverwrite (deepCopy $v.terminatingGateways.defaults) .) }}{{ end }}
{{- end }}
{{- $_ := set $v "gateways" $gateways }}
{{- toJson $v }}
{{- end }}

{{/* Refuses values that do not go together. */}}
{{- define "proconsul.check" -}}
{{- $external := .externalServers }}
{{- if $external.enabled }}
  {{- if not $external.hosts }}{{ fail "externalServers.hosts is empty" }}{{ end }}
  {{- if or (eq .clusterName "default") (eq .prefix "consul") (not (regexMatch "^[a-z0-9][a-z0-9-]{0,40}$" .clusterName)) }}
    {{- fail "with external servers, clusterName tells this cluster from the others: choose lower-case letters, digits and dashes, other than default and consul" }}
  {{- end }}
  {{- if and .acls (not $external.k8sAuthMethodHost) }}{{ fail "externalServers.k8sAuthMethodHost is needed: the servers ask this cluster's API server about each pod" }}{{ end }}
  {{- if .backups.enabled }}{{ fail "backups.enabled is for the chart's own servers: run the snapshot agent beside external ones" }}{{ end }}
  {{- if and .hasAgents (or .partition .mirrorNamespaces.enabled $external.useSystemRoots) }}
    {{- fail "externalServers.agents work without partition, mirrorNamespaces and useSystemRoots" }}
  {{- end }}
{{- else if not (has .partition (list "" "default")) }}
  {{- fail "the chart's own servers are in the partition default: another needs externalServers" }}
{{- end }}
{{- if and .meshGateway.enabled (eq .meshGateway.wanAddress.source "Static") (not .meshGateway.wanAddress.static) }}
  {{- fail "meshGateway.wanAddress.static is empty" }}
{{- end }}
{{- if and .backups.enabled (not (or .backups.config .backups.configSecret.secretName .backups.volumeClaim)) }}
  {{- fail "backups need a destination: set backups.config, backups.configSecret or backups.volumeClaim" }}
{{- end }}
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
