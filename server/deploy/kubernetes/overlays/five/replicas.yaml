# Generated from the Helm chart by tests/kubernetes/generate.py. Do not edit.
- {op: replace, path: /spec/replicas, value: 5}
