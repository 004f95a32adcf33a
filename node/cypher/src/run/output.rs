//! The whole of a statement: takes the rows of its plan, reads the records of their nodes and edges, and hands them out.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use kotoba_graph::id::EntityId;
use kotoba_graph::value::{Properties, Value};

use super::batch::{Batch, Vector};
use super::context::{Context, lock};
use super::join::{join, until};
use super::pipeline::Pipeline;
use super::update;
use crate::cell::{Cell, EdgeCell, NodeCell, PathCell, properties_memory};
use crate::changes::Entity;
use crate::datum::Datum;
use crate::description::RESULT;
use crate::error::{ErrorKind, Result};
use crate::plan::{Column, Operator, Plan, Source};

/// Rows are handed out in parts of about this size.
const PART_BYTES: usize = 1 << 20;
/// A node or an edge in a result, beside its record.
const ENTITY_BYTES: usize = 128;
/// The cells of a row and their encoding for the client take up to this many times the size of the row.
const COPIES_OF_A_ROW: usize = 4;

pub async fn produce(context: Arc<Context>, plan: Arc<Plan>) -> Result<()> {
    let mut pipeline = Pipeline::of_statement(&context, &plan.operators).await?;
    while let Some(batch) = pipeline.next().await? {
        if plan.outputs.is_empty() {
            continue;
        }
        let values = values_by_row(&batch, &plan.outputs);
        let rows = Vec::from_iter(values.chunks(plan.outputs.len()));
        let mut rest = rows.as_slice();
        context
            .profile
            .iter()
            .for_each(|profile| profile.note_rows(RESULT, rest.len()));
        while !rest.is_empty() {
            let (count, entities) = next_part(&context, rest).await;
            let mut records = Records::read(&context, entities).await?;
            let cells = rest[..count]
                .iter()
                .map(|row| records.cells(row))
                .collect::<Result<_>>()?;
            drop(records);
            *lock(&context.output) = Some(cells);
            until(|| lock(&context.output).is_none().then_some(())).await;
            rest = &rest[count..];
        }
    }
    let is_fragment = matches!(
        plan.operators.first(),
        Some(Operator::Expand(Source::PartitionScan(..)))
    );
    if is_fragment && context.has_suppressed_error.load(Relaxed) {
        // The original of the condition may come after the fragment, so the whole statement has to see the failure itself.
        return Err(ErrorKind::Argument.error("a condition of the fragment has failed"));
    }
    update::note_connected_nodes(&context).await
}

/// Returns the values of these columns, one row after the other.
fn values_by_row(batch: &Batch, columns: &[Column]) -> Vec<Datum> {
    let vectors: Vec<Option<&Vector>> = columns.iter().map(|column| batch.get(*column)).collect();
    let row = |position| {
        vectors
            .iter()
            .map(move |vector| vector.map_or(Datum::Null, |vector| vector.value(position)))
    };
    (0..batch.len()).flat_map(row).collect()
}

/// How many of the rows make one part, and their entities.
async fn next_part(context: &Context, rows: &[&[Datum]]) -> (usize, Vec<Entity>) {
    let (mut count, mut bytes, mut entities) = (0, 0, BTreeMap::new());
    while count < rows.len() && bytes + entities.len() * context.largest_record() < PART_BYTES {
        for value in rows[count] {
            context.work_on(value.size()).await;
            bytes += value.converted_bytes();
            note_entities(value, &mut entities);
        }
        count += 1;
    }
    (count, entities.into_values().collect())
}

fn note_entities(value: &Datum, entities: &mut BTreeMap<EntityId, Entity>) {
    match value {
        Datum::List(list) => list.iter().for_each(|value| note_entities(value, entities)),
        Datum::Map(map) => map.values().for_each(|value| note_entities(value, entities)),
        Datum::Path(path) => {
            let all = path
                .nodes()
                .map(Entity::Node)
                .chain(path.edges.iter().cloned().map(Entity::Edge));
            entities.extend(all.map(|entity| (entity.id(), entity)));
        }
        other => entities.extend(Entity::of(other).map(|entity| (entity.id(), entity))),
    }
}

/// The entities of one part, each with its bytes.
struct Records<'a> {
    context: &'a Context,
    nodes: BTreeMap<EntityId, (Arc<NodeCell>, usize)>,
    edges: BTreeMap<EntityId, (Arc<EdgeCell>, usize)>,
    /// Of the row that is being made: an entity counts as often as it is sent.
    row_bytes: usize,
    /// The memory of the entities and the rows that were made so far.
    part_bytes: usize,
}

impl<'a> Records<'a> {
    async fn read(context: &'a Context, entities: Vec<Entity>) -> Result<Self> {
        let mut records = Records {
            context,
            nodes: BTreeMap::new(),
            edges: BTreeMap::new(),
            row_bytes: 0,
            part_bytes: 0,
        };
        let (mut rest, mut bytes) = (entities.as_slice(), 0);
        while let Some(batch) = rest
            .split_off(..rest.len().min(context.batch_rows()))
            .filter(|batch| !batch.is_empty())
        {
            for (entity, record) in batch
                .iter()
                .zip(join(batch.iter().map(|entity| context.record(entity))).await?)
            {
                bytes += records.insert(entity, record.as_deref())?;
            }
            context.meter.check(bytes)?;
        }
        Ok(records)
    }

    fn insert(&mut self, entity: &Entity, record: Option<&[u8]>) -> Result<usize> {
        let bytes = ENTITY_BYTES + record.map_or(0, <[u8]>::len);
        let record = record.map(|record| entity.decode(record)).transpose()?;
        let (id, exists) = (entity.id(), record.is_some());
        let entries = record.iter().flat_map(|record| record.properties.iter());
        let properties: Properties = entries.map(|(key, value)| ((*key).to_owned(), value.into())).collect();
        self.reserve(ENTITY_BYTES + properties_memory(&properties))?;
        match entity {
            Entity::Node(_) => {
                let labels = record
                    .iter()
                    .flat_map(|record| &record.labels)
                    .map(|label| (*label).to_owned())
                    .collect();
                self.nodes.insert(
                    id,
                    (
                        Arc::new(NodeCell {
                            id,
                            labels,
                            properties,
                            exists,
                        }),
                        bytes,
                    ),
                );
            }
            Entity::Edge(edge) => {
                let cell = EdgeCell {
                    id,
                    edge_type: edge.locator.edge_type.clone(),
                    source: edge.locator.source,
                    target: edge.locator.target,
                    properties,
                    exists,
                };
                self.edges.insert(id, (Arc::new(cell), bytes));
            }
        }
        Ok(bytes)
    }

    fn cells(&mut self, row: &[Datum]) -> Result<Vec<Cell>> {
        self.row_bytes = row.iter().map(Datum::converted_bytes).sum();
        let meter = &self.context.meter;
        let fits = |bytes| {
            if bytes <= meter.limit() {
                Ok(())
            } else {
                Err(meter.exceeded())
            }
        };
        let values_bytes = self.row_bytes;
        fits(values_bytes)?;
        self.reserve(COPIES_OF_A_ROW * values_bytes)?;
        let cells = row.iter().map(|value| self.cell(value)).collect();
        fits(self.row_bytes)?;
        // The cells of a row share an entity that occurs many times, but their encoding does not.
        self.context
            .meter
            .reserve(self.part_bytes + 2 * (self.row_bytes - values_bytes))?;
        Ok(cells)
    }

    fn reserve(&mut self, bytes: usize) -> Result<()> {
        self.part_bytes += bytes;
        self.context.meter.reserve(self.part_bytes)
    }

    fn cell(&mut self, value: &Datum) -> Cell {
        match value {
            Datum::List(list) => Cell::List(list.iter().map(|value| self.cell(value)).collect()),
            Datum::Map(map) => Cell::Map(map.iter().map(|(key, value)| (key.clone(), self.cell(value))).collect()),
            Datum::Node(id) => Cell::Node(self.node(*id)),
            Datum::Edge(edge) => Cell::Edge(self.edge(edge.id)),
            Datum::Path(path) => Cell::Path(PathCell {
                start: self.node(path.start),
                hops: (path.edges.iter().zip(path.nodes().skip(1)))
                    .map(|(edge, node)| (self.edge(edge.id), self.node(node)))
                    .collect(),
            }),
            scalar => Cell::Value(scalar.to_value().unwrap_or(Value::Null)),
        }
    }

    fn node(&mut self, id: EntityId) -> Arc<NodeCell> {
        let (node, bytes) = &self.nodes[&id];
        self.row_bytes += bytes;
        node.clone()
    }

    fn edge(&mut self, id: EntityId) -> Arc<EdgeCell> {
        let (edge, bytes) = &self.edges[&id];
        self.row_bytes += bytes;
        edge.clone()
    }
}
