//! Calls of functions.

use super::values::runs;
use super::{Evaluator, Values, entries};
use crate::datum::{Datum, Kinds};
use crate::error::Result;
use crate::function::{Arguments, Function};
use crate::plan::Expr;
use crate::run::batch::Position;
use crate::run::join::join;

/// A call costs about as much as touching so many bytes.
const BYTES_OF_A_CALL: usize = 48;

impl Evaluator<'_> {
    pub(super) async fn call(&mut self, function: &Function, arguments: &[Expr], rows: &[Position]) -> Result<Values> {
        let context = self.context;
        let mut operands = self.evaluate_all(arguments, rows).await?;
        for (values, takes) in operands.iter_mut().zip(function.takes) {
            if *takes == Kinds::KEYED && values.as_slice().iter().any(Datum::is_entity) {
                let as_map = async |value: &Datum| {
                    if !value.is_entity() {
                        return Ok(value.clone());
                    }
                    Datum::from(entries(context, value).await?.into_owned()).charged(&context.meter)
                };
                *values = Values::of(join(values.as_slice().iter().map(as_map)).await?);
            }
        }
        let count = if function.is_random() {
            rows.len()
        } else {
            runs(&operands)
        };
        let mut results = Vec::with_capacity(count);
        let mut values = Vec::with_capacity(operands.len());
        let mut tally = context.tally();
        for row in 0..count {
            values.clear();
            values.extend(operands.iter_mut().map(|operand| operand.take(row)));
            let arguments = Arguments {
                values: &values,
                ambient: &context.ambient,
                meter: &context.meter,
            };
            if tally.add(BYTES_OF_A_CALL + values.iter().map(Datum::size).sum::<usize>()) {
                tally.pay().await;
            }
            let bytes = function.result_bytes(&arguments);
            if bytes > 0 {
                context.meter.check(bytes)?;
                context.work_on(bytes).await;
            }
            results.push(function.call(&arguments)?.charged(&context.meter)?);
        }
        tally.pay().await;
        Ok(Values::of(results))
    }
}
