//! Adds plain tables to a plan. These are tables whose headers give no column the role of an id.

use super::{Arguments, Plan};
use crate::load::error::{LayoutError, LoadError};
use crate::load::guess::roles::{self, Roles};
use crate::load::header;
use crate::load::layout::Layout;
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
        arguments: &Arguments,
    ) -> Result<(), LoadError> {
        let first = &tables[0];
        let misunderstood = |problem| first.input.misunderstood(problem);
        if first.has_header && header::is_value(&first.header[0]) {
            return Err(misunderstood(LayoutError::no_header(&first.header)));
        }
        let first_start = first_start.filter(|_| !arguments.roles.has_id(&first.header));
        let fallback = needs_id.then(|| likeliest_id(first, first_start)).transpose()?;
        let with_roles = arguments
            .roles
            .of_nodes(&first.header, fallback)
            .map_err(misunderstood)?;
        let id_type = arguments.dialect.id_type.as_ref();
        let is_own = |end: &&str| end.split(':').all(|label| labels.iter().any(|own| own == label));
        let space = arguments.roles.end_labels().into_iter().flatten().find(is_own);
        if labels.is_empty() && !header::has_role(&with_roles, "LABEL") {
            labels.extend(
                arguments
                    .node_label
                    .unwrap_or(DEFAULT_LABEL)
                    .split(':')
                    .map(str::to_owned),
            );
            self.used.node_label = true;
        }
        self.used.node_roles = true;
        self.note_roles(first, &with_roles);
        self.add(tables, arguments.type_guess(true), |_, separator| {
            let mut layout = header::nodes(&with_roles, labels, separator, id_type)?;
            layout.space = space.unwrap_or_default().to_owned();
            Ok(Layout::Nodes(layout))
        })
    }

    pub(super) fn add_plain_edges(
        &mut self,
        tables: Vec<Table>,
        edge_type: Option<String>,
        is_edge_list: bool,
        arguments: &Arguments,
    ) -> Result<(), LoadError> {
        let first = &tables[0];
        let first_rows = first.first_rows()?;
        let with = |roles: &Roles| roles.of_edges(&first.header, &first_rows, edge_type.is_none(), is_edge_list);
        let mut with_roles = with(arguments.roles);
        // The plan is completed with a guess, so that the error can offer a mapping for all its files.
        if let Err(problem @ LayoutError::NoEnds { .. }) = with_roles.clone()
            && !first.header.iter().any(header::is_value)
            && let Some(Ok(guessed)) = roles::with_likeliest_ends(arguments.roles, &first.header)
                .as_ref()
                .map(with)
        {
            self.unclear.get_or_insert((first.input.path.clone(), problem));
            with_roles = Ok(guessed);
        }
        let with_roles = with_roles.map_err(|problem| first.input.misunderstood(problem))?;
        let has_type_column = header::has_role(&with_roles, "TYPE");
        let edge_type = edge_type.or_else(|| (!has_type_column).then(|| DEFAULT_TYPE.to_owned()));
        let spaces = self.end_spaces(first, arguments)?;
        self.used.edge_roles = true;
        self.note_roles(first, &with_roles);
        self.add(tables, arguments.type_guess(true), |_, separator| {
            let mut layout = header::edges(&with_roles, edge_type, separator)?;
            [layout.start.space, layout.end.space] = spaces;
            Ok(Layout::Edges(layout))
        })
    }

    /// Returns the id spaces of the start and end nodes. A space is named by the label of its nodes.
    fn end_spaces(&mut self, table: &Table, arguments: &Arguments) -> Result<[String; 2], LoadError> {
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
        if !roles.is_empty() && (table.has_header || table.edge_list.is_none()) {
            self.note(format!("{}: {}", table.name(), roles.join(", ")));
        }
    }
}

/// Returns the id of the start node in the first row of a table of relationships.
pub(super) fn first_start(table: &Table, is_edge_list: bool, roles: &Roles) -> Result<Option<String>, LoadError> {
    let rows = table.first_rows()?;
    let with_roles = roles.of_edges(&table.header, &rows, false, is_edge_list);
    let start = with_roles.iter().flatten().position(|column| column == ":START_ID");
    Ok(start.and_then(|start| Some(rows.first()?.get(start)?.to_owned())))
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
