//! Decides whether a resource that waits for its cluster is stalled, and how often an idle resource is looked at.

use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use k8s_openapi::jiff::{SignedDuration, Timestamp};

use super::Verdict;
use crate::crd::{ConditionStatus, ConditionType, KotobaCluster, condition_of, truth_of};
use crate::plan::Predicate;

/// What a resource lacks may be applied a little later by the same deployment.
const PATIENCE: SignedDuration = SignedDuration::from_mins(2);
/// A resource is idle if none of its conditions has changed for this long.
const IDLE_AFTER: SignedDuration = SignedDuration::from_mins(5);
const RECHECK_WHILE_IDLE: Duration = Duration::from_secs(60);

/// What a resource can expect of its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outlook {
    /// The cluster is changing, which may end the wait.
    Changing,
    /// The cluster is missing, or has been ready for a while.
    Settled,
    /// The cluster is stalled or suspended.
    Stalled,
}

impl Outlook {
    pub fn of(cluster: Option<&KotobaCluster>, now: Timestamp) -> Outlook {
        let Some(cluster) = cluster else {
            return Outlook::Settled;
        };
        let status = cluster.status.as_ref();
        let current = status.filter(|status| status.observed_generation == cluster.metadata.generation);
        let conditions = current.map_or(&[][..], |status| &status.conditions);
        let available = condition_of(conditions, ConditionType::Available);
        let is_suspended = available.is_some_and(|available| available.reason == Predicate::Suspended.as_str());
        if is_suspended || truth_of(conditions, ConditionType::Stalled) == ConditionStatus::True {
            Outlook::Stalled
        } else if has_lasted(conditions, ConditionStatus::True, now) {
            Outlook::Settled
        } else {
            Outlook::Changing
        }
    }

    /// Returns the condition `Stalled` of a resource whose wait could end without an edit. `before` are its conditions so far.
    pub fn judge(self, ready: &Verdict, before: &[Condition], now: Timestamp) -> Verdict {
        let is_hopeless = match self {
            Outlook::Changing => false,
            Outlook::Settled => has_lasted(before, ConditionStatus::False, now),
            Outlook::Stalled => true,
        };
        if is_hopeless && ready.status == ConditionStatus::False {
            Verdict::yes(ready.reason, ready.message.clone())
        } else {
            Verdict::no("NotStalled", "nothing is stuck")
        }
    }
}

/// Returns whether the condition `Ready` has had this status for a while.
fn has_lasted(conditions: &[Condition], status: ConditionStatus, now: Timestamp) -> bool {
    condition_of(conditions, ConditionType::Ready).is_some_and(|ready| {
        ready.status == status.as_str() && now.duration_since(ready.last_transition_time.0) >= PATIENCE
    })
}

/// Returns when a resource that needs nothing is looked at again. A watch starts a pass sooner if an object changes.
pub fn recheck_when_idle(conditions: &[Condition], now: Timestamp, usual: Duration) -> Duration {
    let is_old = |condition: &Condition| now.duration_since(condition.last_transition_time.0) >= IDLE_AFTER;
    if conditions.iter().all(is_old) {
        RECHECK_WHILE_IDLE
    } else {
        usual
    }
}
