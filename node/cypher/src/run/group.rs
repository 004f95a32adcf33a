//! Aggregation. Groups come out in the order in which they were met.

use std::collections::BTreeMap;
use std::mem;

use super::Row;
use super::context::Context;
use super::evaluate::{evaluate, evaluate_all};
use super::join::join;
use crate::datum::{Datum, Ordered};
use crate::error::Result;
use crate::function::Accumulator;
use crate::meter::Charge;
use crate::plan::Grouping;

const GROUP_BYTES: usize = 96;

pub struct Groups<'a> {
    context: &'a Context,
    grouping: &'a Grouping,
    /// The row of the subquery's caller, whose variables outlive the aggregation.
    argument: Row,
    positions: BTreeMap<Vec<Ordered>, usize>,
    accumulators: Vec<Vec<Accumulator>>,
    charge: Charge,
}

/// Of one row: its key, and the arguments of each aggregate.
type Input = (Vec<Ordered>, Vec<Vec<Datum>>);

impl<'a> Groups<'a> {
    pub fn new(context: &'a Context, grouping: &'a Grouping, argument: Row) -> Self {
        Groups {
            context,
            grouping,
            argument,
            positions: BTreeMap::new(),
            accumulators: Vec::new(),
            charge: context.meter.open(),
        }
    }

    pub async fn add(&mut self, rows: Vec<Row>) -> Result<()> {
        let (context, grouping) = (self.context, self.grouping);
        for (key, arguments) in join(rows.into_iter().map(|row| input(context, grouping, row))).await? {
            let size = key
                .iter()
                .map(|key| &key.0)
                .chain(arguments.iter().flatten())
                .map(Datum::size)
                .sum();
            context.work_on(size).await;
            let position = self.position_of(key)?;
            let each = self.accumulators[position]
                .iter_mut()
                .zip(&grouping.aggregates)
                .zip(&arguments);
            for ((accumulator, aggregate), arguments) in each {
                self.charge
                    .add(accumulator.add(aggregate.aggregation, aggregate.is_distinct, arguments)?)?;
            }
        }
        Ok(())
    }

    fn position_of(&mut self, key: Vec<Ordered>) -> Result<usize> {
        if let Some(position) = self.positions.get(&key) {
            return Ok(*position);
        }
        let aggregates = &self.grouping.aggregates;
        let key_bytes: usize = key.iter().map(|Ordered(value)| value.uncharged_bytes()).sum();
        self.charge
            .add(GROUP_BYTES + key_bytes + aggregates.len() * size_of::<Accumulator>())?;
        self.positions.insert(key, self.accumulators.len());
        self.accumulators
            .push(aggregates.iter().map(|_| Accumulator::default()).collect());
        Ok(self.accumulators.len() - 1)
    }

    pub async fn finish(&mut self) -> Result<Vec<Row>> {
        if self.grouping.keys.is_empty() {
            self.position_of(Vec::new())?;
        }
        self.charge.set(0)?;
        let mut rows = vec![Row::default(); self.accumulators.len()];
        for (key, position) in mem::take(&mut self.positions) {
            let mut row = self.argument.clone();
            for ((column, _), Ordered(value)) in self.grouping.keys.iter().zip(key) {
                row.set(*column, value);
            }
            for (aggregate, accumulator) in self
                .grouping
                .aggregates
                .iter()
                .zip(mem::take(&mut self.accumulators[position]))
            {
                row.set(
                    aggregate.column,
                    accumulator
                        .finish(aggregate.aggregation)?
                        .charged(&self.context.meter)?,
                );
            }
            self.context.work_on(row.bytes()).await;
            self.charge.add(row.bytes())?;
            rows[position] = row;
        }
        self.charge.set(0).map(|()| rows)
    }
}

async fn input(context: &Context, grouping: &Grouping, mut row: Row) -> Result<Input> {
    let (mut key, mut arguments) = (Vec::with_capacity(grouping.keys.len()), Vec::new());
    for (_, value) in &grouping.keys {
        key.push(Ordered(evaluate(context, value, &mut row).await?));
    }
    for aggregate in &grouping.aggregates {
        arguments.push(evaluate_all(context, &aggregate.arguments, &mut row).await?);
    }
    Ok((key, arguments))
}
