//! A new cluster that begins with a Neo4j. It is founded empty and closed to clients, and a job runs `kotoba migrate`.

use super::{Activity, Next, Predicate, origin, recovery};
use crate::crd::{MigrationState, RecoveryState};
use crate::observe::{Observed, Run};
use crate::validate::ValidatedCluster;

/// What becomes of the job and of its volume claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MigrationStep {
    Leave,
    Create,
    /// The claim stays, so that the next job resumes.
    DeleteJob,
    DeleteBoth,
}

pub fn migration_state(cluster: &ValidatedCluster, observed: &Observed) -> Option<MigrationState> {
    let seen = &observed.migration;
    let has_objects = seen.job.is_some() || seen.claim_uid.is_some();
    let has_succeeded = seen
        .job
        .as_ref()
        .is_some_and(|job| matches!(job.run, Run::Succeeded(_)));
    match observed.recorded.migration {
        Some(MigrationState::Verified) if has_objects => Some(MigrationState::Verified),
        Some(MigrationState::Verified | MigrationState::Done) => Some(MigrationState::Done),
        _ if has_succeeded => Some(MigrationState::Verified),
        // This state is final, so it is recorded only when the disks have answered.
        _ if cluster.neo4j.is_some() && origin::is_on_disks(cluster, observed) => {
            observed.recorded.cluster_id.as_ref().map(|_| MigrationState::Done)
        }
        // A migration that the spec has dropped is remembered until its objects are gone.
        _ => (cluster.neo4j.is_some() || has_objects).then_some(MigrationState::Copying),
    }
}

pub fn is_migrating(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    cluster.neo4j.is_some() && migration_state(cluster, observed) == Some(MigrationState::Copying)
}

pub(super) fn step(cluster: &ValidatedCluster, observed: &Observed) -> MigrationStep {
    // The job is the only evidence of its success until the status has recorded that.
    if cluster.neo4j.is_none() || observed.recorded.migration == Some(MigrationState::Verified) {
        return MigrationStep::DeleteBoth;
    }
    match &observed.migration.job {
        _ if !is_migrating(cluster, observed) => MigrationStep::Leave,
        Some(job) if job.is_superseded(cluster.generation) => MigrationStep::DeleteJob,
        None if would_open_graph(cluster, observed) => MigrationStep::Leave,
        None if recovery::can_receive_data(cluster, observed) && !cluster.suspend => MigrationStep::Create,
        Some(_) | None => MigrationStep::Leave,
    }
}

/// Returns whether a copy that has not begun would give every client a graph that Neo4j protects with a password.
fn would_open_graph(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    let has_begun = observed.migration.job.is_some() || observed.migration.claim_uid.is_some();
    let needs_password = cluster.neo4j.as_ref().is_some_and(|source| source.secret.is_some());
    needs_password && cluster.security.anonymous().is_none() && !has_begun
}

/// Returns what a founded cluster waits for until it opens.
pub(super) fn next(cluster: &ValidatedCluster, observed: &Observed) -> Option<Next> {
    if !is_migrating(cluster, observed) {
        return None;
    }
    if would_open_graph(cluster, observed) {
        let message = "Neo4j needs a password, but every client would be an administrator of the copy. Nothing is copied: set \
                       spec.access to {} to require a login, or set spec.access.anonymous to Admin to open the graph";
        return Some(Next::wait(
            Activity::Bootstrapping,
            Predicate::MigrationRefused,
            message.to_owned(),
        ));
    }
    let job = cluster.name.migrate_job();
    let load = recovery::recovery_status(cluster, observed).filter(|load| load.state != RecoveryState::Done);
    let (predicate, message) = match observed.migration.job.as_ref().map(|job| &job.run) {
        Some(Run::Failed(cause)) => (
            Predicate::MigrationFailed,
            format!(
                "the copy of Neo4j has failed: {}. Correct spec.bootstrap.neo4j, or remove the cause and delete the job {job}",
                in_terms_of_the_resource(cause)
            ),
        ),
        Some(Run::Stuck(cause) | Run::Running(Some(cause))) => (
            Predicate::Migrating,
            format!("the job {job} is tried again: {}", in_terms_of_the_resource(cause)),
        ),
        Some(Run::Running(None) | Run::Succeeded(_)) | None => {
            let progress = load.map_or_else(
                || format!("`kubectl logs job/{job}` shows its progress"),
                |load| load.message,
            );
            (
                Predicate::Migrating,
                format!("the job {job} copies and verifies the graph of Neo4j; {progress}"),
            )
        }
    };
    Some(Next::wait(Activity::Bootstrapping, predicate, message))
}

/// The job's messages name flags of the command line, which the author of a resource sets through its fields.
fn in_terms_of_the_resource(message: &str) -> String {
    message
        .replace("--skip-unsupported", "spec.bootstrap.neo4j.skipUnsupported")
        .replace("--keep-id", "spec.bootstrap.neo4j.keepId")
        .replace("--from-database", "spec.bootstrap.neo4j.database")
        .replace("--from-ca", "spec.bootstrap.neo4j.caConfigMap")
        .replace("--from-user", "spec.bootstrap.neo4j.secret")
        .replace("--from ", "spec.bootstrap.neo4j.address ")
}
