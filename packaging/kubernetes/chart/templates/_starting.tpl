{{/*
Refuses values that have the right type, but that the API server would reject or with which a pod would not start. It
looks only at values that are in use. Takes the review and the values.
*/}}
{{- define "proconsul.checkStarting" -}}
{{- $review := first . }}{{ $v := last . }}{{ $global := $v.global }}{{ $hasServers := not $v.externalServers.enabled }}
{{- /* Each is a list of a path, one of the `forms` in rules.yaml, and one or several values. */}}
{{- $wanted := list (list "datacenter" "datacenter" $v.datacenter) (list "logLevel" "logLevel" $v.logLevel) (list "image" "image" $v.image) }}
{{- $secrets := dict "backups.configSecret" (and $v.backups.enabled $v.backups.configSecret) }}
{{- range $name, $isUsed := dict "caCert" $v.tls "caKey" (and $v.tls $hasServers) "gossipKey" (and $v.gossipEncryption $hasServers) "token" $v.acls }}
  {{- $_ := set $secrets (print "secrets." $name) (and $isUsed (get $v.secrets $name)) }}
{{- end }}
{{- range $path, $secret := $secrets }}
  {{- with $secret }}{{ $wanted = concat $wanted (list (list (print $path ".secretName") "object" .secretName) (list (print $path ".secretKey") "key" .secretKey)) }}{{ end }}
{{- end }}
{{- if and $v.dns.enabled (or $hasServers $v.hasAgents) }}{{ $wanted = append $wanted (list "dns.clusterIP" "clusterIP" $v.dns.clusterIP) }}{{ end }}
{{- $wanted = append $wanted (list "global.extraLabels" "labels" $global.extraLabels) }}
{{- if $v.hasController }}{{ $wanted = append $wanted (list "prefix" "prefix" $v.prefix) }}{{ end }}
{{- if or $hasServers $v.client.enabled }}{{ $wanted = append $wanted (list "global.recursors" "recursor" $global.recursors) }}{{ end }}
{{- if $v.hasAgentMetrics }}
  {{- if or $hasServers $v.client.enabled }}{{ $wanted = append $wanted (list "global.metrics.agentMetricsRetentionTime" "duration" $global.metrics.agentMetricsRetentionTime) }}{{ end }}
{{- end }}

{{- $pods := dict }}
{{- range $name, $isOn := dict "server" $hasServers "client" $v.client.enabled "controller" $v.hasController }}
  {{- if $isOn }}
    {{- $_ := set $pods $name (get $v $name) }}
    {{- $wanted = append $wanted (list (print $name ".logLevel") "logLevel" (get $v $name).logLevel) }}
  {{- end }}
{{- end }}
{{- range $name, $isOn := dict "backups" $v.backups.enabled "gatewayAPI" $v.gatewayAPI.enabled "sidecar" $v.connectInject.enabled }}
  {{- if $isOn }}{{ $_ := set $pods $name (get $v $name) }}{{ end }}
{{- end }}
{{- /* The agents of nodes have these resources too, unless they have their own. */}}
{{- if or $v.hasAgents (and $v.client.enabled (not (pick ($v.client.resources | default dict) "requests" "limits" "claims"))) }}{{ $_ := set $pods "externalServers.agents" $v.externalServers.agents }}{{ end }}
{{- range $v.gateways }}
  {{- $path := eq .kind "mesh" | ternary "meshGateway" (printf "%sGateways.gateways[%v]" .kind .name) }}
  {{- $_ := set $pods $path . }}
  {{- $wanted = append $wanted (list (print $path (eq .kind "mesh" | ternary ".consulServiceName" ".name")) "gateway" .name) }}
{{- end }}
{{- range $path, $pod := $pods }}
  {{- range $key, $labels := pick $pod "extraLabels" "nodeSelector" "podLabels" }}{{ $wanted = append $wanted (list (print $path "." $key) "labels" $labels) }}{{ end }}
  {{- range $key, $form := $review.table.podForms }}
    {{- with get $pod $key }}{{ $wanted = append $wanted (list (print $path "." $key) $form .) }}{{ end }}
  {{- end }}
  {{- if dig "disruptionBudget" "enabled" true $pod }}
    {{- range $key, $share := omit ($pod.disruptionBudget | default dict) "enabled" }}{{ $wanted = append $wanted (list (print $path ".disruptionBudget." $key) "share" $share) }}{{ end }}
  {{- end }}
  {{- with $resources := $pod.resources }}
    {{- range $key, $amounts := pick . "requests" "limits" }}
      {{- $wanted = append $wanted (list (print $path ".resources") "quantity" (kindIs "map" $amounts | ternary $amounts (list (toJson $amounts)))) }}
    {{- end }}
    {{- range omit . "requests" "limits" "claims" | keys }}
      {{- $_ := unset $resources . }}
      {{- $_ := set $review.notes (print $path ".resources") "Only its keys requests and limits have an effect. Put cpu and memory below these." }}
    {{- end }}
    {{- include "proconsul.fitRequests" . }}
  {{- end }}
  {{- $volumes := list }}
  {{- range $pod.extraVolumes }}
    {{- if has .name $volumes }}{{ $_ := set $review.refusals (print $path ".extraVolumes") (printf "Two volumes have the name %v, and would be mounted at the same path. Merge or rename them." .name) }}{{ end }}
    {{- $volumes = append $volumes .name }}
  {{- end }}
{{- end }}
{{- if $v.hasController }}{{ $wanted = append $wanted (list "controller.certificateLifetime" "duration" $v.controller.certificateLifetime) }}{{ end }}
{{- if $v.client.enabled }}{{ $wanted = append $wanted (list "client.nodeMeta" "metaKey" ($v.client.nodeMeta | default dict | keys)) }}{{ end }}
{{- if $v.backups.enabled }}
  {{- with $v.server.snapshotAgent.interval }}{{ $wanted = append $wanted (list "server.snapshotAgent.interval" "duration" .) }}
  {{- else }}{{ $wanted = append $wanted (list "backups.schedule" "schedule" $v.backups.schedule) }}
  {{- end }}
{{- end }}

{{- if $hasServers }}
  {{- $server := $v.server }}
  {{- $wanted = append $wanted (list "server.storage" "quantity" $server.storage) }}
  {{- range $key, $lifetime := pick $server "certificateLifetime" "caLifetime" }}{{ $wanted = append $wanted (list (print "server." $key) "duration" $lifetime) }}{{ end }}
  {{- if $v.tls }}{{ $wanted = append $wanted (list "global.tls.serverAdditionalIPSANs" "address" $global.tls.serverAdditionalIPSANs) }}{{ end }}
  {{- $wanted = append $wanted (list "ui.dashboardURLTemplates.service" "url" $v.ui.dashboardURLTemplates.service) }}
  {{- if and $v.ui.enabled (dig "enabled" $global.metrics.enabled $v.ui.metrics) }}{{ $wanted = append $wanted (list "ui.metrics.baseURL" "url" $v.ui.metrics.baseURL) }}{{ end }}
  {{- if and $v.hasUIService $v.ui.ingress.enabled }}{{ $wanted = append $wanted (list "ui.ingress.ingressClassName" "object" $v.ui.ingress.ingressClassName) }}{{ end }}
  {{- range $index, $host := and $v.hasUIService $v.ui.ingress.enabled $v.ui.ingress.hosts | default list }}
    {{- $wanted = append $wanted (list (printf "ui.ingress.hosts[%d].host" $index) "host" .host) }}
    {{- $wanted = append $wanted (list (printf "ui.ingress.hosts[%d].paths" $index) "path" .paths) }}
  {{- end }}
  {{- range $index, $sink := and $server.auditLogs.enabled $server.auditLogs.sinks | default list }}
    {{- $path := printf "server.auditLogs.sinks[%d]." $index }}
    {{- $wanted = concat $wanted (list (list (print $path "mode") "mode" .mode) (list (print $path "rotate_duration") "duration" .rotate_duration)) }}
    {{- if dig "server" "readOnlyRootFilesystem" true $server.containerSecurityContext }}{{ $wanted = append $wanted (list (print $path "path") "writable" .path) }}{{ end }}
  {{- end }}
  {{- if has (int $server.ports.serflan.port) (list 8080 8300 8302 8502 8600 (int $v.port)) }}
    {{- $_ := set $review.refusals "server.ports.serflan.port" "The servers' pods use this port for something else. Choose another, such as 9301." }}
  {{- end }}
  {{- /* A datacenter that runs has found a way. */}}
  {{- if $review.root.Release.IsInstall }}{{ include "proconsul.checkFirstStart" . }}{{ end }}
{{- end }}

{{- range $wanted }}{{ include "proconsul.checkForm" (prepend . $review) }}{{ end }}
{{- include "proconsul.checkServices" . }}
{{- end }}

{{/* Takes the review, a path, the name of a form, and a value or a list or map of them. */}}
{{- define "proconsul.checkForm" -}}
{{- $review := first . }}{{ $path := index . 1 }}{{ $form := get $review.table.forms (index . 2) }}{{ $values := last . | default list }}
{{- if not (has (kindOf $values) (list "map" "slice")) }}{{ $values = list $values }}{{ end }}
{{- range $key, $value := $values }}
  {{- $text := toString $value }}
  {{- if eq (index $ 2) "labels" }}{{ $text = printf "%v: %s" $key $text }}{{ end }}
  {{- if and (ne $text "null") (not (regexMatch (printf "^(%s)$" $form.pattern) $text)) }}
    {{- $_ := set $review.refusals (get $review.origins $path | default $path) (printf "%q is not %s." $text $form.name) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Refuses servers that would wait forever. Takes the review and the values. */}}
{{- define "proconsul.checkFirstStart" -}}
{{- $refusals := (first .).refusals }}{{ $v := last . }}{{ $server := $v.server }}
{{- $loads := contains `"load":true` (toJson $server.extraVolumes) }}
{{- $meetsOthers := or $loads $server.join $server.config.retry_join $server.config.bootstrap_expect $server.exposeGossipAndRPCPorts $server.exposeService.enabled }}
{{- if and (gt (int $server.bootstrapExpect) (int $server.replicas)) (not $meetsOthers) }}
  {{- $_ := set $refusals "server.bootstrapExpect" (printf "It is more than server.replicas (%v), so the servers would never elect a leader. Make the two equal, or name the other servers in retry_join of server.extraConfig." $server.replicas) }}
{{- end }}
{{- $acl := $server.config.acl }}
{{- if and (not $v.acls) (not $loads) (not $server.join) (kindIs "map" $acl) $acl.enabled (eq (toString $acl.default_policy) "deny") (not (contains `"default":` (toJson $acl.tokens))) }}
  {{- $_ := set $refusals "global.acls.manageSystemACLs" "The servers' configuration turns on ACLs that deny by default, so the chart's pods need tokens to become ready. Set this to true. A management token of your own goes into the Secret of global.acls.bootstrapToken." }}
{{- end }}
{{- end }}

{{/* Refuses Services that share a name or a node's port, or that have a port twice. Takes the review and the values. */}}
{{- define "proconsul.checkServices" -}}
{{- $refusals := (first .).refusals }}{{ $v := last . }}
{{- $names := dict "controller" $v.hasController "ui" $v.hasUIService "mesh-gateway" $v.meshGateway.enabled }}
{{- $services := dict }}
{{- if or $v.hasAgents (not $v.externalServers.enabled) }}
  {{- $_ := merge $names (dict "server" true "api" true "dns" $v.dns.enabled "expose-servers" $v.server.exposeService.enabled) }}
  {{- if and $v.dns.enabled (eq (toString $v.dns.clusterIP) "None") (has $v.dns.type (list "NodePort" "LoadBalancer")) }}
    {{- $_ := set $refusals "dns.clusterIP" "Only a Service of the type ClusterIP can be headless. Remove this value or dns.type." }}
  {{- end }}
{{- end }}
{{- with and $v.hasUIService $v.ui.service }}
  {{- $ports := list }}
  {{- range keys $v.apiPorts }}{{ $ports = append $ports (dict "port" (get $v.ui.service.port .) "nodePort" (get $v.ui.service.nodePort .)) }}{{ end }}
  {{- $_ := set $services "ui.service" (dict "type" .type "ports" $ports) }}
{{- end }}
{{- with and (not $v.externalServers.enabled) $v.server.exposeService.enabled $v.server.exposeService }}
  {{- $ports := list }}
  {{- range keys $v.apiPorts | concat (list "serf" "rpc" "grpc") }}{{ $ports = append $ports (dict "port" . "nodePort" (get $v.server.exposeService.nodePort .)) }}{{ end }}
  {{- $_ := set $services "server.exposeService" (dict "type" .type "ports" $ports) }}
{{- end }}
{{- range $v.gateways }}
  {{- if eq .kind "mesh" }}{{ $_ := set $services "meshGateway.service" (dict "type" .service.type "ports" (list .service)) }}
  {{- else if eq .kind "ingress" }}
    {{- $path := printf "ingressGateways.gateways[%v]" .name }}
    {{- $_ := set $services (print $path ".service") .service }}
    {{- if get $names (toString .name) }}{{ $_ := set $refusals (print $path ".name") (printf "The chart has another Service consul-%s. Rename the gateway." .name) }}{{ end }}
  {{- end }}
{{- end }}
{{- $nodePorts := dict }}
{{- range $path, $service := $services }}
  {{- $ports := list }}
  {{- range .ports }}
    {{- if has .port $ports }}{{ $_ := set $refusals $path (printf "It has the port %v twice. Change one." .port) }}{{ end }}
    {{- $ports = append $ports .port }}
    {{- with and (has $service.type (list "NodePort" "LoadBalancer")) .nodePort }}
      {{- if hasKey $nodePorts (toString .) }}{{ $_ := set $refusals $path (printf "Its nodePort %v is already taken by %s. Change one." . (get $nodePorts (toString .))) }}{{ end }}
      {{- $_ := set $nodePorts (toString .) $path }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Lowers requests to their limits, in place. Helm merges a file's limits with the chart's requests, which may be higher. */}}
{{- define "proconsul.fitRequests" -}}
{{- if and (kindIs "map" .requests) (kindIs "map" .limits) }}
  {{- range $name, $limit := .limits }}
    {{- if and (hasKey $.requests $name) (gt (get $.requests $name | include "proconsul.amount" | float64) (include "proconsul.amount" $limit | float64)) }}
      {{- $_ := set $.requests $name $limit }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The number that a quantity of Kubernetes stands for. */}}
{{- define "proconsul.amount" -}}
{{- $units := dict "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 }}
{{- $unit := regexFind "[a-zA-Z]+$" (toString .) }}
{{- mulf (toString . | trimSuffix $unit | float64) (get $units $unit | default 1) }}
{{- end }}
