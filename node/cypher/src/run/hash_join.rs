//! The table of a hash join.

use std::sync::Arc;

use super::Row;
use super::context::Context;
use super::cursor::{Opened, given};
use super::evaluate::evaluate_all;
use super::join::join;
use super::pipeline::Pipeline;
use crate::datum::{Datum, hash_of};
use crate::error::Result;
use crate::hashed::HashMap;
use crate::meter::Charge;
use crate::plan::{Expr, Join};

/// The table is given up when the statement has used this part of its memory.
const MAX_FULLNESS: f64 = 0.5;
const ROW_BYTES: usize = 96;

pub struct JoinTable {
    /// The values of [`Join::columns`], one row after the other.
    values: Vec<Datum>,
    rows: usize,
    by_hash: HashMap<u64, Vec<usize>>,
    /// The keys of these rows have failed. They are paired with all rows, so that the filter after the join decides.
    failed: Vec<usize>,
    charge: Charge,
}

async fn keys_of(context: &Context, keys: &[Expr], row: &mut Row) -> Result<Option<Vec<Datum>>> {
    let keys = context.suppress(evaluate_all(context, keys, row).await)?;
    context.work_on(keys.iter().flatten().map(Datum::size).sum()).await;
    Ok(keys)
}

impl JoinTable {
    /// Returns none if the rows take too much memory.
    pub async fn build(context: &Context, plan: &Join) -> Result<Option<Arc<Self>>> {
        let mut table = JoinTable {
            values: Vec::new(),
            rows: 0,
            by_hash: HashMap::default(),
            failed: Vec::new(),
            charge: context.meter.open(),
        };
        let mut pipeline = Pipeline::new(context, &plan.build, Row::default());
        while let Some(mut rows) = pipeline.next().await? {
            if context.meter.fullness() > MAX_FULLNESS {
                return Ok(None);
            }
            let keys = join(rows.iter_mut().map(|row| keys_of(context, &plan.build_keys, row))).await?;
            for (row, keys) in rows.iter().zip(keys) {
                match keys {
                    Some(keys) if keys.iter().any(Datum::is_null) => continue,
                    Some(keys) => table.by_hash.entry(hash_of(&keys)).or_default().push(table.rows),
                    None => table.failed.push(table.rows),
                }
                table.charge.add(ROW_BYTES + row.bytes())?;
                table
                    .values
                    .extend(plan.columns.iter().map(|column| row.get(*column).clone()));
                table.rows += 1;
            }
        }
        Ok(Some(Arc::new(table)))
    }

    pub async fn probe<'a>(self: Arc<Self>, context: &Context, plan: &'a Join, mut row: Row) -> Result<Opened<'a>> {
        let hash = keys_of(context, &plan.probe_keys, &mut row)
            .await?
            .map(|keys| hash_of(&keys));
        Ok(given((0..).map_while(move |position| {
            let number = match hash {
                Some(hash) => *self
                    .by_hash
                    .get(&hash)
                    .map_or(&[][..], Vec::as_slice)
                    .iter()
                    .chain(&self.failed)
                    .nth(position)?,
                None => (position < self.rows).then_some(position)?,
            };
            let mut row = row.clone();
            for (column, value) in plan.columns.iter().zip(&self.values[number * plan.columns.len()..]) {
                row.set(*column, value.clone());
            }
            Some(row)
        })))
    }
}
