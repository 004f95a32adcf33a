//! Aggregation and DISTINCT, by hash tables. Groups come out in the order in which they were met.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::mem;

use hashbrown::HashTable;

use super::batch::{Batch, Position, Vector};
use super::context::{Context, MAX_BATCH_ROWS};
use super::evaluate::{Evaluator, Values};
use super::fold::weights_of;
use super::gds::Projector;
use crate::datum::{Datum, hash_of};
use crate::error::{ErrorKind, Result};
use crate::function::{Accumulator, Aggregation};
use crate::meter::Charge;
use crate::plan::{Aggregate, Column, Expr, Grouping};

/// A group takes this much beside the values of its key.
const GROUP_BYTES: usize = 40;
/// Each has a job until the last row, and the number of jobs is limited.
const MAX_PROJECTORS: usize = 32;

/// Numbers the distinct keys. Rows with different origins never have the same key.
struct Keys {
    width: usize,
    /// The keys of all groups, one after the other.
    values: Vec<Datum>,
    origins: Vec<Position>,
    /// Each group is listed with its hash.
    table: HashTable<(u64, usize)>,
    charge: Charge,
}

pub struct Groups<'a> {
    context: &'a Context,
    grouping: &'a Grouping,
    /// The rows of the subquery's callers, whose variables outlive the aggregation.
    callers: Batch,
    keys: Keys,
    /// For each aggregate, the accumulators of all groups.
    accumulators: Vec<Vec<Accumulator>>,
    /// The projections that are being built, by the positions of their aggregates and by their groups.
    projectors: BTreeMap<(usize, usize), Projector<'a>>,
    charge: Charge,
}

pub struct Distinct<'a> {
    context: &'a Context,
    columns: &'a [Column],
    keys: Keys,
}

impl Keys {
    fn new(context: &Context, width: usize) -> Self {
        Keys {
            width,
            values: Vec::new(),
            origins: Vec::new(),
            table: HashTable::new(),
            charge: context.meter.open(),
        }
    }

    fn len(&self) -> usize {
        self.origins.len()
    }

    /// Returns the number of each row's group. New groups get the next numbers.
    async fn number(&mut self, context: &Context, batch: &Batch, columns: &[Values]) -> Result<Vec<usize>> {
        let mut groups = Vec::with_capacity(batch.len());
        let mut work = context.tally();
        let mut bytes = 0;
        for row in 0..batch.len() {
            let key = columns.iter().map(|values| values.get(row));
            let origin = batch.origin(row);
            if work.add(key.clone().map(Datum::size).sum()) {
                work.pay().await;
            }
            let hash = hash_of(key.clone()) ^ u64::from(origin).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            let is_same = |&(own_hash, group): &(u64, usize)| {
                let own = &self.values[group * self.width..][..self.width];
                own_hash == hash
                    && self.origins[group] == origin
                    && own.iter().zip(key.clone()).all(|(own, other)| own.is_same_key(other))
            };
            let found = self.table.find(hash, is_same).map(|(_, group)| *group);
            groups.push(found.unwrap_or(self.len()));
            if found.is_none() {
                self.table
                    .insert_unique(hash, (hash, self.origins.len()), |(hash, _)| *hash);
                bytes += GROUP_BYTES + key.clone().map(Datum::uncharged_bytes).sum::<usize>();
                self.values.extend(key.cloned());
                self.origins.push(origin);
            }
        }
        work.pay().await;
        self.charge.add(bytes)?;
        Ok(groups)
    }
}

impl<'a> Distinct<'a> {
    pub fn new(context: &'a Context, columns: &'a [Column]) -> Self {
        Distinct {
            context,
            columns,
            keys: Keys::new(context, columns.len()),
        }
    }

    pub async fn retain_new(&mut self, batch: &mut Batch) -> Result<()> {
        let rows = batch.positions();
        let columns = Vec::from_iter(
            self.columns
                .iter()
                .map(|column| Values::of_column(batch, *column, &rows)),
        );
        let mut next = self.keys.len();
        let groups = self.keys.number(self.context, batch, &columns).await?;
        let mut new = Vec::new();
        for (row, group) in rows.into_iter().zip(groups) {
            if group == next {
                next += 1;
                new.push(row);
            }
        }
        batch.retain_rows(&new);
        Ok(())
    }
}

impl<'a> Groups<'a> {
    pub fn new(context: &'a Context, grouping: &'a Grouping, callers: Batch) -> Self {
        let mut keys = Keys::new(context, grouping.keys.len());
        // Without keys, every caller has one group even if it has no rows.
        if grouping.keys.is_empty() {
            keys.origins = callers.positions();
        }
        Groups {
            context,
            grouping,
            callers,
            keys,
            accumulators: grouping.aggregates.iter().map(|_| Vec::new()).collect(),
            projectors: BTreeMap::new(),
            charge: context.meter.open(),
        }
    }

    pub async fn add(&mut self, batch: &Batch) -> Result<()> {
        let (context, grouping) = (self.context, self.grouping);
        let rows = batch.positions();
        let mut evaluator = Evaluator::of_batch(context, batch);
        let mut keys = Vec::with_capacity(grouping.keys.len());
        for (_, key) in &grouping.keys {
            keys.push(evaluator.values(key, &rows).await?);
        }
        let groups = if keys.is_empty() {
            (0..batch.len()).map(|row| batch.origin(row) as usize).collect()
        } else {
            self.keys.number(context, batch, &keys).await?
        };
        self.add_accumulators()?;
        let weights = weights_of(batch, &grouping.weights)?;
        for (position, (aggregate, accumulators)) in grouping.aggregates.iter().zip(&mut self.accumulators).enumerate()
        {
            if counts_rows(aggregate, batch) {
                for (group, weight) in groups.iter().zip(&weights) {
                    accumulators[*group].count_rows(*weight)?;
                }
                context.work(1 + groups.len() / 32).await;
                continue;
            }
            let arguments = evaluator.all_values(&aggregate.arguments, &rows).await?;
            if aggregate.aggregation == Aggregation::Projection {
                Box::pin(project(context, &mut self.projectors, position, &groups, &arguments)).await?;
                continue;
            }
            let mut work = context.tally();
            let mut bytes = 0;
            for (row, group) in groups.iter().enumerate() {
                let value = arguments[0].get(row);
                if work.add(value.size()) {
                    work.pay().await;
                }
                let fraction = arguments.get(1).map(|fractions| fractions.get(row));
                bytes += accumulators[*group].add(aggregate.aggregation, aggregate.is_distinct, value, fraction)?;
                if weights[row] > 1 && !aggregate.is_distinct {
                    accumulators[*group].repeat(aggregate.aggregation, value, weights[row] - 1)?;
                }
            }
            work.pay().await;
            self.charge.add(bytes)?;
        }
        Ok(())
    }

    fn add_accumulators(&mut self) -> Result<()> {
        for accumulators in &mut self.accumulators {
            self.charge
                .add((self.keys.len() - accumulators.len()) * size_of::<Accumulator>())?;
            accumulators.resize_with(self.keys.len(), Accumulator::default);
        }
        Ok(())
    }

    pub async fn finish(&mut self) -> Result<Vec<Batch>> {
        self.add_accumulators()?;
        let (context, grouping) = (self.context, self.grouping);
        let Keys {
            width,
            mut values,
            origins,
            ..
        } = mem::replace(&mut self.keys, Keys::new(context, 0));
        let mut accumulators = mem::take(&mut self.accumulators);
        for ((position, group), projector) in mem::take(&mut self.projectors) {
            accumulators[position][group] = Accumulator::of_result(Box::pin(projector.finish()).await?);
        }
        self.charge.set(0)?;
        let mut batches = Vec::new();
        for (number, origins) in origins.chunks(MAX_BATCH_ROWS).enumerate() {
            let groups = number * MAX_BATCH_ROWS..number * MAX_BATCH_ROWS + origins.len();
            let mut batch = self.callers.gather(origins, |_| true);
            for (index, (column, _)) in grouping.keys.iter().enumerate() {
                let keys = groups
                    .clone()
                    .map(|group| mem::take(&mut values[group * width + index]));
                batch.set(*column, Vector::Data(keys.collect()));
            }
            for (aggregate, accumulators) in grouping.aggregates.iter().zip(&mut accumulators) {
                let finish = |accumulator| {
                    let accumulator = mem::take::<Accumulator>(accumulator);
                    let result = match grouping.is_partial {
                        true => accumulator.finish_partially(aggregate.aggregation)?,
                        false => accumulator.finish(aggregate.aggregation)?,
                    };
                    result.charged(&context.meter)
                };
                let results = accumulators[groups.clone()].iter_mut().map(finish);
                batch.set(aggregate.column, Vector::Data(results.collect::<Result<_>>()?));
            }
            let bytes = batch.bytes();
            context.work_on(bytes).await;
            self.charge.add(bytes)?;
            batches.push(batch);
        }
        self.charge.set(0).map(|()| batches)
    }
}

/// Gives each row to the projector of its group. `position` is that of the aggregate.
async fn project<'a>(
    context: &'a Context,
    projectors: &mut BTreeMap<(usize, usize), Projector<'a>>,
    position: usize,
    groups: &[usize],
    arguments: &[Values],
) -> Result<()> {
    for (row, group) in groups.iter().enumerate() {
        let argument = |index: usize| arguments[index].get(row);
        let [data, configuration] = match arguments.get(5) {
            Some(options) => Projector::of_older_arguments([argument(3), argument(4), options.get(row)])?,
            None => [argument(3).clone(), argument(4).clone()],
        };
        let is_full = projectors.len() == MAX_PROJECTORS;
        let projector = match projectors.entry((position, *group)) {
            Entry::Vacant(_) if is_full => {
                let message =
                    format!("one aggregation can make at most {MAX_PROJECTORS} projections: use fewer groups");
                return Err(ErrorKind::ProcedureFailed.error(message));
            }
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(Projector::start(context, argument(0), &configuration).await?),
        };
        projector.add(argument(1), argument(2), &data).await?;
    }
    Ok(())
}

/// Returns whether an aggregate counts every row of a batch. Packed nodes and edges are never null.
fn counts_rows(aggregate: &Aggregate, batch: &Batch) -> bool {
    match aggregate.arguments.as_slice() {
        [] => true,
        [Expr::Column(column)] if aggregate.aggregation == Aggregation::Count && !aggregate.is_distinct => {
            matches!(batch.get(*column), Some(Vector::Nodes(_) | Vector::Edges(..)))
        }
        _ => false,
    }
}
