//! Orders the steps of one connected part of a pattern by dynamic programming.
//!
//! A state is a set of bound variables and followed links. The search extends all states by one step at a time, and keeps the
//! cheapest way to each. A state has one estimate of its rows, so that no way to it can win by promising fewer.

use std::collections::BTreeMap;
use std::rc::Rc;

use super::anchors::is_single;
use super::components::Component;
use super::{MatchPlanner, Progress, Step, is_label_test, oriented};
use crate::optimize::access::{Access, Merit};
use crate::optimize::cost::{Edges, Estimate, HopShape};
use crate::plan::{Column, Link, Operator};

/// A larger part of a pattern is ordered greedily.
const MAX_LINKS: usize = 32;
/// Only so many of the cheapest states are extended. A chain or a cycle of ten links has fewer.
const MAX_STATES: usize = 64;
/// The search for a longer pattern extends fewer states, so that it ends within the effort that is left.
const MAX_LINKS_FOR_ALL_STATES: usize = 10;
/// The search for the edges between two nodes starts at the later one only if that has fewer edges by this factor.
/// The earlier one's list is probably in the processor's cache.
const DEGREE_ADVANTAGE: f64 = 4.0;

/// One way to reach a state.
#[derive(Clone)]
pub(super) struct Order<'a> {
    pub steps: Vec<Rc<Step<'a>>>,
    /// The estimated rows after each step, before its filters.
    pub rows: Vec<f64>,
    pub estimate: Estimate<'a>,
    progress: Progress,
}

impl<'a> MatchPlanner<'a, '_> {
    /// Returns the cheapest order, or none if the search would take too long. It begins with `first` if that is given,
    /// and follows a link of that entity before any other.
    pub(super) fn cheapest_order(&mut self, component: &Component, first: Option<Step<'a>>) -> Option<Order<'a>> {
        if component.links.len() > MAX_LINKS {
            return None;
        }
        let start = Order {
            steps: Vec::new(),
            rows: Vec::new(),
            estimate: Estimate::default(),
            progress: self.progress.clone(),
        };
        let anchor = match &first {
            Some(Step::Find { column, .. }) => Some(*column),
            _ => None,
        };
        let mut open = vec![first.map_or_else(|| start.clone(), |first| self.extended(&start, first))];
        let mut best: Option<Order> = None;
        let max_states = match component.links.len() {
            ..=MAX_LINKS_FOR_ALL_STATES => MAX_STATES,
            links => (self.optimizer.effort_left / (2 * links * links)).clamp(1, MAX_STATES),
        };
        // This has the least cost and the rows of each state. Ways to one state can have different numbers of steps.
        let mut known = BTreeMap::<Progress, (f64, f64)>::new();
        while !open.is_empty() {
            let mut next = BTreeMap::<Progress, Order>::new();
            for order in open {
                if best
                    .as_ref()
                    .is_some_and(|best| best.estimate.cost <= order.estimate.cost)
                {
                    continue;
                }
                let mut steps = self.candidates(component, &order.progress);
                if let Some(anchor) = anchor.filter(|_| order.progress.followed == self.progress.followed)
                    && steps.iter().any(|step| self.follows_from(step, anchor))
                {
                    steps.retain(|step| is_single(step) || self.follows_from(step, anchor));
                }
                self.optimizer.effort_left = self.optimizer.effort_left.checked_sub(steps.len())?;
                if steps.is_empty() {
                    best = Some(order);
                    continue;
                }
                for step in steps {
                    let mut longer = self.extended(&order, step);
                    let Estimate { cost, rows, .. } = &mut longer.estimate;
                    if let Some((least_cost, known_rows)) = known.get(&longer.progress) {
                        if *least_cost <= *cost {
                            continue;
                        }
                        if !next.contains_key(&longer.progress) {
                            *rows = *known_rows;
                        }
                    }
                    known.insert(longer.progress.clone(), (*cost, *rows));
                    next.insert(longer.progress.clone(), longer);
                }
            }
            open = Vec::from_iter(next.into_values());
            open.sort_by(|one, other| one.estimate.cost.total_cmp(&other.estimate.cost));
            open.truncate(max_states);
        }
        best
    }

    /// While a link can be followed, a second starting point is considered only if it has few entities.
    fn candidates(&self, component: &Component, progress: &Progress) -> Vec<Step<'a>> {
        let mut steps = self.steps(component, progress);
        if steps.iter().any(|step| matches!(step, Step::Follow(_))) {
            steps.retain(|step| !matches!(step, Step::Find { access, .. } if access.merit() < Merit::Few));
        }
        let scans = Vec::from_iter(steps.iter().filter_map(scan_instead));
        steps.extend(scans);
        steps
    }

    fn follows_from(&self, step: &Step, anchor: Column) -> bool {
        match step {
            Step::Find { .. } => false,
            Step::Follow(position) | Step::FollowBackward(position) => {
                let link = &self.graph.links[*position];
                link.column == anchor || link.ends.contains(&anchor)
            }
        }
    }

    fn extended(&self, order: &Order<'a>, mut step: Step<'a>) -> Order<'a> {
        let model = &self.optimizer.cost_model;
        let mut longer = order.clone();
        let Order { estimate, progress, .. } = &mut longer;
        let mut scanned = None;
        match &step {
            Step::Find {
                column,
                is_edge,
                access,
            } => {
                if let Operator::Expand(source) = access.operator(*column, *is_edge) {
                    model.find(estimate, &source);
                }
                if let Access::Scan(Some(label)) = access {
                    scanned = Some((*column, *label));
                }
                progress.bound.insert(*column);
            }
            Step::Follow(position) | Step::FollowBackward(position) => {
                let position = *position;
                let link = &self.graph.links[position];
                if !progress.bound.contains(&link.column) {
                    let is_reversed = self.starts_at_right(order, link);
                    let shape = shape_of(link, is_reversed, progress);
                    model.hop(estimate, shape);
                    if is_reversed {
                        step = Step::FollowBackward(position);
                    }
                }
                progress.bound.extend(link.columns().chain(link.ends));
                progress.followed.insert(position);
            }
        }
        longer.rows.push(longer.estimate.rows);
        for condition in &self.conditions {
            let is_new =
                condition.needs.is_subset(&longer.progress.bound) && !condition.needs.is_subset(&order.progress.bound);
            if is_new && !scanned.is_some_and(|(column, label)| is_label_test(condition.expr, column, label)) {
                model.filter(&mut longer.estimate, condition.expr);
            }
        }
        longer.steps.push(Rc::new(step));
        longer
    }

    fn starts_at_right(&self, order: &Order<'a>, link: &'a Link) -> bool {
        let [has_left, has_right] = link.ends.map(|end| order.progress.bound.contains(&end));
        if !(has_left && has_right) || link.length.is_some() {
            return !has_left;
        }
        let [left, right] = [false, true].map(|is_reversed| {
            let shape = shape_of(link, is_reversed, &order.progress);
            self.optimizer
                .cost_model
                .degree(&order.estimate, shape.from, shape.edges)
        });
        let bound_at = |node: Column| {
            order
                .steps
                .iter()
                .position(|step| match &**step {
                    Step::Find { column, .. } => *column == node,
                    Step::Follow(position) | Step::FollowBackward(position) => {
                        self.graph.links[*position].ends.contains(&node)
                    }
                })
                .filter(|_| !self.has(node))
        };
        if bound_at(link.ends[1]) < bound_at(link.ends[0]) {
            right < DEGREE_ADVANTAGE * left
        } else {
            DEGREE_ADVANTAGE * right < left
        }
    }
}

fn shape_of<'a>(link: &'a Link, is_reversed: bool, progress: &Progress) -> HopShape<'a> {
    let [from, to] = oriented(link.ends, is_reversed);
    let edges = Edges {
        direction: link.direction,
        types: &link.types,
    };
    HopShape {
        from,
        to,
        edge: link.column,
        is_into: progress.bound.contains(&to),
        edges: if is_reversed { edges.reversed() } else { edges },
        length: link.length,
    }
}

/// A scan of a label is cheaper than an index range that has most of its nodes.
fn scan_instead<'a>(step: &Step<'a>) -> Option<Step<'a>> {
    match step {
        Step::Find {
            column,
            is_edge: false,
            access: Access::Indexes(seeks),
        } if seeks[0].merit <= Merit::Range => Some(Step::Find {
            column: *column,
            is_edge: false,
            access: Access::Scan(Some(&seeks[0].index.definition.label)),
        }),
        _ => None,
    }
}
