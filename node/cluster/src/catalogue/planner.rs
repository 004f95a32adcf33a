//! Computes where the replicas should be, outside the meta group's `apply`, and remembers the last answer.
//!
//! Every status call and every scrape asks whether the cluster is balanced, but the answer changes only with the members,
//! the replicas and the replication factor.

use std::sync::{Arc, Mutex, PoisonError};

use kotoba_state::meta::{Catalogue, Command, LEVEL_OF_SCALING, PlacementInput, PlanKind, WantedPlacement};
use kotoba_state::placement::Replacement;

/// The placement of one member's catalogue. Clones share it.
#[derive(Clone, Default)]
pub struct Planner {
    last: Arc<Mutex<Option<(PlacementInput, WantedPlacement)>>>,
}

impl Planner {
    /// Returns what a rebalance would change beyond the moves under way.
    pub fn replacements(&self, catalogue: &Catalogue) -> Vec<Replacement> {
        match catalogue.settings {
            Some(_) => catalogue.replacements(&self.place(catalogue.proposed_placement_input()).placement),
            None => Vec::new(),
        }
    }

    /// Returns whether no move is open and a rebalance would change nothing.
    pub fn is_balanced(&self, catalogue: &Catalogue) -> bool {
        catalogue.settings.is_some() && catalogue.moves.is_empty() && self.replacements(catalogue).is_empty()
    }

    /// Turns a command that plans moves into one that carries its placement, if the format level allows that.
    pub async fn with_placement(&self, catalogue: &Catalogue, command: Command) -> Command {
        let (kind, now_ms) = match command {
            _ if catalogue.level < LEVEL_OF_SCALING => return command,
            Command::PlanRebalance { now_ms } => (PlanKind::Rebalance, now_ms),
            Command::PlanDepartures { now_ms } => (PlanKind::Departures, now_ms),
            _ => return command,
        };
        let (planner, input) = (self.clone(), catalogue.proposed_placement_input());
        match tokio::task::spawn_blocking(move || planner.place(input)).await {
            Ok(wanted) => Command::Plan { kind, wanted, now_ms },
            // The runtime is shutting down.
            Err(_) => command,
        }
    }

    fn place(&self, input: PlacementInput) -> WantedPlacement {
        let last = || self.last.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((known, wanted)) = &*last()
            && *known == input
        {
            return wanted.clone();
        }
        let wanted = input.place();
        *last() = Some((input, wanted.clone()));
        wanted
    }
}
