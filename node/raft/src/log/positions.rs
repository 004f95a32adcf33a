//! How far the log of each member is known to have been on its disk.
//!
//! Every frame between members says how far its sender has synced. The receiver writes what it knows into the next frame of
//! its own log. A disk that lacks a position which another disk has recorded is therefore an older copy.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use kotoba_state::ids::MemberId;

use crate::lock::lock;

/// A point in the life of one member's log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogPosition {
    /// Counts the starts of the member. A copy of a disk uses the same frame numbers again, but after a later start.
    pub start: u64,
    /// The number of the last frame that was synced.
    pub frame: u64,
}

pub type KnownPositions = BTreeMap<MemberId, LogPosition>;

/// The position of this member's log, and the latest known positions of the others.
#[derive(Debug)]
pub struct LogPositions {
    start: AtomicU64,
    frame: AtomicU64,
    frame_at_start: u64,
    others: Mutex<KnownPositions>,
}

impl LogPositions {
    pub(super) fn new(frame: u64, others: KnownPositions) -> Self {
        LogPositions {
            start: AtomicU64::new(0),
            frame: AtomicU64::new(frame),
            frame_at_start: frame,
            others: Mutex::new(others),
        }
    }

    /// Returns the last frame that the log had when it was opened.
    pub fn frame_at_start(&self) -> u64 {
        self.frame_at_start
    }

    /// Sets the count of the present start. It must be on disk, and be set before the member sends anything.
    pub fn set_start(&self, start: u64) {
        self.start.store(start, Ordering::Release);
    }

    /// Returns the latest position that is known of another member.
    pub fn of(&self, member: MemberId) -> Option<LogPosition> {
        lock(&self.others).get(&member).copied()
    }

    pub(crate) fn own(&self) -> LogPosition {
        LogPosition {
            start: self.start.load(Ordering::Acquire),
            frame: self.frame.load(Ordering::Acquire),
        }
    }

    pub(crate) fn others(&self) -> KnownPositions {
        lock(&self.others).clone()
    }

    pub(super) fn note_synced(&self, frame: u64) {
        self.frame.store(frame, Ordering::Release);
    }

    pub(crate) fn note_others(&self, positions: impl Iterator<Item = (MemberId, LogPosition)>) {
        let mut others = lock(&self.others);
        for (member, position) in positions {
            let known = others.entry(member).or_default();
            *known = position.max(*known);
        }
    }

    /// Forgets the members that were removed. One with a higher id than all `current` ones may have just joined.
    pub(crate) fn forget_removed(&self, current: &[MemberId]) {
        let newest = current.iter().max();
        lock(&self.others).retain(|member, _| current.contains(member) || Some(member) > newest);
    }
}
