# Generated from the Helm chart by tests/kubernetes/generate.py. Do not edit.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: anchor-backup
  labels: {app.kubernetes.io/name: anchor-backup}
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: anchor-backup}
  template:
    metadata:
      labels: {app.kubernetes.io/name: anchor-backup}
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
      containers:
      - name: agent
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
        - name: ANCHOR_ENDPOINTS
          value: anchor-0.anchor-peers.$(POD_NAMESPACE).svc:8001,anchor-1.anchor-peers.$(POD_NAMESPACE).svc:8001,anchor-2.anchor-peers.$(POD_NAMESPACE).svc:8001
        ports:
        - {name: metrics, containerPort: 8009}
        resources:
          requests: {cpu: 100m, memory: 256Mi}
        volumeMounts:
        - name: key
          mountPath: /etc/anchor/backup
          readOnly: true
      volumes:
      - name: key
        secret: {secretName: anchor-backup-key, defaultMode: 288}
