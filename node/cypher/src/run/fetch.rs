//! Computes a value from the record of each of many entities, as far as the records are local or can be fetched.
//!
//! The nodes that the cache lacks are loaded last, in the order of their keys, so that neighbours share a read of the file.
//! The caller reads the remaining records in one round.

use std::collections::BTreeSet;
use std::mem;
use std::sync::Arc;

use kotoba_graph::id::EntityId;
use kotoba_graph::key;
use kotoba_graph::large_values::referenced_bytes;
use kotoba_graph::local::{Halves, HalvesOf, MIN_PREFETCHED_NODES, PREFETCHED_NODES, Wanted};

use super::adjacency::SHORT_LIST;
use super::batch::Position;
use super::context::Context;
use super::deferred_reads::{ListRead, Reach};
use super::local::{MAX_FETCHES, Section};
use super::packed_edge::{PackedEdge, TypeNumber};
use crate::datum::{Datum, Edge};
use crate::error::Result;

/// A larger record is not held for the other expressions of an operator.
const MAX_KEPT_BYTES: usize = 2 << 10;
/// Picking from a record takes one unit of fuel for so many of its bytes.
const BYTES_PER_UNIT: usize = 256;

#[derive(Default)]
pub struct Fetched {
    pub values: Vec<Datum>,
    /// The values at these indexes are still null.
    pub missed: Vec<usize>,
    /// Whether the next round fetches some of the records that were missed.
    awaits_round: bool,
}

pub type KeptRecord = Option<Arc<[u8]>>;

/// The records that were fetched for one column of a batch.
pub struct KeptRecords<'a> {
    pub by_row: &'a mut [KeptRecord],
    /// The row of each subject.
    pub rows: &'a [Position],
}

impl Fetched {
    pub fn of(count: usize) -> Self {
        Fetched {
            values: Vec::with_capacity(count),
            ..Fetched::default()
        }
    }

    /// Takes the values for the indexes that were missed.
    pub fn complete(&mut self, values: Vec<Datum>) {
        for (index, value) in self.missed.drain(..).zip(values) {
            self.values[index] = value;
        }
    }

    /// Computes the values for nodes that have to be loaded. Each node comes with its index.
    async fn load_in_order(
        &mut self,
        context: &Context,
        mut unloaded: Vec<(EntityId, usize)>,
        mut value_at: impl FnMut(&mut Section, usize) -> Option<Result<Datum>>,
    ) -> Result<()> {
        unloaded.sort_unstable();
        let mut rest = unloaded.as_slice();
        while !rest.is_empty() {
            let fill = |section: &mut Section| {
                let nodes = rest.chunk_by(|one, next| one.0 == next.0).map(|same| same[0].0);
                section.read_ahead(nodes.take(PREFETCHED_NODES).map(key::node));
                while !section.is_spent()
                    && let Some(&(node, first)) = rest.first()
                {
                    let (same, later) = rest.split_at(rest.partition_point(|(other, _)| *other == node));
                    let indexes = same.iter().map(|(_, index)| *index);
                    match value_at(section, first) {
                        Some(value) => {
                            let value = value?.charged(&context.meter)?;
                            indexes.for_each(|index| self.values[index] = value.clone());
                        }
                        None => self.missed.extend(indexes),
                    }
                    rest = later;
                }
                self.awaits_round |= section.awaits_round;
                Result::<()>::Ok(())
            };
            context.locally(fill).await?;
        }
        self.missed.sort_unstable();
        Ok(())
    }

    /// Tries the missed indexes again after each round that fetches some of their records.
    async fn retry_missed(
        &mut self,
        context: &Context,
        mut value_at: impl FnMut(&mut Section, usize) -> Option<Result<Datum>>,
    ) -> Result<()> {
        let mut fetches = 0;
        while mem::take(&mut self.awaits_round) && fetches < MAX_FETCHES {
            fetches += 1;
            context.next_round().await;
            let mut missed = mem::take(&mut self.missed).into_iter();
            while missed.len() > 0 {
                let fill = |section: &mut Section| {
                    while !section.is_spent()
                        && let Some(index) = missed.next()
                    {
                        match value_at(section, index) {
                            Some(value) => self.values[index] = value?.charged(&context.meter)?,
                            None => self.missed.push(index),
                        }
                    }
                    self.awaits_round |= section.awaits_round;
                    Result::<()>::Ok(())
                };
                context.locally(fill).await?;
            }
        }
        Ok(())
    }

    #[inline]
    fn push(&mut self, context: &Context, value: Option<Result<Datum>>) -> Result<()> {
        match value {
            Some(Ok(Datum::Integer(integer))) => {
                self.values.push(Datum::Integer(integer));
                Ok(())
            }
            other => self.push_any(context, other),
        }
    }

    fn push_any(&mut self, context: &Context, value: Option<Result<Datum>>) -> Result<()> {
        if value.is_none() {
            self.missed.push(self.values.len());
        }
        self.values
            .push(value.unwrap_or(Ok(Datum::Null))?.charged(&context.meter)?);
        Ok(())
    }
}

/// `of_other` is applied to the subjects that are not nodes. Both functions return none to miss a subject. A record may be lean.
pub async fn of_nodes(
    context: &Context,
    subjects: &[Datum],
    mut kept: Option<KeptRecords<'_>>,
    of_record: impl Fn(&[u8]) -> Option<Result<Datum>>,
    of_other: impl Fn(&Datum) -> Option<Result<Datum>>,
) -> Result<Fetched> {
    let mut found = Fetched::of(subjects.len());
    if !subjects.iter().any(|subject| subject.as_node().is_some()) {
        context.work(subjects.len() / 4).await;
        subjects
            .iter()
            .try_for_each(|subject| found.push(context, of_other(subject)))?;
        return Ok(found);
    }
    let mut unloaded = Vec::new();
    let mut fill = |section: &mut Section, found: &mut Fetched| {
        let mut previous = None;
        let mut prefetched = 0;
        while found.values.len() < subjects.len() && !section.is_spent() {
            let index = found.values.len();
            let Some(node) = subjects[index].as_node() else {
                previous = None;
                found.push(context, of_other(&subjects[index]))?;
                continue;
            };
            // After a hop, the rows of one node follow each other.
            if previous == Some(node) {
                found.values.push(found.values[index - 1].clone());
                continue;
            }
            let is_kept = kept
                .as_ref()
                .is_some_and(|kept| kept.by_row[kept.rows[index] as usize].is_some());
            if index >= prefetched && !is_kept {
                prefetched = subjects.len().min(index + PREFETCHED_NODES);
                prefetch(section, &subjects[index..prefetched]);
            }
            let place = kept.as_mut().map(|kept| &mut kept.by_row[kept.rows[index] as usize]);
            let mut needs_load = false;
            let cached = |section: &mut Section| section.cached_node(node).map_err(|_| needs_load = true).ok()?;
            let value = from_node(section, node, place, &of_record, cached);
            previous = value.is_some().then_some(node);
            if needs_load {
                unloaded.push((node, index));
                found.values.push(Datum::Null);
            } else {
                found.push(context, value)?;
            }
        }
        found.awaits_round |= section.awaits_round;
        Result::<()>::Ok(())
    };
    while found.values.len() < subjects.len() {
        context.locally(|section| fill(section, &mut found)).await?;
    }
    let mut value_at = |section: &mut Section, index: usize| {
        let node = subjects[index].as_node()?;
        let place = kept.as_mut().map(|kept| &mut kept.by_row[kept.rows[index] as usize]);
        from_node(section, node, place, &of_record, |section| section.node(node))
    };
    if !unloaded.is_empty() {
        Box::pin(found.load_in_order(context, unloaded, &mut value_at)).await?;
    }
    if found.awaits_round {
        Box::pin(found.retry_missed(context, value_at)).await?;
    }
    Ok(found)
}

fn prefetch(section: &mut Section, subjects: &[Datum]) {
    if let Some(graph) = section.graph().filter(|_| subjects.len() >= MIN_PREFETCHED_NODES) {
        let mut nodes = Vec::with_capacity(subjects.len());
        nodes.extend(subjects.iter().filter_map(Datum::as_node));
        nodes.dedup();
        graph.prefetch_nodes(&nodes);
    }
}

#[inline]
fn from_node(
    section: &mut Section,
    node: EntityId,
    place: Option<&mut KeptRecord>,
    of_record: impl Fn(&[u8]) -> Option<Result<Datum>>,
    read: impl FnOnce(&mut Section) -> Option<Arc<[u8]>>,
) -> Option<Result<Datum>> {
    if let Some(Some(record)) = &place {
        section.units += 1;
        return of_record(record);
    }
    if let Some(changed) = section.changes.node_record(node) {
        let record = changed?;
        section.units += 1 + record.len() / BYTES_PER_UNIT;
        return of_record(record);
    }
    let record = read(section)?;
    section.units += record.len() / BYTES_PER_UNIT;
    let value = of_record(&record);
    if let Some(place) = place.filter(|_| record.len() <= MAX_KEPT_BYTES) {
        *place = Some(record);
    }
    value
}

/// `of_record` returns none to miss an edge. A record may be lean.
pub async fn of_edges(
    context: &Context,
    edges: &[PackedEdge],
    of_record: impl Fn(&[u8]) -> Option<Result<Datum>>,
) -> Result<Fetched> {
    let mut found = Fetched::of(edges.len());
    let mut records = EdgeRecords::default();
    let mut value_at = |section: &mut Section, index: usize| {
        let edge = edges[index];
        let has_sibling = edges.get(index + 1).is_some_and(|next| next.source == edge.source);
        let record = records.get(context, section, edge, has_sibling);
        section.units += 1 + record.map_or(0, <[u8]>::len) / BYTES_PER_UNIT;
        record.and_then(&of_record)
    };
    while found.values.len() < edges.len() {
        let fill = |section: &mut Section| {
            if section.waits_for_disk() {
                read_lists_ahead(context, section, &edges[found.values.len()..]);
            }
            while found.values.len() < edges.len() && !section.is_spent() {
                found.push(context, value_at(section, found.values.len()))?;
            }
            found.awaits_round |= section.awaits_round;
            Result::<()>::Ok(())
        };
        context.locally(fill).await?;
    }
    if found.awaits_round {
        Box::pin(found.retry_missed(context, value_at)).await?;
    }
    Ok(found)
}

#[cold]
fn read_lists_ahead(context: &Context, section: &mut Section, edges: &[PackedEdge]) {
    let lists = BTreeSet::from_iter(
        edges
            .iter()
            .take(PREFETCHED_NODES)
            .map(|edge| (edge.source, edge.edge_type)),
    );
    let begin = |(source, edge_type)| key::out_halves_begin(source, Some(&context.edge_types.name(edge_type)));
    section.read_ahead(lists.into_iter().map(begin));
}

/// Finds the records of edges, which are cached with the other out halves of their source. It remembers the last such list.
#[derive(Default)]
pub struct EdgeRecords {
    edge_type: Option<(TypeNumber, Arc<str>)>,
    list: Option<(EntityId, Option<Halves>)>,
}

impl EdgeRecords {
    /// Returns the stored record of an edge that the transaction has not changed.
    ///
    /// `has_sibling` tells that the next edge has the same source. Otherwise a list is loaded only if the cache will keep it.
    pub fn get(
        &mut self,
        context: &Context,
        section: &mut Section,
        edge: PackedEdge,
        has_sibling: bool,
    ) -> Option<&[u8]> {
        if section.changes.edge(edge.id).is_some() || edge.id.virtual_number().is_some() {
            return None;
        }
        if self
            .edge_type
            .as_ref()
            .is_none_or(|(number, _)| *number != edge.edge_type)
        {
            self.edge_type = Some((edge.edge_type, context.edge_types.name(edge.edge_type)));
            self.list = None;
        }
        let (_, edge_type) = self.edge_type.as_ref()?;
        if self.list.as_ref().is_none_or(|(source, _)| *source != edge.source) {
            let is_worth_loading = has_sibling || section.graph()?.is_caching();
            let list = HalvesOf {
                node: edge.source,
                is_out: true,
                edge_type,
            };
            let wanted = Wanted {
                records: true,
                max_loaded: if is_worth_loading { SHORT_LIST } else { 0 },
            };
            let halves = section.halves(list, wanted);
            self.list = (halves.is_some() || !section.is_fetching()).then_some((edge.source, halves));
        }
        let record = self.list.as_ref()?.1.as_ref()?.record(edge.target, edge.id)?;
        context.note_record(record.len() + referenced_bytes(record));
        list_read_of_record(section, edge);
        Some(record)
    }
}

/// Returns the stored record of an edge, without loading the list of its source.
pub fn edge_record_alone(context: &Context, section: &mut Section, edge: &Edge) -> Option<Arc<[u8]>> {
    let record = section.stored_value(&edge.locator.out_half(edge.id))?;
    context.note_record(record.len() + referenced_bytes(&record));
    list_read_of_record(section, context.edge_types.pack(edge.id, &edge.locator));
    Some(record)
}

fn list_read_of_record(section: &mut Section, edge: PackedEdge) {
    section.list_halves(ListRead {
        node: edge.source,
        is_out: true,
        edge_type: edge.edge_type,
        reach: Reach::OwnType,
        to: Some(edge.target),
        keys: 1,
    });
}
