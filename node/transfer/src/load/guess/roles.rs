//! Finds the roles of the columns in a header that has none, and writes them into the header as neo4j-admin has them.

use clap::Args;
use clap::builder::NonEmptyStringValueParser;

use super::ends;
use crate::load::error::{LayoutError, LoadError};
use crate::load::header;
use crate::load::table::{Header, Table};

/// These names are compared in lower case, and without any character but letters and digits.
const IDS: [&str; 4] = ["id", "nodeid", "node", "key"];
pub(super) const TYPES: [&str; 6] = [
    "type",
    "relationshiptype",
    "reltype",
    "relationship",
    "predicate",
    "relation",
];

/// What the user has said of the columns of tables without a neo4j-admin header.
#[derive(Clone, Debug, Default, Args)]
pub(in crate::load) struct Roles {
    /// Column with the ids in plain tables of nodes, by its name or its number from 1; by default, it is guessed
    #[arg(long, value_name = "COLUMN", conflicts_with = "mapping")]
    pub id_column: Option<String>,
    /// Column with the labels in plain tables of nodes
    #[arg(long, value_name = "COLUMN", conflicts_with = "mapping")]
    pub label_column: Option<String>,
    /// Column with the ids of the start nodes in plain tables of relationships; by default, it is guessed
    #[arg(long, value_name = "COLUMN", conflicts_with = "mapping", requires = "end_column")]
    pub start_column: Option<String>,
    /// Column with the ids of the end nodes in plain tables of relationships; by default, it is guessed
    #[arg(long, value_name = "COLUMN", conflicts_with = "mapping", requires = "start_column")]
    pub end_column: Option<String>,
    /// Column with the types in plain tables of relationships; by default, it is guessed if the file is given no type
    #[arg(long, value_name = "COLUMN", conflicts_with = "mapping")]
    pub type_column: Option<String>,
    /// Label of the start nodes in edge lists and plain tables of relationships; each label has its own set of ids
    #[arg(long, value_name = "LABEL", conflicts_with_all = ["mapping", "node_label"], requires = "end_label")]
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    pub start_label: Option<String>,
    /// Label of the end nodes in edge lists and plain tables of relationships
    #[arg(long, value_name = "LABEL", requires = "start_label", value_parser = NonEmptyStringValueParser::new())]
    pub end_label: Option<String>,
    /// Guess the type of every column of CSV that has none in its header; this is the default for plain tables that
    /// are loaded with their relationships
    #[arg(long, conflicts_with = "mapping")]
    pub guess_types: bool,
}

impl Roles {
    pub(in crate::load) fn are_given_for_nodes(&self) -> bool {
        self.id_column.is_some() || self.label_column.is_some()
    }

    pub(in crate::load) fn are_given_for_edges(&self) -> bool {
        self.start_column.is_some() || self.type_column.is_some() || self.start_label.is_some()
    }

    /// Returns the labels that the user has given to the start and end nodes.
    pub(in crate::load) fn end_labels(&self) -> Option<[&str; 2]> {
        Some([self.start_label.as_deref()?, self.end_label.as_deref()?])
    }

    /// Returns the options that give a role in a table of relationships by the name of a column.
    pub(in crate::load) fn edge_column_names(&self) -> impl Iterator<Item = &String> {
        let columns = [&self.start_column, &self.end_column, &self.type_column];
        columns
            .into_iter()
            .flatten()
            .filter(|name| name.parse::<usize>().is_err())
    }

    /// Returns whether a plain header seems to be that of nodes.
    pub(in crate::load) fn has_id(&self, header: &Header) -> bool {
        self.id_column.is_some() || first_of(header, &IDS).is_some()
    }

    /// Returns whether a plain header seems to be that of relationships.
    pub(in crate::load) fn has_ends(&self, header: &Header) -> bool {
        match &self.start_column {
            Some(name) => position(header, name).is_ok(),
            None => has_ends(header),
        }
    }

    /// Returns the header of a table of nodes with its roles. Without a likely name, the id is in `fallback`, which is
    /// none if the table needs no id.
    pub(in crate::load) fn of_nodes(&self, header: &Header, fallback: Option<usize>) -> Result<Header, LayoutError> {
        let mut columns = escaped(header);
        let id = match &self.id_column {
            Some(name) => Some(position(header, name)?),
            None => fallback.map(|fallback| first_of(header, &IDS).unwrap_or(fallback)),
        };
        if let Some(id) = id {
            columns[id] = match header::typed_property(id, &header[id]) {
                Some(typed) => format!("{}:ID{{id-type:{}}}", typed.key, typed.value_type),
                None if unnamed_index(header) == Some(id) => "id:ID".to_owned(),
                None => format!("{}:ID", &header[id]),
            };
        }
        if let Some(name) = &self.label_column {
            let labels = position(header, name)?;
            distinct(&Vec::from_iter(id.into_iter().chain([labels])))?;
            columns[labels] = ":LABEL".to_owned();
        }
        Ok(Header::from(columns))
    }

    /// Returns the header of a table of relationships with its roles.
    ///
    /// A column of types is guessed only if the file `needs_type`.
    pub(in crate::load) fn of_edges(&self, table: &Table, needs_type: bool) -> Result<Header, LoadError> {
        let with_roles = self.with_edge_roles(table, &table.first_rows()?, needs_type);
        with_roles.map_err(|problem| table.input.misunderstood(problem))
    }

    fn with_edge_roles(&self, table: &Table, first_rows: &[Header], needs_type: bool) -> Result<Header, LayoutError> {
        let header = &*table.header;
        let [start, end] = match self.start_column.as_ref().zip(self.end_column.as_ref()) {
            Some((start, end)) => [position(header, start)?, position(header, end)?],
            None => ends::of(header, first_rows, table.is_edge_list).ok_or_else(|| LayoutError::NoEnds {
                present: Vec::from_iter(header).join(", "),
            })?,
        };
        // Gephi's column `Type` holds these words.
        let is_direction = |text: &str| ["directed", "undirected", "mixed"].contains(&simplified(text).as_str());
        let type_column = match &self.type_column {
            Some(name) => Some(position(header, name)?),
            None => first_of(header, &TYPES).filter(|index| {
                let first = first_rows.first().and_then(|row| row.get(*index));
                let is_free = ![start, end].contains(index) && !header::has_role(header, "TYPE");
                needs_type && is_free && !first.is_some_and(is_direction)
            }),
        };
        distinct(&Vec::from_iter([start, end].into_iter().chain(type_column)))?;
        let mut columns = escaped(header);
        columns[start] = ":START_ID".to_owned();
        columns[end] = ":END_ID".to_owned();
        if let Some(index) = type_column {
            columns[index] = ":TYPE".to_owned();
        }
        Ok(Header::from(columns))
    }
}

/// Returns whether a header names the ends of relationships, by their roles or by usual names.
pub(in crate::load) fn has_ends(header: &Header) -> bool {
    header::has_ids(header) || !ends::named_pairs(header).is_empty()
}

/// Returns the columns so that each is read as a property, except for the row numbers that pandas and R write first.
fn escaped(header: &Header) -> Vec<String> {
    let column = |(index, name): (usize, &str)| match name {
        "" if index == 0 => ":IGNORE".to_owned(),
        _ if header::is_understood(name) => name.to_owned(),
        _ => format!("{name}:string"),
    };
    header.iter().enumerate().map(column).collect()
}

fn distinct(columns: &[usize]) -> Result<(), LayoutError> {
    let repeated = (1..columns.len()).find(|at| columns[..*at].contains(&columns[*at]));
    repeated.map_or(Ok(()), |at| Err(LayoutError::TwoRoles(columns[at] + 1)))
}

/// Returns the column in which pandas or R has written an index without a name.
pub(in crate::load) fn unnamed_index(header: &Header) -> Option<usize> {
    let is_index = |(index, name): (usize, &str)| index == 0 && name.is_empty() || name == "__index_level_0__";
    header.iter().enumerate().position(is_index)
}

pub(in crate::load) fn first_named(header: &Header) -> Option<usize> {
    header.iter().position(|name| !name.is_empty())
}

fn first_of(header: &Header, names: &[&str]) -> Option<usize> {
    let position = |name: &&str| header.iter().position(|column| simplified(column) == *name);
    names.iter().find_map(position)
}

pub(in crate::load) fn simplified(column: &str) -> String {
    let name = header::typed_property(0, column).map_or_else(|| column.to_owned(), |typed| typed.key);
    name.to_lowercase()
        .replace(|character: char| !character.is_alphanumeric(), "")
}

/// Finds a column by its name, or by its number from 1 on. The `#` before the first name of a header is optional.
pub(in crate::load) fn position(header: &Header, name: &str) -> Result<usize, LayoutError> {
    let numbered = name
        .parse::<usize>()
        .ok()
        .filter(|number| (1..=header.len()).contains(number));
    let named = header.iter().position(|column| column == name);
    let is_first = |first: &str| first.trim_start_matches('#') == name.trim_start_matches('#');
    named
        .or(header.get(0).is_some_and(is_first).then_some(0))
        .or(numbered.map(|number| number - 1))
        .ok_or_else(|| LayoutError::no_column(header, name))
}
