//! The CSV files of an export: one for each first label and each type, and another where a property has another type.
//!
//! A header is known only after the last row. So rows go to a scratch file first, and the cluster is read once.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek, Write};

use kotoba_graph::limits::MAX_PROPERTIES;
use kotoba_proto::v1::{Row, row};
use kotoba_proto::value::Properties;

use super::field::{ColumnType, Field, LIST_SEPARATOR, is_known_to_neo4j};
use super::folder::{self, Folder};
use super::scan::Entities;
use crate::entity::unknown_row;
use crate::load::read_back;
use crate::progress::Bar;
use crate::{CliError, id};

const MOST_TABLES: usize = 10_000;
/// Files that are open at a time; the scratch file is read once for each so many.
const OPEN_FILES: usize = 128;
/// Characters of a label or type in the name of a file.
const NAME_LENGTH: usize = 40;

/// A row in the scratch file: its table, the fields before its properties, and the texts of those by their columns.
type Spooled = (usize, Vec<String>, Vec<(usize, String)>);

struct Table {
    name: String,
    entities: Entities,
    /// By key: the place among the properties, and the type.
    columns: BTreeMap<String, (usize, ColumnType)>,
}

pub(super) struct Tables {
    tables: Vec<Table>,
    /// The tables of each first label and each type.
    groups: BTreeMap<(Entities, String), Vec<usize>>,
    scratch: BufWriter<File>,
    rows: u64,
    /// Values that do not come back as they are: their number, and where the first is.
    inexact: Option<(u64, String)>,
}

impl Tables {
    pub(super) fn new(folder: &Folder) -> io::Result<Self> {
        Ok(Tables {
            tables: Vec::new(),
            groups: BTreeMap::new(),
            scratch: BufWriter::new(folder.scratch()?),
            rows: 0,
            inexact: None,
        })
    }

    pub(super) fn add(&mut self, row: Row) -> Result<(), CliError> {
        let text = |id| id::short(id).to_string();
        match row.kind.ok_or_else(unknown_row)? {
            row::Kind::Node(node) => {
                let entity = || format!("node {}", text(node.id));
                if let Some(label) = node
                    .labels
                    .iter()
                    .find(|label| label.contains(LIST_SEPARATOR) || label.trim() != *label)
                {
                    return Err(not_in_csv(&format!("the label {label:?} of {}", entity())));
                }
                let group = (Entities::Nodes, node.labels.first().cloned().unwrap_or_default());
                let fixed = vec![text(node.id), node.labels.join(LIST_SEPARATOR)];
                self.spool(group, fixed, &node.properties, entity)
            }
            row::Kind::Edge(edge) => {
                let fixed = vec![text(edge.source), text(edge.target), edge.r#type.clone()];
                let entity = || format!("relationship {}", text(edge.id));
                self.spool((Entities::Relationships, edge.r#type), fixed, &edge.properties, entity)
            }
        }
    }

    fn spool(
        &mut self,
        group: (Entities, String),
        fixed: Vec<String>,
        properties: &Properties,
        entity: impl Fn() -> String,
    ) -> Result<(), CliError> {
        let fields: Vec<(&String, Field)> = properties.iter().map(|(key, value)| (key, Field::of(value))).collect();
        let number = self.table_for(group, &fields)?;
        let mut texts = Vec::new();
        for (key, field) in fields {
            let property = || format!("the property {key:?} of {}", entity());
            if !field.is_exact {
                self.inexact.get_or_insert_with(|| (0, property())).0 += 1;
            }
            let place = self.tables[number].place_of(key, field.column_type);
            texts.push((
                place.ok_or_else(|| not_in_csv(&format!("the name of {}", property())))?,
                field.text,
            ));
        }
        let spooled: Spooled = (number, fixed, texts);
        let bytes = postcard::to_stdvec(&spooled).map_err(io::Error::other)?;
        self.scratch.write_all(&bytes.len().to_le_bytes())?;
        self.scratch.write_all(&bytes)?;
        self.rows += 1;
        Ok(())
    }

    fn table_for(&mut self, group: (Entities, String), fields: &[(&String, Field)]) -> Result<usize, CliError> {
        let mut known = self.groups.get(&group).into_iter().flatten();
        if let Some(number) = known.find(|number| self.tables[**number].takes(fields)) {
            return Ok(*number);
        }
        let number = self.tables.len();
        if number == MOST_TABLES {
            return Err(not_in_csv(&format!(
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
        self.tables.push(Table {
            name: format!("{}.csv", name.trim_end_matches('-')),
            entities: group.0,
            columns: BTreeMap::new(),
        });
        self.groups.entry(group).or_default().push(number);
        Ok(number)
    }

    /// Writes the files; gives what their reader has to know.
    pub(super) fn write(self, folder: &Folder, bar: &Bar) -> io::Result<Vec<String>> {
        let remarks = self.remarks();
        let mut scratch = BufReader::new(self.scratch.into_inner()?);
        bar.set_total(self.rows);
        let mut written = 0;
        for (first, tables) in (0..).step_by(OPEN_FILES).zip(self.tables.chunks(OPEN_FILES)) {
            let mut files = tables
                .iter()
                .map(|table| table.create(folder))
                .collect::<io::Result<Vec<_>>>()?;
            scratch.rewind()?;
            for _ in 0..self.rows {
                let (number, fixed, texts) = read_spooled(&mut scratch)?;
                let Some(at) = number.checked_sub(first).filter(|at| *at < tables.len()) else {
                    continue;
                };
                let mut fields = vec![String::new(); tables[at].columns.len()];
                texts.into_iter().for_each(|(place, text)| fields[place] = text);
                write_line(&mut files[at], fixed.iter().chain(&fields))?;
                written += 1;
                bar.advance(written, || "writing files".to_owned());
            }
            files.into_iter().try_for_each(folder::close)?;
        }
        Ok(remarks)
    }

    fn remarks(&self) -> Vec<String> {
        let is_own = |table: &&Table| {
            table
                .columns
                .values()
                .any(|(_, column_type)| !is_known_to_neo4j(&column_type.value_type))
        };
        let own: Vec<&Table> = self.tables.iter().filter(is_own).collect();
        let of_types = own.first().map(|table| {
            format!(
                "files with columns of the type json or bytes, which `kotoba load` reads and neo4j-admin does not: {}, such as {}",
                own.len(),
                table.name
            )
        });
        let of_values = self.inexact.as_ref().map(|(count, first)| {
            format!("values that become strings when they are loaded again: {count}, such as {first}")
        });
        of_types.into_iter().chain(of_values).collect()
    }
}

impl Table {
    fn takes(&self, fields: &[(&String, Field)]) -> bool {
        let mut width = self.columns.len();
        let fit = fields.iter().all(|(key, field)| match self.columns.get(*key) {
            Some((_, column_type)) => *column_type == field.column_type,
            None => {
                width += 1;
                true
            }
        });
        fit && width <= MAX_PROPERTIES
    }

    /// The place of a property, which gets a column where it has none; none where no header can name it.
    fn place_of(&mut self, key: &str, column_type: ColumnType) -> Option<usize> {
        if let Some((place, _)) = self.columns.get(key) {
            return Some(*place);
        }
        if key.contains(char::is_control) || read_back::key(&column(key, &column_type))? != key {
            return None;
        }
        let place = self.columns.len();
        self.columns.insert(key.to_owned(), (place, column_type));
        Some(place)
    }

    /// Its file, with the header.
    fn create(&self, folder: &Folder) -> io::Result<BufWriter<File>> {
        let fixed: &[&str] = match self.entities {
            Entities::Nodes => &[":ID", ":LABEL"],
            Entities::Relationships => &[":START_ID", ":END_ID", ":TYPE"],
        };
        let mut header: Vec<String> = fixed.iter().map(|role| (*role).to_owned()).collect();
        header.resize(fixed.len() + self.columns.len(), String::new());
        for (key, (place, column_type)) in &self.columns {
            header[fixed.len() + place] = column(key, column_type);
        }
        let mut file = folder.create(&self.name)?;
        write_line(&mut file, &header)?;
        Ok(file)
    }
}

fn column(key: &str, column_type: &ColumnType) -> String {
    format!("{key}:{}", column_type.name())
}

fn not_in_csv(what: &str) -> CliError {
    CliError::Refused(format!(
        "CSV with neo4j-admin's headers cannot hold {what}: export with --format jsonl"
    ))
}

fn read_spooled(scratch: &mut impl Read) -> io::Result<Spooled> {
    let mut length = 0_usize.to_le_bytes();
    scratch.read_exact(&mut length)?;
    let mut bytes = vec![0; usize::from_le_bytes(length)];
    scratch.read_exact(&mut bytes)?;
    postcard::from_bytes(&bytes).map_err(io::Error::other)
}

/// Quotes more than RFC 4180 asks for: a reader drops blanks around a field without quotes, and guesses the delimiter.
fn write_line<'a>(file: &mut impl Write, fields: impl IntoIterator<Item = &'a String>) -> io::Result<()> {
    for (place, field) in fields.into_iter().enumerate() {
        if place > 0 {
            file.write_all(b",")?;
        }
        match field
            .chars()
            .all(|letter| letter.is_alphanumeric() || "_:.+-[]".contains(letter))
        {
            true => file.write_all(field.as_bytes())?,
            false => write!(file, "\"{}\"", field.replace('"', "\"\""))?,
        }
    }
    file.write_all(b"\n")
}
