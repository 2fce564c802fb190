# A collector of logs and traces, with directories of its node.
{{template "account" .}}
---
{{template "config" .}}
  collector.yaml: |
    receivers:
      otlp: {protocols: {grpc: {endpoint: "0.0.0.0:4317"}, http: {endpoint: "0.0.0.0:4318"}}}
      filelog: {include: [/var/log/pods/{{.Namespace}}_*/*/*.log], start_at: end}
    processors:
      memory_limiter: {check_interval: 1s, limit_percentage: 80}
      batch: {send_batch_size: {{pick 1024 8192}}, timeout: 5s}
    exporters:
      otlphttp: {endpoint: "https://telemetry.example.internal", headers: {tenant: {{.Team}}}}
    service:
      pipelines:
        traces: {receivers: [otlp], processors: [memory_limiter, batch], exporters: [otlphttp]}
        logs: {receivers: [filelog], processors: [batch], exporters: [otlphttp]}
---
{{template "service" .}}
  ports: [{name: otlp-grpc, port: 4317}, {name: otlp-http, port: 4318}, {name: statsd, port: 8125, protocol: UDP}]
---
{{template "deployment" .}}
  replicas: {{pick 3 4 6}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      serviceAccountName: {{.Name}}
      tolerations: [{operator: Exists}]
      containers:
      - name: collector
        image: registry.example.com/observability/collector:{{.Version}}
        args: [--config=/conf/collector.yaml]
        env:
        - {name: K8S_NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        - {name: GOMEMLIMIT, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
        livenessProbe: {httpGet: {path: /, port: 13133}}
        resources: {limits: {cpu: 250m, memory: 400Mi}}
        volumeMounts:
        - {name: conf, mountPath: /conf}
        - {name: pod-logs, mountPath: /var/log/pods, readOnly: true, mountPropagation: HostToContainer}
        - {name: checkpoints, mountPath: /var/lib/collector}
      volumes:
      - {name: conf, configMap: {name: {{.Name}}}}
      - {name: pod-logs, hostPath: {path: /var/log/pods, type: Directory}}
      - {name: checkpoints, hostPath: {path: /var/lib/{{.Name}}, type: DirectoryOrCreate}}
