//! Adds GraphML and node-link JSON to a plan. Such a file holds a whole graph, and is loaded once however often it is named.

use std::collections::{BTreeMap, BTreeSet};

use super::Plan;
use crate::load::LoadArgs;
use crate::load::dialect::Dialect;
use crate::load::document::{Syntax, graphml};
use crate::load::edge_list::ENDS;
use crate::load::error::{LayoutError, LoadError};
use crate::load::file_kind::{FileKind, recognise};
use crate::load::input::Input;
use crate::load::records::RecordSyntax;
use crate::load::table::{Header, Table};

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
        let (mut nodes, links) = (tables(RecordSyntax::Nodes)?, tables(RecordSyntax::Links)?);
        let (name, mut arguments) = (nodes[0].name(), arguments.clone());
        let roles = &mut arguments.roles;
        if roles.start_column.is_none() && ENDS.iter().all(|end| links[0].header.iter().any(|key| key == *end)) {
            [roles.start_column, roles.end_column] = ENDS.map(|end| Some(end.to_owned()));
        }
        self.note(format!(
            "{name}: only the lists nodes, links and edges are read, and each link becomes one relationship"
        ));
        if !nodes[0].header.iter().any(|key| key == "id") && roles.id_column.as_ref().is_none_or(|key| key == "id") {
            if roles.id_column.is_none() {
                check_positions(&nodes[0], &links[0], &roles.of_edges(&links[0], false)?)?;
            }
            self.note(format!("{name}: each node gets its position in the list as its id"));
            nodes = tables(RecordSyntax::NumberedNodes)?;
        }
        self.add_plain_nodes(nodes, graph.labels, true, None, &arguments)?;
        self.add_plain_edges(links, graph.edge_type, &arguments)
    }
}

/// Fails unless the ends of the first links can only be the positions of nodes. `roles` is the header of the links.
fn check_positions(nodes: &Table, links: &Table, roles: &Header) -> Result<(), LoadError> {
    let (rows, mut ends, mut are_integers) = (links.first_rows()?, BTreeSet::new(), true);
    for column in (0..roles.len()).filter(|column| [":START_ID", ":END_ID"].contains(&&roles[*column])) {
        ends.extend(rows.iter().map(|row| &row[column]).filter(|end| !end.is_empty()));
        are_integers &= links.has_integers(column)?;
    }
    // For each key, this has the position of the node that each end would name.
    let (mut named, mut position) = (vec![BTreeMap::new(); nodes.header.len()], 0_u64);
    nodes.scan(|node| {
        for (named, value) in named.iter_mut().zip(node) {
            named.extend(ends.get(value).map(|end| (*end, position)));
        }
        position += 1;
        true
    })?;
    let differs = |(end, position): (&&str, &u64)| end.parse() != Ok(*position);
    let is_rival = |named: &BTreeMap<&str, u64>| named.len() == ends.len() && named.iter().any(differs);
    let key = match named.iter().position(is_rival) {
        Some(column) => &nodes.header[column],
        None if are_integers || ends.is_empty() => return Ok(()),
        None => "KEY",
    };
    Err(nodes.input.misunderstood(LayoutError::ambiguous(
        "the nodes have no key \"id\"".to_owned(),
        &format!("the links name another key, add --id-column '{key}'"),
        "they name positions in the list, add --id-column id",
    )))
}
