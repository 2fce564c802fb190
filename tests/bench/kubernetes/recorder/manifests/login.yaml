# An authenticating proxy that is configured by its arguments.
{{template "secret" .}}
  client-secret: "{{token 30}}"
  cookie-secret: "{{token 32}}"
---
{{template "service" .}}
  ports: [{name: http, port: 4180}]
---
{{template "deployment" .}}
  replicas: {{pick 2 3 4}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      enableServiceLinks: false
      containers:
      - name: oauth2-proxy
        image: registry.example.com/mirror/oauth2-proxy:v{{.Version}}
        args:
        - --provider=oidc
        - --oidc-issuer-url=https://sso.example.com/realms/{{pick "staff" "customers" "partners"}}
        - --client-id={{token 15}}
        - --redirect-url=https://{{.Team}}.example.com/oauth2/callback
        - --allowed-group=/engineering/{{.Team}}
        - --cookie-expire={{pick 8 12 168}}h
        - --session-store-type=redis
        - --redis-connection-url=redis://{{.Team}}-cache:6379/2
        - --skip-auth-route=GET=^/(healthz|robots\.txt)$
        env:
        - {name: OAUTH2_PROXY_CLIENT_SECRET, valueFrom: {secretKeyRef: {name: {{.Name}}, key: client-secret}}}
        - {name: OAUTH2_PROXY_COOKIE_SECRET, valueFrom: {secretKeyRef: {name: {{.Name}}, key: cookie-secret}}}
        readinessProbe: {httpGet: {path: /ping, port: 4180}}
        {{template "restricted"}}
