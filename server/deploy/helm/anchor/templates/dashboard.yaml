{{- if .Values.monitoring.dashboard -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "anchor.name" . }}-dashboard
  labels:
    {{- include "anchor.labels" (list . "anchor") | nindent 4 }}
    grafana_dashboard: "1"
data: {{- (.Files.Glob "files/anchor-dashboard.json").AsConfig | nindent 2 }}
{{- end }}
