//! The parent's leader copies its partition into the two children, ends it, and opens them.
//!
//! Every step goes on from the states of the three partitions, so a new leader needs nothing from the old one.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, try_join};
use kotoba_graph::key::index::{fence, is_fence, without_slot};
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::kv::{
    self as state, Answer, Command, Copied, Inheritance, Key, Known, LivePair, Received, Reception, SplitAnswer,
    SplitCommand, SplitPage, SplitState, StateDigest, slot_key,
};
use kotoba_state::placement::{Layout, USUAL_PARTITIONS};
use kotoba_state::store::{Read as View, StoreError};
use tokio::time::{Instant, sleep};
use tracing::{debug, error, warn};

use super::pause::Held;
use super::{PartitionLeader, blocking, failure, wrong_answer};
use crate::message::{Failure, Reply, Request};
use crate::routing::home_slot;

const PAGE_BYTES: usize = 1 << 20;
/// While clients write, pages are smaller, so that no commit waits long for the disk or the processor.
const PAGE_BYTES_BESIDE_WRITERS: usize = 128 << 10;
/// The copying rests after such a page, but no longer than this.
const MAX_REST: Duration = Duration::from_millis(30);
/// The copying makes way for writers until the parent has applied nothing for this long.
const WRITERS_ARE_GONE_AFTER: Duration = Duration::from_secs(1);
/// A pause that has not led to the end by then is given up.
const MAX_PAUSE: Duration = Duration::from_millis(700);
/// Writers have at least this long between two pauses. A part that depends on the partition is added, so that two splits do not wait for each other again.
const BETWEEN_PAUSES: Duration = Duration::from_secs(1);
/// If the queue is not empty after this time, writers are paused all the same, which slows them down.
const CATCH_UP_FOR: Duration = Duration::from_secs(60);
/// A split that is complete but for its end is cancelled after this time, because the parent collects no garbage meanwhile.
const END_WITHIN: Duration = Duration::from_secs(10 * 60);
const LOOK_AGAIN_AFTER: Duration = Duration::from_millis(2);
const INTENTS_AT_ONCE: usize = 1_024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SplitOutcome {
    /// Both children are open.
    Finished,
    /// The parent goes on serving, and the children can be deleted.
    Cancelled,
}

/// Carries out one attempt to split a partition, while this replica leads it.
pub struct Splitter {
    leader: Arc<PartitionLeader>,
    children: [PartitionId; 2],
    is_to_cancel: bool,
    /// The lower position of the two children. It is none until they have been asked.
    position: Option<Key>,
    /// Since when only the queue is left to send.
    in_queue_since: Option<Instant>,
    is_caught_up: bool,
    first_caught_up: Option<Instant>,
    next_pause: Instant,
    are_children_open: bool,
    /// The parent's applied index, and when it was last seen to change.
    last_write: (u64, Option<Instant>),
}

/// The next page of each child.
struct Pages {
    pages: [SplitPage; 2],
    /// The sum of the digests that the children must have afterwards. It is set if the parent's view has nothing more.
    final_digest: Option<StateDigest>,
}

impl Splitter {
    pub fn new(leader: Arc<PartitionLeader>, children: [PartitionId; 2], is_to_cancel: bool) -> Self {
        Splitter {
            last_write: (leader.group.applied_index(), None),
            leader,
            children,
            is_to_cancel,
            position: None,
            in_queue_since: None,
            is_caught_up: false,
            first_caught_up: None,
            next_pause: Instant::now(),
            are_children_open: false,
        }
    }

    /// Returns how far both children are known to be. The position only rises.
    pub fn position(&self) -> Option<&Key> {
        self.position.as_ref()
    }

    /// A split is urgent while the disk may soon have no room for it. It then slows large writes down, and makes no way for them.
    pub fn set_urgent(&self, is_urgent: bool) {
        self.leader.pause.set_split_urgent(is_urgent && !self.is_to_cancel);
    }

    /// Takes one step. It can be called again after any failure.
    pub fn step(&mut self) -> BoxFuture<'_, Result<Option<SplitOutcome>, Failure>> {
        Box::pin(async move {
            self.leader.leading_term()?;
            let (view, attempt) = (self.leader.group.view().map_err(failure)?, self.children[0]);
            let look =
                move || Ok::<_, StoreError>((SplitState::load(view.as_ref())?, state::inheritance(view.as_ref())?));
            let (split, inheritance) = blocking(look).await?;
            match split {
                Some(SplitState::Ended(_)) if self.are_children_open => return Ok(Some(SplitOutcome::Finished)),
                Some(SplitState::Ended(ended)) if ended == attempt => self.open_children(inheritance).await?,
                _ if self.is_to_cancel || split == Some(SplitState::Cancelled(attempt)) => {
                    let answer = self.propose(SplitCommand::Cancel(attempt)).await?;
                    let is_done = answer.state == Some(SplitState::Cancelled(attempt)) && !answer.has_queue;
                    return Ok(is_done.then_some(SplitOutcome::Cancelled));
                }
                Some(SplitState::Sending(sending)) if sending == attempt => self.send_or_end().await?,
                _ => {
                    if self.propose(SplitCommand::Begin(attempt)).await?.state != Some(SplitState::Sending(attempt)) {
                        return Err(Failure::Busy("the partition is in another attempt to split".to_owned()));
                    }
                    self.last_write.0 = self.leader.group.applied_index();
                }
            }
            Ok(None)
        })
    }

    async fn send_or_end(&mut self) -> Result<(), Failure> {
        if self.is_caught_up && self.first_caught_up.get_or_insert_with(Instant::now).elapsed() > END_WITHIN {
            warn!(partition = %self.leader.partition, "transactions have kept the split from ending, so it is cancelled");
            self.is_to_cancel = true;
            return Ok(());
        }
        let is_overdue = self.in_queue_since.is_some_and(|since| since.elapsed() > CATCH_UP_FOR);
        if (self.is_caught_up || is_overdue) && Instant::now() >= self.next_pause {
            let ended = self.pause_and_end().await;
            self.next_pause = Instant::now() + BETWEEN_PAUSES + BETWEEN_PAUSES * (self.children[0].0 % 7) / 7;
            return ended;
        }
        if self.is_caught_up {
            sleep(BETWEEN_PAUSES / 10).await;
        }
        if self.leader.pause.is_split_urgent() || !self.makes_way_for_writers() {
            return self.send_page(PAGE_BYTES).await;
        }
        // Few partitions double up to four times in a row while new members wait for their share, so they copy faster.
        let (page_bytes, rests_per_page) = match self.leader.partitions.layout().generation_count(self.leader.partition)
        {
            1 => (2 * PAGE_BYTES_BESIDE_WRITERS, 0.0),
            2..USUAL_PARTITIONS => (2 * PAGE_BYTES_BESIDE_WRITERS, 0.5),
            _ => (PAGE_BYTES_BESIDE_WRITERS, 2.0),
        };
        let began = Instant::now();
        self.send_page(page_bytes).await?;
        sleep(MAX_REST.min(began.elapsed().mul_f64(rests_per_page))).await;
        Ok(())
    }

    /// The queue has to shrink whatever the writers do. Across regions, the round trips leave room enough.
    fn makes_way_for_writers(&mut self) -> bool {
        let applied = self.leader.group.applied_index();
        if applied != self.last_write.0 {
            self.last_write = (applied, Some(Instant::now()));
        }
        let is_written = self
            .last_write
            .1
            .is_some_and(|at| at.elapsed() < WRITERS_ARE_GONE_AFTER);
        is_written && self.in_queue_since.is_none() && !self.leader.partitions.may_be_far_from_leaders()
    }

    async fn pause_and_end(&mut self) -> Result<(), Failure> {
        let leader = self.leader.clone();
        // A large transaction takes far longer than a pause may.
        if leader
            .some_intents()
            .await?
            .iter()
            .any(|met| met.intent.head.is_large())
        {
            return Ok(());
        }
        let (paused, deadline) = (leader.pause.begin(), Instant::now() + MAX_PAUSE);
        while Instant::now() < deadline && !self.is_to_cancel {
            let intents = leader.some_intents().await?;
            if !intents.is_empty() {
                paused.hold(Held::NewIntents);
                let _ = tokio::time::timeout_at(deadline, leader.resolve_decided(intents)).await;
                sleep(LOOK_AGAIN_AFTER).await;
                continue;
            }
            paused.hold(Held::AllWrites);
            let Ok(sent) = tokio::time::timeout_at(deadline, self.send_page(PAGE_BYTES)).await else {
                break;
            };
            sent?;
            if let Some(position) = self.position.clone().filter(|_| self.is_caught_up) {
                let attempt = self.children[0];
                if self.propose(SplitCommand::End { attempt, position }).await?.state
                    != Some(SplitState::Sending(attempt))
                {
                    return Ok(());
                }
            }
        }
        debug!(partition = %leader.partition, "the split could not end during this pause");
        Ok(())
    }

    /// Sends the next page, and compares the digests if it is the last one.
    async fn send_page(&mut self, max_bytes: usize) -> Result<(), Failure> {
        self.is_caught_up = false;
        let Pages { pages, final_digest } = match self.position.clone() {
            // An empty page only asks for the positions.
            None => Pages {
                pages: Default::default(),
                final_digest: None,
            },
            Some(from) => {
                let view = self.leader.group.view().map_err(failure)?;
                let (layout, children) = (self.leader.partitions.layout(), self.children);
                blocking(move || read_pages(view.as_ref(), &layout, children, from, max_bytes)).await?
            }
        };
        let ([lower, upper], end) = (pages.clone(), Reception::At(pages[0].to.clone()));
        let (lower, upper) = try_join(self.send(self.children[0], lower), self.send(self.children[1], upper)).await?;
        let (Reception::At(one), Reception::At(other)) = (&lower.reception, &upper.reception) else {
            return Err(Failure::NotLeader { leader: None });
        };
        self.position = Some(one.min(other).clone());
        if state::is_in_queue(one.min(other)) {
            self.in_queue_since.get_or_insert_with(Instant::now);
        }
        if let Some(expected) = final_digest.filter(|_| lower.reception == end && upper.reception == end) {
            let mut sum = StateDigest::from_bytes(lower.digest);
            sum.add_sum(StateDigest::from_bytes(upper.digest));
            self.is_caught_up = sum == expected;
            if sum != expected {
                error!(partition = %self.leader.partition, "the two halves differ from the partition, so its split is cancelled");
                self.is_to_cancel = true;
            }
        }
        Ok(())
    }

    async fn send(&self, child: PartitionId, page: SplitPage) -> Result<Received, Failure> {
        match self.call(child, Request::Receive(page)).await? {
            Reply::Received(received) => Ok(received),
            other => Err(Failure::Broken(format!("{other:?} is no answer to a page"))),
        }
    }

    async fn open_children(&mut self, inheritance: Inheritance) -> Result<(), Failure> {
        let [lower, upper] = self
            .children
            .map(|child| self.call(child, Request::Open(inheritance.clone())));
        try_join(lower, upper).await?;
        self.are_children_open = true;
        Ok(())
    }

    async fn call(&self, child: PartitionId, request: Request) -> Result<Reply, Failure> {
        let answer = self.leader.partitions.call(child, request).await;
        answer.map_err(|error| Failure::Busy(format!("partition {child}: {error}")))
    }

    async fn propose(&self, command: SplitCommand) -> Result<SplitAnswer, Failure> {
        match self.leader.propose(&Command::Split(command)).await? {
            Answer::Split(answer) => Ok(answer),
            other => Err(wrong_answer(&other)),
        }
    }
}

impl Drop for Splitter {
    fn drop(&mut self) {
        self.set_urgent(false);
    }
}

/// Every partition checks fences in its own first slot, so the upper child gets a copy of each under that slot.
fn read_pages(
    view: &dyn View,
    layout: &Layout,
    children: [PartitionId; 2],
    from: Key,
    max_bytes: usize,
) -> Result<Pages, StoreError> {
    let [(first, _), (middle, _)] = children.map(|child| layout.slots_of(child));
    let outgoing = state::outgoing(view, &from, max_bytes)?;
    let page = SplitPage {
        from,
        to: outgoing.to,
        items: Vec::new(),
        parent: state::inheritance(view)?,
    };
    let mut pages = [page.clone(), page];
    for (home, item) in outgoing.items {
        if let Copied::Version { key, commit_ts, bytes } = &item
            && is_fence(key)
        {
            pages[1].items.push(Copied::Version {
                key: slot_key(middle, without_slot(key)).into(),
                commit_ts: *commit_ts,
                bytes: bytes.clone(),
            });
        }
        pages[usize::from(home_slot(layout, &home) >= middle)].items.push(item);
    }
    let final_digest = outgoing.is_last.then(|| digest_with_copies(view, first, middle));
    Ok(Pages {
        pages,
        final_digest: final_digest.transpose()?,
    })
}

fn digest_with_copies(view: &dyn View, first: u16, middle: u16) -> Result<StateDigest, StoreError> {
    let mut digest = StateDigest::from_bytes(state::digest(view)?);
    let (mut next, to) = (Some(fence(first, 0)), fence(first, u64::MAX));
    while let Some(from) = next {
        let page = state::live_at(
            view,
            (&from, &to),
            Timestamp(u64::MAX),
            PAGE_BYTES,
            &Known::new(),
            state::take_all,
        )?;
        for pair in LivePair::all_in(&page.pairs) {
            let pair = pair?;
            let key = slot_key(middle, without_slot(pair.key));
            digest.add_pair(&LivePair { key: &key, ..pair });
        }
        next = page.resume;
    }
    Ok(digest)
}

impl PartitionLeader {
    pub(super) async fn receive(&self, page: SplitPage) -> Result<Reply, Failure> {
        self.leading_term()?;
        self.admission.admit(self.partition)?;
        sleep(self.group.write_delay()).await;
        let answer = self.propose(&Command::Receive(page)).await?;
        self.settings.received_pages.inc();
        match answer {
            Answer::Received(received) => Ok(Reply::Received(received)),
            other => Err(wrong_answer(&other)),
        }
    }

    /// Fails if this replica has applied the end of its partition.
    ///
    /// A reader asks this after it has read. If the partition had not ended by then, every commit of its children takes a later
    /// timestamp than any that the reader knows.
    pub(super) fn check_not_ended(&self) -> Result<(), Failure> {
        let view = self.group.view().map_err(failure)?;
        match state::has_ended(view.as_ref()).map_err(|error| Failure::Broken(error.to_string()))? {
            true => Err(Failure::Ended(self.partition)),
            false => Ok(()),
        }
    }

    async fn some_intents(&self) -> Result<Vec<state::MetIntent>, Failure> {
        let view = self.group.view().map_err(failure)?;
        let (intents, _) =
            blocking(move || state::expired_intents(view.as_ref(), &[], u64::MAX, INTENTS_AT_ONCE)).await?;
        Ok(intents)
    }
}
