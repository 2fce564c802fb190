# The three founders create the cluster, and the other two pods join it.
- op: replace
  path: /spec/replicas
  value: 5
