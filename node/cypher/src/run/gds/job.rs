//! A job as its statement sees it.

use kotoba_graph::value::Value;
use kotoba_projections::{Call, Page, Row};

use crate::datum::{Datum, Kinds};
use crate::error::{ErrorKind, Result};
use crate::meter::Charge;
use crate::run::{Context, Handle, Reply, Request};

/// Rows are sent when they take so much memory.
const BATCH_BYTES: usize = 1 << 20;
const BYTES_OF_A_ROW: usize = 128;
/// A larger argument or row might not fit into a message between members.
const MAX_VALUE_BYTES: usize = 8 << 20;

pub struct Job<'a> {
    context: &'a Context,
    /// This is none after the last page.
    handle: Option<Handle>,
    page: Option<Page>,
    unsent: Vec<Row>,
    /// This covers the unsent rows.
    charge: Charge,
    unsent_bytes: usize,
}

impl<'a> Job<'a> {
    pub async fn start(context: &'a Context, call: Call) -> Self {
        let mut job = Job {
            context,
            handle: None,
            page: None,
            unsent: Vec::new(),
            charge: context.meter.open(),
            unsent_bytes: 0,
        };
        job.ask(Request::StartJob(Box::new(call))).await;
        job
    }

    async fn ask(&mut self, request: Request) {
        let Reply::Job { job, page } = self.context.ask(request).await else {
            unreachable!("the reply fits its request")
        };
        self.handle = job;
        self.page = page;
    }

    /// Returns none after the last page.
    pub async fn next_page(&mut self) -> Option<Page> {
        while self.page.is_none() {
            let job = self.handle.clone()?;
            self.ask(Request::ContinueJob { job, rows: None }).await;
        }
        self.page.take()
    }

    /// Adds a row to the input of the job. `bytes` is the memory that its values take.
    pub async fn add_row(&mut self, row: Row, bytes: usize) -> Result<()> {
        self.charge.add(BYTES_OF_A_ROW + bytes)?;
        self.context.work_on(BYTES_OF_A_ROW + bytes).await;
        self.unsent_bytes += BYTES_OF_A_ROW + bytes;
        self.unsent.push(row);
        if self.unsent_bytes >= BATCH_BYTES {
            self.send_rows().await?;
        }
        Ok(())
    }

    pub async fn end_rows(&mut self) -> Result<()> {
        if !self.unsent.is_empty() {
            self.send_rows().await?;
        }
        self.send_rows().await
    }

    async fn send_rows(&mut self) -> Result<()> {
        let (Some(Page::WantsRows), Some(job)) = (self.next_page().await, self.handle.clone()) else {
            return Err(ErrorKind::ProcedureFailed.error("the job of a projection has ended before its rows"));
        };
        let rows = Some(std::mem::take(&mut self.unsent));
        self.ask(Request::ContinueJob { job, rows }).await;
        self.unsent_bytes = 0;
        self.charge.set(0)
    }
}

/// Converts an argument for a job. A node becomes its id.
pub fn value_of(datum: &Datum) -> Result<Value> {
    if datum.size() > MAX_VALUE_BYTES {
        let message = format!(
            "an argument of a graph algorithm can have at most {} MiB",
            MAX_VALUE_BYTES >> 20
        );
        return Err(ErrorKind::Argument.error(message));
    }
    Ok(match datum {
        Datum::Node(id) => Value::Integer(id.to_signed_short()),
        Datum::List(elements) => Value::List(elements.iter().map(value_of).collect::<Result<_>>()?),
        Datum::Map(entries) => {
            let entry = |(key, value): (&String, &Datum)| Ok((key.clone(), value_of(value)?));
            Value::Map(entries.iter().map(entry).collect::<Result<_>>()?)
        }
        other => {
            let wanted = Kinds::NUMBER | Kinds::STRING | Kinds::NODE;
            other
                .to_value()
                .ok_or_else(|| other.mismatch("a graph algorithm", wanted))?
        }
    })
}
