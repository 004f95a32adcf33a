//! The wanted state of a cluster, with its defaults and the rules the API server enforces.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::templates::free_object;
use super::{
    Access, BootstrapOptions, ClaimTemplate, Config, DisruptionBudgetOptions, Expose, KotobaClusterStatus, Metadata,
    NetworkPolicyOptions, ReadReplicas, ServiceAccountOptions, ServiceOptions, Tls,
};

/// The schema of an amount: what Kubernetes reads as a quantity, and is not below zero.
fn quantity_schema() -> Value {
    json!({
        "minimum": 0,
        "maxLength": 32,
        "pattern": r"^\+?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?[0-9]+))?$",
        "x-kubernetes-int-or-string": true,
    })
}

/// A KotobaDB cluster: a distributed property-graph database of `replicas` members.
#[derive(CustomResource, KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[kube(
    group = "kotoba.dev",
    version = "v1alpha1",
    kind = "KotobaCluster",
    namespaced,
    status = "KotobaClusterStatus",
    shortname = "kc",
    category = "kotoba",
    derive = "PartialEq",
    doc = "A KotobaDB cluster: a distributed property-graph database.",
    scale(
        spec_replicas_path = ".spec.replicas",
        status_replicas_path = ".status.replicas",
        label_selector_path = ".status.selector"
    ),
    printcolumn(
        name = "Ready",
        type_ = "string",
        json_path = r#".status.conditions[?(@.type=="Ready")].status"#
    ),
    printcolumn(
        name = "Status",
        type_ = "string",
        json_path = r#".status.conditions[?(@.type=="Ready")].message"#
    ),
    printcolumn(name = "Members", type_ = "integer", json_path = ".status.readyReplicas"),
    printcolumn(name = "Desired", type_ = "integer", json_path = ".spec.replicas"),
    printcolumn(name = "Leader", type_ = "string", json_path = ".status.leader"),
    printcolumn(name = "Operation", type_ = "string", json_path = ".status.operation.type"),
    printcolumn(
        name = "Access",
        type_ = "string",
        json_path = r#".status.conditions[?(@.type=="AccessControlled")].reason"#
    ),
    printcolumn(
        name = "Mode",
        type_ = "string",
        json_path = r#".status.conditions[?(@.type=="Writable")].reason"#
    ),
    printcolumn(name = "Password-Secret", type_ = "string", json_path = ".status.security.adminSecret"),
    printcolumn(name = "Release", type_ = "string", json_path = ".status.release"),
    printcolumn(name = "Rollback", type_ = "string", json_path = ".status.upgrade.rollback"),
    printcolumn(
        name = "Balanced",
        type_ = "string",
        json_path = r#".status.conditions[?(@.type=="Balanced")].status"#,
        priority = 1
    ),
    printcolumn(
        name = "Quorum",
        type_ = "string",
        json_path = r#".status.conditions[?(@.type=="QuorumAtRisk")].reason"#,
        priority = 1
    ),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = Rule::new("size(self.metadata.name) <= 40")
        .message("the name must have at most 40 characters: names of pods and volumes are made from it"),
    validation = Rule::new("self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')")
        .message("the name must start with a letter and have only lower-case letters, digits and '-': services are named after it"),
    validation = Rule::new("!has(self.spec.readReplicas) || self.spec.readReplicas.all(group, size(self.metadata.name) + size(group.name) <= 46)")
        .message("the name of the cluster and that of a group in readReplicas may have at most 46 characters together: names of pods are made from them"),
    validation = Rule::new("self.spec.replicas == oldSelf.spec.replicas || !has(self.status) || !has(self.status.bootstrap) || has(self.status.clusterId)")
        .message("replicas cannot change while the database is being founded; wait for the condition Initialized"),
    validation = Rule::new("!has(oldSelf.status) || !has(oldSelf.status.clusterId) || (has(self.status) && has(self.status.clusterId) && self.status.clusterId == oldSelf.status.clusterId)")
        .message("status.clusterId is written once and never changes"),
    validation = Rule::new("!has(self.spec.bootstrap) || !has(self.spec.bootstrap.recovery) || (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.recovery)) || (has(oldSelf.status) && has(oldSelf.status.recovery) && oldSelf.status.recovery.state == 'Loading')")
        .message("bootstrap.recovery cannot be added later: a backup is restored into a new cluster"),
    validation = Rule::new("(has(self.spec.bootstrap) && has(self.spec.bootstrap.recovery)) || !has(oldSelf.spec.bootstrap) || !has(oldSelf.spec.bootstrap.recovery) || !has(oldSelf.status) || !has(oldSelf.status.recovery) || oldSelf.status.recovery.state != 'Loading'")
        .message("bootstrap.recovery cannot be removed while the backup is being loaded: wait until the cluster is Ready, or delete the cluster and its volume claims"),
    validation = Rule::new("!has(self.spec.bootstrap) || !has(self.spec.bootstrap.neo4j) || !has(self.spec.bootstrap.recovery)")
        .message("a cluster begins with either bootstrap.neo4j or bootstrap.recovery: remove one of them"),
    validation = Rule::new("!has(self.spec.bootstrap) || !has(self.spec.bootstrap.neo4j) || (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.neo4j))")
        .message("bootstrap.neo4j cannot be added later: create a new cluster, or run `kotoba migrate` against this one"),
    validation = Rule::new("(has(self.spec.bootstrap) && has(self.spec.bootstrap.neo4j)) || !has(oldSelf.spec.bootstrap) || !has(oldSelf.spec.bootstrap.neo4j) || !has(oldSelf.status) || !has(oldSelf.status.recovery) || oldSelf.status.recovery.state != 'Loading'")
        .message("bootstrap.neo4j cannot be removed while the graph is being loaded: wait until the cluster is Ready, or delete the cluster and its volume claims"),
    validation = Rule::new("!has(self.spec.follow) || has(self.status) || (has(self.spec.bootstrap) && has(self.spec.bootstrap.recovery))")
        .message("a follower begins with a backup of its source: name one in bootstrap.recovery"),
    validation = Rule::new("!has(self.spec.follow) || !has(self.spec.bootstrap) || !has(self.spec.bootstrap.recovery) || (!has(self.spec.bootstrap.recovery.to) && !(has(self.spec.bootstrap.recovery.withUsers) && self.spec.bootstrap.recovery.withUsers))")
        .message("a follower takes all later changes and has its own users: remove bootstrap.recovery.to and withUsers")
)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("!has(self.replicationFactor) || self.replicas == 0 || self.replicationFactor <= self.replicas || (has(self.autoScale) && self.autoScale)")
        .message("replicationFactor cannot be above replicas, because each copy needs a member of its own: lower replicationFactor first, or raise replicas"),
    validation = Rule::new("!has(self.topology) || !has(self.topology.regions) || self.replicas == 0 || size(self.topology.regions) <= self.replicas")
        .message("replicas cannot be below the number of topology.regions, because each region needs a member"),
    validation = Rule::new("!has(self.topology) || !has(self.topology.regions) || (has(self.replicationFactor) && !(has(self.autoScale) && self.autoScale) ? self.replicationFactor >= size(self.topology.regions) && (self.replicationFactor != 4 || size(self.topology.regions) == 4) : size(self.topology.regions) <= 3)")
        .message("each of topology.regions needs a copy of every partition, and none may hold half of the copies: set replicationFactor to at least the number of regions, and not to 4 with three regions"),
    validation = Rule::new("!has(self.expose) || self.expose.openToAll || (has(self.access) && self.access.anonymous == 'None') || (has(self.expose.sourceRanges) && size(self.expose.sourceRanges) > 0 && self.expose.sourceRanges.all(range, !range.endsWith('/0')))")
        .message("expose needs a protection that the spec states: set spec.access to {}, name the networks of your clients in expose.sourceRanges, or set expose.openToAll to true")
)]
pub struct KotobaClusterSpec {
    /// Number of members. A member is a database process with its own disk. Raising the number adds members and moves
    /// partitions to them. Lowering it drains and removes the members with the highest pod numbers, one at a time.
    /// Raising it again keeps a member that has not been removed yet. The value 0 suspends the cluster, and keeps all
    /// members and their disks. An autoscaler cannot lower the number of copies. Default 3.
    #[serde(default = "default_replicas")]
    #[schemars(range(min = 0, max = 100))]
    pub replicas: i32,

    /// Container image of the database. Default: the image that the operator was installed with.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 500))]
    pub image: Option<String>,

    /// When the kubelet pulls the image: Always, IfNotPresent or Never. Default IfNotPresent.
    #[serde(default)]
    pub image_pull_policy: PullPolicy,

    /// Number of copies of each partition, each on a different member. Changing it adds or deletes copies while the
    /// cluster serves. By default, it follows the number of members, up to 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 7))]
    pub replication_factor: Option<i32>,

    /// If true, the number of copies follows the number of members, up to 3, and the number of partitions follows the members
    /// and the data; replicationFactor and partitions are then only the initial values. If false, the numbers change only
    /// with those fields. By default, a number is automatic if its field is not set, except in a cluster that an earlier
    /// release created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auto_scale: Option<bool>,

    /// Number of partitions that the graph is divided into. It can later be doubled or halved any number of times, but
    /// cannot fall below a number that was named when the cluster was created. By default, a cluster starts with 1 if every
    /// member holds a copy of everything, or with 16 if autoScale is then false. Otherwise it starts with 8, or with at least
    /// 64 if it has nine or more members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1024))]
    pub partitions: Option<i32>,

    /// The disk of each member.
    #[serde(default)]
    pub storage: Storage,

    /// CPU and memory of each member. A change of the requests is applied to the running pods if Kubernetes can resize
    /// them (version 1.33 or newer). Otherwise, and for a change of the limits, the pods are recreated one at a time.
    #[serde(default)]
    // The rule is not on the type, because Kubernetes 1.30 finds it too expensive inside the list of read replicas.
    // An earlier version of this resource wrote its defaults into it, whatever was limited; the operator knows them again.
    #[x_kube(
        validation = Rule::new("!has(self.requests) || !has(self.limits) || ['cpu', 'memory'].all(name, !(name in self.requests) || !(name in self.limits) || string(self.requests[name]) in ['100m', '256Mi'] || quantity(string(self.requests[name])).compareTo(quantity(string(self.limits[name]))) <= 0)")
            .message("resources.requests cannot be above resources.limits: lower the request, raise the limit, or name the limit alone, and as much is requested")
    )]
    pub resources: Resources,

    /// Settings of the database. A change recreates the pods one at a time.
    #[serde(default)]
    pub config: Config,

    /// How members are spread over zones and regions.
    #[serde(default)]
    pub topology: Topology,

    /// Groups of read replicas, with at most 16 read replicas in all. They do not count in `replicas`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub read_replicas: Vec<ReadReplicas>,

    /// How pods are recreated when the image, the resources or the settings change.
    #[serde(default)]
    pub update: Update,

    /// What happens when the disk of a member is lost, or is on a Kubernetes node that is gone.
    #[serde(default)]
    pub replacement: Replacement,

    /// If true, all pods are stopped and their disks are kept. Setting it to false starts them again. Default false.
    #[serde(default)]
    pub suspend: bool,

    /// Labels and annotations of every object that the operator creates for this cluster. A change recreates the pods one
    /// at a time.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub common_metadata: Metadata,

    /// Additions to the pod of each member, with `metadata` and `spec` as in the template of a Deployment. The member's
    /// container is named kotoba. Values that the operator needs take precedence. A change recreates the pods one at a
    /// time, provided that the API server accepts the new pod.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schemars(schema_with = "free_object")]
    pub pod_template: Map<String, Value>,

    /// The Service that clients inside Kubernetes connect to.
    #[serde(default)]
    pub service: ServiceOptions,

    /// A second Service, for clients outside Kubernetes. By default there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expose: Option<Expose>,

    /// The NetworkPolicy that controls which clients may connect to the members.
    #[serde(default)]
    pub network_policy: NetworkPolicyOptions,

    /// The users, and the role of clients that do not log in. Without this field, a new cluster requires a login, and
    /// the password of its user admin is in the Secret NAME-admin. An existing cluster then keeps its users and its
    /// policy, so one that was created before 0.6.0 may be open. `anonymous: Admin` opens a cluster to every client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access: Option<Access>,

    /// TLS settings for clients. Every port offers TLS even if this field is not set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<Tls>,

    /// The PodDisruptionBudget, which allows only one member to be evicted at a time, and none while a copy lags. Each
    /// group of read replicas has a budget of its own.
    #[serde(default)]
    pub disruption_budget: DisruptionBudgetOptions,

    /// The ServiceAccount of the members.
    #[serde(default)]
    pub service_account: ServiceAccountOptions,

    /// The source of a new cluster's data. By default, the cluster starts empty, or with the data on its existing
    /// disks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bootstrap: Option<BootstrapOptions>,

    /// Records the changes of the graph. Without this field, the operator leaves the stream as it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changes: Option<super::Changes>,

    /// Makes a new cluster a follower of the cluster whose backup bootstrap.recovery names. A follower takes no writes
    /// until it is promoted. Removing this field stops the following, and promotes nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follow: Option<super::Follow>,
}

/// How pods are recreated: one at a time, and only while all other members serve and every partition has all its
/// replicas.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Update {
    /// Number of seconds for which a pod must have been ready before the next pod is stopped. Default 10.
    #[serde(default = "default_min_ready_seconds")]
    #[schemars(range(min = 0, max = 3600))]
    pub min_ready_seconds: i32,

    /// If true, the operator stops and changes no further pods. A pod that is recreated for another reason still gets
    /// the new template. Default false.
    #[serde(default)]
    pub paused: bool,

    /// When an upgrade is finished. The new release then writes its own formats, and a downgrade is no longer possible.
    /// Auto finishes it after all pods have run the release for 24 hours. Manual waits for `kotoba upgrade finish`.
    /// Changing this field recreates the pods. Default Auto.
    #[serde(default, skip_serializing_if = "Finalize::is_auto")]
    pub finalize: Finalize,
}

/// What finishes an upgrade.
#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum Finalize {
    #[default]
    Auto,
    Manual,
}

impl Finalize {
    pub fn is_auto(&self) -> bool {
        *self == Finalize::Auto
    }
}

impl Default for Update {
    fn default() -> Self {
        Update {
            min_ready_seconds: default_min_ready_seconds(),
            paused: false,
            finalize: Finalize::default(),
        }
    }
}

/// What happens when a member has lost its disk, or the Kubernetes node that held its volume.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Replacement {
    /// With Manual, you name the lost member in the annotation kotoba.dev/replace-member, or drain it. With Automatic,
    /// a new member replaces it after afterSeconds. Default Manual.
    #[serde(default)]
    pub mode: ReplacementMode,

    /// Number of seconds that the mode Automatic waits for the disk to come back. Default 1800.
    #[serde(default = "default_replacement_seconds")]
    #[schemars(range(min = 60, max = 604800))]
    pub after_seconds: i32,
}

impl Default for Replacement {
    fn default() -> Self {
        Replacement {
            mode: ReplacementMode::default(),
            after_seconds: default_replacement_seconds(),
        }
    }
}

/// Who decides that a lost disk does not come back.
#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum ReplacementMode {
    #[default]
    Manual,
    Automatic,
}

/// When the kubelet pulls an image.
#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum PullPolicy {
    Always,
    #[default]
    IfNotPresent,
    Never,
}

impl PullPolicy {
    pub fn as_str(self) -> &'static str {
        match self {
            PullPolicy::Always => "Always",
            PullPolicy::IfNotPresent => "IfNotPresent",
            PullPolicy::Never => "Never",
        }
    }
}

/// The disk of each member.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("isQuantity(self.size) && quantity(self.size).isGreaterThan(quantity('0'))")
        .message("storage.size must be a quantity above zero, for example 20Gi"),
    validation = Rule::new("!has(self.maxSize) || (isQuantity(self.maxSize) && isQuantity(self.size) && quantity(self.maxSize).compareTo(quantity(self.size)) >= 0)")
        .message("storage.maxSize must be a quantity such as 200Gi, and at least storage.size"),
    validation = Rule::new("has(self.claimTemplate) == has(oldSelf.claimTemplate) && (!has(self.claimTemplate) || self.claimTemplate == oldSelf.claimTemplate)")
        .message("storage.claimTemplate is fixed when the cluster is made: edit the claims themselves")
)]
pub struct Storage {
    /// Size of the disk, as a Kubernetes quantity. Raising it enlarges the volumes. Lowering it moves the members to new
    /// volumes, one at a time. Default 10Gi.
    #[serde(default = "default_storage_size")]
    #[schemars(length(min = 1, max = 32))]
    pub size: String,

    /// The limit up to which the volumes grow by themselves. They grow by half whenever a member has less than 30 % of
    /// its volume left. The reached size is in status.storageSize. By default, the volumes do not grow by themselves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 32))]
    pub max_size: Option<String>,

    /// If true, the members move to smaller volumes even if those would be more than half full. Default false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub force_shrink: bool,

    /// Storage class of the disk. Changing it moves the members to new volumes, one at a time. Default: the default
    /// class of the Kubernetes cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub storage_class_name: Option<String>,

    /// Labels, annotations and VolumeAttributesClass of the volume claims. They cannot be changed later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claim_template: Option<ClaimTemplate>,

    /// What happens to disks that are no longer used.
    #[serde(default)]
    pub reclaim: Reclaim,
}

impl Default for Storage {
    fn default() -> Self {
        Storage {
            size: default_storage_size(),
            max_size: None,
            force_shrink: false,
            storage_class_name: None,
            claim_template: None,
            reclaim: Reclaim::default(),
        }
    }
}

/// What happens to disks that are no longer used.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Reclaim {
    /// Whether the disk of a removed member is kept (Retain) or deleted (Delete). The database cannot use such a disk
    /// again. A retained disk is replaced when a pod with the same name is needed again. Default Retain.
    #[serde(default)]
    pub on_scale_in: ReclaimPolicy,

    /// Whether the disks of all members are kept (Retain) or deleted (Delete) when the cluster is deleted. The disks
    /// are always kept if the operator is down at the deletion, or if the cluster is paused. Default Retain.
    #[serde(default)]
    pub on_cluster_delete: ReclaimPolicy,
}

/// Whether a disk is kept.
#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum ReclaimPolicy {
    #[default]
    Retain,
    Delete,
}

impl ReclaimPolicy {
    pub fn as_str(self) -> &'static str {
        match self {
            ReclaimPolicy::Retain => "Retain",
            ReclaimPolicy::Delete => "Delete",
        }
    }
}

/// CPU and memory of each member, in Kubernetes quantities.
#[derive(KubeSchema, Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Resources {
    /// The resources that the scheduler reserves for a member. If a resource has a limit but no request, the limit is
    /// requested. If it has neither, the request is 100m for cpu, and the memory that a member plans with,
    /// which is 2Gi by default. A cluster that an earlier release created keeps its lower request.
    #[serde(default)]
    #[schemars(extend("maxProperties" = 10, "additionalProperties" = quantity_schema()))]
    pub requests: BTreeMap<String, IntOrString>,

    /// The maximum resources that a member may use. By default there is no limit.
    #[serde(default)]
    #[schemars(extend("maxProperties" = 10, "additionalProperties" = quantity_schema()))]
    pub limits: BTreeMap<String, IntOrString>,
}

/// How members are spread over zones and regions.
#[derive(KubeSchema, Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("!has(self.regions) || size(self.regions) >= 3")
        .message("topology.regions needs at least three regions, because one of two would hold the majority, and its loss would stop the cluster. With two regions, keep the members in one with podTemplate.spec.nodeSelector, and put spec.readReplicas into the other"),
    validation = Rule::new("!has(self.regions) || self.regions.all(region, size(self.regions.filter(other, other == region)) == 1)")
        .message("topology.regions names a region twice"),
    validation = Rule::new("has(self.regions) == has(oldSelf.regions) && (!has(self.regions) || (size(self.regions) == size(oldSelf.regions) && self.regions.all(region, region in oldSelf.regions)))")
        .message("the set of topology.regions is fixed when the cluster is made, because volumes cannot move; only their order can change. For other regions, restore a backup into a new cluster")
)]
pub struct Topology {
    /// Label of the Kubernetes nodes that names their zone. Default topology.kubernetes.io/zone.
    #[serde(default = "default_zone_key")]
    #[schemars(length(min = 1, max = 317))]
    pub zone_key: String,

    /// What happens to a pod that cannot be spread evenly over the zones: ScheduleAnyway or DoNotSchedule. With
    /// DoNotSchedule, no pod is scheduled if the Kubernetes nodes have no zone label. Default ScheduleAnyway.
    #[serde(default)]
    pub when_unsatisfiable: WhenUnsatisfiable,

    /// Three or more regions, each of which holds a copy of every partition. The leaders stand in the first region that
    /// works. The order can be changed, but the set of regions cannot. By default, the cluster ignores regions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 7), inner(length(min = 1, max = 63), pattern(r"^[-_.A-Za-z0-9]+$")))]
    pub regions: Vec<String>,

    /// Label of the Kubernetes nodes that names their region. Default topology.kubernetes.io/region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 317))]
    pub region_key: Option<String>,
}

impl Topology {
    pub fn region_key(&self) -> &str {
        self.region_key.as_deref().unwrap_or("topology.kubernetes.io/region")
    }

    /// Returns what the pods of the members depend on. The order of the regions is not part of that.
    pub fn of_pods(&self) -> Topology {
        let mut regions = self.regions.clone();
        regions.sort();
        Topology {
            region_key: self.region_key.clone().filter(|_| !regions.is_empty()),
            regions,
            ..self.clone()
        }
    }

    /// Returns the zone of a Kubernetes node as the database stores it, which is `REGION/ZONE` in a cluster with regions.
    pub fn zone_of(&self, labels: &BTreeMap<String, String>) -> String {
        let label = |key: &str| labels.get(key).cloned().unwrap_or_default();
        match self.regions.is_empty() {
            true => label(&self.zone_key),
            false => format!("{}/{}", label(self.region_key()), label(&self.zone_key)),
        }
    }
}

impl Default for Topology {
    fn default() -> Self {
        Topology {
            zone_key: default_zone_key(),
            when_unsatisfiable: WhenUnsatisfiable::default(),
            regions: Vec::new(),
            region_key: None,
        }
    }
}

/// What happens to a pod that cannot be placed evenly.
#[derive(JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum WhenUnsatisfiable {
    DoNotSchedule,
    #[default]
    ScheduleAnyway,
}

impl WhenUnsatisfiable {
    pub fn as_str(self) -> &'static str {
        match self {
            WhenUnsatisfiable::DoNotSchedule => "DoNotSchedule",
            WhenUnsatisfiable::ScheduleAnyway => "ScheduleAnyway",
        }
    }
}

fn default_replicas() -> i32 {
    3
}

fn default_min_ready_seconds() -> i32 {
    10
}

fn default_replacement_seconds() -> i32 {
    1800
}

fn default_storage_size() -> String {
    "10Gi".to_owned()
}

fn default_zone_key() -> String {
    "topology.kubernetes.io/zone".to_owned()
}
