//! What this member's consensus did since it started, for metrics.

use std::sync::atomic::{AtomicU64, Ordering};

use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::registry::Registry;

use crate::Seconds;

/// Counts, one set per member; only ever growing.
#[derive(Debug, Default)]
pub struct Counters {
    pub proposals: AtomicU64,
    pub log_bytes: AtomicU64,
    pub log_commits: AtomicU64,
    /// Time of each commit of the log file.
    pub log_fsync: Seconds,
    pub checkpoints: AtomicU64,
    /// State files that were rewritten for the room in them.
    pub rewrites: AtomicU64,
    /// Time of each durable commit of a state file.
    pub checkpoint: Seconds,
    pub leader_changes: AtomicU64,
    pub snapshots_sent: AtomicU64,
    pub snapshot_bytes_sent: AtomicU64,
    pub snapshots_installed: AtomicU64,
}

/// The counts at one moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Commands accepted by a group that this member led.
    pub proposals: u64,
    /// Bytes of entries written to the log file.
    pub log_bytes: u64,
    /// Commits of the log file; each is one fsync.
    pub log_commits: u64,
    /// Durable commits of state files.
    pub checkpoints: u64,
    /// State files that were rewritten for the room in them.
    pub rewrites: u64,
    /// Times a replica here learnt of another leader of its group.
    pub leader_changes: u64,
    pub snapshots_sent: u64,
    pub snapshot_bytes_sent: u64,
    pub snapshots_installed: u64,
}

impl Counters {
    pub fn read(&self) -> Counts {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        Counts {
            proposals: read(&self.proposals),
            log_bytes: read(&self.log_bytes),
            log_commits: read(&self.log_commits),
            checkpoints: read(&self.checkpoints),
            rewrites: read(&self.rewrites),
            leader_changes: read(&self.leader_changes),
            snapshots_sent: read(&self.snapshots_sent),
            snapshot_bytes_sent: read(&self.snapshot_bytes_sent),
            snapshots_installed: read(&self.snapshots_installed),
        }
    }
}

impl Counters {
    pub fn register(&self, registry: &mut Registry) {
        registry.register(
            "raft_log_fsync_seconds",
            "Duration of commits to the Raft log, each of which syncs the disk once",
            self.log_fsync.histogram(),
        );
        registry.register(
            "checkpoint_seconds",
            "Duration of checkpoints, which make a replica's state file durable",
            self.checkpoint.histogram(),
        );
        let counts = [
            (
                "raft_proposals",
                "Number of commands that were applied by groups that this member led",
                &self.proposals,
            ),
            (
                "raft_log_written_bytes",
                "Size of the entries written to the Raft log",
                &self.log_bytes,
            ),
            (
                "raft_leader_changes",
                "Number of times that a replica on this member learned of a new leader of its group",
                &self.leader_changes,
            ),
            (
                "snapshots_sent",
                "Number of Raft snapshots that this member sent and another member installed",
                &self.snapshots_sent,
            ),
            (
                "snapshot_sent_bytes",
                "Amount of Raft snapshot data sent to other members",
                &self.snapshot_bytes_sent,
            ),
            (
                "snapshots_installed",
                "Number of Raft snapshots installed on this member",
                &self.snapshots_installed,
            ),
        ];
        for (name, help, count) in counts {
            registry.register(name, help, ConstCounter::new(count.load(Ordering::Relaxed)));
        }
    }
}

pub fn count(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}
