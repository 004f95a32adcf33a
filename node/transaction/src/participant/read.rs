//! Snapshot reads and refreshes: latches, barrier, one view, and again for what is not settled yet.

use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt, TryStreamExt, stream};
use kotoba_graph::read::{Answer, Read};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{self as state, Key, Known, RefreshOutcome, Refusal, Span};
use kotoba_state::placement::USUAL_PARTITIONS;
use kotoba_state::store::{Read as View, StoreError};
use tokio::time::Instant;

use super::settle::Met;
use super::small::Size;
use super::{PartitionLeader, failure, latch_failure};
use crate::latch::LatchError;
use crate::message::{Failure, Refresh, RefreshReply, Reply, span_of};
use crate::view::evaluate;
use crate::view::evaluate::Evaluated;

/// The longest that a read waits for latches and for undecided transactions together.
pub(super) const READ_WITHIN: Duration = Duration::from_secs(8);
/// A refresh may be asked for by a commit that holds latches elsewhere: it waits only a moment, or two could wait for ever.
const REFRESH_LATCH_WITHIN: Duration = Duration::from_millis(100);
/// Rounds of a refresh; each has resolved what the one before met.
const REFRESH_ROUNDS: usize = 8;
/// These are all parts of one search. The member's turns for large reads bound the threads.
const SEARCHES_AT_ONCE: usize = USUAL_PARTITIONS as usize;

impl PartitionLeader {
    /// Answers reads at a snapshot, in their order, until the answers take `max_bytes`.
    pub(super) async fn read(
        &self,
        snapshot: Timestamp,
        reads: Vec<Read>,
        max_bytes: usize,
    ) -> Result<Vec<Answer>, Failure> {
        let are_searches = reads.len() > 1 && reads.iter().all(|read| matches!(read, Read::Search { .. }));
        if !are_searches {
            return self.read_from_one_view(snapshot, reads, max_bytes).await;
        }
        let search = |read| self.read_from_one_view(snapshot, vec![read], max_bytes);
        let mut searches = stream::iter(reads).map(search).buffered(SEARCHES_AT_ONCE);
        let (mut answers, mut bytes) = (Vec::new(), 0);
        while let Some(answered) = searches.try_next().await? {
            bytes += answered.iter().map(Answer::bytes).sum::<usize>();
            answers.extend(answered);
            if bytes >= max_bytes {
                break;
            }
        }
        Ok(answers)
    }

    async fn read_from_one_view(
        &self,
        snapshot: Timestamp,
        reads: Vec<Read>,
        max_bytes: usize,
    ) -> Result<Vec<Answer>, Failure> {
        let spans: Vec<Span> = reads.iter().map(span_of).collect();
        let size = Size::of(&reads);
        let look = move |view: &dyn View, known: &Known| evaluate::evaluate(view, snapshot, &reads, max_bytes, known);
        self.look(snapshot, &spans, size, look).await
    }

    /// The kept versions of a key up to a snapshot.
    pub(super) async fn history(&self, snapshot: Timestamp, key: Key, limit: u32) -> Result<Reply, Failure> {
        let span = Span::Key(key.clone());
        let look = move |view: &dyn View, known: &Known| evaluate::history(view, snapshot, &key, limit, known);
        let kept = self.look(snapshot, &[span], Size::Large, look).await?;
        Ok(Reply::History {
            versions: kept.versions,
            more: kept.more,
        })
    }

    /// The newest versions of all that is read, without a timestamp taken for it: a round trip less.
    ///
    /// Each commit on what is read whose timestamp was issued before this call held its latches, or has intents there. So once
    /// those latches are released and no intent is there, the newest versions are all that there is as of every timestamp from the newest
    /// of theirs up to all that were issued before the call; later commits get later ones. Where something newer than an issued
    /// timestamp was read, nothing is said of it and other keys together: those versions need not have been there at once.
    /// An intent may be committed and acknowledged already, above any timestamp known here, so behind one the reader has to
    /// take a timestamp.
    pub(super) async fn read_newest(
        &self,
        at_least: Timestamp,
        reads: Vec<Read>,
        max_bytes: usize,
    ) -> Result<Reply, Failure> {
        let term = self.leading_term()?;
        let spans: Vec<Span> = reads.iter().map(span_of).collect();
        let unlatched = self.latches.wait_for_earlier(term, &spans, READ_WITHIN).await;
        unlatched.map_err(latch_failure)?;
        self.group.lease_barrier().await.map_err(failure)?;
        let view = self.group.view().map_err(failure)?;
        let size = Size::of(&reads);
        let look = move || evaluate::newest(view.as_ref(), at_least, &reads, max_bytes);
        let Some(newest) = self.read_in_turn(size, look).await? else {
            return Ok(Reply::Undecided);
        };
        self.note_seen(newest.since);
        Ok(Reply::Newest(newest))
    }

    /// Looks at one view after latches and barrier, and again until nothing undecided is in the way.
    pub(super) async fn look<T: Send + 'static>(
        &self,
        snapshot: Timestamp,
        spans: &[Span],
        size: Size,
        look: impl Fn(&dyn View, &Known) -> Result<Evaluated<T>, StoreError> + Send + Sync + 'static,
    ) -> Result<T, Failure> {
        let deadline = Instant::now() + READ_WITHIN;
        let look = Arc::new(look);
        let mut known = Known::new();
        let mut waited_in_term = None;
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Err(Failure::Busy(
                    "transactions that write the data being read have not finished".to_owned(),
                ));
            }
            let term = self.leading_term()?;
            // The snapshot was issued before the first wait, so another wait in the same term would only meet commits above it.
            if waited_in_term != Some(term) {
                let released = self.latches.wait_for_earlier(term, spans, left).await;
                released.map_err(latch_failure)?;
                waited_in_term = Some(term);
            }
            self.group.lease_barrier().await.map_err(failure)?;
            // Opened after both: a commit that was in flight is in it, and a later one is above the snapshot.
            let view = self.group.view().map_err(failure)?;
            self.note_seen(snapshot);
            let (look, seen) = (look.clone(), known.clone());
            match self.read_in_turn(size, move || look(view.as_ref(), &seen)).await? {
                Evaluated::Answers(answers) => return Ok(answers),
                Evaluated::TooOld => return Err(Failure::TooOld),
                Evaluated::Blocked(intents) => self.settle_for_reading(intents, snapshot, &mut known).await?,
            }
        }
    }

    /// Whether what a transaction read still holds at its commit timestamp.
    pub(super) async fn refresh(&self, refresh: Refresh) -> Result<RefreshReply, Failure> {
        let mut spans = refresh.spans.clone();
        spans.extend(refresh.conditions.iter().map(|condition| condition.span()));
        for _ in 0..REFRESH_ROUNDS {
            let term = self.leading_term()?;
            let txn = Some(refresh.head.txn);
            match self.latches.wait_clear(term, txn, &spans, REFRESH_LATCH_WITHIN).await {
                Ok(()) => {}
                Err(LatchError::Timeout) => return Ok(RefreshReply::Changed),
                Err(error @ LatchError::SteppedDown) => return Err(latch_failure(error)),
            }
            self.group.read_barrier().await.map_err(failure)?;
            let view = self.group.view().map_err(failure)?;
            self.note_seen(refresh.commit_ts);
            let asked = refresh.clone();
            let size = if refresh.head.is_large() {
                Size::Large
            } else {
                Size::of_spans(0, &spans)
            };
            let outcome = self.look_at(size, move || {
                state::refresh(
                    view.as_ref(),
                    &asked.head,
                    asked.commit_ts,
                    &asked.spans,
                    &asked.conditions,
                )
            });
            match outcome.await? {
                RefreshOutcome::Unchanged => return Ok(RefreshReply::Valid),
                RefreshOutcome::Refused(Refusal::ConditionFailed { key, .. }) => {
                    return Ok(RefreshReply::ConditionFailed(key));
                }
                RefreshOutcome::Refused(_) => return Ok(RefreshReply::Changed),
                RefreshOutcome::Blocked(intents) => {
                    if self.resolve_decided(intents).await? == Met::Open {
                        return Ok(RefreshReply::Changed);
                    }
                }
            }
        }
        Ok(RefreshReply::Changed)
    }
}
