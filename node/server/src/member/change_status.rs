//! The status of the change stream and of a follower, and what `kotoba health` says about them.

use kotoba_gateway::Applied;
use kotoba_graph::change::time_text;
use kotoba_graph::id::SLOTS;
use kotoba_graph::schema::{Schema, State};
use kotoba_proto::v1::{ChangeStatus, FollowStatus, GetStatusResponse};
use kotoba_state::meta::{Catalogue, LEVEL_OF_CHANGES, MAX_CHANGE_RETENTION_S, ReplayState};

/// An archive that has stopped for longer is taken to be given up.
const MAX_ARCHIVE_LAG_MS: u64 = 2 * MAX_CHANGE_RETENTION_S as u64 * 1_000;
/// An archiver reports only every few minutes while nothing is written.
const MIN_ARCHIVE_LAG_MS: u64 = 10 * 60 * 1_000;
/// A follower that lags by more has probably stopped.
const MAX_FOLLOWER_LAG_MS: u64 = 60 * 1_000;

pub(super) fn changes(catalogue: &Catalogue, now_ms: u64) -> Option<ChangeStatus> {
    let settings = catalogue.changes;
    let archive_lag_ms = settings.archived_ms.map(|time_ms| now_ms.saturating_sub(time_ms));
    (catalogue.level >= LEVEL_OF_CHANGES).then(|| ChangeStatus {
        retention_s: settings.retention_s,
        stream: settings.recorded_after().map_or(0, |_| settings.stream),
        archive_lag_ms: archive_lag_ms.filter(|lag_ms| *lag_ms < MAX_ARCHIVE_LAG_MS),
        archived_ms: settings.archived_ms,
        is_read_only: catalogue.read_only_since.is_some(),
    })
}

pub(super) fn follow(catalogue: &Catalogue, applied: Option<Applied>, now_ms: u64) -> Option<FollowStatus> {
    let replay = catalogue.replay?;
    let is_following = match replay.state {
        ReplayState::Until(_) => return None,
        ReplayState::Following => applied.is_none_or(|applied| !applied.is_promoted),
        ReplayState::Promoting(_) | ReplayState::Promoted(_) => false,
    };
    let time_ms = applied.map_or(0, |applied| applied.time_ms);
    Some(FollowStatus {
        source_cluster_id: catalogue.restored_from()?.to_owned(),
        stream: replay.stream,
        is_promoted: !is_following,
        timestamp: applied.map_or(0, |applied| applied.through),
        time_ms,
        lag_ms: (is_following && time_ms > 0).then(|| now_ms.saturating_sub(time_ms)),
        source_retention_s: applied.map_or(0, |applied| applied.source_retention_s),
        building: describe_builds(catalogue).unwrap_or_default(),
    })
}

/// Names a constraint before any index, because a promotion waits only for constraints.
fn describe_builds(catalogue: &Catalogue) -> Option<String> {
    if catalogue.replay_state() != Some(ReplayState::Following) {
        return None;
    }
    let schema = Schema::decode(&catalogue.schema.bytes, &[]).ok()?;
    let rule = schema
        .incomplete_rules()
        .max_by_key(|rule| rule.definition.kind.is_constraint())?;
    let kind = if rule.definition.kind.is_constraint() {
        "constraint"
    } else {
        "index"
    };
    let percent = match rule.state {
        State::Building { next_slot } => u32::from(next_slot) * 100 / u32::from(SLOTS),
        State::Online | State::Failed(_) | State::Dropping | State::Removing { .. } => 100,
    };
    let first = format!("the {kind} {:?} ({percent} %)", rule.name);
    Some(match schema.incomplete_rules().count() - 1 {
        0 => first,
        others => format!("{first} and {others} more"),
    })
}

/// Returns findings that leave a cluster healthy.
pub(super) fn warnings(status: &GetStatusResponse) -> Vec<String> {
    let mut findings = Vec::from_iter(status.follow.as_ref().and_then(of_follower));
    let Some(changes) = status.changes else {
        return findings;
    };
    if changes.is_read_only {
        findings.push("the cluster is read-only: `kotoba read-only off` lets it take writes again".to_owned());
    }
    if changes.retention_s > 0 && status.members.iter().any(|member| member.disk_full) {
        findings.push(
            "changes are kept only for storage.history_retention_s while a disk is full: a consumer, an archive or a follower \
             that lags by more has to begin again"
                .to_owned(),
        );
    }
    let worrying_ms = MIN_ARCHIVE_LAG_MS.min(u64::from(changes.retention_s) * 500);
    if let Some(lag_ms) = changes.archive_lag_ms.filter(|lag_ms| *lag_ms > worrying_ms) {
        findings.push(format!(
            "the archive is {} s behind, and gets a gap at {} s: check that `kotoba backup archive` runs",
            lag_ms / 1_000,
            changes.retention_s
        ));
    }
    findings
}

fn of_follower(follow: &FollowStatus) -> Option<String> {
    let source = &follow.source_cluster_id;
    match follow.lag_ms {
        _ if follow.is_promoted && !follow.building.is_empty() => Some(format!(
            "this cluster is being promoted, and takes writes when its constraints are built; it is building {}",
            follow.building
        )),
        _ if follow.is_promoted || follow.timestamp == 0 => None,
        None => Some(format!(
            "this follower has not applied any changes of cluster {source} yet: start `kotoba follow run`"
        )),
        Some(lag_ms) => (lag_ms > MAX_FOLLOWER_LAG_MS).then(|| {
            format!(
                "this follower has the changes of cluster {source} only up to {}, and the source keeps them for {} s: check \
                 that `kotoba follow run` runs",
                time_text(follow.time_ms),
                follow.source_retention_s
            )
        }),
    }
}
