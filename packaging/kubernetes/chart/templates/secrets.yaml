{{- $v := include "proconsul.values" . | fromJson }}
{{- if $v.hasController }}
{{- /* The controller fills it. The Secrets of the servers are not part of the release, so nothing that is done to it empties them. */}}
apiVersion: v1
kind: Secret
metadata:
  {{- include "proconsul.metadata" (list $v "controller") | nindent 2 }}
{{- end }}
