//! Reads the rows of a Parquet file as values.
//!
//! The library's row reader cuts Spark's timestamps to milliseconds, and does not tell local times from instants. The columns
//! are therefore read one by one (`leaf`), and put together here (`shape`).

mod leaf;
mod scalar;
mod shape;

use std::fs::File;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use csv::StringRecord;
use kotoba_import::rows::Next;
use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use parquet::errors::{ParquetError, Result};
use parquet::file::reader::{FileReader, SerializedFileReader};

use self::leaf::Leaf;
use self::shape::Shape;
use super::table::Header;

/// A batch of rows has about so many bytes before they are decoded.
const BATCH_BYTES: i64 = 4 << 20;
const MAX_BATCH_ROWS: i64 = 1_024;
const MAX_LEAVES: usize = 65_536;

/// The value of a field, or the reason why the graph has no such value.
pub(super) type Cell = std::result::Result<Value, String>;

pub(super) struct ParquetRows {
    file: SerializedFileReader<File>,
    columns: Vec<Shape>,
    leaves: Vec<Leaf>,
    next_group: usize,
    batch_rows: usize,
    left_in_group: usize,
    left_in_batch: usize,
    row: u64,
    /// The cells of the last row.
    pub cells: Vec<Cell>,
    list_separator: char,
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
    pub(super) fn open(file: File, list_separator: char, bytes_read: Arc<AtomicU64>) -> io::Result<Self> {
        guarded(|| {
            let file = SerializedFileReader::new(file)?;
            let schema = file.metadata().file_metadata().schema_descr();
            if schema.num_columns() > MAX_LEAVES {
                return Err(refusal(format!("it has more than {MAX_LEAVES} columns")));
            }
            Ok(ParquetRows {
                columns: Shape::of_columns(schema.root_schema())?,
                file,
                leaves: Vec::new(),
                next_group: 0,
                batch_rows: 0,
                left_in_group: 0,
                left_in_batch: 0,
                row: 0,
                cells: Vec::new(),
                list_separator,
                bytes_read,
            })
        })
    }

    pub(super) fn header(&self) -> Header {
        let columns = self.file.metadata().file_metadata().schema().get_fields();
        columns.iter().map(|column| column.name()).collect()
    }

    /// Fills the record with the texts of those cells that can be an id, a label or a type. The number of a row is its line.
    pub(super) fn next(&mut self, record: &mut StringRecord) -> io::Result<Next> {
        if !guarded(|| self.read_cells())? {
            return Ok(Next::End);
        }
        record.clear();
        for cell in &self.cells {
            match cell.as_ref().ok().and_then(|value| value.kind.as_ref()) {
                Some(Kind::String(text)) => record.push_field(text),
                Some(Kind::Integer(integer)) => record.push_field(&integer.to_string()),
                // pandas turns a column of integers into floats if one of them is missing.
                Some(Kind::Float(float)) if float.fract() == 0.0 => record.push_field(&float.to_string()),
                Some(Kind::List(list)) => {
                    let texts = Vec::from_iter(list.values.iter().map_while(Value::as_str));
                    record.push_field(&texts.join(self.list_separator.encode_utf8(&mut [0; 4])));
                }
                _ => record.push_field(""),
            }
        }
        self.row += 1;
        Ok(Next::Row { line: self.row })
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
        for column in &self.columns {
            self.cells.push(column.read_cell(&mut self.leaves)?);
        }
        Ok(true)
    }

    fn open_group(&mut self) -> Result<()> {
        let group = self.file.get_row_group(self.next_group)?;
        self.next_group += 1;
        self.leaves = (0..group.num_columns())
            .map(|column| Leaf::open(&*group, column))
            .collect::<Result<_>>()?;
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
