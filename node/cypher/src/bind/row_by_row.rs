//! Makes consecutive writing clauses run row by row, so that a later row of a batch overwrites an earlier one.
//!
//! A clause normally finishes all rows before the next clause begins. Neo4j does that only if one of the clauses reads what
//! the other writes, and programs that apply batches of events depend on it. Running row by row is slower, so it is done only
//! if two clauses write the same property or label. Otherwise both orders give the same graph.

use std::mem;

use super::footprint::Footprint;
use super::{Binder, update};
use crate::plan::{Operator, Source, Update};

/// This bounds the work of comparing each clause with all clauses before it.
const MAX_OPERATORS: usize = 256;

/// Consecutive operators of which none reads what another one writes. The first is a writing clause.
#[derive(Default)]
struct Run {
    operators: Vec<Operator>,
    footprint: Footprint,
    /// The number of operators up to the last one that overwrites an earlier one.
    row_by_row: usize,
}

impl Binder<'_> {
    pub(super) fn with_writes_row_by_row(&self, operators: Vec<Operator>) -> Vec<Operator> {
        if operators.iter().filter(|operator| writes(operator)).count() < 2 {
            return operators;
        }
        let mut finished = Vec::new();
        let mut run = Run::default();
        for operator in operators {
            if !can_run_for_one_row(&operator) || run.operators.is_empty() && !writes(&operator) {
                run.finish(&mut finished);
                finished.push(operator);
                continue;
            }
            let footprint = Footprint::of(&operator, &self.column_kinds);
            if run.footprint.depends_on(&footprint) || run.operators.len() == MAX_OPERATORS {
                run.finish(&mut finished);
            }
            if run.operators.is_empty() && !writes(&operator) {
                finished.push(operator);
            } else {
                run.add(operator, footprint);
            }
        }
        run.finish(&mut finished);
        finished
    }
}

impl Run {
    fn add(&mut self, operator: Operator, footprint: Footprint) {
        self.operators.push(operator);
        if footprint.overwrites(&self.footprint) {
            self.row_by_row = self.operators.len();
        }
        self.footprint.add(footprint);
    }

    fn finish(&mut self, finished: &mut Vec<Operator>) {
        let mut run = mem::take(self);
        let rest = run.operators.split_off(run.row_by_row);
        if !run.operators.is_empty() {
            finished.push(update::subquery(run.operators, true, true));
        }
        finished.extend(rest);
    }
}

fn writes(operator: &Operator) -> bool {
    matches!(operator, Operator::Update { .. })
}

/// A `MATCH` is left out, because it would lose its hash joins.
fn can_run_for_one_row(operator: &Operator) -> bool {
    match operator {
        Operator::Filter(_) | Operator::Project(_) => true,
        Operator::Expand(source) => matches!(source, Source::Unwind(..)),
        Operator::Update { update, .. } => !matches!(update, Update::Batches(_)),
        Operator::Aggregate(_)
        | Operator::Distinct(_)
        | Operator::Sort { .. }
        | Operator::Skip(_)
        | Operator::Limit(_) => false,
    }
}
