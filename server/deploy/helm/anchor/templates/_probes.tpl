{{/*
The URL of the probes' own port; empty if they ask the client port. With TLS, they would wait there
behind clients' handshakes. The port is on loopback, because it serves /metrics to anyone.
*/}}
{{- define "anchor.probeUrl" -}}
{{ if and .Values.tls.enabled .Values.tls.probeOnLoopback }}http://127.0.0.1:8019{{ end }}
{{- end }}

{{/* Takes a list of the root context, and /livez or /readyz. */}}
{{- define "anchor.probe" -}}
{{- $path := last . -}}
{{- with include "anchor.probeUrl" (first .) -}}
{{- /* This port has etcd's checks, of which this one equals /readyz on the client port. */ -}}
exec:
  command: [wget, -q, -Y, "off", -O, "-", "{{ . }}{{ $path | replace "/readyz" "/readyz/linearizable_read" }}"]
{{- else -}}
httpGet: {path: {{ $path }}, port: client, scheme: {{ include "anchor.scheme" (first .) | upper }}}
{{- end }}
{{- end }}

{{/* extraArgs and the probes' port. A server takes an option once, so the user's URLs join ours. */}}
{{- define "anchor.furtherArgs" -}}
{{- $url := include "anchor.probeUrl" . }}
{{- $option := "--listen-metrics-urls=" }}
{{- $others := "" }}
{{- range .Values.extraEnv }}
  {{- if eq .name "ANCHOR_LISTEN_METRICS_URLS" }}
    {{- $others = ",$(ANCHOR_LISTEN_METRICS_URLS)" }}
  {{- end }}
{{- end }}
{{- range .Values.extraArgs }}
  {{- if and $url (hasPrefix $option .) }}
    {{- $others = print "," (trimPrefix $option .) }}
  {{- else }}
- {{ quote . }}
  {{- end }}
{{- end }}
{{- if $url }}
- {{ print $option $url $others | quote }}
{{- end }}
{{- end }}
