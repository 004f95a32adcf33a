//! The task that samples a member's load for its history.

use std::sync::Arc;
use std::time::SystemTime;

use super::{Metrics, process};
use crate::member::history::{SAMPLE_INTERVAL, Sample};

impl Metrics {
    /// Adds samples to the history of the process until the process stops.
    pub async fn record_history(self: Arc<Self>) {
        while !self.process.cancel.is_cancelled() {
            self.process.history.push(self.sample());
            let pause = tokio::time::sleep(SAMPLE_INTERVAL);
            self.process.cancel.run_until_cancelled(pause).await;
        }
    }

    fn sample(&self) -> Sample {
        let since_epoch = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        Sample {
            time_ms: since_epoch.as_millis().try_into().unwrap_or(u64::MAX),
            statements: self.requests.statements.get(),
            statement_microseconds: self.requests.statement_microseconds.get(),
            memory_bytes: process::resident_bytes(),
            data_bytes: self.process.running().map_or(0, |running| running.groups.data_bytes()),
        }
    }
}
