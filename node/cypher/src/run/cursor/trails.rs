//! Patterns of variable length: depth first, a batch of trails at a time. Memory grows with the depth and not with the width of a
//! level, and a LIMIT ends the search early.

use std::mem;

use kotoba_graph::id::EntityId;

use super::Cursor;
use super::trail::{fits, passable, trail};
use crate::datum::Datum;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::Hop;
use crate::run::Row;
use crate::run::batch::{Batch, Vector};
use crate::run::context::Context;
use crate::run::edge_pattern::EdgePattern;
use crate::run::join::Boxed;
use crate::run::packed_edge::PackedEdge;
use crate::run::sweep::{Sweep, Swept};
use crate::syntax::tree::Length;

const LEVEL_BYTES: usize = 512;

pub struct Trails<'a> {
    context: &'a Context,
    hop: &'a Hop,
    length: Length,
    row: Row,
    start: EntityId,
    /// The level at position n extends trails of n edges.
    levels: Vec<Level<'a>>,
    /// The trail without an edge has yet to be given.
    has_empty_trail: bool,
    keeps_edges: bool,
    /// Of all that were met, wherever they end.
    pub longest: usize,
}

/// Some trails of the same length, and the search for their next edges.
struct Level<'a> {
    /// The last edge of each trail, with the position of the rest of the trail in the level before.
    last_steps: Vec<Swept>,
    sweep: Sweep<'a>,
    _charge: Charge,
}

impl<'a> Trails<'a> {
    /// If `keeps_edges` is false, the rows have only the ends of the trails.
    pub fn new(
        context: &'a Context,
        hop: &'a Hop,
        start: EntityId,
        length: Length,
        row: Row,
        keeps_edges: bool,
    ) -> Self {
        let first = Level {
            last_steps: Vec::new(),
            sweep: Sweep::new(context, EdgePattern::of(context, hop), vec![start]),
            _charge: context.meter.open(),
        };
        Trails {
            context,
            hop,
            length,
            start,
            levels: Vec::from_iter((length.max >= length.min.max(1)).then_some(first)),
            has_empty_trail: length.min == 0 && fits(hop.to, &row, start),
            row,
            keeps_edges,
            longest: 0,
        }
    }

    /// Returns the edges of the trail at a position of the last level, from its end to its start.
    fn edges_before(&self, mut position: usize) -> impl Iterator<Item = PackedEdge> {
        self.levels[1..].iter().rev().map(move |level| {
            let step = level.last_steps[position];
            position = step.position;
            step.edge
        })
    }

    async fn next_rows(&mut self, size: usize) -> Result<Batch> {
        let (context, hop) = (self.context, self.hop);
        if mem::take(&mut self.has_empty_trail) {
            return Ok(self.batch(vec![Datum::Node(self.start)], vec![trail(context, hop, &[])]));
        }
        let length = self.levels.len();
        let Some(level) = self.levels.last_mut() else {
            return Ok(Batch::default());
        };
        // A long trail takes long to compare with its next edge, and to copy.
        let mut steps = level.sweep.page(size.div_ceil(1 + length / 64)).await?;
        context.work(steps.len() * (1 + length) / 8).await;
        steps.retain(|step| self.edges_before(step.position).all(|taken| taken.id != step.edge.id));
        let steps = passable(context, hop, &self.row, steps).await?;

        let (mut ends, mut trails, mut charge) = (Vec::new(), Vec::new(), context.meter.open());
        for step in steps
            .iter()
            .filter(|step| length >= self.length.min && fits(hop.to, &self.row, step.to()))
        {
            ends.push(Datum::Node(step.to()));
            if self.keeps_edges {
                let mut edges = Vec::from_iter([step.edge].into_iter().chain(self.edges_before(step.position)));
                edges.reverse();
                context.work(length).await;
                let list = trail(context, hop, &edges);
                charge.add(list.uncharged_bytes())?;
                trails.push(list);
            }
        }
        if !steps.is_empty() {
            self.longest = self.longest.max(length);
            if length < self.length.max {
                self.descend(steps)?;
            }
        }
        while self.levels.pop_if(|level| level.sweep.is_done()).is_some() {}
        Ok(self.batch(ends, trails))
    }

    fn descend(&mut self, last_steps: Vec<Swept>) -> Result<()> {
        let context = self.context;
        let mut charge = context.meter.open();
        charge.add(LEVEL_BYTES + 2 * size_of_val(last_steps.as_slice()))?;
        let ends = last_steps.iter().map(Swept::to).collect();
        self.levels.push(Level {
            last_steps,
            sweep: Sweep::new(context, EdgePattern::of(context, self.hop), ends),
            _charge: charge,
        });
        Ok(())
    }

    fn batch(&self, ends: Vec<Datum>, trails: Vec<Datum>) -> Batch {
        let mut batch = Batch::of_column(self.hop.to.column, ends);
        if self.keeps_edges {
            batch.set(self.hop.edge, Vector::Data(trails));
        }
        batch
    }
}

impl Cursor for Trails<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(self.next_rows(size))
    }

    fn is_done(&self) -> bool {
        self.levels.is_empty() && !self.has_empty_trail
    }
}
