//! Lets a hop skip the far ends that the next hop would drop, because they have no edge to a node that the row has already.
//!
//! The hop intersects its list with that of the other node. The next hop stays in the plan. It finds the edges of the few rows
//! that are left, and it decides alone if the other list is not in a cache.

use super::Rule;
use crate::optimize::Optimizer;
use crate::plan::{Hop, Intersection, Operator, Source};

/// Takes the operators of one pattern.
pub fn add(optimizer: &Optimizer, operators: &mut [Operator]) {
    // The hop reads the whole other list, which would give a statement that writes more conflicts.
    if optimizer.writes || !optimizer.planning.rules.has(Rule::Intersections) {
        return;
    }
    for position in 0..operators.len() {
        if let [Operator::Expand(Source::Hop(hop)), later @ ..] = &mut operators[position..] {
            hop.intersection = intersection(optimizer, hop, later).map(Box::new);
        }
    }
}

fn intersection(optimizer: &Optimizer, hop: &Hop, later: &[Operator]) -> Option<Intersection> {
    let is_harmless = |operator: &&Operator| match operator {
        Operator::Filter(condition) => !optimizer.condition_can_fail(condition),
        _ => false,
    };
    let Operator::Expand(Source::Hop(next)) = later.iter().find(|operator| !is_harmless(operator))? else {
        return None;
    };
    if hop.length.is_some() || hop.to.is_bound || next.length.is_some() || !next.to.is_bound {
        return None;
    }
    let (node, direction) = match [next.from, next.to.column].map(|end| end == hop.to.column) {
        [true, false] => (next.to.column, next.direction.reversed()),
        [false, true] => (next.from, next.direction),
        [true, true] | [false, false] => return None,
    };
    Some(Intersection {
        node,
        direction,
        types: next.types.clone(),
    })
}
