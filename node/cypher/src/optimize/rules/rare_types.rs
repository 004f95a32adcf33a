//! Replaces a scan by the nodes that have the edges of the next hop, if the samples say that few nodes have such edges.

use crate::optimize::cost::{Edges, total_degree};
use crate::optimize::{Optimizer, for_each_list};
use crate::plan::{Analysis, Column, Expr, Hop, Incident, Operator, Source};
use crate::syntax::tree::Labels;

/// Asking the partitions takes about as long as opening the lists of so many nodes.
const MIN_SCANNED_NODES: u64 = 2_000;
/// The scan must have so many nodes for each edge.
const NODES_PER_EDGE: f64 = 4.0;
/// The lists depend on all edges, so a statement that writes would conflict with every writer of an edge. After a scan of so
/// many nodes it does that anyway, because its read set is then kept by slots.
const MIN_NODES_OF_A_WRITER: u64 = 32_768;

pub(super) fn rewrite(optimizer: &mut Optimizer, statement: &mut Vec<Operator>) {
    let writes = statement.has_operator(|operator| matches!(operator, Operator::Update { .. }));
    let least_nodes = if writes {
        MIN_NODES_OF_A_WRITER
    } else {
        MIN_SCANNED_NODES
    };
    for_each_list(statement, |operators| {
        // A later scan runs for each row, and a statement remembers the small labels that it has scanned.
        let Some((Operator::Expand(Source::Scan(column, label)), rest)) = operators.split_first() else {
            return;
        };
        let Some(hop) = next_hop(optimizer, *column, rest) else {
            return;
        };
        optimizer.uses_statistics = true;
        let statistics = optimizer.planning.statistics;
        let counts = &statistics.labels;
        let nodes = label.as_ref().map_or_else(|| counts.total(), |label| counts.of(label));
        let edges = Edges {
            direction: hop.direction,
            types: &hop.types,
        };
        if nodes < least_nodes || total_degree(statistics, None, edges) * NODES_PER_EDGE > nodes as f64 {
            return;
        }
        let has_label = |label: &String| Expr::HasLabels(Box::new(Expr::Column(*column)), Labels::Name(label.clone()));
        let filter = label.as_ref().map(has_label).map(Operator::Filter);
        let incident = Incident {
            column: *column,
            label: label.clone(),
            direction: hop.direction,
            types: hop.types.clone(),
        };
        let source = Operator::Expand(Source::Incident(incident));
        operators.splice(..1, [source].into_iter().chain(filter));
    });
}

/// Returns the hop behind the filters of a scan, if it drops every node that has no edge of its types.
fn next_hop<'o>(optimizer: &Optimizer, node: Column, operators: &'o [Operator]) -> Option<&'o Hop> {
    let is_plain_filter = |operator: &&Operator| matches!(operator, Operator::Filter(condition) if !optimizer.condition_can_fail(condition));
    let Operator::Expand(Source::Hop(hop) | Source::Degree(hop)) =
        operators.iter().find(|operator| !is_plain_filter(operator))?
    else {
        return None;
    };
    let needs_edge = hop.length.is_none_or(|length| length.min > 0);
    (hop.from == node && needs_edge && !hop.types.is_empty()).then_some(hop)
}
