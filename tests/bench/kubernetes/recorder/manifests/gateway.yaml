# A proxy at the edge, with a TLS key and a load balancer.
{{template "account" .}}
---
{{template "secret" .}}
  tls.crt: "{{token 1300}}"
  tls.key: "{{token 1200}}"
---
{{template "config" .}}
  routes.json: |
    {"version": "{{.Version}}", "virtual_hosts": [{"domains": ["{{.Team}}.example.com"], "routes": [
      {"match": {"prefix": "/graphql"}, "route": {"cluster": "{{.Team}}-graph", "timeout": "15s"}},
      {"match": {"prefix": "/oauth2/"}, "route": {"cluster": "{{.Team}}-login"}},
      {"match": {"prefix": "/live"}, "route": {"cluster": "{{.Team}}-push", "idle_timeout": "1h"}},
      {"match": {"prefix": "/"}, "route": {"cluster": "{{.Team}}-storefront", "retries": 2}}]}]}
---
{{template "service" .}}
  type: LoadBalancer
  externalTrafficPolicy: Local
  ports: [{name: http, port: 80, targetPort: 8080}, {name: https, port: 443, targetPort: 8443}]
---
{{template "deployment" .}}
  replicas: {{pick 4 6}}
  strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      serviceAccountName: {{.Name}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {{template "selector" .}}}}
      containers:
      - name: envoy
        image: registry.example.com/edge/envoy:v{{.Version}}
        args: [--config-path, /etc/envoy/bootstrap.yaml, --service-cluster, {{.Name}}, --service-node, $(POD_NAME), --drain-time-s, "45"]
        env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        ports:
        - {name: http, containerPort: 8080}
        - {name: https, containerPort: 8443}
        - {name: quic, containerPort: 8444, protocol: UDP}
        - {name: admin, containerPort: 9901}
        readinessProbe: {httpGet: {path: /ready, port: admin}, periodSeconds: 2, successThreshold: 2}
        lifecycle: {preStop: {httpGet: {path: /shutdown, port: admin}}}
        resources: {requests: {cpu: "1", memory: 512Mi}}
        volumeMounts: [{name: routes, mountPath: /etc/envoy/routes}, {name: tls, mountPath: /etc/tls, readOnly: true}]
      volumes:
      - {name: routes, configMap: {name: {{.Name}}}}
      - {name: tls, secret: {secretName: {{.Name}}}}
