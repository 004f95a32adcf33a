//! At which snapshot a query reads, and which replicas may answer it: the consistency levels.
//!
//! | level | snapshot | answered by |
//! |---|---|---|
//! | Strong | taken now; or known before, where what is read has not changed since; of one node its newest version's, or later | leaders, behind a read barrier; or replicas of this member that, where nothing has changed, are far enough as their leaders say |
//! | Read-your-writes | a recent closed one, or the client's bookmark if that is newer | the nearest replica that has reached it, else the leader |
//! | Eventual | the newest that all partitions have closed | the nearest replica, else the leader |

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::Catalogue;
use kotoba_transaction::{CLOSE_INTERVAL, ClosedSnapshot, ClosedSnapshots, Coordinator, ReadError, ReadFrom};

use crate::QueryError;

/// The staleness that an Eventual read bears where it names none: longer than it takes to find a new leader.
const DEFAULT_MAX_STALENESS: Duration = Duration::from_secs(10);
/// A leader may delay a request to close a timestamp by one interval, so closed snapshots cannot keep a smaller bound than this.
const MIN_CLOSED_STALENESS: Duration = CLOSE_INTERVAL.saturating_mul(2);

/// What a query must see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reading {
    pub level: Level,
    /// The snapshot is not older. Of no meaning to Eventual.
    pub bookmark: Timestamp,
    /// The past, as it was at this timestamp.
    pub as_of: Option<Timestamp>,
    pub max_staleness: Option<Duration>,
}

impl Reading {
    /// Returns false if a member can choose the snapshot from what it knows.
    pub fn needs_majority(&self) -> bool {
        self.level == Level::Strong && self.as_of.is_none()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Strong,
    ReadYourWrites,
    Eventual,
}

/// The snapshot of one query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Snapshot {
    pub at: Timestamp,
    pub from: ReadFrom,
    /// Everything acknowledged longer ago than this is in it. Zero for a snapshot that was asked for by its timestamp.
    pub staleness: Duration,
}

/// The timestamps that the source of a restored cluster may have issued after its backup.
///
/// The cluster has no versions for them. It lacks the source's later changes, or has applied them under timestamps of its own.
#[derive(Clone, Copy, Debug, Default)]
pub struct ForeignTimestamps {
    backup: Timestamp,
    first_own: Timestamp,
}

impl ForeignTimestamps {
    pub fn of(catalogue: &Catalogue) -> Self {
        let of_restore = catalogue.restore.as_ref().map(|restore| ForeignTimestamps {
            backup: restore.backup.snapshot,
            first_own: restore.backup.first_timestamp,
        });
        of_restore.unwrap_or_default()
    }

    pub fn contains(self, at: Timestamp) -> bool {
        self.backup < at && at < self.first_own
    }
}

/// Where snapshots come from.
#[derive(Clone, Copy)]
pub struct Snapshots<'a> {
    pub coordinator: &'a Coordinator,
    pub closed: &'a Arc<ClosedSnapshots>,
    pub foreign: ForeignTimestamps,
}

impl Snapshots<'_> {
    pub async fn of(&self, reading: Reading) -> Result<Snapshot, QueryError> {
        let snapshot = self.at_level(reading).await?;
        if !self.foreign.contains(snapshot.at) {
            return Ok(snapshot);
        }
        if reading.as_of.is_some() {
            return Err(QueryError::BeforeRestore(snapshot.at.0));
        }
        Ok(exactly(self.coordinator.snapshot_to_read().await?, ReadFrom::Leaders))
    }

    async fn at_level(&self, reading: Reading) -> Result<Snapshot, QueryError> {
        let from = match reading.level {
            Level::Strong => ReadFrom::Leaders,
            Level::ReadYourWrites | Level::Eventual => ReadFrom::Replicas,
        };
        if let Some(at) = reading.as_of {
            self.check_issued(at).await?;
            return Ok(exactly(at, from));
        }
        match reading.level {
            Level::Strong => {
                let now = self.coordinator.snapshot_to_read().await?;
                match reading.bookmark > now {
                    true => Err(QueryError::Bookmark(reading.bookmark.0)),
                    false => Ok(exactly(now, from)),
                }
            }
            Level::ReadYourWrites => self.at_least(reading.bookmark).await,
            Level::Eventual => {
                let bound = reading.max_staleness.unwrap_or(DEFAULT_MAX_STALENESS);
                if bound < MIN_CLOSED_STALENESS {
                    let now = self.coordinator.snapshot_to_read().await?;
                    return Ok(exactly(now, ReadFrom::Leaders));
                }
                let closed = self.closed.take(bound).await.map_err(ReadError::from)?;
                Ok(of_closed(closed))
            }
        }
    }

    /// The present value of one key, and a snapshot that shows it; none where a timestamp has to be taken to read it. A bookmark
    /// that this member does not know is left to that, too.
    pub async fn newest(
        &self,
        key: Vec<u8>,
        bookmark: Timestamp,
    ) -> Result<Option<(Snapshot, Option<Bytes>)>, QueryError> {
        let issued = self.coordinator.known_issued();
        if bookmark > issued || self.foreign.contains(issued) {
            return Ok(None);
        }
        let newest = self.coordinator.read_newest(key, issued).await?;
        Ok(newest.map(|(at, value)| (exactly(at, ReadFrom::Leaders), value)))
    }

    /// A snapshot that is as good as one taken now, as long as nothing that is read has changed since.
    pub async fn optimistic(&self, bookmark: Timestamp) -> Option<Snapshot> {
        let at = self.coordinator.optimistic_snapshot(bookmark).await?;
        (!self.foreign.contains(at)).then(|| exactly(at, ReadFrom::Optimistic))
    }

    /// Chooses the snapshot of a read-your-writes query.
    async fn at_least(&self, bookmark: Timestamp) -> Result<Snapshot, QueryError> {
        // A client that has no bookmark yet has written nothing that it must see.
        if bookmark == Timestamp(0) {
            let closed = self.closed.take(DEFAULT_MAX_STALENESS).await.map_err(ReadError::from)?;
            return Ok(of_closed(closed));
        }
        let from = match self.closed.reaching(bookmark, DEFAULT_MAX_STALENESS).await {
            Some(closed) if closed.at >= bookmark => return Ok(of_closed(closed)),
            // The next timestamp is closed only after the interval, and the leaders answer sooner than that.
            Some(closed) if closed.staleness() < CLOSE_INTERVAL => ReadFrom::Leaders,
            // The bookmark is being closed. A replica waits for that, or its leader answers.
            Some(_) | None => ReadFrom::Replicas,
        };
        self.check_issued(bookmark).await?;
        Ok(exactly(bookmark, from))
    }

    /// A commit could still come below a timestamp that was not issued.
    async fn check_issued(&self, at: Timestamp) -> Result<(), QueryError> {
        if self.coordinator.known_issued() >= at || self.coordinator.take_snapshot().await? >= at {
            return Ok(());
        }
        Err(QueryError::Bookmark(at.0))
    }
}

fn exactly(at: Timestamp, from: ReadFrom) -> Snapshot {
    Snapshot {
        at,
        from,
        staleness: Duration::ZERO,
    }
}

fn of_closed(closed: ClosedSnapshot) -> Snapshot {
    Snapshot {
        at: closed.at,
        from: ReadFrom::Replicas,
        staleness: closed.staleness(),
    }
}
