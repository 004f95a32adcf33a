//! The interface of procedures that are written in Rust.
//!
//! A procedure is an `async` function that gives its rows one at a time. It rests whenever its caller has enough of them.

use std::future::poll_fn;
use std::mem;
use std::sync::{Arc, Mutex};
use std::task::Poll;

use super::Row;
use super::batch::Batch;
use super::context::{Context, lock};
use super::cursor::Cursor;
use super::join::{Boxed, until};
use crate::builtin::Builtin;
use crate::datum::Datum;
use crate::error::{Error, ErrorKind, Result};
use crate::plan::Column;

pub type NativeProcedure = for<'a> fn(&'a Invocation<'a>) -> Boxed<'a, Result<()>>;

/// One call of a procedure.
pub struct Invocation<'a> {
    pub context: &'a Context,
    pub builtin: &'static Builtin,
    /// There is one for each input, and it is null or has the input's type.
    pub arguments: Vec<Datum>,
    /// The number of statements in strings that enclose the call.
    pub depth: usize,
    /// The positions of the outputs that are used, with their columns.
    used: &'a [(usize, Column)],
    output: Arc<Mutex<Output>>,
}

#[derive(Default)]
struct Output {
    rows: Vec<Vec<Datum>>,
    bytes: usize,
    wanted: usize,
}

impl Output {
    fn is_full(&self) -> bool {
        const MAX_BYTES: usize = 1 << 20;
        self.rows.len() >= self.wanted || self.bytes >= MAX_BYTES
    }
}

impl Invocation<'_> {
    /// Gives one row, which has a value for each output.
    pub async fn give(&self, row: impl Into<Vec<Datum>>) -> Result<()> {
        let row = row.into().into_iter().map(|value| value.charged(&self.context.meter));
        let row = row.collect::<Result<Vec<_>>>()?;
        let bytes = row.iter().map(Datum::size).sum();
        self.context.work_on(bytes).await;
        {
            let mut output = lock(&self.output);
            output.rows.push(row);
            output.bytes += bytes;
        }
        until(|| (!lock(&self.output).is_full()).then_some(())).await;
        Ok(())
    }

    pub async fn give_all(&self, rows: Vec<Vec<Datum>>) -> Result<()> {
        for row in rows {
            self.give(row).await?;
        }
        Ok(())
    }

    /// Returns the names of the outputs that the statement yields.
    pub fn used_outputs(&self) -> impl Iterator<Item = &str> {
        self.used
            .iter()
            .map(|(position, _)| self.builtin.outputs[*position].name.as_str())
    }

    /// Returns an argument that has to be a string.
    pub fn text(&self, position: usize) -> Result<&str> {
        let is_null = || self.failure(format!("{} must not be null", self.builtin.inputs[position].name));
        self.arguments[position].as_str().ok_or_else(is_null)
    }

    pub fn failure(&self, reason: impl std::fmt::Display) -> Error {
        ErrorKind::ProcedureFailed.error(format!("{}() has failed: {reason}", self.builtin.name))
    }
}

/// The rows of a running procedure.
pub struct Running<'a> {
    /// This is none once the procedure has returned.
    body: Option<Boxed<'a, Result<()>>>,
    output: Arc<Mutex<Output>>,
    /// The positions of the outputs that are used, with their columns.
    outputs: &'a [(usize, Column)],
}

impl<'a> Running<'a> {
    pub fn new(
        context: &'a Context,
        (builtin, native): (&'static Builtin, NativeProcedure),
        depth: usize,
        arguments: Vec<Datum>,
        outputs: &'a [(usize, Column)],
    ) -> Result<Self> {
        for (argument, input) in arguments.iter().zip(&builtin.inputs) {
            if !argument.kind().meets(input.kinds) {
                return Err(argument.mismatch(&format!("{} of {}()", input.name, builtin.name), input.kinds));
            }
        }
        let output = Arc::<Mutex<Output>>::default();
        let invocation = Invocation {
            context,
            builtin,
            arguments,
            depth,
            used: outputs,
            output: output.clone(),
        };
        let body = async move {
            native(&invocation).await?;
            // A procedure without outputs leaves the row of its caller as it is.
            if builtin.outputs.is_empty() {
                lock(&invocation.output).rows.push(Vec::new());
            }
            Ok(())
        };
        Ok(Running {
            body: Some(Box::pin(body)),
            output,
            outputs,
        })
    }

    fn take_rows(&self) -> Batch {
        let rows = mem::take(&mut *lock(&self.output)).rows;
        let placed = |values: Vec<Datum>| {
            let mut row = Row::default();
            for (position, column) in self.outputs {
                row.set(*column, values[*position].clone());
            }
            row
        };
        Batch::of_rows(rows.into_iter().map(placed).collect())
    }
}

impl Cursor for Running<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        lock(&self.output).wanted = size.max(1);
        Box::pin(poll_fn(move |waker| {
            if let Some(body) = &mut self.body {
                match body.as_mut().poll(waker)? {
                    Poll::Ready(()) => self.body = None,
                    Poll::Pending if lock(&self.output).is_full() => {}
                    Poll::Pending => return Poll::Pending,
                }
            }
            Poll::Ready(Ok(self.take_rows()))
        }))
    }

    fn is_done(&self) -> bool {
        self.body.is_none()
    }
}
