{{- define "anchor.antiAffinity" -}}
{{- $selector := dict "matchLabels" (include "anchor.selector" (list . "anchor") | fromYaml) -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector | toJson -}}
podAntiAffinity:
  {{- if eq .Values.antiAffinity "required" }}
  requiredDuringSchedulingIgnoredDuringExecution: [{{ $term }}]
  {{- else }}
  preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ $term }}}]
  {{- end }}
{{- end }}

{{- $name := include "anchor.name" . }}
{{- $servers := list . "anchor" }}
{{- $scheme := include "anchor.scheme" . }}
{{- $service := printf "%s://%s.$(POD_NAMESPACE).svc" $scheme $name -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "anchor.labels" $servers | nindent 4 }}
spec:
  replicas: {{ .Values.size }}
  serviceName: {{ $name }}-peers
  # No pod is ready without a quorum, so pods must not wait for each other to start.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "anchor.selector" $servers | nindent 6 }}
  {{- /* Nothing in here may depend on the size, or scaling would restart the servers. */}}
  template:
    metadata:
      {{- $annotations := include "anchor.scrapeAnnotations" (list . 8001 $scheme) }}
      {{- include "anchor.podMetadata" (append $servers $annotations) | nindent 6 }}
    spec:
      {{- include "anchor.podSpec" (list . (include "anchor.antiAffinity" .)) | nindent 6 }}
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "anchor.selector" $servers | nindent 14 }}
        {{- end }}
      containers:
        - name: anchor
          {{- include "anchor.container" . | nindent 10 }}
          command: [anchor]
          args:
            - --id=$(POD_NAME)
            - --dir=/var/lib/anchor
            - --port=9001
            - --http-port=8001
            - --advertise=$(POD_NAME).{{ include "anchor.peers" . }}:9001
            - --peers={{ include "anchor.peers" . }}:9001
            # Stays the same for any number of replicas.
            - --founders={{ $name }}-0,{{ $name }}-1,{{ $name }}-2
            {{- if .Values.tls.enabled }}
            - --tls-cert=/etc/anchor/tls/$(POD_NAME).crt
            - --tls-key=/etc/anchor/tls/$(POD_NAME).key
            {{- end }}
            {{- if .Values.tls.transition }}
            - --tls-transition=yes
            {{- end }}
            {{- include "anchor.furtherArgs" . | trim | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: ANCHOR_LISTEN, value: 0.0.0.0}
            # Longer than the defaults, because pods share their cores and disks.
            - {name: ANCHOR_ELECTION_TIMEOUT, value: 1s}
            - {name: ANCHOR_HEARTBEAT_INTERVAL, value: 100ms}
            - {name: ANCHOR_QUOTA_BYTES, value: {{ .Values.quota }}}
            # Lets the console write when it is opened under the Service's name.
            - name: ANCHOR_CORS_ORIGIN
              value: {{ $service }}:8001,{{ $service }}.{{ .Values.clusterDomain }}:8001
            # For anchorctl, in preStop and in kubectl exec.
            - {name: ANCHOR_ENDPOINTS, value: "localhost:8001"}
            {{- if .Values.tls.enabled }}
            - {name: ANCHOR_TLS_CA, value: {{ include "anchor.caPath" . }}}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: peer, containerPort: 9001}
            - {name: client, containerPort: 8001}
          # A server reads its data before it listens.
          startupProbe:
            {{- include "anchor.probe" (list . "/livez") | nindent 12 }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          readinessProbe:
            {{- include "anchor.probe" (list . "/readyz") | nindent 12 }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # Independent of the quorum, which a restart would not bring back.
          livenessProbe:
            {{- include "anchor.probe" (list . "/livez") | nindent 12 }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            # Transfers leadership, then keeps serving while the Service drops this pod. If the
            # transfer fails, the server hands leadership over on SIGTERM.
            preStop:
              exec:
                command:
                  - /bin/sh
                  - -c
                  - |
                    {{- include "anchor.readOperatorToken" . | nindent 20 }}
                    if anchorctl member list | grep -q "^$POD_NAME .* Leader"; then
                      anchorctl cluster transfer
                    fi
                    sleep 2
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/anchor}
            - {name: operator, mountPath: /etc/anchor/operator, readOnly: true}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/anchor/tls, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "anchor.operatorVolume" . | nindent 8 }}
        {{- if .Values.tls.enabled }}
        {{- include "anchor.serverTlsVolume" . | nindent 8 }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
