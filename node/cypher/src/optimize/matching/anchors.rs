//! Plans a pattern once for each of its anchors, which are the variables that an index can find.
//!
//! Statistics cannot tell whether a parameter names a node with ten edges or with a million. So the statement measures its
//! anchors when it runs, and takes the plan that is cheapest for those sizes.

use std::mem;

use super::components::Component;
use super::join_order::Order;
use super::{MatchPlanner, Step};
use crate::optimize::access::{Access, Merit};
use crate::optimize::rules::intersections;
use crate::plan::{Alternative, Analysis, Measure, Operator, Source};

const MAX_ALTERNATIVES: usize = 4;

impl<'a> MatchPlanner<'a, '_> {
    /// Adds a choice between the best order and those from other anchors. Returns false if there is nothing to choose.
    pub(super) fn add_choice(&mut self, component: &Component, best: &Order<'a>) -> bool {
        let graph = self.graph;
        let is_plain = component.nodes.len() == graph.nodes.len()
            && component.links.len() == graph.links.len()
            && graph.links.iter().all(|link| link.length.is_none())
            && !graph.nodes.iter().any(|node| self.has(*node))
            && !graph.has_subquery()
            && !graph.is_volatile();
        if !is_plain || self.builds_join || graph.links.is_empty() {
            return false;
        }
        if !matches!(&*best.steps[0], Step::Find { .. }) {
            return false;
        }
        let mut orders = vec![best.clone()];
        for step in self.steps(component, &self.progress) {
            if matches!(&step, Step::Find { access, .. } if is_anchor(access)) {
                orders.extend(self.cheapest_order(component, Some(step)));
            }
        }
        // Two orders that only begin with the same single entities in another sequence are the same plan.
        let mut measured = Vec::new();
        orders.retain(|order| {
            let step = measured_step(order).map(|position| key_of(&order.steps[position]));
            let is_new = !measured.contains(&step);
            measured.push(step);
            is_new
        });
        if orders.len() < 2 || !self.expands(best) {
            return false;
        }
        orders.sort_by(|one, other| one.estimate.cost.total_cmp(&other.estimate.cost));
        orders.truncate(MAX_ALTERNATIVES);

        let before = mem::take(&mut self.operators);
        let (conditions, progress) = (self.conditions.clone(), self.progress.clone());
        let mut alternatives = Vec::new();
        for order in &orders {
            self.conditions.clone_from(&conditions);
            self.progress.clone_from(&progress);
            alternatives.push(self.alternative(order));
        }
        self.operators = before;
        self.operators.push(Operator::Expand(Source::Choice(alternatives)));
        true
    }

    /// Returns whether an order gives more than one row for its single entities.
    fn expands(&self, order: &Order) -> bool {
        let singles = order.steps.iter().filter(|step| is_single(step)).count();
        singles < self.graph.nodes.len()
    }

    fn alternative(&mut self, order: &Order<'a>) -> Alternative {
        let measured = measured_step(order);
        let mut measure = None;
        for (position, step) in order.steps.iter().enumerate() {
            if measured == Some(position) {
                measure = Some(Measure {
                    operators: self.operators.len() + 1,
                    expected_rows: order.rows[position].max(1.0),
                });
            }
            self.add_step(step);
        }
        // The measured operators have to give all their rows.
        let measured_operators = measure.map_or(0, |measure| measure.operators);
        intersections::add(self.optimizer, &mut self.operators[measured_operators..]);
        Alternative {
            operators: mem::take(&mut self.operators),
            cost: order.estimate.cost,
            measure,
        }
    }
}

fn is_anchor(access: &Access) -> bool {
    access.merit() >= Merit::Range
}

pub(super) fn is_single(step: &Step) -> bool {
    matches!(step, Step::Find { access, .. } if access.merit() == Merit::Single)
}

/// Returns the position of the first step that can give many rows, unless that is a scan. The size of a label is known.
fn measured_step(order: &Order) -> Option<usize> {
    let position = order.steps.iter().position(|step| !is_single(step))?;
    let is_scan = matches!(&*order.steps[position], Step::Find { access, .. } if !is_anchor(access));
    (!is_scan).then_some(position)
}

fn key_of(step: &Step) -> (u8, usize) {
    match step {
        Step::Find { column, .. } => (0, *column),
        Step::Follow(position) => (1, *position),
        Step::FollowBackward(position) => (2, *position),
    }
}
