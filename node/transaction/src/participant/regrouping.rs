//! The leader of the first parent carries out a split or a merge: it has the parents copied, ends them, and opens the children.
//!
//! Every step starts from the states of the partitions, so a new leader needs nothing from the old one.

mod ending;

use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join_all, try_join, try_join_all};
use kotoba_state::ids::PartitionId;
use kotoba_state::kv::{self as state, Inheritance, Key, SplitAnswer, SplitCommand, SplitState};
use kotoba_state::placement::USUAL_PARTITIONS;
use kotoba_state::store::StoreError;
use tokio::time::{Instant, sleep};
use tracing::{error, warn};

use super::copying::{Comparison, Copier, PAGE_BYTES};
use super::merge::{MergeReply, MergeStep, Progress};
use super::{PartitionLeader, blocking, failure};
use crate::message::{Failure, Reply, Request};

/// While clients write, pages are smaller, so that no commit waits long for the disk or the processor.
const PAGE_BYTES_BESIDE_WRITERS: usize = 128 << 10;
/// The copying rests after such a page, but no longer than this.
const MAX_REST: Duration = Duration::from_millis(30);
/// The copying makes way for writers until the parents have applied nothing for this long.
const WRITERS_ARE_GONE_AFTER: Duration = Duration::from_secs(1);
/// The time between two pages while the children have everything.
const IDLE_REST: Duration = Duration::from_millis(100);
/// If the queue is not empty after this time, writers are paused all the same, which slows them down.
const CATCH_UP_FOR: Duration = Duration::from_secs(60);
/// An attempt that is complete but for its end is cancelled after this time, because the parents collect no garbage meanwhile.
const END_WITHIN: Duration = Duration::from_secs(10 * 60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RegroupingOutcome {
    /// All children are open.
    Finished,
    /// The parents continue to serve, and the children can be deleted.
    Cancelled,
}

/// Carries out one attempt to split or merge partitions, while this replica leads the first parent.
pub struct RegroupingLeader {
    leader: Arc<PartitionLeader>,
    /// Each parent with the last that is known of it. The first is the partition of this leader.
    parents: Vec<(PartitionId, Progress)>,
    children: Vec<PartitionId>,
    /// It copies the first parent. The others keep no copier between their steps.
    copier: Copier,
    is_to_cancel: bool,
    /// The round of a merge that this leader has begun. No parent has been asked to freeze in it.
    round: Option<u64>,
    /// Since when only the queues are left to send.
    in_queue_since: Option<Instant>,
    first_caught_up: Option<Instant>,
    next_pause: Instant,
    failed_pauses: u32,
    are_children_open: bool,
    /// When the applied index of a parent was last seen to change.
    last_write: Option<Instant>,
}

impl RegroupingLeader {
    pub fn new(
        leader: Arc<PartitionLeader>,
        parents: &[PartitionId],
        children: &[PartitionId],
        is_to_cancel: bool,
    ) -> Self {
        RegroupingLeader {
            leader,
            parents: parents.iter().map(|parent| (*parent, Progress::default())).collect(),
            children: children.to_vec(),
            copier: Copier::new(children, None),
            is_to_cancel,
            round: None,
            in_queue_since: None,
            first_caught_up: None,
            next_pause: Instant::now(),
            failed_pauses: 0,
            are_children_open: false,
            last_write: None,
        }
    }

    /// Returns how far each parent is known to be copied.
    pub fn positions(&self) -> Vec<Option<Key>> {
        self.parents
            .iter()
            .map(|(_, progress)| progress.position.clone())
            .collect()
    }

    /// Returns the share of the slots whose versions have been copied, in percent.
    pub fn copied_percent(&self) -> u32 {
        let layout = self.leader.partitions.layout();
        let mut copied = 0;
        let mut all = 0;
        for (parent, progress) in &self.parents {
            let (first, last) = layout.slots_of(*parent);
            let reached = state::slot_at(progress.position.as_deref().unwrap_or_default());
            copied += u32::from(reached.unwrap_or(last + 1).clamp(first, last + 1) - first);
            all += u32::from(last - first) + 1;
        }
        100 * copied / all
    }

    /// A split is urgent while the disk may soon have no room for it. It then slows large writes down, and makes no way for them.
    pub fn set_urgent(&self, is_urgent: bool) {
        let is_urgent = is_urgent && !self.is_to_cancel && !self.is_merge();
        self.leader.pause.set_split_urgent(is_urgent);
    }

    fn is_merge(&self) -> bool {
        self.parents.len() > 1
    }

    fn attempt(&self) -> PartitionId {
        self.children[0]
    }

    /// Takes one step. After a failure, the attempt has to continue with a new `RegroupingLeader`.
    pub fn step(&mut self) -> BoxFuture<'_, Result<Option<RegroupingOutcome>, Failure>> {
        Box::pin(async move {
            self.leader.leading_term()?;
            let view = self.leader.group.view().map_err(failure)?;
            let look =
                move || Ok::<_, StoreError>((SplitState::load(view.as_ref())?, state::inheritance(view.as_ref())?));
            let (logged, inheritance) = blocking(look).await?;
            let attempt = self.attempt();
            match logged {
                Some(SplitState::Ended(_)) if self.are_children_open => return Ok(Some(RegroupingOutcome::Finished)),
                Some(SplitState::Ended(ended)) if ended == attempt => self.open_children(inheritance).await?,
                _ if self.is_to_cancel || logged == Some(SplitState::Cancelled(attempt)) => return self.cancel().await,
                _ if self.is_merge() && self.round.is_none() => self.begin_round().await?,
                Some(SplitState::Sending(sending)) if sending == attempt => self.send_or_end().await?,
                _ => {
                    let answer = self.leader.log_step(SplitCommand::Begin(attempt)).await?;
                    self.check_sending(self.leader.partition, answer)?;
                }
            }
            Ok(None)
        })
    }

    /// Begins a merge at all parents, and thaws those that are frozen. A new leader cannot know which are.
    async fn begin_round(&mut self) -> Result<(), Failure> {
        // The round must be later than every round of an earlier leader.
        self.leader.group.read_barrier().await.map_err(failure)?;
        let view = self.leader.group.view().map_err(failure)?;
        let round = blocking(move || state::merge_round(view.as_ref())).await? + 1;
        let attempt = self.attempt();
        let command = SplitCommand::BeginRound { attempt, round };
        let answer = self.leader.log_step(command.clone()).await?;
        if answer.state == Some(SplitState::Ended(attempt)) {
            return Ok(());
        }
        self.check_sending(self.leader.partition, answer)?;
        for (parent, answer) in self.tell_others(command).await? {
            self.check_sending(parent, answer)?;
        }
        self.round = Some(round);
        Ok(())
    }

    fn check_sending(&self, parent: PartitionId, answer: SplitAnswer) -> Result<(), Failure> {
        if answer.state == Some(SplitState::Sending(self.attempt())) {
            return Ok(());
        }
        Err(Failure::Busy(format!(
            "partition {parent} is in another attempt to split or merge"
        )))
    }

    async fn cancel(&self) -> Result<Option<RegroupingOutcome>, Failure> {
        let command = SplitCommand::Cancel(self.attempt());
        let cancelled = Some(SplitState::Cancelled(self.attempt()));
        let own = self.leader.log_step(command.clone()).await?;
        if own.state != cancelled {
            return Ok(None);
        }
        let others = self.tell_others(command).await?;
        let is_clear = |answer: &SplitAnswer| answer.state == cancelled && !answer.has_queue;
        let is_done = is_clear(&own) && others.iter().all(|(_, answer)| is_clear(answer));
        Ok(is_done.then_some(RegroupingOutcome::Cancelled))
    }

    /// Passes on a command that the first parent has logged. A parent without a leader does not keep the others from hearing it.
    async fn tell_others(&self, command: SplitCommand) -> Result<Vec<(PartitionId, SplitAnswer)>, Failure> {
        let told = self.parents[1..].iter().map(|(parent, _)| async {
            match ask(
                &self.leader,
                *parent,
                self.attempt(),
                MergeStep::Follow(command.clone()),
            )
            .await?
            {
                MergeReply::Followed(answer) => Ok((*parent, answer)),
                other => Err(wrong_reply(&other)),
            }
        });
        join_all(told).await.into_iter().collect()
    }

    async fn send_or_end(&mut self) -> Result<(), Failure> {
        let is_caught_up = self.all_parents(|progress| progress.comparison == Comparison::Equal);
        let is_overdue = self.in_queue_since.is_some_and(|since| since.elapsed() > CATCH_UP_FOR);
        if is_caught_up && self.first_caught_up.get_or_insert_with(Instant::now).elapsed() > END_WITHIN {
            warn!(partition = %self.leader.partition, "transactions have kept a split or a merge from ending, so it is cancelled");
            self.is_to_cancel = true;
            return Ok(());
        }
        if (is_caught_up || is_overdue) && Instant::now() >= self.next_pause {
            return self.pause_and_end().await;
        }
        if is_caught_up {
            sleep(IDLE_REST).await;
        }
        if self.leader.pause.is_split_urgent() || !self.makes_way_for_writers() {
            return self.send_pages(PAGE_BYTES, false).await;
        }
        // New members wait for their share of few partitions, so those are copied faster.
        let (page_bytes, rests_per_page) = match self.leader.partitions.layout().generation_count(self.leader.partition)
        {
            1 => (2 * PAGE_BYTES_BESIDE_WRITERS, 0.0),
            2..USUAL_PARTITIONS => (2 * PAGE_BYTES_BESIDE_WRITERS, 0.5),
            _ => (PAGE_BYTES_BESIDE_WRITERS, 2.0),
        };
        let began = Instant::now();
        self.send_pages(page_bytes, false).await?;
        sleep(MAX_REST.min(began.elapsed().mul_f64(rests_per_page))).await;
        Ok(())
    }

    /// The queues have to shrink whatever the writers do. Across regions, the round trips leave room enough.
    fn makes_way_for_writers(&self) -> bool {
        let is_written = self.last_write.is_some_and(|at| at.elapsed() < WRITERS_ARE_GONE_AFTER);
        is_written && self.in_queue_since.is_none() && !self.leader.partitions.may_be_far_from_leaders()
    }

    /// Has each parent send one page. Many parents send smaller pages, because they all send to one child.
    async fn send_pages(&mut self, max_bytes: usize, clears_intents: bool) -> Result<(), Failure> {
        let max_bytes = max_bytes / self.parents.len().div_ceil(2);
        let leader = &self.leader;
        let attempt = self.attempt();
        let others = self.parents[1..].iter().map(|(parent, progress)| async move {
            let step = MergeStep::Send {
                from: progress.position.clone(),
                max_bytes,
                clears_intents,
            };
            match ask(leader, *parent, attempt, step).await? {
                MergeReply::Sent(progress) => Ok(progress),
                other => Err(wrong_reply(&other)),
            }
        });
        let own = leader.send_step(&mut self.copier, max_bytes, clears_intents);
        let (own, others) = try_join(own, try_join_all(others)).await?;
        for (position, progress) in std::iter::once(own).chain(others).enumerate() {
            self.note_progress(position, progress);
        }
        Ok(())
    }

    fn note_progress(&mut self, position: usize, progress: Progress) {
        let (parent, known) = &mut self.parents[position];
        if progress.comparison == Comparison::Different {
            error!(partition = %parent, "the copy differs from the partition, so its split or merge is cancelled");
            self.is_to_cancel = true;
        }
        if known.applied_index != 0 && known.applied_index != progress.applied_index {
            self.last_write = Some(Instant::now());
        }
        *known = progress;
        if self.all_parents(|progress| progress.position.as_deref().is_some_and(state::is_in_queue)) {
            self.in_queue_since.get_or_insert_with(Instant::now);
        }
    }

    fn all_parents(&self, holds: impl Fn(&Progress) -> bool) -> bool {
        self.parents.iter().all(|(_, progress)| holds(progress))
    }

    async fn open_children(&mut self, inheritance: Inheritance) -> Result<(), Failure> {
        let open = |child: &PartitionId| self.leader.call_relative(*child, Request::Open(inheritance.clone()));
        try_join_all(self.children.iter().map(open)).await?;
        self.are_children_open = true;
        Ok(())
    }
}

impl Drop for RegroupingLeader {
    fn drop(&mut self) {
        self.set_urgent(false);
    }
}

/// Asks another parent of a merge for one step.
async fn ask(
    leader: &PartitionLeader,
    parent: PartitionId,
    child: PartitionId,
    step: MergeStep,
) -> Result<MergeReply, Failure> {
    match leader.call_relative(parent, Request::Merge { child, step }).await? {
        Reply::Merge(reply) => Ok(reply),
        other => Err(wrong_reply(&other)),
    }
}

fn wrong_reply(reply: &impl std::fmt::Debug) -> Failure {
    Failure::Broken(format!("{reply:?} is no answer to this step of a merge"))
}
