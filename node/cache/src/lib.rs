//! The node cache, and the journal from which other members learn what to remove from theirs.

mod empty_slots;
mod journal;
mod node_cache;
pub mod summary;

use std::sync::{LockResult, Mutex, MutexGuard, RwLock, RwLockReadGuard, RwLockWriteGuard};

pub use journal::{Journal, JournalView, Position};
pub use node_cache::{NodeCache, NodeCacheBudget};

/// A replica applies its log in steps. They are counted from the moment at which its state was opened.
pub type Step = u64;

/// A poisoned lock means that an invalidation may be half done, so the process must not continue.
fn unpoisoned<T>(guard: LockResult<T>) -> T {
    guard.expect("nothing panics while it holds one of these locks")
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    unpoisoned(mutex.lock())
}

fn read<T>(shared: &RwLock<T>) -> RwLockReadGuard<'_, T> {
    unpoisoned(shared.read())
}

fn write<T>(shared: &RwLock<T>) -> RwLockWriteGuard<'_, T> {
    unpoisoned(shared.write())
}
