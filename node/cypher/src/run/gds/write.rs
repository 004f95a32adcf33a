//! Commits what a job wants written, in batches like those of `IN TRANSACTIONS`. Nodes that were deleted are skipped.

use std::collections::BTreeSet;
use std::time::Duration;

use kotoba_graph::id::EntityId;
use kotoba_graph::value::{Properties, Value};
use kotoba_projections::Page;

use super::node_with_id;
use crate::changes::Entity;
use crate::datum::Datum;
use crate::error::Result;
use crate::run::{Context, Invocation, OnFailure, commit_batch, create_edge, end_input, lock, prefetch, update};

/// A batch ends when its changes take so much memory, or an eighth of the statement's.
const BATCH_BYTES: usize = 8 << 20;

pub struct Writer<'a> {
    context: &'a Context,
    /// The age of the statement at its first write, and after its last one.
    times: Option<[Duration; 2]>,
    written: Written,
}

#[derive(Clone, Copy, Default)]
struct Written {
    /// The number of the items of pages that were written or skipped.
    items: usize,
    entities: usize,
    properties: usize,
}

impl<'a> Writer<'a> {
    pub fn new(call: &Invocation<'a>) -> Result<Self> {
        if !lock(&call.context.changes).is_empty() {
            return Err(call.failure("its transaction has written already: call it in a transaction of its own"));
        }
        Ok(Writer {
            context: call.context,
            times: None,
            written: Written::default(),
        })
    }

    pub async fn commit(&mut self, page: &Page) -> Result<()> {
        let context = self.context;
        let began = match self.times {
            Some([began, _]) => began,
            None => {
                // The batches read at new snapshots, because the job may have taken long.
                end_input(context).await?;
                context.elapsed().await
            }
        };
        // The summary of the statement does not count these writes, as in Neo4j.
        let counters = *lock(&context.counters);
        let mut done = 0;
        while done < item_count(page) {
            let outcome = commit_batch(context, OnFailure::default(), || {
                Box::pin(write_batch(context, page, done))
            })
            .await?;
            let batch = outcome.expect("a failure of the batch fails the statement");
            done += batch.items;
            self.written.entities += batch.entities;
            self.written.properties += batch.properties;
        }
        *lock(&context.counters) = counters;
        self.times = Some([began, context.elapsed().await]);
        Ok(())
    }

    /// Returns the value of an output that describes the writes.
    pub fn output(&self, name: &str) -> Option<Datum> {
        let [began, ended] = self.times.unwrap_or_default();
        Some(Datum::of_count(match name {
            "writeMillis" => ended.saturating_sub(began).as_millis() as usize,
            "nodePropertiesWritten" | "propertiesWritten" => self.written.properties,
            "relationshipsWritten" | "nodeLabelsWritten" => self.written.entities,
            _ => return None,
        }))
    }
}

fn item_count(page: &Page) -> usize {
    match page {
        Page::NodeProperties { nodes, .. } => nodes.len(),
        Page::Label { nodes, .. } => nodes.len(),
        Page::Relationships { relationships, .. } => relationships.len(),
        Page::Rows { .. } | Page::WantsRows => 0,
    }
}

/// Returns the nodes that one item of a page needs.
fn nodes_of(page: &Page, item: usize) -> impl Iterator<Item = Option<EntityId>> {
    let ids = match page {
        Page::NodeProperties { nodes, .. } => std::slice::from_ref(&nodes[item].0),
        Page::Label { nodes, .. } => std::slice::from_ref(&nodes[item]),
        Page::Relationships { relationships, .. } => &relationships[item].0,
        Page::Rows { .. } | Page::WantsRows => &[],
    };
    ids.iter()
        .map(|id| node_with_id(*id).filter(|id| id.virtual_number().is_none()))
}

/// Writes the items of a page from `first` on, until the batch is full.
async fn write_batch(context: &Context, page: &Page, first: usize) -> Result<Written> {
    let max_bytes = BATCH_BYTES.min(context.meter.limit() / 8);
    let mut written = Written::default();
    let mut fetched = first;
    for item in first..item_count(page) {
        if item == fetched {
            fetched = item_count(page).min(item + context.batch_rows());
            let nodes = (item..fetched).flat_map(|item| nodes_of(page, item)).flatten();
            prefetch(context, &Vec::from_iter(nodes.map(Datum::Node))).await?;
        }
        if let Some(properties) = write_item(context, page, item).await? {
            written.entities += 1;
            written.properties += properties;
        }
        written.items += 1;
        if lock(&context.changes).bytes() >= max_bytes {
            break;
        }
    }
    Ok(written)
}

/// Returns the number of properties that were set, or none if a node is missing.
async fn write_item(context: &Context, page: &Page, item: usize) -> Result<Option<usize>> {
    let mut nodes = Vec::new();
    for id in nodes_of(page, item) {
        let Some(id) = id else {
            return Ok(None);
        };
        let Some(record) = context.lean_record(&Entity::Node(id)).await? else {
            return Ok(None);
        };
        nodes.push((id, record));
    }
    let present = |keys: &[String], values: &[Value]| {
        let entries = keys.iter().zip(values).filter(|(_, value)| **value != Value::Null);
        Properties::from_iter(entries.map(|(key, value)| (key.clone(), value.clone())))
    };
    let (labels, properties) = match page {
        Page::NodeProperties { keys, nodes } => (BTreeSet::new(), present(keys, &nodes[item].1)),
        Page::Label { label, .. } => ([label.clone()].into(), Properties::new()),
        Page::Relationships {
            keys, relationships, ..
        } => (BTreeSet::new(), present(keys, &relationships[item].1)),
        Page::Rows { .. } | Page::WantsRows => return Ok(None),
    };
    let count = properties.len();
    if let Page::Relationships { type_name, .. } = page {
        create_edge(
            context,
            type_name,
            [&Datum::Node(nodes[0].0), &Datum::Node(nodes[1].0)],
            properties,
        )
        .await?;
    } else if let Some((id, record)) = nodes.pop() {
        update::extend_node(context, id, record, labels, properties).await?;
    }
    Ok(Some(count))
}
