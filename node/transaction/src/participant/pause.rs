//! Holds writes back at a leader while a split or a merge ends. Safety does not depend on this, because the entry that ends a parent is
//! refused if anything was written after the last page. A pause therefore needs no log entry, and ends with its leader.
//!
//! A leader cannot hold back a commit that has intents elsewhere already, because the pause there would wait for those intents.
//! The coordinator of such a commit therefore asks first, while it has none.
//!
//! An urgent split also slows large writes down. A load would otherwise outrun the copying, and fill the disk so far that the
//! partition could never be split.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::timeout;

/// No write waits longer, even if the split's own proposal hangs.
pub(super) const MAX_WAIT: Duration = Duration::from_secs(2);
/// One client's large writes are slowed to this rate during an urgent split. A split copies some tens of times as much.
const SLOWED_BYTES_PER_S: f64 = (256 << 10) as f64;

/// What a pause holds back. Each stage includes the ones before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Held {
    #[default]
    Nothing,
    /// Coordinators wait before they begin a commit in pieces.
    LargeCommits,
    /// Coordinators wait before they begin any commit that leaves intents.
    TwoPhaseCommits,
    NewIntents,
    /// Commits and changes of transaction records wait too.
    AllWrites,
}

#[derive(Debug, Default)]
pub(super) struct Pause {
    held: watch::Sender<Held>,
    is_split_urgent: AtomicBool,
}

/// Ends the pause when it is dropped.
pub(super) struct Paused<'a>(&'a Pause);

impl Pause {
    pub fn begin(&self, stage: Held) -> Paused<'_> {
        self.held.send_replace(stage);
        Paused(self)
    }

    pub fn holds(&self, stage: Held) -> bool {
        *self.held.borrow() >= stage
    }

    /// Returns when a write that this stage holds back may go on.
    pub async fn pass(&self, stage: Held) {
        if self.holds(stage) {
            let mut held = self.held.subscribe();
            let _ = Box::pin(timeout(MAX_WAIT, async {
                held.wait_for(|held| *held < stage).await.is_ok()
            }))
            .await;
        }
    }

    pub fn set_split_urgent(&self, is_urgent: bool) {
        self.is_split_urgent.store(is_urgent, Ordering::Relaxed);
    }

    pub fn is_split_urgent(&self) -> bool {
        self.is_split_urgent.load(Ordering::Relaxed)
    }

    /// Returns how long a large write of this size should wait for a split.
    pub fn write_delay(&self, bytes: usize) -> Duration {
        if !self.is_split_urgent() {
            return Duration::ZERO;
        }
        Duration::from_secs_f64(bytes as f64 / SLOWED_BYTES_PER_S).min(MAX_WAIT)
    }
}

impl Paused<'_> {
    pub fn hold(&self, stage: Held) {
        self.0.held.send_replace(stage);
    }
}

impl Drop for Paused<'_> {
    fn drop(&mut self) {
        self.hold(Held::Nothing);
    }
}
