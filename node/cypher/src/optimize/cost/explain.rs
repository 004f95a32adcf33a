//! Estimates the rows of each operator of a physical plan, for EXPLAIN, for PROFILE, and for the rules that rewrite such plans.

use std::collections::BTreeMap;

use super::selectivity::length_of;
use super::{CostModel, Edges, Estimate, HopShape};
use crate::datum::Datum;
use crate::plan::{Expr, Hop, Operator, Source, Update, identity};

/// Returns the estimates by the identities of the operators.
pub fn estimate_rows(model: &CostModel, operators: &[Operator]) -> BTreeMap<usize, u64> {
    let mut walk = Walk {
        model,
        rows: BTreeMap::new(),
    };
    walk.follow(operators, Estimate::default());
    walk.rows
}

impl CostModel<'_> {
    /// Returns what is known after an operator of a physical plan.
    pub fn after<'a>(&self, operator: &'a Operator, estimate: Estimate<'a>) -> Estimate<'a> {
        let mut walk = Walk {
            model: self,
            rows: BTreeMap::new(),
        };
        let callers = estimate.rows.min(1.0);
        walk.follow_for(callers, std::slice::from_ref(operator), estimate)
    }
}

struct Walk<'m, 'p> {
    model: &'m CostModel<'p>,
    rows: BTreeMap<usize, u64>,
}

impl Walk<'_, '_> {
    fn follow<'a>(&mut self, operators: &'a [Operator], estimate: Estimate<'a>) -> Estimate<'a> {
        self.follow_for(estimate.rows, operators, estimate)
    }

    fn follow_for<'a>(&mut self, callers: f64, operators: &'a [Operator], mut estimate: Estimate<'a>) -> Estimate<'a> {
        for operator in operators {
            let rows = estimate.rows;
            match operator {
                Operator::Filter(condition) => self.model.filter(&mut estimate, condition),
                Operator::Expand(source) => estimate = self.expand(source, estimate),
                Operator::Aggregate(grouping) if grouping.keys.is_empty() => estimate.rows = callers,
                Operator::Aggregate(_) => estimate.rows = (rows * callers).sqrt().min(rows),
                Operator::Fold(fold) => {
                    let distinct = fold.keys.iter().map(|key| self.model.distinct_nodes(&estimate, *key));
                    let groups: f64 = distinct.filter(|nodes| nodes.is_finite()).product();
                    estimate.rows = rows.min(callers * groups);
                }
                Operator::Sort { bounds, .. } if !bounds.is_empty() => {
                    estimate.rows = rows.min(callers * bounds.iter().map(count_of).sum::<f64>());
                }
                Operator::Limit(count) => estimate.rows = rows.min(callers * count_of(count)),
                Operator::Update {
                    update: Update::Merge { search: inner, .. } | Update::Subquery { operators: inner, .. },
                    ..
                } => drop(self.follow(inner, estimate.clone())),
                Operator::Update {
                    update: Update::RowByRow(steps),
                    ..
                } => {
                    for step in steps {
                        estimate = self.follow(step, estimate);
                    }
                }
                Operator::Project(_)
                | Operator::Distinct(_)
                | Operator::Sort { .. }
                | Operator::Skip(_)
                | Operator::Update { .. } => {}
            }
            self.rows.insert(identity(operator), estimate.rows.round() as u64);
        }
        estimate
    }

    fn expand<'a>(&mut self, source: &'a Source, mut estimate: Estimate<'a>) -> Estimate<'a> {
        match source {
            Source::Unwind(_, list) => estimate.rows *= length_of(list),
            Source::Hop(hop) => self.model.hop(&mut estimate, shape_of(hop)),
            Source::DistinctEnds(hop) => {
                let most = estimate.rows * self.model.nodes(self.model.label(hop.to.column));
                self.model.hop(&mut estimate, shape_of(hop));
                estimate.rows = estimate.rows.min(most);
            }
            Source::Factor(factor) => {
                let counted = self.follow(&factor.operators, estimate.clone()).rows;
                if !factor.is_optional {
                    estimate.rows = estimate.rows.min(counted);
                }
            }
            Source::Gather(gather) => estimate = self.follow(&gather.operators, estimate),
            // The filter after the join accounts for its keys.
            Source::Join(join) => estimate.rows *= self.follow(&join.build, Estimate::default()).rows,
            Source::Apply { branches, is_optional } => {
                let ends = Vec::from_iter(branches.iter().map(|branch| self.follow(branch, estimate.clone())));
                let least = if *is_optional { estimate.rows } else { 0.0 };
                let rows = ends.iter().map(|end| end.rows).sum::<f64>().max(least);
                estimate = ends.into_iter().next().unwrap_or(estimate);
                estimate.rows = rows;
            }
            Source::Choice(alternatives) => {
                let ends = alternatives
                    .iter()
                    .map(|alternative| self.follow(&alternative.operators, estimate.clone()));
                estimate = Vec::from_iter(ends).swap_remove(0);
            }
            _ => self.model.find(&mut estimate, source),
        }
        estimate
    }
}

fn shape_of(hop: &Hop) -> HopShape<'_> {
    HopShape {
        from: hop.from,
        to: hop.to.column,
        edge: hop.edge,
        is_into: hop.to.is_bound,
        edges: Edges {
            direction: hop.direction,
            types: &hop.types,
        },
        length: hop.length,
    }
}

/// Returns the value of SKIP or LIMIT, or a usual one.
fn count_of(count: &Expr) -> f64 {
    match count {
        Expr::Constant(Datum::Integer(count)) => *count as f64,
        Expr::Arithmetic(first, _) => count_of(first),
        _ => 100.0,
    }
}
