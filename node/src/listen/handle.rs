//! A connection as its port and its services see it.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::Waker;
use std::time::{Duration, Instant};

use futures::task::AtomicWaker;

/// In the extensions of every gRPC request, in an `Arc`.
#[derive(Debug)]
pub struct ConnectionHandle {
    /// Unique on its port.
    pub id: u64,
    opened: Instant,
    /// From then until bytes last came in.
    active_us: AtomicU64,
    is_kept: AtomicBool,
    is_closed: AtomicBool,
    task: AtomicWaker,
}

impl ConnectionHandle {
    pub(super) fn new(id: u64) -> Self {
        ConnectionHandle {
            id,
            opened: Instant::now(),
            active_us: AtomicU64::new(0),
            is_kept: AtomicBool::new(false),
            is_closed: AtomicBool::new(false),
            task: AtomicWaker::new(),
        }
    }

    /// From now on it makes way for no other connection.
    pub fn keep(&self) {
        self.is_kept.store(true, Ordering::Relaxed);
    }

    /// Fails its reads and writes.
    pub fn close(&self) {
        self.is_closed.store(true, Ordering::SeqCst);
        self.task.wake();
    }

    /// Wakes the task when that changes.
    pub(super) fn is_closed(&self, task: &Waker) -> bool {
        self.task.register(task);
        self.is_closed.load(Ordering::SeqCst)
    }

    pub(super) fn note_activity(&self) {
        self.active_us
            .store(self.opened.elapsed().as_micros() as u64, Ordering::Relaxed);
    }

    /// None of a connection that is kept, or closed already.
    pub(super) fn idle_since(&self) -> Option<Instant> {
        let may_close = !self.is_kept.load(Ordering::Relaxed) && !self.is_closed.load(Ordering::SeqCst);
        may_close.then(|| self.opened + Duration::from_micros(self.active_us.load(Ordering::Relaxed)))
    }
}
