//! The status of regions and read replicas, and what `kotoba health` says about them.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_proto::v1::{self, GetStatusResponse, MemberHealth, ReadReplicaStatus, RegionStatus};
use kotoba_state::ids::{MemberId, PartitionId};
use kotoba_state::meta::driver::{LeaderView, Observed, can_be_lost};
use kotoba_state::meta::{Catalogue, Health, Member, MemberState, region_of_zone};

use super::status::count;
use crate::disk_space::Mib;

/// Lists the regions of the order, and then the others that have members.
pub(super) fn status(
    catalogue: &Catalogue,
    observed: &Observed,
    meta: Option<&LeaderView>,
    leaders: &BTreeMap<PartitionId, MemberId>,
) -> Vec<RegionStatus> {
    let current = || {
        let members = catalogue.members.values();
        members.filter(|member| member.state != MemberState::Removed)
    };
    let named = || catalogue.regions.iter().map(String::as_str);
    let others: BTreeSet<&str> = current()
        .map(Member::region)
        .filter(|name| !name.is_empty() && !named().any(|region| region == *name))
        .collect();
    let region_status = |name: &str| {
        let inside = || current().filter(|member| member.region() == name);
        let voting = || inside().filter(|member| !member.is_read_replica);
        let is_inside = |id: MemberId| voting().any(|member| member.id == id);
        RegionStatus {
            name: name.to_owned(),
            position: count(named().position(|region| region == name).map_or(0, |at| at + 1)),
            members: count(voting().count()),
            members_alive: count(voting().filter(|member| member.health == Health::Alive).count()),
            read_replicas: count(inside().filter(|member| member.is_read_replica).count()),
            leaders: count(leaders.values().filter(|leader| is_inside(**leader)).count()),
            is_home: meta.is_some_and(|meta| is_inside(meta.member)),
            can_be_lost: meta.is_some_and(|meta| can_be_lost(catalogue, observed, meta, name)),
        }
    };
    named().chain(others).map(region_status).collect()
}

fn named(status: &GetStatusResponse) -> Vec<&RegionStatus> {
    status.regions.iter().filter(|region| region.position > 0).collect()
}

pub(super) fn has_order(status: &GetStatusResponse) -> bool {
    !named(status).is_empty()
}

fn names(regions: &[&RegionStatus]) -> String {
    Vec::from_iter(regions.iter().map(|region| region.name.as_str())).join(", ")
}

/// Returns the findings that make a cluster with regions unhealthy.
pub(super) fn faults(status: &GetStatusResponse) -> Vec<String> {
    let named = named(status);
    if named.is_empty() {
        return Vec::new();
    }
    if !status.linearizable {
        return vec![format!(
            "the cluster survives the loss of only one of its regions ({}): if more are lost or cut off, it serves only \
             Eventual reads within their staleness bound until they are back",
            names(&named)
        )];
    }
    let home = named.iter().find(|region| region.is_home);
    let home = home.map_or("the leaders' region", |region| &region.name);
    let lost = named.iter().filter(|region| region.members_alive == 0);
    let mut findings = Vec::from_iter(lost.map(|region| {
        format!(
            "region {} is lost, or its link to {home} is cut: the cluster continues without it and does not copy its data \
             elsewhere. Bring it back, or name another region with `kotoba region order`",
            region.name
        )
    }));
    let needed = Vec::from_iter(named.iter().copied().filter(|region| !region.can_be_lost));
    if !needed.is_empty() {
        let what_now = match status.moves.is_empty() {
            true => "stop no member there until the voters in the other regions are in sync",
            false => "replicas are moving, and `kotoba rebalance --wait` shows their progress",
        };
        findings.push(format!(
            "the cluster would stop with the loss of one of these regions: {}; {what_now}",
            names(&needed)
        ));
    }
    findings
}

/// Returns the findings that leave a cluster healthy.
pub(super) fn warnings(status: &GetStatusResponse) -> Vec<String> {
    if !status.linearizable {
        return Vec::new();
    }
    let read_replicas = status.read_replicas.iter();
    let of_read_replicas = read_replicas.filter_map(|replica| of_read_replica(status, replica));
    of_leaders(status)
        .into_iter()
        .chain(of_members_outside(status))
        .chain(of_read_replicas)
        .collect()
}

fn of_leaders(status: &GetStatusResponse) -> Option<String> {
    let first = named(status).into_iter().find(|region| region.members_alive > 0)?;
    let away = status.partitions.len().saturating_sub(first.leaders as usize);
    (away > 0 || !first.is_home).then(|| {
        format!(
            "{} of {} leaders are not in region {}, so requests are slower: they move there automatically once its members \
             have been alive for a minute",
            away + usize::from(!first.is_home),
            status.partitions.len() + 1,
            first.name
        )
    })
}

fn of_members_outside(status: &GetStatusResponse) -> Vec<String> {
    let named = named(status);
    let active = status
        .members
        .iter()
        .filter(|member| member.state() == v1::MemberState::Active && !named.is_empty());
    active
        .filter(|member| !named.iter().any(|region| region.name == region_of_zone(&member.zone)))
        .map(|member| {
            format!(
                "member {} gets no replicas, because its region {:?} is not in the order ({}): start it with another \
                 --region, or remove it",
                member.id,
                region_of_zone(&member.zone),
                names(&named)
            )
        })
        .collect()
}

fn of_read_replica(status: &GetStatusResponse, replica: &ReadReplicaStatus) -> Option<String> {
    let member = replica.member.as_ref()?;
    let behind = status
        .partitions
        .len()
        .saturating_sub(replica.partitions_in_sync as usize);
    let trouble = match member.state() {
        v1::MemberState::Removed => return None,
        v1::MemberState::Joining => format!("is joining: {}", member.waiting_for),
        _ if member.health() != MemberHealth::Alive => format!(
            "does not answer, and drivers are sent to other members: start it again, or remove it: kotoba member remove {}",
            member.id
        ),
        _ if member.disk_full => format!(
            "has a full disk, with {} left: make room on it or enlarge it. Until then it may pass reads on to the leaders",
            Mib(member.disk_available_bytes)
        ),
        _ if behind > 0 => format!("is behind in {behind} partitions, and passes their reads on to the leaders"),
        _ => return None,
    };
    Some(format!(
        "read replica {} at {} {trouble}",
        member.id, member.peer_address
    ))
}
