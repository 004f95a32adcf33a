//! The gate between a member and all others: closed until it may take part.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use kotoba_raft::LinkFilter;
use kotoba_state::ids::MemberId;
use tokio::sync::Notify;

/// Cuts all links of a member until the others have heard of its start.
pub struct Gate {
    is_open: AtomicBool,
    /// Something is fetched while nothing runs here that could vote.
    fetches: AtomicBool,
    /// Another member came while it was closed.
    was_tried: AtomicBool,
    opened: Notify,
    /// Of tests, which cut links on purpose.
    filter: Option<Arc<dyn LinkFilter>>,
}

impl Gate {
    pub fn new(filter: Option<Arc<dyn LinkFilter>>) -> Self {
        Gate {
            is_open: AtomicBool::new(false),
            fetches: AtomicBool::new(false),
            was_tried: AtomicBool::new(false),
            opened: Notify::new(),
            filter,
        }
    }

    /// Whether the member takes part; where not, it is noted that another one wanted something.
    pub fn lets_in(&self) -> bool {
        let is_open = self.is_open.load(Ordering::Acquire);
        if !is_open {
            self.was_tried.store(true, Ordering::Relaxed);
        }
        is_open
    }

    pub fn is_open(&self) -> bool {
        self.is_open.load(Ordering::Acquire)
    }

    /// Whether another member came while it was closed.
    pub fn was_tried(&self) -> bool {
        self.was_tried.load(Ordering::Relaxed)
    }

    /// Comes when the member takes part.
    pub async fn opened(&self) {
        let mut opened = std::pin::pin!(self.opened.notified());
        opened.as_mut().enable();
        if !self.is_open.load(Ordering::Acquire) {
            opened.await;
        }
    }

    /// Lets this member ask others while it fetches something. No replica may run here.
    pub async fn open_to_fetch<T>(&self, fetch: impl Future<Output = T>) -> T {
        self.fetches.store(true, Ordering::Release);
        let fetched = fetch.await;
        self.fetches.store(false, Ordering::Release);
        fetched
    }

    pub fn open(&self) {
        self.is_open.store(true, Ordering::Release);
        self.opened.notify_waiters();
    }

    /// Whether a test has cut the link.
    pub fn is_cut(&self, from: MemberId, to: MemberId) -> bool {
        self.filter.as_ref().is_some_and(|filter| !filter.allows(from, to))
    }
}

impl LinkFilter for Gate {
    fn allows(&self, from: MemberId, to: MemberId) -> bool {
        let speaks = self.is_open.load(Ordering::Acquire) || self.fetches.load(Ordering::Acquire);
        speaks && !self.is_cut(from, to)
    }
}
