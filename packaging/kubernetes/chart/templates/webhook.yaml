{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.hasController }}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: {{ $v.prefix }}-controller, labels: {app: consul}}
webhooks:
  {{- if $v.connectInject.enabled }}
  # Only the pods of the mesh depend on the controller, and they do not start without their sidecar.
  - name: pods.consul.hashicorp.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: {{ $v.connectInject.failurePolicy }}
    clientConfig: {service: {name: consul-controller, namespace: {{ $v.namespace }}, path: /mutate}}
    rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
    {{- with $v.sidecar.namespaceSelector }}
    namespaceSelector: {{ toJson . }}
    {{- end }}
    matchConditions:
      {{- if $v.connectInject.default }}
      {{- /* The cluster's own pods, and those that provide the servers' volumes, have to start while the controller is away. */}}
      {{- $spared := concat (list "kube-system" "kube-public" "local-path-storage" "openebs" "gmp-system" "gke-managed-cim") ($v.connectInject.k8sDenyNamespaces | default list) }}
      - name: annotated-or-by-default
        expression: >-
          has(object.metadata.annotations) && 'consul.hashicorp.com/connect-inject' in object.metadata.annotations ?
          object.metadata.annotations['consul.hashicorp.com/connect-inject'] != 'false' :
          !(request.namespace in {{ toJson $spared }}) &&
          {{- with $v.sidecar.namespaces }}
          request.namespace in {{ toJson . }} &&
          {{- end }}
          !(has(object.spec.hostNetwork) && object.spec.hostNetwork) &&
          !(has(object.metadata.labels) && 'app' in object.metadata.labels && object.metadata.labels['app'] == 'consul') &&
          !(has(object.spec.serviceAccountName) && object.spec.serviceAccountName.startsWith('consul-gateway-'))
      {{- else }}
      - name: annotated
        expression: >-
          has(object.metadata.annotations) && 'consul.hashicorp.com/connect-inject' in object.metadata.annotations &&
          object.metadata.annotations['consul.hashicorp.com/connect-inject'] != 'false'
      {{- end }}
  {{- end }}
  - name: gateways.consul.hashicorp.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    clientConfig: {service: {name: consul-controller, namespace: {{ $v.namespace }}, path: /gateway}}
    rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]
    objectSelector: {matchLabels: {consul.hashicorp.com/connect-inject-managed-by: {{ $v.podLabel }}}}
    matchConditions:
      - name: gateway
        expression: has(object.spec.serviceAccountName) && object.spec.serviceAccountName.startsWith('consul-gateway-')
  {{- if $v.customResources }}
  # Tells of a wrong spec at once. Without the controller, the resource's status tells of it later.
  - name: resources.consul.hashicorp.com
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    clientConfig: {service: {name: consul-controller, namespace: {{ $v.namespace }}, path: /mutate}}
    rules: [{apiGroups: [consul.hashicorp.com], apiVersions: [v1alpha1], resources: ["*"], operations: [CREATE, UPDATE]}]
    matchConditions:
      - name: spec-changed
        expression: has(object.spec) && (oldObject == null || !has(oldObject.spec) || object.spec != oldObject.spec)
  {{- end }}
{{- end }}
