//! The passes over `KotobaBackup` and `KotobaBackupSchedule`. Jobs do the work and Kubernetes keeps the time; the operator writes
//! the jobs, and keeps in a status what they report.

mod archive;
mod first;
mod schedule;
mod single;

use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, ObjectMeta, Time};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use k8s_openapi::jiff::Timestamp;
use kube::runtime::controller::Action;
pub use schedule::reconcile_schedule;
pub use single::reconcile_backup;

use crate::build::job::Jobs;
use crate::crd::{
    ConditionStatus, ConditionType, KotobaCluster, KotobaClusterSpec, MemberTls, MigrationState, RecoveryState,
    Resources, Storage,
};
use crate::names::ClusterName;
use crate::observe::{get, serving_recipe};
use crate::recipe::Recipe;
use crate::reconcile::{Context, Error, PASS_DEADLINE};
use crate::status::{Outlook, Verdict};
use crate::validate::{ValidatedCluster, validate};

/// A pod that does not start changes nothing that is watched.
const RECHECK_WHILE_RUNNING: Duration = Duration::from_secs(5);
/// Bounds how late a change of the cluster, a failing archiver, or a backup that has become stale is seen.
const RECHECK_AT_REST: Duration = Duration::from_secs(15);

const WAITING: &str = "WaitingForCluster";

/// A cluster that has data to back up.
struct Source {
    cluster: ValidatedCluster,
    cluster_id: String,
    image: String,
    has_certificate: bool,
    is_suspended: bool,
    /// The condition `ChangesRecorded` of the cluster.
    recording: Option<Condition>,
    /// The time that the database knows its archive to reach.
    archived_until: Option<Time>,
    /// For how long the cluster keeps its changes, if its spec says so.
    retention_s: Option<i32>,
}

impl Source {
    /// The inner error says what is waited for.
    async fn read(context: &Context, namespace: &str, name: &str) -> Result<Result<Source, String>, Error> {
        let Some(resource) = get::<KotobaCluster>(&context.client, namespace, name).await? else {
            return Ok(Err(format!("there is no KotobaCluster {name} in this namespace")));
        };
        let cluster_name = ClusterName {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        };
        let serving = serving_recipe(&context.client, &cluster_name).await?;
        let serving = serving.map(|recipe| as_it_serves(&resource, recipe));
        let cluster = match validate(serving.as_ref().unwrap_or(&resource), context.cluster_image.as_deref()) {
            Ok(cluster) => cluster,
            Err(reason) => return Ok(Err(format!("the cluster {name} is invalid: {reason}"))),
        };
        let status = resource.status.unwrap_or_default();
        let is_open = status.migration != Some(MigrationState::Copying)
            && status
                .recovery
                .is_none_or(|recovery| recovery.state == RecoveryState::Done);
        let Some(cluster_id) = status.cluster_id.filter(|_| is_open) else {
            return Ok(Err(format!("the cluster {name} is not founded or restored yet")));
        };
        let image = status
            .default_image
            .filter(|_| !cluster.image_is_named)
            .unwrap_or_else(|| cluster.image.clone());
        Ok(Ok(Source {
            cluster,
            cluster_id,
            image,
            is_suspended: resource.spec.suspend || resource.spec.replicas == 0,
            recording: (status.conditions.into_iter())
                .find(|condition| condition.type_ == ConditionType::ChangesRecorded.as_str()),
            archived_until: status.archived_until,
            retention_s: resource.spec.changes.map(|changes| changes.retention_seconds),
            has_certificate: status
                .security
                .is_some_and(|security| security.member_tls != MemberTls::Offered),
        }))
    }

    fn jobs<'a>(&'a self, context: &'a Context) -> Jobs<'a> {
        Jobs {
            cluster: &self.cluster,
            image: &self.image,
            platform: &context.platform,
            has_certificate: self.has_certificate,
        }
    }
}

/// Returns the resource with what jobs need of its spec taken from the pods that serve. A mistake in the spec thus reaches no job.
fn as_it_serves(resource: &KotobaCluster, recipe: Recipe) -> KotobaCluster {
    let status = resource.status.as_ref();
    let amounts = |amounts: BTreeMap<String, String>| {
        let amounts = amounts.into_iter();
        amounts
            .map(|(name, amount)| (name, IntOrString::String(amount)))
            .collect()
    };
    let spec = KotobaClusterSpec {
        replicas: status.map_or(1, |status| status.replicas.max(1)),
        replication_factor: status.and_then(|status| status.partitions.as_ref()?.replication_factor),
        image: Some(recipe.image),
        image_pull_policy: recipe.image_pull_policy,
        pod_template: recipe.overlay,
        resources: Resources {
            requests: amounts(recipe.compute.requests),
            limits: amounts(recipe.compute.limits),
        },
        common_metadata: resource.spec.common_metadata.clone(),
        storage: Storage {
            size: (status.and_then(|status| status.storage_size.clone())).unwrap_or(resource.spec.storage.size.clone()),
            max_size: None,
            ..resource.spec.storage.clone()
        },
        ..KotobaClusterSpec::default()
    };
    KotobaCluster {
        metadata: ObjectMeta {
            annotations: None,
            ..resource.metadata.clone()
        },
        spec,
        status: None,
    }
}

/// Returns the condition `Stalled` of a backup or a schedule that waits for its cluster in vain.
async fn stalled_by_cluster(
    context: &Context,
    (namespace, cluster): (&str, &str),
    ready: &Verdict,
    before: &[Condition],
) -> Result<Option<Verdict>, Error> {
    if ready.reason != WAITING {
        return Ok(None);
    }
    let cluster = get::<KotobaCluster>(&context.client, namespace, cluster).await?;
    let now = Timestamp::now();
    let stalled = Outlook::of(cluster.as_ref(), now).judge(ready, before, now);
    Ok(Some(stalled).filter(|stalled| stalled.status == ConditionStatus::True))
}

/// On the heap, as the pass over a cluster.
async fn in_time(pass: impl Future<Output = Result<Action, Error>>) -> Result<Action, Error> {
    tokio::time::timeout(PASS_DEADLINE, Box::pin(pass))
        .await
        .unwrap_or(Err(Error::Deadline))
}
