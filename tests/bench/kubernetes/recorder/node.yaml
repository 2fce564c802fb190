# A node as its kubelet registers it. nodes.go has the values.
apiVersion: v1
kind: Node
metadata:
  name: {{.Name}}
  labels:
    beta.kubernetes.io/arch: amd64
    beta.kubernetes.io/os: linux
    kubernetes.io/arch: amd64
    kubernetes.io/os: linux
    kubernetes.io/hostname: {{.Name}}
    node.kubernetes.io/instance-type: {{.Pool}}-{{.Cores}}c{{.GiB}}g
    topology.kubernetes.io/region: north-1
    topology.kubernetes.io/zone: {{.Zone}}
    example.com/pool: {{.Pool}}
    example.com/capacity-type: {{pick "reserved" "on-demand" "spot"}}
  annotations:
    csi.volume.kubernetes.io/nodeid: '{"disk.csi.example.com":"vm-{{hex 17}}","vault.csi.example.com":"{{.Name}}"}'
    node.alpha.kubernetes.io/ttl: "0"
    volumes.kubernetes.io/controller-managed-attach-detach: "true"
    network.example.com/tunnel-key: "{{token 32}}"
spec:
  providerID: example://north-1/{{.Zone}}/vm-{{hex 17}}
status:
  addresses:
  - {type: InternalIP, address: {{.Address}}}
  - {type: Hostname, address: {{.Name}}}
  - {type: InternalDNS, address: {{.Name}}.north-1.example.internal}
  capacity: &resources
    cpu: "{{.Cores}}"
    memory: {{.GiB}}Gi
    ephemeral-storage: {{pick 104845292 209702892}}Ki
    hugepages-1Gi: "0"
    hugepages-2Mi: "0"
    pods: "110"
    {{- if eq .Pool "accelerated"}}
    example.com/gpu: "8"
    {{- end}}
  allocatable: *resources
  conditions:
  - {type: MemoryPressure, status: "False", reason: KubeletHasSufficientMemory, message: kubelet has sufficient memory available, {{template "times"}}}
  - {type: DiskPressure, status: "False", reason: KubeletHasNoDiskPressure, message: kubelet has no disk pressure, {{template "times"}}}
  - {type: PIDPressure, status: "False", reason: KubeletHasSufficientPID, message: kubelet has sufficient PID available, {{template "times"}}}
  - {type: Ready, status: "True", reason: KubeletReady, message: kubelet is posting ready status, {{template "times"}}}
  daemonEndpoints: {kubeletEndpoint: {Port: 10250}}
  features: {supplementalGroupsPolicy: true}
  runtimeHandlers:
  - {name: runc, features: {recursiveReadOnlyMounts: true, userNamespaces: true}}
  nodeInfo:
    architecture: amd64
    operatingSystem: linux
    osImage: Debian GNU/Linux 12 (bookworm)
    kernelVersion: 6.1.0-{{pick 37 39 40}}-cloud-amd64
    containerRuntimeVersion: containerd://2.1.{{pick 3 4}}
    kubeletVersion: v1.34.3
    machineID: "{{hex 32}}"
    bootID: {{hex 8}}-{{hex 4}}-4{{hex 3}}-a{{hex 3}}-{{hex 12}}
    systemUUID: {{hex 8}}-{{hex 4}}-{{hex 4}}-{{hex 4}}-{{hex 12}}
  images:
  - {{template "image" "platform/network-agent"}}
  - {{template "image" "platform/kube-proxy"}}
  - {{template "image" "platform/disk-csi-driver"}}
  - {{template "image" "platform/csi-node-registrar"}}
  - {{template "image" "platform/vault-csi-provider"}}
  - {{template "image" "platform/node-local-dns"}}
  - {{template "image" "observability/node-exporter"}}
  - {{template "image" "observability/log-shipper"}}
  - {{template "image" "security/runtime-sensor"}}
  - {{template "image" "mesh/proxy"}}
  - {{template "image" "platform/pause"}}
{{- define "times"}}lastHeartbeatTime: "{{now}}", lastTransitionTime: "{{now}}"{{end}}
{{- define "image"}}{names: ["registry.example.com/{{.}}@sha256:{{hex 64}}", "registry.example.com/{{.}}:v{{pick 1 2 3}}.{{pick 4 9 17}}.{{pick 0 1 2}}"], sizeBytes: {{pick 3 11 27 94}}{{pick 104 377 590 862}}{{pick 113 458 721}}}{{end}}
