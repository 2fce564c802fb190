# Generated from the Helm chart by tests/kubernetes/generate.py. Do not edit.
apiVersion: v1
kind: Service
metadata:
  name: anchor
  labels: {app.kubernetes.io/name: anchor}
spec:
  selector: {app.kubernetes.io/name: anchor}
  ports:
  - {name: client, port: 8001, targetPort: client}
---
apiVersion: v1
kind: Service
metadata:
  name: anchor-peers
  labels: {app.kubernetes.io/name: anchor}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: anchor}
  ports:
  - {name: peer, port: 9001, targetPort: peer}
  - {name: client, port: 8001, targetPort: client}
