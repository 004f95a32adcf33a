//! The change stream, time travel, and applying the changes of another cluster. All of this needs format level 2.

mod apply;
mod authors;
mod batches;
mod cursor;
mod ends;
mod events;
mod past;
mod rules;
mod switches;

pub use apply::{Applied, TIMESTAMP_GAP};
pub use batches::{BatchPage, BatchRequest};
pub(crate) use events::EventCursor;

use kotoba_graph::change::{Position, time_text};
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::{Answer, Command, LEVEL_OF_CHANGES};

use crate::Gateway;
use crate::failure::{Failure, code};

/// A period of recording that has started.
#[derive(Clone, Copy, Debug)]
struct Stream {
    id: u64,
    /// All changes above this timestamp are recorded.
    start: Timestamp,
    retention_s: u32,
}

impl Gateway {
    /// This member's catalogue may lag behind the command that has enabled the changes, so it is renewed before a refusal.
    async fn stream(&self) -> Result<Stream, Failure> {
        let known = || {
            let settings = self.schemas.catalogue().changes;
            Some(Stream {
                id: settings.stream,
                start: settings.recorded_after()?,
                retention_s: settings.retention_s,
            })
        };
        if let Some(stream) = known() {
            return Ok(stream);
        }
        self.refresh_schema().await?;
        known().ok_or_else(|| match self.schemas.catalogue().changes.is_enabled() {
            true => Failure::new(code::UNAVAILABLE, "the change stream is starting: try again"),
            false => Failure::new(
                code::CHANGES_DISABLED,
                "this cluster does not record its changes: run `kotoba changes enable`, or set spec.changes on Kubernetes",
            ),
        })
    }

    fn cluster_id(&self) -> String {
        let catalogue = self.schemas.catalogue();
        let settings = catalogue.settings.as_ref();
        settings.map(|settings| settings.cluster_id.clone()).unwrap_or_default()
    }

    /// A position is valid only in the database that has given it.
    fn owner_of_positions(&self) -> String {
        Position::owner(&self.cluster_id(), self.database())
    }

    /// Returns the oldest timestamp after which a consumer may begin.
    async fn earliest(&self, stream: Stream) -> Result<Timestamp, Failure> {
        let retention = std::time::Duration::from_secs(stream.retention_s.into());
        let retained = self.read_timeline(move |timeline, view| timeline.issued_before(view, retention));
        Ok(stream.start.max(retained.await?).max(self.highest_floor().await?))
    }

    /// Explains that the changes after some position are gone.
    async fn changes_are_gone(&self, stream: Stream) -> Failure {
        let explained = async {
            let earliest = self.earliest(stream).await?;
            let message = format!(
                "the changes after this position are not kept, because they are older than the retention of {} s or than \
                 the start of the stream, or because a disk was full. The oldest position is {}, of {}. Begin again from an \
                 export or a backup",
                stream.retention_s,
                Position::after(earliest.0).to_text(&self.owner_of_positions()),
                time_text(self.time_of(earliest).await?)
            );
            Ok(Failure::new(code::CHANGES_GONE, message))
        };
        explained.await.unwrap_or_else(|failure| failure)
    }

    fn check_level_of_changes(&self, what: &str) -> Result<(), Failure> {
        match self.schemas.level() >= LEVEL_OF_CHANGES {
            true => Ok(()),
            false => Err(Failure::new(
                code::LEVEL_TOO_LOW,
                format!("{what} cannot be used until the upgrade is finished: see `kotoba upgrade status`"),
            )),
        }
    }

    pub(crate) async fn propose(&self, command: Command) -> Result<(), Failure> {
        match self.schemas.meta().propose(&command, self.request_timeout).await {
            Ok(Answer::Refused(reason)) => Err(refused(reason)),
            Ok(_) => Ok(()),
            Err(error) => Err(Failure::new(code::UNAVAILABLE, error)),
        }
    }
}

fn refused(reason: impl ToString) -> Failure {
    Failure::new(code::INVALID_REQUEST, reason)
}

fn broken(error: impl ToString) -> Failure {
    Failure::new(code::BROKEN, error)
}
