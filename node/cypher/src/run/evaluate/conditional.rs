//! Expressions that evaluate some of their operands only for some rows.
//!
//! They narrow the selection of rows, so an operand cannot fail for a row that does not need it.

use std::sync::atomic::Ordering::Relaxed;

use super::{Evaluator, Input, Values, holds, values};
use crate::datum::Datum;
use crate::error::Result;
use crate::plan::Expr;
use crate::run::batch::Position;
use crate::run::join::join;
use crate::syntax::tree::Logic;

/// The results of an expression, and the rows whose result is not final yet.
pub(super) struct Narrowing {
    /// The positions of the open rows in the batch.
    pub rows: Vec<Position>,
    /// The indexes of the open rows in `results`.
    pub indexes: Vec<usize>,
    pub results: Vec<Datum>,
}

impl Narrowing {
    pub fn new(rows: &[Position], initial: Datum) -> Self {
        Narrowing {
            rows: rows.to_vec(),
            indexes: (0..rows.len()).collect(),
            results: vec![initial; rows.len()],
        }
    }

    /// Calls a function with each open row's place among the open rows, its index and its result. It stays open if that returns true.
    #[inline]
    pub fn retain(&mut self, mut stays_open: impl FnMut(usize, usize, &mut Datum) -> Result<bool>) -> Result<()> {
        let mut kept = 0;
        for place in 0..self.rows.len() {
            let index = self.indexes[place];
            self.rows[kept] = self.rows[place];
            self.indexes[kept] = index;
            kept += usize::from(stays_open(place, index, &mut self.results[index])?);
        }
        self.rows.truncate(kept);
        self.indexes.truncate(kept);
        Ok(())
    }

    pub fn is_done(&self) -> bool {
        self.rows.is_empty()
    }

    pub fn finish(self) -> Values {
        Values::of(self.results)
    }
}

impl Evaluator<'_> {
    pub(super) async fn logic(&mut self, logic: Logic, operands: &[Expr], rows: &[Position]) -> Result<Values> {
        let mut open = Narrowing::new(rows, Datum::Boolean(logic == Logic::And));
        for operand in operands {
            if open.is_done() {
                break;
            }
            let truths = self.evaluate(operand, &open.rows).await?;
            self.context.work(open.rows.len() / 16).await;
            open.retain(|place, _, total| {
                match (logic, truths.get(place).truth()?, &*total) {
                    (Logic::And, Some(truth @ false), _) | (Logic::Or, Some(truth @ true), _) => {
                        *total = Datum::Boolean(truth);
                        return Ok(false);
                    }
                    (_, None, _) => *total = Datum::Null,
                    (Logic::Xor, Some(truth), &Datum::Boolean(so_far)) => *total = Datum::Boolean(so_far != truth),
                    (_, Some(_), _) => {}
                }
                Ok(true)
            })?;
        }
        Ok(open.finish())
    }

    pub(super) async fn coalesce(&mut self, operands: &[Expr], rows: &[Position]) -> Result<Values> {
        let mut open = Narrowing::new(rows, Datum::Null);
        for operand in operands {
            if open.is_done() {
                break;
            }
            let mut values = self.evaluate(operand, &open.rows).await?;
            self.context.work(open.rows.len() / 16).await;
            open.retain(|place, _, result| {
                *result = values.take(place);
                Ok(result.is_null())
            })?;
        }
        Ok(open.finish())
    }

    pub(super) async fn case(
        &mut self,
        subject: Option<&Expr>,
        branches: &[(Expr, Expr)],
        otherwise: &Expr,
        rows: &[Position],
    ) -> Result<Values> {
        let subject = match subject {
            Some(subject) => Some(self.evaluate(subject, rows).await?),
            None => None,
        };
        let mut open = Narrowing::new(rows, Datum::Null);
        for (when, then) in branches {
            if open.is_done() {
                break;
            }
            let mut truths = self.evaluate(when, &open.rows).await?;
            if let Some(subject) = &subject {
                let subjects = Values::of(open.indexes.iter().map(|index| subject.get(*index).clone()).collect());
                let operands = [subjects, truths];
                let is_same = |place| Ok(operands[0].get(place).same(operands[1].get(place)).into());
                truths =
                    values::compute(self.context, &operands, |place| operands[1].get(place).size(), is_same).await?;
            }
            let mut chosen = Vec::new();
            open.retain(|place, index, _| {
                let is_chosen = truths.get(place).truth()? == Some(true);
                chosen.extend(is_chosen.then_some(index));
                Ok(!is_chosen)
            })?;
            self.evaluate_into(then, rows, &chosen, &mut open.results).await?;
        }
        self.evaluate_into(otherwise, rows, &open.indexes, &mut open.results)
            .await?;
        Ok(open.finish())
    }

    /// Evaluates an expression for the rows with these indexes, and stores the values at the same indexes.
    async fn evaluate_into(
        &mut self,
        expr: &Expr,
        rows: &[Position],
        indexes: &[usize],
        results: &mut [Datum],
    ) -> Result<()> {
        self.context.work(rows.len() / 16).await;
        if !indexes.is_empty() {
            let mut values = self
                .evaluate(expr, &Vec::from_iter(indexes.iter().map(|index| rows[*index])))
                .await?;
            for (place, index) in indexes.iter().enumerate() {
                results[*index] = values.take(place);
            }
        }
        Ok(())
    }

    async fn is_true(&mut self, condition: &Expr, rows: &[Position]) -> Result<Values> {
        let truths = self.evaluate(condition, rows).await?;
        values::map(self.context, truths, |truth| {
            Ok(Datum::Boolean(truth.truth()? == Some(true)))
        })
        .await
    }

    /// If the condition fails for some row, each row is tested by itself.
    pub(super) async fn tentative(&mut self, condition: &Expr, rows: &[Position]) -> Result<Values> {
        let context = self.context;
        if let Some(truths) = context.suppress(self.is_true(condition, rows).await)? {
            return Ok(truths);
        }
        let Input::Batch(batch) = self.input else {
            return Ok(Values::One(Datum::Boolean(true)));
        };
        let test = async |mut row| {
            let truth = context.suppress(holds(context, condition, &mut row).await)?;
            Ok(Datum::Boolean(truth.unwrap_or(true)))
        };
        Ok(Values::of(
            join(rows.iter().map(|row| test(batch.row(*row as usize)))).await?,
        ))
    }

    pub(super) async fn recheck(&mut self, condition: &Expr, rows: &[Position]) -> Result<Values> {
        if self.context.has_suppressed_error.load(Relaxed) {
            return self.is_true(condition, rows).await;
        }
        Ok(Values::One(Datum::Boolean(true)))
    }
}
