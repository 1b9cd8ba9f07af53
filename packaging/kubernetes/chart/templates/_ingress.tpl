{{/*
Sets `uiScheme` in the values: the port of the UI's Service to which the Ingress leads. Ingress controllers speak plain
HTTP to a backend unless an annotation says otherwise, and each has its own. Takes the review and the values.
*/}}
{{- define "proconsul.planIngress" -}}
{{- $review := first . }}{{ $v := last . }}{{ $ingress := $v.ui.ingress }}{{ $service := $v.ui.service }}
{{- if and $v.hasUIService $ingress.enabled }}
  {{- $asksForTLS := false }}
  {{- $asksForPlain := "" }}
  {{- $given := merge dict ($ingress.annotations | default dict) ($service.annotations | default dict) }}
  {{- range $key, $value := $given }}
    {{- if regexMatch `(?i)(backend-protocol|serversscheme|konghq.com/protocol)=(http|h1)$` (print $key "=" $value) }}{{ $asksForPlain = $key }}
    {{- else if and (ne $value "false") (regexMatch `passthrough|backend-protocol|server-ssl|ssl-services|secure-backends|serversscheme|serverstransport|upstream-protocol|app-protocols|konghq.com/protocol|termination$` $key) }}
      {{- $asksForTLS = or $asksForTLS (ne $value "edge") }}
    {{- end }}
  {{- end }}
  {{- $_ := set $v "uiScheme" (and $v.tls (or $asksForTLS (not $v.hasHTTP)) | ternary "https" "http") }}
  {{- if and $asksForPlain (not (or $asksForTLS $v.hasHTTP)) }}
    {{- $_ := set $review.refusals "ui.ingress.enabled" (printf "The annotation %s asks for plain HTTP, but the servers have only HTTPS. Remove it, or set global.tls.httpsOnly to false." $asksForPlain) }}
  {{- else if eq $v.uiScheme "https" }}
    {{- $ofIngress := dict "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS" "nginx.org/ssl-services" "consul-ui" "alb.ingress.kubernetes.io/backend-protocol" "HTTPS" }}
    {{- $_ := merge $ofIngress (dict "haproxy.org/server-ssl" "true" "haproxy-ingress.github.io/backend-protocol" "h1-ssl") }}
    {{- $ofService := dict "cloud.google.com/app-protocols" `{"https":"HTTPS"}` "konghq.com/protocol" "https" "projectcontour.io/upstream-protocol.tls" "https" }}
    {{- /* Traefik verifies the servers. It finds a CA only in a Secret with a single key, or under a key of these names. */}}
    {{- $authority := $v.secrets.caCert }}
    {{- $isReadable := or (has $authority.secretName (list nil "" "consul-ca-cert")) (has $authority.secretKey (list "ca.crt" "tls.ca")) }}
    {{- $transport := "traefik.ingress.kubernetes.io/service.serverstransport" }}
    {{- if and $isReadable ($review.root.Capabilities.APIVersions.Has "traefik.io/v1alpha1/ServersTransport") (not (hasKey $given $transport)) }}
      {{- $_ := set $v "hasTraefikTransport" true }}
      {{- $_ := set $ofService $transport (printf "%s-consul-ui@kubernetescrd" $v.namespace) }}
    {{- end }}
    {{- /* HAProxy would wrap a connection that it passes through in a second layer of TLS. */}}
    {{- if contains `passthrough":"true"` (toJson $given) }}{{ $ofIngress = omit $ofIngress "haproxy.org/server-ssl" "haproxy-ingress.github.io/backend-protocol" }}{{ end }}
    {{- $_ := set $ingress "annotations" (merge ($ingress.annotations | default dict) $ofIngress) }}
    {{- $_ := set $service "annotations" (merge ($service.annotations | default dict) $ofService) }}
    {{- if not $asksForTLS }}
      {{- $_ := set $review.notes "ui.ingress" (printf "It leads to the servers' HTTPS port. Annotations tell this to NGINX, HAProxy, Kong, Contour%s and the load balancers of AWS and Google. For another controller, add its annotation, or set global.tls.httpsOnly to false." (empty $v.hasTraefikTransport | ternary "" ", Traefik")) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
