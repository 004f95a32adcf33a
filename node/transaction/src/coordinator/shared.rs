//! Commits that several transactions share: those that have read nothing yet, came at the same moment and touch nothing in common.
//! What they read is then read together, at one snapshot.
//!
//! The protocol sees one transaction, so all of them are applied or none. Where none is, each is tried alone: nobody fails for
//! another one's sake. Where the outcome is not known, none of theirs is.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use kotoba_state::ids::{PartitionId, Timestamp};
use kotoba_state::partition::{Key, slot_of};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};
use tracing::error;

use super::lanes::{Change, Entered, Lane, Lanes, Next, Touched, Waiting, merge};
use super::pace::Pace;
use super::{Acknowledgement, CommitError, Coordinator, Transaction, Update, Writes};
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
/// What those that share a commit may read: with what they bring along it stays well below the largest proposal.
const MAX_READ_BYTES: usize = 1 << 20;

/// None where nothing was written.
type Ended = Result<Option<Timestamp>, CommitError>;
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

/// Who shares a commit, once it is known what each writes.
struct Sharing {
    writes: Writes,
    /// It follows from what was read, so it cannot be tried again as it is.
    is_update: bool,
    whom: Told,
}

/// What some wanted to read was not to be had in time. The others did not need it.
struct Unread(Vec<Sharing>);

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
        let ended = self.share(lane, Change::Known(writes)).await?;
        Ok(ended.expect("it writes what it came with"))
    }

    /// As [`Coordinator::update`], together with what else comes for the partition that it reads.
    pub async fn update_shared(self: &Arc<Self>, update: Update, acknowledgement: Acknowledgement) -> Ended {
        let partition = self.only_partition_of(update.first_keys());
        if partition.is_none() || update.bytes > MAX_BYTES {
            return self.update(update, acknowledgement).await;
        }
        let lane = Lane {
            partition,
            acknowledgement,
        };
        self.share(lane, Change::Update(update)).await
    }

    /// Whether many transactions of several partitions come at a time.
    pub fn shares_commits(&self) -> bool {
        self.shared.in_company.load(Ordering::Relaxed)
    }

    async fn share(self: &Arc<Self>, lane: Lane, change: Change) -> Ended {
        if self.shared.avoided.at(Instant::now()) {
            return self.commit_alone(change, lane.acknowledgement).await;
        }
        let (whom, mut told) = oneshot::channel();
        let entered = self.shared.lock().enter(lane, Waiting { change, whom });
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
                    return self.commit_alone(waits.change, lane.acknowledgement).await;
                }
            }
        }
        told.await.unwrap_or_else(|_| Err(never_told()))
    }

    async fn commit_alone(&self, change: Change, acknowledgement: Acknowledgement) -> Ended {
        match change {
            Change::Known(writes) => {
                let committed = self.begin_to_be_told(acknowledgement).commit(writes).await;
                committed.map(Some)
            }
            Change::Update(update) => self.update(update, acknowledgement).await,
        }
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
        let sharing = match self.read_together(&mut transaction, sharing, lane).await {
            Ok(sharing) if sharing.is_empty() => return,
            Ok(sharing) => sharing,
            Err(Unread(known)) => return self.commit_again(known, lane.acknowledgement).await,
        };
        let merged = merge(sharing.iter().map(|one| &one.writes));
        let ended = transaction.commit_for(merged, sharing.len() as u64).await.map(Some);
        if ended.as_ref().is_err_and(CommitError::applied_nothing) {
            return self.commit_again(sharing, lane.acknowledgement).await;
        }
        for one in sharing {
            tell(one.whom, ended.clone());
        }
    }

    /// Finds out what each writes. Those that write nothing are told, and those that cannot share after all.
    async fn read_together(
        &self,
        transaction: &mut Transaction<'_>,
        sharing: Vec<Waiting<Told>>,
        lane: Lane,
    ) -> Result<Vec<Sharing>, Unread> {
        let (mut known, mut updates, mut whom) = (Vec::new(), Vec::new(), Vec::new());
        for one in sharing {
            match one.change {
                Change::Known(writes) => known.push(Sharing::new(writes, false, one.whom)),
                Change::Update(update) => {
                    updates.push(update);
                    whom.push(one.whom);
                }
            }
        }
        if updates.is_empty() {
            return Ok(known);
        }
        let mut touched = Touched::default();
        known.iter().for_each(|one| touched.add(&one.writes));
        // What one of them reads may be in the hands of another transaction.
        let reading = transaction.decide(updates, MAX_READ_BYTES);
        let Ok(Ok(decided)) = timeout(self.shared.patience(lane), reading).await else {
            whom.into_iter().for_each(tell_to_go_alone);
            return Err(Unread(known));
        };
        for (decided, whom) in decided.into_iter().zip(whom) {
            match decided.writes {
                Some(writes) if touched.admits(&writes, &decided.read) => known.push(Sharing::new(writes, true, whom)),
                Some(_) => tell_to_go_alone(whom),
                None => tell(whom, Ok(None)),
            }
        }
        Ok(known)
    }

    /// After nothing was applied.
    async fn commit_again(&self, sharing: Vec<Sharing>, acknowledgement: Acknowledgement) {
        self.shared.avoided.until(Instant::now() + AVOIDED_FOR);
        let again = sharing.into_iter().filter_map(Sharing::again);
        self.commit_each(again.collect(), acknowledgement).await;
    }

    /// Alone, all at once.
    async fn commit_each(&self, sharing: Vec<Waiting<Told>>, acknowledgement: Acknowledgement) {
        let each = sharing.into_iter().map(|one| async {
            let ended = self.commit_alone(one.change, acknowledgement).await;
            tell(one.whom, ended);
        });
        join_all(each).await;
    }
}

impl Sharing {
    fn new(writes: Writes, is_update: bool, whom: Told) -> Self {
        Sharing {
            writes,
            is_update,
            whom,
        }
    }

    /// To be tried alone. An update has to be read anew, which whoever asked for it does.
    fn again(self) -> Option<Waiting<Told>> {
        if self.is_update {
            tell_to_go_alone(self.whom);
            return None;
        }
        Some(Waiting {
            change: Change::Known(self.writes),
            whom: self.whom,
        })
    }
}

fn tell(whom: Told, ended: Ended) {
    // Whoever asked may have gone.
    let _ = whom.send(ended);
}

/// Nothing was applied.
fn tell_to_go_alone(whom: Told) {
    let cause = "what was to share its commit was in the way".to_owned();
    tell(whom, Err(CommitError::Conflict(cause)));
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
