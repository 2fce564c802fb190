# A search engine that tunes its node with a privileged container.
{{template "config" .}}
  synonyms.txt: |
    sneakers, trainers, running shoes
    sofa, couch, settee
    notebook => laptop, notebook
    torch, flashlight
---
{{template "service" .}}
  publishNotReadyAddresses: true
  ports: [{name: rest, port: 9200}, {name: transport, port: 9300}]
---
{{template "deployment" .}}
  replicas: {{pick 3 5}}
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      initContainers:
      - name: sysctl
        image: registry.example.com/mirror/busybox:1.37
        command: [sh, -c, '[ "$(sysctl -n vm.max_map_count)" -ge 262144 ] || sysctl -w vm.max_map_count=262144']
        securityContext: {privileged: true, runAsUser: 0}
      containers:
      - name: engine
        image: registry.example.com/mirror/opensearch:{{.Version}}
        env:
        - {name: cluster.name, value: {{.Namespace}}}
        - {name: node.roles, value: "ingest,search,remote_cluster_client"}
        - {name: discovery.seed_hosts, value: {{.Name}}}
        - {name: bootstrap.memory_lock, value: "true"}
        - {name: OPENSEARCH_JAVA_OPTS, value: -Xms3g -Xmx3g}
        ports: [{name: rest, containerPort: 9200}, {name: transport, containerPort: 9300}]
        readinessProbe: {httpGet: {path: "/_cluster/health?local=true", port: rest, scheme: HTTPS}, timeoutSeconds: 5}
        resources: {requests: {cpu: "1", memory: 6Gi}, limits: {memory: 6Gi}}
        securityContext: {capabilities: {add: [IPC_LOCK]}}
        volumeMounts: [{name: analysis, mountPath: /usr/share/opensearch/config/analysis}]
      volumes: [{name: analysis, configMap: {name: {{.Name}}, items: [{key: synonyms.txt, path: en/synonyms.txt}]}}]
