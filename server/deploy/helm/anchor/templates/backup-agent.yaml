{{- if ne .Values.backup.target "none" }}
{{- $tls := dict "root" . "secret" .Values.backup.tlsSecretName "optional" false }}
{{- $agents := list . "anchor-backup" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "anchor.name" . }}-backup
  labels: {{- include "anchor.labels" $agents | nindent 4 }}
spec:
  {{- if include "anchor.backupOnOneNode" . }}
  replicas: 1
  # The old pod releases the volume before the new one starts.
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  {{- else }}
  # One works, and the other takes over if that one stops.
  replicas: 2
  {{- end }}
  selector:
    matchLabels: {{- include "anchor.selector" $agents | nindent 6 }}
  template:
    metadata:
      {{- $annotations := include "anchor.scrapeAnnotations" (list . 8009 "http") }}
      {{- include "anchor.podMetadata" (append $agents $annotations) | nindent 6 }}
    spec:
      {{- include "anchor.podSpec" (list . "") | nindent 6 }}
      {{- with .Values.backup.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      containers:
        - name: agent
          {{- include "anchor.container" . | nindent 10 }}
          command: [anchorctl]
          args:
            - backup
            - run
            - --to=$(BACKUP_URL)
            {{- if .Values.backup.encrypt }}
            - --key-file=/etc/anchor/backup/key
            {{- end }}
            {{- with .Values.backup.keep }}
            - --keep={{ . }}
            {{- end }}
            - --metrics-listen=0.0.0.0:8009
            {{- range .Values.backup.extraArgs }}
            - {{ quote . }}
            {{- end }}
          {{- include "anchor.backupEnv" . | nindent 10 }}
            {{- include "anchor.clientEnv" . | nindent 12 }}
            {{- include "anchor.clientTlsEnv" $tls | nindent 12 }}
          ports:
            - {name: metrics, containerPort: 8009}
          resources: {{- toYaml .Values.backup.resources | nindent 12 }}
          volumeMounts:
            {{- include "anchor.backupMounts" . | trim | nindent 12 }}
            {{- include "anchor.clientTlsMounts" $tls | nindent 12 }}
      volumes:
        {{- include "anchor.backupVolumes" . | trim | nindent 8 }}
        {{- include "anchor.clientTlsVolumes" $tls | nindent 8 }}
{{- end }}
