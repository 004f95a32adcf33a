//! A replica of this member, opened for one query: it reads there as long as it goes on, without asking as it asks other members.
//! Why what a leader gives is the present, and what of a replica that follows: `coordinator/unchanged.rs`.

use std::time::Duration;

use kotoba_state::ids::{MemberId, Timestamp};
use kotoba_state::partition as state;
use tokio::time::Instant;

use super::PartitionLeader;
use super::read_leases::PARTS;
use crate::view::{Opened, Shows};

/// How far a replica that follows has to have applied the log to show the present.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadIndex {
    pub index: u64,
    /// For how long that stays true, from when it was asked for.
    pub lease: Duration,
}

impl ReadIndex {
    /// For how long, from its answer, the leader keeps others from writing before this is given up.
    pub fn counted(&self) -> Duration {
        self.lease * PARTS
    }
}

impl PartitionLeader {
    /// Opens this replica to read at an issued timestamp, or the present; none where something would have to be waited for.
    pub fn open(&self, at: Timestamp) -> Option<Opened> {
        let leadership = self.group.leadership();
        let shows = match leadership.leading {
            // In this order: a commit that was in flight is in the view, as it is behind the latches.
            true => {
                let is_free = self.latches.are_free(leadership.term).unwrap_or(false);
                (is_free && self.group.is_covered_by_lease()).then_some(Shows::Present)?
            }
            false => self.shown_by_lease(),
        };
        let view = self.group.view().ok()?;
        if leadership.leading {
            self.note_seen(at);
        }
        let keeps_all = state::version_floor(view.as_ref()).ok()? <= at;
        keeps_all.then_some(Opened { view, shows })
    }

    fn shown_by_lease(&self) -> Shows {
        let needed = self.held_lease.index();
        let applied = self.group.applied_index();
        match needed.is_some_and(|needed| needed <= applied) {
            true => Shows::Present,
            false => Shows::Applied(applied),
        }
    }

    /// Whether a view of this replica, which follows, shows the present only where its leader is asked.
    pub fn needs_index(&self) -> bool {
        matches!(self.shown_by_lease(), Shows::Applied(_))
    }

    /// Keeps what the leader gave when it was asked.
    pub fn hold_lease(&self, read_index: ReadIndex, asked_at: Instant) {
        self.held_lease.take(read_index.index, asked_at, read_index.lease);
    }

    /// The index up to which all is applied that was acknowledged before this call, or has a timestamp that was issued before; none
    /// where this replica does not lead. Nothing is said while a commit is under way, on whatever keys: the reader does not know
    /// yet which it will read.
    pub async fn read_index(&self, at_least: Timestamp, reader: MemberId) -> Option<ReadIndex> {
        let term = self.leading_term().ok()?;
        if !self.latches.are_free(term).ok()? {
            return None;
        }
        self.group.lease_barrier().await.ok()?;
        self.note_seen(at_least);
        let lease = self.settings.read_lease;
        let is_free = || {
            let nobody_writes = self.latches.are_free(term).unwrap_or(false) && self.turns.are_free();
            nobody_writes && self.group.promise_to_lead(lease)
        };
        let lease = self.given_leases.give(reader, lease, is_free);
        Some(ReadIndex {
            index: self.group.applied_index(),
            lease: lease.unwrap_or_default(),
        })
    }
}
