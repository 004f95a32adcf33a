//! Tidying up, at each partition's leader: ends transactions whose coordinator is gone, resolves what they left, drops
//! outcomes no participant asks for any more and versions no snapshot can see. It also purges the databases that were dropped
//! on full disks.
//!
//! Every command is bounded, and a partition in which nothing happens proposes nothing.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use kotoba_graph::key::{DatabaseId, SlotRange};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{
    self as state, Answer, Command, Decided, Floors, Purge, Push, Resolved, TxnHead, Unfinished, expired_intents,
    unfinished,
};
use tokio::time::{Instant, sleep};
use tracing::debug;

use crate::message::Failure;
use crate::participant::{PartitionLeader, blocking, failure};
use crate::routing::resolve_intents;

/// Unfinished transactions and expired intents looked at in one round.
const MAX_LOOKED_AT: usize = 256;
/// Records, or versions, that one command drops: it blocks the partition's other writes while it runs.
const MAX_DROPPED: u32 = 2_048;
/// Commands of one kind in one round.
const MAX_COMMANDS: usize = 16;
/// A purge gets more commands in one round, because all writers wait for the space that it frees.
const MAX_PURGE_COMMANDS: usize = 256;
/// After a large deletion all partitions collect at once: each pauses so many times as long as its last command took, which leaves
/// the processors to clients.
const PAUSE_FACTOR: u32 = 4;
const MAX_PAUSE: Duration = Duration::from_secs(1);
/// Timestamps remembered with the time they were taken. From format level 2 on, the timeline serves for versions instead.
const MAX_SAMPLES: usize = 4_096;

/// Runs until the leader stops; does something only while the replica leads.
pub(super) async fn run(leader: Arc<PartitionLeader>) {
    let mut collector = GarbageCollector {
        leader: leader.clone(),
        samples: VecDeque::new(),
        looked_up_to: Vec::new(),
        digest_noted: Instant::now(),
        purges_seen: BTreeMap::new(),
    };
    loop {
        sleep(leader.settings.maintenance_interval).await;
        match leader.leading_term() {
            Ok(_) => {
                if let Err(error) = collector.round().await {
                    debug!(partition = %leader.partition, error = %error, "maintenance goes on in the next round");
                }
            }
            Err(_) => collector.samples.clear(),
        }
    }
}

struct GarbageCollector {
    leader: Arc<PartitionLeader>,
    /// Timestamps with the moment at which they were the newest.
    samples: VecDeque<(Instant, Timestamp)>,
    /// Where the next look for expired intents begins.
    looked_up_to: Vec<u8>,
    /// When the digest was noted last, or found to be the one that was noted.
    digest_noted: Instant,
    /// When each database was first seen to need a purge. The floor of that purge is at least as old.
    purges_seen: BTreeMap<DatabaseId, Instant>,
}

impl GarbageCollector {
    async fn round(&mut self) -> Result<(), Failure> {
        self.end_expired().await?;
        self.finish_unresolved().await?;
        self.sample().await?;
        self.purge_databases().await?;
        self.raise_floors().await?;
        self.note_digest().await
    }

    /// Has all replicas note the digest of their states, where it is another one than they noted last.
    async fn note_digest(&mut self) -> Result<(), Failure> {
        if self.digest_noted.elapsed() < self.leader.settings.digest_interval {
            return Ok(());
        }
        let view = self.leader.group.view().map_err(failure)?;
        let (now, noted) = blocking(move || {
            let view = view.as_ref();
            Ok::<_, kotoba_state::store::StoreError>((state::digest(view)?, state::noted_digest(view)?))
        })
        .await?;
        if noted.is_none_or(|noted| noted.digest != now) {
            self.leader.propose(&Command::NoteDigest).await?;
        }
        self.digest_noted = Instant::now();
        Ok(())
    }

    /// Rolls back transactions that had their time, by asking their primaries: only those know.
    async fn end_expired(&mut self) -> Result<(), Failure> {
        let view = self.leader.group.view().map_err(failure)?;
        let from = self.looked_up_to.clone();
        let look = move || expired_intents(view.as_ref(), &from, u64::MAX, MAX_LOOKED_AT);
        let (expired, next) = blocking(look).await?;
        self.looked_up_to = next.unwrap_or_default();
        if !expired.is_empty() {
            self.leader.resolve_decided(expired).await?;
        }
        Ok(())
    }

    /// Carries committed transactions of which this partition is the primary to their other partitions.
    async fn finish_unresolved(&self) -> Result<(), Failure> {
        let view = self.leader.group.view().map_err(failure)?;
        let found = blocking(move || unfinished(view.as_ref(), MAX_LOOKED_AT)).await?;
        for transaction in found {
            match transaction {
                Unfinished::Pending(head) => self.end_pending(head).await?,
                Unfinished::Unresolved { head, commit_ts, slots } => self.resolve(head, commit_ts, slots).await?,
            }
        }
        Ok(())
    }

    async fn end_pending(&self, head: TxnHead) -> Result<(), Failure> {
        if !self.leader.is_live(&head).await {
            let status = self.leader.ask(&head, Push::AbortExpired).await?;
            debug!(txn = %head.txn, ?status, "an expired transaction was ended");
        }
        Ok(())
    }

    async fn resolve(&self, head: TxnHead, at: Timestamp, slots: BTreeSet<u16>) -> Result<(), Failure> {
        // Its coordinator does this itself; only what it left is done here.
        if self.leader.is_live(&head).await {
            return Ok(());
        }
        let slots = resolve_intents(self.leader.partitions.as_ref(), head.txn, Decided::Committed(at), slots).await;
        let resolved = Resolved { txn: head.txn, slots };
        self.leader.propose(&Command::Forget(vec![resolved])).await?;
        Ok(())
    }

    async fn sample(&mut self) -> Result<(), Failure> {
        let newest = self.leader.timestamps.recent().unwrap_or_default();
        if newest > self.samples.back().map_or(Timestamp(0), |(_, timestamp)| *timestamp) {
            self.samples.push_back((Instant::now(), newest));
        }
        if self.samples.len() > MAX_SAMPLES {
            self.samples.pop_front();
        }
        Ok(())
    }

    /// The newest timestamp that is at least this old.
    fn issued_before(&self, age: Duration) -> Timestamp {
        let old = self.samples.iter().take_while(|(at, _)| at.elapsed() >= age);
        old.last().map_or(Timestamp(0), |(_, timestamp)| *timestamp)
    }

    /// Raises floors where that drops something: each command is an entry on every replica's disk, and keeps its state from
    /// coming to rest.
    async fn raise_floors(&mut self) -> Result<(), Failure> {
        let settings = &self.leader.settings;
        let (admission, history) = (self.leader.admission.clone(), settings.history_retention);
        let by_timeline = blocking(move || Ok::<_, ()>(admission.oldest_retained(history))).await?;
        let retained = by_timeline.unwrap_or_else(|| self.issued_before(history));
        let floors = Floors {
            records: self.issued_before(settings.record_retention),
            versions: self
                .leader
                .admission
                .oldest_hold()
                .map_or(retained, |held| held.min(retained)),
        };
        let view = self.leader.group.view().map_err(failure)?;
        let droppable = blocking(move || state::droppable(view.as_ref(), floors, MAX_DROPPED)).await?;
        // Versions go only where the record floor has passed them.
        if droppable.records || droppable.versions {
            self.raise_record_floor(floors.records).await?;
        }
        if droppable.versions {
            self.raise_version_floor(floors.versions).await?;
        }
        Ok(())
    }

    /// A purge waits neither for the history nor for the change stream. It waits until outcomes may be dropped, which also gives
    /// open transactions and consumers of changes the time to pass its floor.
    async fn purge_databases(&mut self) -> Result<(), Failure> {
        let databases = self.leader.admission.databases_to_purge();
        self.purges_seen
            .retain(|seen, _| databases.iter().any(|(database, _)| database == seen));
        for (database, floor) in databases {
            let seen = *self.purges_seen.entry(database).or_insert_with(Instant::now);
            let is_held = self.leader.admission.oldest_hold().is_some_and(|held| held < floor);
            if seen.elapsed() >= self.leader.settings.record_retention && !is_held {
                self.purge(database, floor).await?;
            }
        }
        Ok(())
    }

    async fn purge(&self, database: DatabaseId, floor: Timestamp) -> Result<(), Failure> {
        // Each partition searches all slots, so the entries of plain indexes need no range of their own.
        let [out_halves, all_keys, _] = database.all_keys();
        if self.purge_range(out_halves, floor).await? {
            self.purge_range(all_keys, floor).await?;
        }
        Ok(())
    }

    /// Returns true only if it has found nothing, because a command that has removed nothing may also have been refused.
    async fn purge_range(&self, range: SlotRange, floor: Timestamp) -> Result<bool, Failure> {
        let mut purge = Purge {
            first_slot: 0,
            suffix_from: range.suffix_from,
            suffix_to: range.suffix_to,
            floor,
            max_versions: MAX_DROPPED,
        };
        let view = self.leader.group.view().map_err(failure)?;
        let sought = purge.clone();
        let Some(first_slot) = blocking(move || state::first_slot_to_purge(view.as_ref(), &sought)).await? else {
            return Ok(true);
        };
        purge.first_slot = first_slot;
        self.raise_record_floor(floor).await?;
        self.raise_version_floor(floor).await?;
        for _ in 0..MAX_PURGE_COMMANDS {
            sleep(self.leader.group.write_delay()).await;
            let began = Instant::now();
            let Answer::Purged { resume: Some(slot) } = self.leader.propose(&Command::Purge(purge.clone())).await?
            else {
                break;
            };
            purge.first_slot = slot;
            sleep(began.elapsed().min(MAX_PAUSE)).await;
        }
        Ok(false)
    }

    async fn raise_record_floor(&self, to: Timestamp) -> Result<(), Failure> {
        for _ in 0..MAX_COMMANDS {
            let command = Command::RecordFloor {
                floor: to,
                max_records: MAX_DROPPED,
            };
            match self.leader.propose(&command).await? {
                Answer::RecordFloor {
                    floor,
                    blocked_by: None,
                } if floor < to => {}
                _ => break,
            }
        }
        Ok(())
    }

    async fn raise_version_floor(&self, to: Timestamp) -> Result<(), Failure> {
        for _ in 0..MAX_COMMANDS {
            let command = Command::VersionFloor {
                floor: to,
                max_versions: MAX_DROPPED,
            };
            sleep(self.leader.group.write_delay()).await;
            let began = Instant::now();
            match self.leader.propose(&command).await? {
                Answer::VersionFloor { more: true, .. } => sleep((began.elapsed() * PAUSE_FACTOR).min(MAX_PAUSE)).await,
                _ => break,
            }
        }
        Ok(())
    }
}
