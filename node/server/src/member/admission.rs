//! A member that runs short of disk space: which writes are refused, and where its leaders go.
//!
//! `disk_space` measures this member; the meta leader says which others are short. What follows from that is decided in
//! [`judge`], on sets alone.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kotoba_cluster::catalogue::local::LocalCatalogue;
use kotoba_cluster::catalogue::short_members::ShortMembers;
use kotoba_cluster::catalogue::timeline::Timeline;
use kotoba_graph::key::DatabaseId;
use kotoba_raft::{DiskSpace, Group, GroupObservation};
use kotoba_state::ids::{MemberId, PartitionId, ReplicaId, Timestamp};
use kotoba_state::meta::{Catalogue, DatabasePhase, LEVEL_OF_CHANGES, LEVEL_OF_PURGES, ReplicaRole};
use kotoba_transaction::clock::WallClock;
use kotoba_transaction::{Admission, Failure};
use tokio_util::sync::CancellationToken;
use tracing::info;

use super::leadership_transfer::successors;
use super::runtime::MemberRuntime;
use crate::disk_space::{Mib, Reading, Space};

/// Decides for the partitions that are led here.
pub struct DiskAdmission {
    pub me: MemberId,
    pub space: Arc<Space>,
    pub short: Arc<ShortMembers>,
    pub catalogue: LocalCatalogue,
    pub clock: Arc<dyn WallClock>,
    pub timeline: Timeline,
}

impl Admission for DiskAdmission {
    fn admit(&self, partition: PartitionId) -> Result<(), Failure> {
        let mine = self.space.reading();
        let short = self.short.with(self.me, mine.is_short());
        if short.is_empty() {
            return Ok(());
        }
        match judge(self.me, &voters(&self.catalogue, partition), &short) {
            Verdict::Write => Ok(()),
            Verdict::LeaderMoves => Err(Failure::Busy(format!(
                "the disk of member {} is full, and the partition's leader moves to another member",
                self.me
            ))),
            Verdict::Full(full) => Err(Failure::DiskFull(told(&full, self.me, mine))),
        }
    }

    /// Below the level of purges a drop would free nothing, so it is refused like any write.
    fn admit_into_reserve(&self, partition: PartitionId) -> Result<(), Failure> {
        if self.space.takes_entries() && self.catalogue.get().level >= LEVEL_OF_PURGES {
            return Ok(());
        }
        self.admit(partition)
    }

    fn databases_to_purge(&self) -> Vec<(DatabaseId, Timestamp)> {
        let catalogue = self.catalogue.get();
        let rows = catalogue.databases.rows.iter();
        let purged = rows.filter_map(|(number, row)| match row.phase {
            DatabasePhase::Purging(floor) => Some((DatabaseId(*number), floor)),
            DatabasePhase::Recording | DatabasePhase::Ready | DatabasePhase::Dropping | DatabasePhase::Deleting => None,
        });
        purged.collect()
    }

    /// A backup fails before old versions keep a disk full.
    fn oldest_hold(&self) -> Option<Timestamp> {
        let held = self.catalogue.get().oldest_hold(self.clock.now_ms());
        held.filter(|_| self.has_room())
    }

    /// Changes stay longer than their retention, so that a consumer which begins at the earliest position can get ahead of it.
    fn oldest_retained(&self, history: Duration) -> Option<Timestamp> {
        let catalogue = Some(self.catalogue.get()).filter(|catalogue| catalogue.level >= LEVEL_OF_CHANGES)?;
        let issued_before = |age| {
            let found = self
                .timeline
                .read_here(|timeline, view| timeline.issued_before(view, age));
            // Nothing is dropped while the timeline cannot be read.
            found.unwrap_or_default()
        };
        let for_history = issued_before(history);
        let Some(start) = catalogue.changes.recorded_after().filter(|_| self.has_room()) else {
            return Some(for_history);
        };
        let retention = Duration::from_secs(catalogue.changes.retention_s.into());
        Some(
            issued_before(retention.saturating_add(history))
                .max(start)
                .min(for_history),
        )
    }
}

impl DiskAdmission {
    fn has_room(&self) -> bool {
        self.short.with(self.me, self.space.reading().is_short()).is_empty()
    }
}

/// What becomes of a write.
#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    Write,
    /// Enough of the others have space: one of them is about to lead.
    LeaderMoves,
    /// Too few have space for a majority: these have none.
    Full(BTreeSet<MemberId>),
}

fn judge(me: MemberId, voters: &BTreeSet<MemberId>, short: &BTreeSet<MemberId>) -> Verdict {
    let has_space = voters.difference(short).count();
    let has_majority = has_space > voters.len() / 2;
    if !has_majority {
        return Verdict::Full(
            voters
                .intersection(short)
                .copied()
                .chain(short.get(&me).copied())
                .collect(),
        );
    }
    match short.contains(&me) {
        true => Verdict::LeaderMoves,
        false => Verdict::Write,
    }
}

fn voters(catalogue: &LocalCatalogue, partition: PartitionId) -> BTreeSet<MemberId> {
    let catalogue = catalogue.get();
    let replicas = catalogue
        .partition_or_child(partition)
        .into_iter()
        .flat_map(|row| row.replicas.values());
    let voters = replicas.filter(|replica| match replica.role {
        ReplicaRole::Voter => true,
        ReplicaRole::Learner | ReplicaRole::Retiring | ReplicaRole::Reader => false,
    });
    voters.map(|replica| replica.member).collect()
}

fn told(full: &BTreeSet<MemberId>, me: MemberId, mine: Reading) -> String {
    let names: Vec<String> = full.iter().map(ToString::to_string).collect();
    let (whose, what) = match names.as_slice() {
        [one] => (format!("the disk of member {one} is full"), "this disk"),
        _ => (
            format!("the disks of members {} are full", names.join(", ")),
            "these disks",
        ),
    };
    let here = match full.contains(&me) {
        true => format!(
            " (member {me} has {} left and keeps {} in reserve)",
            Mib(mine.available_bytes),
            Mib(mine.reserve_bytes)
        ),
        false => String::new(),
    };
    format!(
        "{whose}{here}: the write was not applied; make room on {what} or enlarge them, and writes resume automatically"
    )
}

/// Looks at the disk until cancelled; while it is short, hands over what is led here.
pub async fn watch(running: Arc<MemberRuntime>, space: Arc<Space>, interval: Duration, cancel: CancellationToken) {
    let mut peak_bytes = 0;
    let pause = || tokio::time::sleep(space.pause_before_look(interval));
    while cancel.run_until_cancelled(pause()).await.is_some() {
        let (looking, groups) = (space.clone(), running.groups.clone());
        let look = move || {
            // Much of the space around the data is fragmented. Only what removed data have left is sure to take new data.
            let file_bytes = groups.data_bytes();
            let used_bytes = file_bytes.saturating_sub(groups.reusable_bytes());
            let peak_bytes = used_bytes.max(peak_bytes).min(file_bytes);
            let reading = looking.look(groups.unwritten_bytes(), peak_bytes - used_bytes);
            (reading, peak_bytes)
        };
        let Ok((reading, new_peak_bytes)) = tokio::task::spawn_blocking(look).await else {
            return;
        };
        peak_bytes = new_peak_bytes;
        if reading.is_short() {
            transfer_leadership(&running, &running.short.with(running.me, reading.is_short())).await;
        }
    }
}

async fn transfer_leadership(running: &MemberRuntime, short: &BTreeSet<MemberId>) {
    let groups = running.groups.list().into_iter();
    for group in groups.filter(|group| group.leadership().leading) {
        if let Some(successor) = successor_with_space(&group, &running.catalogue.get(), short) {
            // Whether it worked is seen at the next look.
            let transferred = group.transfer_leader(successor).await;
            info!(group = %group.observe().group, to = %successor, ?transferred, "a leader moves away from a full disk");
        }
    }
}

/// As for a planned end, among the members that have space.
fn successor_with_space(group: &Group, catalogue: &Catalogue, short: &BTreeSet<MemberId>) -> Option<ReplicaId> {
    let seen: GroupObservation = group.observe();
    let has_room = |replica: &ReplicaId| seen.members.get(replica).is_some_and(|member| !short.contains(member));
    successors(&seen, catalogue).into_iter().rfind(has_room)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(members: &[u64]) -> BTreeSet<MemberId> {
        members.iter().copied().map(MemberId).collect()
    }

    fn verdict(me: u64, voters: &[u64], short: &[u64]) -> Verdict {
        judge(MemberId(me), &set(voters), &set(short))
    }

    #[test]
    fn a_partition_takes_writes_while_a_majority_of_its_voters_has_room() {
        assert_eq!(verdict(1, &[1, 2, 3], &[]), Verdict::Write);
        assert_eq!(verdict(1, &[1, 2, 3], &[3]), Verdict::Write);
        assert_eq!(verdict(1, &[1, 2, 3], &[2, 3]), Verdict::Full(set(&[2, 3])));
        assert_eq!(verdict(1, &[1, 2, 3], &[4, 5]), Verdict::Write);
        assert_eq!(verdict(1, &[1], &[1]), Verdict::Full(set(&[1])));
    }

    #[test]
    fn a_leader_without_room_gives_way_where_the_others_have_it() {
        assert_eq!(verdict(1, &[1, 2, 3], &[1]), Verdict::LeaderMoves);
        assert_eq!(verdict(1, &[1, 2, 3], &[1, 2]), Verdict::Full(set(&[1, 2])));
        // Of two voters both are the majority.
        assert_eq!(verdict(1, &[1, 2], &[1]), Verdict::Full(set(&[1])));
    }

    #[test]
    fn the_refusal_names_the_members_and_says_what_to_do() {
        let mine = Reading {
            available_bytes: 12 << 20,
            total_bytes: 4096 << 20,
            reserve_bytes: 64 << 20,
            level: crate::disk_space::Level::Low,
        };
        let text = told(&set(&[1]), MemberId(1), mine);
        assert!(
            text.contains("member 1 is full (member 1 has 12 MiB left and keeps 64 MiB"),
            "{text}"
        );
        let text = told(&set(&[2, 3]), MemberId(1), mine);
        assert!(text.starts_with("the disks of members 2, 3 are full:"), "{text}");
    }
}
