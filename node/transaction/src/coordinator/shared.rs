//! Group commit: transactions that have read nothing, arrive together and touch disjoint keys commit as one.
//!
//! The protocol sees one transaction, so all of them are applied or none. Where none is, each is tried alone, so that no transaction
//! fails because of another. Where the outcome is unknown, it is unknown for all.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::partition::{Key, slot_of};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};
use tracing::error;

use super::lanes::{Entered, Lane, Lanes, Next, Waiting, merge};
use super::pace::Pace;
use super::{Acknowledgement, CommitError, Coordinator, Writes};
use crate::avoided::Avoided;
use crate::to_the_end::to_the_end;

/// Larger transactions commit alone: what sharing saves is little beside what they cost.
const MAX_BYTES: usize = 16 << 10;
/// How long one waits for others that hang, before it commits without them: a few times what commits take of late, within these.
/// Where all are slow, as many have come, whoever went alone would make it worse.
const LEAST_PATIENCE: Duration = Duration::from_millis(100);
const LONGEST_PATIENCE: Duration = Duration::from_secs(2);
const PATIENCE_IN_COMMITS: u32 = 4;
/// How long nothing is shared after a shared commit was of no use.
const AVOIDED_FOR: Duration = Duration::from_millis(100);
/// Transactions of several partitions for which it is worth to wait for each other: fewer are sooner done side by side.
const COMPANY: usize = 4;
/// For which part of what commits take of late one waits for those who come back, within these. A timer knows no less.
const GATHERS_FOR_PART: u32 = 2;
const LEAST_GATHERING: Duration = Duration::from_millis(1);
const LONGEST_GATHERING: Duration = Duration::from_millis(50);

type Ended = Result<Timestamp, CommitError>;
type Told = oneshot::Sender<Ended>;

/// What is under way and what waits on one member.
#[derive(Default)]
pub struct SharedCommits {
    lanes: Mutex<Lanes<Told>>,
    avoided: Avoided,
    of_one_partition: Pace,
    of_several: Pace,
    /// Whether many shared the last commit of several partitions, or share the next.
    in_company: AtomicBool,
}

/// What commits in a lane, one commit after the other. Dropped before its end, which only a bug does, it ends the lane.
struct Runner {
    coordinator: Arc<Coordinator>,
    lane: Lane,
    has_ended: bool,
}

impl Coordinator {
    /// Commits a transaction that has read nothing; the timestamp is the client's bookmark.
    pub async fn commit_shared(
        self: &Arc<Self>,
        writes: Writes,
        acknowledgement: Acknowledgement,
    ) -> Result<Timestamp, CommitError> {
        if writes.size_bytes() > MAX_BYTES {
            return self.begin_to_be_told(acknowledgement).commit(writes).await;
        }
        let required = writes.conditions.iter().map(|condition| &condition.key);
        let partition = self.only_partition_of(writes.writes.keys().chain(required));
        // An edge within a partition goes with those between partitions, where they commit in all of them anyway.
        let goes_along =
            acknowledgement == Acknowledgement::ByMajority && writes.requires_existing() && self.shares_commits();
        let lane = Lane {
            partition: partition.filter(|_| !goes_along),
            acknowledgement,
        };
        self.share(lane, writes).await
    }

    /// Whether many transactions of several partitions come at a time.
    pub fn shares_commits(&self) -> bool {
        self.shared.in_company.load(Ordering::Relaxed)
    }

    async fn share(self: &Arc<Self>, lane: Lane, writes: Writes) -> Ended {
        if self.shared.avoided.at(Instant::now()) {
            return self.commit_alone(writes, lane.acknowledgement).await;
        }
        let (whom, mut told) = oneshot::channel();
        let entered = self.shared.lock().enter(lane, Waiting { writes, whom });
        match entered {
            Entered::Begins(first) => {
                let begun = to_the_end(Runner::new(self.clone(), lane).begin(first)).await;
                begun.unwrap_or_else(|error| error!(%error, "a shared commit"));
            }
            Entered::Waits(ticket) => {
                let patience = self.shared.patience(lane);
                if let Ok(told) = timeout(patience, &mut told).await {
                    return told.unwrap_or_else(|_| Err(never_told()));
                }
                let waits = self.shared.lock().take_back(lane, ticket);
                if let Some(waits) = waits {
                    return self.commit_alone(waits.writes, lane.acknowledgement).await;
                }
            }
        }
        told.await.unwrap_or_else(|_| Err(never_told()))
    }

    async fn commit_alone(&self, writes: Writes, acknowledgement: Acknowledgement) -> Ended {
        self.begin_to_be_told(acknowledgement).commit(writes).await
    }

    fn only_partition_of<'k>(&self, mut keys: impl Iterator<Item = &'k Key>) -> Option<PartitionId> {
        let first = self.partition_of(slot_of(keys.next()?));
        keys.all(|key| self.partition_of(slot_of(key)) == first)
            .then_some(first)
    }

    async fn commit_together(&self, sharing: Vec<Waiting<Told>>, lane: Lane) {
        if sharing.len() == 1 {
            return self.commit_each(sharing, lane.acknowledgement).await;
        }
        let mut transaction = self.begin_to_be_told(lane.acknowledgement);
        transaction.is_followed = lane.partition.is_none();
        let merged = merge(sharing.iter().map(|one| &one.writes));
        let ended = transaction.commit_for(merged, sharing.len() as u64).await;
        if ended.as_ref().is_err_and(CommitError::applied_nothing) {
            self.shared.avoided.until(Instant::now() + AVOIDED_FOR);
            return self.commit_each(sharing, lane.acknowledgement).await;
        }
        for one in sharing {
            tell(one.whom, ended.clone());
        }
    }

    /// Alone, all at once.
    async fn commit_each(&self, sharing: Vec<Waiting<Told>>, acknowledgement: Acknowledgement) {
        let each = sharing.into_iter().map(|one| async {
            let ended = self.commit_alone(one.writes, acknowledgement).await;
            tell(one.whom, ended);
        });
        join_all(each).await;
    }
}

fn tell(whom: Told, ended: Ended) {
    // Whoever asked may have gone.
    let _ = whom.send(ended);
}

impl SharedCommits {
    fn lock(&self) -> MutexGuard<'_, Lanes<Told>> {
        self.lanes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn pace(&self, lane: Lane) -> &Pace {
        match lane.partition {
            Some(_) => &self.of_one_partition,
            None => &self.of_several,
        }
    }

    fn gathers_for(&self, lane: Lane) -> Duration {
        let part = self.pace(lane).usual() / GATHERS_FOR_PART;
        part.clamp(LEAST_GATHERING, LONGEST_GATHERING)
    }

    fn patience(&self, lane: Lane) -> Duration {
        let usual = self.pace(lane).usual();
        (usual * PATIENCE_IN_COMMITS).clamp(LEAST_PATIENCE, LONGEST_PATIENCE)
    }
}

impl Runner {
    fn new(coordinator: Arc<Coordinator>, lane: Lane) -> Self {
        Runner {
            coordinator,
            lane,
            has_ended: false,
        }
    }

    /// Commits for the first, who waits for it and for nobody else; for those who came meanwhile it goes on by itself.
    async fn begin(mut self, first: Waiting<Told>) {
        self.commit(vec![first]).await;
        let sharing = self.who_shares_next(1);
        match sharing.is_empty() {
            true => self.has_ended = true,
            false => drop(tokio::spawn(self.run(sharing))),
        }
    }

    /// Until nobody waits.
    async fn run(mut self, mut sharing: Vec<Waiting<Told>>) {
        while !sharing.is_empty() {
            let count = sharing.len();
            self.commit(sharing).await;
            let next = self.coordinator.shared.lock().ended(self.lane, count);
            if let Next::Gather(complete) = next {
                // Complete or not.
                let _ = timeout(self.coordinator.shared.gathers_for(self.lane), complete).await;
            }
            sharing = self.who_shares_next(count);
        }
        self.has_ended = true;
    }

    /// Behind a commit that so many shared.
    fn who_shares_next(&self, shared: usize) -> Vec<Waiting<Told>> {
        let next = self.coordinator.shared.lock().share(self.lane);
        if self.lane.partition.is_none() {
            let in_company = shared.max(next.len()) >= COMPANY;
            self.coordinator.shared.in_company.store(in_company, Ordering::Relaxed);
            // Whoever commits alone takes nothing along.
            if next.len() <= 1 {
                self.coordinator.resolve_what_is_left();
            }
        }
        next
    }

    async fn commit(&self, sharing: Vec<Waiting<Told>>) {
        let begun = Instant::now();
        self.coordinator.commit_together(sharing, self.lane).await;
        self.coordinator.shared.pace(self.lane).note(begun.elapsed());
    }
}

impl Drop for Runner {
    fn drop(&mut self) {
        if !self.has_ended {
            self.coordinator.shared.lock().end(self.lane);
        }
    }
}

fn never_told() -> CommitError {
    CommitError::UnknownOutcome("the commit that it shared was given up".to_owned())
}
