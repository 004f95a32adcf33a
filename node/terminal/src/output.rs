//! Prints what a command found: a table for people, or JSON lines that pipe into other programs.
//!
//! A command makes `Record`s once; both formats come from them.

use std::io::{self, Write};

use clap::ValueEnum;
use kotoba_proto::terminal::{printable_json, printable_lines};
use serde_json::Value;

use crate::table::Table;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    Table,
    Json,
}

/// One line of output: named fields in the order in which a person wants them.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Record {
    fields: Vec<Field>,
    /// For programs alone.
    more: Vec<(&'static str, Value)>,
}

#[derive(Clone, Debug, PartialEq)]
struct Field {
    name: &'static str,
    json: Value,
    text: String,
}

/// Where a command prints to, and how.
pub struct Output<W> {
    pub format: Format,
    out: W,
}

/// Rows of a table that are held back for their widths; then it goes on under wide enough columns.
pub const ROWS_PER_TABLE: usize = 1_000;

/// Records of one kind. JSON goes out at once; a table is held back for a while, since its widths need the rows.
pub struct List<'a, W> {
    output: &'a mut Output<W>,
    table: Option<Table>,
}

impl Record {
    pub fn new() -> Self {
        Self::default()
    }

    /// A field that people read as its plain text: strings without quotes, null as nothing.
    pub fn field(self, name: &'static str, json: impl Into<Value>) -> Self {
        let json = json.into();
        let text = plain(&json);
        self.field_as(name, json, text)
    }

    /// A field that people read differently from programs.
    pub fn field_as(mut self, name: &'static str, json: impl Into<Value>, text: impl Into<String>) -> Self {
        self.fields.push(Field {
            name,
            json: json.into(),
            text: text.into(),
        });
        self
    }

    /// A field that no table has room for.
    pub fn json_only(mut self, name: &'static str, json: impl Into<Value>) -> Self {
        self.more.push((name, json.into()));
        self
    }

    /// The fields of both, these first.
    pub fn and(mut self, other: Record) -> Self {
        self.fields.extend(other.fields);
        self.more.extend(other.more);
        self
    }

    /// Without the other fields.
    pub fn only(mut self, names: &[&str]) -> Self {
        self.fields.retain(|field| names.contains(&field.name));
        self
    }

    pub fn to_json(&self) -> Value {
        let pairs = self
            .fields
            .iter()
            .map(|field| (field.name.to_owned(), field.json.clone()));
        let more = self.more.iter().map(|(name, json)| ((*name).to_owned(), json.clone()));
        Value::Object(pairs.chain(more).collect())
    }

    fn names(&self) -> impl Iterator<Item = &'static str> {
        self.fields.iter().map(|field| field.name)
    }

    fn texts(&self) -> impl Iterator<Item = String> {
        self.fields.iter().map(|field| field.text.clone())
    }
}

impl<W: Write> Output<W> {
    pub fn new(format: Format, out: W) -> Self {
        Output { format, out }
    }

    pub fn list(&mut self) -> List<'_, W> {
        List {
            output: self,
            table: None,
        }
    }

    pub fn records(&mut self, records: impl IntoIterator<Item = Record>) -> io::Result<()> {
        let mut list = self.list();
        for record in records {
            list.push(record)?;
        }
        list.finish()
    }

    pub fn record(&mut self, record: Record) -> io::Result<()> {
        self.records([record])
    }

    /// The one of the two that the format asks for.
    pub fn either(&mut self, json: &Value, text: &str) -> io::Result<()> {
        match self.format {
            Format::Json => writeln!(self.out, "{}", printable_json(json)),
            Format::Table => self.out.write_all(printable_lines(text).as_bytes()),
        }
    }

    /// Text that is printable already.
    pub fn text(&mut self, text: &str) -> io::Result<()> {
        self.out.write_all(text.as_bytes())
    }

    pub fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

impl<W: Write> List<'_, W> {
    pub fn push(&mut self, record: Record) -> io::Result<()> {
        match self.output.format {
            Format::Json => writeln!(self.output.out, "{}", printable_json(&record.to_json())),
            Format::Table => {
                let table = self.table.get_or_insert_with(|| Table::new(record.names()));
                table.push(record.texts());
                if table.waiting_rows() < ROWS_PER_TABLE {
                    return Ok(());
                }
                let text = table.render();
                self.output.out.write_all(text.as_bytes())
            }
        }
    }

    pub fn finish(self) -> io::Result<()> {
        match self.table {
            Some(mut table) => self.output.out.write_all(table.render().as_bytes()),
            None => Ok(()),
        }
    }
}

/// Says something on stderr that quotes data.
pub fn note(text: impl std::fmt::Display) {
    eprintln!("kotoba: {}", printable_lines(text));
}

/// Asks a person whether an effect is wanted. A script has to pass --yes instead.
pub fn confirm(effect: &str, if_not: &str) -> Result<(), crate::CliError> {
    if !io::IsTerminal::is_terminal(&io::stdin()) {
        return Err(crate::CliError::Usage(format!("{effect}: add --yes to confirm it")));
    }
    eprint!("kotoba: {effect}. Continue? [y/N] ");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    match answer.trim().to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(crate::CliError::Refused(if_not.to_owned())),
    }
}

fn plain(json: &Value) -> String {
    match json {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Array(values) if values.iter().all(Value::is_string) => {
            values.iter().map(plain).collect::<Vec<_>>().join(",")
        }
        Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_) => json.to_string(),
    }
}

/// Runs `print` and returns what it has printed. The tests of the commands use this.
pub fn printed(format: Format, print: impl FnOnce(&mut Output<&mut Vec<u8>>) -> io::Result<()>) -> String {
    let mut text = Vec::new();
    print(&mut Output::new(format, &mut text)).expect("a vector takes every write");
    String::from_utf8(text).expect("commands print UTF-8")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn records() -> [Record; 2] {
        let record = |id: u64, name: Value| {
            Record::new()
                .field("id", id)
                .field("name", name)
                .field_as("cid", "bafyrei", "baf…")
        };
        [record(1, json!("Ada")), record(20, json!(null))]
    }

    #[test]
    fn people_get_a_table() {
        let text = printed(Format::Table, |output| output.records(records()));
        assert_eq!(text, "ID  NAME  CID\n1   Ada   baf…\n20        baf…\n");
    }

    #[test]
    fn programs_get_one_object_a_line() {
        let text = printed(Format::Json, |output| output.records(records()));
        let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        assert_eq!(lines[0], json!({"id": 1, "name": "Ada", "cid": "bafyrei"}));
        assert_eq!(lines.len(), 2);
    }

    #[test]
    fn no_records_print_nothing() {
        for format in [Format::Table, Format::Json] {
            assert_eq!(printed(format, |output| output.records([])), "");
        }
    }
}
