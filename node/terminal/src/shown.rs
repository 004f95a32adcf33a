//! How far a backup or a restore is: a bar on a terminal, and else a line now and then for the log of a job.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use indicatif::HumanBytes;
use kotoba_backup::Progress;

use crate::output::Format;
use crate::progress::Bar;

const LINE_EVERY: Duration = Duration::from_secs(30);
/// A job on Kubernetes ends when it has failed for this long. Its error then reaches a condition, and its next start reads the
/// keys and certificates again.
const PATIENCE_OF_A_JOB: Duration = Duration::from_secs(15);

pub struct Shown {
    bar: Bar,
    said: Mutex<Instant>,
    patience: Duration,
}

impl Shown {
    /// For work that has no end.
    pub fn endless(is_job: bool) -> Self {
        Shown {
            patience: if is_job { PATIENCE_OF_A_JOB } else { Duration::MAX },
            ..Shown::without_bar()
        }
    }

    pub fn without_bar() -> Self {
        Shown::new(Format::Json)
    }

    pub fn new(format: Format) -> Self {
        Shown {
            bar: Bar::start(format, 1),
            said: Mutex::new(Instant::now()),
            patience: Duration::MAX,
        }
    }
}

impl Progress for Shown {
    fn advance(&self, doing: &'static str, done: u64, total: u64, bytes: u64) {
        let text = || {
            if bytes == 0 {
                doing.to_owned()
            } else {
                format!("{doing}, {}", HumanBytes(bytes))
            }
        };
        self.bar.set_total(total);
        self.bar.advance(done, text);
        let mut said = self.said.lock().unwrap_or_else(PoisonError::into_inner);
        if !self.bar.is_shown() && said.elapsed() >= LINE_EVERY {
            *said = Instant::now();
            self.remark(&format!("{}: {} %", text(), done * 100 / total.max(1)));
        }
    }

    fn remark(&self, text: &str) {
        self.bar.say(text);
    }

    fn patience(&self) -> Duration {
        self.patience
    }
}
