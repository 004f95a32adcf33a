//! Cuts a plan that begins with a scan, so that its first part can run once for each partition.
//!
//! The cut comes after the first aggregation, DISTINCT or top-k, which is then repeated over the partial results. If there is no
//! such operator, the cut comes after the filters of the scan.

use crate::datum::{Arithmetic, Datum};
use crate::function::Aggregation;
use crate::optimize::Optimizer;
use crate::plan::{Aggregate, Analysis, Column, Columns, Expr, Gather, Grouping, Operator, Part, Source};

/// A scan of fewer cached nodes takes less time than it takes to start threads for it, or to ask other members.
const NODES_WORTH_THREADS: u64 = 20_000;

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    let Some(Operator::Expand(Source::Scan(column, label))) = statement.first().cloned() else {
        return;
    };
    if statement
        .iter()
        .any(|operator| matches!(operator, Operator::Update { .. }))
    {
        return;
    }
    let Some((mut fragment, rest)) = cut_at_reduction(optimizer, statement).or_else(|| cut_after_filters(statement))
    else {
        return;
    };
    let used = Columns::from_iter(rest.needs().into_iter().chain(optimizer.outputs.iter().copied()));
    let outputs = Vec::from_iter(fragment.fills().intersection(&used).copied());
    if outputs.is_empty() || fragment.is_volatile() || !is_worthwhile(optimizer, label.as_deref()) {
        return;
    }
    // The threads of one member would each repeat the work that these operators save.
    if optimizer.planning.placement.elsewhere == 0 && fragment.iter().any(shares_work_between_rows) {
        return;
    }
    fragment[0] = Operator::Expand(Source::PartitionScan(column, label));
    let gather = Gather {
        operators: fragment,
        outputs,
        placement: optimizer.planning.placement,
    };
    *statement = vec![Operator::Expand(Source::Gather(Box::new(gather)))];
    statement.extend(rest);
}

fn shares_work_between_rows(operator: &Operator) -> bool {
    match operator {
        Operator::Fold(_) => true,
        Operator::Expand(Source::Factor(factor)) => !factor.is_new_node,
        _ => false,
    }
}

fn is_worthwhile(optimizer: &mut Optimizer, label: Option<&str>) -> bool {
    optimizer.uses_placement = true;
    let placement = optimizer.planning.placement;
    if placement.elsewhere > 0 && !placement.caches_remote {
        return true;
    }
    if placement.elsewhere == 0 && (placement.threads < 2 || placement.here == 0) {
        return false;
    }
    optimizer.uses_statistics = true;
    let counts = &optimizer.planning.statistics.labels;
    label.map_or_else(|| counts.total(), |label| counts.of(label)) >= NODES_WORTH_THREADS
}

/// The operators of the fragment, and those that take its rows.
type Cut = (Vec<Operator>, Vec<Operator>);

fn cut_at_reduction(optimizer: &mut Optimizer, statement: &[Operator]) -> Option<Cut> {
    let position = 1 + statement[1..]
        .iter()
        .position(|operator| !treats_rows_alone(operator))?;
    let mut fragment = statement[..position].to_vec();
    let mut rest = Vec::new();
    match &statement[position] {
        Operator::Aggregate(grouping) if grouping.aggregates.iter().all(can_be_combined) => {
            let (partial, combining) = split(optimizer, grouping);
            fragment.push(Operator::Aggregate(partial));
            rest = combining;
        }
        distinct @ Operator::Distinct(_) => {
            fragment.push(distinct.clone());
            rest.push(distinct.clone());
        }
        Operator::Sort { keys, bounds, .. } if !bounds.is_empty() => {
            // The keys travel with the rows, so that the second sort reads no records.
            let mut values = Vec::new();
            let mut column_of = |key: &Expr| {
                key.as_column().unwrap_or_else(|| {
                    let column = optimizer.column();
                    values.push((column, key.clone()));
                    column
                })
            };
            let keys = keys
                .iter()
                .map(|(key, descends)| (Expr::Column(column_of(key)), *descends));
            let top = Operator::Sort {
                keys: keys.collect(),
                bounds: bounds.clone(),
                rank: None,
            };
            fragment.extend((!values.is_empty()).then_some(Operator::Project(values)));
            fragment.push(top.clone());
            rest.push(top);
        }
        _ => return None,
    }
    rest.extend_from_slice(&statement[position + 1..]);
    Some((fragment, rest))
}

/// A fragment reads its whole partition. This cut is therefore not made if a LIMIT might end the scan early.
fn cut_after_filters(statement: &[Operator]) -> Option<Cut> {
    let is_taken = |operator: &&Operator| matches!(operator, Operator::Filter(_) | Operator::Project(_));
    let (fragment, rest) = statement.split_at(1 + statement[1..].iter().take_while(is_taken).count());
    let mut before_all_rows_are_needed = rest
        .iter()
        .take_while(|operator| !matches!(operator, Operator::Aggregate(_) | Operator::Sort { .. }));
    let may_end_early = before_all_rows_are_needed.any(|operator| matches!(operator, Operator::Limit(_)));
    let has_filter = fragment.iter().any(|operator| matches!(operator, Operator::Filter(_)));
    (has_filter && !may_end_early).then(|| (fragment.to_vec(), rest.to_vec()))
}

/// Returns whether the operator can run for each partition. Each partition would build the whole hash table of a join.
fn treats_rows_alone(operator: &Operator) -> bool {
    let is_join = |operator: &Operator| matches!(operator, Operator::Expand(Source::Join(_)));
    let mut has_join = is_join(operator);
    operator.walk(&mut |part| has_join |= matches!(part, Part::Operators(inner) if inner.iter().any(is_join)));
    !has_join
        && matches!(
            operator,
            Operator::Filter(_) | Operator::Project(_) | Operator::Expand(_) | Operator::Fold(_)
        )
}

fn can_be_combined(aggregate: &Aggregate) -> bool {
    match aggregate.aggregation {
        Aggregation::Min | Aggregation::Max => true,
        Aggregation::Count | Aggregation::Sum | Aggregation::Average => !aggregate.is_distinct,
        _ => false,
    }
}

/// Returns the partial grouping, and the operators that combine its rows. Both fill the columns of the original.
fn split(optimizer: &mut Optimizer, grouping: &Grouping) -> (Grouping, Vec<Operator>) {
    let mut partial = Grouping {
        is_partial: true,
        ..grouping.clone()
    };
    let keys = grouping.keys.iter().map(|(column, _)| (*column, Expr::Column(*column)));
    let mut combining = Grouping {
        keys: keys.collect(),
        aggregates: Vec::new(),
        is_partial: false,
        weights: Vec::new(),
    };
    let mut averages = Vec::new();
    for (position, aggregate) in grouping.aggregates.iter().enumerate() {
        let mut combine = |column, aggregation| {
            combining.aggregates.push(Aggregate {
                column,
                aggregation,
                is_distinct: false,
                arguments: vec![Expr::Column(column)],
            });
        };
        match aggregate.aggregation {
            Aggregation::Count => combine(aggregate.column, Aggregation::Sum),
            Aggregation::Average => {
                let (sum, count) = (optimizer.column(), optimizer.column());
                partial.aggregates[position].column = sum;
                partial.aggregates.push(Aggregate {
                    column: count,
                    aggregation: Aggregation::Count,
                    ..aggregate.clone()
                });
                combine(sum, Aggregation::Sum);
                combine(count, Aggregation::Sum);
                averages.push((aggregate.column, average(sum, count)));
            }
            aggregation => combine(aggregate.column, aggregation),
        }
    }
    let mut operators = vec![Operator::Aggregate(combining)];
    operators.extend((!averages.is_empty()).then_some(Operator::Project(averages)));
    (partial, operators)
}

fn average(sum: Column, count: Column) -> Expr {
    let quotient = Expr::Arithmetic(
        Box::new(Expr::Column(sum)),
        vec![(Arithmetic::Divide, Expr::Column(count))],
    );
    Expr::Case {
        subject: Some(Box::new(Expr::Column(count))),
        branches: vec![(Expr::Constant(Datum::Integer(0)), Expr::Constant(Datum::Null))],
        otherwise: Box::new(quotient),
    }
}
