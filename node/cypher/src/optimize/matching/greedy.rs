//! Chooses the next step of a search without looking further ahead.

use std::cmp::Reverse;

use super::components::Component;
use super::{MatchPlanner, Step};
use crate::optimize::access::{Access, Merit};
use crate::plan::{Columns, Expr};

/// The planner assumes that a filter keeps one node in so many.
const SELECTIVITY: u64 = 10;

/// The step with the greatest priority is taken.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    Scan {
        rows: Reverse<u64>,
        merit: Merit,
    },
    Seek(Merit),
    Follow {
        has_edge: bool,
        bound_ends: usize,
        is_one_edge: bool,
    },
    /// A single entity is looked up even if an edge leads to it, because the edges between two nodes are one short range.
    Single,
}

impl<'a> MatchPlanner<'a, '_> {
    /// Of equally good steps, the first in the text is taken.
    pub(super) fn best_step<'c>(&mut self, components: &'c [Component]) -> Option<(&'c Component, Step<'a>)> {
        let filters = self
            .conditions
            .iter()
            .filter(|condition| !matches!(condition.expr, Expr::HasLabels(..)));
        let filtered = Columns::from_iter(filters.filter_map(|condition| {
            let mut unbound = condition.needs.difference(&self.progress.bound);
            unbound.next().copied().filter(|_| unbound.next().is_none())
        }));
        let steps = components.iter().flat_map(|component| {
            self.steps(component, &self.progress)
                .into_iter()
                .map(move |step| (component, step))
        });
        let (component, step) = steps.min_by_key(|(_, step)| Reverse(self.priority(step, &filtered)))?;
        if matches!(self.priority(&step, &filtered), Priority::Scan { .. }) {
            let labels: usize = self
                .graph
                .nodes
                .iter()
                .filter_map(|node| self.predicates.get(node))
                .map(|own| own.labels.len())
                .sum();
            self.optimizer.uses_statistics |= labels * self.graph.nodes.len() > 1;
        }
        Some((component, step))
    }

    fn priority(&self, step: &Step, filtered: &Columns) -> Priority {
        match step {
            Step::Follow(position) | Step::FollowBackward(position) => {
                let link = &self.graph.links[*position];
                Priority::Follow {
                    has_edge: self.has(link.column),
                    bound_ends: link.ends.iter().filter(|end| self.has(**end)).count(),
                    is_one_edge: link.length.is_none(),
                }
            }
            Step::Find { column, access, .. } => match access.merit() {
                Merit::Single => Priority::Single,
                merit @ (Merit::AllNodes | Merit::Label) => {
                    let weight = if filtered.contains(column) { 1 } else { SELECTIVITY };
                    Priority::Scan {
                        rows: Reverse((1 + self.scanned_nodes(access)) * weight),
                        merit,
                    }
                }
                merit => Priority::Seek(merit),
            },
        }
    }

    fn scanned_nodes(&self, access: &Access) -> u64 {
        let labels = &self.optimizer.planning.statistics.labels;
        match access {
            Access::Scan(label) => label.map_or_else(|| labels.total(), |label| labels.of(label)),
            Access::Union(branches) => branches.iter().map(|branch| self.scanned_nodes(branch)).sum(),
            Access::Ids(_) | Access::Indexes(_) => 0,
        }
    }
}
