//! Why a plan waits: a rule with a name, and a sentence for the person who reads the status.

/// The rule that holds an operation back, and what it means here.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wait {
    pub predicate: Predicate,
    pub message: String,
}

/// The rules. Their names are part of the API: they stand in `status.operation.blockedBy.predicate`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Predicate {
    NameTaken,
    PodsStarting,
    ForeignData,
    ClusterIdMismatch,
    DuplicateMemberId,
    /// A process does not use its disk, because that is a copy.
    CopiedDisk,
    DatabaseSilent,
    NoQuorum,
    MemberJoining,
    MembersDown,
    MovesOpen,
    Splitting,
    Merging,
    /// The number of partitions cannot be reached, or the disks have no room to split or merge them.
    PartitionsRefused,
    LostVolume,
    /// Partitions are moved off a member that leaves.
    Draining,
    /// A member in a wanted slot is drained, and not by the operator.
    DrainedByHand,
    PodsStopping,
    /// A lost member is not replaced while others do not answer.
    ReplacementUnsafe,
    /// A pod is not made anew while another is not ready.
    PodNotReady,
    /// Nor while a partition lacks a leader or a copy.
    NotInSync,
    MinReadySeconds,
    /// A pod was given other CPU and memory, and Kubernetes has yet to do it.
    ResizePending,
    Paused,
    Suspended,
    /// A slot has the disk of a removed member.
    RemovedDisk,
    ScaleInRefused,
    /// The data of a member does not fit a new volume.
    MoveRefused,
    /// Smaller volumes would be more than half full.
    ShrinkRefused,
    /// The release of the database cannot change the replication factor.
    CopiesRefused,
    /// The database cannot have regions yet.
    RegionsRefused,
    /// A backup is to be restored, and the disks hold data.
    DisksNotEmpty,
    Restoring,
    RestoreFailed,
    /// A job copies a Neo4j.
    Migrating,
    MigrationFailed,
    /// The copy of a Neo4j that needs a password would be open to every client.
    MigrationRefused,
}

impl Predicate {
    /// All of them, so that a name leads to the rule.
    pub const ALL: [Predicate; 37] = [
        Predicate::NameTaken,
        Predicate::PodsStarting,
        Predicate::ForeignData,
        Predicate::ClusterIdMismatch,
        Predicate::DuplicateMemberId,
        Predicate::CopiedDisk,
        Predicate::DatabaseSilent,
        Predicate::NoQuorum,
        Predicate::MemberJoining,
        Predicate::MembersDown,
        Predicate::MovesOpen,
        Predicate::Splitting,
        Predicate::Merging,
        Predicate::PartitionsRefused,
        Predicate::LostVolume,
        Predicate::Draining,
        Predicate::DrainedByHand,
        Predicate::PodsStopping,
        Predicate::ReplacementUnsafe,
        Predicate::PodNotReady,
        Predicate::NotInSync,
        Predicate::MinReadySeconds,
        Predicate::ResizePending,
        Predicate::Paused,
        Predicate::Suspended,
        Predicate::RemovedDisk,
        Predicate::ScaleInRefused,
        Predicate::MoveRefused,
        Predicate::CopiesRefused,
        Predicate::RegionsRefused,
        Predicate::DisksNotEmpty,
        Predicate::Restoring,
        Predicate::RestoreFailed,
        Predicate::Migrating,
        Predicate::MigrationFailed,
        Predicate::MigrationRefused,
        Predicate::ShrinkRefused,
    ];

    pub fn as_str(self) -> &'static str {
        match self {
            Predicate::NameTaken => "NameTaken",
            Predicate::PodsStarting => "PodsStarting",
            Predicate::ForeignData => "ForeignData",
            Predicate::ClusterIdMismatch => "ClusterIdMismatch",
            Predicate::DuplicateMemberId => "DuplicateMemberId",
            Predicate::CopiedDisk => "CopiedDisk",
            Predicate::DatabaseSilent => "DatabaseSilent",
            Predicate::NoQuorum => "NoQuorum",
            Predicate::MemberJoining => "MemberJoining",
            Predicate::MembersDown => "MembersDown",
            Predicate::MovesOpen => "MovesOpen",
            Predicate::Splitting => "Splitting",
            Predicate::Merging => "Merging",
            Predicate::PartitionsRefused => "PartitionsRefused",
            Predicate::LostVolume => "LostVolume",
            Predicate::Draining => "Draining",
            Predicate::DrainedByHand => "DrainedByHand",
            Predicate::PodsStopping => "PodsStopping",
            Predicate::RemovedDisk => "RemovedDisk",
            Predicate::ReplacementUnsafe => "ReplacementUnsafe",
            Predicate::PodNotReady => "PodNotReady",
            Predicate::NotInSync => "NotInSync",
            Predicate::MinReadySeconds => "MinReadySeconds",
            Predicate::ResizePending => "ResizePending",
            Predicate::Paused => "Paused",
            Predicate::Suspended => "Suspended",
            Predicate::ScaleInRefused => "ScaleInRefused",
            Predicate::MoveRefused => "MoveRefused",
            Predicate::CopiesRefused => "CopiesRefused",
            Predicate::RegionsRefused => "RegionsRefused",
            Predicate::DisksNotEmpty => "DisksNotEmpty",
            Predicate::Restoring => "Restoring",
            Predicate::RestoreFailed => "RestoreFailed",
            Predicate::Migrating => "Migrating",
            Predicate::MigrationFailed => "MigrationFailed",
            Predicate::MigrationRefused => "MigrationRefused",
            Predicate::ShrinkRefused => "ShrinkRefused",
        }
    }

    /// Waiting longer does not help: a person has to act.
    pub fn needs_person(self) -> bool {
        match self {
            Predicate::NameTaken
            | Predicate::ForeignData
            | Predicate::ClusterIdMismatch
            | Predicate::DuplicateMemberId
            | Predicate::CopiedDisk
            | Predicate::LostVolume
            | Predicate::DrainedByHand
            | Predicate::RemovedDisk
            | Predicate::Paused
            | Predicate::Suspended
            | Predicate::DisksNotEmpty
            | Predicate::RestoreFailed
            | Predicate::MigrationFailed
            | Predicate::MigrationRefused
            | Predicate::ShrinkRefused
            | Predicate::CopiesRefused
            | Predicate::PartitionsRefused
            | Predicate::RegionsRefused
            | Predicate::MoveRefused
            | Predicate::ScaleInRefused => true,
            Predicate::PodsStarting
            | Predicate::DatabaseSilent
            | Predicate::NoQuorum
            | Predicate::MemberJoining
            | Predicate::MembersDown
            | Predicate::MovesOpen
            | Predicate::Splitting
            | Predicate::Merging
            | Predicate::Draining
            | Predicate::ReplacementUnsafe
            | Predicate::PodNotReady
            | Predicate::NotInSync
            | Predicate::MinReadySeconds
            | Predicate::ResizePending
            | Predicate::Restoring
            | Predicate::Migrating
            | Predicate::PodsStopping => false,
        }
    }
}
