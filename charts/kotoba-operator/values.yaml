# This chart does not read this value. A chart that depends on it can use `condition: kotoba-operator.enabled`.
enabled: true

# The name of the operator's objects. By default it is derived from the name of the release.
fullnameOverride: ""

# The number of operator pods. One is active, and the others are on standby. If the active pod fails without releasing
# its lease, another takes over within 15 s.
replicaCount: 2

image:
  # The image of the operator. `make release` sets this value in the chart that it writes to dist/.
  repository: kotoba-operator
  # The default is the chart's appVersion.
  tag: ""
  # A digest (sha256:...) takes precedence over the tag. `make release` sets it if it pushes the image to a registry.
  digest: ""
  pullPolicy: IfNotPresent

# The names of the Secrets that are used to pull the operator's image.
imagePullSecrets: []

# The database image for clusters that do not set spec.image. The default is kotoba, with the chart's appVersion as its
# tag. `make release` sets this value too.
clusterImage: ""

# The namespaces that the operator manages. An empty list means all namespaces. If you list namespaces, the operator
# manages clusters only in those. Each must exist when the chart is installed or upgraded, because the chart creates the
# operator's roles in it.
watchNamespaces: []

rbac:
  # If false, the chart installs no cluster-scoped objects: no ClusterRoles, CRDs or guards. The operator then manages
  # watchNamespaces, or its own namespace if that list is empty. It cannot read Kubernetes nodes.
  clusterWide: true
  # If true, users with the Kubernetes role view may read clusters and backups, and users with the role edit or admin
  # may change them.
  userRoles: true

# If true, the pods of the operator and of the members name no user or group, so that the platform can assign them. The
# value auto means true on OpenShift and false elsewhere.
openShift: auto

crds:
  # If true, the chart installs and upgrades the CRDs. Uninstalling the chart keeps the CRDs and all clusters.
  enabled: true

# Guards are admission policies that make the API server refuse these requests, whatever rights the user has:
# - changing, scaling or deleting a StatefulSet of the operator;
# - deleting the volume claim of a member, unless it has the annotation kotoba.dev/deletion-allowed: "true";
# - deleting a cluster or a namespace that has the annotation kotoba.dev/deletion-protection: "true";
# - deleting the CRD.
# Guards require Kubernetes 1.30 or newer. On an older version they are not installed.
guard:
  enabled: true
  # The groups that may, in an emergency, do what the guards reserve for the operator. The default group has no members,
  # so using it is a deliberate act that appears in the audit log. A user who may impersonate others, such as
  # cluster-admin, adds these flags to kubectl:
  # --as=$USER --as-group=kotoba:break-glass --as-group=system:masters
  breakGlassGroups: [kotoba:break-glass]
  # Other users that may do what the guards reserve for the operator, such as a tool that restores whole namespaces.
  allowedUsers: []
  # The Kubernetes controllers that create, adopt and clean up objects. Usually kube-controller-manager runs each
  # controller under its own service account. The last entry is for installations in which it does not.
  controllers:
    - system:serviceaccount:kube-system:generic-garbage-collector
    - system:serviceaccount:kube-system:namespace-controller
    - system:serviceaccount:kube-system:statefulset-controller
    - system:serviceaccount:kube-system:storage-version-migrator-controller
    - system:kube-controller-manager

serviceAccount:
  # If false, the operator uses an existing ServiceAccount.
  create: true
  # The default is the name of the operator's other objects.
  name: ""
  annotations: {}

log:
  # The log filter, for example info or kotoba_operator=debug.
  filter: info
  # The log format: text or json.
  format: text

metrics:
  service:
    # If true, the chart creates a Service for the operator's /metrics on port 8080.
    enabled: true
    annotations: {}

# Objects for Prometheus and Grafana. The members serve /metrics on port 7680 regardless of these values.
monitoring:
  # Labels for the monitors and the rules. Set them if your Prometheus selects by label, such as release: prometheus.
  labels: {}
  podMonitor:
    # Scrapes the members of all clusters. The monitors and the rules require the CRDs of the Prometheus Operator.
    enabled: false
    interval: 30s
  serviceMonitor:
    # Scrapes the operator.
    enabled: false
    interval: 30s
  rules:
    # Installs alerts for failed members, quorums at risk, missing leaders, replication lag, stuck moves, full or slow
    # disks, overdue backups and failures of the operator.
    enabled: false
  dashboard:
    # Installs a ConfigMap with a dashboard. Grafana's sidecar finds the ConfigMap by the labels below.
    enabled: false
    labels:
      grafana_dashboard: "1"
    annotations: {}

# A NetworkPolicy for the operator's pods. It allows incoming connections only to the port for probes and metrics.
networkPolicy:
  enabled: true
  # The destinations that the operator may connect to. The default allows all, because the chart cannot know the address
  # of the API server. The operator needs the API server, DNS, and the ports 7600 and 7700 of all members.
  egress: [{}]

# There is no CPU limit, because throttling could delay the renewal of the operator's lease. The ephemeral storage is
# for the container's log.
resources:
  requests:
    cpu: 20m
    memory: 64Mi
    ephemeral-storage: 16Mi
  limits:
    memory: 256Mi
    ephemeral-storage: 256Mi

# The following values are added to the operator's pods.
podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# By default, the pods run on different Kubernetes nodes if possible.
affinity: {}
topologySpreadConstraints: []
dnsConfig: {}
# Additional environment variables for the operator, in the form of a container's `env`.
extraEnv: []

# These settings meet the Pod Security level "restricted". They also make the root file system read-only.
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
