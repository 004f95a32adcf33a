//! What each rule and each condition means for a person. Every variant has a text, or this does not compile.

use kotoba_operator::crd::{ConditionStatus, ConditionType};
use kotoba_operator::plan::Predicate;

pub(super) const OPERATOR: &str = "check that an operator is running for this namespace, with `helm test` of its \
    release or `kubectl get pods -A -l app.kubernetes.io/name=kotoba-operator`; `kubectl kotoba --help` says how to \
    install one";
pub(super) const OPERATOR_LOG: &str =
    "an operator is running, so try again in a few seconds; if this persists, read the operator's log";
pub(super) const STEP_FAILED: &str = "if the error persists, read the log of the pod that the message names";
pub(super) const REFUSED: &str =
    "fix what the message names (the spec, a quota, a policy or a webhook); the operator retries automatically";
pub(super) const NO_LEADER: &str = "bring back the pods that are not ready (see `kubectl kotoba members`); a \
    partition elects a leader automatically once a majority of its members is up";
pub(super) const STALLED: &str = "check what it is waiting for (above), and read the log of the pod that leads the \
    meta group (see `kubectl kotoba status`)";
pub(super) const WAIT: &str = "";
pub(super) const LOOK_AT_PODS: &str =
    "`kubectl kotoba members` shows which pods are affected; `kubectl describe pod` shows why a pod is not running";

const LOOK_AT_BACKUPS: &str = "`kubectl get kotobabackupschedules,kotobabackups,jobs` shows the runs";

/// Why something waits.
pub(super) struct OnPredicate {
    /// Goes on from "it waits, because".
    pub because: &'static str,
    /// Empty: it passes by itself.
    pub to_do: &'static str,
}

pub(super) fn on_predicate(predicate: Predicate) -> OnPredicate {
    let (because, to_do) = match predicate {
        Predicate::NameTaken => (
            "objects that it needs exist and belong to something else",
            "remove those objects, or create the cluster under another name",
        ),
        Predicate::PodsStarting => ("pods are starting", LOOK_AT_PODS),
        Predicate::ForeignData => (
            "its disks hold data of two clusters",
            "for each disk whose data is not wanted, annotate the PersistentVolumeClaim with \
             kotoba.dev/deletion-allowed=true, delete it, and then delete its pod; the cluster then uses the data \
             on the other disks",
        ),
        Predicate::ClusterIdMismatch => (
            "the database that answers is not the one that was initialized for this resource",
            "change nothing until you know where its disks came from: compare status.clusterId with `kubectl exec \
             POD -- /kotoba who-am-i 127.0.0.1:7600` for each pod, then do what the message says",
        ),
        Predicate::DuplicateMemberId => (
            "two disks claim to be the same member",
            "one of them is a copy: keep the original; annotate the PersistentVolumeClaim of the copy with \
             kotoba.dev/deletion-allowed=true, delete it, and then delete its pod",
        ),
        Predicate::CopiedDisk => (
            "a disk is a copy of another, and its process refuses to use it",
            "do what the process says in the message; to give the pod an empty disk instead, annotate the \
             PersistentVolumeClaim with kotoba.dev/deletion-allowed=true, delete it, and then delete the pod",
        ),
        Predicate::DatabaseSilent => ("no member answers", LOOK_AT_PODS),
        Predicate::NoQuorum => (
            "a majority of the voting members is not available",
            "bring back the pods that are not ready; nothing is lost as long as their disks exist. If the disks \
             of a majority are permanently lost, `kubectl kotoba rescue` with the cluster's name saves the graph from the \
             remaining ones (docs/lost-cluster.md)",
        ),
        Predicate::MemberJoining => ("a member is joining, and members join one at a time", WAIT),
        Predicate::MembersDown => (
            "members are down, and continuing without them could lose a majority",
            LOOK_AT_PODS,
        ),
        Predicate::MovesOpen => ("partitions are being moved", WAIT),
        Predicate::LostVolume => (
            "a member's disk is gone",
            "if the old disk can be recovered, delete the pod and give the slot that disk; if not, annotate the \
             cluster with kotoba.dev/replace-member set to the id of the lost member, and a new member takes its \
             place",
        ),
        Predicate::Draining => ("partitions are being moved off a member that is leaving", WAIT),
        Predicate::DrainedByHand => (
            "a member that spec.replicas still requires is being drained by hand",
            "keep the member with `kubectl kotoba cancel`, or lower spec.replicas",
        ),
        Predicate::PodsStopping => ("pods are stopping", WAIT),
        Predicate::ReplacementUnsafe => ("a lost member is not replaced while others do not answer", LOOK_AT_PODS),
        Predicate::PodNotReady => ("another pod is not ready", LOOK_AT_PODS),
        Predicate::NotInSync => ("a partition lacks a leader or a copy", WAIT),
        Predicate::MinReadySeconds => ("the last pod has not been ready for long enough", WAIT),
        Predicate::ResizePending => (
            "a pod's CPU or memory was changed, and its Kubernetes node has not applied the change yet",
            "if this persists, make room on that node, set spec.resources back, or delete the pod so that it can \
             move to another node",
        ),
        Predicate::Paused => ("it is paused", "remove the annotation kotoba.dev/paused"),
        Predicate::Suspended => ("it is suspended", "set spec.suspend to false and spec.replicas above 0"),
        Predicate::RemovedDisk => (
            "a slot has the disk of a removed member",
            "annotate the PersistentVolumeClaim with kotoba.dev/deletion-allowed=true, delete it, and then delete \
             its pod",
        ),
        Predicate::ScaleInRefused => (
            "spec.replicas was lowered, and the cluster cannot shrink to that size now",
            "set spec.replicas back, or fix what the message names",
        ),
        Predicate::MoveRefused => (
            "the data of a member does not fit a new volume",
            "raise spec.storage.size",
        ),
        Predicate::ShrinkRefused => (
            "the smaller volumes that the spec asks for would be more than half full",
            "raise spec.storage.size, or set spec.storage.forceShrink to true",
        ),
        Predicate::MigrationRefused => (
            "the Neo4j needs a password, and its copy would be open to every client",
            "set spec.access to {} to require a login, or set spec.access.anonymous to Admin to open the graph",
        ),
        Predicate::RegionsRefused => (
            "the spec names regions, and the database cannot have them before its upgrade is finished",
            "upgrade the database and run `kotoba upgrade finish`",
        ),
        Predicate::Splitting => ("partitions are being split", WAIT),
        Predicate::Merging => ("partitions are being merged", WAIT),
        Predicate::PartitionsRefused => (
            "the partitions cannot be split as the spec asks",
            "correct spec.partitions, or give the disks more room",
        ),
        Predicate::CopiesRefused => (
            "the number of copies or of partitions was edited, and the database cannot change it before its upgrade is finished",
            "upgrade the database and run `kotoba upgrade finish`, or take the edit back",
        ),
        Predicate::DisksNotEmpty => (
            "it is set to start from a backup or a Neo4j, but its disks already hold data",
            "choose either that source or the existing data, as the message says",
        ),
        Predicate::Restoring => ("its backup is being restored", WAIT),
        Predicate::Migrating => ("a job is copying the graph of a Neo4j", WAIT),
        Predicate::MigrationFailed => (
            "the copy of the Neo4j has failed",
            "fix what the message names; the job starts again after an edit of the spec, or after you delete it",
        ),
        Predicate::RestoreFailed => (
            "its backup was not restored",
            "do what the message says; data that is already restored is not loaded again",
        ),
    };
    OnPredicate { because, to_do }
}

/// A question that a condition answers.
pub(super) struct OnCondition {
    /// Goes on from "it is".
    pub question: &'static str,
    /// The answer that one wants to hear.
    pub good: ConditionStatus,
    pub to_do: &'static str,
}

pub(super) fn on_condition(type_: ConditionType) -> OnCondition {
    let (question, good, to_do) = match type_ {
        ConditionType::Ready => ("ready", ConditionStatus::True, WAIT),
        ConditionType::Available => ("fully available to clients", ConditionStatus::True, NO_LEADER),
        ConditionType::Progressing => ("changing", ConditionStatus::False, WAIT),
        ConditionType::Degraded => ("degraded", ConditionStatus::False, LOOK_AT_PODS),
        ConditionType::Initialized => ("founded", ConditionStatus::True, WAIT),
        ConditionType::Balanced => ("balanced", ConditionStatus::True, WAIT),
        ConditionType::QuorumAtRisk => (
            "one loss from losing a majority",
            ConditionStatus::False,
            "do not delete a pod or drain a Kubernetes node until the members that are down are back",
        ),
        ConditionType::MembersUpToDate => ("running the current spec in all pods", ConditionStatus::True, WAIT),
        ConditionType::VolumesHealthy => (
            "running on healthy disks",
            ConditionStatus::True,
            "`kubectl describe pvc` says why a disk is not bound or does not grow",
        ),
        ConditionType::ClusterIdConsistent => (
            "one database on all its disks",
            ConditionStatus::True,
            "change nothing until you know where the other cluster's disk came from",
        ),
        ConditionType::Stalled => ("stuck", ConditionStatus::False, WAIT),
        ConditionType::Exposed => ("reachable from outside Kubernetes", ConditionStatus::False, WAIT),
        ConditionType::BackupFresh => ("backed up recently", ConditionStatus::True, LOOK_AT_BACKUPS),
        ConditionType::Restorable => ("proven to be restorable", ConditionStatus::True, LOOK_AT_BACKUPS),
        ConditionType::TlsReady => ("encrypted as it should be", ConditionStatus::True, ""),
        ConditionType::AccessControlled => (
            "restricted to clients that log in",
            ConditionStatus::True,
            "`kubectl explain kotobacluster.spec.access` says how users are named",
        ),
        ConditionType::DeletionProtected => ("protected from deletion", ConditionStatus::True, ""),
        ConditionType::SurvivesRegionLoss => (
            "able to lose a region",
            ConditionStatus::True,
            "`kotoba region list` shows the members and leaders of each region",
        ),
        ConditionType::ReadReplicasReady => ("served by all its read replicas", ConditionStatus::True, ""),
        ConditionType::ChangesRecorded => ("recording its changes", ConditionStatus::True, ""),
        ConditionType::Following => ("following its source", ConditionStatus::True, ""),
        ConditionType::Writable => ("taking writes", ConditionStatus::True, ""),
        ConditionType::SurvivesZoneLoss => ("able to lose a zone", ConditionStatus::True, ""),
        ConditionType::TokensAccepted => ("accepting tokens as logins", ConditionStatus::True, ""),
        ConditionType::ReplicasFollowed => ("sized as its autoscaler asks", ConditionStatus::True, ""),
        ConditionType::Archiving => ("archiving its changes", ConditionStatus::True, ""),
    };
    OnCondition { question, good, to_do }
}
