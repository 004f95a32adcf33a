//! Reads one column of scalars, with the levels that place its values in lists and optional fields.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parquet::column::page::{Page, PageMetadata, PageReader};
use parquet::column::reader::{ColumnReader, ColumnReaderImpl, get_column_reader};
use parquet::data_type::DataType;
use parquet::errors::Result;
use parquet::file::reader::RowGroupReader;

use super::scalar::Meaning;
use super::{Cell, refusal};

/// A few bytes of a page can stand for billions of values. The pages for one batch of rows may hold so many.
const MAX_BATCH_VALUES: u64 = 1 << 26;

pub(super) struct Leaf {
    reader: ColumnReader,
    meaning: Meaning,
    max_definition: i16,
    batch_values: Arc<AtomicU64>,
    batch: Batch,
}

#[derive(Default)]
struct Batch {
    definitions: Vec<i16>,
    repetitions: Vec<i16>,
    /// Only an entry that is wholly defined has a cell.
    cells: VecDeque<Cell>,
    entries: usize,
    position: usize,
}

#[derive(Clone, Copy, Default)]
pub(super) struct Levels {
    pub definition: i16,
    pub repetition: i16,
}

impl Leaf {
    pub(super) fn open(group: &dyn RowGroupReader, position: usize, meaning: Meaning) -> Result<Self> {
        let column = group.metadata().column(position).column_descr_ptr();
        let batch_values = Arc::<AtomicU64>::default();
        let pages = CountedPages {
            pages: group.get_column_page_reader(position)?,
            values: batch_values.clone(),
        };
        Ok(Leaf {
            max_definition: column.max_def_level(),
            reader: get_column_reader(column, Box::new(pages)),
            meaning,
            batch_values,
            batch: Batch::default(),
        })
    }

    pub(super) fn read_batch(&mut self, rows: usize) -> Result<()> {
        self.batch_values.store(0, Ordering::Relaxed);
        let Leaf { batch, meaning, .. } = self;
        match &mut self.reader {
            ColumnReader::BoolColumnReader(reader) => batch.read(reader, rows, |truth| Ok(truth.into())),
            ColumnReader::Int32ColumnReader(reader) => batch.read(reader, rows, |number| meaning.of_int32(number)),
            ColumnReader::Int64ColumnReader(reader) => batch.read(reader, rows, |number| meaning.of_int64(number)),
            ColumnReader::Int96ColumnReader(reader) => batch.read(reader, rows, |time| meaning.of_int96(time)),
            ColumnReader::FloatColumnReader(reader) => batch.read(reader, rows, |float| Ok(float.into())),
            ColumnReader::DoubleColumnReader(reader) => batch.read(reader, rows, |float| Ok(float.into())),
            ColumnReader::ByteArrayColumnReader(reader) => {
                batch.read(reader, rows, |bytes| meaning.of_bytes(bytes.data()))
            }
            ColumnReader::FixedLenByteArrayColumnReader(reader) => {
                batch.read(reader, rows, |bytes| meaning.of_bytes(bytes.data()))
            }
        }
    }

    /// Returns the levels of the next entry, or none at the end of the batch.
    pub(super) fn peek(&self) -> Option<Levels> {
        let batch = &self.batch;
        let level = |levels: &[i16]| levels.get(batch.position).copied().unwrap_or(0);
        (batch.position < batch.entries).then(|| Levels {
            definition: level(&batch.definitions),
            repetition: level(&batch.repetitions),
        })
    }

    /// Takes the next entry. Returns its cell, unless the entry stands for a null or an empty list.
    pub(super) fn take(&mut self) -> Result<Option<Cell>> {
        let levels = self.peek().ok_or_else(|| refusal("a column has too few values"))?;
        self.batch.position += 1;
        let has_value = levels.definition == self.max_definition;
        Ok(has_value.then(|| self.batch.cells.pop_front()).flatten())
    }
}

impl Batch {
    fn read<T: DataType>(
        &mut self,
        reader: &mut ColumnReaderImpl<T>,
        rows: usize,
        convert: impl Fn(T::T) -> Cell,
    ) -> Result<()> {
        self.definitions.clear();
        self.repetitions.clear();
        let mut values = Vec::new();
        let (definitions, repetitions) = (Some(&mut self.definitions), Some(&mut self.repetitions));
        let (_, _, entries) = reader.read_records(rows, definitions, repetitions, &mut values)?;
        (self.entries, self.position) = (entries, 0);
        self.cells = values.into_iter().map(convert).collect();
        Ok(())
    }
}

struct CountedPages {
    pages: Box<dyn PageReader>,
    values: Arc<AtomicU64>,
}

impl PageReader for CountedPages {
    fn get_next_page(&mut self) -> Result<Option<Page>> {
        let page = self.pages.get_next_page()?;
        let values = page.as_ref().map_or(0, |page| u64::from(page.num_values()));
        if self.values.fetch_add(values, Ordering::Relaxed) + values > MAX_BATCH_VALUES {
            return Err(refusal(format!("a page has more than {MAX_BATCH_VALUES} values")));
        }
        Ok(page)
    }

    fn peek_next_page(&mut self) -> Result<Option<PageMetadata>> {
        self.pages.peek_next_page()
    }

    fn skip_next_page(&mut self) -> Result<()> {
        self.pages.skip_next_page()
    }

    fn at_record_boundary(&mut self) -> Result<bool> {
        self.pages.at_record_boundary()
    }
}

impl Iterator for CountedPages {
    type Item = Result<Page>;

    fn next(&mut self) -> Option<Self::Item> {
        self.get_next_page().transpose()
    }
}
