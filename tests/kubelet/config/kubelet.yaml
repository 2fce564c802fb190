apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
staticPodPath: /etc/kubernetes/manifests
fileCheckFrequency: 2s
clusterDomain: cluster.local
clusterDNS: [192.0.2.1]
volumePluginDir: /var/lib/kubelet/volume-plugins
authentication:
  x509: {clientCAFile: /etc/kubernetes/pki/ca.crt}
failSwapOn: false
# A user namespace may not change cgroups, OOM scores or the kernel's settings.
featureGates: {KubeletInUserNamespace: true}
cgroupsPerQOS: false
enforceNodeAllocatable: []
oomScoreAdj: 0
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
