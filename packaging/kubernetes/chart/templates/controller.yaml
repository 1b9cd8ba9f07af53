apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "proconsul.metadata" (list . "controller") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: consul-controller, labels: {app: consul}}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [services], verbs: [list, watch]}
  {{- if .Values.syncCatalog.enabled }}
  - {apiGroups: [""], resources: [nodes], verbs: [list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  {{- end }}
  - {apiGroups: [consul.hashicorp.com], resources: ["*"], verbs: [list, watch, patch]}
  - {apiGroups: [consul.hashicorp.com], resources: ["*/status"], verbs: [patch]}
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [consul-controller]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: consul-controller, labels: {app: consul}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: consul-controller}
subjects: [{kind: ServiceAccount, name: consul-controller, namespace: {{ .Release.Namespace }}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "proconsul.metadata" (list . "controller") | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-controller], verbs: [get, patch]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [consul-controller], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "proconsul.metadata" (list . "controller") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: consul-controller}
subjects: [{kind: ServiceAccount, name: consul-controller, namespace: {{ .Release.Namespace }}}]
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  {{- include "proconsul.metadata" (list . "controller") | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "proconsul.metadata" (list . "controller") | nindent 2 }}
spec:
  selector: {app: consul, component: controller}
  ports: [{name: webhook, port: 443, targetPort: 8443}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "proconsul.metadata" (list . "controller") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: consul, component: controller}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "proconsul.metadata" (list . "controller") | nindent 2 }}
spec:
  replicas: {{ .Values.controller.replicas }}
  selector: {matchLabels: {app: consul, component: controller}}
  template:
    metadata:
      labels: {app: consul, component: controller}
    spec:
      {{- include "proconsul.pod" (list . .Values.controller) | nindent 6 }}
      serviceAccountName: consul-controller
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: consul, component: controller}}
      containers:
        - name: controller
          {{- include "proconsul.container" . | nindent 10 }}
          command:
            - consul
            - kubernetes
            - controller
            - -pod-name=$(POD_NAME)
            - -cluster-name={{ .Values.clusterName }}
            - -server=consul-server.{{ .Release.Namespace }}.svc
            - -http-addr={{ include "proconsul.scheme" . }}://consul-api.{{ .Release.Namespace }}.svc:{{ include "proconsul.port" . }}
            {{- if .Values.tls }}
            - -ca-file=/consul/ca/tls.crt
            - -tls-server-name=server.{{ .Values.datacenter }}.{{ .Values.domain }}
            {{- end }}
            {{- if .Values.acls }}
            - -login-method=consul-k8s-auth-method
            - -login-meta=pod={{ .Release.Namespace }}/$(POD_NAME)
            - -login-meta=pod-uid=$(POD_UID)
            {{- end }}
            - -sidecar-image={{ .Values.image }}
            - -sidecar-pull-policy={{ .Values.imagePullPolicy }}
            - {{ printf "-sidecar-resources=%s" (toJson .Values.sidecar.resources) | squote }}
            - -transparent-proxy={{ .Values.sidecar.transparentProxy }}
            - -sync-services={{ .Values.syncCatalog.enabled }}
            - -sync-by-default={{ .Values.syncCatalog.default }}
            - -sync-namespace-suffix={{ .Values.syncCatalog.addK8SNamespaceSuffix }}
            - -certificate-lifetime={{ .Values.controller.certificateLifetime }}
            - -log-level={{ .Values.logLevel }}
            {{- if .Values.mirrorNamespaces.enabled }}
            - -mirror-namespaces
            - -mirror-prefix={{ .Values.mirrorNamespaces.prefix }}
            {{- end }}
            {{- range .Values.sidecar.namespaces }}
            - -mesh-namespace={{ . }}
            {{- end }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
          resources: {{ toJson .Values.controller.resources }}
          readinessProbe: {httpGet: {path: /ready, port: 8443, scheme: HTTPS}, periodSeconds: 2, timeoutSeconds: 5}
          # Until the API server no longer calls this replica.
          lifecycle: {preStop: {sleep: {seconds: 2}}}
          {{- if .Values.tls }}
          volumeMounts: [{name: ca, mountPath: /consul/ca, readOnly: true}]
      # Naming the key makes the pod wait until a server has created the CA.
      volumes: [{name: ca, secret: {secretName: consul-ca-cert, items: [{key: tls.crt, path: tls.crt}]}}]
      {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: consul-controller, labels: {app: consul}}
webhooks:
  # Only annotated pods depend on the controller, and they do not start without their sidecar.
  - name: pods.consul.hashicorp.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    clientConfig: {service: {name: consul-controller, namespace: {{ .Release.Namespace }}, path: /mutate}}
    rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
    matchConditions:
      - name: annotated
        expression: >-
          has(object.metadata.annotations) && 'consul.hashicorp.com/connect-inject' in object.metadata.annotations &&
          object.metadata.annotations['consul.hashicorp.com/connect-inject'] != 'false'
  # Tells of a wrong spec at once. Without the controller, the resource's status tells of it later.
  - name: resources.consul.hashicorp.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    clientConfig: {service: {name: consul-controller, namespace: {{ .Release.Namespace }}, path: /mutate}}
    rules: [{apiGroups: [consul.hashicorp.com], apiVersions: [v1alpha1], resources: ["*"], operations: [CREATE, UPDATE]}]
    matchConditions:
      - name: spec-changed
        expression: has(object.spec) && (oldObject == null || !has(oldObject.spec) || object.spec != oldObject.spec)
