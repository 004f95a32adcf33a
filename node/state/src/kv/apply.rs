//! Applies a partition's log entries: one command in, one answer out.

use bytes::Bytes;

use super::check_txn::check_txn;
use super::command::{Answer, Command, Decided};
use super::digest::{DigestOfCopy, note_digest};
use super::floors::{close_ts, raise_record_floor, raise_version_floor, record_floor, version_floor};
use super::ingest::{ingest, seal};
use super::intents;
use super::one_phase::commit_one_phase;
use super::prepare::prepare;
use super::purge::purge;
use super::receive::{open, receive, receive_from};
use super::records::forget;
use super::split::{self, Queueing, SplitCommand, SplitState};
use crate::machine::{CopyCheck, EntryPosition, StateMachine};
use crate::store::{Read, StoreError, Write};

/// The state machine of a partition. It holds nothing: all state is in the store.
#[derive(Clone, Copy, Debug, Default)]
pub struct PartitionMachine;

impl PartitionMachine {
    /// Applies a decoded command. `at.term` is the term of the entry's own log id, never the leader's present one.
    pub fn apply_command(
        &self,
        store: &mut dyn Write,
        at: EntryPosition,
        command: Command,
    ) -> Result<Answer, StoreError> {
        let is_of_split = matches!(command, Command::Split(_) | Command::NoteDigest);
        match (SplitState::load(store)?, command) {
            (Some(SplitState::Ended(_)), _) if !is_of_split => Ok(Answer::Ended),
            (Some(SplitState::Frozen(_)), _) if !is_of_split => Ok(Answer::Frozen),
            // The children must get everything that the floors promise.
            (Some(SplitState::Sending(_)), Command::RecordFloor { .. }) => Ok(Answer::RecordFloor {
                floor: record_floor(store)?,
                blocked_by: None,
            }),
            (Some(SplitState::Sending(_)), Command::VersionFloor { .. }) => Ok(Answer::VersionFloor {
                floor: version_floor(store)?,
                more: false,
            }),
            // Each command of a batch queues its own rows.
            (_, batch @ Command::Batch(_)) => Self::run(store, at, batch),
            (Some(SplitState::Sending(_)), command) => Self::run(&mut Queueing { store, index: at.index }, at, command),
            (_, command) => Self::run(store, at, command),
        }
    }

    fn run_batch(store: &mut dyn Write, at: EntryPosition, commands: &[Bytes]) -> Result<Answer, StoreError> {
        let mut answers = Vec::with_capacity(commands.len());
        for command in commands {
            let command = Command::decode(command).map_err(StoreError::new)?;
            answers.push(PartitionMachine.apply_command(store, at, command)?);
        }
        Ok(Answer::Batch(answers))
    }

    fn run(store: &mut dyn Write, at: EntryPosition, command: Command) -> Result<Answer, StoreError> {
        match command {
            Command::Prepare(command) => prepare(store, command, None).map(Answer::Prepare),
            Command::CheckTxn(command) => check_txn(store, &command).map(Answer::CheckTxn),
            Command::ResolveIntents { txn, decided } => {
                let has_more = intents::resolve(store, txn, decided)?;
                Ok(if has_more {
                    Answer::PartlyResolved
                } else {
                    Answer::Resolved
                })
            }
            Command::Forget(resolved) => {
                let mut forgotten = resolved.iter().map(|resolved| forget(store, resolved));
                forgotten
                    .try_for_each(|forgotten| forgotten)
                    .map(|()| Answer::Forgotten)
            }
            Command::CommitOnePhase(command) => commit_one_phase(store, at.term, command).map(Answer::OnePhase),
            Command::CloseTs { closed } => close_ts(store, closed),
            Command::RecordFloor { floor, max_records } => raise_record_floor(store, floor, max_records),
            Command::VersionFloor { floor, max_versions } => raise_version_floor(store, floor, max_versions),
            Command::PrepareBehind {
                committed,
                prepare: command,
            } => {
                for (txn, at) in committed {
                    intents::resolve(store, txn, Decided::Committed(at))?;
                }
                prepare(store, command, None).map(Answer::Prepare)
            }
            Command::Stage {
                piece,
                prepare: command,
            } => prepare(store, command, Some(piece)).map(Answer::Prepare),
            Command::NoteDigest => note_digest(store, at.index).map(|()| Answer::DigestNoted),
            Command::Ingest(pairs) => ingest(store, &pairs).map(|()| Answer::Ingested),
            Command::Seal { snapshot } => seal(store, snapshot).map(Answer::Sealed),
            Command::SetChanges(recording) => recording.begin(store).map(|()| Answer::ChangesSet),
            Command::Split(command) => split::apply(store, &command).map(Answer::Split),
            Command::Receive(page) => receive(store, &page).map(Answer::Received),
            Command::ReceiveFrom { parent, page } => receive_from(store, parent, &page).map(Answer::Received),
            Command::Open(parent) => open(store, &parent).map(|()| Answer::Opened),
            Command::Batch(commands) => Self::run_batch(store, at, &commands),
            Command::Purge(command) => purge(store, &command),
        }
    }
}

impl StateMachine for PartitionMachine {
    fn apply(&self, store: &mut dyn Write, at: EntryPosition, command: &[u8]) -> Result<Vec<u8>, StoreError> {
        let command = Command::decode(command).map_err(StoreError::new)?;
        let answer = self.apply_command(store, at, command)?;
        Ok(answer.encode())
    }

    fn is_heavy(&self, store: &dyn Read, command: &[u8]) -> bool {
        /// A longer command lists its keys, so its length tells its cost; it is not decoded twice.
        const SHORT_BYTES: usize = 64;
        match (command.len() <= SHORT_BYTES).then(|| Command::decode(command)) {
            Some(Ok(Command::ResolveIntents { txn, .. })) => intents::has_many_intents(store, txn),
            decoded => matches!(
                decoded,
                Some(Ok(Command::RecordFloor { .. }
                    | Command::VersionFloor { .. }
                    | Command::Purge(_)
                    | Command::Split(SplitCommand::Cancel(_))))
            ),
        }
    }

    fn check_copy(&self) -> Option<Box<dyn CopyCheck>> {
        Some(Box::new(DigestOfCopy::default()))
    }
}
