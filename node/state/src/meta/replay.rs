//! A cluster that takes the changes of another one after its restore, and a cluster that refuses writes. Both exist from format
//! level 2.

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::Catalogue;
use super::command::Answer;
use super::level::StoredSchema;
use super::restore::RestoredBackup;
use crate::ids::Timestamp;

/// The source has gone on issuing sequences. Beyond this gap, no new entity has the id of a lost one.
pub const SEQUENCE_GAP: u64 = 1 << 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replay {
    /// The source's stream, which had started before the backup was taken.
    pub stream: u64,
    pub state: ReplayState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReplayState {
    /// The restore ends when the changes up to this timestamp of the source are applied.
    Until(Timestamp),
    Following,
    /// The counter is at this timestamp, but the oracle may still issue smaller ones.
    Promoting(Timestamp),
    /// The cluster takes writes, from this timestamp on.
    Promoted(Timestamp),
}

impl Catalogue {
    pub fn replay_state(&self) -> Option<ReplayState> {
        self.replay.map(|replay| replay.state)
    }

    pub fn is_follower(&self) -> bool {
        matches!(
            self.replay_state(),
            Some(ReplayState::Following | ReplayState::Promoting(_))
        )
    }

    /// Returns why clients may not write, with what to do.
    pub fn write_refusal(&self) -> Option<String> {
        if self.is_follower() {
            return Some(format!(
                "this cluster follows cluster {} and takes no writes: write to that cluster, or promote this one with `kotoba \
                 follow promote`",
                self.restored_from().unwrap_or_default()
            ));
        }
        self.read_only_since.map(|_| {
            "this cluster is read-only: write to the cluster that has taken its place, or run `kotoba read-only off`".to_owned()
        })
    }

    pub(super) fn begin_replay(&mut self, backup: &RestoredBackup, replay: Replay) -> Result<Answer, Refusal> {
        let is_own = self
            .settings
            .as_ref()
            .is_some_and(|own| own.cluster_id == backup.of_cluster);
        match replay.state {
            ReplayState::Following if is_own => Err(format!(
                "this cluster has the id {}, and so has the cluster that it is to follow: create the follower with another id",
                backup.of_cluster
            )),
            ReplayState::Following | ReplayState::Until(_) => self.begin_restore(backup, Some(replay)),
            ReplayState::Promoting(_) | ReplayState::Promoted(_) => Err("a restore cannot begin promoted".to_owned()),
        }
    }

    /// Keeps the counter of a follower above that of its source, so that its backups are as good as the source's.
    pub(super) fn skip_sequences(&mut self, to: u64) -> Answer {
        if self.replay_state() == Some(ReplayState::Following) {
            self.counters.next_sequence = self.counters.next_sequence.max(to);
        }
        Answer::Done
    }

    pub(super) fn promote(&mut self, first_timestamp: Timestamp) -> Answer {
        if let Some(replay) = self
            .replay
            .as_mut()
            .filter(|replay| replay.state == ReplayState::Following)
        {
            let counters = &mut self.counters;
            counters.next_timestamp = counters.next_timestamp.max(first_timestamp);
            counters.next_sequence += SEQUENCE_GAP;
            replay.state = ReplayState::Promoting(counters.next_timestamp);
        }
        Answer::Done
    }

    pub(super) fn finish_promotion(&mut self) -> Answer {
        if let Some(replay) = &mut self.replay
            && let ReplayState::Promoting(first) = replay.state
        {
            replay.state = ReplayState::Promoted(first);
        }
        Answer::Done
    }

    /// The schema has a new version, whose fences stop the members that have not seen this command.
    pub(super) fn refuse_writes(&mut self, schema: &StoredSchema, version: u64) -> Result<Answer, Refusal> {
        self.set_schema(schema)?;
        self.read_only_since = Some(version);
        Ok(Answer::Done)
    }
}
