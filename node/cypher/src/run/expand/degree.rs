//! Counts the edges of the nodes of a batch. A node without edges gives no row.

use std::ops::Range;

use kotoba_graph::local::PREFETCHED_NODES;

use super::{Expansion, Found};
use crate::datum::Datum;
use crate::error::Result;
use crate::plan::Hop;
use crate::run::adjacency::Adjacency;
use crate::run::batch::{Batch, Position};
use crate::run::context::{Context, MAX_BATCH_ROWS};
use crate::run::edge_pattern::EdgePattern;
use crate::run::join::Boxed;
use crate::run::local::Section;
use crate::run::slot_tables;
use crate::run::sweep::Frontier;

pub struct Degrees<'a> {
    context: &'a Context,
    hop: &'a Hop,
    pattern: EdgePattern<'a>,
    next_row: usize,
}

/// The work on some consecutive input rows.
struct Counting {
    first_row: usize,
    degrees: Vec<usize>,
    /// A table of the statement has given these degrees already. This is empty without such a table.
    known: Vec<Option<usize>>,
    opened: usize,
    frontier: Frontier<usize>,
}

impl<'a> Degrees<'a> {
    pub fn new(context: &'a Context, hop: &'a Hop) -> Self {
        Degrees {
            context,
            hop,
            pattern: EdgePattern::of(context, hop),
            next_row: 0,
        }
    }

    /// Returns whether a read is needed.
    fn count(&self, section: &mut Section, input: &Batch, counting: &mut Counting) -> bool {
        while !section.is_spent() {
            if let Some((index, adjacency)) = counting.frontier.front()
                && !adjacency.must_read()
            {
                counting.degrees[*index] += adjacency.count(self.context, section);
                if adjacency.is_done() {
                    counting.frontier.pop();
                }
                continue;
            }
            if counting.opened == counting.degrees.len() {
                return !counting.frontier.is_empty();
            }
            let starts = input.get(self.hop.from);
            let is_known = |index: usize| counting.known.get(index).is_some_and(Option::is_some);
            let node_at = |index: usize| starts?.node(counting.first_row + index).filter(|_| !is_known(index));
            if counting.opened.is_multiple_of(PREFETCHED_NODES) {
                let indexes = (counting.opened..counting.degrees.len()).take(PREFETCHED_NODES);
                self.pattern
                    .prefetch(section, &Vec::from_iter(indexes.filter_map(node_at)));
            }
            if let Some(node) = node_at(counting.opened) {
                let adjacency = Adjacency::open(self.context, section, &self.pattern, node, None);
                counting.frontier.push(counting.opened, adjacency);
            }
            counting.opened += 1;
        }
        false
    }

    async fn known_degrees(&self, input: &Batch, rows: Range<usize>) -> Option<Vec<Option<usize>>> {
        self.hop.types.is_empty().then_some(())?;
        let rows = Vec::from_iter(rows.map(|row| row as Position));
        let subjects = slot_tables::subjects(input.get(self.hop.from), &rows)?;
        Box::pin(slot_tables::degrees(self.context, self.hop.direction, &subjects)).await
    }

    async fn next_rows(&mut self, input: &Batch, wanted: usize) -> Result<Option<Found>> {
        while self.next_row < input.len() {
            let rows = self.next_row..input.len().min(self.next_row + wanted);
            let known = self.known_degrees(input, rows.clone()).await.unwrap_or_default();
            let mut degrees = Vec::from_iter(known.iter().map(|degree| degree.unwrap_or(0)));
            degrees.resize(rows.len(), 0);
            let mut counting = Counting {
                first_row: self.next_row,
                degrees,
                known,
                opened: 0,
                frontier: Frontier::default(),
            };
            self.next_row += counting.degrees.len();
            while counting.opened < counting.degrees.len() || !counting.frontier.is_empty() {
                if self
                    .context
                    .locally(|section| self.count(section, input, &mut counting))
                    .await
                {
                    counting.frontier.read(self.context, 4 * MAX_BATCH_ROWS).await?;
                }
            }
            let rows = (counting.first_row as Position..).zip(counting.degrees);
            let (parents, degrees): (Vec<_>, Vec<_>) = rows
                .filter(|(_, degree)| *degree > 0)
                .map(|(row, degree)| (row, Datum::Integer(degree as i64)))
                .unzip();
            if !parents.is_empty() {
                let values = Batch::of_column(self.hop.edge, degrees);
                return Ok(Some(Found { parents, values }));
            }
        }
        Ok(None)
    }
}

impl Expansion for Degrees<'_> {
    fn start(&mut self) {
        self.next_row = 0;
    }

    fn next<'s>(&'s mut self, input: &'s Batch, wanted: usize) -> Boxed<'s, Result<Option<Found>>> {
        Box::pin(self.next_rows(input, wanted))
    }

    fn skip_to(&mut self, position: Position) -> bool {
        self.next_row = self.next_row.max(position as usize);
        false
    }
}
