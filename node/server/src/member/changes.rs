//! What the meta leader does for the timeline, the change stream and a follower. Every step can be repeated by the next leader.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use kotoba_cluster::catalogue::timeline::milliseconds;
use kotoba_cluster::timestamps::oracle::Proof;
use kotoba_graph::key::RECORD_KINDS;
use kotoba_state::kv::Recording;
use kotoba_state::meta::timeline::Mark;
use kotoba_state::meta::{Catalogue, Command, LEVEL_OF_CHANGES, ReplayState};
use kotoba_transaction::routing::call_everywhere;
use kotoba_transaction::{Request, Timestamps};
use tokio::time::{sleep, timeout};
use tracing::{debug, info, warn};

use super::runtime::MemberRuntime;

const EVERY: Duration = Duration::from_secs(1);
const PROPOSE_WITHIN: Duration = Duration::from_secs(5);
/// The timeline reaches so much further back than any version, because members may differ in their settings.
const MARGIN: Duration = Duration::from_secs(60 * 60);

/// Adds a mark to the timeline once a second, if anything was written. An idle cluster logs nothing.
pub(super) async fn keep_timeline(running: Arc<MemberRuntime>, history: Duration) {
    // The previous leader may not have marked its last writes.
    let mut is_due = true;
    loop {
        is_due |= running.oracle.take_write_activity();
        if !running.meta_client.is_leader() || running.catalogue.get().level < LEVEL_OF_CHANGES {
            is_due = true;
        } else if is_due {
            let noted = note_time(&running, history).await;
            is_due = noted.inspect_err(|error| debug!(%error, "the timeline waits")).is_err();
        }
        sleep(EVERY).await;
    }
}

/// The clock is read after the timestamp is taken, so the snapshot of a time holds nothing that was committed later.
async fn note_time(running: &MemberRuntime, history: Duration) -> anyhow::Result<()> {
    let observation = running
        .observed
        .borrow()
        .clone()
        .context("no member was observed yet")?;
    let at = running.oracle.take(1, Proof::Lease).await?;
    // Both terms are rounded down.
    let time_ms = observation.now_ms() + milliseconds(observation.began.elapsed()) + 2;
    let retention = Duration::from_secs(running.catalogue.get().changes.retention_s.into());
    let command = Command::NoteTime {
        mark: Mark { at, time_ms },
        keep_ms: milliseconds(retention.saturating_add(history).saturating_add(MARGIN)),
    };
    running.meta_client.commit(&command, PROPOSE_WITHIN).await?;
    Ok(())
}

/// Starts and stops the stream, reads the position of a follower, and completes a promotion.
pub(super) async fn drive(running: Arc<MemberRuntime>) {
    let (mut catalogue, mut said) = (running.catalogue.watch(), String::new());
    let has_work = |catalogue: &Arc<Catalogue>| {
        catalogue.open_restore().is_none() && (catalogue.changes.is_pending() || catalogue.is_follower())
    };
    while catalogue.wait_for(has_work).await.is_ok() {
        if running.meta_client.is_leader()
            && let Err(error) = step(&running).await
            && std::mem::replace(&mut said, error.to_string()) != said
        {
            warn!(%error, "the change stream or the promotion waits");
        }
        let _ = timeout(EVERY, catalogue.changed()).await;
    }
}

async fn step(running: &MemberRuntime) -> anyhow::Result<()> {
    let catalogue = running.catalogue.get();
    if catalogue.changes.is_pending() {
        tell_partitions(running, &catalogue).await?;
    }
    match catalogue.replay_state() {
        Some(ReplayState::Following) => {
            let gateway = running.gateway().context("this member does not serve yet")?;
            let applied = gateway.applied().await?;
            running.applied.send_replace(Some(applied));
            if applied.is_promoted {
                gateway.move_counters(applied).await?;
            }
        }
        Some(ReplayState::Promoting(first)) => {
            running.oracle.skip_to(first);
            if running.timestamps.take().await? < first {
                bail!("the timestamps have not passed those of the source yet");
            }
            running
                .meta_client
                .propose(&Command::FinishPromotion, PROPOSE_WITHIN)
                .await?;
            info!("this cluster is promoted, and takes writes");
        }
        Some(ReplayState::Until(_) | ReplayState::Promoted(_)) | None => {}
    }
    Ok(())
}

async fn tell_partitions(running: &MemberRuntime, catalogue: &Catalogue) -> anyhow::Result<()> {
    let (stream, is_enabled) = (catalogue.changes.stream, catalogue.changes.is_enabled());
    let kinds = if is_enabled { RECORD_KINDS.to_vec() } else { Vec::new() };
    let request = Request::SetChanges(Recording { stream, kinds });
    call_everywhere(running.router.as_ref(), request).await?;
    if is_enabled {
        let gateway = running.gateway().context("this member does not serve yet")?;
        gateway.fence_writers_without_authors().await?;
    }
    let start = running.timestamps.take().await?;
    running
        .meta_client
        .propose(&Command::StartChanges { stream, start }, PROPOSE_WITHIN)
        .await?;
    info!(
        stream,
        is_enabled, "all partitions have the setting of the change stream"
    );
    Ok(())
}
