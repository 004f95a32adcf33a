//! Prints one result as its rows come: a grid at a terminal, else lines divided by tabs; or JSON.

use std::io::{self, IsTerminal, Write};
use std::time::Instant;

use kotoba_bolt::Metadata;
use kotoba_graph::cell::Cell;
use kotoba_graph::value::Value;
use kotoba_proto::terminal::{printable, printable_json, printable_lines};
use kotoba_wire::{Encoding, cell_message};

use super::grid::Grid;
use super::session::Rows;
use crate::query::formulas::Formulas;
use kotoba_terminal::bolt::field;
use kotoba_terminal::cell;
use kotoba_terminal::output::{Format, Output, ROWS_PER_TABLE};

pub struct Printer<'a, W> {
    output: &'a mut Output<W>,
    names: Vec<String>,
    grid: Option<Grid>,
    rows: usize,
    formulas: Formulas,
    began: Instant,
}

impl<'a, W: Write> Printer<'a, W> {
    pub fn new(output: &'a mut Output<W>, formulas: Formulas) -> Self {
        Printer {
            output,
            names: Vec::new(),
            grid: None,
            rows: 0,
            formulas,
            began: Instant::now(),
        }
    }

    /// Without a summary the statement has failed.
    pub fn finish(mut self, summary: Option<&Metadata>) -> io::Result<()> {
        let plan = summary.and_then(|summary| summary.get("plan").or(summary.get("profile")));
        if let Some(grid) = self
            .grid
            .as_mut()
            .filter(|_| self.rows > 0 || (summary.is_some() && plan.is_none()))
        {
            self.output.text(&grid.render())?;
        }
        let mut below = match field(field(plan, "args"), "string-representation") {
            Some(Value::String(plan)) => printable_lines(plan),
            _ => String::new(),
        };
        for description in summary.into_iter().flat_map(notifications) {
            eprintln!("note: {}", printable(description));
        }
        match (summary, io::stdout().is_terminal()) {
            (Some(summary), true) => below += &self.footer(summary),
            (_, true) => {}
            (_, false) => eprint!("{}", std::mem::take(&mut below)),
        }
        self.output.text(&below)
    }

    fn footer(&self, summary: &Metadata) -> String {
        let mut parts = Vec::from_iter((!self.names.is_empty()).then(|| counted(self.rows as i64, "rows")));
        if let Some(Value::Map(counters)) = summary.get("stats") {
            parts.extend(
                counters
                    .iter()
                    .filter_map(|(name, count)| match (name.split_once('-')?, count) {
                        ((things, verb), Value::Integer(count)) => Some(format!("{} {verb}", counted(*count, things))),
                        _ => None,
                    }),
            );
        }
        parts.push(format!("{:.1} ms", self.began.elapsed().as_secs_f64() * 1e3));
        printable(&parts.join(", ")) + "\n\n"
    }

    fn line(&mut self, fields: impl Iterator<Item = String>) -> io::Result<()> {
        let fields = Vec::from_iter(fields.map(|field| printable(&field)));
        self.output.text(&(fields.join("\t") + "\n"))
    }
}

impl<W: Write> Rows for Printer<'_, W> {
    fn columns(&mut self, names: Vec<String>) -> io::Result<()> {
        self.names.clone_from(&names);
        let formulas = self.formulas;
        match self.output.format {
            _ if names.is_empty() => {}
            Format::Json => {}
            Format::Table if io::stdout().is_terminal() => self.grid = Some(Grid::new(&names, window_width())),
            Format::Table => self.line(names.into_iter().map(|name| formulas.text(name)))?,
        }
        Ok(())
    }

    fn row(&mut self, row: Vec<Cell>) -> io::Result<()> {
        let encoding = match self.output.format {
            Format::Table => Encoding::Tagged,
            Format::Json => Encoding::Plain,
        };
        let cells = row.iter().map(|cell| cell_message(cell, encoding));
        self.rows += 1;
        let formulas = self.formulas;
        match (&mut self.grid, self.output.format) {
            (Some(grid), _) => {
                grid.push(cells.map(|own| cell::text(&own)));
                if self.rows.is_multiple_of(ROWS_PER_TABLE) {
                    self.output.text(&grid.render())?;
                }
                Ok(())
            }
            (None, Format::Table) => self.line(cells.map(|own| formulas.field(&own, cell::text(&own)))),
            (None, Format::Json) => {
                let object = self.names.iter().zip(cells.map(|own| cell::json(&own))).collect();
                self.output.text(&(printable_json(&object) + "\n"))
            }
        }
    }
}

fn notifications(summary: &Metadata) -> impl Iterator<Item = &str> {
    let all = match summary.get("notifications").or(summary.get("statuses")) {
        Some(Value::List(all)) => all.as_slice(),
        _ => &[],
    };
    all.iter()
        .filter_map(|notification| match field(Some(notification), "description") {
            Some(Value::String(description)) => Some(description.as_str()),
            _ => None,
        })
}

fn counted(count: i64, things: &str) -> String {
    let noun = match things {
        _ if count != 1 => things,
        "properties" => "property",
        "indexes" => "index",
        other => other.trim_end_matches('s'),
    };
    format!("{count} {noun}")
}

fn window_width() -> usize {
    let size = rustix::termios::tcgetwinsize(io::stdout()).ok();
    size.map(|size| size.ws_col.into())
        .filter(|width| *width > 0)
        .unwrap_or(80)
}
