# A single pod with a large ConfigMap, which is stopped before it is replaced.
{{template "secret" .}}
  admin-password: "{{token 15}}"
---
{{template "config" .}}
  overview.json: |
    {"uid": "{{token 9}}", "title": "{{.Team}}: overview", "refresh": "30s", "panels": [
      {{template "panel" "http_server_requests_total"}},
      {{template "panel" "http_server_errors_total"}},
      {{template "panel" "container_cpu_usage_seconds_total"}},
      {{template "panel" "container_network_receive_bytes_total"}},
      {{template "panel" "kube_pod_container_status_restarts_total"}},
      {{template "panel" "pgbouncer_stats_queries_pooled_total"}},
      {{template "panel" "redis_evicted_keys_total"}},
      {{template "panel" "jvm_gc_pause_seconds_sum"}}]}
---
{{template "service" .}}
  ports: [{name: web, port: 3000}]
---
{{template "deployment" .}}
  replicas: {{pick 1}}
  strategy: {type: Recreate}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      securityContext: {runAsUser: 472, runAsGroup: 472, fsGroup: 472, fsGroupChangePolicy: OnRootMismatch}
      containers:
      - name: grafana
        image: registry.example.com/mirror/grafana:{{.Version}}
        env:
        - {name: GF_SERVER_ROOT_URL, value: "https://dashboards.example.com/{{.Team}}/"}
        - {name: GF_SECURITY_ADMIN_PASSWORD, valueFrom: {secretKeyRef: {name: {{.Name}}, key: admin-password}}}
        readinessProbe: {httpGet: {path: /api/health, port: 3000}}
        volumeMounts: [{name: boards, mountPath: /var/lib/grafana/dashboards}]
      - name: reloader
        image: registry.example.com/observability/config-reloader:0.9.1
        args: [--volume-dir=/boards, "--webhook-url=http://localhost:3000/api/admin/provisioning/dashboards/reload"]
        volumeMounts: [{name: boards, mountPath: /boards, readOnly: true}]
      volumes: [{name: boards, configMap: {name: {{.Name}}}}]
{{- define "panel"}}{"type": "{{pick "timeseries" "stat" "heatmap"}}", "title": "{{.}}", "datasource": {"type": "prometheus", "uid": "{{token 6}}"}, "gridPos": {"h": {{pick 6 8}}, "w": {{pick 8 12 24}}}, "targets": [{"refId": "A", "expr": "sum by ({{pick "pod" "zone" "container"}}) (rate({{.}}[{{pick 1 5 15}}m]))"}], "fieldConfig": {"defaults": {"thresholds": {"steps": [{"color": "green"}, {"color": "red", "value": {{pick 5 80 500}}}]}}}}{{end}}
