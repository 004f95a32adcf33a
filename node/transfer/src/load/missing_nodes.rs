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
use super::header;
use super::ids::{self, Index};
use super::layout::{EdgeLayout, End};
use super::plan::{Plan, Source};
use super::table::Table;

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
    /// What a person should know about the types of the ids.
    pub notes: Vec<String>,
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
        let (mut templates, mut notes) = (BTreeMap::new(), Vec::new());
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
                (None, _) => space.split(':').map(str::to_owned).collect(),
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
                (None, None) => type_of_ids(&sources, space, &mut notes)?,
            };
            let template = Template {
                labels,
                key: id_column.map_or(DEFAULT_KEY, |(_, column)| &column.key).to_owned(),
                value_type,
            };
            templates.insert(space.to_owned(), template);
        }
        Ok(MissingNodes {
            sources,
            templates,
            notes,
        })
    }
}

/// Fails if the names of the ends suggest two kinds of nodes, and one id would make a single node of both.
pub(super) fn refuse_two_kinds(sources: &[Source<EdgeLayout>]) -> Result<(), LoadError> {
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
///
/// Fails if the only other ids are words such as `NULL`, which would join all their rows in one node.
fn type_of_ids(sources: &[Source<EdgeLayout>], space: &str, notes: &mut Vec<String>) -> Result<ValueType, LoadError> {
    let (mut integer_count, mut string_count) = (0, 0);
    let mut first_string = None;
    for Source { table, layout } in sources {
        table.scan(|record| {
            let id = |end: &End| end.id(record).filter(|id| !table.notation.is_missing(id));
            // The load reports a row that lacks an end.
            let (Some(start), Some(end)) = (id(&layout.start), id(&layout.end)) else {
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
