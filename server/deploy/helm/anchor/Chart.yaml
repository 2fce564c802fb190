# This directory is not a complete chart: ../package.sh adds version, appVersion and files/.
apiVersion: v2
name: anchor
description: A distributed key-value store for configuration, locks, leases and coordination
type: application
kubeVersion: ">=1.25.0-0"
keywords: [key-value, raft, etcd]
