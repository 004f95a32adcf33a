//! Expands rows by a source that searches for each row by itself. The cursors of many rows read their pages side by side.

use std::collections::VecDeque;

use super::{Expansion, Found};
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::{Callee, Live, Source};
use crate::run::batch::{Batch, Position};
use crate::run::context::{Context, MAX_BATCH_ROWS};
use crate::run::cursor::{self, Opened};
use crate::run::join::{Boxed, join};

/// At most so many cursors read their first pages together.
const MAX_OPEN: usize = 256;
/// So many cursors read their later pages together.
const READ_AHEAD: usize = 32;
const LEAST_PAGE_ROWS: usize = 16;

pub struct Cursors<'a> {
    context: &'a Context,
    source: &'a Source,
    live: Live<'a>,
    next_row: usize,
    open: VecDeque<Open<'a>>,
    /// This covers the rows that are ready.
    charge: Charge,
}

struct Open<'a> {
    row: Position,
    /// This is none after the last page.
    cursor: Option<Opened<'a>>,
    ready: Batch,
}

impl<'a> Cursors<'a> {
    pub fn new(context: &'a Context, source: &'a Source, live: Live<'a>) -> Self {
        Cursors {
            context,
            source,
            live,
            next_row: 0,
            open: VecDeque::new(),
            charge: context.meter.open(),
        }
    }

    async fn next_rows(&mut self, input: &Batch, wanted: usize) -> Result<Option<Found>> {
        let mut parents = Vec::new();
        let mut values = Batch::default();
        while parents.len() < wanted {
            match self.open.front_mut() {
                None if self.next_row == input.len() => break,
                None => self.open_next(input, wanted).await?,
                Some(Open { row, ready, .. }) if !ready.is_empty() => {
                    let rows = ready.take_front(wanted - parents.len());
                    self.charge.release(rows.bytes());
                    parents.resize(parents.len() + rows.len(), *row);
                    values.append(rows);
                }
                Some(Open { cursor: None, .. }) => drop(self.open.pop_front()),
                Some(Open { .. }) => self.read_pages(input, READ_AHEAD, wanted).await?,
            }
        }
        Ok((!parents.is_empty()).then_some(Found { parents, values }))
    }

    async fn open_next(&mut self, input: &Batch, wanted: usize) -> Result<()> {
        let (context, source) = (self.context, self.source);
        // Each scan reads the same keys, and each search of paths reads many by itself.
        let side_by_side = match source {
            Source::Scan(..)
            | Source::ScanInOrder { .. }
            | Source::Incident(_)
            | Source::Shortest { .. }
            | Source::Paths(_)
            | Source::Choice(_) => 1,
            Source::DistinctEnds(_) | Source::SmallestLookup(_) => READ_AHEAD,
            // A procedure may hold a file or much memory while it runs.
            Source::Call {
                procedure: Callee::Native { .. },
                ..
            } => 1,
            _ => wanted.min(MAX_OPEN),
        };
        let rows = self.next_row..input.len().min(self.next_row + side_by_side);
        self.next_row = rows.end;
        context.work(rows.len() * (1 + input.width() / 4)).await;
        let cursors = join(
            rows.clone()
                .map(|row| cursor::open(context, source, self.live, input.row(row))),
        )
        .await?;
        self.open.extend(rows.zip(cursors).map(|(row, cursor)| Open {
            row: row as Position,
            cursor: Some(cursor),
            ready: Batch::default(),
        }));
        self.read_pages(input, side_by_side, wanted).await
    }

    async fn read_pages(&mut self, input: &Batch, cursors: usize, wanted: usize) -> Result<()> {
        let is_hungry = |open: &&mut Open| open.cursor.is_some() && open.ready.len() < MAX_BATCH_ROWS / 4;
        let hungry = Vec::from_iter(self.open.iter_mut().filter(is_hungry).take(cursors));
        let size = (wanted / hungry.len().max(1)).max(LEAST_PAGE_ROWS);
        let pages = join(hungry.into_iter().map(|open| open.read_page(input, size))).await?;
        let bytes = pages.into_iter().sum();
        self.context.work_on(bytes).await;
        self.charge.add(bytes)
    }
}

impl Open<'_> {
    /// Returns the bytes of the page.
    async fn read_page(&mut self, input: &Batch, size: usize) -> Result<usize> {
        let Some(cursor) = &mut self.cursor else {
            return Ok(0);
        };
        let mut page = cursor.page(size).await?;
        self.cursor.take_if(|cursor| cursor.is_done());
        if page.is_empty() {
            return Ok(0);
        }
        page.retain_columns(|column| input.get(column).is_none());
        let bytes = page.bytes();
        self.ready.append(page);
        Ok(bytes)
    }
}

impl Expansion for Cursors<'_> {
    fn start(&mut self) {
        self.next_row = 0;
    }

    fn next<'s>(&'s mut self, input: &'s Batch, wanted: usize) -> Boxed<'s, Result<Option<Found>>> {
        Box::pin(self.next_rows(input, wanted))
    }

    fn skip_to(&mut self, position: Position) -> bool {
        let skipped = self.open.partition_point(|open| open.row < position);
        let mut has_left_work = false;
        for open in self.open.drain(..skipped) {
            has_left_work |= open.cursor.is_some();
            self.charge.release(open.ready.bytes());
        }
        self.next_row = self.next_row.max(position as usize);
        has_left_work
    }
}
