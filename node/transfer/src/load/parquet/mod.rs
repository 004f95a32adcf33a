//! Reads the rows of a Parquet file as values.
//!
//! The library's row reader cuts Spark's timestamps to milliseconds, and does not tell local times from instants. The columns
//! are therefore read one by one (`leaf`), and put together here (`shape`). The metadata complete Parquet's types
//! (`recorded`, `meanings`), and the names of folders add columns (`parts`).

mod arrow;
mod leaf;
mod meanings;
pub(super) mod parts;
mod recorded;
mod scalar;
mod shape;

use std::borrow::Cow;
use std::fs::File;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use csv::StringRecord;
use kotoba_import::rows::Next;
use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::value::to_json;
use parquet::errors::{ParquetError, Result};
use parquet::file::reader::{FileReader, SerializedFileReader};

use self::leaf::Leaf;
use self::meanings::ColumnMeanings;
use self::parts::{ColumnUse, Columns, Part};
use self::recorded::Metadata;
use self::scalar::Meaning;
use self::shape::Shape;
use super::error::RowError;

/// A batch of rows has about so many bytes before they are decoded.
const BATCH_BYTES: i64 = 4 << 20;
const MAX_BATCH_ROWS: i64 = 1_024;
const MAX_LEAVES: usize = 65_536;

/// The value of a field, or the reason why the graph has no such value.
pub(super) type Cell = std::result::Result<Value, String>;

pub(super) struct ParquetRows {
    file: SerializedFileReader<File>,
    part: Part,
    metadata: Metadata,
    shapes: Vec<Shape>,
    meanings: Vec<ColumnMeanings>,
    leaves: Vec<Leaf>,
    next_group: usize,
    batch_rows: usize,
    left_in_group: usize,
    left_in_batch: usize,
    row: u64,
    /// The cells of the last row.
    pub cells: Vec<Cell>,
    bytes_read: Arc<AtomicU64>,
}

/// The library panics on some damaged files.
fn guarded<T>(read: impl FnOnce() -> Result<T>) -> io::Result<T> {
    let problem = match catch_unwind(AssertUnwindSafe(read)) {
        Ok(Ok(read)) => return Ok(read),
        Ok(Err(error)) => error.to_string(),
        Err(_) => "it is damaged".to_owned(),
    };
    Err(io::Error::other(format!(
        "this Parquet file cannot be read ({problem}): write it again, with Snappy, zstd, gzip or LZ4, and without encryption"
    )))
}

fn refusal(text: impl Into<String>) -> ParquetError {
    ParquetError::General(text.into())
}

impl ParquetRows {
    pub(super) fn open(file: File, part: Part, bytes_read: Arc<AtomicU64>) -> io::Result<Self> {
        guarded(|| {
            let file = SerializedFileReader::new(file)?;
            let schema = file.metadata().file_metadata().schema_descr();
            if schema.num_columns() > MAX_LEAVES {
                return Err(refusal(format!("it has more than {MAX_LEAVES} columns")));
            }
            let shapes = Shape::of_columns(schema.root_schema())?;
            let metadata = Metadata::of(file.metadata().file_metadata());
            Ok(ParquetRows {
                meanings: meanings::of_columns(file.metadata().file_metadata(), &metadata.columns),
                shapes,
                metadata,
                part,
                file,
                leaves: Vec::new(),
                next_group: 0,
                batch_rows: 0,
                left_in_group: 0,
                left_in_batch: 0,
                row: 0,
                cells: Vec::new(),
                bytes_read,
            })
        })
    }

    /// Describes the columns of the file, without those of its folders.
    fn columns(&self) -> Columns {
        let stored = self.file.metadata().file_metadata().schema().get_fields();
        let mut names = Vec::from_iter(stored.iter().map(|column| column.name().to_owned()));
        let is_row_number = |position: &usize| self.metadata.row_numbers.contains(&names[*position]);
        let row_numbers = (0..names.len()).filter(is_row_number).collect();
        names.extend(self.metadata.range_index.iter().map(|index| index.name.clone()));
        let of_file = self.metadata.warnings.iter().map(|warning| (None, warning.clone()));
        let of_column = |(position, column): (usize, &ColumnMeanings)| Some((Some(position), column.warning.clone()?));
        let of_columns = self.meanings.iter().enumerate().filter_map(of_column);
        Columns {
            names,
            stored_count: stored.len(),
            row_numbers,
            notes: of_file.chain(of_columns).collect(),
        }
    }

    /// Fills the record with the texts of those cells that can be an id, a label or a type. The number of a row is its line.
    pub(super) fn next(&mut self, record: &mut StringRecord) -> io::Result<Next> {
        if !guarded(|| self.read_cells())? {
            return Ok(Next::End);
        }
        record.clear();
        for (position, cell) in self.cells.iter().enumerate() {
            let text = match self.part.uses.get(&position) {
                Some(used @ (ColumnUse::Labels | ColumnUse::Type)) => names_in(cell, *used).ok(),
                Some(ColumnUse::Number | ColumnUse::Id) | None => cell.as_ref().ok().and_then(plain_text),
            };
            record.push_field(&text.unwrap_or_default());
        }
        self.row += 1;
        Ok(Next::Row { line: self.row })
    }

    /// Fails if a cell of the last row holds labels or a type that its text does not give.
    pub(super) fn check_names(&self) -> std::result::Result<(), RowError> {
        let has_names = |(_, used): &(&usize, &ColumnUse)| matches!(used, ColumnUse::Labels | ColumnUse::Type);
        for (position, used) in self.part.uses.iter().filter(has_names) {
            names_in(&self.cells[*position], *used)
                .map_err(|problem| RowError::Entity(format!("column {}: {problem}", position + 1)))?;
        }
        Ok(())
    }

    /// Returns false after the last row.
    fn read_cells(&mut self) -> Result<bool> {
        while self.left_in_group == 0 {
            if self.next_group == self.file.num_row_groups() {
                return Ok(false);
            }
            self.open_group()?;
        }
        if self.left_in_batch == 0 {
            self.left_in_batch = self.batch_rows.min(self.left_in_group);
            let rows = self.left_in_batch;
            self.leaves.iter_mut().try_for_each(|leaf| leaf.read_batch(rows))?;
        }
        self.left_in_batch -= 1;
        self.left_in_group -= 1;
        self.cells.clear();
        for shape in &self.shapes {
            self.cells.push(shape.read_cell(&mut self.leaves)?);
        }
        if let Some(index) = &self.metadata.range_index {
            let number = i128::from(index.start) + i128::from(index.step) * i128::from(self.row);
            self.cells.push(Ok(i64::try_from(number)?.into()));
        }
        self.cells.extend(self.part.partition.iter().cloned().map(Ok));
        Ok(true)
    }

    fn open_group(&mut self) -> Result<()> {
        let group = self.file.get_row_group(self.next_group)?;
        self.next_group += 1;
        self.leaves.clear();
        for (position, column) in self.meanings.iter().enumerate() {
            for meaning in &column.leaves {
                let meaning = match (meaning, self.part.uses.get(&position)) {
                    (Meaning::Duration { .. } | Meaning::Months, Some(ColumnUse::Number)) => Meaning::Plain,
                    (Meaning::Unsigned, Some(ColumnUse::Id)) => Meaning::UnsignedDigits,
                    (Meaning::Decimal { scale: 0 }, Some(ColumnUse::Id)) => Meaning::DecimalDigits,
                    (other, _) => other.clone(),
                };
                self.leaves.push(Leaf::open(&*group, self.leaves.len(), meaning)?);
            }
        }
        let metadata = group.metadata();
        // A value that repeats takes almost no bytes in the file.
        let values = metadata.columns().iter().map(|column| column.num_values());
        let bytes = values.fold(metadata.total_byte_size(), i64::saturating_add);
        let bytes_of_a_row = bytes / metadata.num_rows().max(1);
        self.batch_rows = (BATCH_BYTES / bytes_of_a_row.max(1)).clamp(1, MAX_BATCH_ROWS) as usize;
        self.left_in_group = if self.leaves.is_empty() {
            0
        } else {
            usize::try_from(metadata.num_rows())?
        };
        let bytes_in_file = metadata.compressed_size().max(0).cast_unsigned();
        self.bytes_read.fetch_add(bytes_in_file, Ordering::Relaxed);
        Ok(())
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
pub(super) fn names_in(cell: &Cell, used: ColumnUse) -> std::result::Result<Cow<'_, str>, String> {
    let value = cell.as_ref().map_err(String::clone)?;
    match value.as_list() {
        Some(labels) if used == ColumnUse::Labels => {
            let names = labels.iter().map(name).collect::<std::result::Result<Vec<_>, _>>()?;
            Ok(serde_json::Value::from(names).to_string().into())
        }
        Some([]) => Ok("".into()),
        Some([only]) => name(only),
        Some(_) | None => name(value),
    }
}

fn name(value: &Value) -> std::result::Result<Cow<'_, str>, String> {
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
