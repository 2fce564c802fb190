# A pool of database connections, spread over the zones.
{{template "secret" .}}
  userlist.txt: '"{{.Team}}_rw" "SCRAM-SHA-256$4096:{{token 16}}${{token 32}}:{{token 32}}"'
---
{{template "config" .}}
  pgbouncer.ini: |
    [databases]
    orders = host={{.Team}}-primary.db.example.internal port=5432
    reports = host={{.Team}}-replica.db.example.internal port=5432 pool_size=5
    [pgbouncer]
    listen_addr = *
    auth_type = scram-sha-256
    pool_mode = transaction
    max_client_conn = {{pick 1000 2500 5000}}
---
{{template "service" .}}
  trafficDistribution: PreferClose
  ports: [{name: postgres, port: 6432}]
---
{{template "deployment" .}}
  replicas: {{pick 3 3 6}}
  template:
    metadata:
      labels: {{template "labels" .}}
      annotations:
        checksum/userlist: "{{hex 64}}"
    spec:
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector: {matchLabels: {{template "selector" .}}}
      containers:
      - name: pgbouncer
        image: registry.example.com/mirror/pgbouncer:1.24.1
        ports: [{containerPort: 6432}]
        readinessProbe: {exec: {command: [pg_isready, --host, localhost, --port, "6432"]}}
        lifecycle: {preStop: {sleep: {seconds: 20}}}
        resources: {requests: {cpu: 150m, memory: 48Mi}}
        volumeMounts: [{name: settings, mountPath: /etc/pgbouncer, readOnly: true}]
        {{template "restricted"}}
      volumes:
      - name: settings
        projected: {sources: [{configMap: {name: {{.Name}}}}, {secret: {name: {{.Name}}}}]}
