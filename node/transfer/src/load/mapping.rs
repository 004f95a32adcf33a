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
    pub(super) fn layout(&self, header: &StringRecord) -> Result<NodeLayout, LayoutError> {
        let find = |name: &Option<String>| name.as_ref().map(|name| position(header, name)).transpose();
        let label_column = find(&self.label_column)?.map(|index| LabelColumn {
            index,
            names: self.label_names.clone(),
        });
        let default_space = || self.labels.first().cloned().unwrap_or_default();
        Ok(NodeLayout {
            id: Vec::from_iter(find(&self.id)?),
            space: self.id_space.clone().unwrap_or_else(default_space),
            labels: self.labels.clone(),
            label_columns: label_column.into_iter().collect(),
            shared: shared(header, &[], &self.columns)?,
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
    pub(super) fn layout(&self, header: &StringRecord) -> Result<EdgeLayout, LayoutError> {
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
        let start = end_position(header, self.start_column.as_ref().unwrap_or(&ColumnName::Number(first)))?;
        let end = end_position(header, self.end_column.as_ref().unwrap_or(&ColumnName::Number(second)))?;
        let type_column = self.type_column.as_deref().map(|name| position(header, name));
        let type_column = type_column.transpose()?;
        let taken = Vec::from_iter([start, end].into_iter().chain(type_column));
        Ok(EdgeLayout {
            start: End::new(vec![start], &self.start, &self.start_prefix),
            end: End::new(vec![end], &self.end, &self.end_prefix),
            type_column,
            default_type: self.r#type.clone(),
            shared: shared(header, &taken, &self.columns)?,
        })
    }
}

/// Returns whether the first column seems to be neither end, like the row numbers in `,source,target`.
fn begins_with_another_column(header: &StringRecord) -> bool {
    header.len() > 2 && (ends::names_the_relationship(&header[0]) || ends::named_pairs(header).contains(&[1, 2]))
}

fn end_position(header: &StringRecord, column: &ColumnName) -> Result<usize, LayoutError> {
    match column {
        ColumnName::Name(name) => position(header, name),
        ColumnName::Number(number) if (1..=header.len()).contains(number) => Ok(number - 1),
        ColumnName::Number(number) => Err(LayoutError::no_column(header, &format!("number {number}"))),
    }
}

/// Makes properties of all columns but the `taken` ones. A type for a column that is not there is a mistake.
///
/// If the mapping gives a type for the whole of `dc:date`, then that is the name of the property.
fn shared(header: &StringRecord, taken: &[usize], types: &BTreeMap<String, String>) -> Result<Shared, LayoutError> {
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
        properties.push(Column::new(index, key, column_type(key, name)?));
    }
    Shared::new(header.len(), properties, unnamed)
}

/// Finds a column by its whole name, or by its name without the type.
fn position(header: &StringRecord, name: &str) -> Result<usize, LayoutError> {
    let has_key = |index: &usize| typed_property(*index, &header[*index]).is_some_and(|typed| typed.key == name);
    let whole = header.iter().position(|column| column == name);
    whole
        .or_else(|| (0..header.len()).find(has_key))
        .ok_or_else(|| LayoutError::no_column(header, name))
}
