{{/* Takes a list of the root context, the component, and further annotations as YAML. */}}
{{- define "anchor.podMetadata" -}}
{{- $values := (first .).Values -}}
labels:
  {{- include "anchor.selector" (initial .) | nindent 2 }}
  {{- with $values.podLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with merge (dict) ($values.podAnnotations | default dict) (fromYaml (last .)) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Takes a list of the root context, the port of the metrics, and their scheme. */}}
{{- define "anchor.scrapeAnnotations" -}}
{{- if (first .).Values.monitoring.annotations -}}
prometheus.io/scrape: "true"
prometheus.io/port: {{ index . 1 | quote }}
prometheus.io/scheme: {{ last . }}
{{- end }}
{{- end }}

{{/* The fields that all pods have. Takes a list of the root context and further affinity as YAML. */}}
{{- define "anchor.podSpec" -}}
{{- $values := (first .).Values -}}
automountServiceAccountToken: false
{{- /* Service links would set ANCHOR_PORT and other variables that look like options. */}}
enableServiceLinks: false
securityContext: {{- toYaml $values.podSecurityContext | nindent 2 }}
{{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $values $field }}
{{ toYaml (dict $field .) }}
{{- end }}
{{- end }}
{{- $affinity := fromYaml (last .) }}
{{- with $values.nodeAffinity }}
{{- $_ := set $affinity "nodeAffinity" . }}
{{- end }}
{{- with $affinity }}
affinity: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The fields that all containers have. */}}
{{- define "anchor.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/*
The variables of anchorctl in other pods than the servers'. The agent compares its endpoints, so each
is one server. The founders exist at each size.
*/}}
{{- define "anchor.clientEnv" -}}
{{- $name := include "anchor.name" . -}}
{{- $peers := include "anchor.peers" . -}}
- name: POD_NAMESPACE
  valueFrom:
    fieldRef: {fieldPath: metadata.namespace}
- name: ANCHOR_ENDPOINTS
  value: {{ $name }}-0.{{ $peers }}:8001,{{ $name }}-1.{{ $peers }}:8001,{{ $name }}-2.{{ $peers }}:8001
{{- end }}

{{- define "anchor.operatorVolume" -}}
- name: operator
  secret:
    secretName: {{ .Values.operatorSecretName | default (print (include "anchor.name" .) "-operator") | quote }}
    optional: true
    defaultMode: 288 # 0440
{{- end }}

{{/* Lines for a shell. */}}
{{- define "anchor.readOperatorToken" -}}
if [ -s /etc/anchor/operator/token ]; then
  read -r ANCHOR_TOKEN </etc/anchor/operator/token
  export ANCHOR_TOKEN
fi
{{- end }}
