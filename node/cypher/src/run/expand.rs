//! The operator that makes any number of rows of each row. It opens a cursor for every row of a batch and reads their pages side by
//! side, and gives the rows in the order of its input.

use std::collections::VecDeque;
use std::sync::Arc;

use super::context::{Context, MAX_BATCH_ROWS};
use super::cursor::{self, Cursor};
use super::hash_join::JoinTable;
use super::join::join;
use super::{Row, bytes_of};
use crate::builtin::Native;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::{Callee, Source};

/// Cursors whose later pages are read together: they are those of nodes with many edges.
const READ_AHEAD: usize = 32;
/// Cursors that are open at once.
const MAX_OPEN: usize = 256;
const LEAST_PAGE_ROWS: usize = 16;

pub struct Expander<'a> {
    context: &'a Context,
    source: &'a Source,
    waiting: VecDeque<Row>,
    /// This is set when a join has had its first row.
    join_table: Option<Option<Arc<JoinTable>>>,
    open: VecDeque<Open<'a>>,
    /// For the rows that wait, and those that are ready.
    charge: Charge,
}

struct Open<'a> {
    /// None behind its last page.
    cursor: Option<Box<dyn Cursor + 'a>>,
    ready: VecDeque<Row>,
}

impl<'a> Expander<'a> {
    pub fn new(context: &'a Context, source: &'a Source) -> Self {
        Expander {
            context,
            source,
            waiting: VecDeque::new(),
            join_table: None,
            open: VecDeque::new(),
            charge: context.meter.open(),
        }
    }

    pub fn take(&mut self, rows: Vec<Row>) -> Result<()> {
        self.charge.add(bytes_of(&rows))?;
        self.waiting.extend(rows);
        Ok(())
    }

    /// So many rows, or fewer where its input is used up.
    pub async fn give(&mut self, wanted: usize) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        while rows.len() < wanted {
            match self.open.front_mut() {
                None if self.waiting.is_empty() => break,
                None => self.open_next(wanted).await?,
                Some(Open { ready, .. }) if !ready.is_empty() => {
                    rows.extend(ready.drain(..ready.len().min(wanted - rows.len())))
                }
                Some(Open { cursor: None, .. }) => drop(self.open.pop_front()),
                Some(Open { .. }) => self.read_pages(READ_AHEAD, wanted).await?,
            }
        }
        self.charge.release(bytes_of(&rows));
        Ok(rows)
    }

    async fn open_next(&mut self, wanted: usize) -> Result<()> {
        let (context, source) = (self.context, self.source);
        // Each scan reads the same keys, and each search of paths reads many by itself.
        let side_by_side = match source {
            Source::Scan(..) | Source::ScanInOrder { .. } | Source::Shortest { .. } | Source::Paths(_) => 1,
            Source::DistinctEnds(_) | Source::SmallestLookup(_) => READ_AHEAD,
            // Its rows are not charged before they are taken.
            Source::Call {
                procedure: Callee::Native(_, Native::Transactions),
                ..
            } => 1,
            _ => wanted.min(MAX_OPEN),
        };
        let rows = Vec::from_iter(self.waiting.drain(..side_by_side.min(self.waiting.len())));
        self.charge.release(bytes_of(&rows));
        if let (Source::Join(plan), None) = (source, &self.join_table) {
            self.join_table = Some(Box::pin(JoinTable::build(context, plan)).await?);
        }
        let cursors = match (source, &self.join_table) {
            (Source::Join(plan), Some(Some(table))) => {
                join(rows.into_iter().map(|row| table.clone().probe(context, plan, row)))
            }
            _ => join(rows.into_iter().map(|row| cursor::open(context, source, row))),
        };
        let cursors = cursors.await?;
        self.open.extend(cursors.into_iter().map(|cursor| Open {
            cursor: Some(cursor),
            ready: VecDeque::new(),
        }));
        self.read_pages(side_by_side, wanted).await
    }

    async fn read_pages(&mut self, cursors: usize, wanted: usize) -> Result<()> {
        let mut hungry = Vec::new();
        for open in &mut self.open {
            if hungry.len() < cursors && open.cursor.is_some() && open.ready.len() < MAX_BATCH_ROWS / 4 {
                hungry.push(open);
            }
        }
        let size = (wanted / hungry.len().max(1)).max(LEAST_PAGE_ROWS);
        let bytes: usize = join(hungry.into_iter().map(|open| open.read_page(size)))
            .await?
            .into_iter()
            .sum();
        self.context.work_on(bytes).await;
        self.charge.add(bytes)
    }
}

impl Open<'_> {
    /// Gives the bytes of its rows.
    async fn read_page(&mut self, size: usize) -> Result<usize> {
        let Some(cursor) = &mut self.cursor else {
            return Ok(0);
        };
        let rows = cursor.page(size).await?;
        self.cursor.take_if(|cursor| cursor.is_done());
        let bytes = bytes_of(&rows);
        self.ready.extend(rows);
        Ok(bytes)
    }
}
