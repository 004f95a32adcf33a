//! Deletions that are more than one transaction: all nodes that a search finds, and a node with very many edges.
//!
//! Edges go before their nodes, sorted as a load sorts them: a transaction then touches two partitions and neighbouring keys, and
//! conflicts with no other one.

use std::collections::VecDeque;
use std::io::Write;

use futures::stream::{FuturesUnordered, StreamExt};
use kotoba_graph::operation::MAX_DETACHED_EDGES;
use kotoba_proto::cluster::{OperationOutcome, slot_of_entity};
use kotoba_proto::v1::{DeleteEdge, DeleteNode, EdgesOf, FindNodes, GetEdges, GetNodes, Operation, Query, row};
use kotoba_proto::{ClusterError, KotobaCluster};
use kotoba_state::placement::partition_of_slot;
use tokio::time::Instant;

use crate::hint;
use kotoba_terminal::CliError;
use kotoba_terminal::PAGE_ROWS;
use kotoba_terminal::output::{Format, Output, Record};
use kotoba_terminal::pace::{ASK_AGAIN_AFTER, PATIENCE, Pace};
use kotoba_terminal::progress::Bar;

/// Nodes or edges in one transaction.
const PORTION: usize = 500;
/// Most transactions under way, and the nodes whose edges are read at once.
const CONCURRENCY: usize = 16;
/// Edges that are sorted together, 24 bytes each.
const SORTED_EDGES: usize = 1 << 21;

/// Deletes a node; where its edges are too many for one transaction, they go before it, in portions.
pub(super) async fn node(
    cluster: &KotobaCluster,
    node: DeleteNode,
    format: Format,
) -> Result<OperationOutcome, CliError> {
    let refusal = match cluster.execute_operation(node.clone()).await {
        // A node that takes its edges along is refused only for their number or their bytes.
        Err(refusal @ (ClusterError::Refused(_) | ClusterError::Invalid(_))) if node.detach => refusal,
        deleted => return Ok(deleted?),
    };
    let is_expected = |found: &kotoba_proto::v1::Row| matches!(&found.kind, Some(row::Kind::Node(found)) if node.expected_cid.is_empty() || found.cid == node.expected_cid);
    let found = cluster.fetch_rows(GetNodes { ids: vec![node.id] }).await?;
    if !found.iter().any(is_expected) {
        return Err(refusal.into());
    }
    let mut deletion = Deletion::start(cluster, format);
    deletion.bar.say(&format!(
        "this is not one transaction: the node has more edges than a transaction can delete (at most \
         {MAX_DETACHED_EDGES}), so its edges are deleted in batches first"
    ));
    let detached = deletion.detach(&[node.id]).await;
    deletion.report(detached)?;
    Ok(cluster.execute_operation(node).await?)
}

/// Deletes all nodes that a search finds, and says how many there were.
pub(super) async fn found(
    cluster: &KotobaCluster,
    search: FindNodes,
    detach: bool,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let mut deletion = Deletion::start(cluster, output.format);
    // All of them, before the first is deleted: what is created meanwhile stays.
    let nodes = deletion.find(search.clone()).await?;
    if nodes.is_empty() {
        hint::on_nothing(cluster, &search.into()).await?;
    }
    let deleted = async {
        if detach {
            deletion.detach(&nodes).await?;
        }
        deletion
            .delete(Target::Nodes { detach }, nodes.chunks(PORTION).map(Vec::from).collect())
            .await
    };
    let deleted = deleted.await;
    let count = deletion.report(deleted)?;
    Ok(output.record(Record::new().field("deleted", count))?)
}

struct Deletion<'a> {
    cluster: &'a KotobaCluster,
    bar: Bar,
    /// Deleted so far.
    nodes: u64,
    edges: u64,
}

#[derive(Clone, Copy)]
enum Target {
    Nodes { detach: bool },
    Edges,
}

/// An edge, in the order of the records.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SortedEdge {
    source: u64,
    id: u64,
    /// Of its source and of its target.
    partitions: [u32; 2],
}

impl<'a> Deletion<'a> {
    fn start(cluster: &'a KotobaCluster, format: Format) -> Self {
        Deletion {
            cluster,
            bar: Bar::start(format, 1),
            nodes: 0,
            edges: 0,
        }
    }

    /// The number of nodes that were deleted; before a failure it says how far the deletion came.
    fn report(self, result: Result<(), ClusterError>) -> Result<u64, ClusterError> {
        let Deletion { nodes, edges, .. } = self;
        if result.is_err() {
            self.bar.say(&format!(
                "{nodes} nodes and {edges} edges were deleted before that; run the same command again to continue"
            ));
        }
        result.map(|()| nodes)
    }

    async fn find(&self, search: FindNodes) -> Result<Vec<u64>, ClusterError> {
        let mut rows = self.cluster.execute_query_in_pages(FindNodes {
            limit: PAGE_ROWS,
            ..search
        });
        let mut nodes = Vec::new();
        while let Some(row) = rows.next().await? {
            nodes.extend(id_of(row.kind));
            self.bar.advance(0, || format!("{} nodes found", nodes.len()));
        }
        Ok(nodes)
    }

    /// Deletes all edges of these nodes.
    async fn detach(&mut self, nodes: &[u64]) -> Result<(), ClusterError> {
        let partitions = self.cluster.get_cluster_config().await?.partition_count;
        let mut pending: VecDeque<u64> = nodes.iter().copied().collect();
        while !pending.is_empty() {
            let mut edges = self.read_edges(&mut pending, partitions).await?;
            edges.sort_unstable();
            edges.dedup();
            for neighbours in edges.chunks_mut(PORTION * partitions as usize) {
                neighbours.sort_by_key(|edge| edge.partitions);
            }
            let pairs = edges.chunk_by(|one, other| one.partitions == other.partitions);
            let portions = pairs.flat_map(|pair| pair.chunks(PORTION));
            let ids = portions.map(|portion| portion.iter().map(|edge| edge.id).collect());
            self.delete(Target::Edges, ids.collect()).await?;
        }
        Ok(())
    }

    /// Takes nodes until enough edges are read. A node that may have more comes back.
    async fn read_edges(&self, pending: &mut VecDeque<u64>, partitions: u32) -> Result<Vec<SortedEdge>, ClusterError> {
        let (mut edges, mut under_way) = (Vec::new(), FuturesUnordered::new());
        loop {
            while under_way.len() < CONCURRENCY
                && edges.len() < SORTED_EDGES
                && let Some(node) = pending.pop_front()
            {
                under_way.push(async move { (node, edges_of(self.cluster, node, partitions).await) });
            }
            let Some((node, read)) = under_way.next().await else {
                return Ok(edges);
            };
            let read = read?;
            pending.extend((read.len() >= SORTED_EDGES).then_some(node));
            edges.extend(read);
            self.bar
                .advance(0, || format!("reading the edges of {} more nodes", pending.len()));
        }
    }

    /// One transaction for each portion.
    async fn delete(&mut self, target: Target, portions: Vec<Vec<u64>>) -> Result<(), ClusterError> {
        let pace = Pace::new(CONCURRENCY, PATIENCE);
        self.bar.set_total(portions.len() as u64);
        let (mut portions, mut under_way) = (portions.into_iter(), FuturesUnordered::new());
        for done in 1.. {
            let free = pace.window().saturating_sub(under_way.len());
            under_way.extend(
                portions
                    .by_ref()
                    .take(free)
                    .map(|ids| target.delete(self.cluster, &pace, ids)),
            );
            match (under_way.next().await, target) {
                (None, _) => break,
                (Some(deleted), Target::Nodes { .. }) => self.nodes += deleted?,
                (Some(deleted), Target::Edges) => self.edges += deleted?,
            }
            self.bar
                .advance(done, || format!("{} nodes, {} edges deleted", self.nodes, self.edges));
        }
        Ok(())
    }
}

async fn edges_of(cluster: &KotobaCluster, node: u64, partitions: u32) -> Result<Vec<SortedEdge>, ClusterError> {
    let mut rows = cluster.execute_query_in_pages(EdgesOf {
        node,
        limit: PAGE_ROWS,
        ..EdgesOf::default()
    });
    let mut edges = Vec::new();
    while edges.len() < SORTED_EDGES
        && let Some(row::Kind::Edge(edge)) = rows.next().await?.and_then(|row| row.kind)
    {
        edges.push(SortedEdge {
            partitions: [edge.source, edge.target].map(|end| partition_of_slot(slot_of_entity(end), partitions).0),
            source: edge.source,
            id: edge.id,
        });
    }
    Ok(edges)
}

impl Target {
    /// Deletes those that are still there. Counts all: each is gone, whether by an earlier attempt or by another client.
    async fn delete(self, cluster: &KotobaCluster, pace: &Pace, mut ids: Vec<u64>) -> Result<u64, ClusterError> {
        let count = ids.len() as u64;
        let mut most = ids.len();
        while !ids.is_empty() {
            let (began, taken) = (Instant::now(), most.min(ids.len()));
            let operations = ids[..taken].iter().map(|id| self.operation(*id)).collect();
            match cluster.execute_operations(operations).await {
                Ok(_) => {
                    pace.answered(taken, began.elapsed(), 0);
                    ids.drain(..taken);
                }
                Err(error @ ClusterError::NotFound(_)) => {
                    let there = cluster.fetch_rows(self.get(ids.clone())).await?;
                    if there.len() == ids.len() {
                        return Err(error);
                    }
                    ids = there.into_iter().filter_map(|row| id_of(row.kind)).collect();
                }
                // Large records may be more than a transaction reads.
                Err(ClusterError::Refused(_) | ClusterError::Invalid(_)) if taken > 1 => most = taken / 2,
                Err(error) if pace.asks_again(&error) => tokio::time::sleep(ASK_AGAIN_AFTER).await,
                Err(error) => return Err(error),
            }
        }
        Ok(count)
    }

    fn operation(self, id: u64) -> Operation {
        let expected_cid = Default::default();
        match self {
            Target::Nodes { detach } => DeleteNode {
                id,
                detach,
                expected_cid,
            }
            .into(),
            Target::Edges => DeleteEdge { id, expected_cid }.into(),
        }
    }

    fn get(self, ids: Vec<u64>) -> Query {
        match self {
            Target::Nodes { .. } => GetNodes { ids }.into(),
            Target::Edges => GetEdges { ids }.into(),
        }
    }
}

fn id_of(found: Option<row::Kind>) -> Option<u64> {
    match found? {
        row::Kind::Node(node) => Some(node.id),
        row::Kind::Edge(edge) => Some(edge.id),
    }
}
