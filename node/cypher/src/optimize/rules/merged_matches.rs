//! Plans consecutive `MATCH` clauses as one pattern, so that the search can start in any of them.
//!
//! A `WITH` that only passes variables on has no operator, so the clauses around it are consecutive too.

use std::mem;

use crate::optimize::predicates::{self, IndexPredicate, Predicates};
use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Analysis, Column, Columns, Expr, Operator, QueryGraph, Source};

/// The time of planning a pattern grows with the square of its size.
const MAX_NODES: usize = 32;
const MAX_CONDITIONS: usize = 128;

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    for_each_list(statement, |operators| {
        for operator in mem::take(operators) {
            match (operators.last_mut(), operator) {
                (Some(Operator::Expand(Source::Match(earlier))), Operator::Expand(Source::Match(later)))
                    if can_merge(optimizer, earlier, &later) =>
                {
                    merge(earlier, *later);
                }
                (_, other) => operators.push(other),
            }
        }
    });
}

fn can_merge(optimizer: &Optimizer, earlier: &QueryGraph, later: &QueryGraph) -> bool {
    let is_small = earlier.nodes.len() + later.nodes.len() <= MAX_NODES
        && earlier.conditions.len() + later.conditions.len() <= MAX_CONDITIONS;
    // The conditions of its own clause decide which path is the shortest, whereas those of another clause filter the choice.
    let is_plain = |graph: &QueryGraph| {
        graph.selection.is_none() && graph.links.iter().all(|link| link.shortest.is_none()) && !graph.is_volatile()
    };
    let is_node_if_shared = |node: &Column| !earlier.columns.contains(node) || earlier.nodes.contains(node);
    let is_guarded = |own: &Predicates| has_guarded_operand(optimizer, own, &earlier.columns);
    is_small
        && !predicates::of_graph(later).values().any(is_guarded)
        && is_plain(earlier)
        && is_plain(later)
        && later.nodes.iter().all(is_node_if_shared)
        && later
            .links
            .iter()
            .all(|link| link.needs().is_disjoint(&earlier.columns))
}

/// Returns whether a seek could fail on values of the earlier clause, before that clause has dropped their rows.
fn has_guarded_operand(optimizer: &Optimizer, predicates: &Predicates, earlier: &Columns) -> bool {
    let is_guarded = |test: &IndexPredicate| !test.needs.is_disjoint(earlier) && optimizer.value_can_fail(test.operand);
    let mut branches = predicates.disjunctions.iter().flatten();
    predicates.tests.iter().any(is_guarded) || branches.any(|branch| has_guarded_operand(optimizer, branch, earlier))
}

fn merge(earlier: &mut QueryGraph, mut later: QueryGraph) {
    earlier.merged_clauses += 1;
    for link in &mut later.links {
        link.clause = earlier.merged_clauses;
    }
    later.nodes.retain(|node| !earlier.nodes.contains(node));
    // The earlier pattern has found or tested its nodes.
    let is_known = |condition: &Expr| matches!(condition, Expr::IsNode(node) if earlier.nodes.contains(node));
    later.conditions.retain(|condition| !is_known(condition));
    earlier.columns.extend(later.columns);
    earlier.nodes.extend(later.nodes);
    earlier.links.extend(later.links);
    earlier.paths.extend(later.paths);
    earlier.conditions.extend(later.conditions);
}
