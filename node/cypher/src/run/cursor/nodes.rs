//! Where a MATCH begins: at the nodes of a label, at all nodes, or at entities with given ids.

use std::collections::{BTreeSet, VecDeque};
use std::mem;
use std::sync::Arc;

use kotoba_graph::id::EntityId;
use kotoba_graph::key::{self, Key};
use kotoba_graph::read::{self, Read, SlotScan};
use kotoba_graph::record::Locator;

use super::Cursor;
use crate::changes::{Entity, damaged};
use crate::datum::{Datum, Edge};
use crate::error::Result;
use crate::function::entity_of;
use crate::plan::Column;
use crate::run::Row;
use crate::run::adjacency::limited;
use crate::run::context::{Context, lock};
use crate::run::join::{Boxed, join};

/// Keys from each partition. Pages grow by a fixed rule, so that a scan that is repeated finds them in the cache.
const FIRST_PAGE: usize = 32;
const LAST_PAGE: usize = 512;

pub struct Scan<'a> {
    context: &'a Context,
    column: Column,
    label: Option<String>,
    row: Row,
    /// None once the transaction's own nodes are found, too.
    scans: Option<Vec<Read>>,
    page_keys: usize,
    found: VecDeque<EntityId>,
}

impl<'a> Scan<'a> {
    pub fn new(context: &'a Context, column: Column, label: Option<&str>, row: Row) -> Self {
        let range = label.map_or_else(key::nodes_everywhere, key::label_everywhere);
        Scan {
            context,
            column,
            label: label.map(str::to_owned),
            row,
            scans: Some(vec![Read::ScanSlots(SlotScan::everywhere(range, FIRST_PAGE, true))]),
            page_keys: FIRST_PAGE,
            found: VecDeque::new(),
        }
    }

    async fn read(&mut self, scans: Vec<Read>) -> Result<()> {
        let (context, page_keys) = (self.context, self.page_keys);
        self.page_keys = (4 * page_keys).min(LAST_PAGE);
        let pages = join(scans.iter().map(|scan| context.page(limited(scan, page_keys)))).await?;
        let mut rest = Vec::new();
        for page in &pages {
            let (pairs, more) = page.parts()?;
            rest.extend_from_slice(more);
            context.work(pairs.len()).await;
            let changes = lock(&context.changes);
            for (key, _) in pairs {
                let node = node_of(key)?;
                self.found
                    .extend((!changes.hides(node, self.label.as_deref())).then_some(node));
            }
        }
        if rest.is_empty() {
            let changed = lock(&context.changes).changed_nodes();
            context.work(changed).await;
            self.found
                .extend(lock(&context.changes).added_nodes(self.label.as_deref()));
        } else {
            self.scans = Some(rest);
        }
        Ok(())
    }
}

/// Of its record's key, or of that of a label.
pub fn node_of(key: &[u8]) -> Result<EntityId> {
    match Key::decode(key)? {
        Key::Node(node) | Key::Label { node, .. } => Ok(node),
        _ => Err(read::Error::ForeignKey {
            found: key::printable(key),
        }
        .into()),
    }
}

impl Cursor for Scan<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Vec<Row>>> {
        Box::pin(async move {
            if self.found.is_empty()
                && let Some(scans) = self.scans.take()
            {
                self.read(scans).await?;
            }
            let nodes = self.found.drain(..size.min(self.found.len()));
            Ok(nodes
                .map(|node| self.row.with(self.column, Datum::Node(node)))
                .collect())
        })
    }

    fn is_done(&self) -> bool {
        self.scans.is_none() && self.found.is_empty()
    }
}

pub struct Seek<'a> {
    context: &'a Context,
    column: Column,
    ids: Vec<EntityId>,
    finds_edges: bool,
    row: Row,
}

impl<'a> Seek<'a> {
    pub fn new(context: &'a Context, column: Column, ids: &Datum, finds_edges: bool, row: Row) -> Self {
        let mut seen = BTreeSet::new();
        let named = ids.as_elements().iter().filter_map(entity_of);
        Seek {
            context,
            column,
            ids: named.filter(|id| seen.insert(*id)).collect(),
            finds_edges,
            row,
        }
    }
}

impl Cursor for Seek<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Vec<Row>>> {
        Box::pin(async move {
            let rest = self.ids.split_off(size.min(self.ids.len()));
            let (context, finds_edges) = (self.context, self.finds_edges);
            let found = join(
                mem::replace(&mut self.ids, rest)
                    .into_iter()
                    .map(|id| find(context, id, finds_edges)),
            )
            .await?;
            Ok(found
                .into_iter()
                .flatten()
                .map(|entity| self.row.with(self.column, entity))
                .collect())
        })
    }

    fn is_done(&self) -> bool {
        self.ids.is_empty()
    }
}

async fn find(context: &Context, id: EntityId, is_edge: bool) -> Result<Option<Datum>> {
    if !is_edge {
        return Ok(context.record(&Entity::Node(id)).await?.map(|_| Datum::Node(id)));
    }
    let changed = lock(&context.changes).edge(id);
    if let Some(edge) = changed {
        return Ok(edge.map(Datum::Edge));
    }
    let locator = context
        .get(key::locator(id))
        .await?
        .as_deref()
        .map(Locator::decode)
        .transpose()
        .map_err(damaged)?;
    Ok(locator.map(|locator| Datum::Edge(Arc::new(Edge { id, locator }))))
}
