//! Applying entries: for a replica that runs, and in memory over the file of one that has stopped.

use std::sync::Arc;

use kotoba_state::machine::{EntryPosition, StateMachine};

use super::error::StateError;
use super::file::{Applied, StateFile};
use super::layers::{Base, Layers};
use super::transaction::Transaction;
use super::view::StateView;
use crate::types::{Answer, Entry, Payload, ReplicaKey, StoredMembership};

/// A state that is never checkpointed.
pub struct Replay {
    key: ReplicaKey,
    layers: Layers,
    pub applied: Applied,
}

impl Replay {
    pub fn over(key: ReplicaKey, file: StateFile) -> Result<Self, StateError> {
        Ok(Replay {
            key,
            applied: file.applied()?,
            layers: Layers::of_file(Base::pin(Arc::new(file))?),
        })
    }

    pub fn apply(&mut self, machine: &dyn StateMachine, entries: &[Entry]) -> Result<(), StateError> {
        self.layers.forget_unseen();
        let mut transaction = Transaction::after(&self.layers);
        apply_each(self.key, machine, &mut transaction, entries, &mut self.applied)?;
        self.layers = self.layers.at(transaction.step());
        Ok(())
    }

    pub fn into_view(self) -> StateView {
        StateView::new(self.layers, Arc::new(self.applied))
    }
}

pub(super) fn apply_each(
    key: ReplicaKey,
    machine: &dyn StateMachine,
    store: &mut Transaction,
    entries: &[Entry],
    applied: &mut Applied,
) -> Result<Vec<Answer>, StateError> {
    let mut answers = Vec::with_capacity(entries.len());
    for Entry { log_id, payload } in entries {
        let answer = match payload {
            Payload::Blank => Vec::new(),
            Payload::Normal(command) => {
                let (term, index) = (log_id.committed_leader_id().term, log_id.index());
                let applied = machine.apply(store, EntryPosition { term, index }, &command.bytes);
                applied.map_err(|source| StateError::Apply { key, index, source })?
            }
            Payload::Membership(membership) => {
                applied.membership = StoredMembership::new(Some(*log_id), membership.clone());
                Vec::new()
            }
        };
        applied.log_id = Some(*log_id);
        answers.push(Answer(answer));
    }
    Ok(answers)
}
