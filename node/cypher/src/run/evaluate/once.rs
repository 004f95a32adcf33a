//! Remembers the values of subqueries that depend on no variable. A write of the statement makes them run again.

use super::{Values, evaluate};
use crate::datum::Datum;
use crate::error::Result;
use crate::hashed::HashMap;
use crate::plan::Expr;
use crate::run::Row;
use crate::run::context::{Context, lock};

/// The values by the addresses of their expressions, each with the number of writes that had preceded it.
#[derive(Default)]
pub struct KnownValues(HashMap<usize, (usize, Datum)>);

pub async fn value(context: &Context, expr: &Expr) -> Result<Values> {
    let (address, writes) = (std::ptr::from_ref(expr).addr(), context.writes());
    if let Some((earlier_writes, value)) = lock(&context.known_values).0.get(&address)
        && *earlier_writes == writes
    {
        return Ok(Values::One(value.clone()));
    }
    let value = evaluate(context, expr, &mut Row::default()).await?;
    lock(&context.known_values).0.insert(address, (writes, value.clone()));
    Ok(Values::One(value))
}
