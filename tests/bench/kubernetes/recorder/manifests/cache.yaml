# A cache that is configured by a shell script, behind a headless Service.
{{template "secret" .}}
  password: "{{token 32}}"
---
{{template "service" .}}
  clusterIP: None
  ports: [{name: tcp-redis, port: 6379}]
---
{{template "deployment" .}}
  replicas: {{pick 2 3}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      securityContext: {fsGroup: 1001, runAsUser: 1001, sysctls: [{name: net.ipv4.tcp_keepalive_time, value: "120"}]}
      containers:
      - name: redis
        image: registry.example.com/mirror/redis:7.4.{{pick 2 5}}-alpine
        command: [/bin/sh, -ec]
        args:
        - |
          umask 077
          printf 'requirepass %s\n' "$(cat /secrets/password)" >/data/auth.conf
          exec redis-server /data/auth.conf --save '' --appendonly no \
            --maxmemory {{pick 512 900}}mb --maxmemory-policy allkeys-{{pick "lru" "lfu"}}
        ports: [{name: redis, containerPort: 6379}]
        livenessProbe: {tcpSocket: {port: redis}, initialDelaySeconds: 20}
        readinessProbe: {exec: {command: [sh, -c, 'REDISCLI_AUTH=$(cat /secrets/password) redis-cli ping | grep -q PONG']}}
        resources: {requests: {cpu: 200m, memory: 1Gi}, limits: {cpu: 200m, memory: 1Gi}}
        volumeMounts: [{name: data, mountPath: /data}, {name: password, mountPath: /secrets, readOnly: true}]
      volumes:
      - {name: data, emptyDir: {medium: Memory}}
      - {name: password, secret: {secretName: {{.Name}}, defaultMode: 288}}
