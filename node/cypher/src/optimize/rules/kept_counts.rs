//! Asks the partitions for a count that they keep: that of all nodes, of a label, of some types, or of some types at a label.

use std::collections::BTreeSet;
use std::mem;

use kotoba_graph::count::Counted;

use crate::function::Aggregation;
use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Aggregate, Column, Count, Expr, Operator, Source};
use crate::syntax::tree::Direction;

pub(super) fn rewrite(_: &mut Optimizer, statement: &mut Vec<Operator>) {
    for_each_list(statement, |operators| {
        if let Some(position) = operators
            .iter()
            .position(|operator| matches!(operator, Operator::Aggregate(_)))
        {
            let rest = operators.split_off(position + 1);
            use_kept_counts(operators);
            operators.extend(rest);
        }
    });
}

/// Replaces operators that do nothing but count.
fn use_kept_counts(operators: &mut Vec<Operator>) {
    let [sources @ .., Operator::Aggregate(grouping)] = operators.as_slice() else {
        return;
    };
    let mut label_of_halves = None;
    // Each row has another entity in `own`, and some node in the `others`.
    let (counted, names, own, others): (_, BTreeSet<String>, _, Vec<Column>) = match sources {
        [Operator::Expand(Source::Scan(node, None))] => (Counted::Nodes, BTreeSet::new(), *node, Vec::new()),
        [Operator::Expand(Source::Scan(node, Some(label)))] => {
            (Counted::Labels, BTreeSet::from([label.clone()]), *node, Vec::new())
        }
        [
            Operator::Expand(Source::Scan(node, label)),
            Operator::Expand(Source::Hop(hop)),
        ] if hop.from == *node
            && !hop.to.is_bound
            && hop.length.is_none()
            && hop.each.is_none()
            && hop.unlike.is_empty()
            && (label.is_none() || !hop.types.is_empty())
            && hop.direction != Direction::Both =>
        {
            let types = hop.types.iter().cloned().collect();
            label_of_halves = label.clone().map(|label| (label, hop.direction == Direction::Out));
            (Counted::EdgeTypes, types, hop.edge, vec![*node, hop.to.column])
        }
        _ => return,
    };
    let counts_rows = |aggregate: &Aggregate| {
        aggregate.aggregation == Aggregation::Count
            && match aggregate.arguments.as_slice() {
                [] => true,
                [Expr::Column(column)] => *column == own || (others.contains(column) && !aggregate.is_distinct),
                _ => false,
            }
    };
    if grouping.keys.is_empty() && grouping.aggregates.iter().all(counts_rows) {
        let count = Count {
            counted,
            names,
            label: label_of_halves,
            columns: grouping.aggregates.iter().map(|aggregate| aggregate.column).collect(),
            otherwise: mem::take(operators),
        };
        operators.push(Operator::Expand(Source::Count(count)));
    }
}
