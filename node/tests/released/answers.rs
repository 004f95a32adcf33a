//! What a build answers to all kinds of reads, as text that keeps types and ids: two builds are compared by it.

use std::collections::BTreeSet;
use std::fmt::Write;

use kotoba_harness::graph::{Properties, edges_of, find_edges, find_nodes, get_edges, get_nodes};
use kotoba_proto::cluster::{Options, Search};
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{
    Direction, Edge, FindEdges, FindNodes, GetHistoryResponse, Node, OrderBy, PropertyFilter, Row, ShortestPath,
    Traverse, Value, cell, property_filter, row,
};
use kotoba_proto::{ContentId, KotobaCluster};

use crate::making::MEMBERS;
use crate::stored::client_of_database;
use crate::story::{Story, numbered, receipt_of};

/// Asks for everything that the story tells of, as of each of its chapters.
pub async fn answers(client: &KotobaCluster, story: &Story) -> String {
    let mut text = String::new();
    let (mut node_ids, mut edge_ids) = (BTreeSet::new(), BTreeSet::new());
    for chapter in &story.bookmarks {
        let client = as_of(client, *chapter);
        for row in client.fetch_rows(find_nodes("", [])).await.unwrap() {
            node_ids.insert(row.into_node().unwrap().id);
        }
        for row in client.fetch_rows(find_edges("")).await.unwrap() {
            edge_ids.insert(row.into_edge().unwrap().id);
        }
        for (name, search) in searches(&node_ids, &edge_ids) {
            let rows = client.fetch_rows(search).await.unwrap();
            let mut rows: Vec<String> = rows.into_iter().map(row_text).collect();
            // Only where an order was asked for it is part of the answer.
            if !name.starts_with("ordered") {
                rows.sort();
            }
            section(&mut text, &format!("{name} as of {chapter}"), rows);
        }
    }
    let end = as_of(client, *story.bookmarks.last().unwrap());
    for id in node_ids {
        let history = end.get_node_history(id, 0).await.unwrap();
        section(&mut text, &format!("history of node {id}"), history_text(history));
    }
    for id in edge_ids {
        let history = end.get_edge_history(id, 0).await.unwrap();
        section(&mut text, &format!("history of edge {id}"), history_text(history));
    }
    for sequence in 0..story.receipts {
        let number = receipt_of(sequence, Some(story.bookmarks[0]));
        let outcomes = client.execute_numbered(number, numbered(sequence)).await.unwrap();
        // The bookmark may be a later one.
        let outcomes = outcomes.into_iter().map(|made| format!("{} {}", made.id, made.cid));
        section(&mut text, &format!("numbered request {sequence}, sent again"), outcomes);
    }
    if let Some(database) = &story.database {
        let graph = whole_graph(&client_of_database(MEMBERS, database)).await;
        section(&mut text, &format!("database {database}"), graph);
        for statement in [
            "SHOW DATABASES YIELD name RETURN DISTINCT name".to_owned(),
            "SHOW ROLE clerk PRIVILEGES AS COMMANDS".to_owned(),
            format!("USE {database} MATCH (p:Product) WHERE p.name CONTAINS 'a 1' RETURN p.name"),
        ] {
            section(&mut text, &statement, first_column(client, &statement).await);
        }
    }
    text
}

/// Returns a line for each node and each edge.
pub async fn whole_graph(client: &KotobaCluster) -> BTreeSet<String> {
    let nodes = client.fetch_rows(find_nodes("", [])).await.unwrap();
    let edges = client.fetch_rows(find_edges("")).await.unwrap();
    nodes.into_iter().chain(edges).map(row_text).collect()
}

async fn first_column(client: &KotobaCluster, statement: &str) -> Vec<String> {
    let mut records = client.run(statement, Properties::new()).await.unwrap();
    let mut lines = Vec::new();
    while let Some(cells) = records.next().await.unwrap() {
        let Some(cell::Kind::Value(value)) = &cells[0].kind else {
            panic!("{statement} returns {cells:?}");
        };
        lines.push(value_text(value));
    }
    lines.sort();
    lines
}

fn section(text: &mut String, name: &str, lines: impl IntoIterator<Item = String>) {
    writeln!(text, "# {name}").unwrap();
    for line in lines {
        writeln!(text, "{line}").unwrap();
    }
}

fn as_of(client: &KotobaCluster, timestamp: u64) -> KotobaCluster {
    client.with_options(Options {
        as_of: Some(timestamp),
        ..client.options().clone()
    })
}

/// Each kind of query, and of filters and orders some, over the entities that were found so far.
fn searches(node_ids: &BTreeSet<u64>, edge_ids: &BTreeSet<u64>) -> Vec<(String, Search)> {
    let hub = *node_ids.first().unwrap();
    let far = *node_ids.last().unwrap();
    let filtered = |key: &str, test| FindNodes {
        filters: vec![PropertyFilter::new(key, test)],
        ..FindNodes::default()
    };
    let mut searches: Vec<(String, Search)> = vec![
        ("nodes".into(), get_nodes(node_ids.iter().copied()).into()),
        ("edges".into(), get_edges(edge_ids.iter().copied()).into()),
        ("people".into(), find_nodes("Person", []).into()),
        (
            "one person".into(),
            find_nodes("Person", [("name", "P7".into())]).into(),
        ),
        (
            "relationships since 2010".into(),
            FindEdges {
                r#type: "KNOWS".into(),
                filters: vec![PropertyFilter::new(
                    "since",
                    property_filter::Test::GreaterOrEqual(2010.into()),
                )],
                ..FindEdges::default()
            }
            .into(),
        ),
        (
            "numbers below 10".into(),
            filtered("number", property_filter::Test::Less(10.into())).into(),
        ),
        (
            "names that begin with P1".into(),
            filtered("name", property_filter::Test::StartsWith("P1".into())).into(),
        ),
        (
            "shortest path".into(),
            ShortestPath {
                from: hub,
                to: far,
                max_depth: 32,
                ..ShortestPath::default()
            }
            .into(),
        ),
        (
            "walk".into(),
            Traverse {
                start: vec![hub],
                max_depth: 4,
                ..Traverse::default()
            }
            .into(),
        ),
    ];
    for id in node_ids {
        searches.push((format!("edges of {id}"), edges_of(*id, Direction::Both).into()));
    }
    for property in ["name", "number", "value"] {
        let all = Search::from(find_nodes("", []));
        let order = [OrderBy::descending(property)];
        searches.push((format!("ordered by {property}"), all.ordered_by(order)));
    }
    searches
}

fn history_text(history: GetHistoryResponse) -> Vec<String> {
    let version = |version: kotoba_proto::v1::Version| match version.row {
        Some(row) => format!("{}: {}", version.timestamp, row_text(row)),
        None => format!("{}: deleted", version.timestamp),
    };
    history.versions.into_iter().map(version).collect()
}

fn row_text(row: Row) -> String {
    match row.kind.unwrap() {
        row::Kind::Node(Node {
            id,
            cid,
            labels,
            properties,
        }) => format!(
            "node {id} {} {labels:?} {} depth {}",
            ContentId::from(cid),
            properties_text(&properties),
            row.depth
        ),
        row::Kind::Edge(Edge {
            id,
            cid,
            r#type,
            source,
            target,
            properties,
        }) => format!(
            "edge {id} {} {type} {source} -> {target} {} depth {}",
            ContentId::from(cid),
            properties_text(&properties),
            row.depth
        ),
    }
}

fn properties_text(properties: &Properties) -> String {
    let each = properties
        .iter()
        .map(|(key, value)| format!("{key}: {}", value_text(value)));
    format!("{{{}}}", each.collect::<Vec<_>>().join(", "))
}

/// The type with the value: 1 and 1.0 are told apart, and so are the bits of what is no number.
fn value_text(value: &Value) -> String {
    match value.kind.as_ref().unwrap() {
        Kind::Null(_) => "null".to_owned(),
        Kind::Boolean(value) => format!("{value}"),
        Kind::Integer(value) => format!("integer {value}"),
        Kind::Float(value) => format!("float {value:?} {:016x}", value.to_bits()),
        Kind::String(value) => format!("{value:?}"),
        Kind::Bytes(value) => format!("bytes {:02x?}", value.as_ref()),
        Kind::Link(value) => format!("link {}", ContentId::from(value.clone())),
        Kind::List(list) => {
            let each: Vec<String> = list.values.iter().map(value_text).collect();
            format!("[{}]", each.join(", "))
        }
        Kind::Map(map) => properties_text(&map.entries),
        Kind::Date(days) => format!("date {days}"),
        Kind::LocalTime(nanoseconds) => format!("local time {nanoseconds}"),
        Kind::Time(time) => format!("time {} {}", time.nanoseconds, time.offset_seconds),
        Kind::LocalDateTime(time) => format!("local date time {} {}", time.seconds, time.nanoseconds),
        Kind::DateTime(time) => format!(
            "date time {} {} {} {:?}",
            time.seconds, time.nanoseconds, time.offset_seconds, time.zone
        ),
        Kind::Duration(length) => format!(
            "duration {} {} {} {}",
            length.months, length.days, length.seconds, length.nanoseconds
        ),
        Kind::Point(point) => format!("point {} {:?} {:?} {:?}", point.srid, point.x, point.y, point.z),
    }
}
