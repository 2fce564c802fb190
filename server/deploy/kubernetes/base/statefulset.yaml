# Generated from the Helm chart by tests/kubernetes/generate.py. Do not edit.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: anchor
  labels: {app.kubernetes.io/name: anchor}
spec:
  replicas: 3
  serviceName: anchor-peers
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 5
  selector:
    matchLabels: {app.kubernetes.io/name: anchor}
  template:
    metadata:
      labels: {app.kubernetes.io/name: anchor}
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
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels: {app.kubernetes.io/name: anchor}
              topologyKey: kubernetes.io/hostname
            weight: 100
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
      - topologyKey: topology.kubernetes.io/zone
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: {app.kubernetes.io/name: anchor}
      containers:
      - name: anchor
        image: anchor:0.6.0
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        terminationMessagePolicy: FallbackToLogsOnError
        command: [anchor]
        args:
        - --id=$(POD_NAME)
        - --dir=/var/lib/anchor
        - --port=9001
        - --http-port=8001
        - --advertise=$(POD_NAME).anchor-peers.$(POD_NAMESPACE).svc:9001
        - --peers=anchor-peers.$(POD_NAMESPACE).svc:9001
        - --founders=anchor-0,anchor-1,anchor-2
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: ANCHOR_LISTEN, value: 0.0.0.0}
        - {name: ANCHOR_ELECTION_TIMEOUT, value: 1s}
        - {name: ANCHOR_HEARTBEAT_INTERVAL, value: 100ms}
        - {name: ANCHOR_QUOTA_BYTES, value: 256MiB}
        - name: ANCHOR_CORS_ORIGIN
          value: http://anchor.$(POD_NAMESPACE).svc:8001,http://anchor.$(POD_NAMESPACE).svc.cluster.local:8001
        - {name: ANCHOR_ENDPOINTS, value: 'localhost:8001'}
        ports:
        - {name: peer, containerPort: 9001}
        - {name: client, containerPort: 8001}
        startupProbe:
          httpGet: {path: /livez, port: client}
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 300
        readinessProbe:
          httpGet: {path: /readyz, port: client}
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 3
        livenessProbe:
          httpGet: {path: /livez, port: client}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        lifecycle:
          preStop:
            exec:
              command:
              - /bin/sh
              - -c
              - |
                if [ -s /etc/anchor/operator/token ]; then
                  read -r ANCHOR_TOKEN </etc/anchor/operator/token
                  export ANCHOR_TOKEN
                fi
                if anchorctl member list | grep -q "^$POD_NAME .* Leader"; then
                  anchorctl cluster transfer
                fi
                sleep 2
        resources:
          requests: {cpu: 500m, memory: 1Gi}
        volumeMounts:
        - {name: data, mountPath: /var/lib/anchor}
        - name: operator
          mountPath: /etc/anchor/operator
          readOnly: true
      volumes:
      - name: operator
        secret:
          secretName: anchor-operator
          optional: true
          defaultMode: 288
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 8Gi}
