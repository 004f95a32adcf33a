//! The passes over `KotobaBackup` and `KotobaBackupSchedule`. Jobs do the work and Kubernetes keeps the time; the operator writes
//! the jobs, and keeps in a status what they report.

mod schedule;
mod single;

use std::time::Duration;

use kube::runtime::controller::Action;
pub use schedule::reconcile_schedule;
pub use single::reconcile_backup;

use crate::build::job::Jobs;
use crate::crd::{KotobaCluster, MemberTls, RecoveryState};
use crate::observe::get;
use crate::reconcile::{Context, Error, PASS_DEADLINE};
use crate::validate::{ValidatedCluster, validate};

/// A pod that does not start changes nothing that is watched.
const RECHECK_WHILE_RUNNING: Duration = Duration::from_secs(5);
/// Bounds how late a new image of the cluster, or a backup that has become stale, is seen.
const RECHECK_AT_REST: Duration = Duration::from_secs(60);

/// A cluster that has data to back up.
struct Source {
    cluster: ValidatedCluster,
    cluster_id: String,
    image: String,
    has_certificate: bool,
}

impl Source {
    /// The inner error says what is waited for.
    async fn read(context: &Context, namespace: &str, name: &str) -> Result<Result<Source, String>, Error> {
        let Some(resource) = get::<KotobaCluster>(&context.client, namespace, name).await? else {
            return Ok(Err(format!("there is no KotobaCluster {name} in this namespace")));
        };
        let cluster = match validate(&resource, context.cluster_image.as_deref()) {
            Ok(cluster) => cluster,
            Err(reason) => return Ok(Err(format!("the cluster {name} is invalid: {reason}"))),
        };
        let status = resource.status.unwrap_or_default();
        let is_open = status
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

/// On the heap, as the pass over a cluster.
async fn in_time(pass: impl Future<Output = Result<Action, Error>>) -> Result<Action, Error> {
    tokio::time::timeout(PASS_DEADLINE, Box::pin(pass))
        .await
        .unwrap_or(Err(Error::Deadline))
}
