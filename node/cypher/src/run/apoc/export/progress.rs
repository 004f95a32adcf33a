//! The text of an export that has not been returned yet, and the counters that each row reports.

use std::mem;
use std::time::Duration;

use crate::datum::Datum;
use crate::error::Result;
use crate::meter::Charge;
use crate::run::apoc::options::Config;
use crate::run::apoc::subgraph::Element;
use crate::run::{Invocation, Request};

const DEFAULT_BATCH_SIZE: i64 = 20_000;

pub struct Progress<'a> {
    call: &'a Invocation<'a>,
    source: String,
    /// This is none for a format that is returned in one row.
    pub batch_size: Option<usize>,
    batches: usize,
    pub nodes: usize,
    pub relationships: usize,
    pub properties: usize,
    pub rows: usize,
    /// This is the number of rows that earlier batches had.
    returned_rows: usize,
    began: Duration,
    text: String,
    charge: Charge,
}

/// Returns an option that counts rows.
pub fn size_option(call: &Invocation<'_>, config: Config, name: &str, default: i64) -> Result<usize> {
    let size = usize::try_from(config.integer(name, default)?).ok();
    size.filter(|size| *size > 0)
        .ok_or_else(|| call.failure(format!("{name} must be at least 1")))
}

impl<'a> Progress<'a> {
    pub async fn in_one_row(call: &'a Invocation<'a>, source: String) -> Self {
        let description = format!("{} of {source}", call.builtin.name);
        call.context.ask(Request::NoteExport(description)).await;
        Progress {
            call,
            source,
            batch_size: None,
            batches: 0,
            nodes: 0,
            relationships: 0,
            properties: 0,
            rows: 0,
            returned_rows: 0,
            began: call.context.elapsed().await,
            text: String::new(),
            charge: call.context.meter.open(),
        }
    }

    pub async fn in_batches(call: &'a Invocation<'a>, config: Config<'_>, source: String) -> Result<Self> {
        let batch_size = Some(size_option(call, config, "batchSize", DEFAULT_BATCH_SIZE)?);
        let progress = Progress::in_one_row(call, source).await;
        Ok(Progress { batch_size, ..progress })
    }

    pub fn count(&mut self, element: &Element) {
        self.nodes += usize::from(element.is_node());
        self.relationships += usize::from(!element.is_node());
        self.properties += element.properties.len();
        self.rows += 1;
    }

    /// Accounts for text that the caller keeps until the next row is given.
    pub fn reserve(&mut self, bytes: usize) -> Result<()> {
        self.charge.add(bytes)
    }

    pub fn write(&mut self, text: &str) -> Result<()> {
        self.reserve(text.len())?;
        self.text += text;
        Ok(())
    }

    pub fn has_full_batch(&self) -> bool {
        self.batch_size == Some(self.rows - self.returned_rows)
    }

    /// Gives the written text as the column `data`.
    pub async fn give_text(&mut self, is_done: bool) -> Result<()> {
        let text = mem::take(&mut self.text);
        self.give(vec![("data", text.into()), ("done", Datum::Boolean(is_done))])
            .await
    }

    /// Gives a row with the counters and with further columns. All other columns are null.
    pub async fn give(&mut self, mut columns: Vec<(&str, Datum)>) -> Result<()> {
        self.charge.set(0)?;
        self.batches += usize::from(self.batch_size.is_some());
        self.returned_rows = self.rows;
        let format = self.call.builtin.name.split('.').nth(2).unwrap_or_default();
        let time = self.call.context.elapsed().await.saturating_sub(self.began);
        columns.extend([
            ("source", self.source.as_str().into()),
            ("format", format.into()),
            ("nodes", Datum::of_count(self.nodes)),
            ("relationships", Datum::of_count(self.relationships)),
            ("properties", Datum::of_count(self.properties)),
            ("time", Datum::of_count(time.as_millis() as usize)),
            ("rows", Datum::of_count(self.rows)),
            ("batchSize", self.batch_size.map_or(Datum::Integer(-1), Datum::of_count)),
            ("batches", Datum::of_count(self.batches)),
        ]);
        let value_of = |name: &str| {
            let column = columns.iter_mut().find(|(own, _)| *own == name);
            column.map(|(_, value)| mem::take(value)).unwrap_or_default()
        };
        let row = Vec::from_iter(self.call.builtin.output_names().map(value_of));
        self.call.give(row).await
    }
}
