//! `kotoba path`: one shortest way from a node to another.

use std::io::Write;

use clap::Args;
use kotoba_proto::ContentId;
use kotoba_proto::v1::{Direction, Row, ShortestPath, row};
use serde_json::Value;

use crate::edge::DirectionArg;
use crate::traverse::MAX_DEPTH;
use kotoba_terminal::entity::{abbreviated, properties_record, unknown_row};
use kotoba_terminal::output::{Output, Record};
use kotoba_terminal::{CliError, ClientArgs, id};

/// Find one shortest path between two nodes; the same graph always gives the same path
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba path 1125899906848398 1125899906851935
  kotoba path 1125899906848398 1125899906851935 --direction out --type KNOWS --max-depth 12
  kotoba path 1125899906848398 1125899906851935 -o json | jq 'select(.kind == \"edge\")'")]
pub struct PathArgs {
    /// Id of the start node
    #[arg(value_parser = id::parse)]
    from: u64,
    /// Id of the end node
    #[arg(value_parser = id::parse)]
    to: u64,
    /// Direction in which to follow edges, seen from the start node
    #[arg(short, long, value_enum, default_value_t = DirectionArg::Both)]
    direction: DirectionArg,
    /// Only edges of this type; repeatable
    #[arg(short, long = "type", value_name = "TYPE")]
    types: Vec<String>,
    /// Maximum number of edges in the path, 1 to 32
    #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=MAX_DEPTH))]
    max_depth: u32,
}

pub(super) async fn run(args: PathArgs, client: &ClientArgs, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let cluster = client.connect()?;
    let what = format!(
        "a path of at most {} edges from {} to {}",
        args.max_depth,
        id::short(args.from),
        id::short(args.to)
    );
    let query = args.query();
    let rows = cluster.fetch_rows(query.clone()).await?;
    if rows.is_empty() {
        super::hint::on_nothing(&cluster, &query.into()).await?;
        return Err(CliError::NotFound { what });
    }
    let records: Vec<Record> = rows.into_iter().map(step_record).collect::<Result<_, _>>()?;
    Ok(output.records(records)?)
}

impl PathArgs {
    fn query(self) -> ShortestPath {
        ShortestPath {
            from: self.from,
            to: self.to,
            direction: Direction::from(self.direction).into(),
            types: self.types,
            max_depth: self.max_depth,
        }
    }
}

/// Nodes and edges under the same columns, since they come in turn.
fn step_record(row: Row) -> Result<Record, CliError> {
    let step = Record::new().field("depth", row.depth);
    Ok(match row.kind {
        Some(row::Kind::Node(node)) => step
            .field("kind", "node")
            .field("id", id::short(node.id))
            .field("labels", node.labels)
            .field("type", Value::Null)
            .field("source", Value::Null)
            .field("target", Value::Null)
            .and(version(node.cid, &node.properties)),
        Some(row::Kind::Edge(edge)) => step
            .field("kind", "edge")
            .field("id", id::short(edge.id))
            .field("labels", Value::Null)
            .field("type", edge.r#type)
            .field("source", id::short(edge.source))
            .field("target", id::short(edge.target))
            .and(version(edge.cid, &edge.properties)),
        None => return Err(unknown_row()),
    })
}

fn version(cid: impl Into<ContentId>, properties: &kotoba_proto::value::Properties) -> Record {
    let cid = cid.into().to_string();
    let short = abbreviated(&cid);
    Record::new()
        .field_as("cid", cid, short)
        .and(properties_record(properties))
}

#[cfg(test)]
mod tests {
    use kotoba_proto::v1::{Edge, Node};

    use super::*;
    use kotoba_terminal::output::{Format, printed};

    #[test]
    fn nodes_and_edges_of_a_path_share_their_columns() {
        let (ada, bob, knows) = ((1678 << 51) + 1, (1119 << 51) + 2, (1678 << 51) + 3);
        let node = |id, depth| Row {
            kind: Some(row::Kind::Node(Node {
                id,
                labels: vec!["A".into()],
                ..Node::default()
            })),
            depth,
        };
        let edge = Row {
            kind: Some(row::Kind::Edge(Edge {
                id: knows,
                r#type: "K".into(),
                source: ada,
                target: bob,
                ..Edge::default()
            })),
            depth: 1,
        };
        let records = [node(ada, 0), edge, node(bob, 1)].map(|row| step_record(row).unwrap());
        let text = printed(Format::Table, |output| output.records(records.clone()));
        let expected = "DEPTH  KIND  ID                LABELS  TYPE  SOURCE            TARGET            CID  PROPERTIES\n\
                        0      node  1125899906848398  A                                                 b    {}\n\
                        1      edge  1125899906856590          K     1125899906848398  1125899906851935  b    {}\n\
                        1      node  1125899906851935  A                                                 b    {}\n";
        assert_eq!(text, expected);
        let json = printed(Format::Json, |output| output.records(records));
        assert!(json.lines().nth(1).unwrap().contains("\"labels\":null"), "{json}");
    }
}
