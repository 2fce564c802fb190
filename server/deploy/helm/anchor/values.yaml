# The manual's page operate/kubernetes.md explains the procedures.
#
# NAME stands for the release's name, with "anchor-" in front unless it begins with "anchor".
# The value `enabled` is only for a parent chart's `condition`; this chart ignores it.

# Number of servers: 3, 5 or 7. An upgrade to a smaller size first removes the surplus members.
size: 3

# Replaces NAME. It cannot be changed after the installation.
fullnameOverride: ""
# Replaces the release's name in the label app.kubernetes.io/instance, by which pods are selected.
# Clusters in one release must differ in both values. It cannot be changed either.
instanceOverride: ""

image:
  repository: anchor
  # Default: the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
# For example [{name: registry}].
imagePullSecrets: []

# Each server's volume. Kubernetes refuses changes after the installation; enlarge the claims instead.
storage:
  size: 8Gi
  # Default: the default storage class.
  className: ""

# Maximum size of a new cluster's data. Raise it together with the memory and the volume.
# For a cluster that exists, run `anchorctl settings quota_bytes=SIZE`.
quota: 256MiB

# Of each server, and of the job that verifies the backup.
resources:
  requests: {cpu: 500m, memory: 1Gi}

# Further options of the servers, such as --slow-request=1s. `anchor --help` lists them.
extraArgs: []
extraEnv: []
# Further volumes of the servers, as in a pod's specification.
extraVolumes: []
extraVolumeMounts: []

tls:
  enabled: false
  # Has ca.crt, and POD.crt and POD.key for each pod. Default: NAME-tls.
  # With secretPerPod, it needs only ca.crt, and the default is NAME-0-tls. With issuerRef, the
  # default is to trust ca.crt of every pod's Secret.
  secretName: ""
  # Takes each pod's certificate from tls.crt and tls.key in the Secret POD-tls.
  secretPerPod: false
  # With secretPerPod: has cert-manager create these Secrets. For example {name: ca, kind: Issuer}.
  issuerRef: {}
  # Probes use a port of their own, and never wait behind clients' handshakes. The image needs wget.
  probeOnLoopback: false
  # Also accepts plain connections, while a running cluster changes to TLS.
  transition: false

# With access control: has the file `token`, of a user who may transfer leadership and remove
# members. Default: NAME-operator.
operatorSecretName: ""

# The job that removes surplus members before each upgrade and rollback.
resize:
  # Has a client certificate: tls.crt and tls.key.
  tlsSecretName: ""
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {cpu: 200m, memory: 128Mi}

backup:
  # none, s3 or volume.
  target: none
  s3:
    # s3://BUCKET/PREFIX, with ?endpoint=URL for other servers than AWS's.
    url: ""
  volume:
    # A claim of your own. Otherwise the chart creates NAME-backup, which outlives the release.
    existingClaim: ""
    size: 16Gi
    className: ""
    # With ReadWriteOnce, there is one agent, and the verification runs on the agent's node.
    accessMode: ReadWriteOnce
  # Has variables, if any are needed: AWS's, and ANCHOR_TOKEN. Default: NAME-backup.
  secretName: ""
  # Has the agents' client certificate: tls.crt and tls.key.
  tlsSecretName: ""
  encrypt: true
  # Has the file `key`. Default: NAME-backup-key.
  keySecretName: ""
  # 24h,7d,4w keeps every revision for 24 hours, then one snapshot a day for 7 days and one a week
  # for 4 weeks. "": keep everything.
  keep: 24h,7d,4w
  # Further options of `anchorctl backup run`.
  extraArgs: []
  # Of the agents and the verification, for example for the CA of a private S3 server.
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  # For credentials from a web identity.
  serviceAccountName: ""
  # Of each agent.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
  verify:
    enabled: true
    schedule: "17 3 * * *"
    # The verification fails if the backup is older.
    maxAge: 1h

monitoring:
  # Adds prometheus.io/scrape and its relatives to the pods. The alerts and the dashboard need the
  # labels job="anchor" and `cluster`, which your scrape configuration must then set.
  annotations: false
  # For the Prometheus Operator: a ServiceMonitor for the servers, and a PodMonitor for the agents.
  serviceMonitor: false
  interval: 15s
  # The value of the label `cluster`. Default: NAMESPACE/NAME.
  cluster: ""
  # With access control: has the file `token`, of a user with the `monitor` permission.
  tokenSecretName: ""
  # Has Prometheus's client certificate: tls.crt and tls.key.
  tlsSecretName: ""
  # The alerts as a PrometheusRule. They cover all clusters, so enable them in one release only.
  rules: false
  # The dashboard as a ConfigMap with the label grafana_dashboard. It also covers all clusters.
  dashboard: false
  # Labels by which your Prometheus selects monitors and rules.
  labels: {}

service:
  type: ClusterIP
  annotations: {}

networkPolicy:
  # Lets only the servers reach the peer port.
  enabled: false
  # Lets everyone reach the other ports. Policies add up, so set this to false if policies of your
  # own list the clients.
  allowClients: true

# The DNS domain of the Kubernetes cluster. The job NAME-resize looks up pods in it.
clusterDomain: cluster.local

# Whether servers run on different nodes: preferred or required.
antiAffinity: preferred
# Default: servers prefer different zones.
topologySpreadConstraints: []

# These apply to all pods: servers, backup agents and jobs.
nodeSelector: {}
nodeAffinity: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
# On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
