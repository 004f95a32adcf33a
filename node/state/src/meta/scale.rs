//! Changes the replication factor of a running cluster. This exists from format level 2.
//!
//! Only the factor in the settings changes here. The driver sees that partitions have the wrong number of voters, and plans
//! the moves that add or drop replicas.

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::{Catalogue, Health, MemberState, MoveStep, ReplicaRole};
use super::command::Answer;
use crate::ids::MemberId;
use crate::placement::MAX_REPLICATION_FACTOR;

/// An automatic factor rises to this number, which is the lowest that survives the loss of a member.
pub const SAFE_REPLICATION_FACTOR: u32 = 3;
/// A cluster runs one move at a time for this many members.
const MEMBERS_PER_MOVE: u32 = 3;

/// How the replication factor is decided. A cluster that was founded below level 2 has no such row until it is scaled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scale {
    pub is_factor_automatic: bool,
}

/// The replication factor that an administrator asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReplicationFactor {
    /// The factor rises with the members up to three, and falls when a drain leaves fewer members than copies.
    Automatic,
    Fixed(u32),
}

impl Catalogue {
    /// Returns the number of copies that each partition should have, or 0 before the founding.
    pub fn replication_factor(&self) -> u32 {
        self.settings.as_ref().map_or(0, |settings| settings.replication_factor)
    }

    pub fn is_factor_automatic(&self) -> bool {
        self.scale.is_some_and(|scale| scale.is_factor_automatic)
    }

    /// Returns whether moves have to be planned because a partition has too many or too few voters, in all or in a region.
    pub fn has_copies_to_plan(&self) -> bool {
        self.moves.is_empty() && (self.has_factor_to_plan() || self.has_regions_to_plan())
    }

    fn has_factor_to_plan(&self) -> bool {
        if self.scale.is_none() {
            return false;
        }
        let wanted = self.candidates().len().min(self.replication_factor() as usize);
        self.partitions.values().any(|partition| {
            let replicas = partition.replicas.values();
            wanted > 0 && replicas.filter(|replica| replica.role == ReplicaRole::Voter).count() != wanted
        })
    }

    pub(super) fn set_scale(&mut self, factor: ReplicationFactor) -> Result<Answer, Refusal> {
        if let ReplicationFactor::Fixed(factor) = factor
            && factor != self.replication_factor()
        {
            self.check_factor(factor)?;
            self.change_factor(factor);
            self.check_regions(|member| member.health == Health::Alive)?;
        }
        self.scale = Some(Scale {
            is_factor_automatic: factor == ReplicationFactor::Automatic,
        });
        Ok(Answer::Done)
    }

    fn check_factor(&self, factor: u32) -> Result<(), Refusal> {
        if !(1..=MAX_REPLICATION_FACTOR).contains(&factor) {
            return Err(format!(
                "the replication factor must be 1 to {MAX_REPLICATION_FACTOR}, not {factor}"
            ));
        }
        if factor < self.replication_factor() {
            return self.why_not_lower().map_or(Ok(()), Err);
        }
        let well = self.well_members(None);
        if factor > well {
            return Err(format!(
                "{factor} copies need {factor} members that are alive and active, and the cluster has {well}: add members first"
            ));
        }
        Ok(())
    }

    /// Placement does not know which copies are sound, so it might keep only the one that is lost or damaged.
    fn why_not_lower(&self) -> Option<Refusal> {
        let mut members = self.members.values().filter(|member| !member.is_read_replica);
        let failed = members.find(|member| member.health == Health::Failed && self.replicas_on(member.id) > 0);
        if let Some(member) = failed {
            return Some(format!(
                "the replication factor cannot be lowered while member {} has failed: start it again, or replace it first",
                member.id
            ));
        }
        let replica = self.diverged.keys().next()?;
        Some(format!(
            "the replication factor cannot be lowered while replica {replica} has diverged: see `kotoba health`"
        ))
    }

    /// Raises an automatic factor to the number of members that are well, up to three. It never lowers the factor.
    pub(super) fn raise_automatic_factor(&mut self) {
        let factor = self.well_members(None).min(SAFE_REPLICATION_FACTOR);
        if self.is_factor_automatic() && factor > self.replication_factor() {
            self.change_factor(factor);
        }
    }

    /// Lowers an automatic factor to the number of members that remain when `leaving` is drained.
    ///
    /// A failure must never cost a copy, so the factor stays unless every active member is alive. Regions need all their copies.
    pub(super) fn lower_automatic_factor_without(&mut self, leaving: MemberId) {
        let mut active = self
            .members
            .values()
            .filter(|member| member.state == MemberState::Active && !member.is_read_replica);
        let is_all_well = active.all(|member| member.is_well()) && self.why_not_lower().is_none();
        let remaining = self.well_members(Some(leaving));
        let may_fall = self.is_factor_automatic() && !self.has_regions();
        if may_fall && is_all_well && (1..self.replication_factor()).contains(&remaining) {
            self.change_factor(remaining);
        }
    }

    /// Moves that have not begun were planned for the old factor, so they are dropped.
    fn change_factor(&mut self, factor: u32) {
        if let Some(settings) = &mut self.settings {
            settings.replication_factor = factor;
        }
        self.raise_parallel_moves();
        self.moves.retain(|_, row| row.step == MoveStep::Learning);
    }

    /// A larger cluster can run more moves and splits at a time.
    pub(super) fn raise_parallel_moves(&mut self) {
        let parallel_moves = self.well_members(None) / MEMBERS_PER_MOVE;
        if let Some(settings) = &mut self.settings {
            settings.max_parallel_moves = settings.max_parallel_moves.max(parallel_moves);
        }
    }

    fn well_members(&self, except: Option<MemberId>) -> u32 {
        let members = self.members.values();
        members
            .filter(|member| member.is_well() && Some(member.id) != except)
            .count() as u32
    }
}
