//! Reads the first entries of several indexes side by side, and continues with the one that has the fewest.

use std::mem;

use super::{Cursor, Opened, lookup};
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::Lookup;
use crate::run::Row;
use crate::run::batch::Batch;
use crate::run::context::Context;
use crate::run::join::{Boxed, join};

/// If every index has more entries, the first one is read.
const MAX_COUNTED: usize = 1_000;

struct Contender<'a> {
    cursor: Opened<'a>,
    counted: Batch,
    charge: Charge,
}

pub async fn open<'a>(context: &'a Context, lookups: &'a [Lookup], row: Row) -> Result<Opened<'a>> {
    let cursors = join(
        lookups
            .iter()
            .map(|planned| lookup::open_planned(context, planned, row.clone())),
    )
    .await?;
    let mut contenders = Vec::from_iter(cursors.into_iter().map(|cursor| Contender {
        cursor,
        counted: Batch::default(),
        charge: context.meter.open(),
    }));
    loop {
        let ended = contenders
            .iter()
            .enumerate()
            .filter(|(_, contender)| contender.cursor.is_done());
        let smallest = ended
            .map(|(position, contender)| (contender.counted.len(), position))
            .min();
        let (fewest, winner) = smallest.unwrap_or((MAX_COUNTED, 0));
        let undecided = contenders
            .iter_mut()
            .filter(|contender| !contender.cursor.is_done() && contender.counted.len() < fewest);
        if join(undecided.map(Contender::count)).await?.is_empty() {
            return Ok(Box::new(contenders.swap_remove(winner)));
        }
    }
}

impl Contender<'_> {
    async fn count(&mut self) -> Result<()> {
        let rows = self.cursor.page(self.counted.len().max(16)).await?;
        self.charge.add(rows.bytes())?;
        self.counted.append(rows);
        Ok(())
    }
}

impl Cursor for Contender<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        if self.counted.is_empty() {
            return self.cursor.page(size);
        }
        self.charge.release(usize::MAX);
        Box::pin(std::future::ready(Ok(mem::take(&mut self.counted))))
    }

    fn is_done(&self) -> bool {
        self.counted.is_empty() && self.cursor.is_done()
    }
}
