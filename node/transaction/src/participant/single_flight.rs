//! Concurrent requests for the same work share one run: later callers wait for the first.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use kotoba_state::kv::TxnId;
use tokio::sync::watch;

/// What is under way for transactions, one thing for each.
#[derive(Debug, Default)]
pub struct SingleFlight(Mutex<BTreeMap<TxnId, watch::Sender<()>>>);

/// Whether the caller runs the work or joins another run.
#[derive(Debug)]
pub enum Flight<'a> {
    /// The caller runs it; the flight ends when this is dropped.
    Run(Run<'a>),
    Join(Join),
}

#[derive(Debug)]
pub struct Run<'a> {
    together: &'a SingleFlight,
    txn: TxnId,
}

#[derive(Debug)]
pub struct Join(watch::Receiver<()>);

impl SingleFlight {
    pub fn begin(&self, txn: TxnId) -> Flight<'_> {
        let mut under_way = self.lock();
        if let Some(doing) = under_way.get(&txn) {
            return Flight::Join(Join(doing.subscribe()));
        }
        under_way.insert(txn, watch::Sender::new(()));
        Flight::Run(Run { together: self, txn })
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<TxnId, watch::Sender<()>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Join {
    /// Waits until it is over, done or given up.
    pub async fn ended(mut self) {
        // Nothing is ever sent: it ends with its sender.
        while self.0.changed().await.is_ok() {}
    }
}

impl Drop for Run<'_> {
    fn drop(&mut self) {
        self.together.lock().remove(&self.txn);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn txn(counter: u64) -> TxnId {
        TxnId {
            counter,
            ..TxnId::default()
        }
    }

    #[tokio::test]
    async fn a_concurrent_caller_joins_the_run_and_a_later_one_runs_again() {
        let together = SingleFlight::default();
        let mine = together.begin(txn(1));
        assert!(matches!(mine, Flight::Run(_)));
        assert!(matches!(together.begin(txn(2)), Flight::Run(_)), "of another one");
        let Flight::Join(another) = together.begin(txn(1)) else {
            panic!("it is done twice")
        };
        let mut ended = Box::pin(another.ended());
        assert!(ended.as_mut().now_or_never().is_none());
        drop(mine);
        assert!(ended.now_or_never().is_some());
        assert!(matches!(together.begin(txn(1)), Flight::Run(_)));
    }
}
