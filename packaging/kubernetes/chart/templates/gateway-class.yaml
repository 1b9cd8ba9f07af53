{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.gatewayAPI.enabled }}
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: {{ $v.gatewayAPI.className }}, labels: {app: consul}}
spec: {controllerName: consul.hashicorp.com/gateway-controller}
{{- end }}
