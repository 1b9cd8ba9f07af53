{{/* The name, namespace and labels of an object. Takes the values and the part after "consul-". */}}
{{- define "proconsul.metadata" -}}
name: consul-{{ last . }}
namespace: {{ (first .).namespace }}
labels: {app: consul{{ range $key, $value := omit ((first .).global.extraLabels | default dict) "app" }}, {{ quote $key }}: {{ quote $value }}{{ end }}}
{{- end }}

{{/* A ServiceAccount. Takes the values, the part of its name after "consul-", and the values of the component. */}}
{{- define "proconsul.account" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "proconsul.metadata" (initial .) | nindent 2 }}
  {{- with (last .).serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}

{{/* A Service. Takes the values, the part of its name after "consul-", the component behind it, its own values and its ports. */}}
{{- define "proconsul.service" -}}
{{- $service := index . 3 }}
{{- $spec := dict "selector" (dict "app" "consul" "component" (index . 2)) "ports" (last .) }}
{{- range $key, $value := pick $service "type" "clusterIP" }}{{ if $value }}{{ $_ := set $spec $key $value }}{{ end }}{{ end }}
{{- range last . }}{{ if not (and .nodePort (has $service.type (list "NodePort" "LoadBalancer"))) }}{{ $_ := unset . "nodePort" }}{{ end }}{{ end -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (slice . 0 2) | nindent 2 }}
  {{- with $service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- mergeOverwrite $spec ($service.additionalSpec | default dict) | toYaml | nindent 2 }}
{{- end }}

{{/* The metadata of a pod. Takes the values, those of the component, and the chart's own labels and annotations. */}}
{{- define "proconsul.podMetadata" -}}
{{- $v := first . }}{{ $own := index . 1 }}
{{- $labels := merge (dict "app" "consul") (index . 2) ($own.extraLabels | default dict) ($v.global.extraLabels | default dict) }}
{{- /* Selectors that were written for HashiCorp's chart name the release. */}}
{{- if or $own.affinity $own.topologySpreadConstraints }}{{ $_ := merge $labels (dict "release" $v.release) }}{{ end -}}
labels: {{ toJson $labels }}
{{- with merge dict ($own.annotations | default dict) (last .) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* What all pods share. Takes the values, and those of the component. */}}
{{- define "proconsul.pod" -}}
enableServiceLinks: false
{{- $own := last . }}
{{- $security := dict "runAsUser" 100 "runAsGroup" 1000 "fsGroup" 1000 "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if eq (dig "runAsUser" "" ($own.securityContext | default dict) | toString) "0" }}{{ $_ := set $security "runAsNonRoot" false }}{{ end }}
securityContext: {{ mergeOverwrite $security ($own.securityContext | default dict) | toJson }}
imagePullSecrets: {{ toJson (first .).imagePullSecrets }}
nodeSelector: {{ $own.nodeSelector | default dict | toJson }}
tolerations: {{ $own.tolerations | default list | toJson }}
{{- range $key, $value := pick $own "affinity" "topologySpreadConstraints" "priorityClassName" "dnsPolicy" "terminationGracePeriodSeconds" }}
{{- if $value }}
{{- /* Selectors may name a component as HashiCorp's chart does. */}}
{{- $json := toJson $value | replace `"component":"connect-injector"` `"component":"controller"` }}
{{- with $own.kind }}{{ $json = replace (printf `"component":"%s-gateway"` .) (printf `"component":"gateway-%s"` $own.name) $json }}{{ end }}
{{ $key }}: {{ $json }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a map with image, imagePullPolicy and optionally securityContext, such as the values. */}}
{{- define "proconsul.container" -}}
image: {{ quote .image }}
imagePullPolicy: {{ .imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
{{- $security := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- /* Kubernetes refuses the chart's restrictions together with these privileges. */}}
{{- with .securityContext }}
{{- if or .privileged (contains `"CAP_SYS_ADMIN"` (toJson .capabilities)) }}{{ $_ := unset $security "allowPrivilegeEscalation" }}{{ end }}
{{- if eq (toString .runAsUser) "0" }}{{ $_ := set $security "runAsNonRoot" false }}{{ end }}
{{- end }}
securityContext: {{ mergeOverwrite $security (.securityContext | default dict) | toJson }}
{{- end }}

{{/* Spreads the pods of a component over the nodes. */}}
{{- define "proconsul.spread" -}}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {matchLabels: {app: consul, component: {{ . }}}}
{{- end }}

{{/* Takes the values and the component. */}}
{{- define "proconsul.budget" -}}
{{- $budget := dig (last .) "disruptionBudget" dict (first .) }}
{{- if dig "enabled" true $budget -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "proconsul.metadata" . | nindent 2 }}
spec:
  {{- if hasKey $budget "minAvailable" }}
  minAvailable: {{ $budget.minAvailable }}
  {{- else }}
  maxUnavailable: {{ dig "maxUnavailable" 1 $budget }}
  {{- end }}
  selector: {matchLabels: {app: consul, component: {{ last . }}}}
{{- end }}
{{- end }}

{{/* The volume with the file `value`. Takes its name and a Secret. Naming the key makes the pod wait until it exists. */}}
{{- define "proconsul.secretVolume" -}}
{name: {{ first . }}, secret: {secretName: {{ (last .).name }}, items: [{key: {{ quote (last .).key }}, path: value}]}}
{{- end }}

{{/* Only a companion gets the token of its pod's service account. */}}
{{- define "proconsul.accountVolume" -}}
name: account
projected:
  sources:
    - serviceAccountToken: {path: token}
    - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
    - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
{{- end }}

{{/* The flags on which the controller and the companions agree. */}}
{{- define "proconsul.commonFlags" -}}
- -name-prefix={{ .prefix }}
- -log-level={{ .logLevel }}
{{- if .global.logJSON }}
- -log-json
{{- end }}
{{- if .mirrorNamespaces.enabled }}
- -mirror-namespaces
- -mirror-prefix={{ .mirrorNamespaces.prefix }}
{{- end }}
{{- range .sidecar.namespaces }}
- -mesh-namespace={{ . }}
{{- end }}
{{- range ternary .connectInject.k8sDenyNamespaces (list "*") .connectInject.enabled }}
- -deny-mesh-namespace={{ . }}
{{- end }}
{{- end }}
