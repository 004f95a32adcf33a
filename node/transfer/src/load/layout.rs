//! What the columns of one file are, and from it: a row of text to an operation. Pure.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use csv::StringRecord;
use kotoba_proto::v1::{CreateEdge, CreateNode, NodeRef};
use kotoba_proto::value::{Properties, ValueType};

use super::dialect::Format;
use super::error::{LayoutError, RowError};
use super::field::brackets::{self, Words};
use super::field::{Defaults, Notation};
use super::ids::Ids;

/// How the rows of one file become operations.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Layout {
    Nodes(NodeLayout),
    Edges(EdgeLayout),
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct NodeLayout {
    /// Columns whose texts together are the external id; without one no relationship can name the node.
    pub id: Vec<usize>,
    pub space: String,
    /// Labels of every node of the file.
    pub labels: Vec<String>,
    /// Columns with further labels.
    pub label_columns: Vec<LabelColumn>,
    pub shared: Shared,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct LabelColumn {
    pub index: usize,
    /// What the field's text becomes; a text that is not named here is the label itself.
    pub names: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct EdgeLayout {
    pub start: End,
    pub end: End,
    pub type_column: Option<usize>,
    /// The type where the column is missing or empty.
    pub default_type: Option<String>,
    pub shared: Shared,
}

/// One end of a relationship: the columns of the external id, and the space it is from.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct End {
    pub columns: Vec<usize>,
    pub space: String,
    /// Stands before the id, and is not part of it.
    pub prefix: String,
}

/// What both kinds of file have.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Shared {
    pub width: usize,
    pub properties: Vec<Column>,
    /// Columns that have no name, and may hold nothing.
    unnamed: Vec<usize>,
    /// The plan sets this from the format of the table.
    pub array_delimiter: char,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Column {
    pub index: usize,
    pub key: String,
    pub value_type: ValueType,
    pub defaults: Defaults,
}

/// The external id of a row and the node it describes.
pub(super) struct NodeRow<'a> {
    pub id: Option<Cow<'a, str>>,
    pub operation: CreateNode,
}

impl Layout {
    pub(super) fn shared(&self) -> &Shared {
        match self {
            Layout::Nodes(layout) => &layout.shared,
            Layout::Edges(layout) => &layout.shared,
        }
    }

    pub(super) fn shared_mut(&mut self) -> &mut Shared {
        match self {
            Layout::Nodes(layout) => &mut layout.shared,
            Layout::Edges(layout) => &mut layout.shared,
        }
    }

    /// Returns the positions of the properties that hold strings or lists of strings, and are not ids.
    pub(super) fn string_columns(&self) -> Vec<usize> {
        let has_strings = |column: &&Column| match &column.value_type {
            ValueType::List(element) => **element == ValueType::String,
            scalar => *scalar == ValueType::String,
        };
        let ids = self.id_columns();
        let strings = self.shared().properties.iter().filter(has_strings);
        strings
            .map(|column| column.index)
            .filter(|index| !ids.contains(index))
            .collect()
    }

    /// Returns the positions of the columns that hold ids.
    pub(super) fn id_columns(&self) -> Vec<usize> {
        match self {
            Layout::Nodes(layout) => layout.id.clone(),
            Layout::Edges(layout) => layout.id_columns(),
        }
    }
}

impl Column {
    pub(super) fn new(index: usize, key: &str, (value_type, defaults): (ValueType, Defaults)) -> Self {
        Column {
            index,
            key: key.to_owned(),
            value_type,
            defaults,
        }
    }
}

impl LabelColumn {
    pub(super) fn new(index: usize) -> Self {
        let names = BTreeMap::new();
        LabelColumn { index, names }
    }

    /// Returns the labels of a field that has another form than `A;B`: `:A:B` as APOC writes it, or a list in brackets.
    pub(super) fn in_other_form(&self, field: &str, separator: char) -> Option<Vec<String>> {
        if self.names.contains_key(field) {
            return None;
        }
        if field.starts_with(':') && separator != ':' {
            let labels = field.split([':', separator]).map(str::trim);
            return Some(labels.map(str::to_owned).collect());
        }
        let list = brackets::split(field, Words::Nulls)?;
        Some(list.elements.into_iter().flatten().collect())
    }
}

impl NodeLayout {
    pub(super) fn row<'a>(&self, record: &'a StringRecord, notation: &Notation) -> Result<NodeRow<'a>, RowError> {
        let properties = self.shared.properties(record, notation)?;
        let id = (!self.id.is_empty())
            .then(|| external_id(record, &self.id))
            .transpose()?;
        let operation = CreateNode {
            labels: self.labels(record, notation),
            properties,
        };
        Ok(NodeRow { id, operation })
    }

    fn labels(&self, record: &StringRecord, notation: &Notation) -> Vec<String> {
        let mut labels = self.labels.clone();
        for column in &self.label_columns {
            let field = &record[column.index];
            let separator = self.shared.array_delimiter;
            let other_form = column.in_other_form(field, separator);
            let texts: Vec<&str> = match &other_form {
                Some(texts) => texts.iter().map(String::as_str).collect(),
                None => field.split(separator).map(str::trim).collect(),
            };
            for text in texts.into_iter().filter(|text| !notation.is_missing(text)) {
                let label = column.names.get(text).map_or(text, String::as_str);
                if !labels.iter().any(|known| known == label) {
                    labels.push(label.to_owned());
                }
            }
        }
        labels
    }
}

impl EdgeLayout {
    pub(super) fn row(&self, record: &StringRecord, notation: &Notation, ids: &Ids) -> Result<CreateEdge, RowError> {
        let properties = self.shared.properties(record, notation)?;
        let node = |end: &End| match end.node(record, ids) {
            Err(RowError::UnknownNode { id, .. }) if notation.is_missing(&id) => Err(RowError::EmptyId),
            found => found,
        };
        Ok(CreateEdge {
            r#type: self.edge_type(record)?,
            source: Some(node(&self.start)?),
            target: Some(node(&self.end)?),
            properties,
        })
    }

    pub(super) fn id_columns(&self) -> Vec<usize> {
        [self.start.columns.as_slice(), &self.end.columns].concat()
    }

    /// Returns the ids of both ends, unless one is missing.
    pub(super) fn ends(&self, record: &StringRecord, notation: &Notation) -> Option<[String; 2]> {
        let id = |end: &End| end.id(record).filter(|id| !notation.is_missing(id));
        Some([id(&self.start)?, id(&self.end)?])
    }

    pub(super) fn joins_nodes(&self, record: &StringRecord, ids: &Ids) -> bool {
        self.start.node(record, ids).is_ok() && self.end.node(record, ids).is_ok()
    }

    pub(super) fn edge_type(&self, record: &StringRecord) -> Result<String, RowError> {
        let own = self
            .type_column
            .map(|index| &record[index])
            .filter(|text| !text.is_empty());
        own.or(self.default_type.as_deref())
            .map(str::to_owned)
            .ok_or(RowError::EmptyType)
    }
}

impl End {
    pub(super) fn new(columns: Vec<usize>, space: &str, prefix: &str) -> Self {
        let (space, prefix) = (space.to_owned(), prefix.to_owned());
        End { columns, space, prefix }
    }

    pub(super) fn id(&self, record: &StringRecord) -> Option<String> {
        let id = external_id(record, &self.columns).ok()?;
        Some(id.strip_prefix(&self.prefix).unwrap_or(&id).to_owned())
    }

    fn node(&self, record: &StringRecord, ids: &Ids) -> Result<NodeRef, RowError> {
        let id = external_id(record, &self.columns)?;
        ids.node(&self.space, id.strip_prefix(&self.prefix).unwrap_or(&id), &id)
    }
}

impl Shared {
    /// Fails where two columns would be one property.
    pub(super) fn new(width: usize, properties: Vec<Column>, unnamed: Vec<usize>) -> Result<Self, LayoutError> {
        let mut keys = BTreeSet::new();
        match properties.iter().find(|column| !keys.insert(&column.key)) {
            Some(column) => Err(LayoutError::SameName(column.key.clone())),
            None => Ok(Shared {
                width,
                properties,
                unnamed,
                array_delimiter: Format::default().array_delimiter,
            }),
        }
    }

    /// An empty field means that the entity does not have the property.
    pub(super) fn properties(&self, record: &StringRecord, notation: &Notation) -> Result<Properties, RowError> {
        // A delimiter at the end of a line adds an empty field.
        let has_extra = record.iter().skip(self.width).any(|field| !field.is_empty());
        if has_extra || (record.len()..self.width).any(|index| self.unnamed.binary_search(&index).is_err()) {
            let (found, expected) = (record.len(), self.width);
            return Err(if has_extra {
                RowError::LongRow { found, expected }
            } else {
                RowError::ShortRow { found, expected }
            });
        }
        let has_text = |index: &&usize| record.get(**index).is_some_and(|text| !text.is_empty());
        if let Some(index) = self.unnamed.iter().find(has_text) {
            return Err(RowError::Unnamed {
                column: index + 1,
                text: record[*index].chars().take(24).collect(),
            });
        }
        let mut properties = Properties::new();
        for column in &self.properties {
            let text = &record[column.index];
            if notation.is_missing(text) {
                continue;
            }
            let value = notation.read(&column.value_type, &column.defaults, text, self.array_delimiter);
            let column = column.key.clone();
            match value {
                Ok(value) => properties.insert(column, value),
                Err(problem) => return Err(RowError::Value { column, problem }),
            };
        }
        Ok(properties)
    }
}

/// Returns the labels of an argument such as `Person:Writer`.
pub(super) fn split_labels(labels: &str) -> Vec<String> {
    labels.split(':').map(str::to_owned).collect()
}

fn external_id<'a>(record: &'a StringRecord, columns: &[usize]) -> Result<Cow<'a, str>, RowError> {
    let field = |index: &usize| record.get(*index).unwrap_or_default();
    let id = match columns {
        [only] => Cow::Borrowed(field(only)),
        several => several.iter().map(field).collect(),
    };
    if id.is_empty() { Err(RowError::EmptyId) } else { Ok(id) }
}
