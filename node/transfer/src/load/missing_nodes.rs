//! The nodes that relationships name, but that no file of nodes holds.
//!
//! They follow all other nodes, in the order in which the relationships name them. Each run of a load thus makes the
//! same batches, and a resumed load creates none of them twice.

use std::collections::BTreeMap;

use kotoba_proto::v1::CreateNode;
use kotoba_proto::value::ValueType;

use super::error::{LayoutError, LoadError, RowError, excerpt};
use super::field::is_usual_null;
use super::guess::ends;
use super::ids::{self, Index};
use super::layout::{Column, EdgeLayout, NodeLayout, split_labels};
use super::plan::{Plan, Source};
use super::table::Table;
use super::{LoadArgs, header};

pub(super) const DEFAULT_LABEL: &str = "Node";
const DEFAULT_KEY: &str = "id";
/// The ids of a space are no longer examined after so many that are not integers.
const MAX_STRING_IDS: usize = 100;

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

/// Makes a plan create the missing ends of its edge lists, or of all its tables with `--create-missing-nodes`.
pub(super) fn add(plan: &mut Plan, arguments: &LoadArgs) -> Result<(), LoadError> {
    let creates_ends = |edges: &&Source<EdgeLayout>| arguments.create_missing_nodes || edges.table.is_edge_list;
    let sources = Vec::from_iter(plan.edges.iter().filter(creates_ends).cloned());
    if arguments.node_label.is_none() && arguments.mapping.is_none() {
        refuse_two_kinds(&sources)?;
    }
    let mut templates = BTreeMap::new();
    for Source { layout, .. } in &sources {
        for space in [&layout.start.space, &layout.end.space] {
            if !templates.contains_key(space) {
                templates.insert(space.clone(), template(plan, &sources, space, arguments)?);
            }
        }
    }
    plan.missing_nodes = MissingNodes { sources, templates };
    Ok(())
}

/// The missing nodes are like those of the first table of their id space, if there is one.
fn template(
    plan: &mut Plan,
    sources: &[Source<EdgeLayout>],
    space: &str,
    arguments: &LoadArgs,
) -> Result<Template, LoadError> {
    let is_of_space = |nodes: &&Source<NodeLayout>| nodes.layout.space == space && !nodes.layout.id.is_empty();
    let mut tables = plan.nodes.iter().filter(is_of_space);
    let (model, has_one_table) = (tables.next(), tables.all(|nodes| !nodes.table.is_first));
    let labels = match (&arguments.node_label, model) {
        (Some(label), _) => split_labels(label),
        (None, Some(model)) if has_one_table && !model.layout.labels.is_empty() => model.layout.labels.clone(),
        (None, _) if space.is_empty() => split_labels(DEFAULT_LABEL),
        (None, _) => split_labels(space),
    };
    let id_column = model.and_then(|Source { table, layout }| {
        let mut columns = layout.shared.properties.iter();
        Some((table, columns.find(|column| layout.id == [column.index])?))
    });
    let key = id_column.map_or(DEFAULT_KEY, |(_, column)| &column.key).to_owned();
    let value_type = match (id_column, &arguments.dialect.id_type) {
        (Some((table, column)), _) if has_integers(plan, table, column)? => ValueType::Integer,
        (Some((_, column)), _) => column.value_type.clone(),
        (None, Some(id_type)) => id_type.clone(),
        (None, None) => type_of_ids(sources, space, &mut plan.notes)?,
    };
    Ok(Template {
        labels,
        key,
        value_type,
    })
}

/// Fails if the names of the ends suggest two kinds of nodes, and one id would make a single node of both.
fn refuse_two_kinds(sources: &[Source<EdgeLayout>]) -> Result<(), LoadError> {
    let mut seen = Index::default();
    for Source { table, layout } in sources {
        let columns = [layout.start.columns[0], layout.end.columns[0]];
        let names = columns.map(|column| &table.header[column]);
        if header::has_ids(&table.header) || !layout.start.space.is_empty() || !ends::may_be_two_kinds(names) {
            continue;
        }
        let at_both_ends = table.find(|record| {
            [(0, 1), (1, 0)].into_iter().find_map(|(own, other)| {
                let id = record.get(columns[own]).filter(|id| !table.notation.is_missing(id))?;
                seen.insert(names[own], id)?;
                seen.get(names[other], id).map(|_| excerpt(id))
            })
        })?;
        if let Some(id) = at_both_ends {
            return Err(table.input.misunderstood(LayoutError::ambiguous(
                format!("the id {id:?} occurs in both {:?} and {:?}", names[0], names[1]),
                "these are two kinds of nodes, add --start-label and --end-label",
                "they are one kind, add --node-label",
            )));
        }
    }
    Ok(())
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

/// Returns whether a table of nodes stores integers in a column without a declared type. Its first part may have no rows.
fn has_integers(plan: &Plan, first: &Table, column: &Column) -> Result<bool, LoadError> {
    for Source { table, .. } in plan.nodes.iter().filter(|nodes| nodes.table.header == first.header) {
        if column.value_type == ValueType::String && table.has_integers(column.index)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the type `int` if all ids of a space are integers, and otherwise `string`.
///
/// Fails if the only other ids are words such as `NULL`, which would join all their rows in one node.
fn type_of_ids(sources: &[Source<EdgeLayout>], space: &str, notes: &mut Vec<String>) -> Result<ValueType, LoadError> {
    let (mut integer_count, mut string_count) = (0, 0);
    let mut first_string = None;
    for Source { table, layout } in sources {
        table.scan(|record| {
            // The load reports a row that lacks an end.
            let Some([start, end]) = layout.ends(record, &table.notation) else {
                return true;
            };
            let ends = [(&layout.start.space, start), (&layout.end.space, end)];
            for (_, id) in ends.into_iter().filter(|(own, _)| *own == space) {
                if ids::number(&id).is_some() {
                    integer_count += 1;
                    continue;
                }
                string_count += usize::from(!is_usual_null(&id));
                first_string.get_or_insert((table, id));
            }
            string_count < MAX_STRING_IDS
        })?;
    }
    let Some((table, id)) = first_string else {
        return Ok(ValueType::Integer);
    };
    if string_count == 0 && integer_count > 0 {
        return Err(table.input.misunderstood(LayoutError::ambiguous(
            format!("the ids are integers except for {id:?}"),
            &format!("it stands for a missing value, add --null '{id}' --skip-bad-rows"),
            "it names a node, add --id-type string",
        )));
    }
    if integer_count > 0 && integer_count >= string_count {
        notes.push(format!(
            "{}: all ids are loaded as strings because of the id {:?}",
            table.name(),
            excerpt(&id)
        ));
    }
    Ok(ValueType::String)
}
