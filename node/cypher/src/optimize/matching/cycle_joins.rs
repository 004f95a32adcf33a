//! Closes a long cycle through a known node from both sides.
//!
//! Walking around a cycle of four relationships makes a row for each path of three. Here the cycle is cut at the known node and
//! at the opposite one. Both get a copy, and the two halves of length two are joined by a hash table on those nodes.

use std::collections::{BTreeMap, VecDeque};

use super::anchors::is_single;
use super::{Input, MatchPlanner, components, plan_components};
use crate::optimize::conditions::is_small;
use crate::optimize::rules::Rule;
use crate::optimize::{Optimizer, predicates};
use crate::plan::{Analysis, Column, Columns, Expr, Operator, PartMut, QueryGraph, Source};

const LEAST_CYCLE: usize = 4;
const MAX_LINKS: usize = 10;
/// The cost of putting a row into a hash table, or of looking one up.
const JOINED_ROW: f64 = 2.0;
/// The join needs memory, and gives its first row later. It must therefore be cheaper by this factor.
const ADVANTAGE: f64 = 2.0;

/// Returns none unless the pattern has such a cycle, and the join is cheaper.
pub(super) fn plan(optimizer: &mut Optimizer, graph: &QueryGraph, input: Input) -> Option<Vec<Operator>> {
    let rules = optimizer.planning.rules;
    let applies = (LEAST_CYCLE..=MAX_LINKS).contains(&graph.links.len())
        && [Rule::CycleJoins, Rule::HashJoins, Rule::JoinOrder]
            .into_iter()
            .all(|rule| rules.has(rule))
        && !input.has_many_rows
        && graph.selection.is_none()
        && graph
            .links
            .iter()
            .all(|link| link.length.is_none() && link.shortest.is_none())
        && graph.needs().is_empty()
        && !graph.is_volatile();
    if !applies {
        return None;
    }
    let halves = known_nodes(optimizer, graph).into_iter().find_map(|known| {
        let mut cycles = (0..graph.links.len()).filter_map(|first| shortest_cycle(graph, known, first));
        cycles.find_map(|cycle| cut(optimizer, graph, &cycle))
    })?;
    optimizer.uses_statistics = true;
    if optimizer.planning.statistics.samples.is_empty() {
        return None;
    }
    optimizer.note_entities(&halves);
    if ADVANTAGE * cost(optimizer, &halves, JOINED_ROW)? >= cost(optimizer, graph, 0.0)? {
        return None;
    }
    let operators = plan_components(optimizer, &halves, input);
    let is_join = |operator: &Operator| matches!(operator, Operator::Expand(Source::Join(_)));
    operators.iter().any(is_join).then_some(operators)
}

fn known_nodes(optimizer: &mut Optimizer, graph: &QueryGraph) -> Vec<Column> {
    let predicates = predicates::of_graph(graph);
    let planner = MatchPlanner::new(optimizer, graph, &predicates, Input::default());
    let is_known = |node: &Column| {
        planner
            .find(*node, false, &Columns::new())
            .is_some_and(|step| is_single(&step))
    };
    graph.nodes.iter().copied().filter(is_known).collect()
}

/// Returns the cost of searching each connected part once, and of using its rows.
fn cost(optimizer: &mut Optimizer, graph: &QueryGraph, per_row: f64) -> Option<f64> {
    let predicates = predicates::of_graph(graph);
    let mut planner = MatchPlanner::new(optimizer, graph, &predicates, Input::default());
    let mut total = 0.0;
    for component in components::of(graph) {
        let estimate = planner.cheapest_order(&component, None)?.estimate;
        total += estimate.cost + per_row * estimate.rows;
    }
    Some(total)
}

/// Returns the shortest cycle that leaves a node over one link, if it is long. Each step is a node and the position of the link
/// that leaves it.
fn shortest_cycle(graph: &QueryGraph, start: Column, first: usize) -> Option<Vec<(Column, usize)>> {
    let other_end = |position: usize, node: Column| match graph.links[position].ends {
        [one, other] | [other, one] if one == node => Some(other),
        _ => None,
    };
    let second = other_end(first, start)?;
    let mut ways = BTreeMap::from([(second, vec![(start, first)])]);
    let mut open = VecDeque::from([second]);
    while let Some(node) = open.pop_front() {
        for position in (0..graph.links.len()).filter(|position| *position != first) {
            if let Some(next) = other_end(position, node).filter(|next| !ways.contains_key(next)) {
                let way = [&ways[&node][..], &[(node, position)]].concat();
                ways.insert(next, way);
                open.push_back(next);
            }
        }
    }
    ways.remove(&start).filter(|cycle| cycle.len() >= LEAST_CYCLE)
}

/// Detaches the first half of a cycle from the pattern. Returns none if other links still connect it to the rest.
fn cut(optimizer: &mut Optimizer, graph: &QueryGraph, cycle: &[(Column, usize)]) -> Option<QueryGraph> {
    let middle = cycle.len() / 2;
    let ((known, first), opposite, last) = (cycle[0], cycle[middle].0, cycle[middle - 1].1);
    let mut halves = graph.clone();
    for (node, position) in [(known, first), (opposite, last)] {
        let copy = optimizer.column();
        halves.columns.insert(copy);
        halves.nodes.push(copy);
        let ends = &mut halves.links[position].ends;
        *ends = ends.map(|end| if end == node { copy } else { end });
        let is_copied = |condition: &&Expr| {
            is_small(condition)
                && condition.needs() == Columns::from([node])
                && (node == known || !optimizer.condition_can_fail(condition))
        };
        let copies = graph.conditions.iter().filter(is_copied);
        halves
            .conditions
            .extend(copies.map(|condition| renamed(condition, node, copy)));
        halves
            .conditions
            .push(Expr::equal(Expr::Column(node), Expr::Column(copy)));
    }
    (components::of(&halves).len() > components::of(graph).len()).then_some(halves)
}

fn renamed(condition: &Expr, from: Column, to: Column) -> Expr {
    let mut condition = condition.clone();
    PartMut::Expr(&mut condition).rewrite(&mut |part| match part {
        PartMut::Reads(column) if *column == from => *column = to,
        _ => {}
    });
    condition
}
