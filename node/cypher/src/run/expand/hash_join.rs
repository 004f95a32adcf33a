//! Joins a batch with the rows of a hash table, which is built once.

use super::cursors::Cursors;
use super::{Expansion, Found};
use crate::datum::{Datum, hash_of};
use crate::error::Result;
use crate::hashed::HashMap;
use crate::meter::Charge;
use crate::plan::{Expr, Join, Live, Source};
use crate::run::batch::{Batch, Position};
use crate::run::context::Context;
use crate::run::evaluate::{Evaluator, evaluate_all};
use crate::run::join::{Boxed, join};
use crate::run::pipeline::Pipeline;

/// The table is given up when the statement has used this part of its memory.
const MAX_FULLNESS: f64 = 0.5;
const ROW_BYTES: usize = 64;

pub struct HashJoin<'a> {
    context: &'a Context,
    plan: &'a Join,
    live: Live<'a>,
    state: State,
    /// A join whose table would be too large runs as a nested loop.
    nested_loop: Cursors<'a>,
    /// The keys of the input rows, once they are computed.
    keys: Vec<Key>,
    next_row: usize,
    /// So many partners of the next row have been given.
    given: usize,
}

enum State {
    Unbuilt,
    Built(Table),
    TooLarge,
}

struct Table {
    rows: Batch,
    by_hash: HashMap<u64, Vec<Position>>,
    /// The keys of these rows have failed. They are paired with all rows, so that the filter after the join decides.
    failed: Vec<Position>,
    charge: Charge,
}

#[derive(Clone, Copy)]
enum Key {
    Hash(u64),
    Null,
    Failed,
}

impl Key {
    fn of<'v>(values: impl Iterator<Item = &'v Datum> + Clone) -> Self {
        if values.clone().any(Datum::is_null) {
            Key::Null
        } else {
            Key::Hash(hash_of(values))
        }
    }
}

async fn keys_of(context: &Context, keys: &[Expr], batch: &Batch) -> Result<Vec<Key>> {
    let columns = Evaluator::of_batch(context, batch)
        .all_values(keys, &batch.positions())
        .await;
    if let Some(columns) = context.suppress(columns)? {
        let mut keys = Vec::with_capacity(batch.len());
        for row in 0..batch.len() {
            let values = columns.iter().map(|values| values.get(row));
            context.work_on(values.clone().map(Datum::size).sum()).await;
            keys.push(Key::of(values));
        }
        return Ok(keys);
    }
    join(batch.rows().map(async |mut row| {
        let values = context.suppress(evaluate_all(context, keys, &mut row).await)?;
        context.work_on(values.iter().flatten().map(Datum::size).sum()).await;
        Ok(values.map_or(Key::Failed, |values| Key::of(values.iter())))
    }))
    .await
}

impl<'a> HashJoin<'a> {
    pub fn new(context: &'a Context, source: &'a Source, plan: &'a Join, live: Live<'a>) -> Self {
        HashJoin {
            context,
            plan,
            live,
            state: State::Unbuilt,
            nested_loop: Cursors::new(context, source, live),
            keys: Vec::new(),
            next_row: 0,
            given: 0,
        }
    }

    async fn build(&mut self) -> Result<State> {
        let context = self.context;
        let mut table = Table {
            rows: Batch::default(),
            by_hash: HashMap::default(),
            failed: Vec::new(),
            charge: context.meter.open(),
        };
        let mut pipeline = Pipeline::over(context, &self.plan.build, Batch::of_nulls(1));
        while let Some(mut batch) = pipeline.next().await? {
            if context.meter.fullness() > MAX_FULLNESS {
                return Ok(State::TooLarge);
            }
            let mut kept = Vec::new();
            for (row, key) in (0..).zip(keys_of(context, &self.plan.build_keys, &batch).await?) {
                let position = (table.rows.len() + kept.len()) as Position;
                match key {
                    Key::Null => continue,
                    Key::Hash(hash) => table.by_hash.entry(hash).or_default().push(position),
                    Key::Failed => table.failed.push(position),
                }
                kept.push(row);
            }
            batch.retain_columns(|column| self.live.has(column));
            batch.retain_rows(&kept);
            table.charge.add(ROW_BYTES * batch.len() + batch.bytes())?;
            table.rows.append(batch);
        }
        Ok(State::Built(table))
    }

    async fn next_rows(&mut self, input: &Batch, wanted: usize) -> Result<Option<Found>> {
        if let State::Unbuilt = self.state {
            self.state = Box::pin(self.build()).await?;
        }
        let State::Built(table) = &self.state else {
            return self.nested_loop.next(input, wanted).await;
        };
        if self.keys.is_empty() {
            self.keys = keys_of(self.context, &self.plan.probe_keys, input).await?;
        }
        let mut parents = Vec::new();
        let mut partners = Vec::new();
        while partners.len() < wanted && self.next_row < input.len() {
            let room = wanted - partners.len();
            match self.keys[self.next_row] {
                Key::Failed => partners.extend((self.given as Position..table.rows.len() as Position).take(room)),
                Key::Null => partners.extend(table.failed.iter().skip(self.given).take(room)),
                Key::Hash(hash) => {
                    let equal = table.by_hash.get(&hash).map_or(&[][..], Vec::as_slice);
                    partners.extend(equal.iter().chain(&table.failed).skip(self.given).take(room));
                }
            }
            self.given += partners.len() - parents.len();
            parents.resize(partners.len(), self.next_row as Position);
            if partners.len() < wanted {
                self.next_row += 1;
                self.given = 0;
            }
        }
        let values = table.rows.gather(&partners, |_| true);
        Ok((!parents.is_empty()).then_some(Found { parents, values }))
    }
}

impl Expansion for HashJoin<'_> {
    fn start(&mut self) {
        self.keys.clear();
        self.next_row = 0;
        self.given = 0;
        self.nested_loop.start();
    }

    fn next<'s>(&'s mut self, input: &'s Batch, wanted: usize) -> Boxed<'s, Result<Option<Found>>> {
        Box::pin(self.next_rows(input, wanted))
    }

    fn skip_to(&mut self, position: Position) -> bool {
        if self.next_row < position as usize {
            self.next_row = position as usize;
            self.given = 0;
        }
        self.nested_loop.skip_to(position)
    }
}
