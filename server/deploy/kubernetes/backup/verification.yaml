# Generated from the Helm chart by tests/kubernetes/generate.py. Do not edit.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: anchor-backup-verify
  labels: {app.kubernetes.io/name: anchor-backup-verify}
spec:
  schedule: 17 3 * * *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        metadata:
          labels: {app.kubernetes.io/name: anchor-backup-verify}
        spec:
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 10001
            runAsNonRoot: true
            runAsUser: 10001
            seccompProfile: {type: RuntimeDefault}
          restartPolicy: Never
          containers:
          - name: verify
            image: anchor:0.6.0
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities:
                drop: [ALL]
            terminationMessagePolicy: FallbackToLogsOnError
            command: [anchorctl]
            args:
            - backup
            - verify
            - --max-age=1h
            - --from=$(BACKUP_URL)
            - --key-file=/etc/anchor/backup/key
            envFrom:
            - secretRef: {name: anchor-backup}
            resources:
              requests: {cpu: 500m, memory: 1Gi}
            volumeMounts:
            - name: key
              mountPath: /etc/anchor/backup
              readOnly: true
          volumes:
          - name: key
            secret: {secretName: anchor-backup-key, defaultMode: 288}
