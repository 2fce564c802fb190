{{/*
Is not empty if pods trust the CAs in the Secrets of all servers. cert-manager can give a CA a new
key, and then renews these Secrets one by one. Version 0.5 cannot read a directory of CAs.
*/}}
{{- define "anchor.trustsAllSecrets" -}}
{{- $tls := .Values.tls -}}
{{- $isOld := regexMatch "^v?0\\.[0-5]([^0-9]|$)" (.Values.image.tag | default "") -}}
{{- if and $tls.issuerRef (not $tls.secretName) (not $isOld) }}yes{{ end -}}
{{- end }}

{{- define "anchor.caPath" -}}
/etc/anchor/tls/{{ if include "anchor.trustsAllSecrets" . }}ca{{ else }}ca.crt{{ end }}
{{- end }}

{{/* The sources of a projected volume with the CAs. Takes `root` and `optional`, as below. */}}
{{- define "anchor.caSources" -}}
- secret:
    name: {{ include "anchor.tlsSecret" .root | quote }}
    items: [{key: ca.crt, path: ca.crt}]
    optional: {{ .optional }}
{{- if include "anchor.trustsAllSecrets" .root }}
{{- range until 7 }}
{{- $pod := printf "%s-%d" (include "anchor.name" $.root) . }}
- secret:
    name: {{ $pod }}-tls
    items: [{key: ca.crt, path: ca/{{ $pod }}.crt}]
    optional: true
{{- end }}
{{- end }}
{{- end }}

{{/* The servers' volume, with ca.crt, and POD.crt and POD.key for each pod. */}}
{{- define "anchor.serverTlsVolume" -}}
- name: tls
  {{- if .Values.tls.secretPerPod }}
  {{- /* All pods share one template, and a mount with subPathExpr would never see a renewal. */}}
  projected:
    defaultMode: 288 # 0440
    sources:
      {{- include "anchor.caSources" (dict "root" . "optional" false) | nindent 6 }}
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
- {name: ANCHOR_TLS_CA, value: {{ include "anchor.caPath" .root }}}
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
  projected:
    sources: {{- include "anchor.caSources" . | nindent 6 }}
{{- end }}
{{- if .secret }}
- name: client
  secret: {secretName: {{ quote .secret }}, optional: {{ .optional }}, defaultMode: 288} # 0440
{{- end }}
{{- end }}
