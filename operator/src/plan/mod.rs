//! What to do next: pure, and the only place where it is decided. A plan is data with no choices left in it.
//!
//! It is made from observation alone, never from what an earlier plan wanted, so an edit at any moment simply gives
//! another plan. It holds at most one step that changes the database, and says why it waits.

mod access;
mod address;
mod budget;
mod certificates;
mod changes;
mod closing;
mod departure;
mod drift;
mod founding;
mod growth;
mod issuers;
mod last_resort;
mod locations;
mod marks;
mod migration;
mod moves;
mod occupant;
mod origin;
mod places;
mod read_replicas;
mod recovery;
mod regions;
mod replacement;
mod roll;
mod scale;
mod sizes;
mod storage;
mod volumes;
mod wait;

use std::collections::BTreeSet;
use std::time::Duration;

use kotoba_proto::v1::SetLocationRequest;

pub use access::{
    AccessChange, AccessPlan, GENERATED, NewPassword, Password, SECRET_AWAITED_FOR, is_usable_password,
    password_problem,
};
pub use address::SECURE_SCHEME;
pub use budget::Budget;
pub use certificates::{CertificateStep, hosts, is_due, retired_authorities, users_certificate};
pub use changes::{ChangePlan, FollowJob};
pub use drift::{Drift, drift};
pub use issuers::{IssuerPlan, listed_issuer};
pub use last_resort::LastResort;
pub use migration::{MigrationStep, is_migrating, migration_state};
pub use occupant::{Occupant, occupant};
pub use places::{Places, seen_in};
pub use read_replicas::{ReadReplicaChange, ReadReplicaPlan};
pub use recovery::{RestoreJob, recovery_status};
pub use scale::{applied_scale, wanted_scale};
pub use sizes::{needs_room, size_reached_at};
pub use storage::MoveMark;
pub use volumes::{ClaimGrowth, to_be_moved};
pub use wait::{Predicate, Wait};

use crate::crd::{MemberState, MemberTls};
use crate::names::PAUSED_ANNOTATION;
use crate::observe::{Catalogue, Claim, NotedDisk, Observed};
use crate::recipe::Compute;
use crate::validate::ValidatedCluster;

/// After a step its effect is looked for at once, so that ten members join in seconds and not in minutes.
const RECHECK_AFTER_STEP: Duration = Duration::from_secs(1);
/// While something moves. The database is asked; nothing tells the operator of a finished move.
const RECHECK_WHILE_MOVING: Duration = Duration::from_secs(5);
/// At rest. Bounds how old the status can be; watches bring what Kubernetes knows sooner.
pub const RECHECK_AT_REST: Duration = Duration::from_secs(30);

/// The next pass, spelled out.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    /// Pods with a disk that there shall be.
    ///
    /// Invariant: never below what a member needs that is known and not removed; and, while the database does not
    /// answer with a majority behind it, never below what the StatefulSet has, unless there is no database yet.
    pub slots: u32,
    /// Replicas of the StatefulSet: as many as slots, or none while the cluster is suspended or its disks are in the way of a backup.
    pub replicas: u32,
    pub budget: Budget,
    /// The scheduler does not count the pods of these slots when it spreads a new pod.
    pub uncounted_slots: Vec<u32>,
    pub move_marks: Vec<MoveMark>,
    /// Claims on which their disk is to be noted.
    pub marks: Vec<ClaimMark>,
    /// The names of the claims that are to get `spec.commonMetadata`.
    pub unlabelled_claims: Vec<String>,
    /// The pods that are to keep Karpenter from removing their Kubernetes nodes.
    pub unprotected_pods: Vec<PodStep>,
    /// The pods that are to start on their marked Kubernetes nodes again.
    pub returning_pods: Vec<PodStep>,
    /// Claims that are to ask for more.
    pub growth: Vec<ClaimGrowth>,
    /// Claims have an owner, or would come to have one: it is taken off, whatever else is left as it is.
    pub disown_claims: bool,
    /// The Kubernetes objects are left as they are, for example because some of them have another owner.
    pub hold_objects: bool,
    /// The services for clients have no endpoints.
    pub is_closed: bool,
    pub last_resorts: Vec<LastResort>,
    pub locations: Vec<SetLocationRequest>,
    pub restore_job: RestoreJob,
    pub migration: MigrationStep,
    pub certificates: CertificateStep,
    pub member_tls: MemberTls,
    pub access: AccessPlan,
    pub issuers: IssuerPlan,
    pub read_replicas: ReadReplicaPlan,
    pub changes: ChangePlan,
    /// The scheme of the addresses that drivers are given.
    pub bolt_scheme: &'static str,
    pub activity: Activity,
    pub step: Option<Step>,
    pub waits: Option<Wait>,
    /// The cluster id that is proved now and shall be written for good.
    pub latch: Option<String>,
    pub recheck_after: Duration,
}

/// What the operator is busy with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    AtRest,
    Bootstrapping,
    ScalingOut,
    Rebalancing,
    ScalingIn,
    Replacing,
    Rolling,
    ResizingVolumes,
}

/// The one thing of a pass that is dangerous: it changes the database, or deletes an object.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    Bootstrap(BootstrapStep),
    Join(JoinStep),
    /// Through the member in this slot.
    Rebalance {
        through: u32,
    },
    /// The replication factor changes.
    Scale(ScaleStep),
    OrderRegions(OrderStep),
    /// Everything is moved off a member.
    Drain(MemberStep),
    /// The member stays.
    CancelDrain(MemberStep),
    /// A member on which nothing is left, by proof, leaves for ever.
    Remove(MemberStep),
    DeleteClaim(ClaimStep),
    DeletePod(PodStep),
    /// It is given other CPU and memory where it runs.
    ResizePod(ResizeStep),
    /// Deleted around its pods, to be made anew with another claim template.
    RecreateStatefulSet(SetStep),
}

/// A new replication factor or number of partitions, which is set through the member in the slot `through`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScaleStep {
    pub through: u32,
    /// A number that is none stays as it is.
    pub factor: Option<Number>,
    pub partitions: Option<Number>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Number {
    /// The database chooses it as the cluster grows.
    Automatic,
    Fixed(u32),
}

/// The order of regions, which is set through the member in the slot `through`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderStep {
    pub through: u32,
    pub order: Vec<String>,
}

/// About one member, through the member in the slot `through`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberStep {
    pub through: u32,
    pub slot: u32,
    pub member_id: u64,
    /// True if `spec.replicas` is below the number of copies. Only that consents to a drain that lowers it.
    pub may_lower_copies: bool,
}

/// A claim as it was seen; one that has changed since is not deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimStep {
    pub slot: u32,
    pub uid: String,
    pub version: String,
    /// The member whose lost disk this is. Its replacement begins with this step.
    pub replaces: Option<u64>,
}

impl ClaimStep {
    fn of(slot: u32, claim: &Claim) -> Self {
        ClaimStep {
            slot,
            uid: claim.uid.clone(),
            version: claim.version.clone(),
            replaces: None,
        }
    }
}

/// A pod as it was seen; another one of the same name is not deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodStep {
    pub slot: u32,
    pub uid: String,
}

/// A pod as it was seen, and what it is to be given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResizeStep {
    pub slot: u32,
    pub uid: String,
    pub compute: Compute,
}

/// A StatefulSet as it was seen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetStep {
    pub uid: String,
}

/// What is to be noted on a claim.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimMark {
    pub slot: u32,
    pub uid: String,
    pub version: String,
    pub disk: NotedDisk,
    /// The note of a finished `spec.bootstrap`, if the claim lacks it.
    pub bootstrapped: Option<String>,
    /// The note of a closed founding, if the claim lacks it.
    pub founded_closed: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct BootstrapStep {
    pub cluster_id: String,
    pub seed_slot: u32,
    pub seed_pod_uid: String,
    pub seed_disk_id: String,
    /// The record of this very attempt is in the status already.
    pub recorded: bool,
    pub members: Vec<Candidate>,
    pub replication_factor: u32,
    pub partition_count: u32,
}

#[derive(Clone, Debug, PartialEq)]
pub struct JoinStep {
    /// The slot of the member that is asked to take it in.
    pub through: u32,
    pub slot: u32,
    /// The member that has lost its disk, and whose slot this is.
    pub replaces: Option<u64>,
    pub candidate: Candidate,
}

/// A process with an empty disk, as the database is told of it.
#[derive(Clone, Debug, PartialEq)]
pub struct Candidate {
    pub name: String,
    pub peer_address: String,
    pub client_address: String,
    pub zone: String,
    pub disk_id: String,
    pub version: String,
}

/// What one of the two phases of a cluster's life wants.
struct Next {
    activity: Activity,
    step: Option<Step>,
    waits: Option<Wait>,
    latch: Option<String>,
}

impl Next {
    fn step(activity: Activity, step: Step) -> Self {
        Next {
            activity,
            step: Some(step),
            waits: None,
            latch: None,
        }
    }

    fn wait(activity: Activity, predicate: Predicate, message: String) -> Self {
        Next {
            activity,
            step: None,
            waits: Some(Wait { predicate, message }),
            latch: None,
        }
    }

    fn is_rest(&self) -> bool {
        self.activity == Activity::AtRest && self.step.is_none() && self.waits.is_none() && self.latch.is_none()
    }

    fn rest() -> Self {
        Next {
            activity: Activity::AtRest,
            step: None,
            waits: None,
            latch: None,
        }
    }
}

/// Returns the cluster with everything that does not follow from its spec alone. This precedes the plan.
pub fn settle(spec: &ValidatedCluster, observed: &Observed) -> ValidatedCluster {
    let mut cluster = sizes::settle(spec, observed);
    if closing::is_closed_by_default(spec, observed) {
        cluster.security.close_by_default(&spec.name);
    }
    cluster
}

/// Decides the next pass.
pub fn plan(cluster: &ValidatedCluster, observed: &Observed) -> Plan {
    let auto_scale = wanted_scale(cluster, observed).auto_scale;
    let may_add_spare = auto_scale == cluster.auto_scale || auto_scale == applied_scale(cluster, observed).auto_scale;
    let moving = moves::current(cluster, observed).filter(|_| may_add_spare);
    let with_spare = &ValidatedCluster {
        replicas: cluster.replicas + u32::from(moving.is_some()),
        auto_scale,
        ..cluster.clone()
    };
    let slots = slots(with_spare, observed);
    let growth = volumes::growth(cluster, observed, slots);
    let mut next = next(with_spare, observed, slots, moving);
    // The spare member of a move does not count here.
    if let (Some(Step::Drain(step)), Some(catalogue)) = (&mut next.step, observed.database.catalogue()) {
        step.may_lower_copies = cluster.replicas < catalogue.replication_factor;
    }
    if next.is_rest() && !growth.is_empty() {
        next.activity = Activity::ResizingVolumes;
    }
    if matches!(next.activity, Activity::ScalingOut | Activity::ScalingIn) && !to_be_moved(cluster, observed).is_empty()
    {
        next.activity = Activity::Replacing;
    }
    let (certificates, access) = (
        certificates::next(cluster, observed, slots),
        access::plan(cluster, observed),
    );
    // Pods that serve are neither stopped nor hidden from their clients while a person decides about their disks.
    let serves_undecided = recovery::disks_in_the_way(cluster, observed).is_some() && serves_already(cluster, observed);
    let hold_objects = cluster.paused || !observed.taken_names.is_empty() || serves_undecided;
    let for_security = match &certificates {
        _ if hold_objects || cluster.suspend => RECHECK_AT_REST,
        _ if !access.changes.is_empty() || !access.new_passwords.is_empty() => RECHECK_AFTER_STEP,
        CertificateStep::None if !access.is_pending => RECHECK_AT_REST,
        CertificateStep::Impossible(..) => RECHECK_AT_REST,
        _ => RECHECK_WHILE_MOVING,
    };
    let is_closed = recovery::is_closed(cluster, observed) || is_migrating(cluster, observed);
    let read_replicas = read_replicas::plan(cluster, observed, hold_objects, is_closed);
    let is_waiting = read_replicas.applies_objects && !cluster.suspend && read_replicas::is_waiting(cluster, observed);
    let changes = changes::plan(cluster, observed, hold_objects, is_closed);
    let issuers = issuers::plan(cluster, observed, hold_objects || is_closed);
    let for_the_rest = match is_waiting
        || !read_replicas.changes.is_empty()
        || changes.is_waiting
        || issuers.is_waiting
        || budget::is_closed(observed)
        || observed.identities().any(|(_, identity)| identity.impairment.is_some())
    {
        true => RECHECK_WHILE_MOVING,
        false => RECHECK_AT_REST,
    };
    Plan {
        slots,
        read_replicas,
        changes,
        member_tls: certificates::member_tls(observed, &certificates),
        certificates,
        access,
        issuers,
        bolt_scheme: address::bolt_scheme(cluster, observed),
        budget: budget::of(cluster, observed, slots, next.step.as_ref()),
        uncounted_slots: moves::uncounted_slots(cluster, moving, slots),
        move_marks: volumes::move_marks(cluster, observed),
        marks: marks::missing(cluster, observed),
        unlabelled_claims: volumes::unlabelled_claims(cluster, observed),
        unprotected_pods: volumes::unprotected_pods(observed),
        returning_pods: volumes::returning_pods(cluster, observed),
        locations: if hold_objects {
            Vec::new()
        } else {
            locations::changes(cluster, observed)
        },
        growth,
        disown_claims: observed.has_owned_claims(),
        replicas: replicas(cluster, observed, slots),
        is_closed,
        last_resorts: last_resort::changes(observed),
        restore_job: recovery::job(cluster, observed),
        migration: migration::step(cluster, observed),
        hold_objects,
        recheck_after: recheck_after(&next, observed, slots)
            .min(for_security)
            .min(for_the_rest),
        activity: next.activity,
        step: next.step,
        waits: next.waits,
        latch: next.latch,
    }
}

/// Returns whether pods run that are older than the resource.
fn serves_already(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    let mut pods = observed.slots.values().filter_map(|slot| slot.pod.as_ref());
    !cluster.suspend && pods.any(|pod| !pod.deleting && pod.created.is_some() && pod.created < cluster.created)
}

fn replicas(cluster: &ValidatedCluster, observed: &Observed, slots: u32) -> u32 {
    if cluster.suspend || recovery::disks_in_the_way(cluster, observed).is_some() {
        return 0;
    }
    volumes::outdated_set(cluster, observed).map_or(slots, |set| slots.min(set.replicas))
}

fn next(cluster: &ValidatedCluster, observed: &Observed, slots: u32, moving: Option<moves::Move<'_>>) -> Next {
    if !observed.taken_names.is_empty() {
        let message = format!(
            "{} exists and belongs to something else: remove it, or make the cluster under another name",
            observed.taken_names.join(", ")
        );
        return Next::wait(Activity::AtRest, Predicate::NameTaken, message);
    }
    if cluster.paused {
        let message = format!("nothing is changed while the annotation {PAUSED_ANNOTATION} is true");
        return Next::wait(Activity::AtRest, Predicate::Paused, message);
    }
    if cluster.suspend {
        let message = "the pods are stopped and their disks kept; to start them, set spec.suspend to false and \
                       spec.replicas above 0"
            .to_owned();
        return Next::wait(Activity::AtRest, Predicate::Suspended, message);
    }
    let urgent = recovery::disks_in_the_way(cluster, observed)
        .or_else(|| volumes::prepare(cluster, observed, slots))
        .or_else(|| roll::broken(cluster, observed, slots));
    if let Some(next) = urgent {
        return next;
    }
    match &observed.recorded.cluster_id {
        None => founding::next(cluster, observed, slots),
        Some(cluster_id) => match growth::next(cluster, observed, cluster_id, slots, moving) {
            next if next.is_rest() => migration::next(cluster, observed)
                .or_else(|| recovery::next(cluster, observed))
                .or_else(|| {
                    let message = cluster.refused_shrink.clone()?;
                    Some(Next::wait(Activity::AtRest, Predicate::ShrinkRefused, message))
                })
                .unwrap_or(next),
            next => next,
        },
    }
}

/// As many as are wanted, but never fewer than members need. Without the database's word, no fewer than there are.
fn slots(cluster: &ValidatedCluster, observed: &Observed) -> u32 {
    let existing = observed.stateful_set.as_ref().map_or(0, |set| set.replicas);
    let known = known_slots(cluster, observed)
        .into_iter()
        .max()
        .map_or(0, |slot| slot + 1);
    let needed = cluster.replicas.max(known).max(founding::kept_slots(observed));
    match sure_catalogue(cluster, observed) {
        Some(catalogue) => needed.max(held(observed, catalogue)),
        None if founding::has_not_begun(observed) => needed,
        None => needed.max(existing),
    }
}

/// Disks of more than one cluster are there, or copies: whose they are is for a person to say first.
fn has_foreign_disks(observed: &Observed) -> bool {
    let on_disks = observed.clusters_on_disks();
    let is_mixed = match &observed.recorded.cluster_id {
        Some(cluster_id) => on_disks.keys().any(|found| *found != cluster_id.as_str()),
        None => on_disks.len() > 1,
    };
    is_mixed || observed.identities().any(|(_, identity)| identity.refused.is_some())
}

/// The catalogue, if something may be taken away on its word.
fn sure_catalogue<'a>(cluster: &ValidatedCluster, observed: &'a Observed) -> Option<&'a Catalogue> {
    let cluster_id = observed.recorded.cluster_id.as_ref()?;
    let sound = growth::identity_conflict(cluster, observed, cluster_id).is_none();
    observed
        .database
        .catalogue()
        .filter(|catalogue| catalogue.linearizable && sound)
}

/// Slots up to the last one whose disk says it is a member that was not removed, listed or not.
fn held(observed: &Observed, catalogue: &Catalogue) -> u32 {
    let holds = |identity: &crate::observe::Identity| {
        let membership = identity.membership.as_ref();
        membership.is_some_and(|membership| !catalogue.was_removed(membership.member_id))
    };
    let held = observed.identities().filter(|(_, identity)| holds(identity));
    held.map(|(slot, _)| slot + 1).max().unwrap_or(0)
}

/// Slots in which a member is known, by the database or, while it is silent, by the last status.
fn known_slots(cluster: &ValidatedCluster, observed: &Observed) -> BTreeSet<u32> {
    match observed.database.catalogue() {
        Some(catalogue) => {
            let places = Places::of(&cluster.name, observed, catalogue);
            (0..places.slots())
                .filter(|slot| !places.at(*slot).is_empty())
                .collect()
        }
        None => {
            let recorded = observed.recorded.members.iter();
            recorded
                .filter(|member| member.member_id.is_some() && member.state != MemberState::Removed)
                .filter_map(|member| cluster.name.slot_of(&member.slot))
                .collect()
        }
    }
}

fn recheck_after(next: &Next, observed: &Observed, slots: u32) -> Duration {
    if next.step.is_some() || next.latch.is_some() {
        return RECHECK_AFTER_STEP;
    }
    let waits_for = next.waits.as_ref().map(|wait| wait.predicate);
    if let Some(Predicate::Paused | Predicate::Suspended) = waits_for {
        return RECHECK_AT_REST;
    }
    let all_ready = (0..slots).all(|slot| observed.pod(slot).is_some_and(|pod| pod.ready));
    let moving = observed
        .database
        .catalogue()
        .is_none_or(|catalogue| catalogue.rebalance.moves_open > 0);
    let needs_person = next.waits.as_ref().is_some_and(|wait| wait.predicate.needs_person());
    match next.activity {
        _ if needs_person && all_ready && !moving => RECHECK_AT_REST,
        Activity::AtRest if all_ready && !moving => RECHECK_AT_REST,
        Activity::AtRest
        | Activity::Bootstrapping
        | Activity::ScalingOut
        | Activity::Rebalancing
        | Activity::ScalingIn
        | Activity::Replacing
        | Activity::Rolling
        | Activity::ResizingVolumes => RECHECK_WHILE_MOVING,
    }
}

/// The process in a slot as the database is told of it; none while it is not known where its pod runs.
fn candidate(cluster: &ValidatedCluster, observed: &Observed, slot: u32) -> Option<Candidate> {
    let identity = observed.process(slot).identity()?;
    Some(Candidate {
        name: cluster.name.pod(slot),
        peer_address: cluster.name.peer_address(slot),
        client_address: cluster.name.client_address(slot),
        zone: observed.pod(slot)?.zone.clone()?,
        disk_id: identity.disk_id.clone(),
        version: identity.version.clone(),
    })
}
