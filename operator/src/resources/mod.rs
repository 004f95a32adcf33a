//! The pass over the `KotobaDatabase` and `KotobaUser` resources of one cluster.
//!
//! It runs apart from the pass over the cluster, so that neither a thousand users nor a missing CRD can delay a repair.
//! There are no finalizers. The database keeps a note of each resource, and a pass finds the notes whose resource is gone.

mod cluster;
mod databases;
mod guests;
mod kinds;
mod queue;
mod report;
mod secrets;
mod users;
mod watched;

use std::collections::BTreeSet;
use std::time::Duration;

use kotoba_proto::error::error_chain;
pub use queue::watch_resources;
pub use watched::WatchedResources;

use self::cluster::{Reached, Wait};
use self::kinds::{Listed, Managed, list_resources};
use crate::admin::CallError;
use crate::crd::{ConditionStatus, KotobaCluster, KotobaDatabase, KotobaUser};
use crate::metrics::StalledResource;
use crate::names::ClusterName;
use crate::observe::get;
use crate::reconcile::{Context, Error, is_conflict, is_ending, now, refusal};
use crate::status::{Outlook, REFUSED, Verdict};

/// Secrets are not watched, and neither is what people change in the database.
const RECHECK_AT_REST: Duration = Duration::from_secs(60);
const RECHECK_WHILE_WAITING: Duration = Duration::from_secs(5);

/// The reason of a resource that needs nothing but time.
const PENDING: &str = "Pending";
const COPYING: &str = "Copying";
const NAME_TAKEN: &str = "NameTaken";
const DEFAULT_DATABASE: &str = "neo4j";

/// What a pass has found so far.
struct Progress {
    outlook: Outlook,
    stalled: Vec<StalledResource>,
    is_waiting: bool,
    /// The first failure that no condition shows. The other resources are handled nevertheless.
    failure: Option<Error>,
}

/// Returns when the next pass is due. It is none if only a watch can bring more work.
pub async fn reconcile_resources(name: &ClusterName, context: &Context) -> Result<Option<Duration>, Error> {
    let resource = match get::<KotobaCluster>(&context.client, &name.namespace, &name.name).await {
        Ok(resource) => resource.filter(|resource| resource.metadata.deletion_timestamp.is_none()),
        Err(error) => return Box::pin(report_unreadable(name, context, error.into())).await,
    };
    let deletions = context.watched.databases(name);
    let mut namespaces = BTreeSet::from([name.namespace.clone()]);
    let databases = list_resources::<KotobaDatabase>(&context.client, name, &namespaces).await?;
    let access = resource.iter().flat_map(|resource| &resource.spec.access);
    namespaces.extend(
        access
            .flat_map(|access| &access.namespaces)
            .map(|admitted| admitted.name.clone()),
    );
    namespaces.extend(context.watched.guest_namespaces(name));
    let mut users = list_resources::<KotobaUser>(&context.client, name, &namespaces).await?;
    let has_resources = !databases.items.is_empty() || !users.items.is_empty();
    let mut progress = Progress::new(Outlook::of(resource.as_ref(), now().0));
    let recheck = match Box::pin(Reached::read(name, resource, context)).await? {
        Ok(cluster) => {
            if cluster.listed.databases.iter().any(|database| database.is_restoring) {
                progress.outlook = Outlook::Changing;
            } else if progress.outlook == Outlook::Stalled {
                // The cluster serves, so what stalls it holds no database or user back.
                progress.outlook = Outlook::Settled;
            }
            let online = Box::pin(databases::reconcile(&cluster, &databases, &mut progress)).await;
            if progress.failure.is_none() && !progress.is_waiting {
                context.watched.forget_deletions(name, &deletions);
            }
            for user in std::mem::take(&mut users.items) {
                match guests::refusal(&cluster.spec, &user) {
                    Some(refusal) => progress.report(context, &user, refusal, None).await,
                    None => users.items.push(user),
                }
            }
            Box::pin(users::reconcile(&cluster, &users, &online, &mut progress)).await;
            progress.is_waiting |= has_resources && cluster.is_replacing_authority();
            has_resources.then_some(RECHECK_AT_REST)
        }
        Err(wait) => {
            progress.report_wait(context, &databases, &wait).await;
            progress.report_wait(context, &users, &wait).await;
            for user in users.living().filter(|user| !user.is_guest()) {
                progress.note(secrets::disown_password(&context.client, user).await);
            }
            progress.is_waiting |= has_resources && matches!(wait, Wait::Passing(_));
            let is_gone = matches!(wait, Wait::NoCluster(_));
            if is_gone {
                context.watched.forget_deletions(name, &deletions);
            }
            // The database may still have the notes of resources that are gone.
            (has_resources || !is_gone).then_some(RECHECK_AT_REST)
        }
    };
    context.metrics.set_stalled_resources(name, progress.stalled);
    match progress.failure {
        Some(failure) => Err(failure),
        None if progress.is_waiting => Ok(Some(RECHECK_WHILE_WAITING)),
        None => Ok(recheck),
    }
}

/// Tells the users of other namespaces that the operator may not read their cluster.
async fn report_unreadable(name: &ClusterName, context: &Context, error: Error) -> Result<Option<Duration>, Error> {
    let Some(cause) = refusal(&error) else {
        return Err(error);
    };
    let cause = format!("check spec.clusterNamespace, and that the operator watches that namespace: {cause}");
    let guests = list_resources::<KotobaUser>(&context.client, name, &context.watched.guest_namespaces(name)).await?;
    let mut progress = Progress::new(Outlook::Stalled);
    for user in guests.living() {
        progress.report(context, user, Verdict::no(REFUSED, &cause), None).await;
    }
    context.metrics.set_stalled_resources(name, progress.stalled);
    Ok((!guests.items.is_empty()).then_some(RECHECK_AT_REST))
}

impl Progress {
    fn new(outlook: Outlook) -> Self {
        Progress {
            outlook,
            stalled: Vec::new(),
            is_waiting: false,
            failure: None,
        }
    }

    fn note<T>(&mut self, outcome: Result<T, Error>) -> Option<T> {
        match outcome {
            Ok(value) => return Some(value),
            Err(error) if is_conflict(&error) || is_ending(&error) => self.is_waiting = true,
            Err(error) => drop(self.failure.get_or_insert(error)),
        }
        None
    }

    fn judge(&mut self, outcome: Result<Verdict, Error>) -> Verdict {
        let verdict = outcome.unwrap_or_else(verdict_of);
        self.is_waiting |= [PENDING, COPYING].contains(&verdict.reason);
        verdict
    }

    /// A database or a user stays as it is while its cluster is out of reach, so a resource that is ready stays ready.
    async fn report_wait<K: Managed>(&mut self, context: &Context, resources: &Listed<K>, wait: &Wait) {
        let (Wait::NoCluster(message) | Wait::Lasting(message) | Wait::Passing(message)) = wait;
        for resource in resources.living() {
            if matches!(wait, Wait::NoCluster(_)) || resource.readiness() != ConditionStatus::True {
                let verdict = Verdict::no("WaitingForCluster", message);
                self.report(context, resource, verdict, None).await;
            }
        }
    }
}

/// Turns a failure into the condition of its resource.
fn verdict_of(error: impl Into<Error>) -> Verdict {
    let error = error.into();
    let lasting = match &error {
        Error::Database { what, source } => source.lasting_cause().map(|cause| format!("cannot {what}: {cause}")),
        other => refusal(other),
    };
    match lasting {
        Some(cause) => Verdict::no(REFUSED, cause),
        None => Verdict::no(
            PENDING,
            format!("a step has failed, and is tried again: {}", error_chain(&error)),
        ),
    }
}

fn failed(what: impl Into<String>) -> impl FnOnce(CallError) -> Error {
    |source| Error::Database {
        what: what.into(),
        source: Box::new(source),
    }
}

/// The default database also answers to the name of the product.
fn database_name(name: &str) -> &str {
    if name == "kotoba" { DEFAULT_DATABASE } else { name }
}
