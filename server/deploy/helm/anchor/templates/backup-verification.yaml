{{- define "anchor.besideAgent" -}}
{{- if include "anchor.backupOnOneNode" . -}}
podAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    - topologyKey: kubernetes.io/hostname
      labelSelector:
        matchLabels: {{- include "anchor.selector" (list . "anchor-backup") | nindent 10 }}
{{- end }}
{{- end }}

{{- if and (ne .Values.backup.target "none") .Values.backup.verify.enabled -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "anchor.name" . }}-backup-verify
  labels: {{- include "anchor.labels" (list . "anchor-backup-verify") | nindent 4 }}
spec:
  schedule: {{ quote .Values.backup.verify.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        metadata: {{- include "anchor.podMetadata" (list . "anchor-backup-verify" "") | nindent 10 }}
        spec:
          {{- include "anchor.podSpec" (list . (include "anchor.besideAgent" .)) | nindent 10 }}
          restartPolicy: Never
          {{- with .Values.backup.serviceAccountName }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          containers:
            - name: verify
              {{- include "anchor.container" . | nindent 14 }}
              command: [anchorctl]
              args:
                - backup
                - verify
                - --max-age={{ .Values.backup.verify.maxAge }}
                - --from=$(BACKUP_URL)
                {{- if .Values.backup.encrypt }}
                - --key-file=/etc/anchor/backup/key
                {{- end }}
                {{- /* After a change of the key, the old objects need the old one. */}}
                {{- range .Values.backup.extraArgs }}
                {{- if hasPrefix "--key-file=" . }}
                - {{ quote . }}
                {{- end }}
                {{- end }}
              {{- include "anchor.backupEnv" . | nindent 14 }}
              resources: {{- toYaml .Values.resources | nindent 16 }}
              volumeMounts: {{- include "anchor.backupMounts" . | trim | nindent 16 }}
          volumes: {{- include "anchor.backupVolumes" . | trim | nindent 12 }}
{{- end }}
