//! What a transaction writes where that follows from what it reads, such as the new version of a node.

use std::mem;

use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::Timestamp;
use kotoba_state::partition::Key;

use super::{Acknowledgement, CommitError, Coordinator, ReadError, Transaction, Writes};

/// A machine without I/O: asked with the answers to its last reads, it says what is next.
pub struct Update {
    /// What it reads first.
    pub reads: Vec<Read>,
    pub next: Box<dyn FnMut(Vec<Answer>) -> UpdateStep + Send>,
    /// What it brings along, about.
    pub bytes: usize,
}

pub enum UpdateStep {
    Read(Vec<Read>),
    Write(Writes),
    /// Nothing is to be written. Whoever asked for it knows why.
    End,
}

/// What an update came to.
pub(super) struct Decided {
    pub writes: Option<Writes>,
    /// The single keys that it has read.
    pub read: Vec<Key>,
}

impl Update {
    /// The single keys among its first reads.
    pub fn first_keys(&self) -> impl Iterator<Item = &Key> + Clone {
        self.reads.iter().filter_map(Read::single_key)
    }
}

impl Coordinator {
    /// Reads and commits; none where nothing is written.
    pub async fn update(
        &self,
        update: Update,
        acknowledgement: Acknowledgement,
    ) -> Result<Option<Timestamp>, CommitError> {
        let mut transaction = self.begin_to_be_told(acknowledgement);
        let decided = transaction.decide(vec![update], super::MAX_TRANSACTION_BYTES).await?;
        match decided.into_iter().next().and_then(|decided| decided.writes) {
            Some(writes) => transaction.commit(writes).await.map(Some),
            None => Ok(None),
        }
    }
}

impl Transaction<'_> {
    /// Reads for all of them, step by step, at its one snapshot.
    pub(super) async fn decide(
        &mut self,
        mut updates: Vec<Update>,
        max_bytes: usize,
    ) -> Result<Vec<Decided>, ReadError> {
        let mut decided = Vec::with_capacity(updates.len());
        let mut open = Vec::with_capacity(updates.len());
        for (at, update) in updates.iter_mut().enumerate() {
            let (writes, read) = (None, Vec::new());
            decided.push(Decided { writes, read });
            open.push((at, mem::take(&mut update.reads)));
        }
        while !open.is_empty() {
            let reads = open.iter().flat_map(|(_, reads)| reads.iter().cloned()).collect();
            let mut answers = self.read_within(reads, max_bytes).await?.into_iter();
            for (at, reads) in mem::take(&mut open) {
                decided[at]
                    .read
                    .extend(reads.iter().filter_map(Read::single_key).cloned());
                match (updates[at].next)(answers.by_ref().take(reads.len()).collect()) {
                    UpdateStep::Read(reads) => open.push((at, reads)),
                    UpdateStep::Write(writes) => decided[at].writes = Some(writes),
                    UpdateStep::End => {}
                }
            }
        }
        Ok(decided)
    }
}

impl From<ReadError> for CommitError {
    /// Nothing was applied: the commit was never begun.
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Unavailable(_) | ReadError::TooOld | ReadError::Changed => {
                CommitError::Unavailable(error.to_string())
            }
            ReadError::TooMuch { .. } => CommitError::TooLarge(error.to_string()),
            ReadError::Lost(cause) | ReadError::Broken(cause) => CommitError::Broken(cause),
        }
    }
}
