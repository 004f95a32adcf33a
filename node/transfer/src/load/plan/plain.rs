//! Adds plain tables to a plan. These are tables whose headers give no column the role of an id.

use super::{Plan, Source};
use crate::load::LoadArgs;
use crate::load::error::{LayoutError, LoadError, excerpt};
use crate::load::guess::roles::{self, Roles};
use crate::load::header;
use crate::load::ids::Index;
use crate::load::layout::{Layout, NodeLayout, split_labels};
use crate::load::missing_nodes::DEFAULT_LABEL;
use crate::load::table::{Header, Table};

const DEFAULT_TYPE: &str = "RELATED";

/// Which options have had an effect on the plan. One that has had none is refused.
#[derive(Clone, Debug, Default)]
pub(in crate::load) struct Used {
    pub node_roles: bool,
    pub edge_roles: bool,
    pub node_label: bool,
}

impl Plan {
    /// Adds a table of nodes. It needs an id if relationships are loaded with it, and `first_start` is an id that they name.
    pub(super) fn add_plain_nodes(
        &mut self,
        tables: Vec<Table>,
        mut labels: Vec<String>,
        needs_id: bool,
        first_start: Option<&str>,
        arguments: &LoadArgs,
    ) -> Result<(), LoadError> {
        let (first, roles) = (&tables[0], &arguments.roles);
        let misunderstood = |problem| first.input.misunderstood(problem);
        if first.has_header && header::is_value(&first.header[0]) {
            return Err(misunderstood(LayoutError::no_header(&first.header)));
        }
        let first_start = first_start.filter(|_| !roles.has_id(&first.header));
        let fallback = needs_id.then(|| likeliest_id(first, first_start)).transpose()?;
        let with_roles = roles.of_nodes(&first.header, fallback).map_err(misunderstood)?;
        let id_type = arguments.dialect.id_type.as_ref();
        let is_own = |end: &&str| end.split(':').all(|label| labels.iter().any(|own| own == label));
        let space = roles.end_labels().into_iter().flatten().find(is_own);
        if labels.is_empty() && !header::has_role(&with_roles, "LABEL") {
            labels = split_labels(arguments.node_label.as_deref().unwrap_or(DEFAULT_LABEL));
            self.used.node_label = true;
        }
        self.used.node_roles = true;
        self.note_roles(first, &with_roles);
        self.add(tables, true, |_| {
            let mut layout = header::nodes(&with_roles, labels, id_type)?;
            layout.space = space.unwrap_or_default().to_owned();
            Ok(Layout::Nodes(layout))
        })
    }

    pub(super) fn add_plain_edges(
        &mut self,
        tables: Vec<Table>,
        edge_type: Option<String>,
        arguments: &LoadArgs,
    ) -> Result<(), LoadError> {
        let first = &tables[0];
        let with_roles = arguments.roles.of_edges(first, edge_type.is_none())?;
        let has_type_column = header::has_role(&with_roles, "TYPE");
        let edge_type = edge_type.or_else(|| (!has_type_column).then(|| DEFAULT_TYPE.to_owned()));
        let spaces = self.end_spaces(first, arguments)?;
        self.used.edge_roles = true;
        self.note_roles(first, &with_roles);
        self.add(tables, true, |_| {
            let mut layout = header::edges(&with_roles, edge_type)?;
            [layout.start.space, layout.end.space] = spaces;
            Ok(Layout::Edges(layout))
        })
    }

    /// Returns the id spaces of the start and end nodes. A space is named by the label of its nodes.
    fn end_spaces(&mut self, table: &Table, arguments: &LoadArgs) -> Result<[String; 2], LoadError> {
        let has_labels = arguments.node_label.is_some() || !self.nodes.is_empty();
        let spaces = match (arguments.roles.end_labels(), table.end_labels) {
            (Some(given), _) => given,
            (None, Some(_)) if has_labels => return Err(table.input.misunderstood(LayoutError::TwoKinds)),
            (None, Some([start, end])) => {
                self.note(format!(
                    "{}: the columns name two kinds of nodes, which get the labels {start} and {end} unless you add \
                     --start-label and --end-label",
                    table.name()
                ));
                [start, end]
            }
            (None, None) => ["", ""],
        };
        Ok(spaces.map(str::to_owned))
    }

    /// Fails if the ends have their own id spaces, so that no relationship can name the nodes of a table.
    pub(super) fn refuse_nodes_of_neither_end(&self) -> Result<(), LoadError> {
        let mut ends = self
            .edges
            .iter()
            .flat_map(|edges| [&edges.layout.start, &edges.layout.end]);
        let are_apart = self.used.edge_roles && self.edge_documents.is_empty() && ends.all(|end| !end.space.is_empty());
        let mut tables = self.nodes.iter().filter(|nodes| !nodes.layout.id.is_empty());
        match tables.find(|nodes| are_apart && nodes.layout.space.is_empty()) {
            Some(nodes) => Err(nodes.table.input.misunderstood(LayoutError::NeitherEnd)),
            None => Ok(()),
        }
    }

    /// Fails if different tables of nodes have the same id, so that `--skip-bad-rows` cannot drop such nodes as duplicates.
    pub(super) fn refuse_shared_ids(&self) -> Result<(), LoadError> {
        let nodes = Vec::from_iter(self.nodes.iter().filter(|nodes| !nodes.layout.id.is_empty()));
        let has_spaces = nodes.iter().any(|nodes| !nodes.layout.space.is_empty());
        let are_plain = self.is_plain() && !self.tables().any(|table| table.is_edge_list);
        if !are_plain || has_spaces || nodes.iter().all(|source| are_alike(source, nodes[0])) {
            return Ok(());
        }
        let (mut index, mut owners) = (Index::default(), Vec::new());
        for source in nodes {
            let shared = source.table.find(|record| {
                let id = record.get(source.layout.id[0]).filter(|id| !id.is_empty())?;
                owners.extend(index.insert("", id).map(|_| source));
                let owner = owners[index.get("", id)?];
                (!are_alike(owner, source)).then(|| (excerpt(id), owner.table.name().to_string()))
            })?;
            if let Some((id, other)) = shared {
                return Err(source.table.input.misunderstood(LayoutError::SharedId { id, other }));
            }
        }
        Ok(())
    }

    /// Says which roles the columns have got. An edge list without a header needs no such note.
    fn note_roles(&mut self, table: &Table, with_roles: &Header) {
        const ROLES: [(&str, &str); 5] = [
            (":ID", "the id"),
            (":START_ID", "the start"),
            (":END_ID", "the end"),
            (":TYPE", "the type"),
            (":IGNORE", "left out"),
        ];
        let described = |(name, column): (&str, &str)| {
            let (_, role) = ROLES
                .iter()
                .find(|(suffix, _)| name != column && column.contains(suffix))?;
            Some(match name {
                "" => format!("the column without a name is {role}"),
                _ => format!("{name:?} is {role}"),
            })
        };
        let roles = Vec::from_iter(table.header.iter().zip(with_roles).filter_map(described));
        if !roles.is_empty() && (table.has_header || table.separation.is_none()) {
            self.note(format!("{}: {}", table.name(), roles.join(", ")));
        }
    }
}

/// Returns whether two files may be parts of one table.
fn are_alike(one: &Source<NodeLayout>, other: &Source<NodeLayout>) -> bool {
    one.layout.labels == other.layout.labels && one.table.header == other.table.header
}

/// Returns the id of the start node in the first row of a table of relationships.
pub(super) fn first_start(table: &Table, roles: &Roles) -> Result<Option<String>, LoadError> {
    let start = roles
        .of_edges(table, false)?
        .iter()
        .position(|column| column == ":START_ID");
    table.find(|record| record.get(start?).map(str::to_owned))
}

/// Returns the first column that has a name, or the index of pandas if only that holds the given id.
fn likeliest_id(table: &Table, id: Option<&str>) -> Result<usize, LoadError> {
    let named = roles::first_named(&table.header).unwrap_or(0);
    let Some((index, id)) = roles::unnamed_index(&table.header).zip(id) else {
        return Ok(named);
    };
    let (mut is_in_named, mut is_in_index) = (false, false);
    table.scan(|record| {
        is_in_named = record.get(named) == Some(id);
        is_in_index |= record.get(index) == Some(id);
        !is_in_named
    })?;
    Ok(if is_in_index && !is_in_named { index } else { named })
}
