//! Nodes and edges by an index. Entities that the transaction has touched are found among its own entries, and not in the store.
//!
//! The index's marker is read beside the first entries. Where the snapshot has none, the label or the type is scanned.

use std::collections::VecDeque;
use std::sync::Arc;

use kotoba_graph::id::{ALL_SLOTS, EntityId};
use kotoba_graph::key;
use kotoba_graph::local::Ids;
use kotoba_graph::query::{Filter, Test};
use kotoba_graph::read::{self, Pair, Read, SlotScan};
use kotoba_graph::record::Locator;
use kotoba_graph::schema::{Kind, Lookup, Rule};
use kotoba_graph::value::Value;

use super::index_order::Merge;
use super::scan::Scan;
use super::{Cursor, Opened, substring};
use crate::changes::{Entity, damaged};
use crate::datum::{Datum, Edge, MAX_CONVERTED_BYTES};
use crate::error::Result;
use crate::function::{area_near, area_of_box};
use crate::plan::{self, Column, Probe};
use crate::run::adjacency::limited;
use crate::run::batch::{Batch, Vector};
use crate::run::context::{Context, lock};
use crate::run::evaluate::evaluate;
use crate::run::join::{Boxed, join};
use crate::run::local::Section;
use crate::run::{Row, UniqueHolder};

/// Pages grow by a fixed rule, so that a lookup that is repeated finds them in the cache.
const FIRST_PAGE: usize = 16;
const LAST_PAGE: usize = 256;
/// Most entries of a strip lie outside its area, so its pages are so many times as long.
const PAGES_OF_A_STRIP: usize = 16;
/// Further ranges are opened while fewer scans are.
const SCANS_AT_ONCE: usize = 256;

pub struct Found<'a> {
    context: &'a Context,
    column: Column,
    /// None where the edges of this type are scanned.
    lookup: Option<Lookup>,
    label: String,
    of_edges: bool,
    scans: Vec<Read>,
    page_keys: usize,
    /// The entries that fail this test lie outside an area.
    is_in_area: Option<EntryTest>,
    found: VecDeque<Entity>,
    inside: Option<Inside>,
}

/// The entities whose entries show that they meet all probes. They are given apart from the others, with true in a column.
struct Inside {
    column: Column,
    test: EntryTest,
    found: VecDeque<Entity>,
}

type EntryTest = Box<dyn Fn(&[u8]) -> bool + Send + Sync>;

/// The test of a probe. An operand that no property can be compared with finds nothing.
pub fn test(probe: Probe, operand: &Datum) -> Test {
    if probe == Probe::In && operand.converted_bytes() <= MAX_CONVERTED_BYTES {
        return Test::In(operand.as_elements().iter().filter_map(Datum::to_value).collect());
    }
    match (probe, operand.to_value()) {
        (Probe::Equal, value) => Test::Equal(value.unwrap_or(Value::Null)),
        // An index does not keep maps in the order in which `<` compares them.
        (Probe::AtMost | Probe::AtLeast, Some(value)) if contains_map(&value) => Test::Exists,
        (Probe::AtMost, Some(value)) => Test::LessOrEqual(value),
        (Probe::AtLeast, Some(value)) => Test::GreaterOrEqual(value),
        (Probe::StartsWith, Some(Value::String(text))) => Test::StartsWith(text),
        (Probe::StartsWith, _) => Test::In(Vec::new()),
        (Probe::Contains | Probe::EndsWith, _) if operand.as_str().is_none() => Test::In(Vec::new()),
        _ => Test::Exists,
    }
}

fn contains_map(value: &Value) -> bool {
    matches!(value, Value::Map(_)) || matches!(value, Value::List(elements) if elements.iter().any(contains_map))
}

pub async fn open_planned<'a>(context: &'a Context, planned: &'a plan::Lookup, mut row: Row) -> Result<Opened<'a>> {
    let index = context
        .schema
        .rule(planned.index_id)
        .filter(|index| index.is_searched());
    let mut filters = Vec::with_capacity(planned.probes.len());
    for (key, probe, operand) in &planned.probes {
        let operand = evaluate(context, operand, &mut row).await?;
        context.work_on(operand.size()).await;
        if let Some(index) = index.filter(|_| probe.is_of_substring() || probe.is_of_area())
            && let Some(cursor) = Box::pin(search(context, planned, index, *probe, &operand)).await?
        {
            return Ok(cursor);
        }
        filters.push(Filter::new(key, test(*probe, &operand)));
    }
    let lookup = index.map(|index| context.schema.lookup_in(index, &filters));
    if let Some((order, lookup)) = planned.order.as_ref().zip(lookup.as_ref())
        && (context.scans_backward || !order.descends)
        && context.is_complete(lookup.index).await?
    {
        return Ok(Box::new(Merge::new(context, planned, order, lookup)));
    }
    let found = Found {
        inside: index.and_then(|index| Inside::of(planned, index, &filters)),
        ..Found::new(context, planned.column, planned.of_edges, &planned.label, lookup)
    };
    found.open().await
}

impl Inside {
    /// `filters` has the test of each probe.
    fn of(planned: &plan::Lookup, index: &Rule, filters: &[Filter]) -> Option<Self> {
        let column = planned.is_inside?;
        let mut bounds = Vec::new();
        for ((_, probe, _), filter) in planned.probes.iter().zip(filters) {
            match (probe, &filter.test) {
                (Probe::Exists, _) => {}
                (_, Test::LessOrEqual(bound) | Test::GreaterOrEqual(bound)) => bounds.push(bound),
                _ => return None,
            }
        }
        Some(Inside {
            column,
            test: Box::new(index.test_of_inner_entries(&bounds)?),
            found: VecDeque::new(),
        })
    }
}

/// Finds a substring or an area. Returns none if the index has to be read in the ordinary way.
async fn search<'a>(
    context: &'a Context,
    planned: &'a plan::Lookup,
    index: &'a Rule,
    probe: Probe,
    operand: &Datum,
) -> Result<Option<Opened<'a>>> {
    let found = |lookup| Found::new(context, planned.column, planned.of_edges, &planned.label, lookup);
    if let Some(text) = operand.as_str().filter(|_| index.definition.kind == Kind::Substrings) {
        return match substring::open(context, planned.column, index, text, probe == Probe::EndsWith).await? {
            // The nodes of a label come from the cache, so their scan is faster than one of all entries.
            None if !planned.of_edges => found(None).open().await.map(Some),
            cursor => Ok(cursor),
        };
    }
    let area = match (probe, operand.as_elements()) {
        (Probe::Near, [centre, distance]) => area_near(centre, distance),
        (Probe::InBox, [low, high]) => area_of_box(low, high),
        _ => None,
    };
    let Some(area) = area else {
        return Ok(None);
    };
    let found = Found {
        is_in_area: Some(Box::new(area.test_of_entries())),
        ..found(Some(context.schema.lookup_area(index, &area)))
    };
    found.open().await.map(Some)
}

pub fn entity_of_entry((key, value): &Pair, of_edges: bool) -> Result<Entity> {
    let id = key::index::entity_of(key)?;
    if !of_edges {
        return Ok(Entity::Node(id));
    }
    let locator = Locator::decode(value).map_err(damaged)?;
    Ok(Entity::Edge(Arc::new(Edge { id, locator })))
}

pub async fn open<'a>(
    context: &'a Context,
    column: Column,
    of_edges: bool,
    label: &str,
    lookup: Option<Lookup>,
) -> Result<Opened<'a>> {
    Found::new(context, column, of_edges, label, lookup).open().await
}

impl<'a> Found<'a> {
    fn new(context: &'a Context, column: Column, of_edges: bool, label: &str, lookup: Option<Lookup>) -> Self {
        Found {
            context,
            column,
            lookup,
            label: label.to_owned(),
            of_edges,
            scans: Vec::new(),
            page_keys: FIRST_PAGE,
            is_in_area: None,
            found: VecDeque::new(),
            inside: None,
        }
    }

    async fn open(mut self) -> Result<Opened<'a>> {
        let context = self.context;
        if let Some(lookup) = &mut self.lookup {
            let markers = lookup.marker.keys();
            self.open_ranges().await;
            for marker in markers {
                if self.has_marker(marker).await? {
                    return Ok(Box::new(self));
                }
            }
        }
        if !self.of_edges {
            return Ok(Box::new(Scan::new(context, self.column, Some(&self.label), ALL_SLOTS)));
        }
        self.lookup = None;
        self.scans = vec![Read::ScanSlots(SlotScan::everywhere(
            key::out_halves_everywhere(),
            FIRST_PAGE,
            true,
        ))];
        self.found = lock(&context.changes).live_edges().cloned().map(Entity::Edge).collect();
        context.work(self.found.len()).await;
        Ok(Box::new(self))
    }

    /// Returns the number of entities that are found, and have not been given yet.
    fn ready(&self) -> usize {
        self.found.len() + self.inside.as_ref().map_or(0, |inside| inside.found.len())
    }

    fn is_unique(&self) -> bool {
        !self.of_edges && self.lookup.as_ref().is_some_and(|lookup| lookup.is_hashed)
    }

    /// The node cache can hold the nodes that have one value.
    fn may_be_cached(&self) -> bool {
        !self.of_edges && self.lookup.as_ref().is_some_and(|lookup| lookup.has_whole_values)
    }

    fn scaled(&self, page_keys: usize) -> usize {
        match self.is_in_area {
            Some(_) => PAGES_OF_A_STRIP * page_keys,
            None => page_keys,
        }
    }

    /// If the marker needs a round, the first entries are read or fetched in the same one.
    async fn has_marker(&self, marker: Vec<u8>) -> Result<bool> {
        let context = self.context;
        let look = |section: &mut Section| (section.has_key(&marker), section.awaits_round);
        let (exists, is_fetched) = context.locally(look).await;
        if exists {
            return Ok(true);
        }
        let mut reads = self.scans.clone();
        if !is_fetched {
            reads.push(Read::Get { key: marker.clone() });
        } else if self.may_be_cached() {
            let is_covered = |section: &mut Section, value| section.ids(value).is_some() || section.is_fetching();
            let scans = self.scans.iter();
            let others = |section: &mut Section| {
                let others = scans.filter(|scan| !only_value(scan).is_some_and(|value| is_covered(section, value)));
                others.cloned().collect()
            };
            reads = context.locally(others).await;
        }
        join(reads.into_iter().map(|read| context.page(read))).await?;
        if is_fetched {
            return context.has_key(&marker).await;
        }
        Ok(context.get(marker).await?.is_some())
    }

    async fn open_ranges(&mut self) {
        let page_keys = self.scaled(FIRST_PAGE);
        while let Some(lookup) = self.lookup.as_mut().filter(|_| self.scans.len() < SCANS_AT_ONCE)
            && let Some((range, _)) = lookup.ranges.last()
        {
            let before = self.found.len();
            self.found.extend(lock(&self.context.changes).indexed(range));
            self.scans
                .extend(lookup.next_scans(&self.context.schema, page_keys).into_iter().flatten());
            self.context.work(1 + self.found.len() - before).await;
        }
    }

    async fn read(&mut self) -> Result<()> {
        let (context, scans) = (self.context, std::mem::take(&mut self.scans));
        self.page_keys = (4 * self.page_keys).min(LAST_PAGE);
        let (may_be_cached, page_keys) = (self.may_be_cached(), self.scaled(self.page_keys));
        let mut cached = vec![None; scans.len()];
        let look_up = |section: &mut Section| {
            for (scan, ids) in scans
                .iter()
                .zip(&mut cached)
                .filter(|(_, ids)| may_be_cached && ids.is_none())
            {
                *ids = holders_of_value(section, scan);
            }
            section.lists_reads()
        };
        let lists_reads = context.with_fetches(look_up).await;
        // The input of batches is read at another snapshot than their commits check.
        let notes_holders = self.is_unique() && lists_reads && !context.plan.has_batches;
        let uncached = scans.iter().zip(&cached).filter(|(_, ids)| ids.is_none());
        let pages = uncached.map(|(scan, _)| context.page(scan.clone()));
        let mut pages = join(pages).await?.into_iter();
        for (scan, ids) in scans.iter().zip(cached) {
            if let Some(ids) = ids {
                if notes_holders {
                    self.note_holder(scan, ids.iter());
                }
                let changes = lock(&context.changes);
                self.found.extend(
                    ids.iter()
                        .filter(|id| changes.node_record(*id).is_none())
                        .map(Entity::Node),
                );
                continue;
            }
            let page = pages.next().expect("every scan without cached ids has a page");
            let (pairs, more) = page.parts()?;
            self.scans.extend(more.iter().map(|scan| limited(scan, page_keys)));
            context.work(pairs.len()).await;
            if notes_holders && more.is_empty() {
                let ids = pairs.iter().map(|(key, _)| key::index::entity_of(key));
                self.note_holder(scan, ids.collect::<std::result::Result<Vec<_>, _>>()?.into_iter());
            }
            for pair in pairs {
                let entity = self.entity_of(pair)?;
                let found = match &mut self.inside {
                    Some(inside) if (inside.test)(&pair.0) => &mut inside.found,
                    _ => &mut self.found,
                };
                found.extend(entity.filter(|entity| lock(&context.changes).record(entity).is_none()));
            }
        }
        self.open_ranges().await;
        Ok(())
    }

    /// If a scan has asked for one value, this notes the node that has it, or that no node does.
    fn note_holder(&self, scan: &Read, mut ids: impl Iterator<Item = EntityId>) {
        let (Some(lookup), Some(value)) = (&self.lookup, only_value(scan)) else {
            return;
        };
        match (ids.next(), ids.next()) {
            (None, _) if self.context.plan.writes => lock(&self.context.changes).note_free_value(value),
            (Some(node), None) => lock(&self.context.holders).push(UniqueHolder {
                index: lookup.index,
                value: value.to_vec(),
                node,
            }),
            _ => {}
        }
    }

    fn entity_of(&self, pair: &Pair) -> Result<Option<Entity>> {
        if self.lookup.is_some() {
            let is_wanted = self.is_in_area.as_ref().is_none_or(|is_in_area| is_in_area(&pair.0));
            return is_wanted.then(|| entity_of_entry(pair, self.of_edges)).transpose();
        }
        let (id, locator) = read::edge_of_half(&pair.0)?;
        Ok((locator.edge_type == self.label).then(|| Entity::Edge(Arc::new(Edge { id, locator }))))
    }
}

/// Returns the beginning of the entries of one value, if a scan of a lookup of whole values asks for all of them.
///
/// A scan of a range of unique values covers all slots, and so is of another kind.
fn only_value(scan: &Read) -> Option<&[u8]> {
    match scan {
        Read::Scan { from, to, .. } if *to == key::end_of(from) => Some(from),
        _ => None,
    }
}

/// Returns the nodes that have one value, if a scan asks for exactly those and they are local.
fn holders_of_value(section: &mut Section, scan: &Read) -> Option<Ids> {
    let ids = section.ids(only_value(scan)?)?;
    section.list(1, || (scan.clone(), None));
    Some(ids)
}

impl Cursor for Found<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(async move {
            if self.ready() < size && !self.scans.is_empty() {
                self.read().await?;
            }
            let column = self.column;
            let take = |found: &mut VecDeque<Entity>| {
                let entities = found.drain(..size.min(found.len()));
                Batch::of_column(column, entities.map(Entity::into_datum).collect())
            };
            let Some(inside) = self.inside.as_mut().filter(|inside| !inside.found.is_empty()) else {
                return Ok(take(&mut self.found));
            };
            let mut batch = take(&mut inside.found);
            batch.set(inside.column, Vector::Data(vec![Datum::Boolean(true); batch.len()]));
            Ok(batch)
        })
    }

    fn is_done(&self) -> bool {
        self.scans.is_empty() && self.ready() == 0
    }
}
