# A client. It writes numbered keys, and prints the outcomes. writer.py completes this pod.
apiVersion: v1
kind: Pod
metadata:
  name: writer-$name
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: writer
      image: anchor:$version
      command:
        - sh
        - -c
        - |
          number=0
          until [ -e /tmp/stop ]; do
            number=$((number + 1))
            key=k/$start/$number
            if output=$(anchorctl put --quiet "$key" "value of $key" 2>&1); then
              echo "acknowledged $key"
            else
              echo "failed: $output"
            fi
            sleep 0.1
          done
      env:
        - {name: ANCHOR_ENDPOINTS, value: "$name-peers.store.svc:8001"}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
