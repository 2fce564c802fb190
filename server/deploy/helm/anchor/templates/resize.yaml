{{- /* Makes changes of the size safe. `helm template` sees no cluster, and assumes no change. */ -}}

{{- $name := include "anchor.name" . }}
{{- $size := int .Values.size }}
{{- $servers := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $replicas := $servers | dig "spec" "replicas" $size | int }}

{{- /* With --reuse-values, the values of chart 0.4.0 lack `resize`. */}}
{{- $resize := .Values.resize | default (fromYaml "resources: {requests: {cpu: 10m, memory: 64Mi}}") }}
{{- /* The job runs before the upgrade, which may be the one that creates its Secrets. */}}
{{- $tls := dict "root" . "secret" $resize.tlsSecretName "optional" true }}

{{- /* An upgrade installs the servers too, if it enables this chart as a dependency. */}}
{{- $installs := or .Release.IsInstall (not $servers) }}
{{- range untilStep $size 8 1 }}
  {{- $claim := printf "data-%s-%d" $name . }}
  {{- if and $installs (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim) }}
    {{- fail (print
      "the claim " $claim " is left from a larger cluster, whose members would still count towards "
      "the quorum. Install with the former size. If that member was removed, delete the claim") }}
  {{- end }}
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
              refuse() {
                echo "cannot list the members, and $1. If no member from {{ $name }}-{{ $size }} on is left," \
                  "or the size does not shrink, you can give helm --no-hooks" >&2
                exit 1
              }
              # Only NXDOMAIN proves absence. BusyBox needs the whole name.
              exists() {
                answer=$(nslookup "$1.{{ .Values.clusterDomain }}." 2>&1)
                case $answer in
                  *Name:*) return 0 ;;
                  *NXDOMAIN*) return 1 ;;
                  *) refuse "cannot look up $1: $answer" ;;
                esac
              }
              members=$(anchorctl member list --timeout 15s) || {
                peers={{ include "anchor.peers" . }}
                exists "{{ $name }}-0.$peers" || exists kubernetes.default.svc ||
                  refuse "DNS does not know the domain {{ .Values.clusterDomain }}; set clusterDomain"
                for number in 3 4 5 6 7; do
                  if [ "$number" -ge {{ $size }} ] && exists "{{ $name }}-$number.$peers"; then
                    refuse "the pod {{ $name }}-$number would be deleted"
                  fi
                done
                exit 0
              }
              {{- end }}
              echo "$members" | while read -r id _; do
                number=${id#{{ $name }}-}
                case $number in '' | *[!0-9]* | "$id") continue ;; esac
                [ "$number" -lt {{ $size }} ] || anchorctl member remove "$id" --yes --timeout 60s || exit
              done
          env:
            {{- include "anchor.clientEnv" . | nindent 12 }}
            {{- include "anchor.clientTlsEnv" $tls | nindent 12 }}
          resources: {{- toYaml $resize.resources | nindent 12 }}
          volumeMounts:
            - {name: operator, mountPath: /etc/anchor/operator, readOnly: true}
            {{- include "anchor.clientTlsMounts" $tls | nindent 12 }}
      volumes:
        {{- include "anchor.operatorVolume" . | nindent 8 }}
        {{- include "anchor.clientTlsVolumes" $tls | nindent 8 }}
