//! Plans whose placement the proposer has computed. They are logged from format level 2.
//!
//! Placing takes seconds in a large cluster. Inside `apply` it would hold up every later entry of the meta group.

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::Catalogue;
use super::command::Answer;
use super::level::LEVEL_OF_MERGES;
use super::{departures, moves};
use crate::ids::{MemberId, PartitionId};
use crate::placement::{self, Candidate, Hosts, Placement, Tolerance, USUAL_PARTITIONS};

/// Everything that the wanted placement depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlacementInput {
    candidates: Vec<Candidate>,
    hosts: Hosts,
    current: Placement,
    replication_factor: u32,
    /// These are in the order of their slots.
    partitions: Vec<PartitionId>,
    tolerance: Tolerance,
}

/// A placement, with the members and the factor for which it was computed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WantedPlacement {
    pub placement: Placement,
    candidates: Vec<MemberId>,
    replication_factor: u32,
}

/// Which moves a plan contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PlanKind {
    /// All moves that lead to the wanted placement.
    Rebalance,
    /// Only moves off members that are draining or gone.
    Departures,
}

impl PlacementInput {
    /// Computes the placement, which may take seconds.
    pub fn place(&self) -> WantedPlacement {
        let factor = self.replication_factor as usize;
        // `place` is frozen, and knows partitions by their positions.
        let positions = (0..).map(PartitionId).zip(&self.partitions);
        let current = positions.filter_map(|(position, id)| Some((position, self.current.0.get(id)?.clone())));
        let count = self.partitions.len() as u32;
        let current = Placement(current.collect());
        let placed = placement::place_on_hosts(&self.candidates, &self.hosts, &current, factor, count, self.tolerance);
        WantedPlacement {
            placement: Placement(self.partitions.iter().copied().zip(placed.0.into_values()).collect()),
            candidates: self.candidates.iter().map(|candidate| candidate.id).collect(),
            replication_factor: self.replication_factor,
        }
    }
}

impl Catalogue {
    pub fn placement_input(&self) -> PlacementInput {
        PlacementInput {
            candidates: self.candidates(),
            hosts: self.hosts.clone(),
            current: self.placement(),
            replication_factor: self.replication_factor(),
            partitions: self.settings.as_ref().map_or(Vec::new(), |_| self.layout().all()),
            tolerance: Tolerance::Tenth,
        }
    }

    /// Returns the input for the proposer of a plan, which spreads few partitions as evenly as possible.
    pub fn proposed_placement_input(&self) -> PlacementInput {
        let mut input = self.placement_input();
        if self.level >= LEVEL_OF_MERGES && self.partitions.len() < USUAL_PARTITIONS as usize {
            input.tolerance = Tolerance::Rounding;
        }
        input
    }

    /// Plans moves towards a placement, unless the members or the factor have changed since it was computed.
    pub(super) fn plan(&mut self, kind: PlanKind, wanted: &WantedPlacement, now_ms: u64) -> Result<Answer, Refusal> {
        let candidates = self.candidates().into_iter().map(|candidate| candidate.id);
        if wanted.replication_factor != self.replication_factor() || !candidates.eq(wanted.candidates.iter().copied()) {
            return Err(
                "the members or the replication factor changed while the moves were planned: try again".to_owned(),
            );
        }
        if !wanted.placement.0.keys().eq(self.partitions.keys()) {
            return Err("a partition was split or merged while the moves were planned: try again".to_owned());
        }
        if let Some(growth) = self.growth.as_mut().filter(|_| kind == PlanKind::Rebalance) {
            growth.is_rebalance_due = false;
        }
        Ok(match kind {
            PlanKind::Rebalance => moves::plan(self, &wanted.placement, now_ms),
            PlanKind::Departures => departures::plan(self, &wanted.placement, now_ms),
        })
    }
}
