{{- if .Values.monitoring.rules -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "anchor.name" . }}
  labels: {{- include "anchor.monitoringLabels" (list . "anchor") | nindent 4 }}
spec: {{- .Files.Get "files/anchor-rules.yml" | nindent 2 }}
{{- end }}
