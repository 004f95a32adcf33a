//! Moves a condition into the earlier MATCH that finds its variables, where an index may answer it.
//!
//! Only conditions that cannot fail are moved. They never pass a write, a procedure, `SKIP` or `LIMIT`.

use std::mem;

use crate::optimize::conditions::is_small;
use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Analysis, Column, Columns, Expr, Operator, PartMut, Source};

/// A condition passes at most so many operators, which bounds the time of planning.
const MAX_DISTANCE: usize = 32;

struct Earlier {
    operator: Operator,
    fills: Columns,
    is_barrier: bool,
}

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    for_each_list(statement, |operators| {
        let mut earlier: Vec<Earlier> = Vec::new();
        for mut operator in mem::take(operators) {
            match operator {
                Operator::Filter(condition) => {
                    let mut conditions = condition.into_conjuncts();
                    conditions.retain(|condition| !push(optimizer, condition, &mut earlier));
                    let Some(rest) = Expr::all(conditions) else {
                        continue;
                    };
                    operator = Operator::Filter(rest);
                }
                Operator::Expand(Source::Match(ref mut graph)) => {
                    graph.conditions.retain(|condition| {
                        !(condition.needs().is_disjoint(&graph.columns) && push(optimizer, condition, &mut earlier))
                    });
                }
                _ => {}
            }
            earlier.push(Earlier {
                fills: operator.fills(),
                is_barrier: is_barrier(&operator),
                operator,
            });
        }
        operators.extend(earlier.into_iter().map(|earlier| earlier.operator));
    });
}

fn is_barrier(operator: &Operator) -> bool {
    matches!(
        operator,
        Operator::Skip(_) | Operator::Limit(_) | Operator::Update { .. }
    ) || operator.is_call()
        || operator.is_volatile()
}

/// Returns whether an earlier MATCH has taken the condition.
fn push(optimizer: &Optimizer, condition: &Expr, earlier: &mut [Earlier]) -> bool {
    if optimizer.condition_can_fail(condition) {
        return false;
    }
    let mut condition = condition.clone();
    for Earlier { operator, fills, .. } in earlier
        .iter_mut()
        .rev()
        .take(MAX_DISTANCE)
        .take_while(|earlier| !earlier.is_barrier)
    {
        let needs = condition.needs();
        let passes = match operator {
            Operator::Expand(Source::Match(graph)) if !needs.is_disjoint(fills) => {
                // In its own MATCH, a condition on a shortest path would make the search try longer paths.
                let has_shortest = graph.links.iter().any(|link| link.shortest.is_some());
                if has_shortest && needs.intersection(fills).any(|column| !graph.nodes.contains(column)) {
                    return false;
                }
                graph.conditions.push(condition);
                return true;
            }
            Operator::Project(values) => substitute(optimizer, &mut condition, values, fills),
            Operator::Aggregate(grouping) => substitute(optimizer, &mut condition, &grouping.keys, fills),
            Operator::Distinct(columns) => needs.iter().all(|column| columns.contains(column)),
            _ => needs.is_disjoint(fills),
        };
        if !passes {
            break;
        }
    }
    false
}

/// Replaces the columns that an operator computes by their values. Returns false unless these are variables or properties.
fn substitute(optimizer: &Optimizer, condition: &mut Expr, values: &[(Column, Expr)], fills: &Columns) -> bool {
    let is_plain = |value: &Expr| {
        matches!(
            value,
            Expr::Column(_) | Expr::Property(..) | Expr::Parameter(_) | Expr::Constant(_)
        )
    };
    let mut is_complete = true;
    PartMut::Expr(condition).rewrite(&mut |part| {
        if let PartMut::Expr(expr) = part
            && let Some(column) = expr.as_column().filter(|column| fills.contains(column))
        {
            match values.iter().find(|(own, _)| *own == column) {
                Some((_, value)) if is_plain(value) && is_small(value) && !optimizer.value_can_fail(value) => {
                    *expr = value.clone()
                }
                _ => is_complete = false,
            }
        }
    });
    is_complete
}
