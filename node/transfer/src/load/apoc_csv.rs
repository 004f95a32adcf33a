//! The one file of `apoc.export.csv`, which holds the nodes and the relationships in different rows and columns.
//!
//! Its header is `_id`, `_labels`, the properties of nodes, `_start`, `_end`, `_type`, and the properties of relationships.

use std::ops::Range;

use kotoba_proto::value::ValueType;

use super::error::LayoutError;
use super::field::Defaults;
use super::layout::{Column, EdgeLayout, End, LabelColumn, NodeLayout, Shared};
use super::table::Header;

pub(super) const LABEL_SEPARATOR: char = ':';

/// Returns the position of the column `_start`, if the header is APOC's.
pub(super) fn start_column(header: &Header) -> Option<usize> {
    // With the option useTypes, the names have types such as `_id:id`.
    let names = Vec::from_iter(header.iter().map(|column| column.split(':').next().unwrap_or_default()));
    let start = names.windows(3).position(|three| three == ["_start", "_end", "_type"]);
    start.filter(|_| names.starts_with(&["_id", "_labels"]))
}

pub(super) fn layouts(header: &Header, start: usize) -> Result<(NodeLayout, EdgeLayout), LayoutError> {
    let end = |column| End::new(vec![column], "", "");
    let nodes = NodeLayout {
        id: vec![0],
        space: String::new(),
        labels: Vec::new(),
        label_columns: vec![LabelColumn::new(1)],
        shared: properties(header, 2..start)?,
    };
    let edges = EdgeLayout {
        start: end(start),
        end: end(start + 1),
        type_column: Some(start + 2),
        default_type: None,
        shared: properties(header, start + 3..header.len())?,
    };
    Ok((nodes, edges))
}

fn properties(header: &Header, columns: Range<usize>) -> Result<Shared, LayoutError> {
    let has_types = &header[0] != "_id";
    let column = |index| {
        let name: &str = &header[index];
        let typed = name.rsplit_once(':').filter(|_| has_types);
        let typed = typed.and_then(|(key, value_type)| Some((key, value_type.parse().ok()?)));
        let (key, value_type) = typed.unwrap_or((name, ValueType::String));
        Column::new(index, key, (value_type, Defaults::default()))
    };
    Shared::new(header.len(), columns.map(column).collect(), Vec::new())
}
