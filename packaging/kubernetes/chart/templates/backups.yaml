{{- $v := include "proconsul.values" . | fromJson }}
{{- with $v.backups }}
{{- if .enabled }}
{{- $config := .config }}
{{- if .volumeClaim }}{{ $config = merge $config (dict "backup_destinations" (dict "local_storage" (list (dict "path" "/backups")))) }}{{ end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "proconsul.metadata" (list $v "backups") | nindent 2 }}
  annotations: {{ toJson .serviceAccountAnnotations }}
---
# It may have the keys of a store.
apiVersion: v1
kind: Secret
metadata:
  {{- include "proconsul.metadata" (list $v "backups") | nindent 2 }}
data: {config: {{ dict "snapshot_agent" $config | toJson | b64enc }}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "proconsul.metadata" (list $v "backups") | nindent 2 }}
spec:
  schedule: {{ quote .schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # One that hangs would hold up all later ones.
      activeDeadlineSeconds: 3000
      template:
        metadata:
          labels: {{ merge (dict "app" "consul" "component" "backups") (.podLabels | default dict) ($v.global.extraLabels | default dict) | toJson }}
        spec:
          {{- include "proconsul.pod" (list $v .) | nindent 10 }}
          serviceAccountName: consul-backups
          automountServiceAccountToken: false
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "proconsul.container" $v | nindent 14 }}
              command:
                - consul
                - snapshot
                - agent
                - -interval=0
                - -local-scratch-path=/tmp
                - -config-file=/consul/backup-config/value
                {{- if .configSecret.secretName }}
                - -config-file=/consul/backup-secret/{{ .configSecret.secretKey }}
                {{- end }}
                - -http-addr={{ $v.api.url }}
                {{- if $v.tls }}
                - -ca-file=/consul/ca/value
                {{- end }}
                {{- if $v.acls }}
                - -token-file=/consul/token/value
                {{- end }}
              env: {{ toJson .env }}
              resources: {{ toJson .resources }}
              volumeMounts:
                - {name: scratch, mountPath: /tmp}
                - {name: config, mountPath: /consul/backup-config, readOnly: true}
                {{- if .configSecret.secretName }}
                - {name: secret, mountPath: /consul/backup-secret, readOnly: true}
                {{- end }}
                {{- if .volumeClaim }}
                - {name: backups, mountPath: /backups}
                {{- end }}
                {{- if $v.tls }}
                - {name: ca, mountPath: /consul/ca, readOnly: true}
                {{- end }}
                {{- if $v.acls }}
                - {name: token, mountPath: /consul/token, readOnly: true}
                {{- end }}
          volumes:
            - {name: scratch, emptyDir: {}}
            - {{ include "proconsul.secretVolume" (list "config" (dict "name" "consul-backups" "key" "config")) }}
            {{- with .configSecret.secretName }}
            - {name: secret, secret: {secretName: {{ . }}}}
            {{- end }}
            {{- with .volumeClaim }}
            - {name: backups, persistentVolumeClaim: {claimName: {{ . }}}}
            {{- end }}
            {{- if $v.tls }}
            - {{ include "proconsul.secretVolume" (list "ca" $v.secrets.caCert) }}
            {{- end }}
            {{- if $v.acls }}
            - {{ include "proconsul.secretVolume" (list "token" $v.secrets.token) }}
            {{- end }}
{{- end }}
{{- end }}
