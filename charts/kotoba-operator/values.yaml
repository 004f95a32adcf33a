# Not read by this chart: it is for `condition: kotoba-operator.enabled` in a chart that depends on it.
enabled: true

# Name of the operator's objects. Default: made from the name of the release.
fullnameOverride: ""

# Processes of the operator. One works, the others wait to take over, which takes them 15 s where it cannot say goodbye.
replicaCount: 2

image:
  # Image of the operator.
  repository: kotoba-operator
  # Default: the chart's appVersion.
  tag: ""
  # sha256:…, which then counts instead of the tag. The chart of a release has that of its image.
  digest: ""
  pullPolicy: IfNotPresent

# Names of secrets with which the operator's image is pulled.
imagePullSecrets: []

# Database image of clusters whose spec.image is empty. Default: kotoba with the chart's appVersion.
clusterImage: ""

# Namespaces the operator works in; it then has rights in these only, and each has to exist when the chart is installed or
# upgraded, for its rights are made there. Empty: all.
watchNamespaces: []

rbac:
  # False installs nothing outside namespaces: no ClusterRoles, CRDs or guard rails. The operator then works in watchNamespaces, by
  # default in its own namespace, and reads no Kubernetes nodes.
  clusterWide: true
  # Users with Kubernetes' roles view, edit and admin may read, or change, KotobaClusters.
  userRoles: true

# Where it is true, pods of the operator and of members name no user and group, and the platform assigns them. auto: on OpenShift.
openShift: auto

crds:
  # Install and upgrade the CRDs with the chart. They are kept when the chart is removed, and with them every cluster.
  enabled: true

# What the API server refuses, whatever rights somebody has: to change, scale or delete the operator's StatefulSets; to delete
# the disk of a member (unless it is annotated kotoba.dev/deletion-allowed: "true"); to delete a cluster or a namespace that is
# annotated kotoba.dev/deletion-protection: "true", or the CRD. Needs Kubernetes 1.30; with an older one there are no guard rails.
guard:
  enabled: true
  # Groups that may in an emergency what else the operator alone may. The default is a group that nobody is in, so that it takes
  # an intention and is in the audit log: who may impersonate, as cluster-admin, adds
  # --as=$USER --as-group=kotoba:break-glass --as-group=system:masters to kubectl.
  breakGlassGroups: [kotoba:break-glass]
  # More users that may what the operator may, for example of a tool that restores whole namespaces.
  allowedUsers: []
  # The controllers of Kubernetes that make, adopt and clean up objects, under the names that they have where
  # kube-controller-manager uses an account for each (the rule), and where it does not.
  controllers:
    - system:serviceaccount:kube-system:generic-garbage-collector
    - system:serviceaccount:kube-system:namespace-controller
    - system:serviceaccount:kube-system:statefulset-controller
    - system:serviceaccount:kube-system:storage-version-migrator-controller
    - system:kube-controller-manager

serviceAccount:
  # False uses one that exists.
  create: true
  # Default: the name of the release's operator.
  name: ""
  annotations: {}

log:
  # A tracing filter, for example info or kotoba_operator=debug.
  filter: info
  # text or json.
  format: text

metrics:
  service:
    # A service for /metrics on port 8080.
    enabled: true
    annotations: {}

# The members themselves answer /metrics on their port 7680, without any of this.
monitoring:
  # Labels of the monitors and the rules, where your Prometheus selects by them, for example release: prometheus.
  labels: {}
  podMonitor:
    # Scrapes the members of all clusters. Needs the CRDs of Prometheus' operator, as the rules do.
    enabled: false
    interval: 30s
  serviceMonitor:
    # Scrapes the operator.
    enabled: false
    interval: 30s
  rules:
    # Alerts: members that fail, quorums at risk, missing leaders, lag, stuck moves, full or slow disks; an operator whose passes fail.
    enabled: false
  dashboard:
    # A ConfigMap with a dashboard, which Grafana's sidecar finds by its labels.
    enabled: false
    labels:
      grafana_dashboard: "1"
    annotations: {}

# A network policy that lets everybody dial the port of probes and metrics, and nothing else.
networkPolicy:
  enabled: true
  # Where the operator may dial. Default: anywhere, since a chart cannot know the address of the API server. It needs that,
  # DNS, and the ports 7600 and 7700 of all members.
  egress: [{}]

# No limit of processor time: it would throttle the renewal of the lease. The storage is for the log lines that are kept.
resources:
  requests:
    cpu: 20m
    memory: 64Mi
    ephemeral-storage: 16Mi
  limits:
    memory: 256Mi
    ephemeral-storage: 256Mi

# Added to the operator's pods.
podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# Default: on different Kubernetes nodes where that is possible.
affinity: {}
topologySpreadConstraints: []
dnsConfig: {}
# More variables of the operator, as in a container's `env`.
extraEnv: []

# Pod Security "restricted", and besides a file system that cannot be written.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
