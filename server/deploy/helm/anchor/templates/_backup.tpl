{{/* What the backup's agents and its verification have in common. */}}

{{/* Is empty unless the backup is on a volume that only one node can mount. */}}
{{- define "anchor.backupOnOneNode" -}}
{{- if and (eq .Values.backup.target "volume") (eq .Values.backup.volume.accessMode "ReadWriteOnce") }}true{{ end }}
{{- end }}

{{/* Ends with the list of variables, so that the caller can continue it. */}}
{{- define "anchor.backupEnv" -}}
{{- $name := include "anchor.name" . -}}
envFrom:
  - secretRef:
      name: {{ .Values.backup.secretName | default (print $name "-backup") | quote }}
      optional: {{ not .Values.backup.secretName }}
env:
  - name: BACKUP_URL
    value: {{ .Values.backup.s3.url | default (print "/var/lib/anchor-backup/" $name) | quote }}
  {{- with .Values.backup.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "anchor.backupMounts" -}}
{{- if .Values.backup.encrypt }}
- {name: key, mountPath: /etc/anchor/backup, readOnly: true}
{{- end }}
{{- if eq .Values.backup.target "volume" }}
- {name: backup, mountPath: /var/lib/anchor-backup}
{{- end }}
{{- with .Values.backup.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "anchor.backupVolumes" -}}
{{- if .Values.backup.encrypt }}
- name: key
  secret: {secretName: {{ include "anchor.backupKeySecret" . | quote }}, defaultMode: 288} # 0440
{{- end }}
{{- if eq .Values.backup.target "volume" }}
- name: backup
  persistentVolumeClaim:
    claimName: {{ .Values.backup.volume.existingClaim | default (print (include "anchor.name" .) "-backup") | quote }}
{{- end }}
{{- with .Values.backup.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}
