//! Whether the cluster records its changes, and for how long. This exists from format level 2.

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::Catalogue;
use super::command::Answer;
use crate::ids::Timestamp;

pub const MAX_CHANGE_RETENTION_S: u32 = 7 * 24 * 60 * 60;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeSettings {
    /// Identifies one period of recording, or one pause. It is the time at which that began, so that a cluster which is founded
    /// again under its old id has other streams. It is 0 if changes were never enabled.
    pub stream: u64,
    /// It is 0 during a pause.
    pub retention_s: u32,
    /// A timestamp that was taken after all partitions had learnt of this stream.
    pub start: Option<Timestamp>,
    /// The time that an archive has reported to reach, in milliseconds since the epoch.
    pub archived_ms: Option<u64>,
}

impl ChangeSettings {
    pub fn is_enabled(&self) -> bool {
        self.retention_s > 0
    }

    /// Returns the timestamp above which all changes are recorded.
    pub fn recorded_after(&self) -> Option<Timestamp> {
        self.start.filter(|_| self.is_enabled())
    }

    /// Returns whether the partitions have yet to be told.
    pub fn is_pending(&self) -> bool {
        self.stream > 0 && self.start.is_none()
    }

    pub(super) fn begin_stream(&mut self, now_ms: u64) {
        self.stream = now_ms.max(self.stream + 1);
        (self.start, self.archived_ms) = (None, None);
    }
}

impl Catalogue {
    pub(super) fn set_changes(&mut self, retention_s: u32, now_ms: u64) -> Result<Answer, Refusal> {
        if retention_s > MAX_CHANGE_RETENTION_S {
            return Err(format!(
                "changes are kept for at most {MAX_CHANGE_RETENTION_S} s, which is a week: archive older ones with `kotoba \
                 backup archive`"
            ));
        }
        if self.changes.is_enabled() != (retention_s > 0) {
            self.changes.begin_stream(now_ms);
        }
        self.changes.retention_s = retention_s;
        Ok(Answer::Done)
    }

    /// Restored pairs have no change rows, so a stream starts only after a restore.
    pub(super) fn start_changes(&mut self, stream: u64, start: Timestamp) -> Answer {
        if self.changes.stream == stream && self.open_restore().is_none() {
            self.changes.start.get_or_insert(start);
        }
        Answer::Done
    }

    pub(super) fn note_archived(&mut self, stream: u64, time_ms: u64) -> Answer {
        if self.changes.stream == stream {
            self.changes.archived_ms = self.changes.archived_ms.max(Some(time_ms));
        }
        Answer::Done
    }
}
