//! The values of an expression for some rows, and the loops that compute them.

use std::mem;

use crate::datum::Datum;
use crate::error::Result;
use crate::plan::Column;
use crate::run::batch::{Batch, Position};
use crate::run::context::Context;

pub enum Values {
    /// All rows have this value.
    One(Datum),
    Many(Vec<Datum>),
}

impl Values {
    pub fn of_column(batch: &Batch, column: Column, rows: &[Position]) -> Self {
        match (batch.get(column), rows) {
            (None, _) => Values::One(Datum::Null),
            (Some(vector), [row]) => Values::One(vector.value(*row as usize)),
            (Some(vector), _) => Values::Many(vector.gather(rows).into_data()),
        }
    }

    /// Takes one value for each row, or one for all.
    pub fn of(mut values: Vec<Datum>) -> Self {
        match values.len() {
            1 => Values::One(values.remove(0)),
            _ => Values::Many(values),
        }
    }

    #[inline]
    pub fn get(&self, index: usize) -> &Datum {
        match self {
            Values::One(value) => value,
            Values::Many(values) => &values[index],
        }
    }

    /// Returns a value that is not needed again.
    #[inline]
    pub fn take(&mut self, index: usize) -> Datum {
        match self {
            Values::One(value) => value.clone(),
            Values::Many(values) => mem::take(&mut values[index]),
        }
    }

    /// Returns the values as they are stored: one for each row, or one for all.
    pub fn as_slice(&self) -> &[Datum] {
        match self {
            Values::One(value) => std::slice::from_ref(value),
            Values::Many(values) => values,
        }
    }

    pub fn into_vec(self, rows: usize) -> Vec<Datum> {
        match self {
            Values::One(value) => vec![value; rows],
            Values::Many(values) => values,
        }
    }
}

/// Returns how often a function of these operands has to run.
pub fn runs(operands: &[Values]) -> usize {
    operands.iter().map(|values| values.as_slice().len()).max().unwrap_or(1)
}

pub fn size_at(operands: &[Values], row: usize) -> usize {
    operands.iter().map(|values| values.get(row).size()).sum()
}

/// Runs a function for each row of its operands. `work` estimates the bytes that the function touches for a row.
pub async fn compute(
    context: &Context,
    operands: &[Values],
    work: impl Fn(usize) -> usize,
    function: impl Fn(usize) -> Result<Datum>,
) -> Result<Values> {
    let count = runs(operands);
    if count == 1 {
        context.work_on(work(0)).await;
        return Ok(Values::One(function(0)?.charged(&context.meter)?));
    }
    let mut results = Vec::with_capacity(count);
    let mut tally = context.tally();
    for row in 0..count {
        if tally.add(work(row)) {
            tally.pay().await;
        }
        results.push(function(row)?.charged(&context.meter)?);
    }
    tally.pay().await;
    Ok(Values::Many(results))
}

/// Runs a function whose work does not depend on the size of its operand.
pub async fn map(context: &Context, operand: Values, function: impl Fn(&Datum) -> Result<Datum>) -> Result<Values> {
    let operands = [operand];
    compute(context, &operands, |_| 0, |row| function(operands[0].get(row))).await
}
