{{/* The name, namespace and labels of an object. Takes the values and the part after "consul-". */}}
{{- define "proconsul.metadata" -}}
name: consul-{{ last . }}
namespace: {{ (first .).namespace }}
labels: {app: consul}
{{- end }}

{{/* What all pods share. Takes the values, and those of the component. */}}
{{- define "proconsul.pod" -}}
enableServiceLinks: false
securityContext: {runAsUser: 100, runAsGroup: 1000, fsGroup: 1000, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
imagePullSecrets: {{ toJson (first .).imagePullSecrets }}
nodeSelector: {{ (last .).nodeSelector | default dict | toJson }}
tolerations: {{ (last .).tolerations | default list | toJson }}
{{- end }}

{{- define "proconsul.container" -}}
image: {{ quote .image }}
imagePullPolicy: {{ .imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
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
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "proconsul.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: consul, component: {{ last . }}}}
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
{{- if .mirrorNamespaces.enabled }}
- -mirror-namespaces
- -mirror-prefix={{ .mirrorNamespaces.prefix }}
{{- end }}
{{- range .sidecar.namespaces }}
- -mesh-namespace={{ . }}
{{- end }}
{{- end }}
