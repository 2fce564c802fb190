# The three founders create the cluster, and the other two pods join it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
bases:
  - ../../base
patchesJson6902:
  - target: {group: apps, version: v1, kind: StatefulSet, name: anchor}
    path: replicas.yaml
