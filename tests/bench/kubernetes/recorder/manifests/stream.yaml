# A consumer of a message log, with secrets from a CSI driver.
{{template "account" .}}
---
{{template "config" .}}
  consumer.properties: |
    bootstrap.servers=log-0.example.internal:9093,log-1.example.internal:9093,log-2.example.internal:9093
    group.id={{.Namespace}}.enricher
    security.protocol=SASL_SSL
    isolation.level=read_committed
    max.poll.records={{pick 100 500 2000}}
---
{{template "deployment" .}}
  replicas: {{pick 4 6 8}}
  template:
    metadata:
      labels: {{template "labels" .}}
      annotations:
        metrics.example.com/enricher.checks: '{"openmetrics":{"instances":[{"endpoint":"http://%%host%%:9464/metrics","metrics":["consumer_lag.*","records_total"]}]}}'
    spec:
      serviceAccountName: {{.Name}}
      containers:
      - name: enricher
        image: registry.example.com/{{.Team}}/stream-enricher:{{.Version}}
        args: [--input={{.Team}}.events.v{{pick 1 2 3}}, --output={{.Team}}.enriched, --dead-letters={{.Team}}.rejected, --state-dir=/state]
        env:
        - {name: GROUP_INSTANCE_ID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        - {name: RUST_LOG, value: "info,rdkafka=warn"}
        resources: {requests: {cpu: 600m, memory: 700Mi, ephemeral-storage: 2Gi}}
        volumeMounts:
        - {name: client, mountPath: /etc/consumer.properties, subPath: consumer.properties}
        - {name: credentials, mountPath: /mnt/credentials, readOnly: true}
        - {name: state, mountPath: /state}
      volumes:
      - {name: client, configMap: {name: {{.Name}}}}
      - {name: credentials, csi: {driver: vault.csi.example.com, readOnly: true, volumeAttributes: {role: {{.Name}}, path: log/{{.Team}}/consumer}}}
      - {name: state, emptyDir: {}}
