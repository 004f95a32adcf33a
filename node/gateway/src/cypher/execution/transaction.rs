//! What an attempt has read and written at one snapshot.

use kotoba_cypher::Changes;
use tokio::time::Instant;

use super::Attempt;
use super::triggers::CommitRules;
use crate::admission::{Grant, UNCOUNTED_BYTES};
use crate::cypher::Failure;
use crate::cypher::read_set::ReadSet;
use crate::snapshot::Snapshot;

/// The work that one commit checks and writes. A replay and each batch begin a new one.
pub(super) struct Transaction {
    pub opened: Instant,
    /// The snapshot is taken at the first read.
    pub snapshot: Option<Snapshot>,
    pub read_set: ReadSet,
    /// These are empty while a statement has them.
    pub changes: Changes,
    pub changes_grant: Option<Grant>,
    /// These are chosen just before the commit.
    pub rules: Option<CommitRules>,
}

impl Transaction {
    pub fn new() -> Self {
        Transaction {
            opened: Instant::now(),
            snapshot: None,
            read_set: ReadSet::default(),
            changes: Changes::default(),
            changes_grant: None,
            rules: None,
        }
    }
}

impl Attempt {
    pub(super) fn forget_work(&mut self) {
        self.transaction = Transaction::new();
    }

    /// Counts the memory of the changes, which wait for the commit for as long as the client likes.
    pub(super) fn count_changes(&mut self) -> Result<(), Failure> {
        let (budget, bytes) = (&self.gateway.admission.long_queries, self.transaction.changes.bytes());
        self.transaction.changes_grant = None;
        if bytes > UNCOUNTED_BYTES && !self.batches.is_batch {
            self.transaction.changes_grant = Some(budget.take_now(self.client, bytes)?);
        }
        Ok(())
    }
}
