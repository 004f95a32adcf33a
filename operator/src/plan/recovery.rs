//! A new cluster that begins with a backup: it is founded empty and closed to clients, and a job restores the backup.

use super::{Activity, Next, Predicate, access, founding, origin};
use crate::crd::{RecoveryState, RecoveryStatus, Role};
use crate::observe::{Catalogue, Observed, Run};
use crate::validate::ValidatedCluster;

const PARTIAL: &str = "the backup was partial, so data may be missing";

/// What becomes of the job that restores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreJob {
    Leave,
    Create,
    Delete,
}

/// How far the restore is, by the database's word or the last status; none where the cluster has none.
pub fn recovery_status(cluster: &ValidatedCluster, observed: &Observed) -> Option<RecoveryStatus> {
    let mut status = progress(cluster, observed)?;
    // The database does not know that its backup was partial. The job says so when it ends, which may be after the cluster has opened.
    let remarks = observed
        .restore_job
        .as_ref()
        .and_then(|job| job.partial_remarks.as_ref());
    if let Some(remarks) = remarks.filter(|_| !status.message.contains(PARTIAL)) {
        status.message = format!("{}; {PARTIAL}: {}", status.message, remarks.join("; "));
    }
    Some(status)
}

fn progress(cluster: &ValidatedCluster, observed: &Observed) -> Option<RecoveryStatus> {
    let recorded = observed.recorded.recovery.clone();
    if recorded
        .as_ref()
        .is_some_and(|recorded| recorded.state == RecoveryState::Done)
    {
        return recorded;
    }
    let told = observed
        .database
        .catalogue()
        .and_then(|catalogue| catalogue.restore.clone());
    if cluster.recovery.is_some() && origin::is_on_disks(cluster, observed) {
        let done = RecoveryStatus {
            state: RecoveryState::Done,
            message: "the disks hold the restored backup".to_owned(),
            ..RecoveryStatus::default()
        };
        // This state is final, so it is recorded only when the disks have answered.
        return observed.recorded.cluster_id.as_ref().map(|_| told.unwrap_or(done));
    }
    // Where the spec has dropped it before it began, it is remembered until its job is gone.
    let is_wanted = cluster.recovery.is_some() || observed.restore_job.is_some();
    let pending = RecoveryStatus {
        message: "the cluster is closed until its backup is restored".to_owned(),
        ..RecoveryStatus::default()
    };
    let begun = recorded.filter(|recorded| recorded.state != RecoveryState::Pending);
    told.or(begun).or(is_wanted.then_some(pending))
}

/// The recovery of the spec, unless it is done.
fn unfinished(cluster: &ValidatedCluster, observed: &Observed) -> Option<RecoveryStatus> {
    recovery_status(cluster, observed)
        .filter(|status| cluster.recovery.is_some() && status.state != RecoveryState::Done)
}

pub(super) fn is_closed(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    unfinished(cluster, observed).is_some()
}

/// Disks with data beside a backup or a Neo4j: either may be the wanted one, so no pod starts until a person has chosen.
pub(super) fn disks_in_the_way(cluster: &ValidatedCluster, observed: &Observed) -> Option<Next> {
    let (source, action) = match (&cluster.recovery, &cluster.neo4j) {
        (Some(_), _) => ("spec.bootstrap.recovery names a backup", "restore the backup"),
        (None, Some(_)) => ("spec.bootstrap.neo4j names a database", "copy the database"),
        (None, None) => return None,
    };
    if observed.recorded.cluster_id.is_some() || founding::founding_began(cluster, observed) {
        return None;
    }
    // Disks that were founded for this very resource mean that only its status was lost.
    if origin::is_on_disks(cluster, observed) || observed.clusters_on_disks().contains_key(cluster.uid.as_str()) {
        return None;
    }
    let used = observed.slots.iter().filter(|(_, slot)| {
        let noted = slot.claim.as_ref().and_then(|claim| claim.disk.as_ref()?.member_id);
        noted.is_some()
            || slot
                .process
                .identity()
                .is_some_and(|identity| identity.membership.is_some())
    });
    let claims = Vec::from_iter(used.map(|(slot, _)| cluster.name.claim(*slot)));
    let message = format!(
        "{source}, and the disks {} hold other data. To use the disks, remove \
         spec.bootstrap. To {action}, annotate these claims kotoba.dev/deletion-allowed=true and delete them, or make \
         the cluster under another name",
        claims.join(", ")
    );
    (!claims.is_empty()).then(|| Next::wait(Activity::Bootstrapping, Predicate::DisksNotEmpty, message))
}

/// What a founded cluster waits for until it opens.
pub(super) fn next(cluster: &ValidatedCluster, observed: &Observed) -> Option<Next> {
    if cluster.recovery.is_none() && is_loading(cluster, observed) {
        let message = "a backup is being loaded, but the spec names none: unless `kotoba restore` or the restore job is still \
                       running, add spec.bootstrap.recovery again";
        return Some(Next::wait(
            Activity::Bootstrapping,
            Predicate::Restoring,
            message.to_owned(),
        ));
    }
    let (status, job) = (unfinished(cluster, observed)?, cluster.name.restore_job());
    // The job may apply archived changes after the last object of the backup.
    let is_replaying = cluster.follow.is_none() && status.state == RecoveryState::Loading;
    let needs_job = status.state == RecoveryState::Pending || status.objects_left > 0 || is_replaying;
    let (predicate, message) = match observed.restore_job.as_ref().map(|job| &job.run).filter(|_| needs_job) {
        _ if status.state == RecoveryState::Failed => (Predicate::RestoreFailed, status.message),
        Some(Run::Failed(cause)) => (
            Predicate::RestoreFailed,
            format!(
                "the restore has failed: {}. Correct spec.bootstrap.recovery, or repair the store and delete the job {job}",
                in_terms_of_the_resource(cause)
            ),
        ),
        Some(Run::Stuck(cause) | Run::Running(Some(cause))) => {
            (Predicate::Restoring, format!("the job {job} is tried again: {cause}"))
        }
        Some(Run::Running(None) | Run::Succeeded(_)) | None => (Predicate::Restoring, status.message),
    };
    Some(Next::wait(Activity::Bootstrapping, predicate, message))
}

fn is_loading(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    recovery_status(cluster, observed).is_some_and(|status| status.state == RecoveryState::Loading)
}

/// The job's messages name flags of the command line, which the author of a resource sets through its fields.
fn in_terms_of_the_resource(message: &str) -> String {
    message
        .replace("--of-cluster", "spec.bootstrap.recovery.clusterId")
        .replace("--with-users", "spec.bootstrap.recovery.withUsers")
        .replace("--to", "spec.bootstrap.recovery.to")
        .replace("--follower", "spec.follow")
        .replace("--backup", "spec.bootstrap.recovery.backup")
}

/// Data must not arrive in an open cluster before the policy is stored. That closes it, or tells the job that it is meant to be open.
fn awaits_policy(cluster: &ValidatedCluster, catalogue: &Catalogue) -> bool {
    let Some(open) = catalogue.policy.filter(|policy| policy.anonymous == Role::Admin) else {
        return false;
    };
    let wanted = access::wanted_anonymous(cluster, open);
    catalogue.restore.is_none() && wanted.is_some_and(|role| role != Role::Admin || !open.is_anonymous_set)
}

pub(super) fn can_receive_data(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    observed.recorded.cluster_id.is_some()
        && observed
            .database
            .catalogue()
            .is_some_and(|catalogue| catalogue.linearizable && !awaits_policy(cluster, catalogue))
}

pub(super) fn job(cluster: &ValidatedCluster, observed: &Observed) -> RestoreJob {
    let serves = can_receive_data(cluster, observed);
    match (&observed.restore_job, unfinished(cluster, observed)) {
        // Without the job the database would stay closed.
        (Some(_), _) if cluster.recovery.is_none() && is_loading(cluster, observed) => RestoreJob::Leave,
        (Some(job), _) if cluster.recovery.is_none() || job.is_superseded(cluster.generation) => RestoreJob::Delete,
        (Some(job), None) if job.has_sidecar && job.run.has_ended() && is_report_recorded(cluster, observed) => {
            RestoreJob::Delete
        }
        (None, Some(status)) if serves && !cluster.suspend && status.state != RecoveryState::Failed => {
            RestoreJob::Create
        }
        (Some(_) | None, _) => RestoreJob::Leave,
    }
}

fn is_report_recorded(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    observed.recorded.recovery == recovery_status(cluster, observed)
}
