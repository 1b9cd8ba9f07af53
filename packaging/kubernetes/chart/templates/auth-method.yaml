{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.acls }}
# With this account the servers have the API server review the tokens of pods that log in.
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "proconsul.metadata" (list $v "auth-method") | nindent 2 }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  {{- include "proconsul.metadata" (list $v "auth-method") | nindent 2 }}
  annotations: {kubernetes.io/service-account.name: consul-auth-method}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ $v.prefix }}-auth-method, labels: {app: consul}}
rules:
  - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $v.prefix }}-auth-method, labels: {app: consul}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $v.prefix }}-auth-method}
subjects: [{kind: ServiceAccount, name: consul-auth-method, namespace: {{ $v.namespace }}}]
{{- end }}
