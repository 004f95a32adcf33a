//! One file as a table: how its text becomes fields, and the names of its columns.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use csv::StringRecord;
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

use super::dialect::{Dialect, Format, Quote, lines_above_header};
use super::error::{LayoutError, LoadError, RowError};
use super::field::Notation;
use super::file_kind::{FileKind, recognise};
use super::header;
use super::input::Input;
use super::parquet::ParquetRows;
use super::parquet::parts::{self, Columns, Part};
use super::rows::{FileRows, RowFilter, TextRows};
use kotoba_import::rows::{Next, Rows};

/// The names of the columns.
pub(super) type Header = StringRecord;

#[derive(Clone, Debug)]
pub(super) struct Table {
    pub input: Input,
    pub format: Format,
    pub header: Arc<Header>,
    /// The file begins with the header; else another file has it, or the mapping.
    pub has_header: bool,
    /// Lines above the header.
    pub skipped_lines: u16,
    pub notation: Notation,
    pub filter: Option<RowFilter>,
    /// This is set for a Parquet file, with the columns of its whole table.
    pub parquet: Option<(Part, Arc<Columns>)>,
    /// True for the first of the files that share a header.
    pub is_first: bool,
    encoding: Option<&'static Encoding>,
}

impl Table {
    /// The files of one header, which the first of them begins with where it is not given.
    pub(super) fn of(inputs: Vec<Input>, header: Option<Header>, dialect: &Dialect) -> Result<Vec<Self>, LoadError> {
        let Some(first) = inputs.first() else {
            return Ok(Vec::new());
        };
        match recognise(first, dialect.encoding)? {
            FileKind::Csv => {}
            FileKind::Parquet => return Self::of_parquet(inputs, header, dialect),
            FileKind::ApocJson => return Err(first.misunderstood(LayoutError::WholeGraph("APOC's JSON"))),
            FileKind::GraphMl(_) => return Err(first.misunderstood(LayoutError::WholeGraph("GraphML"))),
        }
        let (mut rows, mut format, skipped_lines) = open(first, dialect)?;
        let has_header = header.is_none();
        let header = Arc::new(match header {
            Some(header) => header,
            None => read_header(first, &mut rows)?,
        });
        let named_delimiter = header::array_delimiter(&header).map_err(|problem| first.misunderstood(problem))?;
        format.keeps_spaces = dialect.keep_spaces && format.quote != Quote::None;
        format.array_delimiter = named_delimiter.unwrap_or(format.array_delimiter);
        let notation = Notation {
            // Spreadsheets divide columns by semicolons where the comma is taken.
            may_group_by_points: dialect.delimiter.is_none() && format.delimiter == b';',
            ..notation_of(dialect)
        };
        let table = |(at, input)| Table {
            input,
            format,
            header: header.clone(),
            has_header: has_header && at == 0,
            skipped_lines: if at == 0 { skipped_lines } else { 0 },
            notation: notation.clone(),
            filter: None,
            parquet: None,
            is_first: at == 0,
            encoding: dialect.encoding,
        };
        Ok(inputs.into_iter().enumerate().map(table).collect())
    }

    /// All files must have the same columns. A header that is given renames them.
    fn of_parquet(inputs: Vec<Input>, names: Option<Header>, dialect: &Dialect) -> Result<Vec<Self>, LoadError> {
        let format = Format {
            array_delimiter: dialect.array_delimiter.unwrap_or(Format::default().array_delimiter),
            ..Format::default()
        };
        let (columns, parts) = parts::describe(&inputs)?;
        let mut header = names.unwrap_or_default();
        if ![0, columns.stored_count, columns.names.len()].contains(&header.len()) {
            let problem = RowError::Fields {
                found: columns.names.len(),
                expected: header.len(),
            };
            return Err(inputs[0].misunderstood(LayoutError::Header(problem)));
        }
        header.extend(&columns.names[header.len()..]);
        let header = Arc::new(header);
        let columns = Arc::new(columns);
        let table = |(at, (input, part))| Table {
            input,
            format,
            header: header.clone(),
            has_header: false,
            skipped_lines: 0,
            notation: notation_of(dialect),
            filter: None,
            parquet: Some((part, columns.clone())),
            is_first: at == 0,
            encoding: None,
        };
        Ok(inputs.into_iter().zip(parts).enumerate().map(table).collect())
    }

    /// Its rows behind the header; `count` grows by the bytes that are read.
    pub(super) fn rows(&self, count: &Arc<AtomicU64>) -> Result<FileRows, LoadError> {
        if let Some((part, _)) = &self.parquet {
            let rows = ParquetRows::open(self.input.file()?, part.clone(), count.clone());
            let rows = rows.map_err(|source| self.input.unreadable(source))?;
            return Ok(FileRows::Parquet(Box::new(rows)));
        }
        let known = Dialect {
            delimiter: Some(char::from(self.format.delimiter)),
            array_delimiter: Some(self.format.array_delimiter),
            quote: Some(self.format.quote),
            keep_spaces: self.format.keeps_spaces,
            skip_lines: Some(self.skipped_lines),
            ..Dialect::default()
        };
        let mut rows = Rows::new(self.input.text(self.encoding, count)?, self.format.into());
        begin(&self.input, &mut rows, &known)?;
        if self.has_header {
            read_header(&self.input, &mut rows)?;
        }
        Ok(FileRows::Text(rows, self.filter))
    }

    /// Returns whether a row of a text file repeats the header.
    pub(super) fn is_header(&self, record: &StringRecord) -> bool {
        let is_equal = if self.format.keeps_spaces {
            record.iter().map(str::trim).eq(self.header.iter().map(str::trim))
        } else {
            *record == *self.header
        };
        is_equal && self.parquet.is_none()
    }

    pub(super) fn name(&self) -> Arc<str> {
        self.input.path.display().to_string().into()
    }

    /// Whether what is not in the file's encoding shows by the characters that stand for it.
    pub(super) fn is_decoded(&self) -> bool {
        let whole = [UTF_8, UTF_16LE, UTF_16BE];
        self.encoding.is_some_and(|encoding| !whole.contains(&encoding))
    }
}

fn notation_of(dialect: &Dialect) -> Notation {
    Notation {
        decimal: dialect.decimal,
        may_group_by_points: false,
        date_format: dialect.date_format.clone(),
        nulls: dialect.nulls.clone(),
        has_json_lists: dialect.json_lists,
    }
}

/// Opens a text file at its header, whose names never have spaces around them.
fn open(input: &Input, dialect: &Dialect) -> Result<(TextRows, Format, u16), LoadError> {
    let text = input.text(dialect.encoding, &Arc::default())?;
    let mut rows = Rows::new(text, Format::default().into());
    let trimming = Dialect {
        keep_spaces: false,
        ..dialect.clone()
    };
    let (format, skipped_lines) = begin(input, &mut rows, &trimming)?;
    Ok((rows, format, skipped_lines))
}

/// Goes to the header; gives the format, and the number of lines above the header.
fn begin(input: &Input, rows: &mut TextRows, dialect: &Dialect) -> Result<(Format, u16), LoadError> {
    let unreadable = |source| input.unreadable(source);
    let beginning = rows.beginning().map_err(unreadable)?;
    let skipped_lines = dialect.skip_lines.unwrap_or_else(|| lines_above_header(beginning));
    (0..skipped_lines)
        .try_for_each(|_| rows.pass_line())
        .map_err(unreadable)?;
    let beginning = rows.beginning().map_err(unreadable)?;
    let (format, passed_over) = dialect
        .decide(beginning)
        .map_err(|problem| input.misunderstood(problem))?;
    rows.begin(format.into(), passed_over);
    Ok((format, skipped_lines))
}

fn read_header(input: &Input, rows: &mut TextRows) -> Result<Header, LoadError> {
    let mut header = Header::new();
    match rows.next(&mut header).map_err(|source| input.unreadable(source))? {
        Next::Row { .. } => Ok(join_options(&header)),
        Next::Bad { problem, .. } => Err(input.misunderstood(LayoutError::Header(problem.into()))),
        Next::End => Err(input.misunderstood(LayoutError::Empty)),
    }
}

/// Options are divided by commas, and often not quoted: `id:ID{label:Person, id-type:int}` is one column.
pub(super) fn join_options(header: &Header) -> Header {
    let mut columns: Vec<String> = Vec::new();
    let mut is_open = false;
    for field in header {
        match columns.last_mut().filter(|_| is_open) {
            Some(column) => column.extend([",", field]),
            None => columns.push(field.to_owned()),
        }
        let opens = field.split_once('{').is_some_and(|(before, _)| before.contains(':'));
        is_open = (is_open || opens) && !field.contains('}');
    }
    Header::from(columns)
}
