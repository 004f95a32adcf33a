//! The restore of a backup into a cluster that was never written. Clients are refused from its beginning until it is done.

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::{Catalogue, Counters};
use super::cluster_schema::ClusterSchema;
use super::command::Answer;
use super::level::StoredSchema;
use super::replay::{Replay, ReplayState};
use crate::ids::Timestamp;

/// The backup that `kotoba load --initial` builds from files names this as its cluster.
pub const FIRST_LOAD: &str = "kotoba-load-initial";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restore {
    pub backup: RestoredBackup,
    /// Of the backup's objects, the first so many are ingested.
    pub objects_loaded: u32,
    pub phase: RestorePhase,
}

/// What the cluster has to know of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoredBackup {
    pub id: String,
    pub of_cluster: String,
    pub snapshot: Timestamp,
    pub digest: [u8; 32],
    pub objects: u32,
    /// The counters go on here.
    pub first_timestamp: Timestamp,
    pub first_sequence: u64,
    /// A [`ClusterSchema`] of its databases, indexes and constraints, none of them built; empty where it has none.
    #[serde(with = "serde_bytes")]
    pub schema: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RestorePhase {
    Loading,
    /// The digests were equal.
    Indexing,
    /// With the constraints that the data break, and why.
    Done(Vec<String>),
    /// The digests differ: the cluster stays closed for ever.
    Failed,
    /// The digests were equal, and the changes after the backup are applied. Indexing follows. From format level 2 on.
    Replaying,
}

impl Catalogue {
    /// The restore for which clients are refused.
    pub fn open_restore(&self) -> Option<&Restore> {
        let is_open = |restore: &&Restore| !matches!(restore.phase, RestorePhase::Done(_));
        self.restore.as_ref().filter(is_open)
    }

    /// Returns the id of the cluster whose backup was restored into this one.
    pub fn restored_from(&self) -> Option<&str> {
        Some(self.restore.as_ref()?.backup.of_cluster.as_str()).filter(|cluster| *cluster != FIRST_LOAD)
    }

    pub(super) fn refuse_while_loading(&self) -> Result<(), Refusal> {
        match self.restore.as_ref().map(|restore| &restore.phase) {
            Some(RestorePhase::Loading | RestorePhase::Replaying | RestorePhase::Failed) => {
                Err("a backup is being restored".to_owned())
            }
            Some(RestorePhase::Indexing | RestorePhase::Done(_)) | None => Ok(()),
        }
    }

    /// Every entity needs a sequence, so a cluster that has leased none holds none.
    pub fn has_been_written(&self) -> bool {
        self.counters.next_sequence != Counters::default().next_sequence
            || self.schema.revision > 0
            || self.databases.counters.last_number > 0
    }

    pub(super) fn begin_restore(&mut self, backup: &RestoredBackup, replay: Option<Replay>) -> Result<Answer, Refusal> {
        match &self.restore {
            Some(begun) if begun.backup == *backup && self.replay == replay => return Ok(Answer::Done),
            Some(begun) if begun.backup.id == backup.id && self.replay != replay => {
                let how = match self.replay_state() {
                    None => "without --to and --follower".to_owned(),
                    Some(ReplayState::Until(at)) => format!("with --to {at}"),
                    Some(ReplayState::Following) => "with --follower".to_owned(),
                    Some(ReplayState::Promoting(_) | ReplayState::Promoted(_)) => "and was then promoted".to_owned(),
                };
                return Err(format!(
                    "this cluster has taken the backup {} {how}: repeat that command, or restore into a new cluster",
                    backup.id
                ));
            }
            Some(begun) => {
                return Err(format!(
                    "this cluster has taken the backup {} already, and takes no other: restore into a new cluster",
                    begun.backup.id
                ));
            }
            None => {}
        }
        if self.has_been_written() {
            return Err(
                "this cluster has been written, and a backup is restored only into one that never was: restore into a new cluster"
                    .to_owned(),
            );
        }
        if self.is_partition_count_changing() {
            return Err(
                "the partitions are being split or merged: try again when `kotoba status` shows that this has ended"
                    .to_owned(),
            );
        }
        let counters = &mut self.counters;
        counters.next_sequence = counters.next_sequence.max(backup.first_sequence);
        counters.next_timestamp = counters.next_timestamp.max(backup.first_timestamp);
        self.replay = replay;
        if self.changes.is_enabled() {
            self.changes.begin_stream(0);
        }
        self.restore = Some(Restore {
            backup: backup.clone(),
            objects_loaded: 0,
            phase: RestorePhase::Loading,
        });
        Ok(Answer::Done)
    }

    pub(super) fn note_loaded(&mut self, objects: u32) -> Result<Answer, Refusal> {
        let restore = self.restore.as_mut().ok_or("no restore was begun")?;
        restore.objects_loaded = objects.clamp(restore.objects_loaded, restore.backup.objects);
        Ok(Answer::Done)
    }

    /// A step that comes late changes nothing.
    pub(super) fn advance_restore(&mut self, to: &RestorePhase) -> Result<Answer, Refusal> {
        let before_indexing = match self.replay_state() {
            Some(ReplayState::Until(_)) => RestorePhase::Replaying,
            Some(_) | None => RestorePhase::Loading,
        };
        let restore = self.restore.as_mut().ok_or("no restore was begun")?;
        match (&restore.phase, to) {
            (from, RestorePhase::Indexing) if *from == before_indexing => {
                let saved = ClusterSchema::decode(&restore.backup.schema).map_err(|error| error.to_string())?;
                self.databases.add_all(&saved);
                if !saved.default_rules.is_empty() {
                    let bytes = saved.default_rules;
                    self.schema = StoredSchema { revision: 1, bytes };
                }
            }
            (RestorePhase::Loading, RestorePhase::Replaying) if before_indexing == RestorePhase::Replaying => {}
            (RestorePhase::Loading, RestorePhase::Failed) | (RestorePhase::Indexing, RestorePhase::Done(_)) => {}
            _ => return Ok(Answer::Done),
        }
        restore.phase = to.clone();
        Ok(Answer::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::meta::{Command, Hold};

    fn backup(id: &str) -> RestoredBackup {
        RestoredBackup {
            id: id.to_owned(),
            of_cluster: "c".to_owned(),
            snapshot: Timestamp(5),
            digest: [9; 32],
            objects: 3,
            first_timestamp: Timestamp(6),
            first_sequence: 7,
            schema: vec![8],
        }
    }

    #[test]
    fn the_forms_are_frozen() {
        let begin = [&[1, 26, 1, b'b', 1, b'c', 5][..], &[9; 32], &[3, 6, 7, 1, 8]].concat();
        assert_eq!(Command::BeginRestore(backup("b")).encode(), begin);
        assert_eq!(Command::NoteLoaded { objects: 2 }.encode(), [1, 27, 2]);
        let done = RestorePhase::Done(vec!["x".to_owned()]);
        assert_eq!(Command::AdvanceRestore(done).encode(), [1, 28, 2, 1, 1, b'x']);
        let (backup, snapshot) = ("b".to_owned(), Timestamp(5));
        assert_eq!(Command::Release { backup: backup.clone() }.encode(), [1, 25, 1, b'b']);
        let (hold, now_ms) = (Hold { snapshot, until_ms: 7 }, 6);
        assert_eq!(
            Command::Hold { backup, hold, now_ms }.encode(),
            [1, 24, 1, b'b', 5, 7, 6]
        );
    }

    #[test]
    fn only_a_cluster_that_was_never_written_takes_a_backup_and_only_one() {
        let mut written = Catalogue::default();
        written.lease_sequences(1).unwrap();
        assert!(
            written
                .begin_restore(&backup("a"), None)
                .unwrap_err()
                .contains("has been written")
        );

        let mut empty = Catalogue::default();
        empty.begin_restore(&backup("a"), None).unwrap();
        assert_eq!(
            (empty.counters.next_timestamp, empty.counters.next_sequence),
            (Timestamp(6), 7)
        );
        assert!(empty.lease_sequences(1).is_err());
        empty.note_loaded(2).unwrap();
        empty.begin_restore(&backup("a"), None).unwrap();
        empty.note_loaded(1).unwrap();
        assert_eq!(empty.open_restore().unwrap().objects_loaded, 2);
        assert!(
            empty
                .begin_restore(&backup("b"), None)
                .unwrap_err()
                .contains("backup a")
        );
    }

    #[test]
    fn phases_only_go_forward_and_a_failed_restore_never_opens() {
        let after = |steps: &[RestorePhase]| {
            let mut catalogue = Catalogue::default();
            catalogue.begin_restore(&backup("a"), None).unwrap();
            steps.iter().for_each(|to| drop(catalogue.advance_restore(to)));
            (catalogue.open_restore().is_none(), catalogue.schema.revision)
        };
        let done = || RestorePhase::Done(Vec::new());
        assert_eq!(after(&[done()]), (false, 0));
        assert_eq!(
            after(&[RestorePhase::Failed, RestorePhase::Indexing, done()]),
            (false, 0)
        );
        assert_eq!(
            after(&[RestorePhase::Indexing, done(), RestorePhase::Indexing]),
            (true, 1)
        );
    }
}
