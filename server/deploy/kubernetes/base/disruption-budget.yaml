# Generated from the Helm chart by tests/kubernetes/generate.py. Do not edit.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: anchor
  labels: {app.kubernetes.io/name: anchor}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: anchor}
