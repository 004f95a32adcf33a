//! The end of a restore, on the member that leads the meta group: it compares the digests, waits for the indexes, and opens the
//! cluster. Every step can be repeated, so a new leader goes on where the catalogue says.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use kotoba_gateway::describe_restore;
use kotoba_graph::schema::{Schema, State};
use kotoba_proto::v1::{RestoreStatus, restore_status};
use kotoba_state::kv::StateDigest;
use kotoba_state::meta::{Catalogue, Command, ReplayState, RestorePhase, RestoredBackup};
use kotoba_transaction::{Partitions, Reply, Request, Timestamps};
use tracing::{info, warn};

use super::runtime::MemberRuntime;

const LOOK_EVERY: Duration = Duration::from_millis(100);
const PROPOSE_WITHIN: Duration = Duration::from_secs(10);

/// Ends when the member does.
pub(super) async fn finish(running: Arc<MemberRuntime>) {
    let (mut catalogue, mut said) = (running.catalogue.watch(), String::new());
    let has_work = |catalogue: &Arc<Catalogue>| {
        catalogue.open_restore().is_some_and(|restore| {
            restore.phase != RestorePhase::Failed && restore.objects_loaded == restore.backup.objects
        })
    };
    while catalogue.wait_for(has_work).await.is_ok() {
        if running.meta_client.is_leader()
            && let Err(error) = step(&running).await
            && std::mem::replace(&mut said, error.to_string()) != said
        {
            warn!(%error, "the restore waits");
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

async fn step(running: &MemberRuntime) -> anyhow::Result<()> {
    let catalogue = running.catalogue.get();
    let restore = catalogue.restore.as_ref().context("no restore was begun")?;
    let next = match restore.phase {
        RestorePhase::Loading => Some(match seal(running, &restore.backup).await? {
            RestorePhase::Indexing if replay_until(&catalogue).is_some() => RestorePhase::Replaying,
            phase => phase,
        }),
        RestorePhase::Indexing => built(&catalogue)?,
        RestorePhase::Replaying | RestorePhase::Done(_) | RestorePhase::Failed => None,
    };
    if let Some(phase) = next {
        info!(backup = restore.backup.id, ?phase, "the restore goes on");
        let command = Command::AdvanceRestore(phase);
        running.meta_client.propose(&command, PROPOSE_WITHIN).await?;
    }
    Ok(())
}

async fn seal(running: &MemberRuntime, backup: &RestoredBackup) -> anyhow::Result<RestorePhase> {
    // No commit may get a timestamp below those of the restored versions.
    running.oracle.skip_to(backup.first_timestamp);
    if running.timestamps.take().await? < backup.first_timestamp {
        bail!("the timestamps have not passed those of the backup yet");
    }
    let (snapshot, mut sum) = (backup.snapshot, StateDigest::default());
    for partition in running.router.all() {
        match running.router.call(partition, Request::Seal { snapshot }).await? {
            Reply::Sealed(digest) => sum.add_sum(StateDigest::from_bytes(digest)),
            other => bail!("{other:?} is no answer to a seal"),
        }
    }
    Ok(match sum.bytes() == backup.digest {
        true => RestorePhase::Indexing,
        false => RestorePhase::Failed,
    })
}

/// A constraint that the data break does not keep the data from their users.
fn built(catalogue: &Catalogue) -> anyhow::Result<Option<RestorePhase>> {
    let others = catalogue
        .databases
        .existing()
        .map(|(_, row)| (format!(" in {}", row.name), &row.schema));
    let mut broken = Vec::new();
    for (place, stored) in [(String::new(), &catalogue.schema)].into_iter().chain(others) {
        let schema = Schema::decode(&stored.bytes, &[])?;
        for rule in &schema.rules {
            match &rule.state {
                State::Building { .. } => return Ok(None),
                State::Failed(reason) => broken.push(format!("{}{place}: {reason}", rule.name)),
                State::Online | State::Dropping | State::Removing { .. } => {}
            }
        }
        if schema.fenced < schema.version {
            return Ok(None);
        }
    }
    Ok(catalogue.databases.are_recorded().then_some(RestorePhase::Done(broken)))
}

fn replay_until(catalogue: &Catalogue) -> Option<u64> {
    match catalogue.replay_state()? {
        ReplayState::Until(until) => Some(until.0),
        ReplayState::Following | ReplayState::Promoting(_) | ReplayState::Promoted(_) => None,
    }
}

pub(super) fn status(catalogue: &Catalogue) -> Option<RestoreStatus> {
    let restore = catalogue.restore.as_ref()?;
    let (state, broken_constraints) = match &restore.phase {
        RestorePhase::Loading | RestorePhase::Replaying => (restore_status::State::Loading, Vec::new()),
        RestorePhase::Indexing => (restore_status::State::Indexing, Vec::new()),
        RestorePhase::Failed => (restore_status::State::Failed, Vec::new()),
        RestorePhase::Done(broken) => (restore_status::State::Done, broken.clone()),
    };
    Some(RestoreStatus {
        state: state.into(),
        backup_id: restore.backup.id.clone(),
        cluster_id: restore.backup.of_cluster.clone(),
        objects: restore.backup.objects,
        objects_loaded: restore.objects_loaded,
        broken_constraints,
        message: describe_restore(restore),
        until: replay_until(catalogue).unwrap_or(0),
        is_replaying: restore.phase == RestorePhase::Replaying,
    })
}
