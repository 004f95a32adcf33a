//! `EXISTS`, `COUNT` and `COLLECT`. A subquery runs once for all rows if its operators allow that.

use super::{Evaluator, Input, Values};
use crate::datum::Datum;
use crate::error::Result;
use crate::plan::{Column, Expr, Operator, Source};
use crate::run::batch::{Batch, Position};
use crate::run::context::{Context, lock};
use crate::run::expand::runs_for_many_rows;
use crate::run::join::join;
use crate::run::pipeline::Pipeline;
use crate::run::slot_tables;
use crate::syntax::tree::Subquery;

impl Evaluator<'_> {
    pub(super) async fn subquery(
        &mut self,
        kind: Subquery,
        operators: &[Operator],
        column: Column,
        rows: &[Position],
    ) -> Result<Values> {
        if let (Subquery::Exists, Input::Batch(batch)) = (kind, &self.input)
            && let Some(truths) = Box::pin(has_any_edge(self.context, operators, batch, rows)).await?
        {
            return Ok(Values::Many(truths));
        }
        let context = self.context;
        let run = |callers| results(context, kind, operators, column, callers);
        Ok(Values::of(match &self.input {
            Input::Row(row) => run(Batch::of_row(row)).await?,
            Input::Batch(batch) if runs_for_many_rows(operators) => run(batch.gather(rows, |_| true)).await?,
            Input::Batch(batch) => {
                let each = rows.iter().map(|row| run(batch.gather(&[*row], |_| true)));
                join(each).await?.into_iter().flatten().collect()
            }
        }))
    }
}

/// Answers `EXISTS { (n)--() }` from the degrees of the nodes. Returns none for another subquery, or if those are not at hand.
async fn has_any_edge(
    context: &Context,
    operators: &[Operator],
    batch: &Batch,
    rows: &[Position],
) -> Result<Option<Vec<Datum>>> {
    let hop = match operators {
        [Operator::Expand(Source::Hop(hop))] => hop,
        [Operator::Filter(Expr::IsNode(node)), Operator::Expand(Source::Hop(hop))] if *node == hop.from => hop,
        _ => return Ok(None),
    };
    let takes_any_edge = hop.types.is_empty() && hop.length.is_none() && hop.unlike.is_empty() && !hop.to.is_bound;
    // The transaction may have deleted the node.
    let applies = takes_any_edge && lock(&context.changes).is_empty();
    let Some(subjects) = slot_tables::subjects(batch.get(hop.from).filter(|_| applies), rows) else {
        return Ok(None);
    };
    let Some(degrees) = slot_tables::degrees(context, hop.direction, &subjects).await else {
        return Ok(None);
    };
    let unknown = rows.iter().zip(&degrees).filter(|(_, degree)| degree.is_none());
    let unknown = Vec::from_iter(unknown.map(|(row, _)| *row));
    let mut others = Vec::new().into_iter();
    if !unknown.is_empty() {
        let callers = batch.gather(&unknown, |_| true);
        others = results(context, Subquery::Exists, operators, hop.edge, callers)
            .await?
            .into_iter();
    }
    let truth = |degree: Option<usize>| {
        degree
            .map(|degree| Datum::Boolean(degree > 0))
            .or_else(|| others.next())
    };
    Ok(degrees.into_iter().map(truth).collect())
}

/// Returns one value for each caller.
async fn results(
    context: &Context,
    kind: Subquery,
    operators: &[Operator],
    column: Column,
    mut callers: Batch,
) -> Result<Vec<Datum>> {
    let count = callers.len();
    let mut pipeline = if count == 1 {
        callers.origins.clear();
        Pipeline::over(context, operators, callers)
    } else {
        Pipeline::for_callers(context, operators, callers)
    };
    let mut counts = vec![0; count];
    let mut lists = vec![Vec::new(); if kind == Subquery::Collect { count } else { 0 }];
    let mut charge = context.meter.open();
    while let Some(mut batch) = pipeline.next().await? {
        (0..batch.len()).for_each(|row| counts[batch.origin(row) as usize] += 1);
        match kind {
            Subquery::Exists if counts[count - 1] > 0 => break,
            Subquery::Exists => drop(pipeline.skip_through(batch.origin(batch.len() - 1))),
            Subquery::Count => {}
            Subquery::Collect => {
                let values = batch.take(column);
                charge.add(values.iter().map(Datum::uncharged_bytes).sum())?;
                for (row, value) in values.into_iter().enumerate() {
                    lists[batch.origin(row) as usize].push(value);
                }
            }
        }
    }
    drop(charge);
    match kind {
        Subquery::Exists => Ok(counts.into_iter().map(|count| Datum::Boolean(count > 0)).collect()),
        Subquery::Count => Ok(counts.into_iter().map(Datum::Integer).collect()),
        Subquery::Collect => lists
            .into_iter()
            .map(|list| Datum::from(list).charged(&context.meter))
            .collect(),
    }
}
