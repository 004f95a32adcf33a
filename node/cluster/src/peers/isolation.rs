//! Whether this member has lost its contact with a majority. Requests that need one then fail instead of waiting for it.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

/// A failure takes this long, so that a background task which tries again at once does not occupy a processor.
const FAILURE_PAUSE: Duration = Duration::from_millis(100);

/// The cause in the errors of an isolated member.
pub const ISOLATED: &str = "this member cannot reach a majority of the members";

#[derive(Default)]
pub struct Isolation(watch::Sender<bool>);

impl Isolation {
    pub fn set(&self, is_isolated: bool) {
        self.0
            .send_if_modified(|known| std::mem::replace(known, is_isolated) != is_isolated);
    }

    pub fn is_isolated(&self) -> bool {
        *self.0.borrow()
    }

    /// Returns whether a caller should give up now.
    pub async fn ends_waiting(&self) -> bool {
        if self.is_isolated() {
            sleep(FAILURE_PAUSE).await;
        }
        self.is_isolated()
    }

    /// Awaits the work. Returns none if the member is isolated meanwhile, and still is after `patience`.
    pub async fn unless_isolated<T>(&self, patience: Duration, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            result = work => Some(result),
            () = self.lasts_for(patience.max(FAILURE_PAUSE)) => None,
        }
    }

    async fn lasts_for(&self, duration: Duration) {
        let mut changes = self.0.subscribe();
        while changes.wait_for(|is_isolated| *is_isolated).await.is_ok() {
            sleep(duration).await;
            if self.is_isolated() {
                return;
            }
        }
    }
}
