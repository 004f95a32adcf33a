//! The steps that a parent of a merge takes when the leader of the first parent asks for them.
//!
//! A parent remembers nothing between two steps, so any of its leaders can take the next one.

use std::time::Duration;

use kotoba_state::ids::PartitionId;
use kotoba_state::kv::{
    self as state, Answer, Command, Inheritance, Key, MetIntent, SplitAnswer, SplitCommand, SplitState,
};
use kotoba_state::store::StoreError;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout, timeout_at};

use super::copying::{Comparison, Copier, PAGE_BYTES};
use super::pause::{Held, MAX_WAIT};
use super::{PartitionLeader, blocking, failure, wrong_answer};
use crate::message::Failure;

const INTENTS_AT_ONCE: usize = 1_024;
/// A parent spends at most so long on the intents of decided transactions before it answers.
const RESOLVE_WITHIN: Duration = Duration::from_millis(200);

/// One step of a merge at a parent other than the first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MergeStep {
    /// Repeats a `BeginRound` or a `Cancel` that the first parent has logged.
    Follow(SplitCommand),
    /// Sends one page to the child. Without a position, it only asks the child for that.
    Send {
        from: Option<Key>,
        max_bytes: usize,
        /// The parent also resolves the intents of decided transactions, and reports the others.
        clears_intents: bool,
    },
    /// Holds back all writes, sends the rest, and freezes.
    Freeze {
        round: u64,
        from: Option<Key>,
        within: Duration,
    },
}

/// The answer to a [`MergeStep`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MergeReply {
    Followed(SplitAnswer),
    Sent(Progress),
    /// The parent is frozen in the round that was asked for, with these values.
    Frozen(Inheritance),
}

/// How far a parent is after a page.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    pub position: Option<Key>,
    pub comparison: Comparison,
    pub intents: Intents,
    /// It changes while clients write.
    pub applied_index: u64,
}

/// The intents that keep a parent from ending, as far as it has looked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Intents {
    #[default]
    None,
    OfSmallCommits,
    OfLargeCommits,
}

impl PartitionLeader {
    pub(super) async fn take_merge_step(&self, child: PartitionId, step: MergeStep) -> Result<MergeReply, Failure> {
        self.leading_term()?;
        match step {
            MergeStep::Follow(command) => self.log_step(command).await.map(MergeReply::Followed),
            MergeStep::Send {
                from,
                max_bytes,
                clears_intents,
            } => {
                self.check_part_in(child).await?;
                let mut copier = Copier::new(&[child], from);
                let sent = self.send_step(&mut copier, max_bytes, clears_intents);
                sent.await.map(MergeReply::Sent)
            }
            MergeStep::Freeze { round, from, within } => {
                self.check_part_in(child).await?;
                self.freeze(child, round, from, within).await
            }
        }
    }

    /// Only a view in which the parent has begun the merge may be sent, because only then are later writes queued.
    async fn check_part_in(&self, attempt: PartitionId) -> Result<(), Failure> {
        self.group.lease_barrier().await.map_err(failure)?;
        let view = self.group.view().map_err(failure)?;
        match blocking(move || SplitState::load(view.as_ref())).await? {
            Some(SplitState::Sending(own) | SplitState::Frozen(own)) if own == attempt => Ok(()),
            Some(_) | None => Err(Failure::Busy("the partition takes no part in this merge".to_owned())),
        }
    }

    async fn freeze(
        &self,
        attempt: PartitionId,
        round: u64,
        from: Option<Key>,
        within: Duration,
    ) -> Result<MergeReply, Failure> {
        let _paused = self.pause.begin(Held::AllWrites);
        let mut copier = Copier::new(&[attempt], from);
        let deadline = Instant::now() + within.min(MAX_WAIT);
        // Writes that were under way when the pause began can void a freeze.
        loop {
            let progress = self.send_rest(&mut copier, deadline).await?;
            let Some(position) = progress.final_position() else {
                return Ok(MergeReply::Sent(progress));
            };
            let freeze = SplitCommand::Freeze {
                attempt,
                round,
                position,
            };
            self.log_step(freeze).await?;
            let view = self.group.view().map_err(failure)?;
            let look = move || {
                let view = view.as_ref();
                let is_current = state::merge_round(view)? == round;
                Ok::<_, StoreError>((
                    SplitState::load(view)?.filter(|_| is_current),
                    state::inheritance(view)?,
                ))
            };
            let (logged, inheritance) = blocking(look).await?;
            if logged == Some(SplitState::Frozen(attempt)) {
                return Ok(MergeReply::Frozen(inheritance));
            }
            if logged != Some(SplitState::Sending(attempt)) || Instant::now() >= deadline {
                return Ok(MergeReply::Sent(progress));
            }
        }
    }

    /// Sends pages until the children have everything, an intent appears, or the time is over.
    pub(super) async fn send_rest(&self, copier: &mut Copier, deadline: Instant) -> Result<Progress, Failure> {
        let send = async {
            loop {
                let progress = self.send_step(copier, PAGE_BYTES, true).await?;
                if progress.comparison != Comparison::Behind || progress.intents != Intents::None {
                    return Ok(progress);
                }
            }
        };
        timeout_at(deadline, send).await.unwrap_or_else(|_| {
            Ok(Progress {
                position: copier.position().cloned(),
                ..Progress::default()
            })
        })
    }

    /// Sends one page. The parents of splits and the first parents of merges do this without a request.
    pub(super) async fn send_step(
        &self,
        copier: &mut Copier,
        max_bytes: usize,
        clears_intents: bool,
    ) -> Result<Progress, Failure> {
        let intents = if clears_intents {
            self.clear_intents().await?
        } else {
            Intents::None
        };
        let comparison = copier.send_page(self, max_bytes).await?;
        Ok(Progress {
            position: copier.position().cloned(),
            comparison,
            intents,
            applied_index: self.group.applied_index(),
        })
    }

    /// Resolves the intents of small transactions that are decided. The coordinator of a large one needs no help.
    async fn clear_intents(&self) -> Result<Intents, Failure> {
        let mut intents = self.some_intents().await?;
        if kind_of(&intents) == Intents::OfSmallCommits {
            let _ = timeout(RESOLVE_WITHIN, self.resolve_decided(intents)).await;
            intents = self.some_intents().await?;
        }
        Ok(kind_of(&intents))
    }

    async fn some_intents(&self) -> Result<Vec<MetIntent>, Failure> {
        let view = self.group.view().map_err(failure)?;
        let look = move || state::expired_intents(view.as_ref(), &[], u64::MAX, INTENTS_AT_ONCE);
        Ok(blocking(look).await?.0)
    }

    pub(super) async fn log_step(&self, command: SplitCommand) -> Result<SplitAnswer, Failure> {
        match self.propose(&Command::Split(command)).await? {
            Answer::Split(answer) => Ok(answer),
            other => Err(wrong_answer(&other)),
        }
    }
}

impl Progress {
    /// Returns the position of the children, if the parent may try to end or to freeze.
    pub(super) fn final_position(&self) -> Option<Key> {
        let is_ready = self.comparison == Comparison::Equal && self.intents == Intents::None;
        self.position.clone().filter(|_| is_ready)
    }
}

fn kind_of(intents: &[MetIntent]) -> Intents {
    let kind = |met: &MetIntent| {
        if met.intent.head.is_large() {
            Intents::OfLargeCommits
        } else {
            Intents::OfSmallCommits
        }
    };
    intents.iter().map(kind).max().unwrap_or(Intents::None)
}
