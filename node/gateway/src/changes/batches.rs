//! Reads changes as raw records, for a follower or an archive.

use futures::future::BoxFuture;
use kotoba_graph::change::{Batch, RawChange, digest_of};
use kotoba_graph::key::DatabaseId;
use kotoba_graph::record::{self, with_content_id};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::ChangePlace;
use kotoba_state::meta::{ClusterSchema, timeline};
use kotoba_transaction::ReadError;

use super::cursor::Cursor;
use super::{broken, refused};
use crate::Gateway;
use crate::admission::Client;
use crate::failure::Failure;

const PAGE_BYTES: usize = 1 << 20;
/// A page ends after it has passed over so many deletions in dropped databases.
const SKIPPED_BYTES: usize = 16 << 20;
/// A page covers at most about so many seconds of writing, which bounds its list of times.
const MAX_MARKS: usize = 4_096;

pub struct BatchRequest {
    pub cluster_id: String,
    pub stream: u64,
    /// The page begins after this timestamp. With none, it begins and ends at the present.
    pub after: Option<Timestamp>,
    /// Where the previous page has stopped inside a transaction.
    pub resume: Option<ChangePlace>,
}

/// A batch, or a part of its first transaction. A batch ends before each change of the schema.
pub struct BatchPage {
    pub batch: Batch,
    /// If this is set, the changes end inside a transaction, and the next page has to be added to them.
    pub resume: Option<ChangePlace>,
    /// No write follows the batch, because the cluster was read-only before it was read.
    pub is_last: bool,
}

impl Gateway {
    pub fn read_batch(&self, client: Client, request: BatchRequest) -> BoxFuture<'_, Result<BatchPage, Failure>> {
        Box::pin(async move {
            let cluster_id = self.cluster_id();
            if request.cluster_id != cluster_id {
                return Err(refused(format!(
                    "the source is cluster {cluster_id}, but the changes of cluster {} are needed: check the source's address",
                    request.cluster_id
                )));
            }
            let mut stream = self.stream().await?;
            if stream.id != request.stream {
                self.refresh_schema().await?;
                stream = self.stream().await?;
            }
            if stream.id != request.stream {
                return Err(self.changes_are_gone(stream).await);
            }
            // Both are read before the snapshot is taken, so the data obey the constraints, and include all writes.
            let is_read_only = self.is_read_only()?;
            let (schema, catalogue) = (self.schemas.get()?.newest, self.schemas.catalogue());
            let snapshot = self.coordinator.snapshot_to_read().await?.max(stream.start);
            let from = request.after.unwrap_or(snapshot);
            let marks = self
                .read_timeline(move |_, view| timeline::from(view, from, MAX_MARKS))
                .await?;
            let end = match marks.get(MAX_MARKS - 1) {
                Some(last) if request.resume.is_none() => last.at.min(snapshot),
                Some(_) | None => snapshot,
            };
            let period = match self.schema_period(Timestamp(from.0.saturating_add(1)), end).await {
                Err(ReadError::TooOld) => return Err(self.changes_are_gone(stream).await),
                period => period?,
            };
            let end = period.last;
            let first = request.resume.unwrap_or_else(|| ChangePlace::after(from));
            let mut cursor = Cursor::open(self, client, stream, first, end).await?;
            let listed = ClusterSchema::decode(period.rules.as_deref().unwrap_or_default()).map_err(broken)?;
            let (changes, stop) = self.read_transactions(&mut cursor, &listed).await?;
            let (through, resume) = match stop {
                Stop::AtSnapshot => (end.max(from), None),
                Stop::After(commit_ts) => (commit_ts, None),
                Stop::Inside(place) => (from, Some(place)),
            };
            let marks = marks.into_iter().take_while(|mark| mark.at <= through);
            let is_current = through >= snapshot && resume.is_none();
            let batch = Batch {
                cluster_id,
                stream: stream.id,
                from: from.0,
                through: through.0,
                time_ms: self.time_of(through).await?,
                is_current,
                has_exact_schema: period.rules.is_some(),
                schema: period.rules.unwrap_or_else(|| schema.for_followers().encode()),
                next_sequence: catalogue.counters.next_sequence,
                level: catalogue.level,
                retention_s: stream.retention_s,
                times: marks.map(|mark| (mark.at.0, mark.time_ms)).collect(),
                changes,
            };
            Ok(BatchPage {
                batch,
                resume,
                is_last: is_read_only && is_current,
            })
        })
    }

    /// Reads whole transactions up to the size of a page, or a part of one that is larger.
    async fn read_transactions(&self, cursor: &mut Cursor, listed: &ClusterSchema) -> Result<(Vec<u8>, Stop), Failure> {
        let (mut changes, mut last_ts, mut skipped_bytes) = (Vec::new(), None, 0);
        // The last whole transaction, and the length of the changes up to its end.
        let mut whole = None;
        let mut last_header_ts = None;
        while !cursor.is_done() {
            cursor.fetch(self).await?;
            while let Some(change) = cursor.pop() {
                let commit_ts = change.place.commit_ts;
                if let Some(ended) = last_ts.replace(commit_ts).filter(|last| *last != commit_ts) {
                    whole = Some((ended, changes.len()));
                }
                if changes.len() >= PAGE_BYTES || (skipped_bytes >= SKIPPED_BYTES && whole.is_some()) {
                    let Some((ended, length)) = whole else {
                        return Ok((changes, Stop::Inside(change.place)));
                    };
                    changes.truncate(length);
                    return Ok((changes, Stop::After(ended)));
                }
                let key = change.place.key();
                if listed.rules_of(DatabaseId::of(key).0).is_none() {
                    skipped_bytes += change.size_bytes();
                    continue;
                }
                if let Some(header) = cursor.header_of(commit_ts)
                    && last_header_ts.replace(commit_ts) != Some(commit_ts)
                {
                    let author = RawChange {
                        commit_ts: commit_ts.0,
                        key: header.place.key(),
                        before: None,
                        after: header.after.as_deref(),
                    };
                    author.put(&mut changes);
                }
                let broken = |error: record::Error| ReadError::Broken(error.to_string());
                let after = change.after.as_deref().map(|record| with_content_id(key, record));
                let after = after.transpose().map_err(broken)?;
                let raw = RawChange {
                    commit_ts: commit_ts.0,
                    key,
                    before: digest_of(key, change.before.as_deref()).map_err(broken)?,
                    after: after.as_deref(),
                };
                raw.put(&mut changes);
            }
        }
        Ok((changes, Stop::AtSnapshot))
    }
}

enum Stop {
    AtSnapshot,
    After(Timestamp),
    /// The next change has this place.
    Inside(ChangePlace),
}
