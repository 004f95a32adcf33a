//! Holds writes back at a leader while a split ends. Safety does not depend on this, because the entry that ends a parent is
//! refused if anything was written after the last page. A pause therefore needs no log entry, and ends with its leader.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::timeout;

/// No write waits longer, even if the split's own proposal hangs.
const MAX_WAIT: Duration = Duration::from_secs(2);

/// What a pause holds back. Each stage includes the ones before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Held {
    #[default]
    Nothing,
    NewIntents,
    /// Commits and changes of transaction records wait too.
    AllWrites,
}

#[derive(Debug, Default)]
pub(super) struct Pause(watch::Sender<Held>);

/// Ends the pause when it is dropped.
pub(super) struct Paused<'a>(&'a Pause);

impl Pause {
    pub fn begin(&self) -> Paused<'_> {
        self.0.send_replace(Held::NewIntents);
        Paused(self)
    }

    /// Returns when a write that this stage holds back may go on.
    pub async fn pass(&self, stage: Held) {
        if *self.0.borrow() >= stage {
            let mut held = self.0.subscribe();
            let _ = Box::pin(timeout(MAX_WAIT, async {
                held.wait_for(|held| *held < stage).await.is_ok()
            }))
            .await;
        }
    }
}

impl Paused<'_> {
    pub fn hold(&self, stage: Held) {
        self.0.0.send_replace(stage);
    }
}

impl Drop for Paused<'_> {
    fn drop(&mut self) {
        self.hold(Held::Nothing);
    }
}
