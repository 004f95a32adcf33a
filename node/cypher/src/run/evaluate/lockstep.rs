//! Runs a comprehension or a quantifier for many rows at once: first for the first element of each list, then for the second.
//!
//! A row whose result is known takes no part in later steps, so the same elements are evaluated as for one row at a time.

use super::iterate::Verdict;
use super::{Evaluator, Values, filter};
use crate::datum::Datum;
use crate::error::Result;
use crate::plan::{Analysis, Expr, Iteration};
use crate::run::batch::{Batch, Position, Vector};
use crate::run::context::Context;
use crate::syntax::tree::Quantifier;

/// With fewer rows, a step would cost more than its elements do by themselves.
const MIN_ROWS: usize = 16;
/// The lists may be so long on average. A long list profits from reading ahead within the list instead.
const MAX_MEAN_LENGTH: usize = 32;

/// The lists of some rows, and the rows that take part in the next step.
struct Steps<'a> {
    over: &'a Iteration,
    /// The columns that the steps read, for all rows.
    rows: Batch,
    lists: Values,
    open: Vec<Position>,
    position: usize,
}

impl Evaluator<'_> {
    /// Returns none if the expression has to run for one row at a time.
    pub(super) async fn in_lockstep(
        &mut self,
        batch: &Batch,
        expr: &Expr,
        rows: &[Position],
    ) -> Result<Option<Values>> {
        let (Expr::Comprehension(over, _) | Expr::Quantifier(_, over)) = expr else {
            return Ok(None);
        };
        if rows.len() < MIN_ROWS || !is_cheap_list(&over.list) {
            return Ok(None);
        }
        let Some(lists) = self.short_lists(&over.list, rows).await? else {
            return Ok(None);
        };
        let needs = expr.needs();
        let mut steps = Steps {
            over,
            rows: batch.gather(rows, |column| needs.contains(&column)),
            lists,
            open: (0..rows.len() as Position).collect(),
            position: 0,
        };
        steps.rows.origins.clear();
        let mut results = match (expr, &over.filter) {
            (Expr::Quantifier(kind, _), Some(condition)) => steps.quantifier(self.context, *kind, condition).await?,
            (Expr::Comprehension(_, value), _) => steps.comprehension(self.context, value.as_deref()).await?,
            _ => return Ok(None),
        };
        for (row, result) in results.iter_mut().enumerate() {
            if steps.lists.get(row).is_null() {
                *result = Datum::Null;
            }
        }
        Ok(Some(Values::Many(results)))
    }

    /// The list of the first row shows whether it is worth making those of all rows.
    async fn short_lists(&mut self, list: &Expr, rows: &[Position]) -> Result<Option<Values>> {
        let first = self.evaluate(list, &rows[..1]).await?;
        if first.get(0).as_elements().len() > MAX_MEAN_LENGTH {
            return Ok(None);
        }
        let lists = self.evaluate(list, rows).await?;
        let elements: usize = (0..rows.len()).map(|row| lists.get(row).as_elements().len()).sum();
        Ok((elements <= MAX_MEAN_LENGTH * rows.len()).then_some(lists))
    }
}

/// A list may be evaluated again. A nested loop or a subquery would then double its work with each level.
fn is_cheap_list(list: &Expr) -> bool {
    let is_loop = |expr: &Expr| {
        matches!(
            expr,
            Expr::Comprehension(..) | Expr::Quantifier(..) | Expr::Reduce { .. }
        )
    };
    !list.has_subquery() && !list.is_volatile() && !list.has_expr(is_loop)
}

impl Steps<'_> {
    /// Returns the open rows with their next elements, or none after the last step.
    async fn next(&mut self, context: &Context) -> Option<Batch> {
        let (lists, position) = (&self.lists, self.position);
        let elements = |row: &Position| lists.get(*row as usize).as_elements();
        self.open.retain(|row| position < elements(row).len());
        if self.open.is_empty() {
            return None;
        }
        self.position += 1;
        let mut batch = self.rows.gather(&self.open, |_| true);
        let elements = self.open.iter().map(|row| elements(row)[position].clone());
        batch.set(self.over.column, Vector::Data(elements.collect()));
        context.work(1 + batch.len() * batch.width() / 8).await;
        Some(batch)
    }

    async fn quantifier(&mut self, context: &Context, kind: Quantifier, condition: &Expr) -> Result<Vec<Datum>> {
        let mut verdicts = vec![Verdict::new(kind); self.rows.len()];
        while let Some(batch) = self.next(context).await {
            let mut evaluator = Evaluator::of_batch(context, &batch);
            let truths = evaluator.values(condition, &batch.positions()).await?;
            for (place, row) in self.open.iter().enumerate() {
                verdicts[*row as usize].add(truths.get(place).truth()?);
            }
            self.open.retain(|row| !verdicts[*row as usize].is_final());
        }
        Ok(verdicts.into_iter().map(Verdict::result).collect())
    }

    async fn comprehension(&mut self, context: &Context, value: Option<&Expr>) -> Result<Vec<Datum>> {
        let mut lists = vec![Vec::new(); self.rows.len()];
        let (mut charge, element) = (context.meter.open(), Expr::Column(self.over.column));
        while let Some(batch) = self.next(context).await {
            let passing = match &self.over.filter {
                Some(condition) => filter(context, condition, &batch).await?,
                None => batch.positions(),
            };
            if passing.is_empty() {
                continue;
            }
            let mut evaluator = Evaluator::of_batch(context, &batch);
            let values = evaluator.values(value.unwrap_or(&element), &passing).await?;
            let values = values.into_vec(passing.len());
            charge.add(values.iter().map(Datum::uncharged_bytes).sum())?;
            for (place, value) in passing.into_iter().zip(values) {
                lists[self.open[place as usize] as usize].push(value);
            }
        }
        drop(charge);
        let charged = |list| Datum::from(list).charged(&context.meter);
        lists.into_iter().map(charged).collect()
    }
}
