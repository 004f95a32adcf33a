//! Tells where the result of a statement does not depend on how often a row occurs.

use crate::function::Aggregation;
use crate::plan::{Aggregate, Analysis, Operator};

/// Returns whether duplicates in the input of an operator make no difference, given the same fact about its output.
pub fn input_is_set(operator: &Operator, output_is_set: bool) -> bool {
    let ignores_duplicates = |aggregate: &Aggregate| {
        aggregate.is_distinct || matches!(aggregate.aggregation, Aggregation::Min | Aggregation::Max)
    };
    let is_set = match operator {
        Operator::Distinct(_) => true,
        Operator::Aggregate(grouping) => grouping.aggregates.iter().all(ignores_duplicates),
        Operator::Filter(_) | Operator::Project(_) | Operator::Expand(_) | Operator::Sort { .. } => output_is_set,
        Operator::Fold(_) | Operator::Skip(_) | Operator::Limit(_) | Operator::Update { .. } => false,
    };
    is_set && !operator.is_call() && !operator.is_volatile()
}
