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
use crate::plan::{Column, Expr};

/// Comparisons of a row, about.
const UNITS_OF_A_ROW: usize = 4;

pub struct Sorter<'a> {
    context: &'a Context,
    keys: &'a [(Expr, bool)],
    bounds: &'a [Expr],
    rank: Option<Column>,
    /// The number of rows so far that had a rank, and the last rank.
    ranked: (usize, i64),
    held: Vec<Keyed>,
    charge: Charge,
}

struct Keyed {
    key: Vec<Datum>,
    row: Row,
}

impl Keyed {
    fn key_size(&self) -> usize {
        self.key.iter().map(Datum::size).sum()
    }

    fn bytes(&self) -> usize {
        size_of::<Keyed>() + self.row.bytes() + size_of_val(self.key.as_slice())
    }
}

impl<'a> Sorter<'a> {
    pub fn new(context: &'a Context, keys: &'a [(Expr, bool)], bounds: &'a [Expr], rank: Option<Column>) -> Self {
        Sorter {
            context,
            keys,
            bounds,
            rank,
            ranked: (0, 0),
            held: Vec::new(),
            charge: context.meter.open(),
        }
    }

    /// Returns true if no later row can be among those that are used.
    pub async fn add(&mut self, rows: Vec<Row>) -> Result<bool> {
        // So many rows sort before all that are still to come.
        let mut settled = 0;
        for rank in rows.iter().filter_map(|row| row.get(self.rank?).as_integer()) {
            let (count, last) = self.ranked;
            if rank > last {
                settled = count;
            }
            self.ranked = (count + 1, rank);
        }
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
        Ok(settled >= used.max(1))
    }

    pub async fn finish(&mut self) -> Vec<Row> {
        self.sort().await;
        self.charge.release(usize::MAX);
        mem::take(&mut self.held).into_iter().map(|keyed| keyed.row).collect()
    }

    async fn sort(&mut self) {
        self.context.work(self.held.len() * UNITS_OF_A_ROW).await;
        let keys = self.keys;
        if self.held.iter().map(Keyed::key_size).sum::<usize>() <= self.context.meter.limit() {
            return self.held.sort_by(|one, other| compare(keys, one, other));
        }
        // Rows that share large keys take little memory, but comparing them takes long. This merge sort can pause.
        let mut runs = Vec::from_iter(self.held.drain(..).map(|keyed| vec![keyed]));
        while runs.len() > 1 {
            let mut unmerged = mem::take(&mut runs).into_iter();
            while let Some(left) = unmerged.next() {
                runs.push(self.merge(left, unmerged.next().unwrap_or_default()).await);
            }
        }
        self.held = runs.pop().unwrap_or_default();
    }

    async fn merge(&self, left: Vec<Keyed>, right: Vec<Keyed>) -> Vec<Keyed> {
        let mut merged = Vec::with_capacity(left.len() + right.len());
        let (mut left, mut right) = (left.into_iter().peekable(), right.into_iter().peekable());
        while let (Some(one), Some(other)) = (left.peek(), right.peek()) {
            self.context.work_on(one.key_size().min(other.key_size())).await;
            let is_left_first = compare(self.keys, one, other).is_le();
            merged.extend(if is_left_first { left.next() } else { right.next() });
        }
        merged.extend(left.chain(right));
        merged
    }
}

fn compare(keys: &[(Expr, bool)], one: &Keyed, other: &Keyed) -> Ordering {
    let pairs = one.key.iter().zip(&other.key).zip(keys);
    let mut orderings = pairs.map(|((one, other), (_, descends))| {
        if *descends {
            other.ordered(one)
        } else {
            one.ordered(other)
        }
    });
    orderings.find(|ordering| ordering.is_ne()).unwrap_or(Ordering::Equal)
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
