# For clients: leads to the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: anchor
  labels:
    app.kubernetes.io/name: anchor
spec:
  selector:
    app.kubernetes.io/name: anchor
  ports:
    - {name: client, port: 8001, targetPort: client}
---
# For the servers: gives each pod a DNS name, and stands for all of them.
apiVersion: v1
kind: Service
metadata:
  name: anchor-peers
  labels:
    app.kubernetes.io/name: anchor
spec:
  clusterIP: None
  # A pod becomes ready only after it has found the others.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: anchor
  ports:
    - {name: peer, port: 9001, targetPort: peer}
    - {name: client, port: 8001, targetPort: client}
