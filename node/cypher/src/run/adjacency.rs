//! The edges of one node as its transaction sees them, without their records.
//!
//! They come from a node cache if possible, here or on another member, and otherwise page by page from ordinary reads. Their order is the same either way.

use std::collections::VecDeque;
use std::mem;
use std::ops::{Range, RangeInclusive};

use kotoba_graph::id::EntityId;
use kotoba_graph::key;
use kotoba_graph::local::{CHUNKS, Halves, HalvesOf, MAX_JOINED_HALVES, Stretch, Wanted, WantedChunk};
use kotoba_graph::read::{self, Read};
use smallvec::SmallVec;

use super::context::Context;
use super::deferred_reads::{ListRead, Reach};
use super::edge_pattern::EdgePattern;
use super::join::join;
use super::local::{MAX_FETCHES, Section, keys_in};
use super::packed_edge::{PackedEdge, TypeNumber};
use crate::error::Result;
use crate::syntax::tree::Direction;

/// Most nodes have fewer edges of a kind, and need one round.
const LEAST_PAGE: usize = 64;
/// A longer list is not loaded for a reader that may need only its beginning.
pub const SHORT_LIST: usize = 1_024;
const ALL_CHUNKS: RangeInclusive<u8> = 0..=CHUNKS - 1;

pub struct Adjacency {
    node: EntityId,
    to: Option<EntityId>,
    /// The next part is the last one.
    parts: SmallVec<[Part; 2]>,
    fetches: u8,
}

struct Part {
    side: Side,
    reach: Reach,
    edges: Edges,
}

#[derive(Clone, Copy)]
struct Side {
    is_out: bool,
    /// A loop has both halves at the node, and must be given only once.
    skips_loops: bool,
}

enum Edges {
    Cached {
        halves: Halves,
        edge_type: TypeNumber,
        rest: Range<usize>,
    },
    Paged(Box<Pages>),
    /// The next round fetches the list of this type, or the types that the node has.
    Awaited(Option<TypeNumber>),
}

#[derive(Default)]
struct Pages {
    ready: VecDeque<PackedEdge>,
    unread: Option<Read>,
    /// This is set if the pages make up some chunks of one list, and have not been offered to the cache yet.
    cacheable: Option<(TypeNumber, RangeInclusive<u8>)>,
    count: usize,
}

impl Adjacency {
    /// If `to` is given, edges to other nodes may be left out.
    pub fn open(
        context: &Context,
        section: &mut Section,
        pattern: &EdgePattern,
        node: EntityId,
        to: Option<EntityId>,
    ) -> Self {
        let mut adjacency = Adjacency {
            node,
            to,
            parts: SmallVec::new(),
            fetches: 0,
        };
        let changes = &section.changes;
        let is_stored =
            changes.is_empty() || !(changes.has_created(node) || to.is_some_and(|to| changes.has_created(to)));
        for (is_out, excluded) in [(true, Direction::In), (false, Direction::Out)] {
            if is_stored && pattern.direction != excluded {
                adjacency.add_stored(context, section, pattern, is_out);
            }
        }
        if !section.changes.is_empty() {
            adjacency.add_created(context, section, pattern);
        }
        adjacency.parts.reverse();
        adjacency
    }

    fn add_stored(&mut self, context: &Context, section: &mut Section, pattern: &EdgePattern, is_out: bool) {
        let side = Side {
            is_out,
            skips_loops: !is_out && pattern.direction == Direction::Both,
        };
        for (name, number) in &pattern.types {
            self.add_type(section, side, name, *number);
        }
        if pattern.types.is_empty() && pattern.uses_cache {
            self.add_all_types(context, section, side);
        } else if pattern.types.is_empty() {
            self.add_pages_of_all_types(side);
        }
    }

    #[inline]
    fn add(&mut self, side: Side, edges: Edges) {
        let reach = Reach::OwnType;
        self.parts.push(Part { side, reach, edges });
    }

    #[inline]
    fn add_type(&mut self, section: &mut Section, side: Side, name: &str, edge_type: TypeNumber) {
        let to = self.to;
        let wanted = Wanted {
            records: false,
            max_loaded: if to.is_some() { 4 * LEAST_PAGE } else { SHORT_LIST },
        };
        let edges = match section.halves(list_of(self.node, side.is_out, name), wanted) {
            Some(halves) => Edges::Cached {
                rest: to.map_or(0..halves.len(), |to| halves.leading_to(to)),
                halves,
                edge_type,
            },
            None if self.may_await(section) => Edges::Awaited(Some(edge_type)),
            None if to.is_none() && self.add_stretches(section, side, name, edge_type) => return,
            None => Edges::Paged(Box::new(Pages {
                unread: Some(keys_in(range_of(self.node, side.is_out, Some(name), to))),
                cacheable: to.is_none().then_some((edge_type, ALL_CHUNKS)),
                ..Pages::default()
            })),
        };
        self.add(side, edges);
    }

    /// Adds a list that is huge, or of which some chunks are being written. Returns false if the list is not cached in chunks.
    #[cold]
    fn add_stretches(&mut self, section: &mut Section, side: Side, name: &str, edge_type: TypeNumber) -> bool {
        let Some(stretches) = section.stretches(list_of(self.node, side.is_out, name)) else {
            return false;
        };
        if self.may_await(section) {
            self.add(side, Edges::Awaited(Some(edge_type)));
            return true;
        }
        for Stretch { chunks, halves } in stretches {
            let edges = match halves {
                Some(halves) => Edges::Cached {
                    rest: 0..halves.len(),
                    halves,
                    edge_type,
                },
                None => Edges::Paged(Box::new(Pages {
                    unread: Some(keys_in(
                        range_of(self.node, side.is_out, Some(name), None).in_chunks(chunks.clone()),
                    )),
                    cacheable: Some((edge_type, chunks)),
                    ..Pages::default()
                })),
            };
            self.add(side, edges);
        }
        true
    }

    fn add_all_types(&mut self, context: &Context, section: &mut Section, side: Side) {
        let names = match section.edge_types(self.node, side.is_out) {
            Some(names) => names,
            None if self.may_await(section) => return self.add(side, Edges::Awaited(None)),
            None => return self.add_pages_of_all_types(side),
        };
        let first = self.parts.len();
        for name in &names {
            self.add_type(section, side, name, context.edge_types.number(name));
        }
        let parts = &mut self.parts[first..];
        let is_walked = self.to.is_none() && parts.iter().all(|part| matches!(part.edges, Edges::Cached { .. }));
        match parts.split_last_mut().filter(|_| is_walked) {
            Some((last, earlier)) => {
                earlier.iter_mut().for_each(|part| part.reach = Reach::EarlierTypes);
                last.reach = Reach::AllTypes;
            }
            None => section.list(0, || (keys_in(range_of(self.node, side.is_out, None, None)), None)),
        }
    }

    fn add_pages_of_all_types(&mut self, side: Side) {
        let pages = Pages {
            unread: Some(keys_in(range_of(self.node, side.is_out, None, None))),
            ..Pages::default()
        };
        self.add(side, Edges::Paged(Box::new(pages)));
    }

    fn may_await(&self, section: &Section) -> bool {
        self.fetches < MAX_FETCHES && section.is_fetching()
    }

    /// Opens the parts again for which a round has fetched something.
    fn open_awaited(&mut self, context: &Context, section: &mut Section) {
        self.fetches += 1;
        for part in mem::take(&mut self.parts).into_iter().rev() {
            match part.edges {
                Edges::Awaited(Some(number)) => {
                    self.add_type(section, part.side, &context.edge_types.name(number), number);
                }
                Edges::Awaited(None) => self.add_all_types(context, section, part.side),
                Edges::Cached { .. } | Edges::Paged(_) => self.parts.push(part),
            }
        }
        self.parts.reverse();
    }

    fn add_created(&mut self, context: &Context, section: &mut Section, pattern: &EdgePattern) {
        let created = section.changes.created_edges(self.node);
        section.units += created.len() / 4;
        let fitting = created.iter().filter(|edge| {
            let leads_away = match pattern.direction {
                Direction::Out => edge.locator.source == self.node,
                Direction::In => edge.locator.target == self.node,
                Direction::Both => true,
            };
            let has_type = |(name, _): &(&str, _)| *name == edge.locator.edge_type;
            leads_away
                && self.to.is_none_or(|to| edge.other_end(self.node) == to)
                && (pattern.types.is_empty() || pattern.types.iter().any(has_type))
        });
        let ready = VecDeque::from_iter(fitting.map(|edge| context.edge_types.pack(edge.id, &edge.locator)));
        if !ready.is_empty() {
            let side = Side {
                is_out: true,
                skips_loops: false,
            };
            let pages = Pages {
                ready,
                ..Pages::default()
            };
            self.add(side, Edges::Paged(Box::new(pages)));
        }
    }

    pub fn node(&self) -> EntityId {
        self.node
    }

    pub fn is_done(&self) -> bool {
        self.parts.is_empty()
    }

    /// Returns whether a part of the edges has to be read.
    pub fn has_unread(&self) -> bool {
        self.parts.iter().any(Part::must_read)
    }

    /// Returns whether the next edge has to be read.
    pub fn must_read(&self) -> bool {
        self.parts.last().is_some_and(Part::must_read)
    }

    /// Gives at most `limit` edges, as far as no read is needed.
    #[inline]
    pub fn drain(
        &mut self,
        context: &Context,
        section: &mut Section,
        mut limit: usize,
        mut give: impl FnMut(PackedEdge),
    ) {
        let node = self.node;
        let may_be_deleted = section.changes.has_edges();
        while limit > 0
            && let Some(part) = self.parts.last_mut()
        {
            let Side { is_out, skips_loops } = part.side;
            let changes = &section.changes;
            let mut offer = |edge: PackedEdge| {
                let is_skipped = skips_loops && edge.source == edge.target;
                if !(is_skipped || may_be_deleted && matches!(changes.edge(edge.id), Some(None))) {
                    give(edge);
                }
            };
            let (count, is_done) = match &mut part.edges {
                Edges::Cached {
                    halves,
                    edge_type,
                    rest,
                } => {
                    let count = limit.min(rest.len());
                    for position in rest.by_ref().take(count) {
                        let (far_end, id) = halves.get(position);
                        let (source, target) = if is_out { (node, far_end) } else { (far_end, node) };
                        let edge_type = *edge_type;
                        offer(PackedEdge {
                            id,
                            source,
                            target,
                            edge_type,
                        });
                    }
                    (count, rest.start == rest.end)
                }
                Edges::Paged(pages) => {
                    let count = limit.min(pages.ready.len());
                    pages.ready.drain(..count).for_each(offer);
                    (count, pages.ready.is_empty() && pages.unread.is_none())
                }
                Edges::Awaited(_) => return,
            };
            limit -= count;
            section.units += count / 8;
            part.list_read(context, section, node, self.to, count);
            if !is_done {
                return;
            }
            self.parts.pop();
        }
    }

    /// Returns the number of the edges that need no read, and skips them.
    pub fn count(&mut self, context: &Context, section: &mut Section) -> usize {
        let mut count = 0;
        while !section.changes.has_edges()
            && let Some(part) = self.parts.last_mut()
            && let Edges::Cached { halves, rest, .. } = &mut part.edges
        {
            let keys = rest.len();
            let loops = if part.side.skips_loops {
                halves.leading_to(self.node).len()
            } else {
                0
            };
            count += keys - loops;
            rest.start = rest.end;
            part.list_read(context, section, self.node, None, keys);
            self.parts.pop();
        }
        self.drain(context, section, usize::MAX, |_| count += 1);
        count
    }

    /// Returns the sorted lists if they are all cached. They may include edges that the transaction has deleted.
    pub fn into_cached_lists(self, context: &Context, section: &mut Section) -> Option<SmallVec<[Halves; 2]>> {
        let mut lists = SmallVec::new();
        for mut part in self.parts {
            let Edges::Cached { halves, rest, .. } = &mut part.edges else {
                return None;
            };
            let keys = rest.len();
            rest.start = rest.end;
            lists.push(halves.clone());
            part.list_read(context, section, self.node, None, keys);
        }
        Some(lists)
    }

    /// Takes the lists that were fetched, or reads about so many further edges of each type and direction.
    ///
    /// Returns the number of edges that were read page by page.
    pub async fn read(&mut self, context: &Context, size: usize) -> Result<usize> {
        if self.parts.iter().any(|part| matches!(part.edges, Edges::Awaited(_))) {
            context.next_round().await;
            context.locally(|section| self.open_awaited(context, section)).await;
            return Ok(0);
        }
        let unread = self.parts.iter_mut().filter_map(|part| match &mut part.edges {
            Edges::Paged(pages) if pages.ready.is_empty() => Some(pages.read(context, size.max(LEAST_PAGE))),
            Edges::Paged(_) | Edges::Cached { .. } | Edges::Awaited(_) => None,
        });
        let count = join(unread).await?.into_iter().sum();
        for part in &mut self.parts {
            part.cache_if_long(context, self.node).await;
        }
        Ok(count)
    }
}

impl Part {
    fn must_read(&self) -> bool {
        match &self.edges {
            Edges::Cached { .. } => false,
            Edges::Paged(pages) => pages.ready.is_empty() && pages.unread.is_some(),
            Edges::Awaited(_) => true,
        }
    }

    /// Lists the range of a cached list up to the next edge.
    #[inline]
    fn list_read(&self, context: &Context, section: &mut Section, node: EntityId, to: Option<EntityId>, keys: usize) {
        let Edges::Cached {
            halves,
            edge_type,
            rest,
        } = &self.edges
        else {
            return;
        };
        let list = ListRead {
            node,
            is_out: self.side.is_out,
            edge_type: *edge_type,
            reach: self.reach,
            to,
            keys: keys as u32,
        };
        if rest.is_empty() {
            return section.list_halves(list);
        }
        section.list(keys, || {
            let name = context.edge_types.name(*edge_type);
            let (far_end, edge) = halves.get(rest.start);
            let half = if list.is_out { key::out_half } else { key::in_half };
            let range = key::Range {
                to: half(node, &name, far_end, edge),
                ..list.range(&name)
            };
            (keys_in(range), None)
        });
    }

    /// Caches a long list, or a long stretch of it, once the statement has read all of its pages.
    async fn cache_if_long(&mut self, context: &Context, node: EntityId) {
        let Edges::Paged(pages) = &mut self.edges else {
            return;
        };
        let is_complete = pages.unread.is_none() && pages.count >= SHORT_LIST;
        let Some((edge_type, chunks)) = pages.cacheable.take_if(|_| is_complete) else {
            return;
        };
        let name = context.edge_types.name(edge_type);
        let list = list_of(node, self.side.is_out, &name);
        let max_loaded = pages.count + SHORT_LIST;
        let is_of_huge_list = pages.count > MAX_JOINED_HALVES;
        if chunks == ALL_CHUNKS && !is_of_huge_list {
            let records = false;
            let wanted = Wanted { records, max_loaded };
            let load = |section: &mut Section| section.may_cache_long_list().then(|| section.halves(list, wanted))?;
            context.with_fetches(load).await;
            return;
        }
        let wanted = WantedChunk {
            max_loaded,
            is_of_huge_list,
        };
        for number in chunks {
            context
                .with_fetches(|section| section.cache_chunk(list, number, wanted))
                .await;
        }
    }
}

impl Pages {
    async fn read(&mut self, context: &Context, size: usize) -> Result<usize> {
        let Some(scan) = self.unread.take() else {
            return Ok(0);
        };
        // The first page has a fixed size, so that a repeated read finds it among the statement's answers.
        let size = if self.count == 0 { LEAST_PAGE } else { size };
        let page = context.page(limited(&scan, size)).await?;
        let (pairs, more) = page.parts()?;
        self.unread = more.first().cloned();
        self.count += pairs.len();
        for (key, _) in pairs {
            let (id, locator) = read::edge_of_half(key)?;
            self.ready.push_back(context.edge_types.pack(id, &locator));
        }
        context.work(1 + 2 * pairs.len()).await;
        Ok(pairs.len())
    }
}

pub(super) fn list_of(node: EntityId, is_out: bool, edge_type: &str) -> HalvesOf<'_> {
    HalvesOf {
        node,
        is_out,
        edge_type,
    }
}

/// Halves are ordered by type and far end, so the edges between two nodes are one short range.
pub fn range_of(node: EntityId, is_out: bool, edge_type: Option<&str>, to: Option<EntityId>) -> key::Range {
    let halves = if is_out { key::out_halves } else { key::in_halves };
    let halves = halves(node, edge_type);
    match to {
        Some(to) => halves.leading_to(to),
        None => halves,
    }
}

pub fn limited(scan: &Read, pairs: usize) -> Read {
    let mut scan = scan.clone();
    match &mut scan {
        Read::Scan { limit, .. } | Read::ScanSlots(read::SlotScan { limit, .. }) => *limit = Some(pairs),
        Read::ScanBack { limit, .. } => *limit = pairs,
        Read::Within { scan, .. } => **scan = limited(scan, pairs),
        Read::Get { .. } | Read::Ends { .. } | Read::Count(_) | Read::Search { .. } | Read::IncidentNodes { .. } => {}
    }
    scan
}
