//! Looks in the graph for batches whose answers were lost and whose receipts have expired since.
//!
//! Nodes are found by one scan of their label, relationships at their start nodes. `verdict` says what that proves.

mod verdict;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::Range;

use futures::stream::{self, StreamExt, TryStreamExt};
use kotoba_graph::block::{edge_block, node_block};
use kotoba_graph::id::EntityId;
use kotoba_graph::value::Value;
use kotoba_proto::v1::{Direction, EdgesOf, FindNodes, Operation, Query, operation, row};
use kotoba_proto::value::Properties;
use kotoba_proto::{ClusterError, KotobaCluster};
use kotoba_wire::properties_from;
pub(super) use verdict::Verdict;
use verdict::{Candidate, Fingerprint, Sought};

use super::batch::Batch;
use super::reader::node_id;
use kotoba_terminal::PAGE_ROWS;

/// Small reads that are under way at once.
const CONCURRENT_READS: usize = 32;

/// A batch that may have been created.
pub(super) struct InDoubt {
    pub number: u64,
    pub batch: Batch,
    /// A timestamp from before it was first sent.
    pub sent_after: u64,
}

/// The sequences of all entities that the load is known to have created: of each range its start and its end.
#[derive(Debug, Default)]
pub(super) struct CreatedSequences(BTreeMap<u64, u64>);

impl CreatedSequences {
    pub(super) fn add(&mut self, sequences: &Range<u64>) {
        self.0.insert(sequences.start, sequences.end);
    }

    fn contains(&self, sequence: u64) -> bool {
        self.0
            .range(..=sequence)
            .next_back()
            .is_some_and(|(_, end)| sequence < *end)
    }
}

/// Where the entity of a row is, if it was created.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Scope {
    /// Empty: all nodes.
    Label(String),
    EdgesFrom(u64),
}

/// One verdict for each batch.
pub(super) async fn look_for(
    cluster: &KotobaCluster,
    batches: &[InDoubt],
    created: &CreatedSequences,
) -> Result<Vec<Verdict>, ClusterError> {
    let (mut scopes, mut sought) = (BTreeSet::new(), Vec::new());
    for InDoubt { batch, sent_after, .. } in batches {
        let described = batch.operations().into_iter().map(describe);
        let (of_rows, rows): (Vec<_>, _) = described.collect::<Result<_, _>>()?;
        scopes.extend(of_rows);
        sought.push(Sought {
            rows,
            sent_after: *sent_after,
        });
    }
    let wanted = sought.iter().flat_map(|batch| batch.rows.iter().copied()).collect();
    let searches = stream::iter(scopes).map(|scope| search(cluster, scope, &wanted, created));
    let candidates = searches.buffer_unordered(CONCURRENT_READS).try_concat().await?;
    Ok(verdict::decide(&sought, candidates))
}

async fn search(
    cluster: &KotobaCluster,
    scope: Scope,
    wanted: &HashSet<Fingerprint>,
    created: &CreatedSequences,
) -> Result<Vec<Candidate>, ClusterError> {
    let mut rows = cluster.execute_query_in_pages(scope.query());
    let is_unknown = |id| entity(id).is_ok_and(|id| !created.contains(id.sequence()));
    let mut equal = Vec::new();
    while let Some(row) = rows.next().await? {
        let (id, fingerprint) = match row.kind {
            Some(row::Kind::Node(node)) if is_unknown(node.id) => (node.id, of_node(node.labels, node.properties)?),
            Some(row::Kind::Edge(edge)) if is_unknown(edge.id) => (
                edge.id,
                of_edge(&edge.r#type, [edge.source, edge.target], edge.properties)?,
            ),
            Some(_) | None => continue,
        };
        equal.extend(wanted.contains(&fingerprint).then_some((id, fingerprint)));
    }
    let candidates = stream::iter(equal).map(|(id, fingerprint)| scope.candidate(cluster, id, fingerprint));
    candidates.buffer_unordered(CONCURRENT_READS).try_collect().await
}

impl Scope {
    fn query(&self) -> Query {
        match self {
            Scope::Label(label) => Query::from(FindNodes {
                label: label.clone(),
                limit: PAGE_ROWS,
                ..FindNodes::default()
            }),
            Scope::EdgesFrom(node) => Query::from(EdgesOf {
                node: *node,
                direction: Direction::Out.into(),
                limit: PAGE_ROWS,
                ..EdgesOf::default()
            }),
        }
    }

    /// Asks when an entity was committed.
    async fn candidate(
        &self,
        cluster: &KotobaCluster,
        id: u64,
        fingerprint: Fingerprint,
    ) -> Result<Candidate, ClusterError> {
        let history = match self {
            Scope::Label(_) => cluster.get_node_history(id, 1).await?,
            Scope::EdgesFrom(_) => cluster.get_edge_history(id, 1).await?,
        };
        Ok(Candidate {
            id: entity(id)?,
            fingerprint,
            committed: history.versions.first().map_or(0, |version| version.timestamp),
        })
    }
}

fn describe(operation: Operation) -> Result<(Scope, Fingerprint), ClusterError> {
    match operation.kind {
        Some(operation::Kind::CreateNode(node)) => {
            let label = node.labels.first().cloned().unwrap_or_default();
            Ok((Scope::Label(label), of_node(node.labels, node.properties)?))
        }
        Some(operation::Kind::CreateEdge(edge)) => {
            let ends = [node_id(&edge.source), node_id(&edge.target)];
            Ok((Scope::EdgesFrom(ends[0]), of_edge(&edge.r#type, ends, edge.properties)?))
        }
        Some(_) | None => unreachable!("a load only creates"),
    }
}

/// Hashes the canonical form, so that a value equals what the members made of it.
fn of_node(labels: Vec<String>, properties: Properties) -> Result<Fingerprint, ClusterError> {
    let block = node_block(entity(0)?, &labels.into_iter().collect(), &stored(properties)?);
    Ok(blake3::hash(&block).into())
}

fn of_edge(edge_type: &str, [source, target]: [u64; 2], properties: Properties) -> Result<Fingerprint, ClusterError> {
    let block = edge_block(
        entity(0)?,
        edge_type,
        entity(source)?,
        entity(target)?,
        &stored(properties)?,
    );
    Ok(blake3::hash(&block).into())
}

fn stored(properties: Properties) -> Result<kotoba_graph::value::Properties, ClusterError> {
    let mut stored = properties_from(properties).map_err(|error| ClusterError::Protocol(error.to_string()))?;
    stored.retain(|_, value| *value != Value::Null);
    Ok(stored)
}

fn entity(id: u64) -> Result<EntityId, ClusterError> {
    EntityId::try_from(id).map_err(|error| ClusterError::Protocol(error.to_string()))
}
