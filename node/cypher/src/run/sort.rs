//! ORDER BY. It is stable; before a LIMIT it holds at most twice the rows that are used.

use std::cmp::Ordering;
use std::mem;

use super::Row;
use super::context::{Context, MAX_BATCH_ROWS};
use super::evaluate::{evaluate, row_count};
use super::join::join;
use crate::datum::Datum;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::Expr;

/// Comparisons of a row, about.
const UNITS_OF_A_ROW: usize = 4;

pub struct Sorter<'a> {
    context: &'a Context,
    keys: &'a [(Expr, bool)],
    bounds: &'a [Expr],
    held: Vec<Keyed>,
    charge: Charge,
}

struct Keyed {
    key: Vec<Datum>,
    row: Row,
}

impl Keyed {
    fn bytes(&self) -> usize {
        size_of::<Keyed>() + self.row.bytes() + size_of_val(self.key.as_slice())
    }
}

impl<'a> Sorter<'a> {
    pub fn new(context: &'a Context, keys: &'a [(Expr, bool)], bounds: &'a [Expr]) -> Self {
        Sorter {
            context,
            keys,
            bounds,
            held: Vec::new(),
            charge: context.meter.open(),
        }
    }

    pub async fn add(&mut self, rows: Vec<Row>) -> Result<()> {
        let (context, keys) = (self.context, self.keys);
        let keyed = join(rows.into_iter().map(|row| keyed(context, keys, row))).await?;
        self.charge.add(bytes_of(&keyed))?;
        self.held.extend(keyed);
        let mut used = if self.bounds.is_empty() { usize::MAX } else { 0 };
        for bound in self.bounds {
            used = used.saturating_add(row_count(context, bound).await?);
        }
        if self.held.len() / 2 >= used.max(MAX_BATCH_ROWS / 8) {
            self.sort().await;
            self.charge.release(bytes_of(&self.held.split_off(used)));
        }
        Ok(())
    }

    pub async fn finish(&mut self) -> Vec<Row> {
        self.sort().await;
        self.charge.release(usize::MAX);
        mem::take(&mut self.held).into_iter().map(|keyed| keyed.row).collect()
    }

    async fn sort(&mut self) {
        self.context.work(self.held.len() * UNITS_OF_A_ROW).await;
        self.held.sort_by(|one, other| {
            let mut orderings = one
                .key
                .iter()
                .zip(&other.key)
                .zip(self.keys)
                .map(|((one, other), (_, descends))| {
                    if *descends {
                        other.ordered(one)
                    } else {
                        one.ordered(other)
                    }
                });
            orderings.find(|ordering| ordering.is_ne()).unwrap_or(Ordering::Equal)
        });
    }
}

/// A key is mostly a column of its row, and is counted twice then.
fn bytes_of(held: &[Keyed]) -> usize {
    let of_keys = held.iter().flat_map(|keyed| &keyed.key).map(Datum::uncharged_bytes);
    of_keys.chain(held.iter().map(Keyed::bytes)).sum()
}

async fn keyed(context: &Context, keys: &[(Expr, bool)], mut row: Row) -> Result<Keyed> {
    let mut key = Vec::with_capacity(keys.len());
    for (value, _) in keys {
        key.push(evaluate(context, value, &mut row).await?);
    }
    Ok(Keyed { key, row })
}
