//! Reads the replicas of this member in place, once they are complete at the snapshot of a query.
//!
//! The leader answers for a replica that is missing or lags, and for keys that are latched or have an undecided intent.
//!
//! At an optimistic snapshot, a query reads the newest versions. A read fails with [`ReadError::Changed`] if one of them is
//! newer than the snapshot. `optimistic_snapshot.rs` explains why the other reads are current.

use std::collections::BTreeMap;
use std::mem;
use std::time::Duration;

use futures::future::BoxFuture;
use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::{PartitionId, Timestamp};
use tokio::time::Instant;

use super::copies::{Damaged, note_damaged};
use super::local_views::{COOLDOWN, LocalViews};
use super::read::{ReadFrom, Routed, merge, route};
use super::{Coordinator, ReadError};
use crate::boundary::{CallError, Partitions};
use crate::disk_reads::has_read_disk;
use crate::participant::{KEYS_OF_A_RANGE, SMALL_KEYS, Size};
use crate::read_ahead::read_ahead;
use crate::routing::keep_to_bounds;
use crate::view::{CompleteView, evaluate};

/// This is longer than a step takes whose pages are in memory.
pub(super) const SLOW: Duration = Duration::from_millis(2);
/// A step that may give more than this, and that has many reads, does not run on a thread of the runtime.
const SHORT_STEP_BYTES: usize = 1 << 20;
/// On a thread of the runtime, a step loads so many pages of neighbours for each weight of a replica. The leader reads the others.
const MAX_COLD_PAGES: usize = SMALL_KEYS / KEYS_OF_A_RANGE;

/// What one step has read.
pub(super) struct Step {
    pub answers: Vec<Answer>,
    /// These reads were not answered, because the others gave enough.
    pub left: Routed,
    /// Each message names a record that no copy can give.
    pub lost: Vec<String>,
}

/// The reads of one step while they are answered in place.
struct Round {
    answers: Vec<Answer>,
    left: Routed,
    damaged: Vec<Damaged>,
    snapshot: Timestamp,
    is_optimistic: bool,
    has_met_change: bool,
    views: BTreeMap<PartitionId, CompleteView>,
}

impl Coordinator {
    /// Answers reads until they take `max_bytes`. `may_block` tells that the caller has a thread of its own.
    pub(super) fn read_most<'a>(
        &'a self,
        views: &'a mut LocalViews,
        reads: Vec<Read>,
        max_bytes: usize,
        may_block: bool,
    ) -> BoxFuture<'a, Result<Step, ReadError>> {
        match self.database.is_default() {
            true => self.read_stored(views, reads, false, max_bytes, may_block),
            false => Box::pin(self.read_in_database(views, reads, max_bytes, may_block)),
        }
    }

    /// Answers reads of stored keys. With `reads_tombstone`, the answer for the database's tombstone follows the others.
    pub(super) fn read_stored<'a>(
        &'a self,
        views: &'a mut LocalViews,
        reads: Vec<Read>,
        reads_tombstone: bool,
        max_bytes: usize,
        may_block: bool,
    ) -> BoxFuture<'a, Result<Step, ReadError>> {
        Box::pin(async move {
            let snapshot = views.snapshot();
            let is_large = reads.iter().any(visits_slots) || (reads.len() > SMALL_KEYS && max_bytes > SHORT_STEP_BYTES);
            let (layout, mut left) = (self.partitions.layout(), Routed::new());
            let numbered = reads.into_iter().enumerate();
            let mut answers =
                Vec::from_iter(numbered.map(|(position, read)| route(&layout, self.slots, read, position, &mut left)));
            if reads_tombstone {
                self.route_tombstone(&layout, answers.len(), &mut left);
                answers.push(Answer::Value(None));
            }
            self.open_views(views, &left).await;

            let round = Round {
                answers,
                left,
                damaged: Vec::new(),
                snapshot,
                is_optimistic: views.from == ReadFrom::Optimistic,
                has_met_change: false,
                views: mem::take(&mut views.open),
            };
            let round = self.run_round(round, max_bytes, is_large, may_block).await?;
            if round.has_met_change {
                return Err(ReadError::Changed);
            }
            views.open = round.views;

            let (mut answers, mut left, mut damaged) = (round.answers, round.left, round.damaged);
            if !left.is_empty() {
                for reads in left.values_mut() {
                    let for_others = reads.drain(..).map(|(position, read)| (position, read.for_others()));
                    *reads = for_others.collect();
                }
                let asking = self.ask_most(snapshot, views.from, &mut answers, left, max_bytes, &mut damaged);
                left = Box::pin(asking).await?;
            }
            let mut lost = Vec::new();
            if !damaged.is_empty() {
                lost = Box::pin(self.mend(snapshot, &mut answers, damaged)).await?;
            }
            Ok(Step { answers, left, lost })
        })
    }

    /// Uses the blocking pool if the caller runs on the runtime, and the round is large or may wait for the disk.
    async fn run_round(
        &self,
        mut round: Round,
        max_bytes: usize,
        is_large: bool,
        may_block: bool,
    ) -> Result<Round, ReadError> {
        if may_block {
            round.read_ahead();
            round.read_in_place(self.partitions(), max_bytes, usize::MAX);
            return Ok(round);
        }
        let began = Instant::now();
        let mut opened = round
            .left
            .keys()
            .filter(|partition| round.views.contains_key(*partition));
        if (is_large || self.slow_local.at(began))
            && let Some(replica) = opened.find_map(|partition| self.partitions.local_replica(*partition))
        {
            let partitions = self.partitions.clone();
            let read = move || {
                round.read_ahead();
                round.read_in_place(partitions.as_ref(), max_bytes, usize::MAX);
                Ok::<_, ()>(round)
            };
            let reading = Box::pin(replica.read_in_turn(Size::Large, read));
            return Ok(reading.await.map_err(CallError::from)?);
        }
        round.read_in_place(self.partitions(), max_bytes, MAX_COLD_PAGES);
        if began.elapsed() > SLOW && has_read_disk() {
            self.slow_local.until(Instant::now() + COOLDOWN);
        }
        Ok(round)
    }
}

fn visits_slots(read: &Read) -> bool {
    matches!(read, Read::ScanSlots(_) | Read::Count(_) | Read::IncidentNodes { .. })
}

/// Searches go to the leaders. Each index is then in memory only once, and its parts are searched in parallel.
pub(super) fn can_read_in_place(read: &Read) -> bool {
    !matches!(read, Read::Search { .. })
}

impl Round {
    fn read_ahead(&self) {
        let mut prefixes = Vec::new();
        for (view, reads) in self
            .left
            .iter()
            .filter_map(|(partition, reads)| Some((self.views.get(partition)?, reads)))
        {
            prefixes.extend(reads.iter().filter_map(|(_, read)| match read {
                Read::Get { key } | Read::Scan { from: key, .. } => Some((view, key.as_slice())),
                _ => None,
            }));
        }
        prefixes.sort_unstable_by_key(|(_, prefix)| *prefix);
        read_ahead(&prefixes);
    }

    fn read_in_place(&mut self, partitions: &dyn Partitions, mut bytes_left: usize, max_cold_pages: usize) {
        let at = if self.is_optimistic {
            Timestamp(u64::MAX)
        } else {
            self.snapshot
        };
        let layout = partitions.layout();
        for (partition, reads) in &mut self.left {
            let Some(view) = self.views.get(partition) else {
                continue;
            };
            let mut cold_pages = 0;
            let max_cold_pages = max_cold_pages.saturating_mul(layout.weight(*partition) as usize);
            reads.retain(|(position, read)| {
                let may_read = bytes_left > 0 && cold_pages < max_cold_pages && can_read_in_place(read);
                let Some(view) = view.for_read(read).filter(|_| may_read) else {
                    return true;
                };
                let found = evaluate::one(view, at, read, bytes_left)
                    .inspect_err(|_| partitions.report_damage(*partition, None));
                let Some(mut found) = found.ok().filter(|found| !found.is_blocked) else {
                    return true;
                };
                keep_to_bounds(&layout, *partition, read, &mut found.answer);
                cold_pages += found.cold_pages;
                self.has_met_change |= found.since > self.snapshot;
                note_damaged(*position, read, &found.answer, &mut self.damaged);
                bytes_left = bytes_left.saturating_sub(found.answer.bytes());
                merge(&mut self.answers[*position], found.answer);
                false
            });
        }
        self.left.retain(|_, reads| !reads.is_empty());
    }
}
