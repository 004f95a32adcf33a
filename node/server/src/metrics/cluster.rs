//! The cluster: from the local catalogue, the same at every member; and what only the leader of the meta group sees.

use kotoba_state::meta::{Catalogue, Health, Member, MemberState, MoveStep, events};
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

use super::{as_gauge, gauge};
use crate::member::runtime::MemberRuntime;
use crate::member::status;

pub(super) fn register(registry: &mut Registry, running: &MemberRuntime) {
    let catalogue = running.catalogue.get();
    members(registry, &catalogue);
    moves(registry, &catalogue, running.catalogue.planner.is_balanced(&catalogue));
    let replicas = running.partitions.all().len();
    gauge(
        registry,
        "local_replicas",
        "Number of partition replicas on this member",
        as_gauge(replicas),
    );
    let help = "Number of requests to partitions that this member has sent to other members";
    registry.register(
        "partition_messages",
        help,
        ConstCounter::new(running.router.messages_sent()),
    );
    let newest = running.meta.view().ok().and_then(|view| events::newest(&view).ok());
    let help = "Number of cluster events since the cluster was created";
    registry.register("events", help, ConstCounter::new(newest.unwrap_or(0)));
    let observation = running.observed.borrow().clone();
    if let Some(observation) = observation {
        observed(registry, &status::from_leader(running, &observation));
    }
}

fn members(registry: &mut Registry, catalogue: &Catalogue) {
    let current: Vec<&Member> = catalogue
        .members
        .values()
        .filter(|member| member.state != MemberState::Removed && !member.is_read_replica)
        .collect();
    let count = |is: &dyn Fn(&Member) -> bool| current.iter().filter(|member| is(member)).count();
    let (total, active) = (current.len(), count(&|member| member.health == Health::Alive));
    let settings = catalogue.settings.as_ref();
    let rows = [
        ("total_nodes", "Number of members in the cluster", total),
        ("active_nodes", "Number of members that are alive", active),
        (
            "suspected_nodes",
            "Number of members that have missed heartbeats and are suspected to have failed",
            count(&|member| member.health == Health::Suspected),
        ),
        (
            "failed_nodes",
            "Number of members that have been silent for longer than the failure timeout",
            count(&|member| member.health == Health::Failed),
        ),
        (
            "joining_nodes",
            "Number of members that are joining the cluster and hold no replicas yet",
            count(&|member| member.state == MemberState::Joining),
        ),
        (
            "draining_nodes",
            "Number of members that are being drained",
            count(&|member| member.state == MemberState::Draining),
        ),
        (
            "gone_nodes",
            "Number of members that have been failed for so long that their replicas are reassigned",
            count(&|member| member.gone),
        ),
        (
            "meta_voters",
            "Number of members that vote in the meta group",
            count(&|member| member.meta_voter),
        ),
        (
            "read_replicas",
            "Number of read replicas. The other numbers of members do not include them",
            catalogue.read_replicas().count(),
        ),
        (
            "serving_read_replicas",
            "Number of read replicas that have copied the graph and are alive",
            catalogue.read_replicas().filter(|member| member.is_serving()).count(),
        ),
        (
            "partitions",
            "Number of partitions in the cluster",
            catalogue.partitions.len(),
        ),
        (
            "diverged_replicas",
            "Number of replicas that are damaged or differ from their group, and are not yet repaired",
            catalogue.diverged.len(),
        ),
        (
            "replication_factor",
            "Number of replicas that each partition should have",
            settings.map_or(0, |settings| settings.replication_factor as usize),
        ),
    ];
    for (name, help, value) in rows {
        gauge(registry, name, help, as_gauge(value));
    }
    let score = if total == 0 { 0.0 } else { active as f64 / total as f64 };
    registry.register(
        "health_score",
        "Fraction of the members that are alive",
        ConstGauge::new(score),
    );
}

fn moves(registry: &mut Registry, catalogue: &Catalogue, is_balanced: bool) {
    let under_way = catalogue
        .moves
        .values()
        .filter(|row| row.step == MoveStep::Learning)
        .count();
    let rows = [
        (
            "moves_open",
            "Number of replica moves that have not finished",
            catalogue.moves.len(),
        ),
        (
            "moves_under_way",
            "Number of moves whose new replica is catching up",
            under_way,
        ),
        (
            "balanced",
            "1 if all replicas are on the members that the placement assigns them to, otherwise 0",
            usize::from(is_balanced),
        ),
    ];
    for (name, help, value) in rows {
        gauge(registry, name, help, as_gauge(value));
    }
    let finished = ConstCounter::new(catalogue.counters.moves_finished);
    registry.register(
        "moves_finished",
        "Number of replica moves that have finished since the cluster was created",
        finished,
    );
}

fn observed(registry: &mut Registry, status: &kotoba_proto::v1::GetStatusResponse) {
    let replication = status.replication.clone().unwrap_or_default();
    let (changes, follow) = (
        status.changes.unwrap_or_default(),
        status.follow.clone().unwrap_or_default(),
    );
    let seconds = [
        (
            "change_retention_seconds",
            "Time for which changes are kept, or 0 if the stream is disabled. Only the meta leader reports it",
            f64::from(changes.retention_s),
        ),
        (
            "archive_lag_seconds",
            "Age of the newest point that an archive has reported, or 0 if none has. Only the meta leader reports it",
            changes.archive_lag_ms() as f64 / 1e3,
        ),
        (
            "follower_lag_seconds",
            "Time by which a follower is behind its source, or 0 in another cluster. Only the meta leader reports it",
            follow.lag_ms() as f64 / 1e3,
        ),
        (
            "source_retention_seconds",
            "Time for which the source of a follower keeps its changes. Only the meta leader reports it",
            f64::from(follow.source_retention_s),
        ),
    ];
    for (name, help, value) in seconds {
        registry.register(name, help, ConstGauge::new(value));
    }
    let rows = [
        (
            "replication_healthy",
            "1 if no member has failed and all replicas are up to date. Only the meta leader reports it",
            i64::from(replication.is_healthy),
        ),
        (
            "leaderless_partitions",
            "Number of partitions without a leader. Only the meta leader reports it",
            i64::from(replication.leaderless_partitions),
        ),
        (
            "under_replicated_partitions",
            "Number of partitions with too few up-to-date replicas. Only the meta leader reports it",
            i64::from(replication.under_replicated_partitions),
        ),
        (
            "quorum_critical_partitions",
            "Number of partitions that one more failure would stop. Only the meta leader reports it",
            as_gauge(replication.quorum_critical_partitions.len()),
        ),
        (
            "critical_regions",
            "Number of regions in the order whose loss would stop the cluster. Only the meta leader reports it",
            as_gauge(
                status
                    .regions
                    .iter()
                    .filter(|region| region.position > 0 && !region.can_be_lost)
                    .count(),
            ),
        ),
    ];
    for (name, help, value) in rows {
        gauge(registry, name, help, value);
    }
}
