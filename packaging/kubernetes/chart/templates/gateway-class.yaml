{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.gatewayAPI.enabled }}
{{- $name := $v.gatewayAPI.className }}
{{- $controller := "consul.hashicorp.com/gateway-controller" }}
{{- /* The definitions that consul-k8s installs may have only v1beta1. */}}
{{- $version := "gateway.networking.k8s.io/v1" }}
{{- $present := dict }}
{{- range list "gateway.networking.k8s.io/v1beta1" $version }}
  {{- if $.Capabilities.APIVersions.Has (printf "%s/GatewayClass" .) }}
    {{- $version = . }}
    {{- $present = lookup . "GatewayClass" "" $name }}
  {{- end }}
{{- end }}
{{- $annotations := dig "metadata" "annotations" dict $present }}
{{- $isOurs := and (eq (get $annotations "meta.helm.sh/release-name") .Release.Name) (eq (get $annotations "meta.helm.sh/release-namespace") .Release.Namespace) }}
{{- /* The controller also serves a class that somebody else has made, such as that of consul-k8s. */}}
{{- if or (not $present) $isOurs }}
apiVersion: {{ $version }}
kind: GatewayClass
metadata: {name: {{ $name }}, labels: {app: consul}}
spec: {controllerName: {{ $controller }}}
{{- else if ne $present.spec.controllerName $controller }}
{{- fail (printf "gatewayAPI.className: the GatewayClass %s belongs to the controller %s. Choose another name." $name $present.spec.controllerName) }}
{{- end }}
{{- end }}
