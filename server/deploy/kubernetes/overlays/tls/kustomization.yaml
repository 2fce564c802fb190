# Needs the Secret anchor-tls with ca.crt, and POD.crt and POD.key for each pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
bases:
  - ../../base
patchesJson6902:
  - target: {group: apps, version: v1, kind: StatefulSet, name: anchor}
    path: tls.yaml
