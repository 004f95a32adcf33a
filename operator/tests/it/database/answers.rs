//! What the database says of itself, in the words of the wire.

use kotoba_proto::v1;

use super::catalogue::{Listed, Standing, State};

pub(super) const PARTITIONS: u32 = 16;

impl State {
    pub(super) fn progress(&self, id: u64) -> v1::MemberProgress {
        let status = self.member_status(id, &self.members[&id]);
        v1::MemberProgress {
            member_id: id,
            state: status.state,
            replicas: status.replicas,
            drained: status.drained,
            waiting_for: status.waiting_for,
            linearizable: self.has_majority(),
            ..v1::MemberProgress::default()
        }
    }

    pub(super) fn member_status(&self, id: u64, member: &Listed) -> v1::MemberStatus {
        let state = match member.standing {
            Standing::Joining => v1::MemberState::Joining,
            Standing::Active => v1::MemberState::Active,
            Standing::Draining { .. } => v1::MemberState::Draining,
            Standing::Removed => v1::MemberState::Removed,
        };
        let health = if self.runs(member) {
            v1::MemberHealth::Alive
        } else {
            v1::MemberHealth::Failed
        };
        let draining = matches!(member.standing, Standing::Draining { .. });
        let waiting_for = match (draining, member.replicas) {
            (false, _) => String::new(),
            (true, 0) => "it is being removed".to_owned(),
            (true, left) => format!("{left} replicas are left"),
        };
        v1::MemberStatus {
            id,
            peer_address: member.peer_address.clone(),
            disk_id: member.disk_id.clone(),
            name: member.name.clone(),
            zone: member.zone.clone(),
            host: self.hosts.get(&id).cloned().unwrap_or_default(),
            state: state.into(),
            health: health.into(),
            replicas: member.replicas,
            drained: draining && member.replicas == 0,
            waiting_for,
            disk_full: member.disk_full,
            data_bytes: self.data_and_room_bytes.0 * u64::from(member.replicas.min(1)),
            disk_available_bytes: self.data_and_room_bytes.1,
            meta_voter: self.current().take(3).any(|(voter, _)| *voter == id),
            ..v1::MemberStatus::default()
        }
    }

    /// Home is the first region with a member that runs.
    fn region_statuses(&self) -> Vec<v1::RegionStatus> {
        let is_alive = |region: &String| {
            let mut members = self.current();
            members.any(|(_, member)| member.zone.starts_with(&format!("{region}/")) && self.runs(member))
        };
        let status = |(region, position): (&String, u32)| v1::RegionStatus {
            name: region.clone(),
            position,
            members_alive: is_alive(region).into(),
            is_home: self.regions.iter().find(|region| is_alive(region)) == Some(region),
            can_be_lost: self.regions.iter().all(|other| other == region || is_alive(other)),
            ..v1::RegionStatus::default()
        };
        self.regions.iter().zip(1..).map(status).collect()
    }

    pub(super) fn status(&self, pod: &str) -> v1::GetStatusResponse {
        let failed = self.current().filter(|(_, member)| !self.runs(member)).count();
        let of = |bad: bool| if bad { self.founded_partitions() } else { 0 };
        let leader = self.current().find(|(_, member)| self.runs(member));
        v1::GetStatusResponse {
            cluster_id: self.cluster_id.clone(),
            member_id: self.disks[pod].member_id,
            leader_member_id: leader.map_or(0, |(id, _)| *id),
            linearizable: self.has_majority() && !self.isolated.contains_key(pod),
            members: self
                .members
                .iter()
                .map(|(id, member)| self.member_status(*id, member))
                .collect(),
            membership: Some(v1::ClusterStats {
                partition_count: self.founded_partitions() + self.splits_done,
                replication_factor: u32::try_from(self.replication_factor).unwrap(),
                ..v1::ClusterStats::default()
            }),
            replication: Some(v1::ReplicationHealth {
                under_replicated_partitions: of(failed > 0 || self.has_lagging_copies),
                leaderless_partitions: of(failed * 2 > self.replication_factor),
                quorum_critical_partitions: (0..of(failed > 0)).collect(),
                ..v1::ReplicationHealth::default()
            }),
            rebalance: Some(v1::RebalanceStatus {
                balanced: self.balanced(),
                moves_open: self.moves_open,
                moves_finished: self.moves_finished,
                ..v1::RebalanceStatus::default()
            }),
            regions: self.region_statuses(),
            read_replicas: Vec::from_iter(self.read_replicas.iter().map(|(id, member)| v1::ReadReplicaStatus {
                member: Some(self.member_status(*id, member)),
                partitions_in_sync: of(self.runs(member)),
            })),
            restore: self.restore.clone(),
            changes: Some(v1::ChangeStatus {
                retention_s: self.retention_s,
                stream: self.retention_s.min(1).into(),
                archived_ms: self.archived_ms,
                is_read_only: self.is_read_only,
                ..v1::ChangeStatus::default()
            }),
            follow: self.follow.clone(),
            growth: (!self.cannot_scale).then(|| v1::GrowthStatus {
                target_partition_count: self.founded_partitions() + self.splits_wanted,
                lacks_disk_room: self.are_disks_cramped,
                least_partition_count: if self.cannot_merge {
                    0
                } else {
                    self.founded_partitions()
                },
                ..v1::GrowthStatus::default()
            }),
            scale: (!self.cannot_scale).then_some(v1::ScaleStatus {
                is_replication_factor_automatic: self.is_factor_automatic,
            }),
            security: self.security.as_ref().map(|security| security.status(pod)),
            upgrade: self.security.as_ref().map(|security| v1::UpgradeStatus {
                can_go_back: security.can_go_back,
                level: if security.can_go_back { 4 } else { 5 },
                ..v1::UpgradeStatus::default()
            }),
            ..v1::GetStatusResponse::default()
        }
    }
}
