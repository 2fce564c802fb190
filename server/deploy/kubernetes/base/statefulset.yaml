apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: anchor
  labels:
    app.kubernetes.io/name: anchor
spec:
  replicas: 3
  serviceName: anchor-peers
  # No pod is ready without a quorum, so pods must not wait for each other to start.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 5
  selector:
    matchLabels:
      app.kubernetes.io/name: anchor
  template:
    metadata:
      labels:
        app.kubernetes.io/name: anchor
    spec:
      automountServiceAccountToken: false
      # Service links would set ANCHOR_PORT and other variables that look like options.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: anchor
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: anchor
      containers:
        - name: anchor
          image: anchor:0.6.0
          command: [anchor]
          args:
            - --id=$(POD_NAME)
            - --dir=/var/lib/anchor
            - --port=9001
            - --http-port=8001
            - --advertise=$(POD_NAME).anchor-peers.$(POD_NAMESPACE).svc:9001
            - --peers=anchor-peers.$(POD_NAMESPACE).svc:9001
            # Stays the same for any number of replicas.
            - --founders=anchor-0,anchor-1,anchor-2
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
            # Raise it together with the memory and the volume.
            - {name: ANCHOR_QUOTA_BYTES, value: 256MiB}
            # Lets the console write when it is opened under the Service's name.
            - name: ANCHOR_CORS_ORIGIN
              value: http://anchor.$(POD_NAMESPACE).svc:8001,http://anchor.$(POD_NAMESPACE).svc.cluster.local:8001
            # For anchorctl, in preStop and in kubectl exec.
            - {name: ANCHOR_ENDPOINTS, value: "localhost:8001"}
          ports:
            - {name: peer, containerPort: 9001}
            - {name: client, containerPort: 8001}
          # A server reads its data before it listens.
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
          # Independent of the quorum, which a restart would not bring back.
          livenessProbe:
            httpGet: {path: /livez, port: client}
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - {name: data, mountPath: /var/lib/anchor}
            - {name: operator, mountPath: /etc/anchor/operator, readOnly: true}
      volumes:
        - name: operator
          secret: {secretName: anchor-operator, optional: true, defaultMode: 288} # 0440
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 8Gi}
