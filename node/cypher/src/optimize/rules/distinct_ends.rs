//! Searches breadth first, and visits each node once, if only the distinct ends of a pattern's trails are used.

use crate::datum::Datum;
use crate::function::Aggregation;
use crate::optimize::Optimizer;
use crate::optimize::duplicates::input_is_set;
use crate::plan::{Column, Expr, Operator, PartMut, Source};
use crate::syntax::tree::{Selector, Subquery};

/// The nodes that are nearer than the least length need a search of their own. Beyond this length, that would be most nodes.
const MAX_LEAST_LENGTH: usize = 6;

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    let uses = optimizer.uses(statement);
    PartMut::Operators(statement).rewrite(&mut |part| match part {
        PartMut::Operators(operators) => prune(operators, false, &uses),
        PartMut::Expr(Expr::Subquery(Subquery::Exists, operators, _)) => prune(operators, true, &uses),
        _ => {}
    });
}

/// `is_set` tells whether the consumer of the operators ignores duplicate rows.
fn prune(operators: &mut Vec<Operator>, mut is_set: bool, uses: &[usize]) {
    for position in (0..operators.len()).rev() {
        is_set = input_is_set(&operators[position], is_set);
        let [Operator::Expand(source), later @ ..] = &mut operators[position..] else {
            continue;
        };
        match source {
            _ if !is_set => {}
            Source::Apply { branches, .. } => branches.iter_mut().for_each(|branch| prune(branch, true, uses)),
            Source::Hop(hop) if hop.length.is_some_and(|length| length.min <= MAX_LEAST_LENGTH) => {
                if uses[hop.edge] == 0 {
                    *source = Source::DistinctEnds(hop.clone());
                } else if hop.length.is_some_and(|length| length.min <= 1)
                    && let Some(length) = least_length(hop.edge, later, uses)
                {
                    *length = Expr::Column(hop.edge);
                    *source = Source::DistinctEnds(hop.clone());
                    operators.remove(position + 1);
                }
            }
            Source::Paths(search)
                if search
                    .segments
                    .iter()
                    .all(|segment| segment.groups.is_empty() && uses[segment.column] == 0) =>
            {
                search.selector.get_or_insert(Selector {
                    count: Expr::Constant(Datum::Integer(1)),
                    of_groups: false,
                });
            }
            _ => {}
        }
    }
}

/// Returns the argument of `min(length(p))`, if that is the only use of a trail. The first operator then builds `p`.
fn least_length<'a>(trail: Column, later: &'a mut [Operator], uses: &[usize]) -> Option<&'a mut Expr> {
    let [Operator::Project(values), rest @ ..] = later else {
        return None;
    };
    let [(path, Expr::Path(_, links))] = values.as_slice() else {
        return None;
    };
    if *links != [trail] || uses[trail] != 1 || uses[*path] != 1 {
        return None;
    }
    let grouping = rest.iter_mut().find_map(|operator| match operator {
        Operator::Aggregate(grouping) => Some(grouping),
        _ => None,
    })?;
    let minimums = grouping
        .aggregates
        .iter_mut()
        .filter(|aggregate| aggregate.aggregation == Aggregation::Min);
    minimums
        .flat_map(|aggregate| &mut aggregate.arguments)
        .find(|argument| argument.argument_of("length") == Some(*path))
}
