//! The mapping file: what CSV files are whose headers do not say it. An example is docs/examples/ldbc-mini.toml.
//!
//! A column that the mapping does not name is a property of the type in its header, or else a string. The type `ignore`
//! leaves a column out.

use std::collections::BTreeMap;
use std::path::PathBuf;

use csv::StringRecord;
use kotoba_proto::value::ValueType;
use serde::Deserialize;

use super::error::LayoutError;
use super::guess::ends;
use super::header::{column_type, typed_property};
use super::layout::{Column, EdgeLayout, End, LabelColumn, NodeLayout, Shared};

/// Type of a column that is not loaded.
const IGNORE: &str = "ignore";

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Mapping {
    pub delimiter: Option<String>,
    pub array_delimiter: Option<String>,
    /// `none`, or the character.
    pub quote: Option<String>,
    /// Of files that are not UTF-8.
    pub encoding: Option<String>,
    pub skip_lines: Option<u16>,
    #[serde(default)]
    pub keep_spaces: bool,
    #[serde(default)]
    pub trim_strings: bool,
    #[serde(default)]
    pub fill_short_rows: bool,
    pub decimal: Option<String>,
    pub date_format: Option<String>,
    /// Texts that stand for a missing value.
    #[serde(default)]
    pub null: Vec<String>,
    #[serde(default)]
    pub nodes: Vec<NodeFile>,
    #[serde(default)]
    pub relationships: Vec<EdgeFile>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NodeFile {
    /// A file, or a pattern.
    pub file: PathBuf,
    /// Names of the columns, where the file has no header.
    pub header: Option<Vec<String>>,
    #[serde(default)]
    labels: Vec<String>,
    /// Name of the column with the id.
    id: Option<String>,
    /// Default: the first label.
    id_space: Option<String>,
    /// Name of a column with one more label (or several, as a list).
    label_column: Option<String>,
    /// What the texts of that column become.
    #[serde(default)]
    label_names: BTreeMap<String, String>,
    #[serde(default)]
    columns: BTreeMap<String, String>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct EdgeFile {
    /// A file, or a pattern.
    pub file: PathBuf,
    /// Names of the columns, where the file has no header.
    pub header: Option<Vec<String>>,
    r#type: Option<String>,
    /// Name of the column with the type.
    type_column: Option<String>,
    /// Id space of the start.
    start: String,
    /// Id space of the end.
    end: String,
    /// Columns of the two ids; without them the first two.
    start_column: Option<ColumnName>,
    end_column: Option<ColumnName>,
    /// What stands before each id and is not part of it, as `people/` in ArangoDB's `people/4999`.
    #[serde(default)]
    start_prefix: String,
    #[serde(default)]
    end_prefix: String,
    #[serde(default)]
    columns: BTreeMap<String, String>,
}

/// A column by its name, or by its number from 1 on: such headers often name both ends the same.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "the name of a column, or its number from 1 on")]
enum ColumnName {
    Number(usize),
    Name(String),
}

impl NodeFile {
    pub(super) fn layout(&self, header: &StringRecord, array_delimiter: char) -> Result<NodeLayout, LayoutError> {
        let label_column = match &self.label_column {
            Some(name) => Some(LabelColumn {
                index: position(header, name)?,
                names: self.label_names.clone(),
            }),
            None => None,
        };
        let default_space = || self.labels.first().cloned().unwrap_or_default();
        Ok(NodeLayout {
            id: self
                .id
                .iter()
                .map(|name| position(header, name))
                .collect::<Result<_, _>>()?,
            space: self.id_space.clone().unwrap_or_else(default_space),
            labels: self.labels.clone(),
            label_columns: label_column.into_iter().collect(),
            shared: shared(header, &[], &self.columns, array_delimiter)?,
        })
    }

    /// Returns this description with a type for the id column, unless the mapping or the header gives one.
    pub(super) fn with_id_type(&self, header: &StringRecord, id_type: Option<&ValueType>) -> Self {
        let mut file = self.clone();
        if let (Some(id), Some(id_type)) = (&self.id, id_type)
            && position(header, id).is_ok_and(|index| typed_property(index, &header[index]).is_none())
        {
            file.columns.entry(id.clone()).or_insert_with(|| id_type.to_string());
        }
        file
    }
}

impl EdgeFile {
    pub(super) fn layout(&self, header: &StringRecord, array_delimiter: char) -> Result<EdgeLayout, LayoutError> {
        if self.r#type.is_none() && self.type_column.is_none() {
            return Err(LayoutError::NoTypeInMapping);
        }
        let neptune_ends = position(header, "~from").and_then(|from| Ok([from + 1, position(header, "~to")? + 1]));
        if self.start_column.is_none() && neptune_ends.is_err() && begins_with_another_column(header) {
            return Err(LayoutError::EndsUnclear {
                first: header[0].to_owned(),
            });
        }
        let [first, second] = neptune_ends.unwrap_or([1, 2]);
        let start = end(
            header,
            self.start_column.as_ref(),
            first,
            &self.start,
            &self.start_prefix,
        )?;
        let end = end(header, self.end_column.as_ref(), second, &self.end, &self.end_prefix)?;
        let type_column = self.type_column.as_deref().map(|name| position(header, name));
        let type_column = type_column.transpose()?;
        let taken: Vec<usize> = start
            .columns
            .iter()
            .chain(&end.columns)
            .copied()
            .chain(type_column)
            .collect();
        Ok(EdgeLayout {
            start,
            end,
            type_column,
            default_type: self.r#type.clone(),
            shared: shared(header, &taken, &self.columns, array_delimiter)?,
        })
    }
}

/// Returns whether the first column seems to be neither end, like the row numbers in `,source,target`.
fn begins_with_another_column(header: &StringRecord) -> bool {
    header.len() > 2 && (ends::names_the_relationship(&header[0]) || ends::named_pairs(header).contains(&[1, 2]))
}

fn end(
    header: &StringRecord,
    named: Option<&ColumnName>,
    default: usize,
    space: &str,
    prefix: &str,
) -> Result<End, LayoutError> {
    let index = match named {
        Some(ColumnName::Name(name)) => position(header, name)?,
        Some(ColumnName::Number(number)) => at(header, *number)?,
        None => at(header, default)?,
    };
    Ok(End {
        columns: vec![index],
        space: space.to_owned(),
        prefix: prefix.to_owned(),
    })
}

fn at(header: &StringRecord, number: usize) -> Result<usize, LayoutError> {
    let index = number.checked_sub(1).filter(|index| *index < header.len());
    index.ok_or_else(|| no_column(header, &format!("number {number}")))
}

/// Makes properties of all columns but the `taken` ones. A type for a column that is not there is a mistake.
///
/// If the mapping gives a type for the whole of `dc:date`, then that is the name of the property.
fn shared(
    header: &StringRecord,
    taken: &[usize],
    types: &BTreeMap<String, String>,
    array_delimiter: char,
) -> Result<Shared, LayoutError> {
    for name in types.keys() {
        position(header, name)?;
    }
    let (mut properties, mut unnamed) = (Vec::new(), Vec::new());
    for (index, column) in header.iter().enumerate() {
        let typed = typed_property(index, column).filter(|_| !types.contains_key(column));
        let key = typed.as_ref().map_or(column, |typed| &typed.key);
        // In the header `dc,dc:date`, a type for `dc` is that of the first column.
        let given = types
            .get(key)
            .filter(|_| key == column || position(header, key) == Ok(index));
        let name = given.map_or("string", String::as_str);
        if name.eq_ignore_ascii_case(IGNORE) || taken.contains(&index) {
            continue;
        }
        if key.is_empty() {
            unnamed.push(index);
            continue;
        }
        if let Some(typed) = typed.as_ref().filter(|_| given.is_none()) {
            properties.push(typed.clone());
            continue;
        }
        let (value_type, defaults) = column_type(key, name)?;
        properties.push(Column {
            index,
            key: key.to_owned(),
            value_type,
            defaults,
        });
    }
    Shared::new(header.len(), properties, unnamed, array_delimiter)
}

/// Finds a column by its whole name, or by its name without the type.
fn position(header: &StringRecord, name: &str) -> Result<usize, LayoutError> {
    let has_key = |index: &usize| typed_property(*index, &header[*index]).is_some_and(|typed| typed.key == name);
    let whole = header.iter().position(|column| column == name);
    whole
        .or_else(|| (0..header.len()).find(has_key))
        .ok_or_else(|| no_column(header, name))
}

fn no_column(header: &StringRecord, name: &str) -> LayoutError {
    LayoutError::NoColumn {
        column: name.to_owned(),
        present: header.iter().collect::<Vec<_>>().join(", "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mapping(text: &str) -> Mapping {
        toml::from_str(text).unwrap()
    }

    fn header(text: &str) -> StringRecord {
        StringRecord::from(text.split('|').collect::<Vec<_>>())
    }

    #[test]
    fn a_mapping_gives_a_plain_file_its_meaning() {
        let mapping = mapping(
            r#"
            [[nodes]]
            file = "p.csv"
            labels = ["Place"]
            id = "id"
            label_column = "type"
            label_names = { city = "City" }
            columns = { id = "int", url = "ignore" }
            "#,
        );
        let layout = mapping.nodes[0].layout(&header("id|name|url|type"), ';').unwrap();
        assert_eq!((layout.id, layout.space.as_str()), (vec![0], "Place"));
        assert_eq!(layout.label_columns[0].index, 3);
        let keys: Vec<_> = layout
            .shared
            .properties
            .iter()
            .map(|column| column.key.as_str())
            .collect();
        assert_eq!(keys, ["id", "name", "type"]);
    }

    #[test]
    fn the_ends_of_a_relationship_are_its_first_two_columns_unless_said() {
        let mapping = mapping(
            r#"
            [[relationships]]
            file = "a.csv"
            type = "KNOWS"
            start = "Person"
            end = "Person"

            [[relationships]]
            file = "b.csv"
            type = "KNOWS"
            start = "Person"
            end = "Person"
            start_column = 3
            end_column = 4
            "#,
        );
        let layout = mapping.relationships[0]
            .layout(&header("Person.id|Person.id|since"), ';')
            .unwrap();
        assert_eq!((layout.start.columns[0], layout.end.columns[0]), (0, 1));
        assert_eq!(layout.shared.properties[0].key, "since");
        let error = mapping.relationships[1].layout(&header("a|b|c"), ';').unwrap_err();
        assert!(error.to_string().contains("number 4"), "{error}");
    }

    #[test]
    fn the_ends_may_be_named_and_have_to_be_where_the_first_column_is_neither() {
        let file = "[[relationships]]\nfile = \"a.csv\"\ntype = \"K\"\nstart = \"A\"\nend = \"A\"\n";
        let unclear = mapping(file).relationships[0].layout(&header("edge_id|a|b"), ';');
        assert!(matches!(unclear, Err(LayoutError::EndsUnclear { .. })));
        let named = mapping(&format!("{file}start_column = \"a\"\nend_column = 3\n"));
        let layout = named.relationships[0].layout(&header("edge_id|a|b"), ';').unwrap();
        assert_eq!((layout.start.columns[0], layout.end.columns[0]), (1, 2));
        assert_eq!(layout.shared.properties[0].key, "edge_id");
    }

    #[test]
    fn a_column_may_hold_the_type() {
        let mapping =
            mapping("[[relationships]]\nfile = \"a.csv\"\ntype_column = \"kind\"\nstart = \"A\"\nend = \"A\"");
        let layout = mapping.relationships[0].layout(&header("a|b|kind"), ';').unwrap();
        assert_eq!((layout.type_column, layout.shared.properties.len()), (Some(2), 0));
    }

    #[test]
    fn a_column_that_is_not_there_is_named_with_those_that_are() {
        let mapping = mapping("[[nodes]]\nfile = \"p.csv\"\nid = \"id\"\ncolumns = { nmae = \"int\" }");
        let error = mapping.nodes[0].layout(&header("id|name"), ';').unwrap_err();
        assert_eq!(
            error.to_string(),
            r#"there is no column "nmae"; the columns are id, name"#
        );
    }

    #[test]
    fn a_key_that_is_not_known_is_refused() {
        assert!(toml::from_str::<Mapping>("[[nodes]]\nfile = \"p.csv\"\nlable = \"x\"").is_err());
    }
}
