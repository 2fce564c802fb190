# A model server on a GPU, which downloads its weights first.
{{template "account" .}}
---
{{template "service" .}}
  ports: [{name: http, port: 8000}, {name: grpc, port: 8001}]
---
{{template "deployment" .}}
  replicas: {{pick 2 3}}
  progressDeadlineSeconds: 1800
  template:
    metadata:
      labels: {{template "labels" .}}
    spec:
      serviceAccountName: {{.Name}}
      nodeSelector: {example.com/pool: accelerated}
      tolerations: [{key: example.com/gpu, operator: Exists}]
      initContainers:
      - name: fetch-weights
        image: registry.example.com/ml/storage-client:0.15.2
        args: ["s3://models-north-1/{{.Team}}/ranker/{{hex 32}}/", /models/ranker/1]
        volumeMounts: [{name: models, mountPath: /models}]
      containers:
      - name: predictor
        image: registry.example.com/ml/model-server:{{.Version}}-cuda12.8
        args: [--model-repository=/models, --max-batch-size={{pick 16 32 128}}, --dtype={{pick "bfloat16" "int8"}}, --strict-readiness]
        env: [{name: OMP_NUM_THREADS, value: "4"}, {name: CUDA_MODULE_LOADING, value: LAZY}]
        startupProbe: {httpGet: {path: /v2/health/ready, port: 8000}, failureThreshold: 180}
        resources: {requests: {cpu: "2", memory: 12Gi}, limits: {memory: 12Gi, example.com/gpu: "1"}}
        volumeMounts: [{name: models, mountPath: /models, readOnly: true}, {name: shm, mountPath: /dev/shm}]
      volumes:
      - {name: models, emptyDir: {sizeLimit: 40Gi}}
      - {name: shm, emptyDir: {medium: Memory, sizeLimit: 2Gi}}
