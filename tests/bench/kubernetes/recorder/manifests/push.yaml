# An Erlang cluster for WebSockets, which reads its own labels.
{{template "secret" .}}
  cookie: "{{token 40}}"
---
{{template "service" .}}
  clusterIP: None
  ports: [{name: epmd, port: 4369}, {name: websocket, port: 4000}]
---
{{template "deployment" .}}
  replicas: {{pick 5 7 9}}
  template:
    metadata:
      labels: {{template "labels" .}}
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
    spec:
      subdomain: {{.Name}}
      shareProcessNamespace: true
      containers:
      - name: beam
        image: registry.example.com/{{.Team}}/push:{{.Version}}-otp27
        command: [/app/bin/push, start]
        env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: RELEASE_NODE, value: push@$(POD_IP)}
        - {name: RELEASE_COOKIE, valueFrom: {secretKeyRef: {name: {{.Name}}, key: cookie}}}
        - {name: ERL_FLAGS, value: "+sbwt none +Q {{pick 262144 1048576}} +P 2000000 -kernel inet_dist_listen_min 9100"}
        - {name: DNS_CLUSTER_QUERY, value: {{.Name}}.{{.Namespace}}.svc.cluster.local}
        ports: [{name: epmd, containerPort: 4369}, {name: distribution, containerPort: 9100}]
        lifecycle: {preStop: {exec: {command: [/app/bin/push, rpc, "Push.Drainer.drain(:timer.seconds(25))"]}}}
        resources: {requests: {cpu: 500m, memory: 900Mi}}
        volumeMounts: [{name: podinfo, mountPath: /etc/podinfo}]
      volumes:
      - name: podinfo
        downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}
