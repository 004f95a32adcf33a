//! Finds all trails of a quantified path pattern, depth first and a batch of trails at a time.

use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::{Repetition, Search};
use crate::error::Result;
use crate::meter::Charge;
use crate::run::Row;
use crate::run::batch::Batch;
use crate::run::cursor::Cursor;
use crate::run::cursor::trail::fits;
use crate::run::evaluate::filter;
use crate::run::join::Boxed;

type Trail = Vec<Arc<Repetition>>;

pub struct Repeat<'a> {
    search: Search<'a>,
    stack: Vec<Trail>,
    charge: Charge,
}

fn bytes_of(trail: &Trail) -> usize {
    size_of::<Trail>() + size_of_val(trail.as_slice())
}

impl<'a> Repeat<'a> {
    pub(super) fn new(search: Search<'a>) -> Self {
        Repeat {
            charge: search.context.meter.open(),
            search,
            stack: vec![Trail::new()],
        }
    }

    fn end_of(&self, trail: &Trail) -> EntityId {
        trail.last().map_or(self.search.start, |last| last.end)
    }

    async fn next_rows(&mut self, size: usize) -> Result<Vec<Row>> {
        let segment = &self.search.plan.segments[0];
        let mut trails = self.stack.split_off(self.stack.len().saturating_sub(size));
        self.charge.release(trails.iter().map(bytes_of).sum());
        if let Some(condition) = self.search.plan.filter.as_ref().filter(|_| !trails.is_empty()) {
            let rows = Batch::of_rows(trails.iter().map(|trail| self.search.row_of(trail)).collect());
            let passing = filter(self.search.context, condition, &rows).await?;
            trails = passing
                .into_iter()
                .map(|position| std::mem::take(&mut trails[position as usize]))
                .collect();
        }
        let matches = |trail: &&Trail| {
            trail.len() >= segment.bounds().min && fits(segment.end, &self.search.row, self.end_of(trail))
        };
        let rows = trails
            .iter()
            .filter(matches)
            .map(|trail| self.search.row_of(trail))
            .collect();

        trails.retain(|trail| trail.len() < segment.bounds().max);
        let ends = trails.iter().map(|trail| self.end_of(trail)).collect();
        let repetitions = self.search.repetitions(0, ends).await?;
        for trail in trails {
            for next in &repetitions[&self.end_of(&trail)] {
                self.search.context.work(1 + trail.len() / 4).await;
                if !trail.iter().any(|taken| taken.excludes(next)) {
                    let longer = [trail.as_slice(), std::slice::from_ref(next)].concat();
                    self.charge.add(bytes_of(&longer))?;
                    self.stack.push(longer);
                }
            }
        }
        Ok(rows)
    }
}

impl Cursor for Repeat<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(async move { self.next_rows(size).await.map(Batch::of_rows) })
    }

    fn is_done(&self) -> bool {
        self.stack.is_empty()
    }
}
