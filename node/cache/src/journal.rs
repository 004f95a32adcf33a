//! The keys that the recent steps of a replica have written.
//!
//! A member that caches extracts of this replica asks for the keys since its last position. The journal records only while
//! some member does so, and a writer never waits for a reader.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};

use crate::{NodeCacheBudget, Step, lock};

/// This also bounds the keys in one answer.
const MAX_BYTES: usize = 256 << 10;
/// A journal takes at most this part of the memory of the node caches.
const BUDGET_PART: usize = 1_024;
/// A key takes about this much beside its bytes.
const KEY_BYTES: usize = 40;

/// A step of one opened state. Members send it to each other from format level 3 on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// Steps of different states cannot be compared, so each state has a random number.
    pub state: u64,
    pub step: Step,
}

pub struct Journal {
    state: u64,
    max_bytes: usize,
    keys: Mutex<Keys>,
}

#[derive(Default)]
struct Keys {
    recent: VecDeque<(Step, Vec<u8>)>,
    bytes: usize,
    /// Keys of this step and of earlier ones may be missing.
    lost_through: Step,
    /// After so many more bytes without a reader, the journal would reach back to no position that was given out.
    useful_bytes: usize,
}

/// The journal as far as one view of the state shows it. Later steps may be recorded only in part.
#[derive(Clone)]
pub struct JournalView {
    journal: Arc<Journal>,
    step: Step,
}

impl Journal {
    pub fn new(budget: &NodeCacheBudget) -> Arc<Self> {
        Arc::new(Journal {
            state: rand::random(),
            max_bytes: MAX_BYTES.min(budget.limit() / BUDGET_PART),
            keys: Mutex::default(),
        })
    }

    /// The step that writes the key must not be published yet.
    pub fn note_written(&self, key: Vec<u8>, step: Step) {
        let bytes = KEY_BYTES + key.len();
        let mut keys = lock(&self.keys);
        if bytes > keys.useful_bytes {
            *keys = Keys {
                lost_through: step,
                ..Keys::default()
            };
            return;
        }
        keys.useful_bytes -= bytes;
        keys.bytes += bytes;
        keys.recent.push_back((step, key));
        while keys.bytes > self.max_bytes
            && let Some((step, key)) = keys.recent.pop_front()
        {
            keys.bytes -= KEY_BYTES + key.len();
            keys.lost_through = step;
        }
    }

    /// Does the same for a step that may write any key.
    pub fn note_all_written(&self, step: Step) {
        *lock(&self.keys) = Keys {
            lost_through: step,
            ..Keys::default()
        };
    }

    /// The step must be published.
    pub fn at(self: &Arc<Self>, step: Step) -> JournalView {
        JournalView {
            journal: self.clone(),
            step,
        }
    }
}

impl JournalView {
    /// Returns the position of this view, and lets the journal record from now on.
    pub fn position(&self) -> Position {
        lock(&self.journal.keys).useful_bytes = self.journal.max_bytes;
        Position {
            state: self.journal.state,
            step: self.step,
        }
    }

    /// Returns the keys that were written after a position and up to this view, or none if they are not all known.
    pub fn keys_since(&self, position: Position) -> Option<Vec<Vec<u8>>> {
        let keys = lock(&self.journal.keys);
        if position.state != self.journal.state || !(keys.lost_through..=self.step).contains(&position.step) {
            return None;
        }
        let after = |last: Step| keys.recent.partition_point(|(step, _)| *step <= last);
        let range = keys.recent.range(after(position.step)..after(self.step));
        let mut written = Vec::from_iter(range.map(|(_, key)| key.clone()));
        drop(keys);
        written.sort_unstable();
        written.dedup();
        Some(written)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a journal with room for so many keys of one byte.
    fn journal(keys: usize) -> Arc<Journal> {
        Journal::new(&NodeCacheBudget::new(keys * (KEY_BYTES + 1) * BUDGET_PART))
    }

    fn keys_since(journal: &Arc<Journal>, position: Position, step: Step) -> Option<Vec<u8>> {
        Some(journal.at(step).keys_since(position)?.concat())
    }

    #[test]
    fn a_view_gives_each_key_once_and_none_of_a_later_step() {
        let journal = journal(10);
        let start = journal.at(0).position();
        for (key, step) in [(b'b', 1), (b'a', 2), (b'b', 2), (b'c', 3)] {
            journal.note_written(vec![key], step);
        }
        assert_eq!(keys_since(&journal, start, 2).unwrap(), b"ab");
        assert_eq!(keys_since(&journal, journal.at(2).position(), 3).unwrap(), b"c");
        assert_eq!(keys_since(&journal, journal.at(3).position(), 3).unwrap(), b"");
        assert_eq!(keys_since(&journal, journal.at(3).position(), 2), None);
    }

    #[test]
    fn a_position_of_another_state_gives_nothing() {
        assert_eq!(keys_since(&journal(10), journal(10).at(0).position(), 0), None);
    }

    #[test]
    fn a_step_that_began_before_the_first_reader_is_not_known() {
        let journal = journal(10);
        journal.note_written(vec![1], 1);
        let position = journal.at(0).position();
        journal.note_written(vec![2], 1);
        assert_eq!(keys_since(&journal, position, 1), None);
    }

    #[test]
    fn a_reader_that_falls_behind_is_told_so_and_others_go_on() {
        let journal = journal(2);
        let mut positions = Vec::new();
        for step in 1..=3 {
            positions.push(journal.at(step - 1).position());
            journal.note_written(vec![step as u8], step);
        }
        assert_eq!(keys_since(&journal, positions[0], 3), None);
        assert_eq!(keys_since(&journal, positions[1], 3).unwrap(), [2, 3]);
    }

    #[test]
    fn a_journal_that_nobody_reads_frees_its_memory() {
        let journal = journal(2);
        journal.at(0).position();
        (1..=4).for_each(|step| journal.note_written(vec![0], step));
        assert_eq!(lock(&journal.keys).recent.capacity(), 0);
    }
}
