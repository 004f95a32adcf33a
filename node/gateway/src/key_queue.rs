//! Queues for contended keys: conflicting requests of one member run one after the other.
//!
//! Of transactions that read a key and then write it, one can commit and the others were tried in vain; the more of them begin
//! anew beside each other, the less of their work is of use, until none is. So after a conflict a request queues per key, and
//! later requests for those keys queue behind it. A request queues for all its keys at once, so there is no deadlock.
//!
//! Only speed hangs on it: clients of other members stand in lines of their own, and conflicts are found by the commit as ever.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_state::kv::Key;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};

/// A request that takes longer leaves the queue: it may wait for a partition that the others do not need.
const AT_FRONT_FOR: Duration = Duration::from_millis(500);

/// The queued requests, by the keys that they are about to read.
#[derive(Clone, Debug, Default)]
pub struct KeyQueue(Arc<Mutex<Queues>>);

#[derive(Debug, Default)]
struct Queues {
    /// For each key, the running request and then those that wait.
    standing: BTreeMap<Key, VecDeque<Ticket>>,
    waiting: BTreeMap<Ticket, QueuedRequest>,
    next: Ticket,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Ticket(u64);

#[derive(Debug)]
struct QueuedRequest {
    /// Keys for which another request comes first.
    behind: usize,
    told: oneshot::Sender<()>,
}

/// A place in the line, given up when it is dropped.
#[derive(Debug)]
struct Entry {
    key_queue: KeyQueue,
    ticket: Ticket,
    keys: BTreeSet<Key>,
}

/// The place at the front of all keys of a request.
#[derive(Debug)]
pub struct QueueGuard {
    _entry: Entry,
    until: Instant,
}

impl KeyQueue {
    /// Whether a request is queued for one of the keys.
    pub fn is_at(&self, keys: &BTreeSet<Key>) -> bool {
        let queues = self.lock();
        !queues.standing.is_empty() && keys.iter().any(|key| queues.standing.contains_key(key))
    }

    /// Waits behind all requests that are queued for the keys; none where that takes too long.
    pub async fn enqueue(&self, keys: BTreeSet<Key>, deadline: Instant) -> Option<QueueGuard> {
        let (entry, told) = self.enter(keys);
        if let Some(told) = told {
            timeout_at(deadline, told).await.ok()?.ok()?;
        }
        Some(QueueGuard {
            _entry: entry,
            until: Instant::now() + AT_FRONT_FOR,
        })
    }

    fn enter(&self, keys: BTreeSet<Key>) -> (Entry, Option<oneshot::Receiver<()>>) {
        let mut queues = self.lock();
        let ticket = queues.next;
        queues.next = Ticket(ticket.0 + 1);
        let mut behind = 0;
        for key in &keys {
            let queue = queues.standing.entry(key.clone()).or_default();
            behind += usize::from(!queue.is_empty());
            queue.push_back(ticket);
        }
        let told = (behind > 0).then(|| {
            let (told, is_told) = oneshot::channel();
            queues.waiting.insert(ticket, QueuedRequest { behind, told });
            is_told
        });
        let key_queue = self.clone();
        (
            Entry {
                key_queue,
                ticket,
                keys,
            },
            told,
        )
    }

    fn lock(&self) -> MutexGuard<'_, Queues> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Queues {
    fn leave(&mut self, ticket: Ticket, keys: &BTreeSet<Key>) {
        self.waiting.remove(&ticket);
        for key in keys {
            let Some(queue) = self.standing.get_mut(key) else {
                continue;
            };
            let was_at_front = queue.front() == Some(&ticket);
            queue.retain(|standing| *standing != ticket);
            let next = queue.front().copied();
            if next.is_none() {
                self.standing.remove(key);
            }
            if let Some(next) = next.filter(|_| was_at_front) {
                self.come_to_front(next);
            }
        }
    }

    /// Notes that a request is first for one more of its keys.
    fn come_to_front(&mut self, ticket: Ticket) {
        let Some(waiting) = self.waiting.get_mut(&ticket) else {
            return;
        };
        waiting.behind -= 1;
        if waiting.behind == 0
            && let Some(waiting) = self.waiting.remove(&ticket)
        {
            // A request that has just timed out removes itself.
            let _ = waiting.told.send(());
        }
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.key_queue.lock().leave(self.ticket, &self.keys);
    }
}

/// Does what the place at the front was waited for; gives it up where that takes too long.
pub async fn at_front<T>(front: &mut Option<QueueGuard>, mut work: Pin<&mut impl Future<Output = T>>) -> T {
    if let Some(held) = front {
        if let Ok(done) = timeout_at(held.until, &mut work).await {
            return done;
        }
        *front = None;
    }
    work.await
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn keys(names: &str) -> BTreeSet<Key> {
        names.bytes().map(|name| vec![name]).collect()
    }

    fn later() -> Instant {
        Instant::now() + Duration::from_secs(60)
    }

    #[tokio::test]
    async fn a_request_for_the_same_keys_waits_and_others_do_not() {
        let key_queue = KeyQueue::default();
        assert!(!key_queue.is_at(&keys("a")));
        let first = key_queue.enqueue(keys("ab"), later()).await.unwrap();
        assert!(key_queue.is_at(&keys("bc")) && !key_queue.is_at(&keys("c")));
        let mut second = Box::pin(key_queue.enqueue(keys("bc"), later()));
        assert!(second.as_mut().now_or_never().is_none());
        let beside = key_queue.enqueue(keys("d"), later()).now_or_never().flatten();
        assert!(beside.is_some());
        drop(first);
        assert!(second.now_or_never().flatten().is_some());
    }

    #[tokio::test]
    async fn all_are_served_in_the_order_in_which_they_came() {
        let key_queue = KeyQueue::default();
        let first = key_queue.enqueue(keys("a"), later()).await.unwrap();
        let mut second = Box::pin(key_queue.enqueue(keys("ab"), later()));
        assert!(second.as_mut().now_or_never().is_none());
        // "b" is free, but the one before takes it with "a" together.
        let mut third = Box::pin(key_queue.enqueue(keys("b"), later()));
        assert!(third.as_mut().now_or_never().is_none());
        drop(first);
        assert!(third.as_mut().now_or_never().is_none());
        drop(second.now_or_never().flatten().unwrap());
        assert!(third.now_or_never().flatten().is_some());
    }

    #[tokio::test]
    async fn a_request_that_gives_up_is_not_waited_for() {
        let key_queue = KeyQueue::default();
        let first = key_queue.enqueue(keys("a"), later()).await.unwrap();
        let mut second = Box::pin(key_queue.enqueue(keys("ab"), later()));
        let mut third = Box::pin(key_queue.enqueue(keys("b"), later()));
        let mut fourth = Box::pin(key_queue.enqueue(keys("a"), later()));
        for waits in [&mut second, &mut third, &mut fourth] {
            assert!(waits.as_mut().now_or_never().is_none());
        }
        drop(second);
        assert!(third.now_or_never().flatten().is_some());
        assert!(fourth.as_mut().now_or_never().is_none(), "the first is still there");
        drop(first);
        drop(fourth.now_or_never().flatten().unwrap());
        let left = key_queue.lock();
        assert!(left.standing.is_empty() && left.waiting.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_waits_neither_beyond_its_deadline_nor_for_a_slow_one() {
        let key_queue = KeyQueue::default();
        let mut first = key_queue.enqueue(keys("a"), later()).await;
        let soon = Instant::now() + AT_FRONT_FOR / 2;
        assert!(key_queue.enqueue(keys("a"), soon).await.is_none());
        let (end, ended) = oneshot::channel::<()>();
        let ended = std::pin::pin!(ended);
        let slow = at_front(&mut first, ended);
        let (slow, second) = tokio::join!(slow, async {
            let second = key_queue.enqueue(keys("a"), later()).await;
            end.send(()).unwrap();
            second
        });
        assert!(slow.is_ok() && second.is_some(), "the work went on without its place");
        assert!(first.is_none());
    }
}
