{{/*
Refuses to remove servers that could not leave the datacenter first. Takes the values and the installed StatefulSet.
A terminating server leaves in its preStop hook, so this covers only what the hook cannot repair.
*/}}
{{- define "proconsul.checkScaling" -}}
{{- $v := first . }}{{ $installed := last . }}
{{- $annotations := dig "metadata" "annotations" dict $installed }}
{{- $running := dig "spec" "replicas" 0 $installed | int }}
{{- $isServing := dig "status" "readyReplicas" 0 $installed | int | lt 0 }}
{{- $wanted := int $v.server.replicas }}
{{- $former := $running | default (get $annotations "consul.hashicorp.com/server.replicas") | int }}
{{- $refusal := printf "server.replicas cannot be lowered from %d to %d yet" $former $wanted }}
{{- $retry := printf "wait for `kubectl --namespace %s rollout status statefulset/consul-server`, and lower it then" $v.namespace }}
{{- if not (hasKey $annotations "consul.hashicorp.com/datacenter") }}
  {{- /* There is no StatefulSet of this chart. */}}
{{- else if $v.externalServers.enabled }}
  {{- if and $running $isServing }}
    {{- fail (printf "The chart's servers cannot be disabled while they run, because they would keep their votes in the datacenter. Upgrade with server.replicas=1, and wait until the other pods are gone. Run `kubectl --namespace %s scale statefulset/consul-server --replicas=0`. If other servers remain in the datacenter, remove the last one with `consul force-leave`. Then upgrade again" $v.namespace) }}
  {{- end }}
{{- else if ge $wanted $former }}
{{- else if not $running }}
  {{- fail (printf "%s: the servers are stopped, and must run to leave the datacenter. Run `kubectl --namespace %s scale statefulset/consul-server --replicas=%d`, %s. Helm 4 needs --force-conflicts for that" $refusal $v.namespace $former $retry) }}
{{- else if $isServing }}
  {{- /* Servers of which none is ready have no quorum to lose, and may be waiting for pods that cannot be scheduled. */}}
  {{- range $ordinal := until $former }}
    {{- $name := printf "consul-server-%d" $ordinal }}
    {{- $pod := lookup "v1" "Pod" $v.namespace $name }}
    {{- $isReady := false }}
    {{- range dig "status" "conditions" list $pod }}
      {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}{{ $isReady = true }}{{ end }}
    {{- end }}
    {{- if and $isReady (ne (first $pod.spec.containers | dig "lifecycle" "preStop" "httpGet" "path" "") "/stopping") }}
      {{- fail (printf "%s: %s is from an earlier release, whose servers do not leave the datacenter when they are removed. Upgrade with server.replicas=%d first, %s" $refusal $name $former $retry) }}
    {{- else if and (not $isReady) (lt $ordinal $wanted) }}
      {{- fail (printf "%s: %s would stay, but is not ready. Repair it, %s" $refusal $name $retry) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
The annotations of a server's pod. Takes the values, the servers' configuration and the installed StatefulSet.
They do not depend on the number of servers, so that scaling restarts none.
*/}}
{{- define "proconsul.serverAnnotations" -}}
{{- $v := first . }}{{ $config := index . 1 }}{{ $installed := last . }}
{{- $sizeless := omit (deepCopy $config) "bootstrap_expect" }}
{{- $_ := unset ($sizeless.autopilot | default dict) "min_quorum" }}
{{- include "proconsul.agentAnnotations" (list $v (toJson $sizeless)) }}
{{- /* Servers that have not formed a cluster yet must restart, or they would keep waiting for the former number. */}}
{{- $key := "consul.hashicorp.com/restarted-to-expect" }}
{{- $restarted := dig "spec" "template" "metadata" "annotations" $key "" $installed }}
{{- if and $installed (not (dig "status" "readyReplicas" 0 $installed)) }}
  {{- $former := lookup "v1" "ConfigMap" $v.namespace "consul-server" | dig "data" "server.json" "{}" | fromJson }}
  {{- if ne (int $former.bootstrap_expect) (int $config.bootstrap_expect) }}{{ $restarted = int $config.bootstrap_expect | toString }}{{ end }}
{{- end }}
{{- with $restarted }}
{{ $key }}: {{ quote . }}
{{- end }}
{{- end }}
