{{- /* `helm template` does not print NOTES.txt, so the manifests repeat it as a comment. */}}
{{- with include (print .Template.BasePath "/NOTES.txt") . | trim }}
# {{ replace "\n" "\n# " . }}
{{- end }}
