//! What to do for the change stream and for a follower. A pass does this beside its step.

use super::sure_catalogue;
use crate::observe::{Catalogue, Observed};
use crate::validate::ValidatedCluster;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ChangePlan {
    /// The retention that the database is to be given.
    pub retention_s: Option<u32>,
    pub follow_job: FollowJob,
    /// Something is under way that no watch reports.
    pub is_waiting: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FollowJob {
    /// Nothing is known of the database, or no object may change.
    #[default]
    Leave,
    /// There shall be a job that matches the spec.
    Keep,
    Delete,
}

/// `is_held` tells that no object may change, and `is_closed` that a backup is being restored.
pub(super) fn plan(cluster: &ValidatedCluster, observed: &Observed, is_held: bool, is_closed: bool) -> ChangePlan {
    if is_held {
        return ChangePlan::default();
    }
    let catalogue = sure_catalogue(cluster, observed).filter(|_| !is_closed && !cluster.suspend);
    let wanted = cluster.changes.map(|changes| changes.retention_seconds.unsigned_abs());
    let present = catalogue.and_then(|catalogue| catalogue.changes);
    let is_following = |catalogue: &Catalogue| catalogue.follow.as_ref().is_some_and(|follow| !follow.is_promoted);
    let follow_job = match catalogue {
        _ if cluster.follow.is_none() || cluster.suspend => FollowJob::Delete,
        Some(catalogue) if is_following(catalogue) => FollowJob::Keep,
        Some(_) => FollowJob::Delete,
        None => FollowJob::Leave,
    };
    let retention_s = wanted.filter(|wanted| present.is_some_and(|present| present.retention_s != *wanted));
    let is_starting = present.is_some_and(|present| present.retention_s > 0 && present.stream == 0);
    ChangePlan {
        retention_s,
        follow_job,
        is_waiting: retention_s.is_some() || is_starting || follow_job == FollowJob::Keep,
    }
}
