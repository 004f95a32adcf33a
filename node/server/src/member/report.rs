//! The status and the health of the cluster as Cypher values: what `kotoba.status()` yields.

use std::sync::Weak;

use kotoba_graph::value::{Properties, Value};
use kotoba_proto::v1::{MemberState, MemberStatus, MoveStatus, PartitionStatus, ReplicaStatus};
use kotoba_state::ids::MemberId;
use kotoba_state::meta::Catalogue;

use super::history::Sample;
use super::{Process, addresses, findings, status};
use crate::config::Config;

/// Exports, projections and copies of databases hold snapshots as backups do, under names that begin with these.
const OTHER_HOLDS: [&str; 3] = ["export ", "projection-", "(copies)"];

/// Empty where the member has stopped.
pub async fn of(process: Weak<Process>) -> Properties {
    let Some((running, process)) = process
        .upgrade()
        .and_then(|process| Some((process.running()?, process)))
    else {
        return Properties::new();
    };
    let status = status::gather(&running).await;
    let health = findings::check(&status, &process).await;
    let catalogue = running.catalogue.get();
    let members = status.all_members().filter(|one| one.state() != MemberState::Removed);
    let describe = |one: &MemberStatus| {
        let mut described = member(one, &catalogue, &process.config);
        if one.id == status.member_id {
            described.extend(map([
                ("samples", list(process.history.samples(), sample)),
                ("backups", backups(&catalogue, running.clock.now_ms())),
            ]));
        }
        Value::Map(described)
    };
    map([
        ("clusterId", Value::String(status.cluster_id.clone())),
        ("memberId", number(status.member_id)),
        ("leaderId", member_id(status.leader_member_id)),
        ("isHealthy", health.is_healthy.into()),
        ("findings", list(health.findings, Value::String)),
        ("members", list(members, describe)),
        ("partitions", list(&status.partitions, partition)),
        ("moves", list(&status.moves, moving)),
    ])
}

fn member(member: &MemberStatus, catalogue: &Catalogue, own: &Config) -> Properties {
    let row = catalogue.members.get(&MemberId(member.id));
    let http_address = row.and_then(|row| addresses::http_of(catalogue, row, own));
    map([
        ("id", number(member.id)),
        ("name", member.name.as_str().into()),
        ("zone", member.zone.as_str().into()),
        ("isReadReplica", row.is_some_and(|row| row.is_read_replica).into()),
        ("version", member.version.as_str().into()),
        ("state", word(member.state().as_str_name())),
        ("health", word(member.health().as_str_name())),
        ("clientAddress", member.client_address.as_str().into()),
        ("httpAddress", http_address.map_or(Value::Null, Value::String)),
        ("replicas", number(member.replicas)),
        ("leaders", number(member.leaders)),
        ("dataBytes", number(member.data_bytes)),
        ("diskAvailableBytes", number(member.disk_available_bytes)),
        ("isDiskFull", member.disk_full.into()),
        ("impairment", member.impairment.as_str().into()),
        ("waitingFor", member.waiting_for.as_str().into()),
    ])
}

/// Describes a sample as a list, because a map would repeat its keys hundreds of times.
fn sample(sample: Sample) -> Value {
    Value::List(vec![
        number(sample.time_ms),
        number(sample.statements),
        number(sample.statement_microseconds),
        sample.memory_bytes.map_or(Value::Null, number),
        number(sample.data_bytes),
    ])
}

/// Lists the backups that hold a snapshot.
fn backups(catalogue: &Catalogue, now_ms: u64) -> Value {
    let in_force = catalogue.holds.iter().filter(|(_, hold)| hold.until_ms > now_ms);
    let backups = in_force.filter(|(name, _)| !OTHER_HOLDS.iter().any(|prefix| name.starts_with(prefix)));
    list(backups, |(name, hold)| {
        Value::Map(map([
            ("id", name.as_str().into()),
            ("heldUntilMs", number(hold.until_ms)),
        ]))
    })
}

fn partition(partition: &PartitionStatus) -> Value {
    Value::Map(map([
        ("id", number(partition.id)),
        ("leaderId", member_id(partition.leader_member_id)),
        ("replicas", list(&partition.replicas, replica)),
    ]))
}

fn replica(replica: &ReplicaStatus) -> Value {
    Value::Map(map([
        ("memberId", number(replica.member_id)),
        ("role", word(replica.role().as_str_name())),
        ("lagEntries", replica.lag_entries.map_or(Value::Null, number)),
        ("isOutOfSync", replica.out_of_sync.into()),
        ("hasDiverged", replica.diverged.into()),
    ]))
}

fn moving(one: &MoveStatus) -> Value {
    Value::Map(map([
        ("partition", number(one.partition)),
        ("fromId", member_id(one.from_member_id)),
        ("toId", member_id(one.to_member_id)),
        ("step", one.step.as_str().into()),
    ]))
}

fn map<const N: usize>(entries: [(&str, Value); N]) -> Properties {
    entries.map(|(key, value)| (key.to_owned(), value)).into()
}

fn list<T>(elements: impl IntoIterator<Item = T>, value: impl Fn(T) -> Value) -> Value {
    Value::List(elements.into_iter().map(value).collect())
}

fn number(number: impl Into<u64>) -> Value {
    Value::Integer(number.into().try_into().unwrap_or(i64::MAX))
}

/// Protobuf has 0 for none.
fn member_id(id: u64) -> Value {
    if id == 0 { Value::Null } else { number(id) }
}

/// `MEMBER_STATE_ACTIVE` is `active`.
fn word(variant: &str) -> Value {
    Value::String(variant.rsplit('_').next().unwrap_or_default().to_lowercase())
}
