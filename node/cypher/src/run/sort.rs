//! ORDER BY. It is stable; before a LIMIT it holds at most twice the rows that are used.

use std::cmp::Ordering;
use std::mem;

use super::batch::{Batch, Position};
use super::context::{Context, MAX_BATCH_ROWS};
use super::evaluate::{Evaluator, row_count_for};
use crate::datum::Datum;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::{Column, Expr, Live};

/// Comparisons of a row, about.
const UNITS_OF_A_ROW: usize = 2;

pub struct Sorter<'a> {
    context: &'a Context,
    keys: &'a [(Expr, bool)],
    bounds: &'a [Expr],
    rank: Option<Column>,
    live: Live<'a>,
    /// The number of rows so far that had a rank, and the last rank.
    ranked: (usize, i64),
    rows: Batch,
    /// The keys of all held rows, one row after the other.
    row_keys: Vec<Datum>,
    /// The position of the last row that is used, as of the last truncation. A later row is held only if it sorts before that one.
    threshold: Option<usize>,
    /// The number of rows that later operators use.
    used: usize,
    charge: Charge,
}

impl<'a> Sorter<'a> {
    pub fn new(
        context: &'a Context,
        keys: &'a [(Expr, bool)],
        bounds: &'a [Expr],
        rank: Option<Column>,
        live: Live<'a>,
    ) -> Self {
        Sorter {
            context,
            keys,
            bounds,
            rank,
            live,
            ranked: (0, 0),
            rows: Batch::default(),
            row_keys: Vec::new(),
            threshold: None,
            used: usize::MAX,
            charge: context.meter.open(),
        }
    }

    /// Returns true if no later row can be among those that are used.
    pub async fn add(&mut self, mut batch: Batch) -> Result<bool> {
        let context = self.context;
        let settled = self.count_settled(&batch);
        let mut kept = batch.positions();
        let mut columns = Vec::with_capacity(self.keys.len());
        let mut evaluator = Evaluator::of_batch(context, &batch);
        for (key, _) in self.keys {
            columns.push(evaluator.values(key, &kept).await?);
        }
        drop(evaluator);
        let mut used = if self.bounds.is_empty() { usize::MAX } else { 0 };
        for bound in self.bounds {
            used = used.saturating_add(row_count_for(context, bound, &batch).await?);
        }
        self.used = used;
        if let Some(threshold) = self.threshold {
            let mut work = context.tally();
            let size = self.key(threshold).iter().map(Datum::size).sum();
            for row in mem::take(&mut kept) {
                if work.add(size) {
                    work.pay().await;
                }
                let key = columns.iter().map(|values| values.get(row as usize));
                if self.compare(key, self.key(threshold)).is_lt() {
                    kept.push(row);
                }
            }
            work.pay().await;
        }
        let first_new = self.row_keys.len();
        for row in &kept {
            self.row_keys
                .extend(columns.iter().map(|values| values.get(*row as usize).clone()));
        }
        batch.retain_columns(|column| self.live.has(column));
        batch.retain_rows(&kept);
        self.charge.add(batch.bytes() + bytes_of(&self.row_keys[first_new..]))?;
        if !batch.is_empty() {
            self.rows.append(batch);
        }

        if self.rows.len() / 2 >= used.max(MAX_BATCH_ROWS / 32) {
            self.truncate(used).await?;
        }
        Ok(settled >= used.max(1))
    }

    /// Returns how many rows are known to sort before all that are still to come.
    fn count_settled(&mut self, batch: &Batch) -> usize {
        let Some(ranks) = self.rank.and_then(|column| batch.get(column)) else {
            return 0;
        };
        let mut settled = 0;
        for rank in (0..batch.len()).filter_map(|row| ranks.value(row).as_integer()) {
            let (count, last) = self.ranked;
            if rank > last {
                settled = count;
            }
            self.ranked = (count + 1, rank);
        }
        settled
    }

    async fn truncate(&mut self, used: usize) -> Result<()> {
        let order = &self.order().await[..used];
        self.row_keys = order.iter().flat_map(|row| self.key(*row as usize)).cloned().collect();
        self.rows = self.rows.gather(order, |_| true);
        self.threshold = used.checked_sub(1);
        self.charge.set(self.rows.bytes() + bytes_of(&self.row_keys))
    }

    pub async fn finish(&mut self) -> Vec<Batch> {
        let mut order = self.order().await;
        order.truncate(self.used);
        self.row_keys = Vec::new();
        let rows = mem::take(&mut self.rows);
        let mut batches = Vec::new();
        for positions in order.chunks(MAX_BATCH_ROWS) {
            self.context.work(positions.len() * rows.width() / 2).await;
            batches.push(rows.gather(positions, |_| true));
        }
        self.charge.release(usize::MAX);
        batches
    }

    fn key(&self, row: usize) -> &[Datum] {
        &self.row_keys[row * self.keys.len()..][..self.keys.len()]
    }

    fn compare<'v>(&self, one: impl Iterator<Item = &'v Datum>, other: &[Datum]) -> Ordering {
        for ((one, other), (_, descends)) in one.zip(other).zip(self.keys) {
            let ordering = one.ordered(other);
            if ordering.is_ne() {
                return if *descends { ordering.reverse() } else { ordering };
            }
        }
        Ordering::Equal
    }

    fn compare_rows(&self, one: Position, other: Position) -> Ordering {
        self.compare(self.key(one as usize).iter(), self.key(other as usize))
    }

    /// Returns the positions of the held rows in their order.
    async fn order(&self) -> Vec<Position> {
        self.context.work(self.rows.len() * UNITS_OF_A_ROW).await;
        let mut order = self.rows.positions();
        if self.row_keys.iter().map(Datum::size).sum::<usize>() <= self.context.meter.limit() {
            order.sort_by(|one, other| self.compare_rows(*one, *other));
            return order;
        }
        // Rows that share large keys take little memory, but comparing them takes long. This merge sort can pause.
        let mut run = 1;
        while run < order.len() {
            for runs in mem::take(&mut order).chunks(2 * run) {
                let (left, right) = runs.split_at(run.min(runs.len()));
                self.merge(left, right, &mut order).await;
            }
            run *= 2;
        }
        order
    }

    async fn merge(&self, mut left: &[Position], mut right: &[Position], merged: &mut Vec<Position>) {
        let size = |row: Position| self.key(row as usize).iter().map(Datum::size).sum::<usize>();
        while let (Some(&one), Some(&other)) = (left.first(), right.first()) {
            self.context.work_on(size(one).min(size(other))).await;
            let first = if self.compare_rows(one, other).is_le() {
                &mut left
            } else {
                &mut right
            };
            merged.extend(first.split_off_first());
        }
        merged.extend(left.iter().chain(right));
    }
}

/// A key is mostly a column of its row, and is counted twice then.
fn bytes_of(keys: &[Datum]) -> usize {
    keys.iter().map(Datum::uncharged_bytes).sum()
}
