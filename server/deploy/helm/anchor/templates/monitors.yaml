{{/* Sets the labels that the alerts and the dashboard need. Takes the root context and the job. */}}
{{- define "anchor.relabelings" -}}
{{- $root := first . -}}
{{- $cluster := printf "%s/%s" $root.Release.Namespace (include "anchor.name" $root) -}}
- {action: replace, targetLabel: job, replacement: {{ last . }}}
- {action: replace, targetLabel: cluster, replacement: {{ $root.Values.monitoring.cluster | default $cluster | quote }}}
- {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}

{{/* Takes a list of the root context and the component. */}}
{{- define "anchor.monitoringLabels" -}}
{{ include "anchor.labels" . }}
{{- with (first .).Values.monitoring.labels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- $name := include "anchor.name" . }}
{{- $servers := list . "anchor" }}
{{- $agents := list . "anchor-backup" }}
{{- if .Values.monitoring.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{- include "anchor.monitoringLabels" $servers | nindent 4 }}
spec:
  # The headless Service alone, so that each server is scraped once.
  selector:
    matchLabels:
      {{- include "anchor.selector" $servers | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    - port: client
      scheme: {{ include "anchor.scheme" . }}
      interval: {{ .Values.monitoring.interval }}
      relabelings: {{- include "anchor.relabelings" $servers | nindent 8 }}
      {{- if .Values.tls.enabled }}
      tlsConfig:
        serverName: {{ $name }}-peers.{{ .Release.Namespace }}.svc
        ca:
          secret: {name: {{ include "anchor.tlsSecret" . | quote }}, key: ca.crt}
        {{- with .Values.monitoring.tlsSecretName }}
        cert:
          secret: {name: {{ quote . }}, key: tls.crt}
        keySecret: {name: {{ quote . }}, key: tls.key}
        {{- end }}
      {{- end }}
      {{- with .Values.monitoring.tokenSecretName }}
      authorization:
        credentials: {name: {{ quote . }}, key: token}
      {{- end }}
{{- if ne .Values.backup.target "none" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-backup
  labels: {{- include "anchor.monitoringLabels" $agents | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "anchor.selector" $agents | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ .Values.monitoring.interval }}
      relabelings: {{- include "anchor.relabelings" $agents | nindent 8 }}
{{- end }}
{{- end }}
