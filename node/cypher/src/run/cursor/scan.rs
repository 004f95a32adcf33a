//! Scans the nodes of a label, or all nodes, in the order of their keys. The transaction's own nodes come last.
//!
//! A slot is read from a node cache, for which remote slots are fetched. If that fails, all remote partitions are read page by
//! page at the same time.

use std::collections::VecDeque;

use kotoba_graph::id::{ALL_SLOTS, EntityId, Slot};
use kotoba_graph::key::{self, Key};
use kotoba_graph::read::{self, Pair, Read, SlotScan};

use super::Cursor;
use crate::error::Result;
use crate::plan::Column;
use crate::run::adjacency::limited;
use crate::run::batch::Batch;
use crate::run::context::{Context, lock};
use crate::run::join::{Boxed, join};
use crate::run::local::{MAX_FETCHES, Section};

/// Keys from each partition. Pages grow by a fixed rule, so that a scan that is repeated finds them in the cache.
const FIRST_PAGE: usize = 32;
const LAST_PAGE: usize = 512;
/// A scan fetches at least so many slots in a round.
const LEAST_FETCHED_SLOTS: u16 = 16;
/// It fetches so many slots for each one that it has passed since its last fetch.
const FETCHED_PER_PASSED: u16 = 4;
/// A statement may scan a label for each of its rows. It remembers the small ones, whose scans mostly visit empty slots.
const MAX_REMEMBERED_NODES: usize = 1_024;
const MAX_REMEMBERED_LABELS: usize = 16;

pub struct Scan<'a> {
    context: &'a Context,
    column: Column,
    label: Option<String>,
    /// The parts of the scan, in the order of their keys.
    stretches: VecDeque<Stretch>,
    /// The stored nodes so far, as long as they may be remembered.
    seen: Option<Vec<EntityId>>,
    has_own_nodes: bool,
    page_keys: usize,
    /// The slot at which the last fetch began, and the number of fetches that began there.
    last_fetch: (Slot, u8),
}

/// Nodes that were found, and the keys that follow them.
#[derive(Default)]
struct Stretch {
    found: VecDeque<EntityId>,
    unread: Option<SlotScan>,
}

impl<'a> Scan<'a> {
    pub fn new(context: &'a Context, column: Column, label: Option<&str>, slots: (Slot, Slot)) -> Self {
        let range = label.map_or_else(key::nodes_everywhere, key::label_everywhere);
        let own_slots = context.schema.options.slots.intersect(slots);
        let scan = own_slots.map(|(first, last)| SlotScan {
            first,
            last,
            ..SlotScan::everywhere(range, FIRST_PAGE, true)
        });
        let label = label.map(str::to_owned);
        let may_remember = slots == ALL_SLOTS && !context.reads_input_of_batches();
        let remembered = lock(&context.reads)
            .small_labels
            .get(&label)
            .filter(|_| may_remember)
            .cloned();
        let seen = (may_remember && remembered.is_none()).then(Vec::new);
        let whole = Stretch {
            unread: scan.filter(|_| remembered.is_none()),
            found: remembered.unwrap_or_default().into(),
        };
        Scan {
            context,
            column,
            label,
            seen,
            stretches: [whole].into(),
            has_own_nodes: false,
            page_keys: FIRST_PAGE,
            last_fetch: (own_slots.unwrap_or(slots).0, 0),
        }
    }

    async fn next_nodes(&mut self, size: usize) -> Result<Batch> {
        let context = self.context;
        let mut nodes = Vec::new();
        while nodes.len() < size
            && let Some(front) = self.stretches.front_mut()
        {
            if !front.found.is_empty() {
                let before = nodes.len();
                nodes.extend(front.found.drain(..front.found.len().min(size - before)));
                self.seen.take_if(|seen| {
                    seen.extend(&nodes[before..]);
                    seen.len() > MAX_REMEMBERED_NODES
                });
            } else if front.unread.is_none() {
                self.stretches.pop_front();
            } else if !context
                .locally(|section| front.read_locally(section, size - nodes.len()))
                .await?
            {
                if !nodes.is_empty() {
                    break;
                }
                if !Box::pin(self.fetch_slots()).await {
                    self.read_pages().await?;
                }
            }
            if self.stretches.is_empty() && !self.has_own_nodes {
                self.remember();
                self.add_own_nodes().await;
            }
        }
        let changes = lock(&context.changes);
        if !changes.is_empty() {
            nodes.retain(|node| !changes.hides(*node, self.label.as_deref()));
        }
        Ok(Batch::of_nodes(self.column, nodes))
    }

    fn remember(&mut self) {
        let small_labels = &mut lock(&self.context.reads).small_labels;
        if let Some(seen) = self.seen.take().filter(|_| small_labels.len() < MAX_REMEMBERED_LABELS) {
            small_labels.insert(self.label.clone(), seen);
        }
    }

    async fn add_own_nodes(&mut self) {
        self.has_own_nodes = true;
        let (added, examined) = lock(&self.context.changes).added_nodes(self.label.as_deref());
        self.context.work(examined).await;
        let found = VecDeque::from(added);
        self.stretches
            .extend((!found.is_empty()).then_some(Stretch { found, unread: None }));
    }

    /// Fetches the slot that the first stretch has missed, and some later ones. Returns false if that slot cannot be fetched.
    async fn fetch_slots(&mut self) -> bool {
        let Some(scan) = self.stretches.front().and_then(|front| front.unread.as_ref()) else {
            return false;
        };
        let (earlier, fetches) = self.last_fetch;
        let passed = scan.first.number().saturating_sub(earlier.number());
        let fetches = if passed == 0 { fetches } else { 0 };
        let count = LEAST_FETCHED_SLOTS.max(FETCHED_PER_PASSED * passed);
        let ask = |section: &mut Section| {
            let (mut prefix, _) = scan.range.in_slot(scan.first);
            let numbers = (scan.first.number()..=scan.last.number()).take(count.into());
            for slot in numbers.filter_map(Slot::new) {
                if !section.graph().is_none_or(|graph| graph.has_slot(slot)) {
                    prefix[..2].copy_from_slice(&slot.number().to_be_bytes());
                    section.ids(&prefix);
                }
                if !section.awaits_round {
                    return false;
                }
            }
            true
        };
        if fetches == MAX_FETCHES || !self.context.locally(ask).await {
            return false;
        }
        self.last_fetch = (scan.first, fetches + 1);
        self.context.next_round().await;
        true
    }

    /// Reads a page of the first stretch, and of each later one that is neither local nor has nodes left.
    async fn read_pages(&mut self) -> Result<()> {
        let (context, page_keys) = (self.context, self.page_keys);
        self.page_keys = (4 * page_keys).min(LAST_PAGE);
        let stretches = &mut self.stretches;
        let take_scans = |section: &mut Section| {
            Vec::from_iter(stretches.iter_mut().enumerate().map(|(position, stretch)| {
                let is_local = |scan: &SlotScan, section: &mut Section| {
                    section.graph().is_some_and(|graph| graph.has_slot(scan.first))
                };
                let is_empty = stretch.found.is_empty();
                stretch
                    .unread
                    .take_if(|scan| position == 0 || is_empty && !is_local(scan, section))
            }))
        };
        let scans = context.locally(take_scans).await;
        let read = |scan: &SlotScan| context.page(limited(&Read::ScanSlots(scan.clone()), page_keys));
        let mut pages = join(scans.iter().flatten().map(read)).await?.into_iter();
        for (stretch, scan) in std::mem::take(&mut self.stretches).into_iter().zip(&scans) {
            match scan.as_ref().and_then(|_| pages.next()) {
                Some(page) => {
                    let (pairs, more) = page.parts()?;
                    self.stretches.extend(stretches_of(pairs, more)?);
                    context.work(pairs.len()).await;
                }
                None => self.stretches.push_back(stretch),
            }
        }
        Ok(())
    }
}

impl Stretch {
    /// Reads slots until it has about so many nodes. Returns false if the next slot cannot be read locally.
    fn read_locally(&mut self, section: &mut Section, wanted: usize) -> Result<bool> {
        let Some(scan) = &mut self.unread else {
            return Ok(true);
        };
        let listed = section.lists_reads().then(|| scan.clone());
        let (mut prefix, _) = scan.range.in_slot(scan.first);
        let mut has_read = false;
        let mut is_done = false;
        while !is_done && self.found.len() < wanted && !section.is_spent() {
            prefix[..2].copy_from_slice(&scan.first.number().to_be_bytes());
            let Some(ids) = section.scanned_ids(&prefix) else {
                break;
            };
            has_read = true;
            section.units += ids.iter().len() / 16;
            let after = scan.after.take().map(|key| node_of(&key)).transpose()?;
            let mut rest = ids.iter().skip_while(|id| Some(*id) <= after).peekable();
            // A transaction conflicts with every write in the range that it has read, so it takes no more than it needs.
            let most = if listed.is_some() {
                wanted.max(FIRST_PAGE)
            } else {
                usize::MAX
            };
            self.found.extend(rest.by_ref().take(most));
            match (rest.peek().and(self.found.back()), scan.first.next()) {
                (Some(last), _) => scan.after = Some([&prefix[..], &last.number().to_be_bytes()].concat()),
                (None, Some(next)) if next <= scan.last => scan.first = next,
                (None, _) => is_done = true,
            }
        }
        self.unread.take_if(|_| is_done);
        if let Some(listed) = listed.filter(|_| has_read) {
            section.list(self.found.len(), || {
                (Read::ScanSlots(listed), self.unread.clone().map(Read::ScanSlots))
            });
        }
        Ok(has_read)
    }
}

/// Splits the answer of several partitions where one of them has more.
fn stretches_of(mut pairs: &[Pair], more: &[Read]) -> Result<Vec<Stretch>> {
    let unread = more.iter().map(|read| match read {
        Read::ScanSlots(scan) => Ok(Some(scan.clone())),
        _ => Err(read::Error::AnswerKind),
    });
    let mut stretches = Vec::new();
    for unread in unread.chain([Ok(None)]) {
        let unread = unread?;
        let last = unread
            .as_ref()
            .map_or(Slot::LAST, |scan| scan.last)
            .number()
            .to_be_bytes();
        let (own, later) = pairs.split_at(pairs.partition_point(|(key, _)| key.get(..2) <= Some(&last[..])));
        pairs = later;
        let found = own.iter().map(|(key, _)| node_of(key)).collect::<Result<_>>()?;
        stretches.push(Stretch { found, unread });
    }
    Ok(stretches)
}

/// Returns the node of its record's key, or of the key of one of its labels.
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
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(self.next_nodes(size))
    }

    fn is_done(&self) -> bool {
        self.stretches.is_empty()
    }
}
