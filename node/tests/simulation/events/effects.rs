//! Counts what the events have really done. A request that was refused, or a cut of an unused link, does not count.

use kotoba_harness::simulation::taken_paths;

use super::{Events, LastingFault};
use crate::counts::Counts;

/// The effects that neither the simulator nor the cluster counts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    Kill,
    KillOfAll,
    KillOfAllInSplit,
    PowerLoss,
    PowerLossOfAll,
    PowerLossInRecovery,
    Stop,
    Pause,
    LowSpace,
    LostDisk,
    OlderDisk,
    ClockJump,
    LeadershipTransfer,
    IndexBuild,
    LargeWrite,
    CommitInPieces,
    ConstraintChange,
    Collection,
    DatabaseReplacement,
    DatabaseCopy,
}

const NAMES: [(Effect, &str); 20] = [
    (Effect::Kill, "kills"),
    (Effect::KillOfAll, "kills of all members"),
    (
        Effect::KillOfAllInSplit,
        "kills of all members during a split or a merge",
    ),
    (Effect::PowerLoss, "power losses"),
    (Effect::PowerLossOfAll, "power losses of all members"),
    (Effect::PowerLossInRecovery, "power losses during a start"),
    (Effect::Stop, "orderly stops"),
    (Effect::Pause, "pauses"),
    (Effect::LowSpace, "disks low on space"),
    (Effect::LostDisk, "disks lost"),
    (Effect::OlderDisk, "starts from an older disk"),
    (Effect::ClockJump, "clock jumps"),
    (Effect::LeadershipTransfer, "leadership transfers"),
    (Effect::IndexBuild, "index builds"),
    (Effect::LargeWrite, "large writes"),
    (Effect::CommitInPieces, "commits in pieces acknowledged"),
    (Effect::ConstraintChange, "constraints dropped and created again"),
    (Effect::Collection, "floors raised under writes"),
    (Effect::DatabaseReplacement, "databases replaced and dropped"),
    (Effect::DatabaseCopy, "databases limited and copied"),
];

/// The members log these messages with the target `kotoba_paths`.
const PATHS: [&str; 10] = [
    "batches of several commands",
    "chunks of long lists loaded",
    "commits in pieces",
    "merges",
    "merges cancelled",
    "optimistic reads",
    "optimistic reads that started over",
    "reads from the cache of a remote partition",
    "requests to frozen partitions",
    "splits",
];

impl Events {
    pub(super) fn count(&mut self, effect: Effect) {
        let (_, name) = NAMES.iter().find(|(named, _)| *named == effect).unwrap();
        self.counts.add(name, 1);
    }

    /// The counters of a member end with its process.
    pub(super) fn count_work_of(&mut self, member: u64) {
        if let Some(running) = self.cluster.host(member).process.started() {
            let work = running.groups.counts();
            self.counts.add("checkpoints", work.checkpoints);
            self.counts.add("snapshots installed", work.snapshots_installed);
        }
    }

    /// The cluster must have recovered.
    pub async fn into_counts(mut self) -> Counts {
        for member in self.cluster.started() {
            self.count_work_of(member);
        }
        let mut counts = self.counts;
        for (_, name) in NAMES {
            counts.add(name, 0);
        }
        for path in PATHS {
            counts.add(path, 0);
        }
        for (path, count) in taken_paths() {
            assert!(
                PATHS.contains(&path.as_str()),
                "nothing notices if {path:?} no longer occur"
            );
            counts.add(&path, count);
        }
        for fault in LastingFault::ALL {
            counts.add(&fault.name_of_count(), 0);
        }
        for member in self.cluster.numbers() {
            let effects = self.cluster.machine(member).effects();
            counts.add("packets held by a cut link", effects.held_packets);
            counts.add("packets on a slow link", effects.delayed_packets);
            counts.add("preemptions", effects.preemptions);
            counts.add("connections reset", effects.reset_connections);
            counts.add("syncs that were slow", effects.slow_syncs);
            counts.add("syncs that hung", effects.hung_syncs);
            counts.add("syncs that failed", effects.failed_syncs);
            counts.add("unsynced sectors lost", effects.lost_sectors);
            counts.add("unsynced directory changes lost", effects.lost_directory_changes);
            counts.add("members drained", self.cluster.host(member).process.is_removed().into());
        }
        let status = self.cluster.status_where("the last status", |_| true).await;
        counts.add("members joined", (status.members.len() - self.founders) as u64);
        counts.add("moves", status.rebalance.unwrap().moves_finished);
        counts
    }
}
