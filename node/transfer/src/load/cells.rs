//! The rows of files that give the types of their values: Parquet, JSON and the dictionaries of NetworkX.

use std::borrow::Cow;
use std::io;

use csv::StringRecord;
use kotoba_import::rows::Next;
use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::value::to_json;

use super::error::RowError;
use super::rows::ReadRow;
use super::table::Table;

/// The value of a field, or the reason why the graph has no such value.
pub(super) type Cell = Result<Value, String>;

pub(super) trait CellReader {
    /// Adds a cell for each column of the next row. Returns none after the last row.
    fn next(&mut self, cells: &mut Vec<Cell>) -> io::Result<Option<ReadRow>>;
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum ColumnUse {
    Labels,
    Type,
    /// The column is declared as an integer or a float, so a duration stays the number that the file stores.
    Number,
    /// The column holds ids, so integers that may have more than 63 bits are read as their digits.
    Id,
}

pub(super) struct TypedFile<'a> {
    pub table: &'a Table,
    reader: Box<dyn CellReader>,
    /// The cells of the last row.
    pub cells: Vec<Cell>,
    /// Why the last row cannot be loaded.
    pub problem: Option<RowError>,
}

impl<'a> TypedFile<'a> {
    pub(super) fn new(table: &'a Table, reader: impl CellReader + 'static) -> Self {
        TypedFile {
            table,
            reader: Box::new(reader),
            cells: Vec::new(),
            problem: None,
        }
    }

    /// Fills the record with the texts of those cells that can be an id, a label or a type.
    pub(super) fn next(&mut self, record: &mut StringRecord) -> io::Result<Next> {
        self.cells.clear();
        let Some((line, read)) = self.reader.next(&mut self.cells)? else {
            return Ok(Next::End);
        };
        self.problem = read.err();
        self.cells.extend(self.table.edits.partition.iter().cloned().map(Ok));
        record.clear();
        for (position, cell) in self.cells.iter().enumerate() {
            let text = match self.table.uses.get(&position) {
                Some(used @ (ColumnUse::Labels | ColumnUse::Type)) => names_in(cell, *used),
                _ => Ok(cell.as_ref().ok().and_then(plain_text).unwrap_or_default()),
            };
            record.push_field(text.as_deref().unwrap_or_default());
            if let Err(problem) = text {
                self.problem = Some(RowError::Entity(format!("column {}: {problem}", position + 1)));
            }
        }
        Ok(Next::Row { line })
    }
}

/// Returns the text of a value that can be an id, or that a declared type can convert.
pub(super) fn plain_text(value: &Value) -> Option<Cow<'_, str>> {
    match value.kind.as_ref()? {
        Kind::String(text) => Some(text.into()),
        Kind::Integer(integer) => Some(integer.to_string().into()),
        // pandas turns a column of integers into floats if one of them is missing.
        Kind::Float(float) if float.fract() == 0.0 => Some(float.to_string().into()),
        _ => None,
    }
}

/// Returns the text of the labels or the type in a cell. A list of labels is written as JSON.
fn names_in(cell: &Cell, used: ColumnUse) -> Result<Cow<'_, str>, String> {
    let value = cell.as_ref().map_err(String::clone)?;
    match value.as_list() {
        Some(labels) if used == ColumnUse::Labels => {
            let names = labels.iter().map(name).collect::<Result<Vec<_>, _>>()?;
            Ok(serde_json::Value::from(names).to_string().into())
        }
        Some([]) => Ok("".into()),
        Some([only]) => name(only),
        Some(_) | None => name(value),
    }
}

fn name(value: &Value) -> Result<Cow<'_, str>, String> {
    if let Some(text) = plain_text(value) {
        return Ok(text);
    }
    match &value.kind {
        None | Some(Kind::Null(_)) => Ok("".into()),
        Some(Kind::Float(float)) if float.is_nan() => Ok("".into()),
        Some(Kind::Boolean(_) | Kind::Float(_) | Kind::Date(_)) => {
            Ok(to_json(value).to_string().trim_matches('"').to_owned().into())
        }
        Some(_) => Err("a value of this type cannot be a label or a relationship type".to_owned()),
    }
}
