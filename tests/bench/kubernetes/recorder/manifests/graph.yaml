# A Node.js service with many environment variables.
{{template "secret" .}}
  session-key: "{{token 48}}"
---
{{template "service" .}}
  ports: [{name: http, port: 80, targetPort: 4000}]
---
{{template "deployment" .}}
  replicas: {{pick 4 6 9}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      imagePullSecrets: [{name: registry-credentials}]
      dnsConfig: {options: [{name: ndots, value: "2"}, {name: single-request-reopen}]}
      containers:
      - name: server
        image: registry.example.com/{{.Team}}/graph:sha-{{hex 12}}
        command: [node, --enable-source-maps, dist/server.js]
        env:
        - {name: NODE_ENV, value: production}
        - {name: NODE_OPTIONS, value: "--max-old-space-size={{pick 384 768}} --require ./dist/tracing.js"}
        - {name: ORDERS_URL, value: "http://{{.Team}}-orders.{{.Namespace}}.svc.cluster.local:8080"}
        - {name: SEARCH_URL, value: "http://{{.Team}}-search.{{.Namespace}}.svc.cluster.local:9200"}
        - {name: CORS_ORIGINS, value: "https://{{.Team}}.example.com,https://admin.example.com"}
        - {name: MAX_QUERY_DEPTH, value: "{{pick 8 12}}"}
        - {name: FEATURE_FLAGS_CLIENT_ID, value: "{{token 18}}"}
        - {name: SESSION_KEY, valueFrom: {secretKeyRef: {name: {{.Name}}, key: session-key}}}
        - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
        - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://$(HOST_IP):4318"}
        - {name: OTEL_RESOURCE_ATTRIBUTES, value: "service.name={{.Name}},service.version={{.Version}}"}
        - {name: OTEL_TRACES_SAMPLER_ARG, value: "0.0{{pick 1 2 5}}"}
        ports: [{containerPort: 4000}]
        readinessProbe: {httpGet: {path: /.well-known/health, port: 4000, httpHeaders: [{name: Accept, value: application/json}]}}
        resources: {requests: {cpu: 400m, memory: 512Mi}, limits: {cpu: "1", memory: 1Gi}}
