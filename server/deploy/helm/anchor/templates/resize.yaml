{{- /* Makes changes of the size safe. `helm template` sees no cluster, and assumes no change. */ -}}

{{- $name := include "anchor.name" . }}
{{- $size := int .Values.size }}
{{- $replicas := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" $size | int }}

{{- $surplus := printf "data-%s-%d" $name $size }}
{{- if and .Release.IsInstall (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $surplus) }}
  {{- fail (print
    "the claim " $surplus " is left from a larger cluster, whose members would still count towards "
    "the quorum. Install with the former size. If that member was removed, delete the claim") }}
{{- end }}

{{- range untilStep $replicas $size 1 }}
  {{- $claim := printf "data-%s-%d" $name . }}
  {{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim }}
    {{- fail (print
      "the claim " $claim " is left from an earlier pod, and a removed member never becomes ready. "
      "If `anchorctl member list` lacks " $name "-" . ", delete the claim. "
      "Otherwise start the pod again with `kubectl scale`") }}
  {{- end }}
{{- end -}}

# Removes members before their pods are deleted, or they would still count towards the quorum.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-resize
  labels: {{- include "anchor.labels" (list . "anchor-resize") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  # A job that helm has given up on must not remove members much later.
  activeDeadlineSeconds: 280
  template:
    metadata: {{- include "anchor.podMetadata" (list . "anchor-resize" "") | nindent 6 }}
    spec:
      {{- include "anchor.podSpec" (list . "") | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: resize
          {{- include "anchor.container" . | nindent 10 }}
          command:
            - /bin/sh
            - -c
            - |
              {{- include "anchor.readOperatorToken" . | nindent 14 }}
              {{- if gt $replicas $size }}
              members=$(anchorctl member list --timeout 60s) || exit
              {{- else }}
              # A cluster that does not answer may need this very upgrade. But a rollback runs this
              # script as it was rendered then, and must not delete the pods of members.
              members=$(anchorctl member list --timeout 15s) || {
                ! nslookup {{ $name }}-{{ $size }}.{{ include "anchor.peers" . }} | grep '^Name:'
                exit
              }
              {{- end }}
              echo "$members" | while read -r id _; do
                number=${id#{{ $name }}-}
                case $number in '' | *[!0-9]* | "$id") continue ;; esac
                [ "$number" -lt {{ $size }} ] || anchorctl member remove "$id" --yes --timeout 60s || exit
              done
          env: {{- include "anchor.clientEnv" . | nindent 12 }}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
          volumeMounts:
            - {name: operator, mountPath: /etc/anchor/operator, readOnly: true}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/anchor/tls, readOnly: true}
            {{- end }}
      volumes:
        {{- include "anchor.operatorVolume" . | nindent 8 }}
        {{- if .Values.tls.enabled }}
        {{- include "anchor.caVolume" . | nindent 8 }}
        {{- end }}
