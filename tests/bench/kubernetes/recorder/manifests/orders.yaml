# A Java service that migrates its database before it starts.
{{template "account" .}}
---
{{template "secret" .}}
  username: {{.Team}}_rw
  password: "{{token 24}}"
---
{{template "config" .}}
  application.properties: |
    spring.application.name={{.Name}}
    spring.datasource.hikari.maximum-pool-size={{pick 10 20 40}}
    spring.jpa.open-in-view=false
    server.shutdown=graceful
    management.server.port=8081
    management.endpoints.web.exposure.include=health,info,prometheus
    logging.level.org.hibernate.SQL=WARN
---
{{template "service" .}}
  ports: [{name: http, port: 8080}, {name: management, port: 8081}]
---
{{template "deployment" .}}
  replicas: {{pick 4 6 8}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      serviceAccountName: {{.Name}}
      terminationGracePeriodSeconds: 60
      initContainers:
      - name: migrate
        image: registry.example.com/{{.Team}}/orders-schema:{{.Version}}
        args: [migrate, -connectRetries=30, "-url=jdbc:postgresql://{{.Team}}-pooler:6432/orders"]
        envFrom: [{prefix: FLYWAY_, secretRef: {name: {{.Name}}}}]
      containers:
      - name: application
        image: registry.example.com/{{.Team}}/orders:{{.Version}}
        env:
        - {name: JAVA_TOOL_OPTIONS, value: "-XX:MaxRAMPercentage={{pick 65 70 75}} -XX:+Use{{pick "G1" "Z"}}GC -XX:+ExitOnOutOfMemoryError -Dfile.encoding=UTF-8"}
        - {name: SPRING_PROFILES_ACTIVE, value: "production,kubernetes"}
        - {name: SPRING_DATASOURCE_URL, value: "jdbc:postgresql://{{.Team}}-pooler.{{.Namespace}}.svc:6432/orders?sslmode=require"}
        - {name: SPRING_DATASOURCE_USERNAME, valueFrom: {secretKeyRef: {name: {{.Name}}, key: username}}}
        - {name: SPRING_DATASOURCE_PASSWORD, valueFrom: {secretKeyRef: {name: {{.Name}}, key: password}}}
        ports: [{name: http, containerPort: 8080}, {name: management, containerPort: 8081}]
        startupProbe: {httpGet: {path: /actuator/health, port: management}, failureThreshold: 40}
        livenessProbe: {httpGet: {path: /actuator/health/liveness, port: management}}
        readinessProbe: {httpGet: {path: /actuator/health/readiness, port: management}}
        resources: {requests: {cpu: {{pick "500m" "750m"}}, memory: 2Gi}, limits: {memory: 2Gi}}
        volumeMounts: [{name: properties, mountPath: /workspace/config}]
      volumes: [{name: properties, configMap: {name: {{.Name}}}}]
