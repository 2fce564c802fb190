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
  # Renews every 7 days. cert-manager updates the copy of the CA in the Secret only at a renewal,
  # and its usual CA expires 30 days after it was replaced.
  duration: 2160h0m0s
  renewBefore: 1992h0m0s
  revisionHistoryLimit: 1
{{- end }}
{{- end }}
