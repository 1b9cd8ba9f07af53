{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.hasController }}
{{- $manage := "[get, list, watch, create, patch, delete]" }}
{{ include "proconsul.account" (list $v "controller" $v.controller) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ $v.prefix }}-controller, labels: {app: consul}}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch, patch]}
  - {apiGroups: [""], resources: [namespaces], resourceNames: [kube-system], verbs: [get]}
  - {apiGroups: [""], resources: [services], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
  {{- if and $v.syncCatalog.enabled $v.syncCatalog.toConsul }}
  - {apiGroups: [""], resources: [nodes], verbs: [list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  {{- end }}
  - {apiGroups: [consul.hashicorp.com], resources: ["*"], verbs: [list, watch, patch]}
  - {apiGroups: [consul.hashicorp.com], resources: ["*/status"], verbs: [patch]}
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [{{ $v.prefix }}-controller]
    verbs: [get, patch]
  {{- if $v.gatewayAPI.enabled }}{{ include "proconsul.gatewayRules" $manage | nindent 2 }}{{ end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $v.prefix }}-controller, labels: {app: consul}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $v.prefix }}-controller}
subjects: [{kind: ServiceAccount, name: consul-controller, namespace: {{ $v.namespace }}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "proconsul.metadata" (list $v "controller") | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-controller], verbs: [get, patch]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [consul-controller], verbs: [get, patch]}
  {{- if $v.externalServers.enabled }}
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-auth-method], verbs: [get]}
  {{- end }}
  {{- if $v.peering.enabled }}
  - {apiGroups: [""], resources: [secrets], verbs: [get, create, patch]}
  {{- end }}
  {{- if and $v.syncCatalog.enabled $v.syncCatalog.toK8S }}
  - {apiGroups: [""], resources: [services], verbs: {{ $manage }}}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: {{ $manage }}}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "proconsul.metadata" (list $v "controller") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: consul-controller}
subjects: [{kind: ServiceAccount, name: consul-controller, namespace: {{ $v.namespace }}}]
{{- end }}
