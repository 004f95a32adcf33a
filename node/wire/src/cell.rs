//! A value of a statement's result, as a message.

use kotoba_graph::cell::{Cell, EdgeCell, NodeCell};
use kotoba_graph::cid::VersionCid;
use kotoba_graph::value::Properties;
use kotoba_proto::v1;
use kotoba_proto::v1::cell::Kind;

use crate::{Encoding, value_message};

pub fn cell_message(value: &Cell, encoding: Encoding) -> v1::Cell {
    let kind = match value {
        Cell::Value(value) => Kind::Value(value_message(value, encoding)),
        Cell::List(cells) => Kind::List(v1::Record {
            cells: cells.iter().map(|cell| cell_message(cell, encoding)).collect(),
        }),
        Cell::Map(entries) => Kind::Map(v1::CellMap {
            cells: entries
                .iter()
                .map(|(key, value)| (key.clone(), cell_message(value, encoding)))
                .collect(),
        }),
        Cell::Node(own) => Kind::Node(node(own, encoding)),
        Cell::Edge(own) => Kind::Edge(edge(own, encoding)),
        Cell::Path(path) => Kind::Path(v1::Path {
            nodes: std::iter::once(&path.start)
                .chain(path.hops.iter().map(|(_, to)| to))
                .map(|own| node(own, encoding))
                .collect(),
            edges: path.hops.iter().map(|(over, _)| edge(over, encoding)).collect(),
        }),
    };
    v1::Cell { kind: Some(kind) }
}

fn node(node: &NodeCell, encoding: Encoding) -> v1::Node {
    v1::Node {
        id: node.id.number(),
        cid: cid(node.cid()),
        labels: node.labels.clone(),
        properties: properties(&node.properties, encoding),
    }
}

fn edge(edge: &EdgeCell, encoding: Encoding) -> v1::Edge {
    v1::Edge {
        id: edge.id.number(),
        cid: cid(edge.cid()),
        r#type: edge.edge_type.clone(),
        source: edge.source.number(),
        target: edge.target.number(),
        properties: properties(&edge.properties, encoding),
    }
}

fn cid(cid: Option<VersionCid>) -> bytes::Bytes {
    cid.into_iter().flat_map(VersionCid::to_bytes).collect()
}

fn properties(properties: &Properties, encoding: Encoding) -> kotoba_proto::value::Properties {
    properties
        .iter()
        .map(|(key, value)| (key.clone(), value_message(value, encoding)))
        .collect()
}
