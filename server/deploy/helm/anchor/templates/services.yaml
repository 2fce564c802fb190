{{- $servers := list . "anchor" -}}
# For clients: leads to the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "anchor.name" . }}
  labels: {{- include "anchor.labels" $servers | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "anchor.selector" $servers | nindent 4 }}
  ports:
    - {name: client, port: 8001, targetPort: client}
---
# For the servers: gives each pod a DNS name, and stands for all of them.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "anchor.name" . }}-peers
  labels:
    {{- include "anchor.labels" $servers | nindent 4 }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  # A pod becomes ready only after it has found the others.
  publishNotReadyAddresses: true
  selector: {{- include "anchor.selector" $servers | nindent 4 }}
  ports:
    - {name: peer, port: 9001, targetPort: peer}
    - {name: client, port: 8001, targetPort: client}
