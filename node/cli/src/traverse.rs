//! `kotoba traverse`: which nodes are reachable, and how far away.

use std::io::Write;

use clap::Args;
use kotoba_proto::v1::{Direction, Row, Traverse};

use crate::edge::DirectionArg;
use crate::filter::{FILTER_HELP, FilterArg, filters};
use crate::sample::Among;
use crate::search::{Show, Unordered, search};
use kotoba_terminal::entity::row_record;
use kotoba_terminal::output::{Output, Record};
use kotoba_terminal::{CliError, ClientArgs, id};

/// Deepest traversal and longest path that members accept.
pub(super) const MAX_DEPTH: i64 = 32;

/// Traverse the graph breadth first from the given nodes, and print each node once, at its smallest depth
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba traverse 1125899906848398 --type KNOWS --max-depth 3
  kotoba traverse 1125899906848398 1125899906851935 --direction in --min-depth 2 --max-depth 2
  kotoba traverse 1125899906848398 --max-depth 4 --label Person --where 'age>=30' --edge-where 'weight>0.5' --prune
  kotoba traverse 1125899906848398 --max-depth 3 --order-by name --limit 20
  kotoba traverse 1125899906848398 --max-depth 6 --count")]
pub struct TraverseArgs {
    /// Ids of the nodes to start from
    #[arg(required = true, value_name = "ID", value_parser = id::parse)]
    start: Vec<u64>,
    /// Direction in which to follow edges
    #[arg(short, long, value_enum, default_value_t = DirectionArg::Both)]
    direction: DirectionArg,
    /// Only follow edges of this type; repeatable
    #[arg(short, long = "type", value_name = "TYPE")]
    types: Vec<String>,
    /// Minimum depth to print; 0 includes the start nodes
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(0..=MAX_DEPTH))]
    min_depth: u32,
    /// Maximum depth to traverse, 1 to 32
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=MAX_DEPTH))]
    max_depth: u32,
    /// Only print nodes with this label; if it is repeated, a node must have all the labels
    #[arg(short, long = "label", value_name = "LABEL")]
    labels: Vec<String>,
    #[arg(short = 'w', long = "where", value_name = "CONDITION", help = FILTER_HELP)]
    conditions: Vec<FilterArg>,
    /// Only follow edges that meet this condition, written as for --where; repeatable
    #[arg(long, value_name = "CONDITION")]
    edge_where: Vec<FilterArg>,
    /// Do not traverse through nodes that --label or --where exclude
    #[arg(long)]
    prune: bool,
    /// Maximum number of edges to examine per node, direction and type; 0 means no limit
    #[arg(long, value_name = "EDGES", default_value_t = 0)]
    fan_out: u32,
    #[command(flatten)]
    show: Show,
}

pub(super) async fn run(
    mut args: TraverseArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let cluster = client.connect()?;
    let show = args.show.clone();
    Among::Nodes(args.labels.first())
        .type_bounds(&cluster, &mut args.conditions)
        .await?;
    Among::Edges(args.types.first())
        .type_bounds(&cluster, &mut args.edge_where)
        .await?;
    search(&cluster, args.query()?, show, output, depth_record).await
}

impl TraverseArgs {
    fn query(self) -> Result<Traverse, CliError> {
        if self.min_depth > self.max_depth {
            let message = format!(
                "--min-depth {} is greater than --max-depth {}",
                self.min_depth, self.max_depth
            );
            return Err(CliError::Usage(message));
        }
        Ok(Traverse {
            start: self.start,
            direction: Direction::from(self.direction).into(),
            types: self.types,
            min_depth: self.min_depth,
            max_depth: self.max_depth,
            limit: self.show.limit(Unordered::IsWhole),
            edge_filters: filters(self.edge_where),
            labels: self.labels,
            node_filters: filters(self.conditions),
            prune: self.prune,
            fan_out: self.fan_out,
        })
    }
}

fn depth_record(row: Row) -> Result<Record, CliError> {
    let depth = Record::new().field("depth", row.depth);
    Ok(depth.and(row_record(row)?))
}

#[cfg(test)]
mod tests {
    use kotoba_proto::v1::{Node, row};

    use super::*;
    use kotoba_terminal::output::{Format, printed};

    #[test]
    fn each_row_says_its_depth() {
        let row = Row {
            kind: Some(row::Kind::Node(Node::default())),
            depth: 3,
        };
        let text = printed(Format::Table, |output| output.record(depth_record(row).unwrap()));
        assert!(
            text.starts_with("DEPTH  ID") && text.contains("\n3      1125899906842624"),
            "{text}"
        );
    }

    #[test]
    fn depths_the_wrong_way_round_are_a_usage_error() {
        let args = TraverseArgs {
            start: vec![1],
            direction: DirectionArg::Out,
            types: vec![],
            min_depth: 3,
            max_depth: 2,
            labels: vec![],
            conditions: vec![],
            edge_where: vec![],
            prune: false,
            fan_out: 0,
            show: Show::rows(0),
        };
        assert!(matches!(args.query(), Err(CliError::Usage(_))));
    }
}
