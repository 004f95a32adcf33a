//! Starts the passes over the resources of each cluster.
//!
//! A controller of kube runs only for objects that exist. Here a pass is also needed for a resource that is gone, and for one
//! whose cluster is missing.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::pin::pin;
use std::time::Duration;

use futures::channel::mpsc;
use futures::stream::{self, BoxStream, FuturesUnordered};
use futures::{StreamExt, TryStreamExt};
use kotoba_proto::error::error_chain;
use kube::ResourceExt;
use kube::runtime::scheduler::{ScheduleRequest, scheduler};
use kube::runtime::{WatchStreamExt, watcher};
use tokio::time::Instant;

use super::kinds::Managed;
use super::{WatchedResources, reconcile_resources};
use crate::crd::{KotobaCluster, KotobaDatabase, KotobaUser};
use crate::names::ClusterName;
use crate::reconcile::{Context, Error, PASS_DEADLINE, RETRY_AFTER_ERROR};
use crate::run::{PAUSE_FOR_OTHERS, scope};

/// Passes that run at the same time, each for another cluster.
const CONCURRENCY: usize = 8;

/// Yields the clusters that need a pass.
type Changes<'a> = BoxStream<'a, watcher::Result<ClusterName>>;

/// Never returns. A pass may be dropped at any point, because each of its writes can be repeated.
///
/// Each scope is a namespace, or none for all.
pub async fn watch_resources(context: &Context, scopes: &[Option<&str>]) {
    let watches = scopes.iter().flat_map(|&namespace| {
        [
            changes_of_clusters(context, namespace),
            changes_of::<KotobaDatabase>(context, namespace, WatchedResources::note_database),
            changes_of::<KotobaUser>(context, namespace, WatchedResources::note_user),
        ]
    });
    let changes = stream::select_all(watches).filter_map(async |change| {
        let failed = |error: &watcher::Error| tracing::warn!(%error, "a watch failed; it is opened again");
        change.inspect_err(failed).ok().map(|name| due(name, Duration::ZERO))
    });
    // The loop below reads each request before it ends another pass.
    let (repeat, repeated) = mpsc::unbounded();
    let mut queue = pin!(scheduler(stream::select(changes, repeated)));
    let mut passes = FuturesUnordered::new();
    let running = RefCell::new(BTreeSet::new());
    loop {
        let may_start = |name: &ClusterName| running.borrow().len() < CONCURRENCY && !running.borrow().contains(name);
        let mut startable = queue.as_mut().hold_unless(may_start);
        tokio::select! {
            biased;
            Some(name) = startable.next() => {
                running.borrow_mut().insert(name.clone());
                passes.push(pass(name, context));
            }
            Some((name, recheck)) = passes.next() => {
                running.borrow_mut().remove(&name);
                if let Some(after) = recheck {
                    repeat.unbounded_send(due(name, after)).expect("the queue is read by this loop");
                }
            }
        }
    }
}

fn due(message: ClusterName, after: Duration) -> ScheduleRequest<ClusterName> {
    let run_at = Instant::now() + after;
    ScheduleRequest { message, run_at }
}

async fn pass(cluster: ClusterName, context: &Context) -> (ClusterName, Option<Duration>) {
    let outcome = tokio::time::timeout(PASS_DEADLINE, Box::pin(reconcile_resources(&cluster, context))).await;
    let recheck = outcome.unwrap_or(Err(Error::Deadline)).unwrap_or_else(|error| {
        let (ClusterName { namespace, name }, error) = (&cluster, error_chain(&error));
        tracing::warn!(
            namespace,
            name,
            error,
            "the pass over databases and users failed; it is tried again"
        );
        Some(RETRY_AFTER_ERROR)
    });
    (cluster, recheck)
}

fn changes_of<'a, K: Managed>(
    context: &'a Context,
    namespace: Option<&'a str>,
    note: fn(&WatchedResources, Option<&str>, &watcher::Event<K>),
) -> Changes<'a> {
    let events = watcher(scope::<K>(context, namespace), watcher::Config::default());
    events
        .backoff(PAUSE_FOR_OTHERS)
        .inspect_ok(move |event| note(&context.watched, namespace, event))
        .inspect_err(move |_| context.watched.note_failure(namespace))
        .touched_objects()
        .map_ok(|resource| resource.cluster())
        .boxed()
}

fn changes_of_clusters(context: &Context, namespace: Option<&str>) -> Changes<'static> {
    let name_of = |cluster: KotobaCluster| ClusterName {
        namespace: cluster.namespace().unwrap_or_default(),
        name: cluster.name_any(),
    };
    // Small pages keep a list of many clusters from taking much memory.
    let events = watcher(scope(context, namespace), watcher::Config::default().page_size(20));
    let clusters = events.backoff(PAUSE_FOR_OTHERS).applied_objects();
    clusters
        .predicate_filter(state_of, Default::default())
        .map_ok(name_of)
        .boxed()
}

/// The messages and figures of a status change often, and concern no database or user.
fn state_of(cluster: &KotobaCluster) -> Option<u64> {
    let conditions = cluster.status.iter().flat_map(|status| &status.conditions);
    let reasons = Vec::from_iter(conditions.map(|condition| (&condition.type_, &condition.reason)));
    let state = (cluster.metadata.generation, cluster.annotations(), reasons);
    Some(BuildHasherDefault::<DefaultHasher>::default().hash_one(state))
}
