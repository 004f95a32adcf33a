//! Lets a short statement that is its own transaction read at an optimistic snapshot, which saves a round trip.
//!
//! Such a statement starts over at a new timestamp if something that it reads has changed. Its rows are therefore held back until
//! it ends. To waste little, a statement is optimistic only if its previous run was short.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use kotoba_cypher::Cell;
use kotoba_state::meta::LEVEL_OF_LOCAL_READS;
use kotoba_transaction::ReadFrom;

use super::Attempt;
use crate::Level;
use crate::snapshot::Snapshot;

/// A statement whose rows take more memory is not short.
const MAX_HELD_BYTES: usize = 256 << 10;

/// What a run has done that matters for starting over.
#[derive(Default)]
pub struct Optimism {
    pub held: Vec<Vec<Cell>>,
    row_bytes: usize,
    /// The run has acted outside the graph, so it must not be repeated.
    pub has_side_effects: bool,
    pub has_started_over: bool,
    /// A search reads a whole index, so nearly every write would make it start over.
    pub has_searched: bool,
}

impl Optimism {
    /// Returns whether all rows so far could be held back.
    pub fn count(&mut self, rows: &[Vec<Cell>]) -> bool {
        if self.row_bytes <= MAX_HELD_BYTES {
            self.row_bytes += rows.iter().flatten().map(Cell::memory).sum::<usize>();
        }
        self.row_bytes <= MAX_HELD_BYTES
    }
}

impl Attempt {
    pub(super) fn is_optimistic(&self) -> bool {
        self.transaction
            .snapshot
            .is_some_and(|snapshot| snapshot.from == ReadFrom::Optimistic)
    }

    pub(super) fn optimistic_snapshot(&self) -> Option<Snapshot> {
        let running = self.running.as_ref()?;
        let reading = self.options.reading;
        let is_possible = self.options.is_read_only
            && !self.is_explicit
            && running.inputs.statement.plan.fragment.is_none()
            && reading.level == Level::Strong
            && reading.as_of.is_none()
            && self.gateway.schemas.level() >= LEVEL_OF_LOCAL_READS;
        let can_start_over = running.rows == 0 && !running.optimism.has_side_effects;
        let is_promising =
            !running.is_long && !running.optimism.has_started_over && running.inputs.statement.was_short.load(Relaxed);
        if !(is_possible && can_start_over && is_promising) {
            return None;
        }
        let at = self.gateway.coordinator.known_snapshot(reading.bookmark)?;
        if self.gateway.snapshots().foreign.contains(at) {
            return None;
        }
        Some(Snapshot {
            at,
            from: ReadFrom::Optimistic,
            staleness: Duration::ZERO,
        })
    }

    pub(super) fn start_over(&mut self) {
        self.forget_work();
        let running = self.running();
        running.inputs.statement.was_short.store(false, Relaxed);
        running.run = None;
        running.memory.release();
        running.optimism = Optimism {
            has_started_over: true,
            ..Optimism::default()
        };
    }

    /// After a run that had to start over, the next one takes a timestamp. Data that changes often is then read twice in
    /// at most every second run.
    pub(super) fn note_length(&mut self) {
        let running = self.running();
        let optimism = &running.optimism;
        let is_short = !running.is_long
            && optimism.row_bytes <= MAX_HELD_BYTES
            && !optimism.has_side_effects
            && !optimism.has_searched
            && !optimism.has_started_over;
        running.inputs.statement.was_short.store(is_short, Relaxed);
    }
}
