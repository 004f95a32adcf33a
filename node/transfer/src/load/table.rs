//! One file as a table: how its text becomes fields, and the names of its columns.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use csv::StringRecord;
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

use super::cells::{ColumnUse, TypedFile};
use super::dialect::{Dialect, Format, Spaces, lines_above_header, named_delimiter};
use super::edge_list::ENDS;
use super::edge_list::lines::{AsCsv, Separation};
use super::edits::Edits;
use super::error::{LayoutError, LoadError};
use super::field::Notation;
use super::file_kind::{FileKind, check_later_file, recognise};
use super::header;
use super::input::Input;
use super::parquet::ParquetRows;
use super::parquet::parts::{self, Columns};
use super::partition::{self, Partition};
use super::records::{RecordRows, RecordSyntax};
use super::rows::{FileRows, RowFilter, TextFile, TextRows};
use kotoba_import::rows::{Next, Rows};
use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::value::ValueType;

/// The guesses about the roles of columns look at no more rows than these, and at no more bytes.
const FIRST_ROWS: usize = 1_000;
const FIRST_ROWS_BYTES: usize = 1 << 20;

/// The names of the columns.
pub(super) type Header = StringRecord;

#[derive(Clone, Debug, Default)]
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
    /// The columns of the whole table, if the file is in Parquet.
    pub parquet: Option<Arc<Columns>>,
    /// The syntax of the lines, if they name their own values.
    pub records: Option<RecordSyntax>,
    /// How the load uses the columns of such files, by their positions. This is known once the layout is.
    pub uses: Arc<BTreeMap<usize, ColumnUse>>,
    /// True if the file was named as an edge list.
    pub is_edge_list: bool,
    /// The separation of the fields, if the file is an edge list whose lines are converted to CSV.
    pub separation: Option<Separation>,
    /// The default labels of the start and end nodes, if the file says that they are of two kinds.
    pub end_labels: Option<[&'static str; 2]>,
    pub edits: Edits,
    /// False if the header shows that the writer quotes only some fields.
    pub may_quote_all: bool,
    /// True if each entry of a map becomes a property.
    pub flattens: bool,
    /// True if the user has given the type of the ids.
    pub has_id_type: bool,
    /// True for the first of the files that share a header.
    pub is_first: bool,
    pub encoding: Option<&'static Encoding>,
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
            FileKind::Json(_) if header.is_some() => return Err(first.misunderstood(LayoutError::NotCsv("JSON"))),
            FileKind::Json(syntax) => return Self::of_records(inputs, syntax, dialect),
            FileKind::NodeLink => return Err(first.misunderstood(LayoutError::WholeGraph("node-link JSON"))),
            FileKind::Exported => return Err(first.misunderstood(LayoutError::PartOfExport)),
            FileKind::ApocJson => return Err(first.misunderstood(LayoutError::WholeGraph("APOC's JSON"))),
            FileKind::GraphMl(_) => return Err(first.misunderstood(LayoutError::WholeGraph("GraphML"))),
        }
        let (mut rows, mut format, skipped_lines) = open(first, dialect)?;
        let has_header = header.is_none();
        let (header, is_quoted) = match header {
            Some(header) => (header, true),
            None => read_header(first, &mut rows)?,
        };
        for input in &inputs[1..] {
            check_later_file(input, dialect.encoding)?;
            // A folder may hold different tables, whose headers would be loaded as rows.
            if has_header && first.is_part && read_header(input, &mut open(input, dialect)?.0)?.0 != header {
                return Err(input.misunderstood(LayoutError::OtherHeader(first.path.display().to_string())));
            }
        }
        let named_delimiter = header::array_delimiter(&header).map_err(|problem| first.misunderstood(problem))?;
        format.array_delimiter = named_delimiter.unwrap_or(format.array_delimiter);
        let is_gremlin = header::is_gremlin(&header);
        format.spaces = match format.spaces {
            Spaces::KeptInStrings | Spaces::Padding if is_gremlin => Spaces::Removed,
            // The spaces in a first row of values may be part of its strings.
            Spaces::Padding if !has_header => Spaces::KeptInStrings,
            spaces => spaces,
        };
        let mut table = Table {
            format,
            header: Arc::new(header),
            has_header,
            skipped_lines,
            may_quote_all: is_quoted && !is_gremlin,
            ..Self::new(first.clone(), dialect)
        };
        // Spreadsheets divide columns by semicolons where the comma is taken.
        table.notation.may_group_by_points = dialect.delimiter.is_none() && format.delimiter == b';';
        Ok(with_partitions(table.for_each_of(inputs)))
    }

    /// Describes files whose lines name their own values. Their header has the keys of all lines.
    pub(super) fn of_records(
        inputs: Vec<Input>,
        syntax: RecordSyntax,
        dialect: &Dialect,
    ) -> Result<Vec<Self>, LoadError> {
        let has_delimiter = dialect.delimiter.is_some() && syntax != RecordSyntax::NetworkX;
        if has_delimiter || dialect.quote.is_some() || dialect.skip_lines.is_some() {
            return Err(inputs[0].misunderstood(LayoutError::NotCsv("one whose records name their values")));
        }
        let (mut header, mut problem) = (Header::from(syntax.first_columns()), None);
        for input in &inputs {
            let rows = RecordRows::new(input.text(dialect.encoding, &Arc::default())?, syntax, header.iter());
            let extended = rows.and_then(|rows| rows.extend_header(&mut header));
            problem = problem.or(extended.map_err(|source| input.unreadable(source))?);
        }
        match (header.is_empty(), syntax, problem) {
            (false, ..) | (true, RecordSyntax::Nodes, None) => {}
            // The load then reports each link, if there is any, as a bad row.
            (true, RecordSyntax::Links, _) => header.extend(ENDS),
            (true, _, Some(problem)) => return Err(inputs[0].misunderstood(LayoutError::NoRecord(problem))),
            (true, _, None) => return Err(inputs[0].misunderstood(LayoutError::OtherJson)),
        }
        let first = Table {
            header: Arc::new(header),
            records: Some(syntax),
            ..Self::new(inputs[0].clone(), dialect)
        };
        Ok(with_partitions(first.for_each_of(inputs)))
    }

    /// Describes a file without a header, as far as the options do.
    pub(super) fn new(input: Input, dialect: &Dialect) -> Self {
        Table {
            input,
            format: Format {
                array_delimiter: dialect.array_delimiter.unwrap_or(Format::default().array_delimiter),
                ..Format::default()
            },
            notation: Notation {
                decimal: dialect.decimal,
                may_group_by_points: false,
                date_format: dialect.date_format.clone(),
                nulls: dialect.nulls.clone(),
                has_json_lists: dialect.json_lists,
            },
            edits: Edits {
                fills_rows: dialect.fill_short_rows,
                ..Edits::default()
            },
            may_quote_all: true,
            flattens: dialect.flatten,
            has_id_type: dialect.id_type.is_some(),
            is_first: true,
            encoding: dialect.encoding,
            ..Table::default()
        }
    }

    /// Returns a table for each file. This table is that of the first.
    pub(super) fn for_each_of(self, inputs: Vec<Input>) -> Vec<Self> {
        let later = |input| Table {
            input,
            has_header: false,
            skipped_lines: 0,
            is_first: false,
            ..self.clone()
        };
        [self.clone()]
            .into_iter()
            .chain(inputs.into_iter().skip(1).map(later))
            .collect()
    }

    /// All files must have the same columns. A header that is given renames them.
    fn of_parquet(inputs: Vec<Input>, names: Option<Header>, dialect: &Dialect) -> Result<Vec<Self>, LoadError> {
        let (columns, partitions) = parts::describe(&inputs)?;
        let mut header = names.unwrap_or_default();
        if ![0, columns.stored_count, columns.names.len()].contains(&header.len()) {
            return Err(inputs[0].misunderstood(LayoutError::HeaderWidth {
                found: columns.names.len(),
                expected: header.len(),
            }));
        }
        header.extend(&columns.names[header.len()..]);
        let first = Table {
            header: Arc::new(header),
            parquet: Some(Arc::new(columns)),
            encoding: None,
            ..Self::new(inputs[0].clone(), dialect)
        };
        let mut tables = first.for_each_of(inputs);
        for (table, partition) in tables.iter_mut().zip(partitions) {
            table.edits.partition = partition;
        }
        Ok(tables)
    }

    /// Its rows behind the header; `count` grows by the bytes that are read.
    pub(super) fn rows(&self, count: &Arc<AtomicU64>) -> Result<FileRows<'_>, LoadError> {
        let unreadable = |source| self.input.unreadable(source);
        if self.parquet.is_some() {
            let rows = ParquetRows::open(self.input.file()?, self.uses.clone(), count.clone());
            return Ok(FileRows::Typed(TypedFile::new(self, rows.map_err(unreadable)?)));
        }
        let mut text = self.input.text(self.encoding, count)?;
        if let Some(syntax) = self.records {
            let rows = RecordRows::new(text, syntax, self.header.iter().take(self.stored_width()));
            return Ok(FileRows::Typed(TypedFile::new(self, rows.map_err(unreadable)?)));
        }
        if let Some(separation) = self.separation {
            text = Box::new(AsCsv::new(text, separation, self.format.quote));
        }
        let mut rows = Rows::new(text, self.format.into());
        let (_, passed_over) = named_delimiter(skip_lines(&mut rows, self.skipped_lines).map_err(unreadable)?);
        rows.begin(header_format(self.format), passed_over);
        if self.has_header {
            read_header(&self.input, &mut rows)?;
        }
        rows.begin(self.format.into(), 0);
        Ok(FileRows::Text(TextFile {
            table: self,
            rows,
            field_count: 0,
        }))
    }

    /// Returns the number of columns of the file, without those of its folders.
    pub(super) fn stored_width(&self) -> usize {
        self.header.len() - self.edits.partition.len()
    }

    /// Shows each row to `look` until that returns false.
    pub(super) fn scan(&self, mut look: impl FnMut(&StringRecord) -> bool) -> Result<(), LoadError> {
        self.find(|record| (!look(record)).then_some(())).map(drop)
    }

    /// Returns the first value that `look` finds in a row. Bad rows are passed over, because the load reports them.
    pub(super) fn find<T>(&self, mut look: impl FnMut(&StringRecord) -> Option<T>) -> Result<Option<T>, LoadError> {
        let (mut rows, mut record) = (self.rows(&Arc::default())?, StringRecord::new());
        loop {
            match rows.next(&mut record).map_err(|source| self.input.unreadable(source))? {
                Next::Row { .. }
                    if !self.is_header(&record)
                        && let Some(found) = look(&record) =>
                {
                    return Ok(Some(found));
                }
                Next::Row { .. } | Next::Bad { .. } => {}
                Next::End => return Ok(None),
            }
        }
    }

    /// Returns the first rows, from which the roles of the columns are guessed.
    pub(super) fn first_rows(&self) -> Result<Vec<StringRecord>, LoadError> {
        let (mut rows, mut bytes) = (Vec::new(), 0);
        self.scan(|record| {
            rows.push(StringRecord::from_iter(record));
            bytes += record.as_slice().len() + record.len();
            rows.len() < 2 || rows.len() < FIRST_ROWS && bytes < FIRST_ROWS_BYTES
        })?;
        Ok(rows)
    }

    /// Returns whether the file itself gives the types of its values.
    pub(super) fn has_typed_values(&self) -> bool {
        self.parquet.is_some() || self.records.is_some()
    }

    /// Returns whether the file gives the type of an integer to the first value of a column.
    pub(super) fn has_integers(&self, column: usize) -> Result<bool, LoadError> {
        let mut rows = self.rows(&Arc::default())?;
        rows.next(&mut StringRecord::new())
            .map_err(|source| self.input.unreadable(source))?;
        let first = rows.cells().get(column).and_then(|cell| cell.as_ref().ok());
        Ok(first.is_some_and(|value| matches!(value.kind, Some(Kind::Integer(_)))))
    }

    /// Returns whether a row of a text file repeats the header.
    pub(super) fn is_header(&self, record: &StringRecord) -> bool {
        let is_equal = |(field, name): (&str, &str)| field.trim_ascii() == name.trim_ascii();
        let mut stored = record.iter().zip(self.header.iter()).take(self.stored_width());
        record.len() == self.header.len() && !self.has_typed_values() && stored.all(is_equal)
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

/// Gives the parts of a text table the columns that their folders name, unless the files store them too.
fn with_partitions(mut tables: Vec<Table>) -> Vec<Table> {
    fn find<'a>(input: &'a Input, name: &str) -> Option<&'a Partition> {
        let found = input.partitions.iter().find(|partition| partition.name == name);
        found.filter(|_| input.is_part)
    }

    let inputs = Vec::from_iter(tables.iter().map(|table| table.input.clone()));
    let mut header = Header::clone(&tables[0].header);
    let parts = inputs.iter().filter(|input| input.is_part);
    for name in parts
        .flat_map(|input| &input.partitions)
        .map(|partition| partition.name.as_str())
    {
        if header.iter().any(|column| column == name) {
            continue;
        }
        header.push_field(name);
        let texts = Vec::from_iter(inputs.iter().filter_map(|input| find(input, name)?.text.as_deref()));
        // In CSV, the column gets its type like any other.
        let value_type = match tables[0].has_typed_values() {
            true => partition::common_type(&texts),
            false => ValueType::String,
        };
        for (table, input) in tables.iter_mut().zip(&inputs) {
            let value = find(input, name).map(|partition| partition.value(&value_type));
            table.edits.partition.push(value.unwrap_or_else(Value::null));
        }
    }
    let header = Arc::new(header);
    for table in &mut tables {
        table.header = header.clone();
    }
    tables
}

/// Opens a text file at its header. Also returns the format of its rows, and the number of lines above the header.
fn open(input: &Input, dialect: &Dialect) -> Result<(TextRows, Format, u16), LoadError> {
    let unreadable = |source| input.unreadable(source);
    let mut rows = Rows::new(input.text(dialect.encoding, &Arc::default())?, Format::default().into());
    let beginning = rows.beginning().map_err(unreadable)?;
    let skipped_lines = dialect.skip_lines.unwrap_or_else(|| lines_above_header(beginning));
    let decided = dialect.decide(skip_lines(&mut rows, skipped_lines).map_err(unreadable)?);
    let (format, passed_over) = decided.map_err(|problem| input.misunderstood(problem))?;
    rows.begin(header_format(format), passed_over);
    Ok((rows, format, skipped_lines))
}

/// Skips lines, and returns the beginning of the remaining text.
fn skip_lines(rows: &mut TextRows, count: u16) -> std::io::Result<&[u8]> {
    (0..count).try_for_each(|_| rows.pass_line())?;
    rows.beginning()
}

/// Returns the format in which a header is read. Its names never have spaces around them.
fn header_format(format: Format) -> kotoba_import::rows::Format {
    let spaces = Spaces::Removed;
    Format { spaces, ..format }.into()
}

/// Reads a header. Also returns whether all its names have quotes.
fn read_header(input: &Input, rows: &mut TextRows) -> Result<(Header, bool), LoadError> {
    let mut header = Header::new();
    match rows.next(&mut header).map_err(|source| input.unreadable(source))? {
        Next::Row { .. } => Ok((
            join_options(&header),
            (0..header.len()).all(|index| rows.was_quoted(index)),
        )),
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
