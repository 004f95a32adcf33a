//! Merges the changes of all partitions into commit order.

use std::collections::VecDeque;

use kotoba_graph::change::is_unchanged;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{Change, ChangePlace};
use kotoba_transaction::{CallError, ReadError, Reply, Request};

use super::{Stream, broken};
use crate::Gateway;
use crate::admission::{Client, Grant};
use crate::failure::{Failure, code};

/// A partition's pages begin small, because a consumer may want only a few changes. They double with each one.
const FIRST_PAGE_BYTES: usize = 16 << 10;
/// The pages of all partitions together grow to this size.
const ALL_PAGES_BYTES: usize = 4 << 20;

/// The changes from one place up to one snapshot.
pub(super) struct Cursor {
    stream: Stream,
    snapshot: Timestamp,
    sources: Vec<Source>,
    /// The last header that was passed. It names the author of its transaction.
    header: Option<Change>,
    memory: Grant,
}

struct Source {
    partition: PartitionId,
    waiting: VecDeque<Change>,
    /// Where its next page begins. It is none after the last page.
    next: Option<ChangePlace>,
    page_bytes: usize,
}

impl Source {
    /// Returns the place before which it has no further change.
    fn head(&self) -> Option<&ChangePlace> {
        let waiting = self.waiting.front().map(|change| &change.place);
        waiting.or(self.next.as_ref())
    }
}

fn sources_from(gateway: &Gateway, next: Option<ChangePlace>) -> Vec<Source> {
    let source = |partition| Source {
        partition,
        waiting: VecDeque::new(),
        next: next.clone(),
        page_bytes: FIRST_PAGE_BYTES,
    };
    gateway.coordinator.partitions().all().into_iter().map(source).collect()
}

impl Cursor {
    pub async fn open(
        gateway: &Gateway,
        client: Client,
        stream: Stream,
        from: ChangePlace,
        snapshot: Timestamp,
    ) -> Result<Self, Failure> {
        if from.commit_ts <= stream.start {
            return Err(gateway.changes_are_gone(stream).await);
        }
        // A consumer that has read at a newer snapshot may be ahead of this one.
        let issued = Timestamp(from.commit_ts.0 - u64::from(from.within.is_empty()));
        if issued > snapshot && issued > gateway.coordinator.take_snapshot().await? {
            let message =
                format!("timestamp {issued} was never issued by this cluster, so the position is not one of its own");
            return Err(Failure::new(code::INVALID_POSITION, message));
        }
        Ok(Cursor {
            stream,
            snapshot,
            sources: sources_from(gateway, Some(from).filter(|from| from.commit_ts <= snapshot)),
            header: None,
            memory: gateway.admission.long_queries.charge(client, 0),
        })
    }

    pub fn is_done(&self) -> bool {
        let is_done = |source: &Source| source.waiting.is_empty() && source.next.is_none();
        self.sources.iter().all(is_done)
    }

    /// Returns the next change, unless a partition has to be [asked](Self::fetch) first.
    pub fn pop(&mut self) -> Option<Change> {
        loop {
            let open = self.sources.iter_mut().filter(|source| source.head().is_some());
            let first = open.min_by(|one, other| one.head().cmp(&other.head()))?;
            let change = first.waiting.pop_front()?;
            if !change.place.is_header() {
                return Some(change);
            }
            self.header = Some(change);
        }
    }

    /// Returns the header of the transaction whose change was popped last. A cursor that began inside it does not have that.
    pub fn header_of(&self, commit_ts: Timestamp) -> Option<&Change> {
        self.header
            .as_ref()
            .filter(|header| header.place.commit_ts == commit_ts)
    }

    /// Returns whether the next change has this commit timestamp.
    pub async fn continues(&mut self, gateway: &Gateway, commit_ts: Timestamp) -> Result<bool, Failure> {
        loop {
            let open = self.sources.iter().filter_map(|source| Some((source.head()?, source)));
            match open.min_by_key(|(head, _)| *head) {
                Some((head, source)) if head.commit_ts == commit_ts => {
                    if !source.waiting.is_empty() {
                        return Ok(true);
                    }
                }
                Some(_) | None => return Ok(false),
            }
            self.fetch(gateway).await?;
        }
    }

    /// Asks the partitions that have no changes waiting here for their next pages.
    pub async fn fetch(&mut self, gateway: &Gateway) -> Result<(), Failure> {
        let max_page_bytes = (ALL_PAGES_BYTES / self.sources.len()).max(FIRST_PAGE_BYTES);
        let (mut asked, mut requests) = (Vec::new(), Vec::new());
        for source in self.sources.iter_mut().filter(|source| source.waiting.is_empty()) {
            let Some(from) = source.next.clone() else { continue };
            let request = Request::ReadChanges {
                stream: self.stream.id,
                from,
                snapshot: self.snapshot,
                max_bytes: source.page_bytes,
            };
            requests.push((source.partition, request));
            asked.push(source);
        }
        let replies = gateway.coordinator.partitions().call_all(requests).await;
        let has_ended = |reply: &_| matches!(reply, Err(CallError::Failed(kotoba_transaction::Failure::Ended(_))));
        if replies.iter().any(has_ended) {
            // The child of a merge also has the changes that wait here for its other parents, so all pages are read again.
            let next = self.sources.iter().filter_map(Source::head).min().cloned();
            self.sources = sources_from(gateway, next);
            return Ok(());
        }
        for (source, reply) in asked.into_iter().zip(replies) {
            let page = match reply.map_err(ReadError::from) {
                Ok(Reply::Changes(Some(page))) => page,
                Ok(Reply::Changes(None)) => {
                    gateway.refresh_schema().await?;
                    return Err(gateway.changes_are_gone(gateway.stream().await?).await);
                }
                Ok(other) => return Err(broken(format!("{other:?} is not a page of changes"))),
                Err(ReadError::TooOld) => return Err(gateway.changes_are_gone(self.stream).await),
                Err(error) => return Err(error.into()),
            };
            let changes = page.changes.into_iter();
            source.waiting = changes
                .filter(|change| !is_unchanged(change.place.key(), change.before.as_deref(), change.after.as_deref()))
                .collect();
            source.next = page.next;
            source.page_bytes = (source.page_bytes * 2).min(max_page_bytes);
        }
        let waiting = self.sources.iter().flat_map(|source| &source.waiting);
        self.memory.resize(waiting.map(Change::size_bytes).sum());
        Ok(())
    }
}
