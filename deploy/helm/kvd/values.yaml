# The values of the chart. docs/install-kubernetes.md tells how to use them.

image:
  repository: kvd
  tag: "" # empty: the version of the chart
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of secrets

# 3 or 5. After you have lowered it, delete the volume claims of the pods that went.
replicas: 3

# The setting leader-priority of each pod, such as [10, 5]. Pods without an entry have 0.
leaderPriorities: []

# An upgrade waits this long after each pod. Cluster and Sentinel clients need it to be as long as your DNS cache.
# Kubernetes before 1.34 does not wait, so there each pod serves on for this long before it stops.
minReadySeconds: 30

# Your secret with the keys `members`, which members prove to each other, and `password`, of the user `default`.
# Empty: it has the name of the StatefulSet.
secret: ""
# To rotate the members' secret: the key of the new one, and for one upgrade that of the old one.
membersKey: members
oldMembersKey: ""

tls:
  # Your secret with tls.crt, tls.key and ca.crt. Empty: no TLS.
  secret: ""
  # false: the ports without TLS stay open too. A running cluster needs this step between no TLS and only TLS.
  required: true

# Settings of kvd, such as {maxmemory: 4GiB, queues: "mail,3=celery"}. A change restarts the pods one at a time.
settings: {}

# Each node's volume. Kubernetes lets no upgrade change these.
storage:
  size: 10Gi
  className: "" # empty: the default class

# kvd sizes its buffers by the memory limit.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}

# With `required`, a pod waits until it has a place. `preferred` lets it share one.
spread:
  machines: required # a machine for each pod, so that no disk holds a majority. `preferred` is for a trial on one machine
  zones: preferred # evenly over the zones, of which `required` needs three

# A drain of machines takes one pod at a time.
disruptionBudget:
  enabled: true

# The service NAME-plain, for standalone clients.
service:
  type: ClusterIP # LoadBalancer or NodePort for clients outside Kubernetes
  annotations: {}

# Who may connect to the nodes, besides the pods of this release. Both lists are a `from` of a NetworkPolicy.
networkPolicy:
  enabled: false
  clients: [{podSelector: {}}] # this namespace. Add those of your applications and of Prometheus
  members: [] # a standby at another site

# Of the pods that prepare an upgrade and run `helm test`. They must be able to end, so keep a service mesh's sidecar out.
hookAnnotations: {}
hookUser: default # needs +raft +cluster|slots +command|info +info
hookSecret: "" # with that user's `password`. Empty: the secret above

# Of the nodes' pods.
podLabels: {}
podAnnotations: {}
priorityClassName: ""

# Of all pods.
nodeSelector: {}
tolerations: []
podSecurityContext: # on OpenShift the three ids are left out
  runAsNonRoot: true
  runAsUser: 7000
  runAsGroup: 7000
  fsGroup: 7000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# A ServiceMonitor and a PrometheusRule, for the Prometheus operator.
monitoring:
  enabled: false
  alerts: true
  labels: {} # by which your Prometheus selects them, such as {release: prometheus}
  interval: 15s
  user: default # needs +info
  secret: "" # with that user's `password`. Empty: the secret above

# A pod that keeps backups and the log, for restores to a point in time.
archive:
  enabled: false
  keep: 7d
  backupEvery: "" # such as 6h. Empty: daily, and extra backups while the log grows fast
  interval: 10s
  directory: archive # on its volume. Another cluster needs a new one
  bucket: "" # REMOTE:PATH, for a copy in object storage
  bucketSecret: "" # with an `rclone.conf` that describes the remote
  user: default # needs +raft|status +raft|log +raft|backup +dbsize, and +raft|offsite for a bucket
  secret: "" # with that user's `password`. Empty: the secret above
  storage:
    size: 100Gi
    className: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 2Gi} # a restore in this pod needs as much as a node

# An application that counts, with a gateway as its sidecar.
example:
  enabled: false

# A pod with the volume of one node, which runs no node: for restores. It is for `helm template`, not for an install.
offline:
  enabled: false
  pod: 0
