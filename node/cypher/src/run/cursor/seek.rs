//! Finds nodes or edges by their ids.

use std::collections::BTreeSet;
use std::mem;
use std::sync::Arc;

use kotoba_graph::id::EntityId;
use kotoba_graph::key;
use kotoba_graph::record::Locator;

use super::Cursor;
use crate::changes::{Entity, damaged};
use crate::datum::{Datum, Edge};
use crate::error::Result;
use crate::function::entity_of;
use crate::plan::Column;
use crate::run::batch::Batch;
use crate::run::context::{Context, lock};
use crate::run::join::{Boxed, join};

pub struct Seek<'a> {
    context: &'a Context,
    column: Column,
    ids: Vec<EntityId>,
    finds_edges: bool,
}

impl<'a> Seek<'a> {
    pub fn new(context: &'a Context, column: Column, ids: &Datum, finds_edges: bool) -> Self {
        let mut seen = BTreeSet::new();
        let named = ids.as_elements().iter().filter_map(entity_of);
        Seek {
            context,
            column,
            ids: named.filter(|id| seen.insert(*id)).collect(),
            finds_edges,
        }
    }
}

impl Cursor for Seek<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(async move {
            let rest = self.ids.split_off(size.min(self.ids.len()));
            let (context, finds_edges) = (self.context, self.finds_edges);
            let found = join(
                mem::replace(&mut self.ids, rest)
                    .into_iter()
                    .map(|id| find(context, id, finds_edges)),
            )
            .await?;
            Ok(Batch::of_column(self.column, found.into_iter().flatten().collect()))
        })
    }

    fn is_done(&self) -> bool {
        self.ids.is_empty()
    }
}

async fn find(context: &Context, id: EntityId, is_edge: bool) -> Result<Option<Datum>> {
    if !is_edge {
        return Ok(context.lean_record(&Entity::Node(id)).await?.map(|_| Datum::Node(id)));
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
