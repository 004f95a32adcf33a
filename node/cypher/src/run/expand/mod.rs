//! The operator that makes any number of rows of each row. Its output is in the order of its input.

mod apply;
mod cursors;
mod degree;
mod factor;
mod hash_join;
mod hop;
mod intersection;

pub use self::apply::runs_for_many_rows;
use super::batch::{Batch, Position};
use super::context::Context;
use super::join::Boxed;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::{Live, Source};

pub struct Expander<'a> {
    context: &'a Context,
    live: Live<'a>,
    input: Batch,
    expansion: Box<dyn Expansion + 'a>,
    charge: Charge,
}

/// Some new rows.
struct Found {
    /// The position of each row's input row.
    parents: Vec<Position>,
    /// The values that the source has added.
    values: Batch,
}

trait Expansion: Send {
    /// Begins with a new input.
    fn start(&mut self);

    /// Returns at least one row and at most about `wanted`, or none if the input is used up.
    fn next<'s>(&'s mut self, input: &'s Batch, wanted: usize) -> Boxed<'s, Result<Option<Found>>>;

    /// Gives no more rows for the input rows before a position. Returns whether that has left out work that had begun.
    fn skip_to(&mut self, position: Position) -> bool;
}

impl<'a> Expander<'a> {
    pub fn new(context: &'a Context, source: &'a Source, live: Live<'a>) -> Self {
        let expansion: Box<dyn Expansion> = match source {
            Source::Hop(hop) if hop.length.is_none() => Box::new(hop::Hops::new(context, hop, live)),
            Source::Degree(hop) => Box::new(degree::Degrees::new(context, hop)),
            Source::Factor(factor) => Box::new(factor::Factors::new(context, factor)),
            Source::Join(join) => Box::new(hash_join::HashJoin::new(context, source, join, live)),
            Source::Apply { branches, is_optional } if branches.len() == 1 && runs_for_many_rows(&branches[0]) => {
                Box::new(apply::Apply::new(context, &branches[0], *is_optional))
            }
            _ => Box::new(cursors::Cursors::new(context, source, live)),
        };
        Expander {
            context,
            live,
            input: Batch::default(),
            expansion,
            charge: context.meter.open(),
        }
    }

    pub fn take(&mut self, input: Batch) -> Result<()> {
        self.charge.set(input.bytes())?;
        self.input = input;
        self.expansion.start();
        Ok(())
    }

    /// Returns none if the input is used up.
    pub async fn give(&mut self, wanted: usize) -> Result<Option<Batch>> {
        if self.input.is_empty() {
            return Ok(None);
        }
        let Some(Found { parents, mut values }) = self.expansion.next(&self.input, wanted).await? else {
            self.input = Batch::default();
            self.charge.release(usize::MAX);
            return Ok(None);
        };
        values.retain_columns(|column| self.live.has(column));
        let mut output = self
            .input
            .gather(&parents, |column| self.live.has(column) && values.get(column).is_none());
        output.extend_columns(values);
        self.context.work(1 + output.len() * (1 + output.width()) / 16).await;
        Ok(Some(output))
    }

    /// Gives no more rows for the callers up to this one. Returns whether that has left out work that had begun.
    pub fn skip_through(&mut self, origin: Position) -> bool {
        let position = self.input.origins.partition_point(|own| *own <= origin);
        position > 0 && self.expansion.skip_to(position as Position)
    }
}
