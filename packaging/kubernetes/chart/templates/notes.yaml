{{- /* `helm template` does not print NOTES.txt, so the manifests repeat the notes as a comment. */}}
{{- with include "proconsul.values" . | fromJson | include "proconsul.notes" }}
# {{ replace "\n" "\n# " . }}
{{- end }}
