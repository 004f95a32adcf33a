//! The order of regions, which exists from format level 2.
//!
//! A member's region is the part of its zone before the first slash. The order names the regions that hold the data. Each of
//! them has a copy of every partition, and none has half of the copies, so any one of them can be lost.

use std::collections::{BTreeMap, BTreeSet};

use super::apply::Refusal;
use super::catalogue::{Catalogue, Health, Member, MemberState, MoveStep, Partition, ReplicaRole};
use super::command::Answer;
use crate::ids::MemberId;
use crate::placement::MAX_REPLICATION_FACTOR;

/// With fewer regions, one of them would hold the majority.
const MIN_REGIONS: usize = 3;
/// The limit of a label's value on Kubernetes, where regions come from labels.
const MAX_REGION_BYTES: usize = 63;

/// Returns the region of a zone as the catalogue stores it, or an empty name.
pub fn region_of_zone(zone: &str) -> &str {
    zone.split_once('/').map_or("", |(region, _)| region)
}

/// Checks the name of a region. The error completes a sentence that begins with the name.
pub fn check_region_name(name: &str) -> Result<(), String> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    match (1..=MAX_REGION_BYTES).contains(&name.len()) && name.bytes().all(is_allowed) {
        true => Ok(()),
        false => Err(format!(
            "is not the name of a region: use 1 to {MAX_REGION_BYTES} letters, digits, '-', '_' and '.'"
        )),
    }
}

impl Member {
    pub fn region(&self) -> &str {
        region_of_zone(&self.zone)
    }
}

impl Catalogue {
    pub fn has_regions(&self) -> bool {
        !self.regions.is_empty()
    }

    /// Returns the name of the members that may fail together with this one: its region if there is an order, else its zone.
    pub fn failure_domain<'a>(&self, member: &'a Member) -> &'a str {
        match self.has_regions() {
            true => member.region(),
            false => &member.zone,
        }
    }

    /// Returns the position of a member's region in the order, from 0. Other regions come last, and without an order all are equal.
    pub fn region_rank(&self, member: MemberId) -> usize {
        let region = self.members.get(&member).map(Member::region);
        let position = self.regions.iter().position(|named| Some(named.as_str()) == region);
        position.unwrap_or(self.regions.len())
    }

    /// Returns whether there is an order that does not name the member's region.
    pub fn is_outside_regions(&self, member: &Member) -> bool {
        self.has_regions() && !self.regions.iter().any(|region| region == member.region())
    }

    /// Returns whether a member may get a vote in a group that already has `crowd` voters in its failure domain.
    pub(super) fn may_add_voter(&self, member: &Member, crowd: usize) -> bool {
        !self.has_regions() || (!self.is_outside_regions(member) && crowd < self.max_copies_per_region())
    }

    fn max_copies_per_region(&self) -> usize {
        (self.replication_factor() as usize).saturating_sub(1) / 2
    }

    pub(super) fn set_regions(&mut self, order: &[String]) -> Result<Answer, Refusal> {
        let is_same_set = order.len() == self.regions.len() && self.regions.iter().all(|region| order.contains(region));
        self.regions = order.to_vec();
        // Leaders must be able to avoid a region that is lost, so a permutation is accepted in any state.
        if is_same_set {
            return Ok(Answer::Done);
        }
        if self.has_regions() {
            self.check_names()?;
            self.check_regions(|member| member.health == Health::Alive)?;
        }
        self.moves.retain(|_, row| row.step == MoveStep::Learning);
        Ok(Answer::Done)
    }

    fn check_names(&self) -> Result<(), Refusal> {
        let count = self.regions.len();
        if count < MIN_REGIONS {
            return Err(format!(
                "an order needs at least {MIN_REGIONS} regions, because one of {count} would hold the majority, and its loss \
                 would stop the cluster. With two regions, keep the voting members in one, and start read replicas in the \
                 other: kotoba serve --read-replica"
            ));
        }
        if count > MAX_REPLICATION_FACTOR as usize {
            return Err(format!("an order has at most {MAX_REPLICATION_FACTOR} regions"));
        }
        let current = self
            .members
            .values()
            .filter(|member| member.state != MemberState::Removed);
        let known: BTreeSet<&str> = current.map(Member::region).filter(|name| !name.is_empty()).collect();
        for (position, region) in self.regions.iter().enumerate() {
            if self.regions[..position].contains(region) {
                return Err(format!("the order names region {region:?} twice"));
            }
            if !known.contains(region.as_str()) {
                let hint = match known.is_empty() {
                    true => "start the members with --region".to_owned(),
                    false => format!("the members are in {}", Vec::from_iter(known).join(", ")),
                };
                return Err(format!("no member is in region {region:?}: {hint}"));
            }
        }
        Ok(())
    }

    /// Refuses a state in which a named region would have no copy, or half of them. Only the members that `counts` accepts can
    /// hold copies.
    pub(super) fn check_regions(&self, counts: impl Fn(&Member) -> bool) -> Result<(), Refusal> {
        let (factor, count) = (self.replication_factor() as usize, self.regions.len());
        let most = self.max_copies_per_region();
        if count == 0 {
            return Ok(());
        }
        if factor < count {
            return Err(format!(
                "{count} regions need at least {count} copies of each partition, not {factor}: see `kotoba scale`"
            ));
        }
        if count * most < factor {
            return Err(format!(
                "one of {count} regions would hold half of {factor} copies, and its loss would stop the cluster: use {} or {} \
                 copies (see `kotoba scale`)",
                factor - 1,
                factor + 1
            ));
        }
        let sizes = self.region_sizes(counts);
        if let Some((region, _)) = sizes.iter().find(|(_, size)| **size == 0) {
            return Err(format!(
                "region {region:?} has no voting member that is alive and active, and it has to hold a copy of every \
                 partition: start a member there first"
            ));
        }
        let room: usize = sizes.values().map(|size| most.min(*size)).sum();
        match sizes.iter().min_by_key(|(_, size)| **size) {
            Some((smallest, _)) if room < factor => Err(format!(
                "the regions have members for only {room} of {factor} copies, because one region may hold at most {most}: \
                 start a member in region {smallest:?} first"
            )),
            Some(_) | None => Ok(()),
        }
    }

    /// Refuses to do without a member that its region needs. Failed members of other regions still hold their copies.
    pub(super) fn check_regions_without(&self, leaving: &Member) -> Result<(), Refusal> {
        if self.is_outside_regions(leaving) {
            return Ok(());
        }
        self.check_regions(|member| {
            member.id != leaving.id && (member.health != Health::Failed || member.region() != leaving.region())
        })
    }

    /// Counts the members that may hold copies in each named region.
    fn region_sizes(&self, counts: impl Fn(&Member) -> bool) -> BTreeMap<&str, usize> {
        let mut sizes: BTreeMap<&str, usize> = self.regions.iter().map(|region| (region.as_str(), 0)).collect();
        for member in self.members.values() {
            if let Some(size) = sizes.get_mut(member.region()) {
                *size += usize::from(member.may_hold_copies() && counts(member));
            }
        }
        sizes
    }

    pub(super) fn set_zone(&mut self, id: MemberId, zone: &str) -> Result<Answer, Refusal> {
        let member = self.member_mut(id)?.clone();
        if !member.is_read_replica && member.region() != region_of_zone(zone) {
            self.check_regions_without(&member)
                .map_err(|reason| format!("without member {id}, {reason}"))?;
        }
        zone.clone_into(&mut self.member_mut(id)?.zone);
        Ok(Answer::Done)
    }

    pub(super) fn set_location(&mut self, id: MemberId, zone: &str, host: &str) -> Result<Answer, Refusal> {
        self.set_zone(id, zone)?;
        self.hosts.insert(id, host.to_owned());
        Ok(Answer::Done)
    }

    /// Returns whether a rebalance would spread the voters of some partition better over the regions.
    pub(super) fn has_regions_to_plan(&self) -> bool {
        if !self.has_regions() {
            return false;
        }
        let sizes = self.region_sizes(|_| true);
        self.partitions
            .values()
            .any(|partition| !self.is_spread(partition, &sizes))
    }

    fn is_spread(&self, partition: &Partition, sizes: &BTreeMap<&str, usize>) -> bool {
        let mut copies: BTreeMap<&str, usize> = sizes.keys().map(|region| (*region, 0)).collect();
        let voters = partition
            .replicas
            .values()
            .filter(|replica| replica.role == ReplicaRole::Voter);
        for member in voters.filter_map(|replica| self.members.get(&replica.member)) {
            match copies.get_mut(member.region()) {
                Some(count) => *count += 1,
                None => return false,
            }
        }
        let most = copies.values().copied().max().unwrap_or(0);
        let could_take_one = |(region, count): (&&str, &usize)| count + 2 <= most && *count < sizes[region];
        !copies.iter().any(could_take_one)
    }
}
