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

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parquet::errors::{ParquetError, Result};
use parquet::file::reader::{FileReader, SerializedFileReader};

use self::leaf::Leaf;
use self::meanings::ColumnMeanings;
use self::parts::Columns;
use self::recorded::Metadata;
use self::scalar::Meaning;
use self::shape::Shape;
use super::cells::{Cell, CellReader, ColumnUse};
use super::rows::ReadRow;

/// A batch of rows has about so many bytes before they are decoded.
const BATCH_BYTES: i64 = 4 << 20;
const MAX_BATCH_ROWS: i64 = 1_024;
const MAX_LEAVES: usize = 65_536;

pub(super) struct ParquetRows {
    file: SerializedFileReader<File>,
    uses: Arc<BTreeMap<usize, ColumnUse>>,
    metadata: Metadata,
    shapes: Vec<Shape>,
    meanings: Vec<ColumnMeanings>,
    leaves: Vec<Leaf>,
    next_group: usize,
    batch_rows: usize,
    left_in_group: usize,
    left_in_batch: usize,
    row: u64,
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
    pub(super) fn open(
        file: File,
        uses: Arc<BTreeMap<usize, ColumnUse>>,
        bytes_read: Arc<AtomicU64>,
    ) -> io::Result<Self> {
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
                uses,
                file,
                leaves: Vec::new(),
                next_group: 0,
                batch_rows: 0,
                left_in_group: 0,
                left_in_batch: 0,
                row: 0,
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

    /// Returns false after the last row.
    fn read_cells(&mut self, cells: &mut Vec<Cell>) -> Result<bool> {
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
        for shape in &self.shapes {
            cells.push(shape.read_cell(&mut self.leaves)?);
        }
        if let Some(index) = &self.metadata.range_index {
            let number = i128::from(index.start) + i128::from(index.step) * i128::from(self.row);
            cells.push(Ok(i64::try_from(number)?.into()));
        }
        self.row += 1;
        Ok(true)
    }

    fn open_group(&mut self) -> Result<()> {
        let group = self.file.get_row_group(self.next_group)?;
        self.next_group += 1;
        self.leaves.clear();
        for (position, column) in self.meanings.iter().enumerate() {
            for meaning in &column.leaves {
                let meaning = match (meaning, self.uses.get(&position)) {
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

impl CellReader for ParquetRows {
    /// The number of a row is its line.
    fn next(&mut self, cells: &mut Vec<Cell>) -> io::Result<Option<ReadRow>> {
        Ok(guarded(|| self.read_cells(cells))?.then_some((self.row, Ok(()))))
    }
}
