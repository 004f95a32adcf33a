//! Makes the entries of an index agree with the records again.
//!
//! A repair is a series of ordinary transactions, and the state of the index does not change. Searches therefore keep using the
//! index, and a constraint stays enforced. A repair that is interrupted can be started again.

use kotoba_graph::id::{SLOTS, Slot};
use kotoba_graph::schema::Violation;
use kotoba_transaction::CommitError;
use tokio::time::{Instant, sleep};

use super::builder::SLOTS_AT_ONCE;
use super::fill::Fill;
use crate::Gateway;
use crate::operations::LAST_PAUSE;

pub enum Repaired {
    Whole,
    /// The index is still being built, or was dropped meanwhile.
    NotOnline,
    /// The records violate the constraint, and the repair has stopped there.
    Violated(Violation),
}

#[derive(Clone, Copy)]
enum Part {
    Surplus(Slot, Slot),
    Missing(Slot, Slot),
    Markers,
}

impl Gateway {
    pub(crate) async fn repair_rule(&self, id: u32) -> Result<Repaired, CommitError> {
        let ranges = (0..SLOTS).step_by(SLOTS_AT_ONCE.into()).filter_map(|first| {
            let last = Slot::new(first + SLOTS_AT_ONCE - 1)?;
            Some((Slot::new(first)?, last))
        });
        // Surplus entries go first. Otherwise a stale entry of a unique index would look like a duplicate.
        let surplus = ranges.clone().map(|(first, last)| Part::Surplus(first, last));
        let missing = ranges.map(|(first, last)| Part::Missing(first, last));
        for part in surplus.chain(missing).chain([Part::Markers]) {
            match self.repair_with_retries(id, part).await? {
                Repaired::Whole => {}
                stopped => return Ok(stopped),
            }
        }
        Ok(Repaired::Whole)
    }

    async fn repair_with_retries(&self, id: u32, part: Part) -> Result<Repaired, CommitError> {
        let mut deadline = None;
        loop {
            match self.repair_part(id, part).await {
                Err(
                    error @ (CommitError::Conflict(_)
                    | CommitError::Locked
                    | CommitError::Unavailable(_)
                    | CommitError::UnknownOutcome(_)),
                ) => {
                    if *deadline.get_or_insert(Instant::now() + self.request_timeout) < Instant::now() {
                        return Err(error);
                    }
                    sleep(LAST_PAUSE.mul_f64(rand::random())).await;
                }
                ended => return ended,
            }
        }
    }

    async fn repair_part(&self, id: u32, part: Part) -> Result<Repaired, CommitError> {
        let schema = self.schemas.get()?.for_writers;
        let Some(rule) = schema.rule(id).filter(|rule| schema.is_usable(rule)) else {
            return Ok(Repaired::NotOnline);
        };
        let fill = Fill {
            coordinator: &self.coordinator,
            schema: &schema,
            rule,
        };
        match part {
            Part::Surplus(first, last) => fill.remove_surplus(first, last).await?,
            Part::Missing(first, last) => {
                if let Some(violation) = fill.add(first, last).await? {
                    return Ok(Repaired::Violated(violation));
                }
            }
            Part::Markers => fill.write_markers().await?,
        }
        Ok(Repaired::Whole)
    }
}
