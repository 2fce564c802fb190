apiVersion: apps/v1
kind: Deployment
metadata:
  name: anchor-backup
  labels:
    app.kubernetes.io/name: anchor-backup
spec:
  # One works, and the other takes over if that one stops.
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: anchor-backup
  template:
    metadata:
      labels:
        app.kubernetes.io/name: anchor-backup
    spec:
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
        - name: agent
          image: anchor:0.6.0
          command: [anchorctl]
          args:
            - backup
            - run
            - --to=$(BACKUP_URL)
            - --key-file=/etc/anchor/backup/key
            - --keep=24h,7d,4w
            - --metrics-listen=0.0.0.0:8009
          envFrom:
            - secretRef: {name: anchor-backup}
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            # The agent compares its endpoints, so each is one server. These exist at each size.
            - name: ANCHOR_ENDPOINTS
              value: anchor-0.anchor-peers.$(POD_NAMESPACE).svc:8001,anchor-1.anchor-peers.$(POD_NAMESPACE).svc:8001,anchor-2.anchor-peers.$(POD_NAMESPACE).svc:8001
          ports:
            - {name: metrics, containerPort: 8009}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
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
