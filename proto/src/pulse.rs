//! Whether a member answers at all.
//!
//! A call may take long at a member that is well, so its own time says nothing. Beside a call that waits its member is asked a question
//! that it answers at once; where that is left open the member hangs, or the link to it is cut, and the call is given up.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// Most calls are answered sooner, and ask nothing.
pub const PATIENCE: Duration = Duration::from_millis(250);
/// A busy member answers within this. With [`PATIENCE`] it is about the time of an election, so that a call is free again when there is
/// another leader.
const ANSWERS_WITHIN: Duration = Duration::from_millis(750);

/// What came of the question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Asked {
    Answered,
    /// It could not be asked, or refused: calls fail by themselves there.
    Failed,
    /// No caller wants to know any more.
    Unwanted,
}

/// What is known of one member.
pub struct Pulse {
    is_silent: watch::Sender<bool>,
    is_asked: AtomicBool,
}

impl Default for Pulse {
    fn default() -> Self {
        Pulse {
            is_silent: watch::Sender::new(false),
            is_asked: AtomicBool::new(false),
        }
    }
}

impl Pulse {
    /// Whether it left the last question open. It is asked on until it answers.
    pub fn is_silent(&self) -> bool {
        *self.is_silent.borrow()
    }

    /// Returns when the member is silent; asks it, once for all waiting calls.
    pub async fn falls_silent<F>(self: &Arc<Self>, ask: impl Fn() -> F + Clone + Send + 'static)
    where
        F: Future<Output = Asked> + Send + 'static,
    {
        let mut is_silent = self.is_silent.subscribe();
        while timeout(PATIENCE, is_silent.wait_for(|is_silent| *is_silent))
            .await
            .is_err()
        {
            self.doubt(ask.clone());
        }
    }

    /// Has the member asked, unless it is.
    pub fn doubt<F>(self: &Arc<Self>, ask: impl Fn() -> F + Send + 'static)
    where
        F: Future<Output = Asked> + Send + 'static,
    {
        if !self.is_asked.swap(true, Ordering::SeqCst) {
            tokio::spawn(self.clone().ask_until_answered(ask));
        }
    }

    async fn ask_until_answered<F: Future<Output = Asked>>(self: Arc<Self>, ask: impl Fn() -> F) {
        loop {
            match timeout(ANSWERS_WITHIN, ask()).await {
                Ok(Asked::Answered | Asked::Unwanted) => break,
                Ok(Asked::Failed) if !self.is_silent() => break,
                Ok(Asked::Failed) => sleep(PATIENCE).await,
                Err(_) => drop(self.is_silent.send_replace(true)),
            }
        }
        self.is_silent.send_replace(false);
        self.is_asked.store(false, Ordering::SeqCst);
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::time::Instant;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_member_that_answers_questions_is_waited_for_and_one_that_does_not_is_given_up() {
        let pulse = Arc::<Pulse>::default();
        let answers = pulse.falls_silent(|| async { Asked::Answered });
        assert!(timeout(Duration::from_secs(60), answers).await.is_err());
        assert!(!pulse.is_silent());

        let begun = Instant::now();
        pulse.falls_silent(pending).await;
        assert_eq!(begun.elapsed(), PATIENCE + ANSWERS_WITHIN);
        assert!(pulse.is_silent());
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_member_is_asked_until_it_answers() {
        let (pulse, is_back) = (Arc::<Pulse>::default(), Arc::new(AtomicBool::new(false)));
        let asked = is_back.clone();
        let ask = move || {
            let is_back = asked.load(Ordering::SeqCst);
            async move {
                match is_back {
                    true => Asked::Answered,
                    false => pending().await,
                }
            }
        };
        pulse.falls_silent(ask).await;
        sleep(Duration::from_secs(60)).await;
        assert!(pulse.is_silent());
        is_back.store(true, Ordering::SeqCst);
        sleep(2 * ANSWERS_WITHIN).await;
        assert!(!pulse.is_silent());
    }
}
