//! Refuses plain tables that the guesses cannot describe, and drafts a mapping for them.
//!
//! That is the case if the ends of a table have no usual names, or if different tables of nodes have the same ids.

use std::path::{Path, PathBuf};

use kotoba_proto::value::ValueType;

use super::{Plan, Source};
use crate::load::error::{LayoutError, LoadError, excerpt};
use crate::load::guess::roles::simplified;
use crate::load::ids::Index;
use crate::load::layout::{EdgeLayout, NodeLayout, Shared};
use crate::load::missing_nodes::DEFAULT_LABEL;
use crate::load::table::Table;

/// The id space of all tables whose ids do not overlap.
const COMMON_SPACE: &str = "all";

/// Fails with a mapping if the plan has guessed ends, or ids that overlap.
pub(super) fn refuse_unclear(plan: &Plan) -> Result<(), LoadError> {
    // A mapping cannot describe the other kinds of file, and tables with their own id spaces may overlap.
    let has_spaces = plan.nodes.iter().any(|nodes| !nodes.layout.space.is_empty());
    if !plan.is_plain() || !plan.edge_lists.is_empty() || has_spaces {
        let unclear = plan.unclear.clone();
        return unclear.map_or(Ok(()), |(path, problem)| Err(LoadError::Layout { path, problem }));
    }
    let spaces = Spaces::of(&plan.nodes)?;
    let Some((path, problem)) = plan.unclear.clone().or_else(|| spaces.overlap.clone()) else {
        return Ok(());
    };
    let mut entries = Vec::new();
    for source in first_of_each_file(&plan.nodes) {
        entries.push(node_entry(source, spaces.name_for(source)));
    }
    for source in first_of_each_file(&plan.edges) {
        entries.push(edge_entry(source, &spaces)?);
    }
    Err(LoadError::NeedsMapping {
        path,
        problem: Box::new(problem),
        mapping: String::from_iter(entries).trim_end().to_owned(),
    })
}

/// An id space for each kind of node. Tables are of one kind if they have the same labels and columns.
struct Spaces<'a> {
    /// The name of each space, with its first table.
    kinds: Vec<(String, &'a Source<NodeLayout>)>,
    /// This is empty unless there are several kinds.
    index: Index,
    overlap: Option<(PathBuf, LayoutError)>,
}

impl<'a> Spaces<'a> {
    fn of(nodes: &'a [Source<NodeLayout>]) -> Result<Self, LoadError> {
        let mut kinds: Vec<(String, &Source<NodeLayout>)> = Vec::new();
        for source in nodes.iter().filter(|source| !source.layout.id.is_empty()) {
            if !kinds.iter().any(|(_, first)| are_alike(first, source)) {
                let mut name = name_of(source);
                if kinds.iter().any(|(other, _)| *other == name) {
                    name += &(kinds.len() + 1).to_string();
                }
                kinds.push((name, source));
            }
        }
        let (mut index, mut overlap) = (Index::default(), None);
        for (name, first) in kinds.iter().filter(|_| kinds.len() > 1) {
            for Source { table, layout } in nodes.iter().filter(|source| are_alike(first, source)) {
                table.scan(|record| {
                    let Some(id) = record.get(layout.id[0]).filter(|id| !id.is_empty()) else {
                        return true;
                    };
                    let mut others = kinds.iter().filter(|(other, _)| other != name);
                    if overlap.is_none()
                        && let Some((_, other)) = others.find(|(other, _)| index.get(other, id).is_some())
                    {
                        let (id, other) = (excerpt(id), other.table.name().to_string());
                        overlap = Some((table.input.path.clone(), LayoutError::SharedId { id, other }));
                    }
                    index.insert(name, id);
                    true
                })?;
            }
        }
        Ok(Spaces { kinds, index, overlap })
    }

    fn name_for(&self, source: &Source<NodeLayout>) -> &str {
        let kind = self.kinds.iter().find(|(_, first)| are_alike(first, source));
        kind.filter(|_| self.overlap.is_some())
            .map_or(COMMON_SPACE, |(name, _)| name.as_str())
    }

    /// Guesses the space of an end. It should hold all ids of the column, and the column should be named after it.
    fn name_for_end(&self, table: &Table, column: usize) -> Result<&str, LoadError> {
        if self.overlap.is_none() {
            return Ok(COMMON_SPACE);
        }
        let mut holders = Vec::from_iter(&self.kinds);
        table.scan(|record| {
            if let Some(id) = record.get(column).filter(|id| !id.is_empty()) {
                holders.retain(|(name, _)| self.index.get(name, id).is_some());
            }
            !holders.is_empty()
        })?;
        if holders.is_empty() {
            holders.extend(&self.kinds);
        }
        let end = simplified(&table.header[column]);
        let named = holders.iter().copied().find(|(name, nodes)| {
            let id = simplified(&nodes.table.header[nodes.layout.id[0]]);
            end == id || end.contains(simplified(name).trim_end_matches('s'))
        });
        let (name, _) = named.unwrap_or(holders[0]);
        Ok(name.as_str())
    }
}

fn are_alike(one: &Source<NodeLayout>, other: &Source<NodeLayout>) -> bool {
    one.layout.labels == other.layout.labels
        && one.layout.id == other.layout.id
        && one.table.header == other.table.header
}

/// Returns the label that the user has given, or else the name of the file.
fn name_of(Source { table, layout }: &Source<NodeLayout>) -> String {
    let label = layout.labels.first().filter(|label| label.as_str() != DEFAULT_LABEL);
    let stem = file_of(table).file_stem().unwrap_or_default();
    label.cloned().unwrap_or_else(|| stem.to_string_lossy().into_owned())
}

/// Returns the file of a table, or its folder if it is a part.
fn file_of(table: &Table) -> &Path {
    let input = &table.input;
    let levels = if input.is_part { input.partitions.len() + 1 } else { 0 };
    input.path.ancestors().nth(levels).unwrap_or(input.path.as_path())
}

fn first_of_each_file<L>(sources: &[Source<L>]) -> Vec<&Source<L>> {
    let files = sources.chunk_by(|one, next| !next.table.is_first && file_of(&one.table) == file_of(&next.table));
    files.map(|parts| &parts[0]).collect()
}

fn node_entry(Source { table, layout }: &Source<NodeLayout>, space: &str) -> String {
    let mut lines = beginning("nodes", table);
    lines.push(format!("labels = {}", list(layout.labels.iter().map(String::as_str))));
    if let Some(id) = layout.id.first() {
        lines.push(format!("id = {}", quoted(&table.header[*id])));
        lines.push(format!("id_space = {}", quoted(space)));
    }
    if let Some(labels) = layout.label_columns.first() {
        lines.push(format!("label_column = {}", quoted(&table.header[labels.index])));
    }
    lines.extend(columns(table, &layout.shared, &[]));
    lines.join("\n") + "\n"
}

fn edge_entry(Source { table, layout }: &Source<EdgeLayout>, spaces: &Spaces) -> Result<String, LoadError> {
    let mut lines = beginning("relationships", table);
    let mut taken = vec![layout.start.columns[0], layout.end.columns[0]];
    for (role, &column) in ["start", "end"].into_iter().zip(&taken) {
        let name = &table.header[column];
        let is_unique = table.header.iter().filter(|other| *other == name).count() == 1;
        let named = if is_unique {
            quoted(name)
        } else {
            (column + 1).to_string()
        };
        lines.push(format!("{role}_column = {named}"));
        lines.push(format!("{role} = {}", quoted(spaces.name_for_end(table, column)?)));
    }
    if let Some(edge_type) = &layout.default_type {
        lines.push(format!("type = {}", quoted(edge_type)));
    }
    if let Some(column) = layout.type_column {
        lines.push(format!("type_column = {}", quoted(&table.header[column])));
        taken.push(column);
    }
    lines.extend(columns(table, &layout.shared, &taken));
    Ok(lines.join("\n") + "\n")
}

fn beginning(section: &str, table: &Table) -> Vec<String> {
    let file = quoted(&file_of(table).to_string_lossy());
    let mut lines = vec![format!("\n[[{section}]]"), format!("file = {file}")];
    if !table.has_header && !table.has_typed_values() {
        lines.push(format!(
            "header = {}",
            list(table.header.iter().take(table.stored_width()))
        ));
    }
    lines
}

/// Returns the line that gives the guessed types, and leaves out the columns that are neither properties nor `taken`.
fn columns(table: &Table, shared: &Shared, taken: &[usize]) -> Option<String> {
    let entry = |(index, name): (usize, &str)| {
        let property = shared.properties.iter().find(|column| column.index == index);
        let value_type = match property.filter(|_| !name.is_empty()) {
            None if taken.contains(&index) => return None,
            None => "ignore".to_owned(),
            Some(column) if column.key != name || column.value_type == ValueType::String => return None,
            Some(column) => column.value_type.to_string(),
        };
        Some(format!("{} = {}", quoted(name), quoted(&value_type)))
    };
    let entries = Vec::from_iter(table.header.iter().enumerate().filter_map(entry));
    (!entries.is_empty()).then(|| format!("columns = {{ {} }}", entries.join(", ")))
}

fn list<'a>(texts: impl Iterator<Item = &'a str>) -> String {
    format!("[{}]", Vec::from_iter(texts.map(quoted)).join(", "))
}

/// TOML has the same escapes as JSON.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}
