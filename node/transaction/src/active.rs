//! Which transactions that may have left intents are under way in this process. A transaction that is missing here was
//! abandoned, by an error or a restart, and may be aborted.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_state::kv::TxnId;

/// From when on anyone may roll back a transaction, whatever its coordinator says. Only liveness hangs on it.
pub const DEADLINE: Duration = Duration::from_secs(10);

/// Shared by the coordinator and the service that answers participants about them.
#[derive(Debug, Default)]
pub struct ActiveTransactions(Mutex<BTreeSet<TxnId>>);

/// One of them, until it is dropped.
pub struct Begun {
    under_way: Arc<ActiveTransactions>,
    txn: TxnId,
}

impl ActiveTransactions {
    pub fn has(&self, txn: TxnId) -> bool {
        self.lock().contains(&txn)
    }

    pub fn begin(self: &Arc<Self>, txn: TxnId) -> Begun {
        self.lock().insert(txn);
        Begun {
            under_way: self.clone(),
            txn,
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeSet<TxnId>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Begun {
    fn drop(&mut self) {
        self.under_way.lock().remove(&self.txn);
    }
}
