//! Carries out the splits and merges whose first parents this member leads.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_proto::v1;
use kotoba_state::ids::PartitionId;
use kotoba_state::kv::Key;
use kotoba_state::meta::driver::is_cramped;
use kotoba_state::meta::{Command, GrowthCommand};
use kotoba_transaction::{PATHS, RegroupingLeader, RegroupingOutcome};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::{CancellationToken, DropGuard};
use tracing::{info, trace, warn};

use super::runtime::MemberRuntime;

/// While any attempt is open, a member looks so often whether it has become the leader of its first parent.
const LOOK_EVERY: Duration = Duration::from_millis(50);
const RETRY_AFTER: Duration = Duration::from_millis(200);
/// An attempt that has failed, and still fails this much later without having copied anything, is cancelled. Its parents collect
/// no garbage meanwhile, so it must not wait for a member that may be away for long.
const CANCEL_AFTER: Duration = Duration::from_secs(8);
const PROPOSE_WITHIN: Duration = Duration::from_secs(5);

/// How much each attempt that this member carries out has copied, in percent.
#[derive(Default)]
pub struct CopyProgress(Mutex<BTreeMap<PartitionId, u32>>);

impl CopyProgress {
    pub fn all(&self) -> Vec<v1::CopyProgress> {
        let of_attempt = |(attempt, percent): (&PartitionId, &u32)| v1::CopyProgress {
            attempt: attempt.0,
            percent: *percent,
        };
        self.lock().iter().map(of_attempt).collect()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<PartitionId, u32>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A split or a merge as the catalogue describes it. Its task starts again when the description changes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Job {
    parents: Vec<PartitionId>,
    children: Vec<PartitionId>,
    is_cancelled: bool,
}

/// What the tries at one job have achieved.
#[derive(Default)]
struct Progress {
    /// The furthest position of each parent.
    positions: Vec<Option<Key>>,
    /// When the first try failed after a position last rose.
    failing_since: Option<Instant>,
}

/// Runs until it is dropped. Each step takes a permit of `steps`, if that is given.
pub(super) async fn run(running: Arc<MemberRuntime>, steps: Option<Arc<Semaphore>>) {
    let (mut changes, mut tasks) = (running.catalogue.watch(), BTreeMap::<Job, DropGuard>::new());
    loop {
        let catalogue = changes.borrow_and_update().clone();
        let is_led_here = |job: &Job| {
            let local = running.partitions.get(job.parents[0]);
            local.is_some_and(|local| local.group.leadership().leading)
        };
        let jobs = catalogue.regroupings().map(|regrouping| Job {
            parents: regrouping.parents.clone(),
            children: regrouping.children.iter().map(|child| child.id).collect(),
            is_cancelled: regrouping.is_cancelled,
        });
        let jobs = Vec::from_iter(jobs.filter(is_led_here));
        tasks.retain(|job, _| jobs.contains(job));
        let is_open = |attempt: &PartitionId| jobs.iter().any(|job| job.children[0] == *attempt);
        running.copy_progress.lock().retain(|attempt, _| is_open(attempt));
        for job in jobs {
            tasks.entry(job.clone()).or_insert_with(|| {
                let stop = CancellationToken::new();
                let work = carry_out(running.clone(), job, steps.clone());
                tokio::spawn(stop.clone().run_until_cancelled_owned(work));
                stop.drop_guard()
            });
        }
        let changed = match catalogue.regroupings().next() {
            Some(_) => timeout(LOOK_EVERY, changes.changed()).await.unwrap_or(Ok(())),
            None => changes.changed().await,
        };
        if changed.is_err() {
            return;
        }
    }
}

async fn carry_out(running: Arc<MemberRuntime>, job: Job, steps: Option<Arc<Semaphore>>) {
    let mut said = String::new();
    let mut progress = Progress::default();
    while let Err(error) = try_to_carry_out(&running, &job, steps.as_deref(), &mut progress).await {
        if std::mem::replace(&mut said, error.to_string()) != said {
            warn!(parents = ?numbers(&job.parents), %error, "a split or a merge waits");
        }
        let failing_since = progress.failing_since.get_or_insert_with(Instant::now);
        if !job.is_cancelled && failing_since.elapsed() > CANCEL_AFTER {
            warn!(parents = ?numbers(&job.parents), %error, "a split or a merge makes no progress, so it is cancelled");
            progress.failing_since = None;
            let command = Command::Grow(GrowthCommand::AskToCancel(job.children[0]));
            // If this fails, it is repeated after the same time.
            let _ = running.meta_client.propose(&command, PROPOSE_WITHIN).await;
        }
        sleep(RETRY_AFTER).await;
    }
}

async fn try_to_carry_out(
    running: &MemberRuntime,
    job: &Job,
    steps: Option<&Semaphore>,
    progress: &mut Progress,
) -> anyhow::Result<()> {
    let local = running.partitions.get(job.parents[0]);
    let local = local.ok_or_else(|| anyhow::anyhow!("the replica is not running"))?;
    let mut leader = RegroupingLeader::new(local.leader, &job.parents, &job.children, job.is_cancelled);
    let attempt = job.children[0];
    progress.positions.resize(job.parents.len(), None);
    let outcome = loop {
        if let Some(steps) = steps {
            steps.acquire().await?.forget();
        }
        leader.set_urgent(is_cramped(
            running.catalogue.get().partition_count(),
            local.group.file_bytes(),
            running.space.reading().available_bytes,
        ));
        if let Some(outcome) = leader.step().await? {
            break outcome;
        }
        for (furthest, position) in progress.positions.iter_mut().zip(leader.positions()) {
            if position > *furthest {
                *furthest = position;
                progress.failing_since = None;
                running.copy_progress.lock().insert(attempt, leader.copied_percent());
            }
        }
    };
    match (outcome, job.parents.len()) {
        (RegroupingOutcome::Finished, 1) => trace!(target: PATHS, "splits"),
        (RegroupingOutcome::Finished, _) => trace!(target: PATHS, "merges"),
        (RegroupingOutcome::Cancelled, 1) => {}
        (RegroupingOutcome::Cancelled, _) => trace!(target: PATHS, "merges cancelled"),
    }
    let now_ms = running.clock.now_ms();
    let command = Command::Grow(match outcome {
        RegroupingOutcome::Finished => GrowthCommand::Finish(attempt),
        RegroupingOutcome::Cancelled => GrowthCommand::Drop { attempt, now_ms },
    });
    info!(parents = ?numbers(&job.parents), children = ?numbers(&job.children), ?outcome, "a split or a merge ends");
    running.meta_client.propose(&command, PROPOSE_WITHIN).await?;
    Ok(())
}

/// Returns the ids in a form that reads well in the log.
fn numbers(partitions: &[PartitionId]) -> Vec<u32> {
    partitions.iter().map(|partition| partition.0).collect()
}
