//! The edges of one node, page by page, as its transaction sees them. Only their keys are read.

use std::mem;
use std::sync::Arc;

use kotoba_graph::id::EntityId;
use kotoba_graph::key;
use kotoba_graph::read::{self, Read};

use super::context::{Context, lock};
use super::join::join;
use crate::datum::Edge;
use crate::error::Result;
use crate::syntax::tree::Direction;

/// Most nodes have fewer edges of a kind, and need one round.
const LEAST_PAGE: usize = 64;

pub struct Adjacency {
    /// Each with whether it passes over loops, which another one finds too.
    scans: Vec<(Read, bool)>,
    created: Vec<Arc<Edge>>,
}

impl Adjacency {
    /// Edges of these types, or of any; to one node, or to any.
    pub fn new(
        context: &Context,
        node: EntityId,
        direction: Direction,
        types: &[String],
        to: Option<EntityId>,
    ) -> Self {
        let changes = lock(&context.changes);
        let fits = |edge: &&Arc<Edge>| {
            let leads_away = match direction {
                Direction::Out => edge.locator.source == node,
                Direction::In => edge.locator.target == node,
                Direction::Both => true,
            };
            leads_away && (types.is_empty() || types.contains(&edge.locator.edge_type))
        };
        let created = changes.created_edges(node).iter().filter(fits).cloned().collect();
        let mut scans = Vec::new();
        if !changes.has_created(node) && !to.is_some_and(|to| changes.has_created(to)) {
            for is_out in [true, false] {
                if direction != if is_out { Direction::In } else { Direction::Out } {
                    let named = types.iter().map(|name| Some(name.as_str()));
                    let ranges = named
                        .chain(types.is_empty().then_some(None))
                        .map(|name| scan(node, is_out, name, to));
                    scans.extend(ranges.map(|scan| (scan, !is_out && direction == Direction::Both)));
                }
            }
        }
        Adjacency { scans, created }
    }

    pub fn is_done(&self) -> bool {
        self.scans.is_empty() && self.created.is_empty()
    }

    /// About so many edges of each type and direction, or none although there are more. Without a type they may lead to any node.
    pub async fn page(&mut self, context: &Context, size: usize) -> Result<Vec<Arc<Edge>>> {
        let scans = mem::take(&mut self.scans);
        let pages = join(
            scans
                .iter()
                .map(|(scan, _)| context.page(limited(scan, size.max(LEAST_PAGE)))),
        )
        .await?;
        let mut edges = Vec::new();
        for (page, (_, skips_loops)) in pages.iter().zip(scans) {
            let (pairs, more) = page.parts()?;
            self.scans.extend(more.iter().map(|scan| (scan.clone(), skips_loops)));
            for (key, _) in pairs {
                let (id, locator) = read::edge_of_half(key)?;
                if !skips_loops || locator.source != locator.target {
                    edges.push(Arc::new(Edge { id, locator }));
                }
            }
        }
        if self.scans.is_empty() {
            edges.append(&mut self.created);
        }
        context.work(1 + 2 * edges.len()).await;
        let changes = lock(&context.changes);
        edges.retain(|edge| !matches!(changes.edge(edge.id), Some(None)));
        Ok(edges)
    }
}

/// Halves are ordered by type and far end, so the edges between two nodes are one short range.
fn scan(node: EntityId, is_out: bool, edge_type: Option<&str>, to: Option<EntityId>) -> Read {
    let halves = if is_out { key::out_halves } else { key::in_halves };
    let halves = halves(node, edge_type);
    let key::Range { from, to } = match edge_type.and(to) {
        Some(to) => halves.leading_to(to),
        None => halves,
    };
    Read::Scan {
        from,
        to,
        limit: None,
        keys_only: true,
    }
}

pub fn limited(scan: &Read, pairs: usize) -> Read {
    let mut scan = scan.clone();
    match &mut scan {
        Read::Scan { limit, .. } | Read::ScanSlots(read::SlotScan { limit, .. }) => *limit = Some(pairs),
        Read::ScanBack { limit, .. } => *limit = pairs,
        Read::Get { .. } | Read::Ends { .. } | Read::Count(_) => {}
    }
    scan
}
