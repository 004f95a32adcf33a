//! Folds the rows that agree in some nodes and edges into their first row, which gets the sum of their weights.

use std::hash::{BuildHasher, Hash, Hasher};
use std::mem;

use foldhash::fast::RandomState;
use hashbrown::HashTable;
use kotoba_graph::id::EntityId;

use super::batch::{Batch, Position, Vector};
use super::context::{Context, MAX_BATCH_ROWS};
use crate::datum::Datum;
use crate::error::Result;
use crate::function::too_many_rows;
use crate::meter::Charge;
use crate::plan::{Column, Fold, Live};

/// A fold that holds this part of the statement's memory passes its rows on, and begins again.
const MEMORY_PART: usize = 4;
/// A group takes this much beside its row and its key.
const GROUP_BYTES: usize = 24;
/// So many rows take one unit of fuel.
const ROWS_PER_UNIT: usize = 4;

pub struct Folder<'a> {
    context: &'a Context,
    plan: &'a Fold,
    live: Live<'a>,
    hasher: RandomState,
    /// The numbers of the groups.
    table: HashTable<Position>,
    /// The keys of all groups, one after the other. A key consists of the origin and the numbers of the entities.
    keys: Vec<u64>,
    weights: Vec<i64>,
    /// The first row of each group.
    rows: Batch,
    bytes: usize,
    charge: Charge,
}

/// Returns for each row the product of its weights in these columns. A null counts as 1.
pub fn weights_of(batch: &Batch, columns: &[Column]) -> Result<Vec<i64>> {
    let mut weights = vec![1_i64; batch.len()];
    for column in columns {
        let Some(Vector::Data(factors)) = batch.get(*column) else {
            continue;
        };
        for (weight, factor) in weights.iter_mut().zip(factors) {
            if let Datum::Integer(factor) = factor {
                *weight = weight.checked_mul(*factor).ok_or_else(too_many_rows)?;
            }
        }
    }
    Ok(weights)
}

fn hash_of(hasher: &RandomState, key: &[u64]) -> u64 {
    let mut hasher = hasher.build_hasher();
    key.iter().for_each(|number| number.hash(&mut hasher));
    hasher.finish()
}

impl<'a> Folder<'a> {
    pub fn new(context: &'a Context, plan: &'a Fold, live: Live<'a>) -> Self {
        Folder {
            context,
            plan,
            live,
            hasher: RandomState::default(),
            table: HashTable::new(),
            keys: Vec::new(),
            weights: Vec::new(),
            rows: Batch::default(),
            bytes: 0,
            charge: context.meter.open(),
        }
    }

    /// Returns whether the fold has to pass its rows on now.
    pub async fn add(&mut self, batch: &Batch) -> Result<bool> {
        self.context.work(1 + batch.len() / ROWS_PER_UNIT).await;
        let width = 1 + self.plan.keys.len();
        let mut new_rows = Vec::new();
        let weights = weights_of(batch, &self.plan.weights)?;
        for ((row, key), weight) in (0..).zip(self.keys_of(batch).chunks_exact(width)).zip(weights) {
            let key_of = |group: &Position| &self.keys[*group as usize * width..][..width];
            let hash = hash_of(&self.hasher, key);
            if let Some(group) = self.table.find(hash, |group| key_of(group).iter().eq(key)) {
                let sum = &mut self.weights[*group as usize];
                *sum = sum.checked_add(weight).ok_or_else(too_many_rows)?;
                continue;
            }
            let rehash = |group: &Position| hash_of(&self.hasher, key_of(group));
            self.table.insert_unique(hash, self.weights.len() as Position, rehash);
            self.keys.extend_from_slice(key);
            self.weights.push(weight);
            new_rows.push(row);
        }
        if !new_rows.is_empty() {
            let rows = batch.gather(&new_rows, |column| self.live.has(column));
            let bytes = rows.bytes() + rows.len() * (GROUP_BYTES + width * size_of::<u64>());
            self.bytes += bytes;
            self.charge.add(bytes)?;
            self.rows.append(rows);
        }
        Ok(self.bytes > self.context.meter.limit() / MEMORY_PART / self.context.open_pipelines())
    }

    fn keys_of(&self, batch: &Batch) -> Vec<u64> {
        let width = 1 + self.plan.keys.len();
        // No entity has this number, so it stands for null.
        let mut keys = vec![u64::MAX; batch.len() * width];
        for (row, key) in keys.chunks_exact_mut(width).enumerate() {
            key[0] = batch.origin(row).into();
        }
        for (place, column) in (1..).zip(&self.plan.keys) {
            let Some(vector) = batch.get(*column) else {
                continue;
            };
            for (row, key) in keys.chunks_exact_mut(width).enumerate() {
                key[place] = vector.entity(row).map_or(u64::MAX, EntityId::number);
            }
        }
        keys
    }

    /// Returns the folded rows in the order in which they were met, and forgets them.
    pub async fn finish(&mut self) -> Vec<Batch> {
        let Folder { mut rows, weights, .. } = mem::replace(self, Folder::new(self.context, self.plan, self.live));
        rows.set(
            self.plan.column,
            Vector::Data(weights.into_iter().map(Datum::Integer).collect()),
        );
        let mut batches = Vec::new();
        for positions in rows.positions().chunks(MAX_BATCH_ROWS) {
            self.context.work(positions.len() / ROWS_PER_UNIT).await;
            batches.push(rows.gather(positions, |_| true));
        }
        batches
    }
}
