//! Adds GraphML and node-link JSON to a plan. Such a file holds a whole graph, and is loaded once however often it is named.

use super::Plan;
use crate::load::LoadArgs;
use crate::load::dialect::Dialect;
use crate::load::document::{Syntax, graphml};
use crate::load::edge_list::ENDS;
use crate::load::error::{LayoutError, LoadError};
use crate::load::file_kind::{FileKind, recognise};
use crate::load::input::Input;
use crate::load::records::RecordSyntax;
use crate::load::table::Table;

/// A file with the labels and the type that the command line gives to it.
#[derive(Clone, Debug)]
pub(in crate::load) struct Graph {
    pub input: Input,
    kind: FileKind,
    labels: Vec<String>,
    edge_type: Option<String>,
}

impl Plan {
    /// Notes the labels and the type of files. Returns false, and does nothing, unless all of them are whole graphs.
    pub(super) fn name_graphs(
        &mut self,
        inputs: &[Input],
        dialect: &Dialect,
        labels: &[String],
        edge_type: Option<&str>,
    ) -> Result<bool, LoadError> {
        let mut named = Vec::new();
        for input in inputs {
            let kind @ (FileKind::GraphMl(_) | FileKind::NodeLink) = recognise(input, dialect.encoding)? else {
                return Ok(false);
            };
            named.push(Graph {
                input: input.clone(),
                kind,
                labels: labels.to_vec(),
                edge_type: edge_type.map(str::to_owned),
            });
        }
        for graph in named {
            match self.graphs.iter_mut().find(|own| own.input.is_at(&graph.input.path)) {
                Some(known) => {
                    known.labels.extend(graph.labels);
                    known.edge_type = graph.edge_type.or(known.edge_type.take());
                }
                None => self.graphs.push(graph),
            }
        }
        Ok(!inputs.is_empty())
    }

    pub(super) fn add_graphs(&mut self, arguments: &LoadArgs) -> Result<(), LoadError> {
        let dialect = &arguments.dialect;
        for graph in std::mem::take(&mut self.graphs) {
            let FileKind::GraphMl(declared) = graph.kind else {
                self.add_node_link(graph, arguments)?;
                continue;
            };
            let options = graphml::Options {
                has_json_lists: dialect.json_lists,
                id_property: dialect.id_property.clone(),
                id_type: dialect.id_type.clone(),
                labels: graph.labels,
                edge_type: graph.edge_type,
            };
            self.add_document(graph.input, Syntax::GraphMl(options), declared, dialect)?;
        }
        Ok(())
    }

    /// Adds a table of nodes and a table of relationships.
    /// <https://networkx.org/documentation/stable/reference/readwrite/json_graph.html>
    fn add_node_link(&mut self, graph: Graph, arguments: &LoadArgs) -> Result<(), LoadError> {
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
