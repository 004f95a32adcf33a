//! The tables of an export: one for each first label and each type, and another where a property has another type.
//!
//! A header is known only after the last row. So rows go to a scratch file first, and the cluster is read once.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek, Write};

use kotoba_graph::limits::MAX_PROPERTIES;
use kotoba_proto::v1::{Row, Value, row};
use kotoba_proto::value::{Properties, ValueType};
use prost::Message;
use serde::{Deserialize, Serialize};

use super::csv::{CsvFile, SAFE_SEPARATOR_NAME};
use super::field::{ColumnType, Field, SAFE_SEPARATOR, USUAL_SEPARATOR};
use super::folder::Folder;
use super::parquet::{ParquetFile, native_type};
use super::tally::Tally;
use crate::load::read_back;
use crate::scan::Entities;
use kotoba_terminal::entity::unknown_row;
use kotoba_terminal::progress::Bar;
use kotoba_terminal::{CliError, id};

const MOST_TABLES: usize = 10_000;
/// Files that are open at a time; the scratch file is read once for each so many.
const OPEN_FILES: usize = 128;
/// Characters of a label or type in the name of a file.
const NAME_LENGTH: usize = 40;
/// The open Parquet files together hold back so many bytes for their next row groups.
const BUFFERED_BYTES: usize = 64 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TableFormat {
    Csv,
    Parquet,
}

/// A row in the scratch file.
#[derive(Serialize, Deserialize)]
pub(super) struct Spooled {
    table: usize,
    /// The id of a node, or those of the ends of a relationship.
    pub ids: Vec<u64>,
    /// The labels, or the type.
    pub names: Vec<String>,
    /// The place of each property, with its text or its encoded value.
    pub values: Vec<(usize, Vec<u8>)>,
}

pub(super) struct Table {
    pub name: String,
    pub entities: Entities,
    columns: BTreeMap<String, Column>,
}

pub(super) struct Column {
    place: usize,
    pub column_type: ColumnType,
    is_verbatim: bool,
}

pub(super) struct Tables {
    format: TableFormat,
    tables: Vec<Table>,
    /// The tables of each first label and each type.
    groups: BTreeMap<(Entities, String), Vec<usize>>,
    scratch: BufWriter<File>,
    rows: u64,
    /// This is true once an element of a list contains the usual separator.
    keeps_safe_separator: bool,
    has_line_breaks: bool,
    inexact: Tally,
    empty_lists: Tally,
}

impl Tables {
    pub(super) fn new(format: TableFormat, folder: &Folder) -> io::Result<Self> {
        Ok(Tables {
            format,
            tables: Vec::new(),
            groups: BTreeMap::new(),
            scratch: BufWriter::new(folder.scratch()?),
            rows: 0,
            keeps_safe_separator: false,
            has_line_breaks: false,
            inexact: Tally::default(),
            empty_lists: Tally::default(),
        })
    }

    pub(super) fn add(&mut self, row: Row) -> Result<(), CliError> {
        match row.kind.ok_or_else(unknown_row)? {
            row::Kind::Node(node) => {
                let entity = || format!("node {}", id::short(node.id));
                let is_odd = |label: &&String| {
                    label.contains(USUAL_SEPARATOR) || label.contains(SAFE_SEPARATOR) || label.trim() != *label
                };
                if let Some(label) = node.labels.iter().find(is_odd) {
                    return Err(not_in_tables(&format!("the label {label:?} of {}", entity())));
                }
                self.spool(Entities::Nodes, &[node.id], node.labels, &node.properties, entity)
            }
            row::Kind::Edge(edge) => {
                let entity = || format!("relationship {}", id::short(edge.id));
                let ends = [edge.source, edge.target];
                self.spool(
                    Entities::Relationships,
                    &ends,
                    vec![edge.r#type],
                    &edge.properties,
                    entity,
                )
            }
        }
    }

    fn spool(
        &mut self,
        entities: Entities,
        ids: &[u64],
        names: Vec<String>,
        properties: &Properties,
        entity: impl Fn() -> String,
    ) -> Result<(), CliError> {
        let mut fields = Vec::new();
        for (key, value) in properties {
            let (column, bytes) = self.encode(value, || format!("the property {key:?} of {}", entity()));
            fields.push((key, column, bytes));
        }
        self.has_line_breaks |= names.iter().any(|name| name.contains(['\n', '\r']));
        let group = (entities, names.first().cloned().unwrap_or_default());
        let table = self.table_for(group, &fields)?;
        let mut values = Vec::new();
        for (key, column, bytes) in fields {
            let place = self.tables[table].place_of(key, column);
            let odd_name = || not_in_tables(&format!("the name of the property {key:?} of {}", entity()));
            values.push((place.ok_or_else(odd_name)?, bytes));
        }
        let spooled = Spooled {
            table,
            ids: ids.iter().copied().map(id::short).collect(),
            names,
            values,
        };
        let bytes = postcard::to_stdvec(&spooled).map_err(io::Error::other)?;
        self.scratch.write_all(&bytes.len().to_le_bytes())?;
        self.scratch.write_all(&bytes)?;
        self.rows += 1;
        Ok(())
    }

    /// Returns the column that a value needs, which has no place yet, and the bytes for the scratch file.
    fn encode(&mut self, value: &Value, property: impl Fn() -> String) -> (Column, Vec<u8>) {
        let column = |column_type, is_verbatim| Column {
            place: 0,
            column_type,
            is_verbatim,
        };
        let field = match self.format {
            TableFormat::Csv => Field::of(value, SAFE_SEPARATOR),
            TableFormat::Parquet => match native_type(value) {
                Some(column_type) => return (column(column_type, false), value.encode_to_vec()),
                None => Field::of(value, USUAL_SEPARATOR),
            },
        };
        if !field.is_exact {
            self.inexact.add(&property);
        }
        if field.column_type.has_elements() {
            self.keeps_safe_separator |= field.text.contains(USUAL_SEPARATOR);
            if field.text.is_empty() {
                self.empty_lists.add(&property);
            }
        }
        self.has_line_breaks |= field.text.contains(['\n', '\r']);
        (column(field.column_type, field.is_verbatim), field.text.into_bytes())
    }

    fn table_for(
        &mut self,
        group: (Entities, String),
        fields: &[(&String, Column, Vec<u8>)],
    ) -> Result<usize, CliError> {
        let mut known = self.groups.get(&group).into_iter().flatten();
        if let Some(number) = known.find(|number| self.tables[**number].takes(fields)) {
            return Ok(*number);
        }
        let number = self.tables.len();
        if number == MOST_TABLES {
            return Err(not_in_tables(&format!(
                "a graph that needs more than {MOST_TABLES} different headers"
            )));
        }
        // The number keeps names apart that differ only in case, or in what a file's name cannot have.
        let plain = group
            .1
            .chars()
            .filter(|letter| letter.is_alphanumeric() || *letter == '_');
        let named: String = plain.take(NAME_LENGTH).collect();
        let name = format!("{}-{}-{named}", group.0.name(), number + 1);
        let ending = match self.format {
            TableFormat::Csv => "csv",
            TableFormat::Parquet => "parquet",
        };
        self.tables.push(Table {
            name: format!("{}.{ending}", name.trim_end_matches('-')),
            entities: group.0,
            columns: BTreeMap::new(),
        });
        self.groups.entry(group).or_default().push(number);
        Ok(number)
    }

    pub(super) fn write(&mut self, folder: &Folder, bar: &Bar) -> io::Result<()> {
        self.scratch.flush()?;
        let mut scratch = BufReader::new(self.scratch.get_ref());
        bar.set_total(self.rows);
        let mut written = 0;
        for (first, tables) in (0..).step_by(OPEN_FILES).zip(self.tables.chunks(OPEN_FILES)) {
            let mut files = OpenFiles::create(self, tables, folder)?;
            scratch.rewind()?;
            for _ in 0..self.rows {
                let row = read_spooled(&mut scratch)?;
                if let Some(position) = row.table.checked_sub(first).filter(|position| *position < tables.len()) {
                    files.write(position, row)?;
                    written += 1;
                    bar.advance(written, || "writing files".to_owned());
                }
            }
            files.close()?;
        }
        Ok(())
    }

    /// Returns what a reader of the files has to know.
    pub(super) fn remarks(&self) -> Vec<String> {
        let mut remarks = Vec::from_iter(
            self.inexact
                .remark("values that become strings when they are loaded again"),
        );
        if self.format == TableFormat::Parquet {
            return remarks;
        }
        let is_json = |column: &Column| match &column.column_type.value_type {
            ValueType::List(element) => **element == ValueType::Bytes,
            other => *other == ValueType::Json && !column.column_type.is_of_vectors(),
        };
        let own = Vec::from_iter(self.tables.iter().filter(|table| table.columns.values().any(is_json)));
        remarks.extend(own.first().map(|table| {
            format!(
                "files with values that `kotoba load` reads and neo4j-admin does not: {}, such as {}",
                own.len(),
                table.name
            )
        }));
        remarks.extend(self.empty_lists.remark("empty lists, which neo4j-admin leaves out"));
        remarks
    }

    /// Returns the command by which Neo4j imports the files. It has to run in their folder.
    pub(super) fn neo4j_command(&self) -> Option<String> {
        let mut command = "neo4j-admin database import full neo4j".to_owned();
        if self.keeps_safe_separator {
            command += &format!(" --array-delimiter={SAFE_SEPARATOR_NAME}");
        }
        if self.has_line_breaks {
            command += " --multiline-fields=true";
        }
        // A name has only letters, digits and punctuation that a shell leaves alone. Neo4j 2026 needs a folder before it.
        for table in &self.tables {
            command += &format!(" --{}=./{}", table.entities.name(), table.name);
        }
        (self.format == TableFormat::Csv && !self.tables.is_empty()).then_some(command)
    }
}

enum OpenFiles {
    Csv(Vec<CsvFile>),
    Parquet(Vec<ParquetFile>),
}

impl OpenFiles {
    fn create(all: &Tables, tables: &[Table], folder: &Folder) -> io::Result<Self> {
        let csv = |table| CsvFile::create(table, all.keeps_safe_separator, folder);
        let parquet = |table| ParquetFile::create(table, folder);
        Ok(match all.format {
            TableFormat::Csv => OpenFiles::Csv(tables.iter().map(csv).collect::<io::Result<_>>()?),
            TableFormat::Parquet => OpenFiles::Parquet(tables.iter().map(parquet).collect::<io::Result<_>>()?),
        })
    }

    fn write(&mut self, position: usize, row: Spooled) -> io::Result<()> {
        match self {
            OpenFiles::Csv(files) => files[position].write(row),
            OpenFiles::Parquet(files) => {
                files[position].write(row);
                let is_full = files.iter().map(|file| file.buffered_bytes).sum::<usize>() > BUFFERED_BYTES;
                let largest = is_full.then(|| files.iter_mut().max_by_key(|file| file.buffered_bytes));
                largest.flatten().map_or(Ok(()), ParquetFile::write_group)
            }
        }
    }

    fn close(self) -> io::Result<()> {
        match self {
            OpenFiles::Csv(files) => files.into_iter().try_for_each(CsvFile::close),
            OpenFiles::Parquet(files) => files.into_iter().try_for_each(ParquetFile::close),
        }
    }
}

impl Table {
    /// Returns the names of the columns before the properties.
    pub(super) fn roles(&self) -> &'static [&'static str] {
        match self.entities {
            Entities::Nodes => &[":ID", ":LABEL"],
            Entities::Relationships => &[":START_ID", ":END_ID", ":TYPE"],
        }
    }

    pub(super) fn columns_in_order(&self) -> Vec<(&String, &Column)> {
        let mut columns = Vec::from_iter(&self.columns);
        columns.sort_by_key(|(_, column)| column.place);
        columns
    }

    fn takes(&self, fields: &[(&String, Column, Vec<u8>)]) -> bool {
        let mut width = self.columns.len();
        let fit = fields.iter().all(|(key, needed, _)| match self.columns.get(*key) {
            Some(column) => column.column_type.common(&needed.column_type).is_some(),
            None => {
                width += 1;
                true
            }
        });
        fit && width <= MAX_PROPERTIES
    }

    /// The place of a property, which gets a column where it has none; none where no header can name it.
    fn place_of(&mut self, key: &str, needed: Column) -> Option<usize> {
        if let Some(column) = self.columns.get_mut(key) {
            column.is_verbatim |= needed.is_verbatim;
            if column.column_type != needed.column_type {
                column.column_type = column.column_type.common(&needed.column_type)?.clone();
            }
            return Some(column.place);
        }
        if key.contains(char::is_control) || read_back::key(&needed.header(key))? != key {
            return None;
        }
        let place = self.columns.len();
        self.columns.insert(key.to_owned(), Column { place, ..needed });
        Some(place)
    }
}

impl Column {
    pub(super) fn header(&self, key: &str) -> String {
        format!("{key}:{}", self.column_type.name(self.is_verbatim))
    }
}

impl Spooled {
    /// Returns about how much memory the row takes.
    pub(super) fn memory(&self) -> usize {
        const ALLOCATION_BYTES: usize = 48;
        let lengths = self
            .values
            .iter()
            .map(|(_, bytes)| bytes.len())
            .chain(self.names.iter().map(String::len));
        size_of::<Self>() + lengths.map(|length| length + ALLOCATION_BYTES).sum::<usize>()
    }
}

fn not_in_tables(what: &str) -> CliError {
    CliError::Refused(format!(
        "tables with neo4j-admin's headers cannot hold {what}: export with --format jsonl"
    ))
}

fn read_spooled(scratch: &mut impl Read) -> io::Result<Spooled> {
    let mut length = 0_usize.to_le_bytes();
    scratch.read_exact(&mut length)?;
    let mut bytes = vec![0; usize::from_le_bytes(length)];
    scratch.read_exact(&mut bytes)?;
    postcard::from_bytes(&bytes).map_err(io::Error::other)
}
