//! Folds the rows wherever several of them are expected to agree in all nodes and edges that are still needed.

use std::collections::BTreeMap;

use super::{Chain, needs_of};
use crate::datum::Datum;
use crate::optimize::Optimizer;
use crate::optimize::cost::Estimate;
use crate::plan::{Analysis, Column, Columns, Expr, Fold, Hop, Operator, Source};
use crate::syntax::tree::Direction;

/// Folding a row takes a fraction of the time of a hop, so it pays from so many rows for each key.
const ROWS_PER_KEY: f64 = 2.0;
/// Fewer rows are not worth an operator.
const MIN_ROWS: f64 = 100.0;

/// What is expected of a column that the operators have filled.
#[derive(Clone, Copy)]
struct Values {
    distinct: f64,
    /// The position of the operator that has filled it.
    filled_at: usize,
    /// The rows after that operator.
    rows: f64,
}

/// Returns whether it has added any fold. Their weights are left to the caller.
pub fn add(optimizer: &mut Optimizer, operators: &mut Vec<Operator>, chain: &mut Chain) -> bool {
    let places = places(optimizer, operators, *chain);
    for (position, keys) in places.iter().rev() {
        let fold = Fold {
            keys: keys.iter().copied().collect(),
            weights: Vec::new(),
            column: optimizer.column(),
        };
        let loops = hop_of_loops(&operators[..*position], &operators[*position..=chain.consumer]).map(only_if_loop);
        let added = Vec::from_iter(loops.into_iter().chain([Operator::Fold(Box::new(fold))]));
        chain.consumer += added.len();
        operators.splice(*position..*position, added);
    }
    !places.is_empty()
}

/// Returns the positions before which a fold pays, each with its keys.
fn places(optimizer: &Optimizer, operators: &[Operator], chain: Chain) -> Vec<(usize, Columns)> {
    let model = &optimizer.cost_model;
    let mut places = Vec::new();
    let mut estimate = Estimate::default();
    let mut filled = BTreeMap::<Column, Values>::new();
    let mut degrees = Columns::new();
    for (position, operator) in operators[..=chain.consumer].iter().enumerate() {
        let later = &operators[position..=chain.consumer];
        if position >= chain.first && estimate.rows >= MIN_ROWS && later.iter().any(is_costly) {
            let keys = Columns::from_iter(needs_of(later).into_iter().filter(|key| filled.contains_key(key)));
            let rare = hop_of_loops(&operators[..position], later).map(|hop| hop.edge);
            let values = Vec::from_iter(keys.iter().filter(|key| Some(**key) != rare).map(|key| filled[key]));
            // Other values may be equal without being the same, as 1 and 1.0 are.
            let are_entities = keys.is_subset(&optimizer.entities) && keys.is_disjoint(&degrees);
            if let Some(groups) =
                groups(&values).filter(|groups| are_entities && groups * ROWS_PER_KEY <= estimate.rows)
            {
                estimate.rows = groups;
                places.push((position, keys));
            }
        }
        let input_rows = estimate.rows;
        estimate = model.after(operator, estimate);
        for column in operator.fills() {
            let values = Values {
                distinct: estimate.rows.min(model.distinct_nodes(&estimate, column)),
                filled_at: position,
                rows: estimate.rows,
            };
            filled.insert(column, values);
        }
        match operator {
            Operator::Expand(Source::Degree(hop)) => drop(degrees.insert(hop.edge)),
            Operator::Filter(condition) => {
                if let [column] = Vec::from_iter(condition.needs())[..]
                    && let Some(values) = filled.get_mut(&column)
                {
                    values.distinct *= estimate.rows / input_rows.max(f64::MIN_POSITIVE);
                }
            }
            _ => {}
        }
    }
    places
}

/// Returns the expected number of different keys. Returns none without a key, because an empty input must stay empty.
fn groups(keys: &[Values]) -> Option<f64> {
    let last = keys.iter().max_by_key(|key| key.filled_at)?;
    Some(last.rows.min(keys.iter().map(|key| key.distinct.max(1.0)).product()))
}

/// Returns whether an operator takes clearly longer for a row than a fold does. A factor remembers its nodes itself.
fn is_costly(operator: &Operator) -> bool {
    match operator {
        Operator::Expand(source) => !matches!(source, Source::Factor(_)),
        _ => operator.has_expr(|expr| matches!(expr, Expr::Property(..) | Expr::Subquery(..))),
    }
}

/// Returns the last hop if later operators need its edge only in case it is a loop.
///
/// That is so if the edge must only differ from that of a hop which leaves its far end in the same direction.
fn hop_of_loops<'o>(earlier: &'o [Operator], later: &[Operator]) -> Option<&'o Hop> {
    let Operator::Expand(Source::Hop(hop)) = earlier.last()? else {
        return None;
    };
    let mut users = later.iter().filter(|operator| operator.needs().contains(&hop.edge));
    let (next, unlike) = match users.next()? {
        Operator::Expand(Source::Hop(next)) => (next, &next.unlike),
        Operator::Expand(Source::Factor(factor)) => (factor.hop(), &factor.unlike),
        _ => return None,
    };
    let is_single = |hop: &Hop| hop.length.is_none() && hop.each.is_none();
    let continues = next.from == hop.to.column && next.direction == hop.direction && hop.direction != Direction::Both;
    (users.next().is_none() && unlike.contains(&hop.edge) && is_single(hop) && is_single(next) && continues)
        .then_some(hop)
}

/// Returns the projection that replaces the edge of a hop by null unless it is a loop.
fn only_if_loop(hop: &Hop) -> Operator {
    let is_loop = Expr::equal(Expr::Column(hop.from), Expr::Column(hop.to.column));
    let edge = Expr::Case {
        subject: None,
        branches: vec![(is_loop, Expr::Column(hop.edge))],
        otherwise: Box::new(Expr::Constant(Datum::Null)),
    };
    Operator::Project(vec![(hop.edge, edge)])
}
