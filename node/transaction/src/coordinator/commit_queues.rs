//! The queues of group commit: one for each partition, and one for transactions that write several. While changes are
//! recorded, each author has queues of its own.
//!
//! A queue has one commit in flight; transactions that arrive meanwhile form the next group, so a single client never waits. Clients
//! that were answered together come back together: after a large group the next one lingers for them, unless that failed last time.
//!
//! The transactions of a group touch disjoint keys, so each could have committed alone, in any order.

use std::collections::{BTreeMap, HashSet, VecDeque};
use std::hash::{BuildHasher, RandomState};

use kotoba_graph::key::DatabaseId;
use kotoba_state::ids::PartitionId;
use kotoba_state::kv::{Condition, ConditionKind, Key};
use smallvec::SmallVec;
use tokio::sync::oneshot;

use super::{Durability, Writes};

/// Fewer are not waited for: they share too little.
const WORTH_WAITING: usize = 4;
/// Commits that do not wait, after one that had waited in vain: for which not even half of those came that it waited for.
const IN_VAIN_FOR: u32 = 8;
/// Transactions of one commit.
const MAX_SHARING: usize = 256;
/// Bytes of one commit's writes, unless it is of one transaction.
const MAX_SHARED_BYTES: usize = 128 << 10;

/// Where transactions go that may share a commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct QueueId {
    /// A commit checks the fence of one database.
    pub database: DatabaseId,
    /// The one that all of it is in; none where several take part.
    pub partition: Option<PartitionId>,
    pub durability: Durability,
    /// The digest of the author, because the change stream has one author for each commit.
    pub author: Option<[u8; 32]>,
}

/// A transaction that waits, and where its result goes.
pub struct PendingCommit<T> {
    pub writes: Writes,
    pub reply: T,
}

/// Names a pending commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ticket(u64);

struct CommitQueue<T> {
    waiting: VecDeque<(Ticket, PendingCommit<T>)>,
    gathering: Option<Gathering>,
    /// Commits from now on that do not wait.
    in_vain: u32,
}

/// Between two commits.
#[derive(Debug)]
struct Gathering {
    wanted: usize,
    complete: oneshot::Sender<()>,
}

/// All queues of a coordinator in which a commit is under way, or about to be.
pub struct CommitQueues<T> {
    queues: BTreeMap<QueueId, CommitQueue<T>>,
    next_ticket: u64,
}

/// What becomes of a transaction that comes.
pub enum Entered<T> {
    /// It has the queue to itself.
    Begins(PendingCommit<T>),
    Waits(Ticket),
}

/// What comes behind a commit.
#[derive(Debug)]
pub enum Next {
    /// [`CommitQueues::share`] at once.
    Commit,
    /// [`CommitQueues::share`] when this says so, or after a while.
    Gather(oneshot::Receiver<()>),
}

impl<T> Default for CommitQueues<T> {
    fn default() -> Self {
        CommitQueues {
            queues: BTreeMap::new(),
            next_ticket: 0,
        }
    }
}

impl<T> CommitQueues<T> {
    pub fn enter(&mut self, queue_id: QueueId, comes: PendingCommit<T>) -> Entered<T> {
        let Some(queue) = self.queues.get_mut(&queue_id) else {
            self.queues.insert(queue_id, CommitQueue::default());
            return Entered::Begins(comes);
        };
        let ticket = Ticket(self.next_ticket);
        self.next_ticket += 1;
        queue.waiting.push_back((ticket, comes));
        let waiting = queue.waiting.len();
        if let Some(gathering) = queue.gathering.take_if(|gathering| waiting >= gathering.wanted) {
            // The queue waits for it, or has just had its time.
            let _ = gathering.complete.send(());
        }
        Entered::Waits(ticket)
    }

    /// A commit that so many shared has ended.
    pub fn ended(&mut self, queue_id: QueueId, sharing: usize) -> Next {
        let Some(queue) = self.queues.get_mut(&queue_id) else {
            return Next::Commit;
        };
        let waiting = queue.waiting.len();
        // The clients that were just answered and those that wait, less some late ones.
        let wanted = ((sharing + waiting) * 7 / 8).min(MAX_SHARING);
        if queue.in_vain > 0 || wanted < WORTH_WAITING || waiting >= wanted {
            queue.in_vain = queue.in_vain.saturating_sub(1);
            return Next::Commit;
        }
        let (complete, completed) = oneshot::channel();
        queue.gathering = Some(Gathering { wanted, complete });
        Next::Gather(completed)
    }

    /// Takes the next group; an empty one closes the queue.
    pub fn share(&mut self, queue_id: QueueId) -> Vec<PendingCommit<T>> {
        let Some(queue) = self.queues.get_mut(&queue_id) else {
            return Vec::new();
        };
        let waiting = queue.waiting.len();
        if queue
            .gathering
            .take()
            .is_some_and(|gathering| waiting < gathering.wanted / 2)
        {
            queue.in_vain = IN_VAIN_FOR;
        }
        let share = queue.take_group();
        if share.is_empty() {
            self.queues.remove(&queue_id);
        }
        share
    }

    /// Closes a queue and drops its pending commits.
    pub fn end(&mut self, queue_id: QueueId) {
        self.queues.remove(&queue_id);
    }

    /// Takes back a commit that is still pending.
    pub fn take_back(&mut self, queue_id: QueueId, ticket: Ticket) -> Option<PendingCommit<T>> {
        let queue = self.queues.get_mut(&queue_id)?;
        let at = queue.waiting.iter().position(|(waits, _)| *waits == ticket)?;
        queue.waiting.remove(at).map(|(_, waiting)| waiting)
    }
}

impl<T> Default for CommitQueue<T> {
    fn default() -> Self {
        CommitQueue {
            waiting: VecDeque::new(),
            gathering: None,
            in_vain: 0,
        }
    }
}

impl<T> CommitQueue<T> {
    /// In the order in which they came, but for those that would touch what another one touches: they wait on.
    fn take_group(&mut self) -> Vec<PendingCommit<T>> {
        let (mut share, mut left) = (Vec::new(), VecDeque::new());
        let mut write_set = WriteSet::default();
        while share.len() < MAX_SHARING
            && let Some((ticket, waiting)) = self.waiting.pop_front()
        {
            match write_set.try_add(&waiting.writes) {
                true => share.push(waiting),
                false => left.push_back((ticket, waiting)),
            }
        }
        left.append(&mut self.waiting);
        self.waiting = left;
        share
    }
}

/// Of the keys of one transaction; most have no more.
type Hashes = SmallVec<[u64; 8]>;

/// What the transactions of one commit write and require so far. Keys are known by their hashes; where two keys have the same, the
/// second transaction waits though it need not.
#[derive(Debug, Default)]
struct WriteSet {
    hashes: RandomState,
    written: HashSet<u64>,
    required: HashSet<u64>,
    bytes: usize,
}

impl WriteSet {
    /// Adds a transaction if it fits and touches no key of the others.
    fn try_add(&mut self, writes: &Writes) -> bool {
        let bytes = self.bytes + writes.size_bytes();
        if self.bytes > 0 && bytes > MAX_SHARED_BYTES {
            return false;
        }
        // A claim counts as a write of its value, so two claims of one value never share a commit.
        let claims = writes
            .conditions
            .iter()
            .filter(|condition| condition.kind == ConditionKind::Vacant);
        let written = self.hash(writes.writes.keys().chain(claims.map(|claim| &claim.key)));
        let required = self.hash(writes.conditions.iter().map(|condition| &condition.key));
        if !self.is_disjoint_from(&written, &required) {
            return false;
        }
        self.written.extend(written);
        self.required.extend(required);
        self.bytes = bytes;
        true
    }

    /// Two transactions may require the same key, as long as neither writes it.
    fn is_disjoint_from(&self, written: &[u64], required: &[u64]) -> bool {
        written.iter().chain(required).all(|key| !self.written.contains(key))
            && written.iter().all(|key| !self.required.contains(key))
    }

    fn hash<'k>(&self, keys: impl Iterator<Item = &'k Key>) -> Hashes {
        keys.map(|key| self.hashes.hash_one(key)).collect()
    }
}

/// Returns the writes and conditions of all of these transactions, which have the same author.
pub fn merge<'w>(sharing: impl Iterator<Item = &'w Writes>) -> Writes {
    let mut merged = Writes::default();
    let mut conditions: BTreeMap<(&Key, ConditionKind), Condition> = BTreeMap::new();
    for writes in sharing {
        let cloned = writes.writes.iter().map(|(key, op)| (key.clone(), op.clone()));
        merged.writes.extend(cloned);
        merged.schema_version = merged.schema_version.into_iter().chain(writes.schema_version).min();
        merged.author.clone_from(&writes.author);
        for condition in &writes.conditions {
            // Only where each would see to it is it not looked at again.
            let known = conditions
                .entry((&condition.key, condition.kind))
                .or_insert_with(|| condition.clone());
            known.guarded &= condition.guarded;
        }
    }
    merged.conditions = conditions.into_values().collect();
    merged
}

#[cfg(test)]
mod tests {
    use kotoba_state::kv::{Op, slot_key};

    use super::*;

    const QUEUE_ID: QueueId = QueueId {
        database: DatabaseId::DEFAULT,
        partition: None,
        durability: Durability::Quorum,
        author: None,
    };

    fn key(name: usize) -> Key {
        slot_key(1, name.to_string().as_bytes())
    }

    fn condition(name: usize, guarded: bool) -> Condition {
        Condition {
            key: key(name),
            kind: ConditionKind::Exists,
            guarded,
        }
    }

    fn writes(written: usize, required: &[usize]) -> Writes {
        Writes {
            schema_version: None,
            author: None,
            writes: [(key(written), Op::Put(vec![0; 10]))].into(),
            conditions: required.iter().map(|name| condition(*name, true)).collect(),
        }
    }

    fn waiting(written: usize, required: &[usize]) -> PendingCommit<usize> {
        PendingCommit {
            writes: writes(written, required),
            reply: written,
        }
    }

    /// A queue in which one commit is under way and these wait.
    fn queue_with(waits: impl IntoIterator<Item = PendingCommit<usize>>) -> (CommitQueues<usize>, Vec<Ticket>) {
        let mut queues = CommitQueues::default();
        assert!(matches!(queues.enter(QUEUE_ID, waiting(0, &[])), Entered::Begins(_)));
        let wait = |one| match queues.enter(QUEUE_ID, one) {
            Entered::Waits(ticket) => ticket,
            Entered::Begins(one) => panic!("{} did not wait", one.reply),
        };
        let tickets = waits.into_iter().map(wait).collect();
        (queues, tickets)
    }

    fn next_group(queues: &mut CommitQueues<usize>) -> Vec<usize> {
        queues.share(QUEUE_ID).into_iter().map(|one| one.reply).collect()
    }

    #[test]
    fn what_waits_commits_together_and_behind_it_the_queue_is_free() {
        let (mut queues, _) = queue_with((1..=3).map(|name| waiting(name, &[])));
        assert!(matches!(queues.ended(QUEUE_ID, 1), Next::Commit));
        assert_eq!(next_group(&mut queues), [1, 2, 3]);
        assert!(matches!(queues.enter(QUEUE_ID, waiting(4, &[])), Entered::Waits(_)));
        assert_eq!(next_group(&mut queues), [4]);
        assert!(next_group(&mut queues).is_empty());
        assert!(matches!(queues.enter(QUEUE_ID, waiting(5, &[])), Entered::Begins(_)));
    }

    #[test]
    fn queues_do_not_wait_for_each_other() {
        let (mut queues, _) = queue_with([]);
        let other = QueueId {
            durability: Durability::LeaderDisk,
            ..QUEUE_ID
        };
        assert!(matches!(queues.enter(other, waiting(1, &[])), Entered::Begins(_)));
    }

    #[test]
    fn what_touches_the_same_keys_does_not_share() {
        // Both require 9; 3 is written by one and required by the other; 1 is written twice.
        let waits = [
            waiting(1, &[9]),
            waiting(2, &[9]),
            waiting(3, &[]),
            waiting(4, &[3]),
            waiting(1, &[]),
        ];
        let (mut queues, _) = queue_with(waits);
        assert_eq!(next_group(&mut queues), [1, 2, 3]);
        assert_eq!(next_group(&mut queues), [4, 1]);
    }

    #[test]
    fn a_commit_has_an_end_in_transactions_and_in_bytes() {
        let (mut queues, _) = queue_with((0..=MAX_SHARING).map(|name| waiting(name, &[])));
        assert_eq!(next_group(&mut queues).len(), MAX_SHARING);
        assert_eq!(next_group(&mut queues), [MAX_SHARING]);

        let large = |name| {
            let mut writes = writes(name, &[]);
            writes.writes.insert(key(name), Op::Put(vec![0; MAX_SHARED_BYTES]));
            PendingCommit { writes, reply: name }
        };
        let (mut queues, _) = queue_with([large(1), large(2), waiting(3, &[])]);
        assert_eq!(next_group(&mut queues), [1], "however large it is");
        assert_eq!(next_group(&mut queues), [2]);
        assert_eq!(next_group(&mut queues), [3]);
    }

    #[test]
    fn a_transaction_that_is_taken_back_does_not_commit() {
        let (mut queues, tickets) = queue_with([waiting(1, &[]), waiting(2, &[])]);
        assert_eq!(queues.take_back(QUEUE_ID, tickets[0]).unwrap().reply, 1);
        assert!(queues.take_back(QUEUE_ID, tickets[0]).is_none());
        assert_eq!(next_group(&mut queues), [2]);
        assert!(queues.take_back(QUEUE_ID, tickets[1]).is_none(), "it is under way");
    }

    #[test]
    fn behind_a_commit_of_many_the_next_gathers_until_most_are_back() {
        let (mut queues, _) = queue_with([]);
        let Next::Gather(mut complete) = queues.ended(QUEUE_ID, 8) else {
            panic!("eight were answered and none is back")
        };
        for name in 1..7 {
            queues.enter(QUEUE_ID, waiting(name, &[]));
        }
        assert!(complete.try_recv().is_err());
        queues.enter(QUEUE_ID, waiting(7, &[]));
        complete.try_recv().expect("seven of eight are back");
        assert_eq!(next_group(&mut queues).len(), 7);
        assert!(matches!(queues.ended(QUEUE_ID, 7), Next::Gather(_)));
    }

    #[test]
    fn clients_that_did_not_come_are_not_waited_for_again_soon() {
        let (mut queues, _) = queue_with([waiting(1, &[])]);
        assert!(matches!(queues.ended(QUEUE_ID, 8), Next::Gather(_)));
        assert_eq!(next_group(&mut queues), [1], "the time is over");
        for _ in 0..IN_VAIN_FOR {
            assert!(matches!(queues.ended(QUEUE_ID, 8), Next::Commit));
        }
        assert!(matches!(queues.ended(QUEUE_ID, 8), Next::Gather(_)));
    }

    #[test]
    fn half_of_the_expected_clients_are_worth_the_wait() {
        let (mut queues, _) = queue_with((1..=3).map(|name| waiting(name, &[])));
        assert!(matches!(queues.ended(QUEUE_ID, 5), Next::Gather(_)));
        assert_eq!(next_group(&mut queues), [1, 2, 3], "the time is over");
        assert!(matches!(queues.ended(QUEUE_ID, 8), Next::Gather(_)));
    }

    #[test]
    fn few_are_not_waited_for() {
        let (mut queues, _) = queue_with([]);
        assert!(matches!(queues.ended(QUEUE_ID, WORTH_WAITING), Next::Commit));
    }

    #[test]
    fn merged_is_all_that_they_write_and_require() {
        let mut unguarded = writes(2, &[]);
        unguarded.conditions = vec![condition(9, false)];
        let merged = merge([&writes(1, &[8, 9]), &unguarded].into_iter());
        assert_eq!(merged.writes.len(), 2);
        assert_eq!(merged.conditions, [condition(8, true), condition(9, false)]);
    }
}
