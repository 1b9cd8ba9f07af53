{{- $v := include "proconsul.values" . | fromJson }}
{{- $kinds := dict "ProxyDefaults" "proxydefaults" "Mesh" "meshes" "ServiceDefaults" "servicedefaults" }}
{{- $_ := merge $kinds (dict "ServiceResolver" "serviceresolvers" "ServiceSplitter" "servicesplitters" "ServiceRouter" "servicerouters") }}
{{- $_ := merge $kinds (dict "JWTProvider" "jwtproviders" "ServiceIntentions" "serviceintentions" "IngressGateway" "ingressgateways") }}
{{- $_ := merge $kinds (dict "TerminatingGateway" "terminatinggateways" "ExportedServices" "exportedservices" "SamenessGroup" "samenessgroups") }}
{{- if not (and $v.customResources $v.hasController) }}{{ $kinds = dict }}{{ end }}
{{- if $v.peering.enabled }}{{ $_ := merge $kinds (dict "PeeringAcceptor" "peeringacceptors" "PeeringDialer" "peeringdialers") }}{{ end }}
{{- /* They outlast the release: deleting them would delete all resources, and with them the config entries. */}}
{{- range $kind, $plural := $kinds }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: {{ $plural }}.consul.hashicorp.com
  labels: {app: consul}
  annotations: {helm.sh/resource-policy: keep}
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names: {kind: {{ $kind }}, plural: {{ $plural }}, singular: {{ lower $kind }}, categories: [consul]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
            status: {type: object, x-kubernetes-preserve-unknown-fields: true}
      additionalPrinterColumns:
        - {name: Synced, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].status'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Synced")].message'}
{{- end }}
