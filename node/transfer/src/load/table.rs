//! One file as a table: how its text becomes fields, and the names of its columns.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use csv::StringRecord;
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

use super::dialect::{Dialect, Format, Quote, lines_above_header};
use super::edge_list::{self, AsCsv, Outline, Separation};
use super::edits::Edits;
use super::error::{LayoutError, LoadError, RowError};
use super::field::Notation;
use super::file_kind::{FileKind, recognise};
use super::guess::roles::Roles;
use super::header;
use super::input::Input;
use super::parquet::ParquetRows;
use super::parquet::parts::{self, ColumnUse, Columns, Part};
use super::partition::{self, Partition};
use super::records::{RecordRows, RecordSyntax};
use super::rows::{FileRows, RowFilter, TextRows};
use kotoba_import::rows::{Next, Rows};
use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::value::ValueType;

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
    /// This is set for an edge list that is read as CSV.
    pub edge_list: Option<Separation>,
    /// This is set for a file whose lines name their own values, with the use that the load makes of its columns.
    pub records: Option<(RecordSyntax, BTreeMap<usize, ColumnUse>)>,
    /// The values of the last columns of a text file, which come from the names of its folders.
    pub partition: Vec<Value>,
    /// The columns of a text file in which `7.0` is the id `7`.
    pub whole_ids: Vec<usize>,
    /// True if each entry of a map becomes a property.
    pub flattens: bool,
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
            FileKind::JsonLines if header.is_some() => {
                return Err(first.misunderstood(LayoutError::NotCsv("JSON Lines")));
            }
            FileKind::JsonLines => return Self::of_records(inputs, RecordSyntax::Json, dialect),
            FileKind::Exported => return Err(first.misunderstood(LayoutError::PartOfExport)),
            FileKind::ApocJson => {
                return Err(first.misunderstood(LayoutError::WholeGraph("APOC's JSON")));
            }
            FileKind::GraphMl(_) => {
                return Err(first.misunderstood(LayoutError::WholeGraph("GraphML")));
            }
        }
        let (mut rows, mut format, skipped_lines) = open(first, dialect)?;
        let has_header = header.is_none();
        let header = Arc::new(match header {
            Some(header) => header,
            None => read_header(first, &mut rows)?,
        });
        for input in &inputs[1..] {
            if matches!(recognise(input, dialect.encoding), Ok(FileKind::Parquet)) {
                return Err(input.misunderstood(LayoutError::HeaderForParquet));
            }
            // A folder may hold different tables, whose headers would be loaded as rows.
            if has_header && first.is_part && read_header(input, &mut open(input, dialect)?.0)? != *header {
                return Err(input.misunderstood(LayoutError::OtherHeader(first.path.display().to_string())));
            }
        }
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
            edge_list: None,
            records: None,
            partition: Vec::new(),
            whole_ids: Vec::new(),
            flattens: false,
            is_first: at == 0,
            encoding: dialect.encoding,
        };
        Ok(with_partitions(inputs.into_iter().enumerate().map(table).collect()))
    }

    /// Describes the files of an edge list, which are all written like the first. Adds what a person should know to `notes`.
    pub(super) fn of_edge_list(
        inputs: Vec<Input>,
        dialect: &Dialect,
        roles: &Roles,
        notes: &mut Vec<String>,
    ) -> Result<Vec<Self>, LoadError> {
        let Some(input) = inputs.first() else {
            return Ok(Vec::new());
        };
        if recognise(input, dialect.encoding)? != FileKind::Csv {
            return Self::of(inputs, None, dialect);
        }
        let outline = Outline::of(input, dialect)?;
        let name = input.path.display().to_string();
        let about_comments = outline.notes.iter().map(|note| format!("{name}: {note}"));
        if outline.has_dictionaries {
            notes.extend(about_comments);
            return Self::of_records(inputs, RecordSyntax::NetworkX, dialect);
        }
        let mut first = Table {
            format: outline.format,
            skipped_lines: outline.skipped_lines,
            edge_list: Some(outline.separation),
            ..Self::without_header(input.clone(), dialect)
        };
        let mut rows = Vec::new();
        first.scan(|record| {
            rows.push(record.clone());
            rows.len() < 2
        })?;
        rows.resize(2, Header::new());
        first.has_header = edge_list::is_header(&rows[0], &rows[1], roles);
        // A table that begins with its header has no comments, so its ids may be hashtags.
        if first.has_header && !outline.begins_with_comment && outline.separation != Separation::Blanks {
            let mut tables = Self::of(inputs, None, dialect)?;
            for table in &mut tables {
                table.edge_list = Some(Separation::Table);
            }
            return Ok(tables);
        }
        notes.extend(about_comments);
        if first.has_header {
            first.header = Arc::new(join_options(&rows[0]));
        } else {
            first.header = Arc::new(edge_list::column_names(&rows[0]));
            if !rows[0].is_empty() && !rows[0].iter().any(edge_list::are_numbers) {
                notes.push(format!(
                    "{name}: the first row is loaded as a relationship; if it is a header, name its columns with \
                     --start-column and --end-column"
                ));
            }
        }
        Ok(first.for_each_of(inputs))
    }

    /// Describes files whose lines name their own values. Their header has the keys of all lines.
    fn of_records(inputs: Vec<Input>, syntax: RecordSyntax, dialect: &Dialect) -> Result<Vec<Self>, LoadError> {
        let has_delimiter = dialect.delimiter.is_some() && syntax == RecordSyntax::Json;
        if has_delimiter || dialect.quote.is_some() || dialect.skip_lines.is_some() {
            return Err(inputs[0].misunderstood(LayoutError::NotCsv("one with a record in each line")));
        }
        let mut header = match syntax {
            RecordSyntax::Json => Header::new(),
            RecordSyntax::NetworkX => Header::from(edge_list::ENDS.as_slice()),
        };
        for input in &inputs {
            let rows = RecordRows::new(input.text(dialect.encoding, &Arc::default())?, syntax, &header);
            header = rows.extend_header(header).map_err(|source| input.unreadable(source))?;
        }
        if header.is_empty() {
            return Err(inputs[0].misunderstood(LayoutError::OtherJson));
        }
        let first = Table {
            header: Arc::new(header),
            records: Some((syntax, BTreeMap::new())),
            flattens: dialect.flatten,
            ..Self::without_header(inputs[0].clone(), dialect)
        };
        Ok(with_partitions(first.for_each_of(inputs)))
    }

    fn without_header(input: Input, dialect: &Dialect) -> Self {
        Table {
            input,
            format: Format {
                array_delimiter: dialect.array_delimiter.unwrap_or(Format::default().array_delimiter),
                ..Format::default()
            },
            header: Arc::default(),
            has_header: false,
            skipped_lines: 0,
            notation: notation_of(dialect),
            filter: None,
            parquet: None,
            edge_list: None,
            records: None,
            partition: Vec::new(),
            whole_ids: Vec::new(),
            flattens: false,
            is_first: true,
            encoding: dialect.encoding,
        }
    }

    /// Returns a table for each file. This table is that of the first.
    fn for_each_of(self, inputs: Vec<Input>) -> Vec<Self> {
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
            edge_list: None,
            records: None,
            partition: Vec::new(),
            whole_ids: Vec::new(),
            flattens: dialect.flatten,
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
        let mut text = self.input.text(self.encoding, count)?;
        if let Some((syntax, uses)) = &self.records {
            let mut rows = RecordRows::new(text, *syntax, &self.header);
            rows.uses.clone_from(uses);
            rows.partition.clone_from(&self.partition);
            return Ok(FileRows::Records(Box::new(rows)));
        }
        if let Some(separation) = self.edge_list.filter(|separation| *separation != Separation::Table) {
            text = Box::new(AsCsv::new(text, separation, self.format.quote));
        }
        let known = Dialect {
            backslash_escapes: self.format.has_backslash_escapes,
            delimiter: Some(char::from(self.format.delimiter)),
            array_delimiter: Some(self.format.array_delimiter),
            quote: Some(self.format.quote),
            keep_spaces: self.format.keeps_spaces,
            skip_lines: Some(self.skipped_lines),
            ..Dialect::default()
        };
        let mut rows = Rows::new(text, self.format.into());
        begin(&self.input, &mut rows, &known)?;
        if self.has_header {
            read_header(&self.input, &mut rows)?;
        }
        let edits = Edits {
            stored_width: self.stored_width(),
            partition: self.partition.clone(),
            whole_ids: self.whole_ids.clone(),
        };
        Ok(match self.edge_list {
            Some(_) => FileRows::EdgeList(rows, edits),
            None => FileRows::Text(rows, self.filter, edits),
        })
    }

    /// Returns the number of columns of a text file, without those of its folders.
    pub(super) fn stored_width(&self) -> usize {
        self.header.len() - self.partition.len()
    }

    /// Shows each row to `look` until that returns false. Bad rows are passed over, because the load reports them.
    pub(super) fn scan(&self, mut look: impl FnMut(&StringRecord) -> bool) -> Result<(), LoadError> {
        let (mut rows, mut record) = (self.rows(&Arc::default())?, StringRecord::new());
        loop {
            match rows.next(&mut record).map_err(|source| self.input.unreadable(source))? {
                Next::Row { .. } if !self.is_header(&record) && !look(&record) => return Ok(()),
                Next::Row { .. } | Next::Bad { .. } => {}
                Next::End => return Ok(()),
            }
        }
    }

    /// Returns the first row, or a row without fields if there is none.
    pub(super) fn first_row(&self) -> Result<StringRecord, LoadError> {
        let mut first = StringRecord::new();
        self.scan(|record| {
            first.clone_from(record);
            false
        })?;
        Ok(first)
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
        let is_equal = |(field, name): (&str, &str)| match self.format.keeps_spaces {
            true => field.trim() == name.trim(),
            false => field == name,
        };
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
            table.partition.push(value.unwrap_or_else(Value::null));
        }
    }
    let header = Arc::new(header);
    for table in &mut tables {
        table.header = header.clone();
    }
    tables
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
