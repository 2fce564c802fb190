{{/* The servers' volume, with ca.crt, and POD.crt and POD.key for each pod. */}}
{{- define "anchor.serverTlsVolume" -}}
- name: tls
  {{- if .Values.tls.secretPerPod }}
  {{- /* All pods share one template, and a mount with subPathExpr would never see a renewal. */}}
  projected:
    defaultMode: 288 # 0440
    sources:
      - secret:
          name: {{ include "anchor.tlsSecret" . | quote }}
          items: [{key: ca.crt, path: ca.crt}]
      {{- range until 7 }}
      {{- $pod := printf "%s-%d" (include "anchor.name" $) . }}
      - secret:
          name: {{ $pod }}-tls
          items: [{key: tls.crt, path: {{ $pod }}.crt}, {key: tls.key, path: {{ $pod }}.key}]
          optional: {{ ge . 3 }}
      {{- end }}
  {{- else }}
  secret: {secretName: {{ include "anchor.tlsSecret" . | quote }}, defaultMode: 288} # 0440
  {{- end }}
{{- end }}

{{/*
The next three are for anchorctl in other pods, which get the CA, but not the servers' keys. They
take a dictionary: `root` is the root context, `secret` names a client certificate or is empty, and
`optional` lets the pod start without the Secrets.
*/}}
{{- define "anchor.clientTlsEnv" -}}
{{- if .root.Values.tls.enabled -}}
- {name: ANCHOR_TLS_CA, value: /etc/anchor/tls/ca.crt}
{{- end }}
{{- if .secret }}
- {name: ANCHOR_TLS_CERT, value: /etc/anchor/client/tls.crt}
- {name: ANCHOR_TLS_KEY, value: /etc/anchor/client/tls.key}
{{- end }}
{{- end }}

{{- define "anchor.clientTlsMounts" -}}
{{- if .root.Values.tls.enabled -}}
- {name: tls, mountPath: /etc/anchor/tls, readOnly: true}
{{- end }}
{{- if .secret }}
- {name: client, mountPath: /etc/anchor/client, readOnly: true}
{{- end }}
{{- end }}

{{- define "anchor.clientTlsVolumes" -}}
{{- if .root.Values.tls.enabled -}}
- name: tls
  secret:
    secretName: {{ include "anchor.tlsSecret" .root | quote }}
    items: [{key: ca.crt, path: ca.crt}]
    optional: {{ .optional }}
{{- end }}
{{- if .secret }}
- name: client
  secret: {secretName: {{ quote .secret }}, optional: {{ .optional }}, defaultMode: 288} # 0440
{{- end }}
{{- end }}
