{{/*
The name of the StatefulSet, and the beginning of all other names. It must suit a Service, and leave
room for "-backup-verify" in the 52 characters of a CronJob's name. Otherwise it gets a hash.
*/}}
{{- define "anchor.name" -}}
{{- $name := .Release.Name -}}
{{- if not (hasPrefix "anchor" $name) -}}
  {{- $name = print "anchor-" $name -}}
{{- end -}}
{{- if or (gt (len $name) 38) (contains "." $name) -}}
  {{- $name = printf "%s-%s" ($name | replace "." "-" | trunc 29) (sha256sum $name | trunc 8) -}}
{{- end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end }}

{{/* The name of the headless Service in DNS, for a container that has POD_NAMESPACE. */}}
{{- define "anchor.peers" -}}
{{ include "anchor.name" . }}-peers.$(POD_NAMESPACE).svc
{{- end }}

{{- define "anchor.scheme" -}}
{{ if .Values.tls.enabled }}https{{ else }}http{{ end }}
{{- end }}

{{/* The Secret that has ca.crt. */}}
{{- define "anchor.tlsSecret" -}}
{{- $suffix := empty .Values.tls.secretPerPod | ternary "-tls" "-0-tls" -}}
{{ .Values.tls.secretName | default (print (include "anchor.name" .) $suffix) }}
{{- end }}

{{- define "anchor.backupKeySecret" -}}
{{ .Values.backup.keySecretName | default (print (include "anchor.name" .) "-backup-key") }}
{{- end }}

{{/* The next two take a list of the root context and a component, such as "anchor-backup". */}}
{{- define "anchor.selector" -}}
app.kubernetes.io/name: {{ last . }}
app.kubernetes.io/instance: {{ (first .).Values.instanceOverride | default (first .).Release.Name | quote }}
{{- end }}

{{- define "anchor.labels" -}}
{{ include "anchor.selector" . }}
app.kubernetes.io/version: {{ (first .).Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}
