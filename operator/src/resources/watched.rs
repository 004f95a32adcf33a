//! What the watches have seen of the `KotobaDatabase` and `KotobaUser` resources.
//!
//! Only the event of a deletion has the last spec of a resource. It is kept in memory alone, so a deletion that this process has
//! not seen drops no database.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use kube::ResourceExt;
use kube::runtime::watcher::Event;

use super::kinds::Managed;
use crate::crd::{DeletionPolicy, KotobaDatabase, KotobaUser};
use crate::names::{ClusterName, PROTECTION_ANNOTATION};

/// `kubectl delete --cascade=orphan` adds this finalizer.
const ORPHAN_FINALIZER: &str = "orphan";

/// The last that a watch has said of a `KotobaDatabase`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum LastSeen {
    Present {
        is_orphaned: bool,
    },
    /// It was deleted, and its last spec asks for this database to be dropped.
    Deleted {
        uid: String,
        database: String,
    },
}

/// The names of a cluster's `KotobaDatabase` resources, with what was seen of them.
pub(super) type SeenDatabases = BTreeMap<String, LastSeen>;

#[derive(Debug, Default)]
pub struct WatchedResources {
    databases: Mutex<BTreeMap<ClusterName, SeenDatabases>>,
    /// The clusters of the users that name another namespace, by the namespace and the name of the user.
    guests: Mutex<BTreeMap<(String, String), ClusterName>>,
}

impl WatchedResources {
    /// `scope` is the namespace of the watch, or none if it covers all.
    pub fn note_database(&self, scope: Option<&str>, event: &Event<KotobaDatabase>) {
        let mut all = lock(&self.databases);
        let (Event::Apply(resource) | Event::InitApply(resource) | Event::Delete(resource)) = event else {
            // A watch that begins again has missed events.
            if matches!(event, Event::Init) {
                all.retain(|cluster, _| scope.is_some_and(|scope| scope != cluster.namespace));
            }
            return;
        };
        let seen = all.entry(resource.cluster()).or_default();
        let was_orphaned = seen.remove(&resource.name_any()) == Some(LastSeen::Present { is_orphaned: true });
        let is_orphaned = was_orphaned || resource.finalizers().iter().any(|name| name == ORPHAN_FINALIZER);
        let is_protected = resource
            .annotations()
            .get(PROTECTION_ANNOTATION)
            .is_some_and(|value| value == "true");
        if !matches!(event, Event::Delete(_)) {
            seen.insert(resource.name_any(), LastSeen::Present { is_orphaned });
        } else if resource.spec.deletion_policy == DeletionPolicy::Delete && !is_orphaned && !is_protected {
            let deleted = LastSeen::Deleted {
                uid: resource.uid().unwrap_or_default(),
                database: resource.target(),
            };
            seen.insert(resource.name_any(), deleted);
        } else if seen.is_empty() {
            all.remove(&resource.cluster());
        }
    }

    /// Forgets the deletions that a watch has seen before it failed. A resource may have come and gone since.
    pub fn note_failure(&self, scope: Option<&str>) {
        let mut all = lock(&self.databases);
        for (cluster, seen) in all.iter_mut() {
            if scope.is_none_or(|scope| scope == cluster.namespace) {
                seen.retain(|_, last| matches!(last, LastSeen::Present { .. }));
            }
        }
    }

    pub fn note_user(&self, scope: Option<&str>, event: &Event<KotobaUser>) {
        let key = |user: &KotobaUser| (user.namespace().unwrap_or_default(), user.name_any());
        let mut guests = lock(&self.guests);
        match event {
            Event::Apply(user) | Event::InitApply(user) if user.is_guest() => {
                drop(guests.insert(key(user), user.cluster()))
            }
            Event::Apply(user) | Event::InitApply(user) | Event::Delete(user) => drop(guests.remove(&key(user))),
            Event::Init => guests.retain(|(namespace, _), _| scope.is_some_and(|scope| scope != namespace)),
            Event::InitDone => {}
        }
    }

    pub(super) fn databases(&self, cluster: &ClusterName) -> SeenDatabases {
        lock(&self.databases).get(cluster).cloned().unwrap_or_default()
    }

    /// Forgets the deletions among `handled`. Later ones stay for the next pass.
    pub(super) fn forget_deletions(&self, cluster: &ClusterName, handled: &SeenDatabases) {
        let mut all = lock(&self.databases);
        let seen = all.entry(cluster.clone()).or_default();
        seen.retain(|name, last| matches!(last, LastSeen::Present { .. }) || handled.get(name) != Some(last));
        if seen.is_empty() {
            all.remove(cluster);
        }
    }

    /// Returns the other namespaces in which a user names this cluster.
    pub(super) fn guest_namespaces(&self, cluster: &ClusterName) -> BTreeSet<String> {
        let guests = lock(&self.guests);
        let of_cluster = guests.iter().filter(|(_, named)| *named == cluster);
        of_cluster.map(|((namespace, _), _)| namespace.clone()).collect()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
