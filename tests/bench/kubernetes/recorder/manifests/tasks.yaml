# Python workers of a task queue, on cheap nodes and without a Service.
{{template "secret" .}}
  BROKER_URL: "amqps://{{.Team}}:{{token 18}}@{{.Team}}-broker:5671/tasks"
  ERROR_REPORTS_DSN: "https://{{token 24}}@errors.example.com/{{pick 12 47 133}}"
---
{{template "config" .}}
  DJANGO_SETTINGS_MODULE: {{.Team}}.settings.production
  PYTHONUNBUFFERED: "1"
  TASK_TIME_LIMIT: "{{pick 300 900 3600}}"
  RELEASE: "{{.Version}}"
---
{{template "deployment" .}}
  replicas: {{pick 5 8 12}}
  strategy: {rollingUpdate: {maxSurge: 50%, maxUnavailable: 25%}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      terminationGracePeriodSeconds: 900
      tolerations: [{key: example.com/spot, operator: Exists, effect: NoSchedule}]
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 80
            preference: {matchExpressions: [{key: example.com/capacity-type, operator: In, values: [spot]}]}
      containers:
      - name: worker
        image: registry.example.com/{{.Team}}/backend:{{.Version}}-py3.13
        command: [celery, --app, {{.Team}}.tasks, worker, --queues, "default,{{pick "mail" "exports" "billing"}}", --concurrency, "{{pick 2 4 8}}", --max-tasks-per-child, "500"]
        envFrom: [{configMapRef: {name: {{.Name}}}}, {secretRef: {name: {{.Name}}}}]
        livenessProbe:
          exec: {command: [sh, -c, "test $(($(date +%s) - $(stat -c %Y /tmp/heartbeat))) -lt 120"]}
          periodSeconds: 60
        resources: {requests: {cpu: 250m, memory: {{pick "512Mi" "768Mi"}}}, limits: {memory: 1Gi}}
