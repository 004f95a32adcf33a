//! The checks of promises that a serial order alone does not cover: explicit locks, `IN TRANSACTIONS` and unique constraints.

use super::{History, Outcome, State, Write};
use crate::counts::Counts;
use crate::model::Step;

impl History {
    fn committed(&self) -> impl Iterator<Item = (i64, &Write)> {
        let numbers = self.stream.iter().flat_map(|commit| &commit.numbers);
        numbers.map(|number| (*number, &self.writes[number]))
    }

    /// A holder that has lost its lock cannot commit. So nobody else has locked or changed the list while a committed one held it.
    pub(super) fn check_locks(&self, counts: &mut Counts) -> Result<(), String> {
        let mut waits = 0;
        for (number, holder) in self.committed() {
            let Some((list, held)) = &holder.lock else {
                continue;
            };
            let needs_lock =
                |step: &Step| matches!(step, Step::Append { list: own } | Step::Lock { list: own } if own == list);
            for (other_number, other) in self.committed() {
                if other_number == number || !other.steps.iter().any(needs_lock) {
                    continue;
                }
                let has_locked = other
                    .lock
                    .as_ref()
                    .is_some_and(|(own, other)| own == list && held.contains(&other.start));
                let has_written = other.outcome == Outcome::Acknowledged
                    && held.contains(&other.began)
                    && held.contains(&other.ended);
                if has_locked || has_written {
                    return Err(format!(
                        "transaction {other_number} has ignored the lock of {holder:?}: {other:?}"
                    ));
                }
                waits += u64::from(held.contains(&other.began));
            }
        }
        counts.add("transactions that waited for an explicit lock", waits);
        Ok(())
    }

    /// The transactions of one statement commit in their order, and none commits after one has failed.
    pub(super) fn check_batches(&self, counts: &mut Counts) -> Result<(), String> {
        let mut later_batches = 0;
        for (position, (number, write)) in self.committed().enumerate() {
            let Some(previous) = write.follows else {
                continue;
            };
            if !self.committed().take(position).any(|(other, _)| other == previous) {
                return Err(format!(
                    "transaction {number} has committed without its predecessor {previous}"
                ));
            }
            later_batches += 1;
        }
        counts.add("later transactions of IN TRANSACTIONS", later_batches);
        Ok(())
    }

    pub(super) fn check_unique_tags(&self, states: &[State], counts: &mut Counts) -> Result<(), String> {
        let with_duplicates = Vec::from_iter(states.iter().filter(|state| !state.graph.has_unique_tags()));
        for number in with_duplicates.iter().flat_map(|state| &state.commit.numbers) {
            let write = &self.writes[number];
            let mut periods = self.unique_tags.iter();
            let was_enforced = periods.any(|period| period.contains(&write.began) && period.contains(&write.ended));
            if was_enforced && write.outcome == Outcome::Acknowledged {
                return Err(format!(
                    "two tags have one key after transaction {number}, despite their constraint: {write:?}"
                ));
            }
        }
        counts.add(
            "states with duplicates while a constraint was dropped",
            with_duplicates.len() as u64,
        );
        let has_moved_tag = |write: &Write| {
            let mut steps = write.steps.iter().zip(&write.results);
            steps.any(|(step, moved)| matches!(step, Step::MoveTags { from, to } if from != to) && moved[0] > 0)
        };
        let moves = self.committed().filter(|(_, write)| has_moved_tag(write)).count();
        counts.add("changes of a unique value", moves as u64);
        Ok(())
    }
}
