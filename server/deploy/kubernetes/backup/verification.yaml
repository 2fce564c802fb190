apiVersion: batch/v1
kind: CronJob
metadata:
  name: anchor-backup-verify
  labels:
    app.kubernetes.io/name: anchor-backup-verify
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        metadata:
          labels:
            app.kubernetes.io/name: anchor-backup-verify
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: verify
              image: anchor:0.6.0
              command: [anchorctl]
              args:
                - backup
                - verify
                - --max-age=1h
                - --from=$(BACKUP_URL)
                - --key-file=/etc/anchor/backup/key
              envFrom:
                - secretRef: {name: anchor-backup}
              # As much memory as a server.
              resources:
                requests: {cpu: 500m, memory: 1Gi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              terminationMessagePolicy: FallbackToLogsOnError
              volumeMounts:
                - {name: key, mountPath: /etc/anchor/backup, readOnly: true}
          volumes:
            - name: key
              secret: {secretName: anchor-backup-key, defaultMode: 288} # 0440
