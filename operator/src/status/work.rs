//! Whether long work advances, although none of its steps has ended. One split or one restore can take hours.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::SignedDuration;

use crate::crd::{ConditionStatus, ConditionType, Work, truth_of};
use crate::observe::{Observed, Run};

/// The work is noted at most this often, because each change of the status goes to every watcher.
const NOTED_EVERY: SignedDuration = SignedDuration::from_secs(30);

/// Returns none while the cluster is ready.
pub(super) fn of(observed: &Observed, now: &Time) -> Option<Work> {
    if truth_of(&observed.recorded.conditions, ConditionType::Ready) == ConditionStatus::True {
        return None;
    }
    let sum = (observed.identities()).fold(0_u64, |sum, (_, process)| sum.saturating_add(process.work_counter));
    let counter = i64::try_from(sum).unwrap_or(i64::MAX);
    let before = observed.recorded.work.as_ref();
    // The commands of these jobs end by themselves if their source or the database falls silent.
    let mut jobs = observed.restore_job.iter().chain(&observed.migration.job);
    let has_running_job = jobs.any(|job| matches!(job.run, Run::Running(None)));
    let advanced_at = before.and_then(|before| before.advanced_at.clone());
    if advanced_at
        .as_ref()
        .is_some_and(|at| now.0.duration_since(at.0) < NOTED_EVERY)
    {
        return before.cloned();
    }
    // The highest sum is kept, so that a member which answers only now and then does not count as work.
    let all_answer = observed
        .slots
        .values()
        .all(|slot| slot.pod.is_none() || slot.process.identity().is_some());
    let highest = before
        .filter(|_| !all_answer)
        .map_or(counter, |before| before.counter.max(counter));
    let advances = has_running_job || before.is_some_and(|before| counter > before.counter);
    (highest > 0 || advances).then(|| Work {
        counter: highest,
        advanced_at: if advances { Some(now.clone()) } else { advanced_at },
    })
}
