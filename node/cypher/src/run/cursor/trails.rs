//! Patterns of variable length: depth first, a batch of trails at a time. Memory grows with the depth and not with the width of a
//! level, and a LIMIT ends the search early.

use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::Cursor;
use super::hop::{arrived, passable, trail};
use crate::datum::Edge;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::Hop;
use crate::run::Row;
use crate::run::adjacency::Adjacency;
use crate::run::context::Context;
use crate::run::join::{Boxed, join};
use crate::syntax::tree::Length;

/// Trails that are extended together, for the rows of a page.
const ROWS_PER_TRAIL: usize = 4;
const OPEN_BYTES: usize = 256;

pub struct Trails<'a> {
    context: &'a Context,
    hop: &'a Hop,
    length: Length,
    row: Row,
    stack: Vec<Open>,
    charge: Charge,
    /// The trail without an edge, until it is given.
    empty: Option<Row>,
    /// Of all that were met, wherever they end.
    pub longest: usize,
}

/// A trail that may go on.
struct Open {
    edges: Vec<Arc<Edge>>,
    end: EntityId,
    /// Once its first page was read.
    adjacency: Option<Adjacency>,
}

impl Open {
    fn bytes(&self) -> usize {
        OPEN_BYTES + size_of_val(self.edges.as_slice())
    }

    async fn next_edges(&mut self, context: &Context, hop: &Hop, row: &Row, size: usize) -> Result<Vec<Arc<Edge>>> {
        let adjacency = self
            .adjacency
            .get_or_insert_with(|| Adjacency::new(context, self.end, hop.direction, &hop.types, None));
        let mut edges = adjacency.page(context, size).await?;
        context.work(edges.len() * (1 + self.edges.len() / 4)).await;
        edges.retain(|edge| self.edges.iter().all(|taken| taken.id != edge.id));
        passable(context, hop, row, self.end, edges).await
    }
}

impl<'a> Trails<'a> {
    pub fn new(context: &'a Context, hop: &'a Hop, from: EntityId, length: Length, row: Row) -> Self {
        let start = Open {
            edges: Vec::new(),
            end: from,
            adjacency: None,
        };
        Trails {
            context,
            hop,
            length,
            stack: (length.max >= length.min.max(1)).then_some(start).into_iter().collect(),
            charge: context.meter.open(),
            empty: arrived(hop, &row, from, || trail(hop, &[])).filter(|_| length.min == 0),
            row,
            longest: 0,
        }
    }

    fn push(&mut self, open: Open) -> Result<()> {
        self.charge.add(open.bytes())?;
        self.stack.push(open);
        Ok(())
    }
}

impl Cursor for Trails<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Vec<Row>>> {
        Box::pin(async move {
            let (context, hop) = (self.context, self.hop);
            let mut batch = self
                .stack
                .split_off(self.stack.len().saturating_sub(size.div_ceil(ROWS_PER_TRAIL)));
            let (row, size) = (&self.row, size / batch.len().max(1));
            let pages = join(batch.iter_mut().map(|open| open.next_edges(context, hop, row, size))).await?;
            let (mut rows, mut charge) = (Vec::from_iter(self.empty.take()), context.meter.open());
            for (open, page) in batch.into_iter().zip(pages) {
                let extend = |edge: Arc<Edge>| Open {
                    end: edge.other_end(open.end),
                    edges: [&open.edges[..], &[edge]].concat(),
                    adjacency: None,
                };
                let longer = Vec::from_iter(page.into_iter().map(extend));
                self.charge.release(open.bytes());
                if open.adjacency.as_ref().is_some_and(|adjacency| !adjacency.is_done()) {
                    self.push(open)?;
                }
                for open in longer {
                    self.longest = self.longest.max(open.edges.len());
                    if open.edges.len() >= self.length.min
                        && let Some(row) = arrived(hop, &self.row, open.end, || trail(hop, &open.edges))
                    {
                        charge.add(row.bytes())?;
                        rows.push(row);
                    }
                    if open.edges.len() < self.length.max {
                        self.push(open)?;
                    }
                }
            }
            Ok(rows)
        })
    }

    fn is_done(&self) -> bool {
        self.stack.is_empty() && self.empty.is_none()
    }
}
