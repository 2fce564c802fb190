# A gRPC service in a service mesh, whose proxy is a sidecar.
{{template "account" .}}
---
{{template "service" .}}
  ports: [{name: grpc, port: 9000, appProtocol: grpc}]
---
{{template "deployment" .}}
  replicas: {{pick 3 5 7}}
  template:
    metadata:
      labels: {{template "labels" .}}
      annotations:
        mesh.example.com/status: '{"initContainers":["mesh-init","mesh-proxy"],"volumes":["mesh-token"],"revision":"1-27"}'
        kubectl.kubernetes.io/default-container: ledger
    spec:
      serviceAccountName: {{.Name}}
      initContainers:
      - name: mesh-init
        image: registry.example.com/mesh/iptables:1.27.1
        args: [--inbound-port, "15006", --outbound-port, "15001", --proxy-uid, "1337", --skip-ports, "15020,15090"]
        securityContext: {runAsUser: 0, capabilities: {add: [NET_ADMIN, NET_RAW], drop: [ALL]}}
      - name: mesh-proxy
        image: registry.example.com/mesh/proxy:1.27.1
        restartPolicy: Always
        env:
        - {name: MESH_WORKLOAD, value: {{.Name}}}
        - {name: MESH_CONTROL_PLANE, value: "mesh-control.mesh-system.svc:15012"}
        - {name: MESH_IDENTITY, value: "spiffe://example.com/ns/{{.Namespace}}/sa/{{.Name}}"}
        - {name: INSTANCE_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: CONCURRENCY, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
        startupProbe: {httpGet: {path: /ready, port: 15021}, periodSeconds: 1, failureThreshold: 120}
        resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: "2", memory: 1Gi}}
        volumeMounts: [{name: mesh-token, mountPath: /var/run/secrets/mesh}]
      containers:
      - name: ledger
        image: registry.example.com/{{.Team}}/ledger@sha256:{{hex 64}}
        args: [serve, --listen=:9000, --shards={{pick 16 64 256}}, --log-format=json]
        ports: [{name: grpc, containerPort: 9000}]
        readinessProbe: {grpc: {port: 9000}}
        resources: {requests: {cpu: 300m, memory: 256Mi}}
        {{template "restricted"}}
      volumes:
      - name: mesh-token
        projected: {sources: [{serviceAccountToken: {audience: mesh, expirationSeconds: 43200, path: token}}]}
