{{- $volume := .Values.backup.volume }}
{{- if and (eq .Values.backup.target "volume") (not $volume.existingClaim) -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "anchor.name" . }}-backup
  labels: {{- include "anchor.labels" (list . "anchor-backup") | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [{{ $volume.accessMode }}]
  {{- with $volume.className }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ $volume.size }}}
{{- end }}
