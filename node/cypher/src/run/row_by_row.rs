//! Runs [`Update::RowByRow`](crate::plan::Update::RowByRow): each row passes through all steps before the next row begins.

use std::vec;

use super::batch::Batch;
use super::context::Context;
use super::group::Distinct;
use super::pipeline::{Pipeline, counted_off};
use super::{Row, bytes_of, read_ahead};
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::{Expr, Operator, identity};

struct Step<'a> {
    operators: &'a [Operator],
    state: State<'a>,
    /// The results of the step's last input row that have not entered the next step yet.
    pending: vec::IntoIter<Row>,
    /// This covers `pending`.
    charge: Charge,
}

/// What a step remembers from one row to the next.
enum State<'a> {
    Nothing,
    Distinct(Box<Distinct<'a>>),
    /// With the rows that are left to skip or to give, once that is known.
    Skip(&'a Expr, Option<usize>),
    Limit(&'a Expr, Option<usize>),
}

pub async fn run(context: &Context, steps: &[Vec<Operator>], rows: Vec<Row>) -> Result<Vec<Row>> {
    let mut running = Vec::from_iter(steps.iter().map(|operators| Step::new(context, operators)));
    let mut input = rows.into_iter();
    let mut output = Vec::new();
    let mut charge = context.meter.open();
    loop {
        let batch = Vec::from_iter(input.by_ref().take(context.batch_rows()));
        if batch.is_empty() {
            return Ok(output);
        }
        read_ahead::steps(context, steps, &batch).await;
        for row in batch {
            let mut next = Some((0, row));
            while let Some((position, row)) = next {
                let wanted = rows_wanted(context, &mut running[position..]).await?;
                match running.get_mut(position) {
                    Some(step) => step.take(context, row, wanted).await?,
                    None => {
                        charge.add(bytes_of(std::slice::from_ref(&row)))?;
                        output.push(row);
                    }
                }
                // The next row comes from the latest step that still has a result.
                let mut begun = running.iter_mut().enumerate().take(position + 1).rev();
                next = begun.find_map(|(position, step)| Some((position + 1, step.pending.next()?)));
            }
        }
    }
}

/// Returns how many results of the first step a later `LIMIT` can still use.
async fn rows_wanted(context: &Context, steps: &mut [Step<'_>]) -> Result<usize> {
    let mut keeps_rows = true;
    for step in steps.iter_mut().skip(1).take_while(|step| !step.writes()) {
        if let State::Limit(count, left) = &mut step.state {
            counted_off(context, count, left, 0).await?;
            return Ok(left.filter(|left| keeps_rows || *left == 0).unwrap_or(usize::MAX));
        }
        keeps_rows &= step
            .operators
            .iter()
            .all(|operator| matches!(operator, Operator::Project(_)));
    }
    Ok(usize::MAX)
}

impl<'a> Step<'a> {
    fn new(context: &'a Context, operators: &'a [Operator]) -> Self {
        let state = match operators {
            [Operator::Distinct(columns)] => State::Distinct(Box::new(Distinct::new(context, columns))),
            [Operator::Skip(count)] => State::Skip(count, None),
            [Operator::Limit(count)] => State::Limit(count, None),
            _ => State::Nothing,
        };
        Step {
            operators,
            state,
            pending: vec::IntoIter::default(),
            charge: context.meter.open(),
        }
    }

    fn writes(&self) -> bool {
        self.operators
            .iter()
            .any(|operator| matches!(operator, Operator::Update { .. }))
    }

    /// Computes the results of one row. It stops when it has as many as are wanted.
    async fn take(&mut self, context: &'a Context, row: Row, wanted: usize) -> Result<()> {
        if wanted == 0 && !self.writes() {
            return Ok(());
        }
        let passes = match &mut self.state {
            State::Nothing => {
                self.charge.set(0)?;
                let mut pipeline = Pipeline::new(context, self.operators, &row);
                let mut results = Vec::new();
                while let Some(batch) = pipeline.next().await? {
                    let rows = Vec::from_iter(batch.rows());
                    self.charge.add(bytes_of(&rows))?;
                    results.extend(rows);
                    if results.len() >= wanted {
                        break;
                    }
                }
                self.pending = results.into_iter();
                return Ok(());
            }
            State::Distinct(distinct) => {
                let mut batch = Batch::of_row(&row);
                distinct.retain_new(&mut batch).await?;
                !batch.is_empty()
            }
            State::Skip(count, left) => counted_off(context, count, left, 1).await? == 0,
            State::Limit(count, left) => counted_off(context, count, left, 1).await? == 1,
        };
        if passes {
            if let Some(profile) = &context.profile {
                profile.note_rows(identity(&self.operators[0]), 1);
            }
            self.pending = vec![row].into_iter();
        }
        Ok(())
    }
}
