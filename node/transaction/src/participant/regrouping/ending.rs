//! The pause in which a split or a merge ends. Writers are held back in stages, until the parents have no intents and the
//! children have everything.

use std::time::Duration;

use futures::future::join_all;
use kotoba_state::kv::{Inheritance, SplitCommand, SplitState};
use kotoba_state::meta::LEVEL_OF_MERGES;
use tokio::time::{Instant, sleep, timeout_at};
use tracing::debug;

use super::{RegroupingLeader, ask, wrong_reply};
use crate::message::Failure;
use crate::participant::copying::PAGE_BYTES;
use crate::participant::merge::{Intents, MergeReply, MergeStep};
use crate::participant::pause::{Held, MAX_WAIT, Paused};

/// A pause that has not led to the end by then is given up.
const PAUSE: Duration = Duration::from_millis(700);
/// A merge needs more round trips than a split, so each of its pauses is this much longer than the one before.
const LENGTHENING_OF_MERGES: Duration = Duration::from_millis(200);
/// New commits in pieces wait at most so long for those that are under way.
const AWAIT_LARGE_COMMITS_FOR: Duration = Duration::from_secs(10);
/// Writers have at least this long between two pauses. A part that depends on the partition is added, so that two splits do not wait
/// for each other again.
const BETWEEN_PAUSES: Duration = Duration::from_secs(1);
const LOOK_AGAIN_AFTER: Duration = Duration::from_millis(2);
const LOOK_AT_LARGE_AGAIN_AFTER: Duration = Duration::from_millis(50);

impl RegroupingLeader {
    /// Tries once to end the parents.
    pub(super) async fn pause_and_end(&mut self) -> Result<(), Failure> {
        let leader = self.leader.clone();
        let began = Instant::now();
        let paused = leader.pause.begin(Held::LargeCommits);
        if self.await_large_commits().await? && self.try_to_end(&paused).await? {
            return Ok(());
        }
        debug!(partition = %leader.partition, "a split or a merge could not end during this pause");
        self.failed_pauses += 1;
        let rest = began.elapsed().max(BETWEEN_PAUSES) + BETWEEN_PAUSES * (self.attempt().0 % 7) / 7;
        self.next_pause = Instant::now() + rest;
        Ok(())
    }

    /// Returns whether no large transaction is left. One of them takes far longer than other writers may be paused.
    async fn await_large_commits(&mut self) -> Result<bool, Failure> {
        // Below this level, coordinators do not ask before they begin.
        let are_new_ones_held = self.leader.partitions.format_level() >= LEVEL_OF_MERGES;
        let deadline = Instant::now() + AWAIT_LARGE_COMMITS_FOR;
        loop {
            self.send_pages(PAGE_BYTES, true).await?;
            if self.all_parents(|progress| progress.intents < Intents::OfLargeCommits) {
                return Ok(true);
            }
            if !are_new_ones_held || self.is_to_cancel || Instant::now() >= deadline {
                return Ok(false);
            }
            sleep(LOOK_AT_LARGE_AGAIN_AFTER).await;
        }
    }

    /// Returns whether the first parent has stopped sending.
    async fn try_to_end(&mut self, paused: &Paused<'_>) -> Result<bool, Failure> {
        let (stage, length) = if self.is_merge() {
            let length = PAUSE + LENGTHENING_OF_MERGES * self.failed_pauses;
            (Held::TwoPhaseCommits, length.min(MAX_WAIT))
        } else {
            (Held::NewIntents, PAUSE)
        };
        let deadline = Instant::now() + length;
        while Instant::now() < deadline && !self.is_to_cancel {
            if !self.all_parents(|progress| progress.intents == Intents::None) {
                paused.hold(stage);
                sleep(LOOK_AGAIN_AFTER).await;
                timeout_at(deadline, self.send_pages(PAGE_BYTES, true))
                    .await
                    .unwrap_or(Ok(()))?;
                continue;
            }
            paused.hold(Held::AllWrites);
            let round = self.round.take().unwrap_or_default();
            if let Some(others) = self.freeze_others(round, deadline).await?
                && self.send_rest_and_end(round, others, deadline).await?
            {
                return Ok(true);
            }
            if self.is_merge() {
                paused.hold(stage);
                self.begin_round().await?;
                // The end has come after all, from an earlier leader.
                if self.round.is_none() {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Returns what the child inherits from the other parents, if all of them are frozen.
    async fn freeze_others(&mut self, round: u64, deadline: Instant) -> Result<Option<Inheritance>, Failure> {
        let within = deadline.saturating_duration_since(Instant::now());
        let others = self.parents[1..].iter().map(|(parent, progress)| {
            let from = progress.position.clone();
            let step = MergeStep::Freeze { round, from, within };
            timeout_at(deadline, ask(&self.leader, *parent, self.attempt(), step))
        });
        let replies = join_all(others).await;
        let mut inheritance = Some(Inheritance::default());
        for (number, reply) in (1..).zip(replies) {
            match reply.ok().transpose()? {
                Some(MergeReply::Frozen(other)) => inheritance = inheritance.map(|joined| joined.joined(other)),
                Some(MergeReply::Sent(progress)) => {
                    self.note_progress(number, progress);
                    inheritance = None;
                }
                Some(other @ MergeReply::Followed(_)) => return Err(wrong_reply(&other)),
                None => inheritance = None,
            }
        }
        Ok(inheritance)
    }

    /// Returns whether the first parent has stopped sending. Writes that were under way when the pause began can void an end.
    async fn send_rest_and_end(&mut self, round: u64, others: Inheritance, deadline: Instant) -> Result<bool, Failure> {
        let attempt = self.attempt();
        while Instant::now() < deadline {
            let progress = self.leader.send_rest(&mut self.copier, deadline).await?;
            let position = progress.final_position();
            self.note_progress(0, progress);
            let Some(position) = position else {
                break;
            };
            let end = if self.is_merge() {
                SplitCommand::EndRound {
                    attempt,
                    round,
                    position,
                    others: others.clone(),
                }
            } else {
                SplitCommand::End { attempt, position }
            };
            if self.leader.log_step(end).await?.state != Some(SplitState::Sending(attempt)) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
