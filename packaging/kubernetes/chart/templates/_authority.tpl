{{/*
Refuses half a CA, with which no server would ever get its certificate. Takes the review and the values.

A Secret that is missing is generated, and one that is not named has its usual name. So only the cluster can tell whether
the halves belong together.
*/}}
{{- define "proconsul.checkAuthority" -}}
{{- $review := first . }}{{ $v := last . }}{{ $cert := $v.secrets.caCert }}{{ $key := $v.secrets.caKey }}
{{- if and $v.tls (not (or $v.externalServers.enabled (and $cert.secretName $key.secretName))) }}
  {{- $certName := $cert.secretName | default "consul-ca-cert" }}
  {{- $keyName := $key.secretName | default "consul-ca-key" }}
  {{- $published := lookup "v1" "Secret" $v.namespace $certName | dig "data" ($cert.secretKey | default "tls.crt") "" | b64dec }}
  {{- $pair := lookup "v1" "Secret" $v.namespace $keyName | dig "data" dict }}
  {{- $hasKey := get $pair ($key.secretKey | default "tls.key") }}
  {{- $ofKey := get $pair "tls.crt" | b64dec | trim }}
  {{- $isBlind := and $v.global.tls.caCert.secretName (not (or $published $pair)) (not (lookup "v1" "Namespace" "" "kube-system")) }}
  {{- /* A key that the chart has generated has its certificate beside it. */}}
  {{- $isOfAnother := and $cert.secretName $published (not (contains $ofKey $published)) }}
  {{- if and (not $key.secretName) (or $isBlind $isOfAnother (and $published (not $hasKey))) }}
    {{- $steps := printf "run `kubectl --namespace %s create secret generic NAME --from-file=tls.key=KEY_FILE`, and set global.tls.caKey.secretName to NAME" $v.namespace }}
    {{- $instead := empty $cert.secretName | ternary "delete that Secret" "remove caCert" }}
    {{- $_ := set $review.refusals "global.tls.caKey" (printf "The servers issue their certificates with the key of the CA in the Secret %s. To give them that key, %s. To have a new CA generated instead, %s." $certName $steps $instead) }}
  {{- else if and $hasKey (not (or $published $ofKey)) }}
    {{- $_ := set $review.refusals "global.tls.caCert" (printf "The Secret %s has the key of a CA, but its certificate is missing. Run `kubectl --namespace %s create secret generic NAME --from-file=tls.crt=CERTIFICATE_FILE`, and set global.tls.caCert.secretName to NAME." $keyName $v.namespace) }}
  {{- else if and (or $cert.secretName $key.secretName) (not (or $published $hasKey)) }}
    {{- $_ := set $review.notes (empty $cert.secretName | ternary "global.tls.caCert" "global.tls.caKey") "It is not set. The servers start only if you supply both the certificate and the key of your CA, or neither." }}
  {{- end }}
{{- end }}
{{- end }}
