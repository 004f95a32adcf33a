//! Counts the edges of a node without making a row for each, if nothing else looks at them or at their far ends.

use std::mem;

use crate::function::{Aggregation, Function};
use crate::optimize::Optimizer;
use crate::plan::{Aggregate, Analysis, Column, Expr, Grouping, Hop, Operator, PartMut, Source};
use crate::syntax::tree::Subquery;

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    PartMut::Operators(statement).rewrite(&mut |part| match part {
        PartMut::Operators(operators) => (1..operators.len()).for_each(|end| in_aggregation(&mut operators[..=end])),
        PartMut::Expr(expr) => {
            if let Some(sum) = counted_subquery(expr).and_then(|operators| sum_of_degrees(optimizer, operators)) {
                *expr = sum;
            }
        }
        PartMut::Reads(_) | PartMut::Fills(_) => {}
    });
}

fn countable(operator: &Operator) -> Option<&Hop> {
    match operator {
        Operator::Expand(Source::Hop(hop)) if hop.length.is_none() && hop.unlike.is_empty() && !hop.to.is_bound => {
            Some(hop)
        }
        _ => None,
    }
}

fn sum(column: Column, hop: &Hop) -> Aggregate {
    Aggregate {
        column,
        aggregation: Aggregation::Sum,
        is_distinct: false,
        arguments: vec![Expr::Column(hop.edge)],
    }
}

fn in_aggregation(operators: &mut [Operator]) {
    let [.., expand, Operator::Aggregate(grouping)] = operators else {
        return;
    };
    let Some(hop) = countable(expand) else {
        return;
    };
    let found = [hop.edge, hop.to.column];
    let is_found = |argument: &Expr| argument.as_column().is_some_and(|column| found.contains(&column));
    let counts_rows = |aggregate: &Aggregate| {
        aggregate.aggregation == Aggregation::Count
            && !aggregate.is_distinct
            && aggregate.arguments.iter().all(is_found)
    };
    let ignores_hop = |(_, key): &(Column, Expr)| !key.is_volatile() && key.needs().is_disjoint(&found.into());
    if grouping.aggregates.iter().all(counts_rows) && grouping.keys.iter().all(ignores_hop) {
        grouping
            .aggregates
            .iter_mut()
            .for_each(|aggregate| *aggregate = sum(aggregate.column, hop));
        *expand = Operator::Expand(Source::Degree(hop.clone()));
    }
}

/// Returns the operators of `COUNT { }` or of `size([pattern | value])`.
fn counted_subquery(expr: &mut Expr) -> Option<&mut Vec<Operator>> {
    match expr {
        Expr::Subquery(Subquery::Count, operators, _) => Some(operators),
        Expr::Function(function, arguments) if function.name == "size" => match arguments.as_mut_slice() {
            [Expr::Subquery(Subquery::Collect, operators, _)] => Some(operators),
            _ => None,
        },
        _ => None,
    }
}

fn sum_of_degrees(optimizer: &mut Optimizer, operators: &mut Vec<Operator>) -> Option<Expr> {
    let matters = |operator: &Operator| match operator {
        Operator::Project(values) => values.iter().any(|(_, value)| optimizer.value_can_fail(value)),
        _ => true,
    };
    let position = operators.iter().rposition(matters)?;
    let hop = countable(&operators[position])?.clone();
    let head = Function::named("head")?;
    let total = optimizer.column();
    let grouping = Grouping {
        keys: Vec::new(),
        aggregates: vec![sum(total, &hop)],
        is_partial: false,
        weights: Vec::new(),
    };
    operators.splice(
        position..,
        [Operator::Expand(Source::Degree(hop)), Operator::Aggregate(grouping)],
    );
    Some(Expr::Function(
        head,
        vec![Expr::Subquery(Subquery::Collect, mem::take(operators), total)],
    ))
}
