{{- /* --reuse-values can leave this value undefined. */ -}}
{{- $policy := .Values.networkPolicy | default dict }}
{{- if $policy.enabled }}
{{- $servers := list . "anchor" -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "anchor.name" . }}
  labels: {{- include "anchor.labels" $servers | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "anchor.selector" $servers | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "anchor.selector" $servers | nindent 14 }}
    {{- if dig "allowClients" true $policy }}
    # Options can add ports. The client port stands alone too, for plugins that ignore endPort.
    - ports:
        - {protocol: TCP, port: 8001}
        - {protocol: TCP, port: 1, endPort: 9000}
        - {protocol: TCP, port: 9002, endPort: 65535}
    {{- end }}
{{- end }}
