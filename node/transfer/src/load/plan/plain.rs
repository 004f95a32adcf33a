//! Adds plain tables to a plan. These are tables whose headers give no column the role of an id.

use super::{Arguments, Plan};
use crate::load::error::{LayoutError, LoadError};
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
    /// Adds a table of nodes. It needs an id if relationships are loaded with it.
    pub(super) fn add_plain_nodes(
        &mut self,
        tables: Vec<Table>,
        mut labels: Vec<String>,
        needs_id: bool,
        arguments: &Arguments,
    ) -> Result<(), LoadError> {
        let first = &tables[0];
        let misunderstood = |problem| first.input.misunderstood(problem);
        if first.has_header && header::is_value(&first.header[0]) {
            return Err(misunderstood(LayoutError::no_header(&first.header)));
        }
        let with_roles = arguments
            .roles
            .of_nodes(&first.header, needs_id)
            .map_err(misunderstood)?;
        let id_type = arguments.dialect.id_type.as_ref();
        let has_label_column = with_roles
            .iter()
            .any(|column| column.to_ascii_uppercase().ends_with(":LABEL"));
        if labels.is_empty() && !has_label_column {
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
            header::nodes(&with_roles, labels, separator, id_type).map(Layout::Nodes)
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
        let first_row = edge_type.is_none().then(|| first.first_row()).transpose()?;
        let with_roles = arguments
            .roles
            .of_edges(&first.header, first_row.as_ref(), is_edge_list);
        let with_roles = with_roles.map_err(|problem| first.input.misunderstood(problem))?;
        let has_type_column = with_roles
            .iter()
            .any(|column| column.to_ascii_uppercase().ends_with(":TYPE"));
        let edge_type = edge_type.or_else(|| (!has_type_column).then(|| DEFAULT_TYPE.to_owned()));
        self.used.edge_roles = true;
        self.note_roles(first, &with_roles);
        self.add(tables, arguments.type_guess(true), |_, separator| {
            header::edges(&with_roles, edge_type, separator).map(Layout::Edges)
        })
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
