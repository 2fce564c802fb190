apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "anchor.name" . }}
  labels: {{- include "anchor.labels" (list . "anchor") | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "anchor.selector" (list . "anchor") | nindent 6 }}
