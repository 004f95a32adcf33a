//! The nodes that relationships name, but that no file of nodes holds.
//!
//! They follow all other nodes, in the order in which the relationships name them. Each run of a load thus makes the
//! same batches, and a resumed load creates none of them twice.

use std::collections::BTreeMap;

use kotoba_proto::v1::CreateNode;
use kotoba_proto::value::ValueType;

use super::error::{LoadError, RowError, excerpt};
use super::ids;
use super::layout::EdgeLayout;
use super::plan::{Plan, Source};
use super::table::Table;

pub(super) const DEFAULT_LABEL: &str = "Node";
const DEFAULT_KEY: &str = "id";

#[derive(Clone, Debug, Default)]
pub(super) struct MissingNodes {
    /// The tables whose ends are created.
    pub sources: Vec<Source<EdgeLayout>>,
    /// This has an entry for each id space of those ends.
    pub templates: BTreeMap<String, Template>,
}

/// How the missing nodes of one id space are created.
#[derive(Clone, Debug)]
pub(super) struct Template {
    pub labels: Vec<String>,
    pub key: String,
    pub value_type: ValueType,
}

impl MissingNodes {
    /// The nodes are like those of the first table of their id space, if there is one.
    pub(super) fn of(
        plan: &Plan,
        sources: Vec<Source<EdgeLayout>>,
        label: Option<&str>,
        id_type: Option<&ValueType>,
    ) -> Result<Self, LoadError> {
        let mut templates = BTreeMap::new();
        for end in sources
            .iter()
            .flat_map(|source| [&source.layout.start, &source.layout.end])
        {
            let space = end.space.as_str();
            if templates.contains_key(space) {
                continue;
            }
            let mut tables = plan
                .nodes
                .iter()
                .filter(|nodes| nodes.layout.space == space && !nodes.layout.id.is_empty());
            let (model, has_one_table) = (tables.next(), tables.all(|nodes| !nodes.table.is_first));
            let labels = match (label, model) {
                (Some(label), _) => label.split(':').map(str::to_owned).collect(),
                (None, Some(model)) if has_one_table && !model.layout.labels.is_empty() => model.layout.labels.clone(),
                (None, _) if space.is_empty() => vec![DEFAULT_LABEL.to_owned()],
                (None, _) => vec![space.to_owned()],
            };
            let id_column = model.and_then(|Source { table, layout }| {
                let column = layout
                    .shared
                    .properties
                    .iter()
                    .find(|column| layout.id == [column.index])?;
                Some((table, column))
            });
            let value_type = match (id_column, id_type) {
                (Some((table, column)), _)
                    if column.value_type == ValueType::String && has_integers(plan, table, column.index)? =>
                {
                    ValueType::Integer
                }
                (Some((_, column)), _) => column.value_type.clone(),
                (None, Some(id_type)) => id_type.clone(),
                (None, None) => type_of_ids(&sources, space)?,
            };
            let template = Template {
                labels,
                key: id_column.map_or(DEFAULT_KEY, |(_, column)| &column.key).to_owned(),
                value_type,
            };
            templates.insert(space.to_owned(), template);
        }
        Ok(MissingNodes { sources, templates })
    }
}

impl Template {
    pub(super) fn node(&self, id: &str) -> Result<CreateNode, RowError> {
        // `007` and `7` are two nodes, which must not get the same property.
        let is_exact = self.value_type != ValueType::Integer || ids::number(id).is_some();
        let value = self.value_type.parse(id, ';').ok().filter(|_| is_exact);
        let value = value.ok_or_else(|| {
            RowError::Entity(format!(
                "cannot create the node {:?}, because the ids have the type {} (see --id-type)",
                excerpt(id),
                self.value_type
            ))
        })?;
        Ok(CreateNode {
            labels: self.labels.clone(),
            properties: [(self.key.clone(), value)].into(),
        })
    }
}

/// Returns whether a table of nodes stores integers in a column. Its first part may have no rows.
fn has_integers(plan: &Plan, first: &Table, column: usize) -> Result<bool, LoadError> {
    for Source { table, .. } in plan.nodes.iter().filter(|nodes| nodes.table.header == first.header) {
        if table.has_integers(column)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the type `int` if all ids of a space are integers, and otherwise `string`.
fn type_of_ids(sources: &[Source<EdgeLayout>], space: &str) -> Result<ValueType, LoadError> {
    for Source { table, layout } in sources {
        let mut are_integers = true;
        table.scan(|record| {
            // The load reports a row that lacks an end.
            if let (Some(start), Some(end)) = (layout.start.id(record), layout.end.id(record)) {
                let ends = [(&layout.start.space, start), (&layout.end.space, end)];
                are_integers = ends.iter().all(|(own, id)| *own != space || ids::number(id).is_some());
            }
            are_integers
        })?;
        if !are_integers {
            return Ok(ValueType::String);
        }
    }
    Ok(ValueType::Integer)
}
