{{/* The flags with which the controller runs Gateways. Takes the values. */}}
{{- define "proconsul.gatewayFlags" -}}
- -gateway-api
- -gateway-service-type={{ .gatewayAPI.serviceType }}
- -gateway-replicas={{ .gatewayAPI.replicas }}
- {{ printf "-gateway-resources=%s" (toJson .gatewayAPI.resources) | squote }}
{{- if .gatewayAPI.backendsWithoutSidecar }}
- -gateway-backends-without-sidecar
{{- end }}
{{- end }}

{{/* The permissions that the controller needs for Gateways. Takes the verbs for the objects that it creates. */}}
{{- define "proconsul.gatewayRules" -}}
- {apiGroups: [gateway.networking.k8s.io], resources: [gatewayclasses, gateways, httproutes, tcproutes, referencegrants, backendtlspolicies], verbs: [list, watch]}
- {apiGroups: [gateway.networking.k8s.io], resources: ["*/status"], verbs: [patch]}
- {apiGroups: [""], resources: [namespaces], verbs: [list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
- {apiGroups: [""], resources: [secrets, services, serviceaccounts], verbs: {{ . }}}
- {apiGroups: [apps], resources: [deployments], verbs: {{ . }}}
{{- end }}
