{{- if .Values.tls.issuerRef }}
{{- $name := include "anchor.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $peers := printf "%s-peers.%s.svc" $name $namespace }}
{{- /* For the largest size, so that a new pod finds its certificate at its first start. */}}
{{- range until 7 }}
{{- $pod := printf "%s-%d" $name . }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $pod }}
  labels: {{- include "anchor.labels" (list $ "anchor") | nindent 4 }}
spec:
  secretName: {{ $pod }}-tls
  issuerRef: {{- toYaml $.Values.tls.issuerRef | nindent 4 }}
  commonName: {{ $pod }}
  uris: ["anchor://server/{{ $pod }}"]
  dnsNames:
    - {{ $pod }}.{{ $peers }}
    - {{ $pod }}.{{ $peers }}.{{ $.Values.clusterDomain }}
    - {{ $peers }}
    - {{ $name }}
    - {{ $name }}.{{ $namespace }}
    - {{ $name }}.{{ $namespace }}.svc
    - {{ $name }}.{{ $namespace }}.svc.{{ $.Values.clusterDomain }}
    - localhost
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  # Servers warn 30 days before the expiry.
  renewBefore: 960h0m0s
{{- end }}
{{- end }}
