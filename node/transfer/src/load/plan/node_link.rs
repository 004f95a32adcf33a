//! Adds node-link JSON to a plan, as a table of nodes and a table of relationships.
//! <https://networkx.org/documentation/stable/reference/readwrite/json_graph.html>

use super::Plan;
use crate::load::LoadArgs;
use crate::load::dialect::Dialect;
use crate::load::edge_list::ENDS;
use crate::load::error::{LayoutError, LoadError};
use crate::load::file_kind::{FileKind, recognise};
use crate::load::input::Input;
use crate::load::records::RecordSyntax;
use crate::load::table::Table;

/// A file of node-link JSON, with the labels and the type that the command line gives to it.
pub(super) struct NodeLink {
    input: Input,
    pub labels: Vec<String>,
    pub edge_type: Option<String>,
}

impl NodeLink {
    pub(super) fn new(input: Input) -> Self {
        NodeLink {
            input,
            labels: Vec::new(),
            edge_type: None,
        }
    }

    /// Returns the entry for an argument that names node-link JSON. A file has one entry, however often it is named.
    pub(super) fn entry<'a>(
        graphs: &'a mut Vec<Self>,
        inputs: &[Input],
        dialect: &Dialect,
    ) -> Result<Option<&'a mut Self>, LoadError> {
        let [input] = inputs else {
            return Ok(None);
        };
        let is_same = |graph: &Self| graph.input.is_at(&input.path);
        if !graphs.iter().any(is_same) && recognise(input, dialect.encoding)? == FileKind::NodeLink {
            graphs.push(NodeLink::new(input.clone()));
        }
        Ok(graphs.iter_mut().find(|graph| is_same(graph)))
    }
}

impl Plan {
    pub(super) fn add_node_link(&mut self, graph: NodeLink, arguments: &LoadArgs) -> Result<(), LoadError> {
        let tables = |syntax| Table::of_records(vec![graph.input.clone()], syntax, &arguments.dialect);
        let are_numbered = arguments.roles.id_column.is_none();
        let nodes = tables(RecordSyntax::Nodes { are_numbered })?;
        let links = tables(RecordSyntax::Links)?;
        if nodes[0].header.is_empty() {
            return Err(graph.input.misunderstood(LayoutError::OtherJson));
        }
        self.note(format!(
            "{}: only the lists nodes, links and edges are read, and each link becomes one relationship",
            nodes[0].name()
        ));
        self.add_plain_nodes(nodes, graph.labels, true, None, arguments)?;
        if links[0].header.is_empty() {
            return Ok(());
        }
        let mut arguments = arguments.clone();
        let roles = &mut arguments.roles;
        if roles.start_column.is_none() && ENDS.iter().all(|end| links[0].header.iter().any(|key| key == *end)) {
            [roles.start_column, roles.end_column] = ENDS.map(|end| Some(end.to_owned()));
        }
        self.add_plain_edges(links, graph.edge_type, &arguments)
    }
}
