//! Runs a subquery or an OPTIONAL MATCH once for a whole batch. Each row of the subquery names its caller as its origin.

use std::mem;

use super::{Expansion, Found};
use crate::error::Result;
use crate::plan::Operator;
use crate::run::batch::{Batch, Position};
use crate::run::context::Context;
use crate::run::join::Boxed;
use crate::run::pipeline::Pipeline;

pub struct Apply<'a> {
    context: &'a Context,
    operators: &'a [Operator],
    is_optional: bool,
    running: Option<Pipeline<'a>>,
    has_started: bool,
    /// The input rows before this one have had a row.
    answered: Position,
}

/// Returns whether operators can keep the rows of different callers apart.
pub fn runs_for_many_rows(operators: &[Operator]) -> bool {
    operators.iter().all(|operator| match operator {
        Operator::Filter(_)
        | Operator::Project(_)
        | Operator::Expand(_)
        | Operator::Aggregate(_)
        | Operator::Fold(_)
        | Operator::Distinct(_) => true,
        Operator::Sort { .. } | Operator::Skip(_) | Operator::Limit(_) | Operator::Update { .. } => false,
    })
}

impl<'a> Apply<'a> {
    pub fn new(context: &'a Context, operators: &'a [Operator], is_optional: bool) -> Self {
        Apply {
            context,
            operators,
            is_optional,
            running: None,
            has_started: false,
            answered: 0,
        }
    }

    async fn next_rows(&mut self, input: &Batch) -> Result<Option<Found>> {
        if !mem::replace(&mut self.has_started, true) {
            self.running = Some(Pipeline::for_callers(self.context, self.operators, input.clone()));
        }
        if let Some(pipeline) = &mut self.running
            && let Some(mut values) = pipeline.next().await?
        {
            let parents = mem::take(&mut values.origins);
            values.retain_columns(|column| input.get(column).is_none());
            let found = Found { parents, values };
            return Ok(Some(if self.is_optional {
                self.with_unmatched(found)
            } else {
                found
            }));
        }
        self.running = None;
        let parents = Vec::from_iter(self.answered..input.len() as Position);
        self.answered = input.len() as Position;
        let values = Batch::of_nulls(parents.len());
        Ok((self.is_optional && !parents.is_empty()).then_some(Found { parents, values }))
    }

    /// Inserts a row of nulls for each caller that the subquery has passed without a row.
    fn with_unmatched(&mut self, found: Found) -> Found {
        let mut parents = Vec::with_capacity(found.parents.len());
        let mut positions = Vec::with_capacity(found.parents.len());
        for parent in found.parents {
            parents.extend(self.answered..parent);
            self.answered = self.answered.max(parent + 1);
            positions.push(parents.len() as Position);
            parents.push(parent);
        }
        let values = if parents.len() == positions.len() {
            found.values
        } else {
            found.values.spread(&positions, parents.len())
        };
        Found { parents, values }
    }
}

impl Expansion for Apply<'_> {
    fn start(&mut self) {
        self.has_started = false;
        self.answered = 0;
    }

    fn next<'s>(&'s mut self, input: &'s Batch, _: usize) -> Boxed<'s, Result<Option<Found>>> {
        Box::pin(self.next_rows(input))
    }

    fn skip_to(&mut self, position: Position) -> bool {
        self.answered = self.answered.max(position);
        self.running
            .as_mut()
            .is_some_and(|pipeline| pipeline.skip_through(position - 1))
    }
}
