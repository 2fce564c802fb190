# A small stateless service with many replicas and hardly any settings.
{{template "service" .}}
  ports: [{port: 80, targetPort: 5000}]
---
{{template "deployment" .}}
  replicas: {{pick 8 10 14}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      containers:
      - name: resize
        image: registry.example.com/{{.Team}}/thumbnails:{{.Version}}
        imagePullPolicy: Always
        env: [{name: ASPNETCORE_URLS, value: "http://+:5000"}, {name: Images__MaxWidth, value: "{{pick 2048 4096}}"}]
