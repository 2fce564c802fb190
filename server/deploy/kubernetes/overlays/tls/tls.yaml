# Generated from the Helm chart by tests/kubernetes/generate.py. Do not edit.
- op: add
  path: /spec/template/spec/containers/0/args/-
  value: --tls-cert=/etc/anchor/tls/$(POD_NAME).crt
- op: add
  path: /spec/template/spec/containers/0/args/-
  value: --tls-key=/etc/anchor/tls/$(POD_NAME).key
- op: replace
  path: /spec/template/spec/containers/0/env/6/value
  value: https://anchor.$(POD_NAMESPACE).svc:8001,https://anchor.$(POD_NAMESPACE).svc.cluster.local:8001
- op: add
  path: /spec/template/spec/containers/0/env/-
  value: {name: ANCHOR_TLS_CA, value: /etc/anchor/tls/ca.crt}
- op: add
  path: /spec/template/spec/containers/0/startupProbe/httpGet/scheme
  value: HTTPS
- op: add
  path: /spec/template/spec/containers/0/readinessProbe/httpGet/scheme
  value: HTTPS
- op: add
  path: /spec/template/spec/containers/0/livenessProbe/httpGet/scheme
  value: HTTPS
- op: add
  path: /spec/template/spec/containers/0/volumeMounts/-
  value:
    name: tls
    mountPath: /etc/anchor/tls
    readOnly: true
- op: add
  path: /spec/template/spec/volumes/-
  value:
    name: tls
    secret: {secretName: anchor-tls, defaultMode: 288}
