//! Everything one reconcile knows, read once at its start. Plan, validate, build and status see the world only through this.
//!
//! The types here are plain data; the reading is in `read` (Kubernetes) and `ask` (the database).

mod api;
mod ask;
mod issuers;
mod jobs;
mod migration;
mod objects;
mod owners;
mod pod;
mod read;
mod read_replicas;
mod refused;
mod secrets;
mod unbound;
mod volumes;

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::jiff::Timestamp;

use crate::crd::{
    ClientTlsMode, ExposeType, Health, KotobaClusterStatus, MemberState, Metadata, RecoveryStatus, Role, UpgradeSummary,
};
use crate::recipe::{Compute, Recipe};
pub use api::{Error, get, list};
pub use ask::{ask_database, target};
pub use issuers::{Issuers, KubernetesIssuer, has_issuer_condition};
pub use jobs::{Backups, Run, SeenJob, read_jobs};
pub use migration::MigrationObjects;
pub use owners::{is_orphan_of, owns_claims, takes_along};
pub use read::{read_kubernetes, serving_recipe};
pub use read_replicas::{ReadReplicaObjects, ReadSet};
pub use secrets::{Origin, Secrets, SeenSecret, password_digest, read_secret, read_secrets, seen_secret};
pub use volumes::{has_few_copies, is_stranded};

/// What is there now.
#[derive(Clone, Debug, Default)]
pub struct Observed {
    /// What the operator wrote last: the latch, the bootstrap record, the members known then.
    pub recorded: KotobaClusterStatus,
    pub stateful_set: Option<StatefulSet>,
    /// By ordinal: every slot that has a pod or a claim.
    pub slots: BTreeMap<u32, Slot>,
    /// Objects that bear a name this cluster needs and belong to something else, as `Kind name`.
    pub taken_names: Vec<String>,
    pub optional: OptionalObjects,
    /// What Kubernetes said where it did not make a pod, by slot.
    pub refused_pods: BTreeMap<u32, String>,
    pub database: Database,
    pub secrets: Secrets,
    /// By name. Only asked for where the operator may keep users, and members require TLS.
    pub users: Option<BTreeMap<String, StoredUser>>,
    pub issuers: Issuers,
    pub backups: Backups,
    pub read_replicas: ReadReplicaObjects,
    /// Only looked for until a recovery is done.
    pub restore_job: Option<SeenJob>,
    pub follow_job: Option<SeenJob>,
    pub migration: MigrationObjects,
    /// Kubernetes can give a running pod other CPU and memory. Only asked for where a pod could use it.
    pub resizes_pods: bool,
    /// Whether the namespace has the annotation that protects it from deletion. It is read only for a protected cluster, and
    /// is none if the operator may not read it.
    pub is_namespace_protected: Option<bool>,
    /// The storage classes that an edit has removed from the spec, and that are the default of this Kubernetes anyway.
    pub default_classes: BTreeSet<String>,
    /// When all this was read.
    pub now: Timestamp,
}

impl Observed {
    pub fn process(&self, slot: u32) -> &Process {
        self.slots.get(&slot).map_or(&Process::NoPod, |slot| &slot.process)
    }

    pub fn pod(&self, slot: u32) -> Option<&Pod> {
        self.slots.get(&slot)?.pod.as_ref()
    }

    pub fn claim(&self, slot: u32) -> Option<&Claim> {
        self.slots.get(&slot)?.claim.as_ref()
    }

    /// Disks go, or may come to go, with an object that is not theirs to go with.
    pub fn has_owned_claims(&self) -> bool {
        let mut claims = self.slots.values().filter_map(|slot| slot.claim.as_ref());
        self.stateful_set.as_ref().is_some_and(|set| set.owns_claims) || claims.any(|claim| claim.is_owned)
    }

    /// Returns the ids of the clusters that the claims say were founded closed.
    pub fn founded_closed(&self) -> impl Iterator<Item = &str> {
        let claims = self.slots.values().filter_map(|slot| slot.claim.as_ref());
        claims.filter_map(|claim| claim.founded_closed.as_deref())
    }

    /// The clusters that members on the disks belong to, each with the first slot that has one.
    pub fn clusters_on_disks(&self) -> BTreeMap<&str, u32> {
        let mut found = BTreeMap::new();
        for (slot, identity) in self.identities() {
            if let Some(membership) = &identity.membership {
                found.entry(membership.cluster_id.as_str()).or_insert(slot);
            }
        }
        found
    }

    /// The processes that answered, by slot.
    pub fn identities(&self) -> impl Iterator<Item = (u32, &Identity)> {
        self.slots
            .iter()
            .filter_map(|(slot, seen)| Some((*slot, seen.process.identity()?)))
    }
}

/// The cluster's own objects that it can do without.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct OptionalObjects {
    /// Its uid.
    pub network_policy: Option<String>,
    /// Its uid.
    pub disruption_budget: Option<String>,
    pub external_service: Option<ExternalService>,
    /// A ConfigMap of the user has the name. That holds nothing up: it may be older than this operator.
    pub connection_map_is_taken: bool,
    /// The resource versions of all the cluster's own objects, by `Kind name`.
    pub versions: BTreeMap<String, String>,
}

/// The service for clients outside Kubernetes, as it is.
#[derive(Clone, Debug, PartialEq)]
pub struct ExternalService {
    pub uid: String,
    pub type_: ExposeType,
    pub source_ranges: Vec<String>,
    /// The spec names another class for its load balancer. Kubernetes refuses to change that of a Service.
    pub has_outdated_class: bool,
    /// It sends clients to the members.
    pub is_open: bool,
    /// Of its load balancer, once it has one.
    pub host: Option<String>,
    /// As clients outside dial them.
    pub bolt_port: Option<i32>,
    pub client_port: Option<i32>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct StatefulSet {
    pub uid: String,
    pub replicas: u32,
    /// Image that its pods are made with.
    pub image: Option<String>,
    /// Size that its claim template asks for; the template cannot be changed.
    pub claim_size: Option<String>,
    pub claim_class: Option<String>,
    pub claim_metadata: Option<Metadata>,
    /// Its controller has seen the last change: a pod made now would be made from its template.
    pub seen: bool,
    /// What its template says that pods are made from.
    pub recipe: Option<Recipe>,
    /// It takes its claims with it when it is deleted. One that an earlier operator made may.
    pub owns_claims: bool,
    /// Its new pods refuse anonymous clients although the spec has no `access`.
    pub is_closed_by_default: bool,
}

impl StatefulSet {
    /// What a pod made now would be made from; none while that is not sure.
    pub fn present_recipe(&self) -> Option<&Recipe> {
        self.recipe.as_ref().filter(|_| self.seen)
    }
}

/// One ordinal of the StatefulSet.
#[derive(Clone, Debug, Default)]
pub struct Slot {
    pub pod: Option<Pod>,
    pub claim: Option<Claim>,
    pub process: Process,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Pod {
    pub uid: String,
    pub ip: Option<String>,
    /// Of its Kubernetes node.
    pub host_ip: Option<String>,
    /// Passes its readiness probe.
    pub ready: bool,
    pub deleting: bool,
    /// What it was made from; none where no annotation can tell.
    pub recipe: Option<Recipe>,
    /// CPU and memory that it shall have now.
    pub compute: Compute,
    /// The operator has changed them since it was made.
    pub resized: bool,
    /// What Kubernetes says of that change while it is not done.
    pub resize: Option<ResizeState>,
    /// None: the pod has no Kubernetes node yet. Empty: its node has no zone label.
    pub zone: Option<String>,
    /// Its container runs; what it does there is another question.
    pub running: bool,
    pub ready_since: Option<Timestamp>,
    pub created: Option<Timestamp>,
    /// The Kubernetes node that it was given.
    pub host: Option<Host>,
    /// Why it does not run, in Kubernetes' words.
    pub trouble: Option<String>,
    /// It is not ready, and its container keeps being killed for lack of memory.
    pub is_out_of_memory: bool,
    /// The image of one of its containers cannot be pulled.
    pub lacks_image: bool,
    /// Its Kubernetes node is marked for removal, and its volume can follow it to another one.
    pub must_leave_node: bool,
    /// Its volume is tied to a Kubernetes node that Karpenter may remove, and it does not forbid that yet.
    pub lacks_protection: bool,
    /// Whether the member refuses anonymous clients although the spec had no `access`.
    pub is_closed_by_default: bool,
}

/// A change of CPU and memory that is not done, in Kubernetes' words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ResizeState {
    /// It is being done, or put off until there is room.
    Pending(String),
    /// Its Kubernetes node can never do it.
    Infeasible(String),
}

/// A Kubernetes node, as far as a pod on it is concerned.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Host {
    pub name: String,
    /// Its zone label, after its region label in a cluster with regions; empty where it has none.
    pub zone: String,
    pub state: HostState,
    /// The keys of the taints that mark it for removal.
    pub removal_taints: Vec<String>,
    pub is_cordoned: bool,
    pub is_managed_by_karpenter: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HostState {
    #[default]
    Ready,
    /// Its kubelet says that it is not ready.
    NotReady,
    /// Its kubelet does not report any more: it may be off, or only cut off, and its pods may still run.
    Unreachable,
    /// A person has said that it is off (the taint node.kubernetes.io/out-of-service).
    OutOfService,
    /// There is no such node any more.
    Gone,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Claim {
    pub uid: String,
    /// Its resource version.
    pub version: String,
    pub bound: bool,
    pub deleting: bool,
    /// Asked for.
    pub size: String,
    /// What the volume has.
    pub capacity: Option<String>,
    /// What Kubernetes says of an enlargement that is not done.
    pub resizing: Option<String>,
    /// Since when its volume is enlarged and its file system is not.
    pub file_system_waits_since: Option<Timestamp>,
    /// The Kubernetes node that its volume is for, if that node is gone.
    pub lost_host: Option<String>,
    /// Its volume can be used only on `lost_host`.
    pub is_stranded: bool,
    /// Its volume can be used only on one Kubernetes node. This is looked up only if that node is cordoned or may be removed, or if
    /// the cluster has few copies.
    pub is_local: bool,
    /// Its volume can be used only on a Kubernetes node that is marked for removal. The cause tells who has marked it.
    pub node_removal: Option<MoveCause>,
    /// The id of the cluster on its disk, if that was founded closed.
    pub founded_closed: Option<String>,
    /// The value of the annotation that names the finished `spec.bootstrap`.
    pub bootstrapped: Option<String>,
    /// It lacks some of `spec.commonMetadata`.
    pub lacks_metadata: bool,
    /// What is noted on it of the disk behind it.
    pub disk: Option<NotedDisk>,
    /// Its volume was made for it in the life of this cluster, and empty; or there is none yet.
    pub began_empty: bool,
    /// It goes when the StatefulSet or the pod goes.
    pub is_owned: bool,
    pub storage_class: Option<String>,
    pub move_cause: Option<MoveCause>,
    /// It has never had a volume, and names neither a volume nor a source of data.
    pub is_unused: bool,
    /// It is unused, and older than this resource.
    pub is_unused_leftover: bool,
    /// Why Kubernetes cannot give it a volume, if waiting does not help.
    pub unbindable: Option<String>,
}

/// Why a volume is to be replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MoveCause {
    /// The spec names another class.
    Class,
    /// The spec no longer names the class of this volume.
    DefaultClass,
    Size,
    /// A person has marked its Kubernetes node for removal.
    Node,
    /// An autoscaler has marked its Kubernetes node for removal.
    Autoscaler,
    /// A user has asked for it.
    Requested,
}

impl MoveCause {
    /// Returns the value of the annotation.
    pub fn as_str(self) -> &'static str {
        match self {
            MoveCause::Class => "class",
            MoveCause::DefaultClass => "default-class",
            MoveCause::Size => "size",
            MoveCause::Node => "node",
            MoveCause::Autoscaler => "autoscaler",
            MoveCause::Requested => "requested",
        }
    }

    fn parse(text: &str) -> Option<Self> {
        let causes = [
            MoveCause::Class,
            MoveCause::DefaultClass,
            MoveCause::Size,
            MoveCause::Node,
            MoveCause::Autoscaler,
            MoveCause::Requested,
        ];
        causes.into_iter().find(|cause| cause.as_str() == text)
    }
}

/// What a claim says of its disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotedDisk {
    pub disk_id: String,
    /// None: empty when it was noted.
    pub member_id: Option<u64>,
}

/// What the process in a pod says of itself.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Process {
    #[default]
    NoPod,
    /// It did not answer; the reason in words.
    Silent(String),
    Answered(Identity),
}

impl Process {
    pub fn identity(&self) -> Option<&Identity> {
        match self {
            Process::Answered(identity) => Some(identity),
            Process::NoPod | Process::Silent(_) => None,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Identity {
    pub disk_id: String,
    /// None: an empty disk.
    pub membership: Option<Membership>,
    pub ready: bool,
    pub version: String,
    /// Why it takes no part in its cluster, and what to do, in its own words.
    pub refused: Option<String>,
    /// Why it cannot work although it takes part, and what to do, in its own words.
    pub impairment: Option<String>,
    /// It has lost its contact with a majority.
    pub is_isolated: bool,
    /// It was told to stay in the Service although it is isolated.
    pub is_last_resort: bool,
    /// The digest of those that it has loaded.
    pub certificates: Option<String>,
    /// It rises while the process copies, splits, restores or indexes data.
    pub work_counter: u64,
}

impl Identity {
    /// Holds a member of this cluster.
    pub fn belongs_to(&self, cluster_id: &str) -> bool {
        self.membership
            .as_ref()
            .is_some_and(|membership| membership.cluster_id == cluster_id)
    }

    /// Holds a member of another cluster.
    pub fn is_foreign_to(&self, cluster_id: &str) -> bool {
        self.membership.is_some() && !self.belongs_to(cluster_id)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Membership {
    pub cluster_id: String,
    pub member_id: u64,
}

/// What the database says of itself.
#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "a pass has one")]
pub enum Database {
    /// No member could be asked, because no process has joined.
    #[default]
    NotAsked,
    /// Members were asked and none answered; the reason in words.
    Silent(String),
    Answered(Catalogue),
}

impl Database {
    /// The catalogue, whether or not it is sure to be current.
    pub fn catalogue(&self) -> Option<&Catalogue> {
        match self {
            Database::Answered(catalogue) => Some(catalogue),
            Database::NotAsked | Database::Silent(_) => None,
        }
    }
}

/// The database's own view, from one member.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Catalogue {
    /// The slot that answered; steps go there.
    pub answered_by: u32,
    pub cluster_id: String,
    /// Answered by the meta leader behind a read barrier. Else it is a local copy, and no step may rest on it.
    pub linearizable: bool,
    pub leader_member_id: Option<u64>,
    /// Members that are not removed.
    pub members: Vec<Member>,
    /// Members that were; their ids and disks are never used again.
    pub removed: Vec<RemovedMember>,
    pub replication_factor: u32,
    /// The factor follows the number of members.
    pub is_factor_automatic: bool,
    /// The release and the format level allow the factor to change.
    pub can_scale: bool,
    /// The partitions that serve. During a doubling, some of them are halves already.
    pub partitions: u32,
    /// It is empty while the release or the format level allows no splits.
    pub growth: kotoba_proto::v1::GrowthStatus,
    pub under_replicated: u32,
    /// The under-replicated partitions that have lost nothing, and wait for the copies of a factor that was raised.
    pub being_copied: u32,
    pub leaderless: u32,
    pub quorum_critical: Vec<u32>,
    /// The members that vote together in a partition or in the meta group.
    pub voter_sets: BTreeSet<BTreeSet<u64>>,
    pub rebalance: Rebalance,
    /// None from a release without format levels.
    pub upgrade: Option<UpgradeSummary>,
    /// None where no backup was ever restored into it.
    pub restore: Option<RecoveryStatus>,
    /// None from a release without users.
    pub policy: Option<Policy>,
    /// The regions of the database's order, in that order.
    pub regions: Vec<Region>,
    /// The read replicas that are not removed. They are not among `members`, but removed ones are among `removed`.
    pub read_replicas: Vec<ReadReplica>,
    /// None while the release or the format level allows no change stream.
    pub changes: Option<kotoba_proto::v1::ChangeStatus>,
    /// None unless the database was restored as a follower.
    pub follow: Option<kotoba_proto::v1::FollowStatus>,
}

impl Catalogue {
    pub fn can_merge(&self) -> bool {
        self.growth.least_partition_count > 0
    }

    /// Returns the number of partitions at which the database stays if it is told to stop.
    pub fn settled_partitions(&self) -> u32 {
        if self.is_merging() {
            return self.growth.target_partition_count;
        }
        let begun = self.partitions + u32::from(!self.growth.splitting_partitions.is_empty());
        let mut count = self.growth.target_partition_count.max(begun).max(1);
        while count.is_multiple_of(2) && count / 2 >= begun.max(1) {
            count /= 2;
        }
        count
    }

    /// Returns the lowest number of partitions that the database can be told to have.
    pub fn least_partitions(&self) -> u32 {
        if self.can_merge() {
            self.growth.least_partition_count
        } else {
            self.settled_partitions()
        }
    }

    /// Returns whether the database has more partitions than it should.
    pub fn is_merging(&self) -> bool {
        self.can_merge() && self.growth.target_partition_count < self.partitions
    }

    /// Returns the number of partitions that splits have yet to add, or merges to remove.
    pub fn partitions_to_change(&self) -> u32 {
        if self.is_merging() {
            self.partitions - self.growth.target_partition_count
        } else {
            self.growth.target_partition_count.saturating_sub(self.partitions)
        }
    }

    /// Describes the progress of the splits or merges, unless the database has the partitions that it should.
    pub fn growth_message(&self) -> Option<String> {
        /// Each change of the message is a write to the API server.
        const PERCENT_STEP: u32 = 10;
        let serving = self.partitions;
        let target = self.growth.target_partition_count;
        let progress = if self.is_merging() {
            format!("{serving} partitions are being merged into {target}")
        } else {
            format!("partitions are being split: {serving} of {target} serve")
        };
        let percent = self.growth.copied_percent / PERCENT_STEP * PERCENT_STEP;
        (self.partitions_to_change() > 0).then(|| match self.growth.waiting_for.as_str() {
            "" if percent == 0 => progress,
            "" => format!("{progress}; the present step has copied {percent} %"),
            reason => format!("{progress}; {reason}"),
        })
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Region {
    pub name: String,
    /// None of its voting members is heard from.
    pub is_lost: bool,
    pub can_be_lost: bool,
    /// The leader of the meta group is there.
    pub is_home: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ReadReplica {
    pub member: Member,
    pub peer_address: String,
    pub partitions_in_sync: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Policy {
    pub anonymous: Role,
    /// Else the role is that of the leader's settings.
    pub is_anonymous_set: bool,
    pub client_tls: ClientTlsMode,
    pub members_require_tls: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredUser {
    pub role: Role,
    /// Empty where the operator has not made it.
    pub source: String,
}

impl Catalogue {
    pub fn member(&self, member_id: u64) -> Option<&Member> {
        self.members.iter().find(|member| member.id == member_id)
    }

    pub fn was_removed(&self, member_id: u64) -> bool {
        self.removed.iter().any(|member| member.id == member_id)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemovedMember {
    pub id: u64,
    pub disk_id: String,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Member {
    pub id: u64,
    pub name: String,
    pub disk_id: String,
    pub state: MemberState,
    pub health: Health,
    pub zone: String,
    /// The Kubernetes node that the database was last told of.
    pub host: String,
    pub replicas: u32,
    pub leaders: u32,
    /// It drains and nothing is left on it, proved by the leader.
    pub drained: bool,
    /// Why its way out is not at its end; empty if it is not on it.
    pub waiting_for: String,
    /// Takes no more data.
    pub disk_full: bool,
    /// What its replicas take on its disk, and what more they may take; 0 where that is not known.
    pub data_bytes: u64,
    pub room_bytes: u64,
}

impl Member {
    /// Returns the part of its zone that names its region.
    pub fn region(&self) -> Option<&str> {
        Some(self.zone.split_once('/')?.0)
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Rebalance {
    pub balanced: bool,
    pub moves_open: u32,
    pub moves_planned: u32,
    pub moves_finished: u64,
    /// Why a move waits; empty if none does.
    pub waiting_for: String,
}
