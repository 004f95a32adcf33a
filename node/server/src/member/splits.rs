//! Carries out the splits of the partitions that this member leads, and reports on all splits.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kotoba_cluster::catalogue::driver::Observation;
use kotoba_proto::v1::GrowthStatus;
use kotoba_state::ids::PartitionId;
use kotoba_state::kv::Key;
use kotoba_state::meta::driver::{check_room_to_double, is_cramped, should_double, why_splits_wait};
use kotoba_state::meta::{Catalogue, Command, GrowthCommand, LEVEL_OF_SCALING};
use kotoba_transaction::{SplitOutcome, Splitter};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::{CancellationToken, DropGuard};
use tracing::{info, warn};

use super::runtime::MemberRuntime;

/// While any split is open, a member looks so often whether it has become the parent's leader.
const LOOK_EVERY: Duration = Duration::from_millis(50);
const RETRY_AFTER: Duration = Duration::from_millis(200);
/// A split that has failed, and still fails this much later without having copied anything, is cancelled. The parent collects no
/// garbage while it is being split, so a split must not wait for a member that may be away for long.
const CANCEL_AFTER: Duration = Duration::from_secs(8);
const PROPOSE_WITHIN: Duration = Duration::from_secs(5);

/// A split as the catalogue describes it. Its task starts again when the description changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Job {
    parent: PartitionId,
    children: [PartitionId; 2],
    is_cancelled: bool,
}

/// What the attempts at one job have achieved.
#[derive(Default)]
struct Progress {
    position: Option<Key>,
    /// When the first attempt failed after the position last rose.
    failing_since: Option<Instant>,
}

/// Runs until it is dropped. Each step takes a permit of `steps`, if that is given.
pub(super) async fn run(running: Arc<MemberRuntime>, steps: Option<Arc<Semaphore>>) {
    let (mut changes, mut tasks) = (running.catalogue.watch(), BTreeMap::<Job, DropGuard>::new());
    loop {
        let catalogue = changes.borrow_and_update().clone();
        let is_led_here = |job: &Job| {
            let local = running.partitions.get(job.parent);
            local.is_some_and(|local| local.group.leadership().leading)
        };
        let jobs = catalogue.splits().map(|(parent, split)| Job {
            parent,
            children: split.children.each_ref().map(|child| child.id),
            is_cancelled: split.is_cancelled,
        });
        let jobs = Vec::from_iter(jobs.filter(is_led_here));
        tasks.retain(|job, _| jobs.contains(job));
        for job in jobs {
            tasks.entry(job).or_insert_with(|| {
                let stop = CancellationToken::new();
                let work = carry_out(running.clone(), job, steps.clone());
                tokio::spawn(stop.clone().run_until_cancelled_owned(work));
                stop.drop_guard()
            });
        }
        let changed = match catalogue.splits().next() {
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
    while let Err(error) = try_to_carry_out(&running, job, steps.as_deref(), &mut progress).await {
        if std::mem::replace(&mut said, error.to_string()) != said {
            warn!(partition = %job.parent, %error, "a split waits");
        }
        let failing_since = progress.failing_since.get_or_insert_with(Instant::now);
        if !job.is_cancelled && failing_since.elapsed() > CANCEL_AFTER {
            warn!(partition = %job.parent, %error, "a split makes no progress, so it is cancelled");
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
    job: Job,
    steps: Option<&Semaphore>,
    progress: &mut Progress,
) -> anyhow::Result<()> {
    let local = running.partitions.get(job.parent);
    let local = local.ok_or_else(|| anyhow::anyhow!("the replica is not running"))?;
    let mut splitter = Splitter::new(local.leader, job.children, job.is_cancelled);
    let outcome = loop {
        if let Some(steps) = steps {
            steps.acquire().await?.forget();
        }
        splitter.set_urgent(is_cramped(
            running.catalogue.get().partition_count(),
            local.group.file_bytes(),
            running.space.reading().available_bytes,
        ));
        if let Some(outcome) = splitter.step().await? {
            break outcome;
        }
        if splitter.position() > progress.position.as_ref() {
            progress.position = splitter.position().cloned();
            progress.failing_since = None;
        }
    };
    let (attempt, now_ms) = (job.children[0], running.clock.now_ms());
    let command = Command::Grow(match outcome {
        SplitOutcome::Finished => GrowthCommand::FinishSplit(attempt),
        SplitOutcome::Cancelled => GrowthCommand::DropSplit { attempt, now_ms },
    });
    info!(partition = %job.parent, children = ?job.children, ?outcome, "a split ends");
    running.meta_client.propose(&command, PROPOSE_WITHIN).await?;
    Ok(())
}

/// Only the meta leader has an observation, and can say what the splits wait for.
pub(super) fn status(catalogue: &Catalogue, observation: Option<&Observation>) -> Option<GrowthStatus> {
    let mut status = GrowthStatus {
        target_partition_count: catalogue.target_partition_count(),
        is_automatic: catalogue.growth.as_ref().is_some_and(|growth| growth.is_automatic),
        splitting_partitions: catalogue.splits().map(|(parent, _)| parent.0).collect(),
        ..GrowthStatus::default()
    };
    if let Some(observation) = observation {
        let disks = observation.disks();
        // A client that waits for the end must not see one between two automatic doublings.
        if status.target_partition_count == catalogue.partition_count() && should_double(catalogue, &disks) {
            status.target_partition_count *= 2;
        }
        if let Some(reason) = why_splits_wait(catalogue, &observation.partitions, &disks, observation.now_ms()) {
            let lack = check_room_to_double(catalogue, &disks).err();
            status.lacks_disk_room = lack.is_some();
            status.waiting_for = lack.unwrap_or(reason);
        } else if let Some(reason) = why_a_split_stands_still(catalogue, observation) {
            status.waiting_for = reason;
        }
    }
    (catalogue.level >= LEVEL_OF_SCALING).then_some(status)
}

/// Explains why a split that has begun makes no progress.
fn why_a_split_stands_still(catalogue: &Catalogue, observation: &Observation) -> Option<String> {
    catalogue.splits().find_map(|(parent, split)| {
        let reason = if !observation.has_leader(parent) {
            format!("partition {parent} has no leader")
        } else if split.children.iter().any(|child| !observation.has_leader(child.id)) {
            format!("a half of partition {parent} has no leader yet")
        } else if split.is_cancelled {
            format!("the split of partition {parent} is being cancelled")
        } else {
            return None;
        };
        let mut members = split.children[0].replicas.values().map(|replica| replica.member);
        Some(match members.find(|member| !observation.members.contains_key(member)) {
            Some(silent) => format!("{reason}, and member {silent} does not answer"),
            None => reason,
        })
    })
}
