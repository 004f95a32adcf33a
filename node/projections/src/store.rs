//! The projections and the running jobs of the host.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use crate::projection::Projection;

#[derive(Default)]
pub struct Store {
    projections: Mutex<BTreeMap<Key, Arc<Projection>>>,
    tasks: Mutex<Vec<Weak<Task>>>,
}

/// Each user has names of their own in each database.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub database: u32,
    pub database_name: String,
    pub name: String,
    pub user: String,
}

/// What `gds.listProgress` shows of a job. It is listed until it is dropped.
pub(crate) struct Task {
    /// The name is the id of the job.
    pub key: Key,
    pub procedure: String,
    pub began: Duration,
    /// The bits of the share of the work that is done.
    pub progress: AtomicU64,
}

impl Store {
    pub fn is_idle(&self) -> bool {
        self.projections().is_empty() && self.tasks().is_empty()
    }

    /// Drops the projections of the databases that do not pass a test.
    pub fn retain_databases(&self, exists: impl Fn(u32) -> bool) {
        self.projections().retain(|key, _| exists(key.database));
    }

    /// Drops the projections of the users who do not pass a test.
    pub fn retain_users(&self, is_active: impl Fn(&str) -> bool) {
        self.projections().retain(|key, _| is_active(&key.user));
    }

    pub(crate) fn projections(&self) -> MutexGuard<'_, BTreeMap<Key, Arc<Projection>>> {
        self.projections.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn add_task(&self, task: &Arc<Task>) {
        let mut tasks = self.tasks.lock().unwrap_or_else(PoisonError::into_inner);
        tasks.retain(|task| task.strong_count() > 0);
        tasks.push(Arc::downgrade(task));
    }

    pub(crate) fn tasks(&self) -> Vec<Arc<Task>> {
        let tasks = self.tasks.lock().unwrap_or_else(PoisonError::into_inner);
        tasks.iter().filter_map(Weak::upgrade).collect()
    }
}
