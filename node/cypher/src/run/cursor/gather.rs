//! Gives the rows of a fragment for all partitions. The statement's caller may have the fragment run elsewhere. For all slots
//! that it gives no result for, the fragment runs here.

use std::collections::VecDeque;

use kotoba_graph::id::Slot;

use super::Cursor;
use crate::datum::Datum;
use crate::error::Result;
use crate::fragment::{Field, PartialResult};
use crate::meter::Charge;
use crate::plan::Gather;
use crate::run::batch::{Batch, Vector};
use crate::run::context::{Context, lock};
use crate::run::join::{Boxed, until};
use crate::run::pipeline::Pipeline;

/// What a statement and its caller tell each other about its fragment.
pub struct FragmentExchange {
    pub is_wanted: bool,
    pub results: Option<Vec<PartialResult>>,
    /// The first and the last slot that the scan of a fragment reads.
    pub slots: (Slot, Slot),
}

pub struct Gathering<'a> {
    context: &'a Context,
    gather: &'a Gather,
    pieces: VecDeque<Piece<'a>>,
    /// This covers the rows that are given.
    charge: Charge,
}

enum Piece<'a> {
    Given(Batch),
    Waiting((Slot, Slot)),
    Running(Box<Pipeline<'a>>),
}

impl<'a> Gathering<'a> {
    pub async fn open(context: &'a Context, gather: &'a Gather) -> Result<Self> {
        let mut results = Vec::new();
        // Only this run knows the changes of its transaction.
        if lock(&context.changes).is_empty() {
            lock(&context.fragments).is_wanted = true;
            results = until(|| lock(&context.fragments).results.take()).await;
        }
        results.sort_by_key(|result| result.slots);
        let mut this = Gathering {
            context,
            gather,
            pieces: VecDeque::new(),
            charge: context.meter.open(),
        };
        let mut unread = Some(Slot::FIRST);
        for PartialResult { slots, rows, work, .. } in results {
            let before = slots.0.number().checked_sub(1).and_then(Slot::new);
            let gap = unread.zip(before).filter(|(first, last)| first <= last);
            this.pieces.extend(gap.map(Piece::Waiting));
            unread = slots.1.next();
            this.add_rows(rows).await?;
            if let Some(profile) = &context.profile {
                let operators = context.plan.identities(&gather.operators);
                for (operator, work) in operators.into_iter().zip(work) {
                    profile.add(operator, work);
                }
            }
        }
        this.pieces
            .extend(unread.map(|first| Piece::Waiting((first, Slot::LAST))));
        Ok(this)
    }

    async fn add_rows(&mut self, rows: Vec<Vec<Field>>) -> Result<()> {
        let mut batch = Batch::of_nulls(rows.len());
        let mut rows = Vec::from_iter(rows.into_iter().map(Vec::into_iter));
        for column in &self.gather.outputs {
            let values = rows.iter_mut().map(|row| row.next().map_or(Datum::Null, Datum::from));
            let values = values.map(|value| value.charged(&self.context.meter));
            batch.set(*column, Vector::Data(values.collect::<Result<_>>()?));
        }
        self.charge.add(batch.bytes())?;
        self.context.work_on(batch.bytes()).await;
        self.pieces.push_back(Piece::Given(batch));
        Ok(())
    }

    async fn next_rows(&mut self, size: usize) -> Result<Batch> {
        while let Some(piece) = self.pieces.front_mut() {
            match piece {
                Piece::Given(batch) if !batch.is_empty() => {
                    let rows = batch.take_front(size);
                    self.charge.release(rows.bytes());
                    return Ok(rows);
                }
                Piece::Given(_) => drop(self.pieces.pop_front()),
                Piece::Waiting(slots) => {
                    lock(&self.context.fragments).slots = *slots;
                    let pipeline = Pipeline::over(self.context, &self.gather.operators, Batch::of_nulls(1));
                    *piece = Piece::Running(Box::new(pipeline));
                }
                Piece::Running(pipeline) => match pipeline.next().await? {
                    Some(rows) => return Ok(rows),
                    None => drop(self.pieces.pop_front()),
                },
            }
        }
        Ok(Batch::default())
    }
}

impl Cursor for Gathering<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(self.next_rows(size))
    }

    fn is_done(&self) -> bool {
        self.pieces.is_empty()
    }
}
