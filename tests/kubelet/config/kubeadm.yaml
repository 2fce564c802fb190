# node.py fills in the versions.
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration:
  name: node
  criSocket: unix:///run/containerd/containerd.sock
  taints: []
# The first two need systemd and the machine's root. The addons are kube-proxy and CoreDNS.
skipPhases: [preflight, kubelet-start, kubelet-finalize, addon]
timeouts: {controlPlaneComponentHealthCheck: 10m}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $kubernetes
imageRepository: anchor.test
etcd:
  local: {imageTag: "$anchor"}
controllerManager:
  extraArgs:
    - {name: flex-volume-plugin-dir, value: /var/lib/kubelet/volume-plugins}
scheduler:
  extraArgs:
    # The scheduler can miss that a claim was bound, and would then wait for five minutes.
    - {name: pod-max-in-unschedulable-pods-duration, value: 10s}
