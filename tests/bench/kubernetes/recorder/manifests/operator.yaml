# A controller with leader election and a webhook.
{{template "account" .}}
---
{{template "secret" .}}
  ca.crt: "{{token 800}}"
  tls.crt: "{{token 850}}"
  tls.key: "{{token 170}}"
---
{{template "service" .}}
  ports: [{name: webhook, port: 443, targetPort: 9443}]
---
{{template "deployment" .}}
  replicas: {{pick 1 2}}
  revisionHistoryLimit: 3
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      serviceAccountName: {{.Name}}
      terminationGracePeriodSeconds: 10
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
      - name: manager
        image: registry.example.com/platform/tenant-operator:v{{.Version}}
        command: [/manager]
        args: [--leader-elect, --health-probe-bind-address=:8081, --watch-namespace={{.Namespace}}, "--feature-gates=Quotas=true,Backups={{pick true false}}"]
        ports: [{name: webhook-server, containerPort: 9443}]
        livenessProbe: {httpGet: {path: /healthz, port: 8081}, initialDelaySeconds: 15, periodSeconds: 20}
        readinessProbe: {httpGet: {path: /readyz, port: 8081}, initialDelaySeconds: 5}
        resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {cpu: 500m, memory: 128Mi}}
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts: [{name: cert, mountPath: /tmp/k8s-webhook-server/serving-certs, readOnly: true}]
        {{template "restricted"}}
      volumes: [{name: cert, secret: {secretName: {{.Name}}}}]
