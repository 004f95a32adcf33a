//! Lets one row with a weight stand for many, if a pattern feeds only counts, sums, averages, extremes or distinct values.
//!
//! A hop whose edge and far end are not needed later becomes a factor of the weight. Rows that agree in all nodes and edges that
//! are still needed are folded into one. The work of a pattern then grows with its edges, and not with its matches.

mod factors;
mod folds;

pub(super) use self::factors::is_needed;
use crate::function::Aggregation;
use crate::optimize::cost::Estimate;
use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Aggregate, Analysis, Column, Columns, Operator, Source};

/// A longer list of operators is left as it is, which bounds the time of planning.
const MAX_OPERATORS: usize = 64;

/// The operators between two positions treat each row by itself. The last position is that of the operator that takes their rows.
#[derive(Clone, Copy)]
struct Chain {
    first: usize,
    consumer: usize,
}

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    if !optimizer.has_stable_graph {
        return;
    }
    for_each_list(statement, |operators| {
        if operators.len() > MAX_OPERATORS {
            return;
        }
        for consumer in (1..operators.len()).rev() {
            let Some(chain) = chain_before(operators, consumer) else {
                continue;
            };
            if rewrite_alternatives(optimizer, operators, chain) {
                return;
            }
            rewrite_chain(optimizer, operators, chain);
        }
    });
}

fn accepts_weights(aggregate: &Aggregate) -> bool {
    match aggregate.aggregation {
        Aggregation::Count | Aggregation::Sum | Aggregation::Average | Aggregation::Min | Aggregation::Max => true,
        Aggregation::Collect | Aggregation::SampleDeviation | Aggregation::PopulationDeviation => aggregate.is_distinct,
        Aggregation::ContinuousPercentile | Aggregation::DiscretePercentile | Aggregation::Projection => false,
    }
}

fn chain_before(operators: &[Operator], consumer: usize) -> Option<Chain> {
    let takes_all_rows = match operators.get(consumer)? {
        Operator::Aggregate(grouping) => grouping.weights.is_empty() && grouping.aggregates.iter().all(accepts_weights),
        // A fold gives its first row late, which would undo a LIMIT.
        Operator::Distinct(_) => {
            let mut before_sort = operators[consumer..]
                .iter()
                .take_while(|operator| !matches!(operator, Operator::Aggregate(_) | Operator::Sort { rank: None, .. }));
            !before_sort.any(|operator| matches!(operator, Operator::Limit(_)))
        }
        _ => false,
    };
    if !takes_all_rows || operators[consumer].is_volatile() {
        return None;
    }
    let treats_rows_alone = |operator: &&Operator| match operator {
        Operator::Expand(Source::Factor(_)) => false,
        Operator::Filter(_) | Operator::Project(_) | Operator::Expand(_) => {
            !operator.is_call() && !operator.is_volatile()
        }
        _ => false,
    };
    let first = consumer - operators[..consumer].iter().rev().take_while(treats_rows_alone).count();
    let follows_edges = |operator: &Operator| {
        let is_hop = |operator: &Operator| matches!(operator, Operator::Expand(Source::Hop(_)));
        is_hop(operator) || matches!(operator, Operator::Expand(_)) && operator.has_operator(is_hop)
    };
    let chain = Chain { first, consumer };
    operators[first..consumer].iter().any(follows_edges).then_some(chain)
}

/// If the chain has a choice of plans for its only row, each alternative gets the rest of the chain. Returns whether it did that.
fn rewrite_alternatives(optimizer: &mut Optimizer, operators: &mut Vec<Operator>, chain: Chain) -> bool {
    let is_projection = |operator: &&Operator| matches!(operator, Operator::Project(_));
    let position = operators.iter().take_while(is_projection).count();
    let (Some(Operator::Expand(Source::Choice(alternatives))), 0) = (operators.get(position), chain.first) else {
        return false;
    };
    let rest = position + 1..chain.consumer + 1;
    // The copies of a nested choice would multiply with each level.
    let is_choice = |operator: &Operator| matches!(operator, Operator::Expand(Source::Choice(_)));
    let has_choice = |operator: &Operator| is_choice(operator) || operator.has_operator(is_choice);
    if operators[rest.clone()].iter().any(has_choice) {
        return false;
    }
    let mut alternatives = alternatives.clone();
    let mut has_changed = false;
    for alternative in &mut alternatives {
        alternative.operators.extend_from_slice(&operators[rest.clone()]);
        let chain = Chain {
            first: alternative.measure.map_or(0, |measure| measure.operators),
            consumer: alternative.operators.len() - 1,
        };
        has_changed |= rewrite_chain(optimizer, &mut alternative.operators, chain);
    }
    if has_changed {
        operators.splice(position..rest.end, [Operator::Expand(Source::Choice(alternatives))]);
    }
    has_changed
}

/// Returns whether it has changed anything.
fn rewrite_chain(optimizer: &mut Optimizer, operators: &mut Vec<Operator>, mut chain: Chain) -> bool {
    optimizer.uses_statistics = true;
    let written_consumer = operators[chain.consumer].clone();
    count_rows_instead_of_entities(optimizer, operators, chain);
    let has_factors = factors::add(optimizer, operators, &mut chain);
    // A needless factor costs little, so it is also added right after a start, and in a graph without labels.
    let has_samples = !optimizer.planning.statistics.samples.is_empty();
    let has_folds = has_samples && folds::add(optimizer, operators, &mut chain);
    if !has_factors && !has_folds {
        operators[chain.consumer] = written_consumer;
        return false;
    }
    let mut weights = Vec::new();
    for operator in &mut operators[chain.first..=chain.consumer] {
        match operator {
            Operator::Expand(Source::Factor(factor)) => weights.push(factor.column),
            Operator::Fold(fold) => fold.weights = std::mem::replace(&mut weights, vec![fold.column]),
            Operator::Aggregate(grouping) => grouping.weights = std::mem::take(&mut weights),
            _ => {}
        }
    }
    true
}

/// `count(x)` is `count(*)` if a hop or a scan has found `x`. Nothing may need `x` then.
fn count_rows_instead_of_entities(optimizer: &Optimizer, operators: &mut [Operator], chain: Chain) {
    let finds_entities = |operator: &&Operator| {
        matches!(
            operator,
            Operator::Expand(Source::Hop(_) | Source::Scan(..) | Source::Lookup(_))
        )
    };
    let sources = operators[..chain.consumer].iter().filter(finds_entities);
    let found = Columns::from_iter(sources.flat_map(Operator::fills));
    for aggregate in aggregates_of(&mut operators[chain.consumer]) {
        if counted_column(aggregate)
            .is_some_and(|column| found.contains(&column) && optimizer.entities.contains(&column))
        {
            aggregate.arguments.clear();
        }
    }
}

fn aggregates_of(consumer: &mut Operator) -> &mut [Aggregate] {
    match consumer {
        Operator::Aggregate(grouping) => &mut grouping.aggregates,
        _ => &mut [],
    }
}

/// Returns the column of `x` if this is `count(x)`.
fn counted_column(aggregate: &Aggregate) -> Option<Column> {
    let counts = aggregate.aggregation == Aggregation::Count && !aggregate.is_distinct;
    aggregate.arguments.first().filter(|_| counts)?.as_column()
}

/// Returns the columns that these operators need from their input.
fn needs_of(operators: &[Operator]) -> Columns {
    operators.iter().rev().fold(Columns::new(), |later, operator| {
        &(&later - &operator.fills()) | &operator.needs()
    })
}

/// Returns the estimated rows of the input of each operator.
fn input_rows(optimizer: &Optimizer, operators: &[Operator]) -> Vec<f64> {
    let mut estimate = Estimate::default();
    let mut rows = Vec::new();
    for operator in operators {
        rows.push(estimate.rows);
        estimate = optimizer.cost_model.after(operator, estimate);
    }
    rows
}
