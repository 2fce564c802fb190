# A web server for static files, with an exporter of metrics.
{{template "config" .}}
  default.conf: |
    server {
      listen 8080;
      server_name {{.Team}}.example.com;
      root /srv/www;
      gzip on;
      gzip_types text/css application/javascript image/svg+xml;
      add_header X-Release "{{.Version}}" always;
      location /assets/ { expires {{pick "7d" "30d" "1y"}}; }
      location /api/ { proxy_pass http://{{.Team}}-orders:8080/; proxy_read_timeout 30s; }
      location / { try_files $uri /index.html; }
    }
---
{{template "service" .}}
  ports: [{name: http, port: 80, targetPort: http}]
---
{{template "deployment" .}}
  replicas: {{pick 4 6 8 10}}
  template:
    metadata:
      labels: {{template "labels" .}}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9113"
        checksum/config: "{{hex 64}}"
    spec:
      automountServiceAccountToken: false
      containers:
      - name: nginx
        image: registry.example.com/{{.Team}}/storefront:{{.Version}}
        ports: [{name: http, containerPort: 8080}]
        readinessProbe: {httpGet: {path: /index.html, port: http}, periodSeconds: 5}
        lifecycle: {preStop: {exec: {command: [sh, -c, "sleep 5 && nginx -s quit"]}}}
        resources: {requests: {cpu: {{pick "50m" "100m"}}, memory: 64Mi}, limits: {memory: 128Mi}}
        volumeMounts:
        - {name: site, mountPath: /etc/nginx/conf.d, readOnly: true}
        - {name: cache, mountPath: /var/cache/nginx}
      - name: exporter
        image: registry.example.com/mirror/nginx-exporter:1.4.2
        args: ["--nginx.scrape-uri=http://localhost:8080/stub_status"]
        ports: [{name: metrics, containerPort: 9113}]
      volumes:
      - {name: site, configMap: {name: {{.Name}}}}
      - {name: cache, emptyDir: {sizeLimit: 200Mi}}
