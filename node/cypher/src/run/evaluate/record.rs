//! Expressions that read the record of a node or an edge, or the entries of a map in its place.

use std::borrow::Cow;

use kotoba_graph::id::EntityId;
use kotoba_graph::value::{Value, ValueRef};
use kotoba_graph::{pick, record};

use super::conditional::Narrowing;
use super::values::{compute, runs};
use super::{Evaluator, Input, Values};
use crate::changes::{Entity, damaged};
use crate::datum::{Datum, Kinds, Map, MapShape};
use crate::error::{ErrorKind, Result, quoted};
use crate::function::{RecordPart, field_of_point};
use crate::plan::{Column, Expr};
use crate::run::batch::{Position, Vector};
use crate::run::context::Context;
use crate::run::fetch::{self, Fetched, KeptRecords};
use crate::run::join::join;
use crate::run::packed_edge::PackedEdge;
use crate::run::slot_tables;
use crate::syntax::tree::Labels;
use crate::temporal::field_of;

impl Evaluator<'_> {
    pub(super) async fn property(&mut self, subject: &Expr, key: &str, rows: &[Position]) -> Result<Values> {
        let context = self.context;
        if let Input::Batch(batch) = self.input
            && let Some(Vector::Edges(edges, _)) = subject.as_column().and_then(|column| batch.get(column))
        {
            let edges = Vec::from_iter(rows.iter().map(|row| edges[*row as usize]));
            return property_of_edges(context, &edges, key).await;
        }
        if let Some((column, subjects)) = self.table_subjects(subject, rows)
            && let Some(mut found) = Box::pin(slot_tables::properties(context, column, key, &subjects)).await?
        {
            if !found.missed.is_empty() {
                let missed = Vec::from_iter(found.missed.iter().map(|index| rows[*index]));
                let subjects = self.column(column, &missed);
                let values = Box::pin(self.property_of(Some(column), &subjects, key, &missed)).await?;
                found.complete(values.into_vec(missed.len()));
            }
            return Ok(Values::Many(found.values));
        }
        let subjects = self.evaluate(subject, rows).await?;
        let pack = |subject: &Datum| match subject {
            Datum::Edge(edge) => Some(context.edge_types.pack(edge.id, &edge.locator)),
            _ => None,
        };
        // A statement that writes reads the record of an edge without the list of its source.
        if let (Values::Many(subjects), false) = (&subjects, context.plan.writes)
            && let Some(edges) = subjects.iter().map(pack).collect::<Option<Vec<_>>>()
        {
            return property_of_edges(context, &edges, key).await;
        }
        self.property_of(subject.as_column(), &subjects, key, rows).await
    }

    async fn property_of(
        &mut self,
        column: Option<Column>,
        subjects: &Values,
        key: &str,
        rows: &[Position],
    ) -> Result<Values> {
        let context = self.context;
        let of_node = |record: &[u8]| node_property(record, key);
        let of_other = |value: &Datum| (!value.is_entity()).then(|| field(value, key));
        let mut found = self.fetch(column, subjects, rows, of_node, of_other).await?;
        if !found.missed.is_empty() {
            let missed = found
                .missed
                .iter()
                .map(|index| property(context, subjects.get(*index), key));
            found.complete(join(missed).await?);
        }
        Ok(Values::of(found.values))
    }

    /// Returns the column of an expression and its nodes, if a table of the statement might know them.
    fn table_subjects(&self, subject: &Expr, rows: &[Position]) -> Option<(Column, Vec<Option<EntityId>>)> {
        let (Input::Batch(batch), Some(column)) = (&self.input, subject.as_column()) else {
            return None;
        };
        // The tables do not know the deleted nodes of a trigger.
        let vector = batch.get(column).filter(|_| self.context.last_records.is_empty());
        Some((column, slot_tables::subjects(vector, rows)?))
    }

    pub(super) async fn has_labels(&mut self, subject: &Expr, labels: &Labels, rows: &[Position]) -> Result<Values> {
        match self.label_truths(subject, labels, rows).await? {
            Some(truths) => Ok(Values::Many(truths.into_iter().map(Datum::from).collect())),
            None => self.labels_of_records(subject, labels, rows).await,
        }
    }

    /// Tests labels with the tables of the statement. Returns none if it has no such tables yet.
    pub(super) async fn label_truths(
        &mut self,
        subject: &Expr,
        labels: &Labels,
        rows: &[Position],
    ) -> Result<Option<Vec<Option<bool>>>> {
        let Some((_, subjects)) = self.table_subjects(subject, rows) else {
            return Ok(None);
        };
        let Some(mut truths) = Box::pin(slot_tables::test_labels(self.context, labels, &subjects)).await else {
            return Ok(None);
        };
        if truths.contains(&None) {
            let unknown = rows.iter().zip(&truths).filter(|(_, truth)| truth.is_none());
            let missed = Vec::from_iter(unknown.map(|(row, _)| *row));
            let values = Box::pin(self.labels_of_records(subject, labels, &missed)).await?;
            for (place, truth) in truths.iter_mut().filter(|truth| truth.is_none()).enumerate() {
                *truth = values.get(place).truth()?;
            }
        }
        Ok(Some(truths))
    }

    pub(super) async fn labels_of_records(
        &mut self,
        subject: &Expr,
        labels: &Labels,
        rows: &[Position],
    ) -> Result<Values> {
        let context = self.context;
        let subjects = self.evaluate(subject, rows).await?;
        let test = |record: &[u8]| has_labels(record, labels).map(Datum::Boolean);
        let of_node = |record: &[u8]| Some(test(record));
        let of_other = |value: &Datum| match value {
            Datum::Node(_) => None,
            Datum::Null => Some(Ok(Datum::Null)),
            Datum::Edge(edge) => Some(Ok(Datum::Boolean(labels.matches(&[&edge.locator.edge_type])))),
            other => Some(Err(other.mismatch("a test of labels", Kinds::ENTITY))),
        };
        let mut found = self
            .fetch(subject.as_column(), &subjects, rows, of_node, of_other)
            .await?;
        if !found.missed.is_empty() {
            let test = async |node: Entity| {
                let record = context.lean_record(&node).await?;
                record
                    .or_else(|| context.last_records.get(&node.id()).cloned())
                    .map_or(Ok(Datum::Boolean(false)), |record| test(&record))
            };
            let missed = found.missed.iter().filter_map(|index| Entity::of(subjects.get(*index)));
            found.complete(join(missed.map(test)).await?);
        }
        Ok(Values::of(found.values))
    }

    /// Applies functions to the subjects as far as no round is needed. The records of a column are fetched once for all its uses.
    async fn fetch(
        &mut self,
        column: Option<Column>,
        subjects: &Values,
        rows: &[Position],
        of_node: impl Fn(&[u8]) -> Option<Result<Datum>> + Send + Sync,
        of_other: impl Fn(&Datum) -> Option<Result<Datum>> + Send + Sync,
    ) -> Result<Fetched> {
        let kept = match (&self.input, column, subjects) {
            (Input::Batch(batch), Some(column), Values::Many(_)) => {
                let index = self.records.iter().position(|(own, _)| *own == column);
                let index = index.unwrap_or_else(|| {
                    self.records.push((column, vec![None; batch.len()]));
                    self.records.len() - 1
                });
                Some(KeptRecords {
                    by_row: &mut self.records[index].1,
                    rows,
                })
            }
            _ => None,
        };
        fetch::of_nodes(self.context, subjects.as_slice(), kept, of_node, of_other).await
    }

    pub(super) async fn map_projection(
        &mut self,
        subject: &Expr,
        takes_all: bool,
        named: &[(String, Option<Expr>)],
        rows: &[Position],
    ) -> Result<Values> {
        let context = self.context;
        let subjects = self.evaluate(subject, rows).await?;
        let mut open = Narrowing::new(rows, Datum::Null);
        open.retain(|place, _, _| Ok(!subjects.get(place).is_null()))?;
        if open.is_done() {
            return Ok(open.finish());
        }
        let subjects = Values::of(open.indexes.iter().map(|index| subjects.get(*index).clone()).collect());
        let mut operands = Vec::with_capacity(named.len() + 1);
        operands.push(if takes_all {
            let all =
                async |subject| Datum::from(entries(context, subject).await?.into_owned()).charged(&context.meter);
            Values::of(join(subjects.as_slice().iter().map(all)).await?)
        } else {
            Values::One(Datum::Null)
        });
        for (key, value) in named {
            operands.push(match value {
                Some(value) => self.evaluate(value, &open.rows).await?,
                None => {
                    self.property_of(subject.as_column(), &subjects, key, &open.rows)
                        .await?
                }
            });
        }
        let (shape, count) = (MapShape::of(named.iter().map(|(key, _)| key)), runs(&operands));
        let map = |place| {
            let own = shape.map(|entry| operands[1 + entry].get(place).clone());
            Ok(match operands[0].get(place) {
                Datum::Map(all) => Map::from_iter(Map::clone(all).into_iter().chain(own)).into(),
                _ => Datum::of_one_of_maps(own, count),
            })
        };
        let mut maps = compute(
            context,
            &operands,
            |place| operands[0].get(place).size() + 64 * named.len(),
            map,
        )
        .await?;
        open.retain(|place, _, result| {
            *result = maps.take(place);
            Ok(false)
        })?;
        Ok(open.finish())
    }

    pub(super) async fn record_part(&mut self, part: RecordPart, subject: &Expr, rows: &[Position]) -> Result<Values> {
        let context = self.context;
        let subjects = self.evaluate(subject, rows).await?;
        let of = async |subject| part_of(context, part, subject).await?.charged(&context.meter);
        Ok(Values::of(join(subjects.as_slice().iter().map(of)).await?))
    }
}

async fn property_of_edges(context: &Context, edges: &[PackedEdge], key: &str) -> Result<Values> {
    let mut found = fetch::of_edges(context, edges, |record| edge_property(record, key)).await?;
    let unpack = |index: &usize| Datum::Edge(context.edge_types.unpack(edges[*index]));
    let missed = Vec::from_iter(found.missed.iter().map(unpack));
    found.complete(join(missed.iter().map(|edge| property(context, edge, key))).await?);
    Ok(Values::of(found.values))
}

/// Brings the records of the entities among these values into a cache, in one round.
pub async fn prefetch(context: &Context, values: &[Datum]) -> Result<()> {
    if values.iter().filter(|value| value.is_entity()).count() > 1 {
        let skip = |value: &Datum| (!value.is_entity()).then_some(Ok(Datum::Null));
        let found = fetch::of_nodes(context, values, None, |_| Some(Ok(Datum::Null)), skip).await?;
        let missed = found.missed.iter().filter_map(|index| Entity::of(&values[*index]));
        join(missed.map(async |entity| context.lean_record(&entity).await.map(drop))).await?;
    }
    Ok(())
}

pub async fn property(context: &Context, subject: &Datum, key: &str) -> Result<Datum> {
    let value = match Entity::of(subject) {
        Some(entity) => {
            let of_record = if entity.edge_type().is_some() {
                edge_property
            } else {
                node_property
            };
            let record = context.live_lean_record(&entity).await?;
            match of_record(&record, key) {
                Some(value) => value,
                None => {
                    let joined = Box::pin(context.join(&entity, &record, Some(&[key.to_owned()]))).await?;
                    of_record(&joined, key).expect("a joined record has no references")
                }
            }
        }
        None => field(subject, key),
    };
    value?.charged(&context.meter)
}

#[inline]
fn node_property(record: &[u8], key: &str) -> Option<Result<Datum>> {
    inline_value(pick::node_property(record, key))
}

#[inline]
fn edge_property(record: &[u8], key: &str) -> Option<Result<Datum>> {
    match pick::integer_of_edge(record, key) {
        Some(integer) => Some(Ok(Datum::Integer(integer))),
        None => inline_value(pick::edge_property(record, key)),
    }
}

/// Returns none if the value is stored beside the record.
#[inline]
fn inline_value(picked: std::result::Result<Option<ValueRef>, record::Error>) -> Option<Result<Datum>> {
    match picked {
        Ok(value) => Some(Ok(value.as_ref().map_or(Datum::Null, Datum::from))),
        Err(record::Error::LargeValue) => None,
        Err(error) => Some(Err(damaged(error))),
    }
}

fn has_labels(record: &[u8], labels: &Labels) -> Result<bool> {
    match labels {
        Labels::Name(name) => pick::has_label(record, name).map_err(damaged),
        _ => Ok(labels.matches(&pick::labels(record).map_err(damaged)?)),
    }
}

/// Returns an entry of a map, or a field of a point or a temporal value.
pub fn field(subject: &Datum, key: &str) -> Result<Datum> {
    let field = match (subject, subject.as_other()) {
        (Datum::Null, _) => return Ok(Datum::Null),
        (Datum::Map(map), _) => return Ok(map.get(key).cloned().unwrap_or_default()),
        (_, Some(Value::Point(point))) => field_of_point(point, &key.to_lowercase()),
        (_, Some(value)) => field_of(value, &key.to_lowercase()),
        (other, None) => return Err(other.mismatch("a property access", Kinds::KEYED)),
    };
    let kind = match subject.as_other() {
        Some(Value::Point(_)) => ErrorKind::Argument,
        _ => ErrorKind::Type,
    };
    let unknown = || kind.error(format!("this value has no field {}", quoted(key)));
    field.map(Datum::from).ok_or_else(unknown)
}

/// The properties of an entity, or the entries of a map. Null and a deleted node have none.
pub async fn entries<'a>(context: &Context, subject: &'a Datum) -> Result<Cow<'a, Map>> {
    context.work_on(subject.size()).await;
    match (subject, Entity::of(subject)) {
        (_, Some(node @ Entity::Node(id))) if context.is_deleted(&node) && !context.last_records.contains_key(&id) => {
            Ok(Cow::default())
        }
        (_, Some(entity)) => {
            let record = context.live_record(&entity).await?;
            let properties = entity.decode(&record)?.properties;
            Ok(Cow::Owned(
                properties
                    .iter()
                    .map(|(key, value)| ((*key).to_owned(), value.into()))
                    .collect(),
            ))
        }
        (Datum::Map(map), _) => Ok(Cow::Borrowed(map)),
        (Datum::Null, _) => Ok(Cow::default()),
        (other, _) => Err(other.mismatch("what has properties", Kinds::KEYED)),
    }
}

pub fn is_node(context: &Context, value: &Datum) -> Result<Datum> {
    match value {
        Datum::Null => Ok(Datum::Null),
        Datum::Node(id) => Ok(Datum::Boolean(!context.is_deleted(&Entity::Node(*id)))),
        other => Err(other.mismatch("a node of a pattern", Kinds::NODE)),
    }
}

async fn part_of(context: &Context, part: RecordPart, subject: &Datum) -> Result<Datum> {
    let (takes, _) = part.signature();
    if !subject.kind().meets(takes) {
        return Err(subject.mismatch(&format!("{part:?}()").to_lowercase(), takes));
    }
    Ok(match (part, Entity::of(subject)) {
        _ if subject.is_null() => Datum::Null,
        (RecordPart::Labels, Some(node)) => {
            let record = context.live_lean_record(&node).await?;
            let labels = pick::labels(&record).map_err(damaged)?;
            labels.into_iter().map(Datum::from).collect()
        }
        (RecordPart::Cid, Some(entity)) => entity
            .content_id(&context.live_record(&entity).await?)?
            .to_string()
            .into(),
        (RecordPart::Keys, Some(entity)) if !context.is_deleted(&entity) => {
            let record = context.live_lean_record(&entity).await?;
            let record = entity.decode_lean(&record)?;
            let inline = record.properties.iter().map(|(name, _)| *name);
            let mut names = Vec::from_iter(inline.chain(record.references.iter().map(|reference| reference.name)));
            names.sort_unstable();
            names.into_iter().map(Datum::from).collect()
        }
        (RecordPart::Keys, _) => entries(context, subject)
            .await?
            .keys()
            .map(|key| Datum::from(key.as_str()))
            .collect(),
        _ => entries(context, subject).await?.into_owned().into(),
    })
}
