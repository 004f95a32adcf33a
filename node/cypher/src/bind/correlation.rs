//! The rule of Cypher 5 for aggregations in `EXISTS { }`, `COUNT { }` and `COLLECT { }`.
//!
//! The outer variables that such a subquery uses anywhere are grouping keys of each of its WITH clauses. A WITH that aggregates
//! therefore gives no row for an empty input. The rule applies neither to RETURN, nor inside `CALL { }`, nor in Cypher 25.

use super::Binder;
use crate::datum::Datum;
use crate::language::Language;
use crate::plan::{Column, Expr, Grouping, Operator, Source};

impl Binder<'_> {
    /// Notes the operators of a WITH in a subquery expression. Only its end tells whether that subquery uses outer variables.
    pub(super) fn note_keyless_aggregation(&mut self, operators: &[Operator]) {
        if self.language == Language::Cypher5
            && self.inlined_bodies == 0
            && let Some(Operator::Aggregate(grouping)) = operators.first()
        {
            self.keyless_aggregations.extend(first_result_without_keys(grouping));
        }
    }

    /// Gives the noted aggregations a key. The outer variables do not change within a subquery, so a constant stands for them.
    ///
    /// `noted` is in ascending order.
    pub(super) fn group_by_outer_variables(&mut self, operators: &mut [Operator], noted: &[Column]) {
        for operator in operators {
            if let Operator::Aggregate(grouping) = operator {
                if first_result_without_keys(grouping).is_some_and(|column| noted.binary_search(&column).is_ok()) {
                    grouping.keys.push((self.column(), Expr::Constant(Datum::Null)));
                }
            } else if let Operator::Expand(Source::Apply { branches, .. }) = operator {
                for branch in branches {
                    self.group_by_outer_variables(branch, noted);
                }
            }
        }
    }
}

fn first_result_without_keys(grouping: &Grouping) -> Option<Column> {
    let first = grouping.aggregates.first()?;
    grouping.keys.is_empty().then_some(first.column)
}
