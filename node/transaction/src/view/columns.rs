//! Builds the columns of a slot from the records and the edges of its nodes, and keeps them in the node cache.
//!
//! Every write of a record drops the slot's columns of properties, and every write of a half drops its degrees in that direction.
//! The first reader of a property after that only notes that it wants a column, and the second one builds it. A slot that is
//! written all the time therefore costs little more than it does without columns. Degrees are built by their first reader,
//! because that is much cheaper than loading the lists of the slot.

use std::collections::BTreeMap;

use kotoba_cache::summary::columns_of_slot;
use kotoba_graph::columns::{Column, ColumnBuilder, ColumnName, Columns, Listed};
use kotoba_graph::id::Slot;
use kotoba_graph::key::{self, DatabaseId};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::ScanLimits;
use kotoba_state::store::{Admit, Extract, Read as View, Scope};

use super::cached::CacheReader;

const ID_BYTES: usize = size_of::<u64>();
/// A column of a property is not built if that would load more keys. Its reader then loads them itself, and can pause meanwhile.
const MAX_LOADED_KEYS: usize = 2_048;
/// A column of degrees comes from a limited number of pages of halves, and lacks the nodes after them.
///
/// The limit grows with the nodes of the slot, because a load puts the nodes of a whole batch into one slot.
const MIN_PAGES_OF_HALVES: usize = 4;
const MAX_PAGES_OF_HALVES: usize = 64;
const NODES_PER_PAGE_OF_HALVES: usize = 32;
const PAGE_OF_HALVES: ScanLimits = ScanLimits {
    pairs: 4_096,
    bytes: 1 << 20,
};
/// The degrees of a slot may always evict other entries if they are at most this large. That is enough for a thousand nodes.
///
/// They are much smaller than the lists that they replace. A scan takes only free room, so a full cache would never get them.
const MAX_EVICTING_BYTES: usize = 16 << 10;

/// The degrees that a scan of the halves of one slot has found. A node is given by its number.
#[derive(Default)]
struct CountedHalves {
    /// A node has no degree if a page has ended within its halves. A node without halves has no entry.
    degrees: BTreeMap<u64, Option<usize>>,
    /// The scan has given up after this node.
    last_node: Option<u64>,
}

fn number_at(key: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_be_bytes(*key.get(at..)?.first_chunk()?))
}

impl CacheReader {
    /// `source` is what all stored keys of the slot begin with that the column comes from.
    pub fn column(
        &mut self,
        view: &dyn View,
        slot: Slot,
        source: &[u8],
        name: ColumnName,
    ) -> Option<(Column, Timestamp)> {
        let subject = columns_of_slot(source);
        let (columns, mut since) = match view.extract(Scope::Summary, &subject) {
            Some(extract) => (Columns(extract.bytes), extract.since),
            None => (Columns::default(), Timestamp(0)),
        };
        let builder = match (columns.find(name), name) {
            (Listed::Built(column), _) => return Some((column, since)),
            _ if !self.may_load => return None,
            (Listed::Absent, ColumnName::Property { .. }) => None,
            (Listed::Wanted, ColumnName::Property { label, property }) => {
                Some(self.build_values(view, slot, source, label, property, &mut since)?)
            }
            (Listed::Absent | Listed::Wanted, ColumnName::Degree { counts_loops, .. }) => {
                Some(self.build_degrees(view, slot, source, counts_loops, &mut since)?)
            }
        };
        let columns = columns.with(name, builder);
        let bytes = columns.0.clone();
        if matches!(name, ColumnName::Degree { .. }) && bytes.len() <= MAX_EVICTING_BYTES {
            view.keep_extract(Scope::Summary, &subject, Extract { bytes, since }, Admit::ByEvicting);
        } else {
            self.keep(view, Scope::Summary, &subject, bytes, since);
        }
        match columns.find(name) {
            Listed::Built(column) => Some((column, since)),
            Listed::Absent | Listed::Wanted => None,
        }
    }

    /// Builds the column of a property. Leaves out the nodes that have an intent. Raises `since` to the newest write of the others.
    fn build_values(
        &mut self,
        view: &dyn View,
        slot: Slot,
        source: &[u8],
        label: &str,
        property: &str,
        since: &mut Timestamp,
    ) -> Option<ColumnBuilder> {
        let (prefix, _) = key::label_everywhere(label).in_slot(slot);
        let (nodes, _) = self.ids(view, &DatabaseId::of(source).stored(prefix))?;
        let last_loaded_key = self.loaded_keys + MAX_LOADED_KEYS;
        let mut builder = ColumnBuilder::default();
        let mut key = source.to_vec();
        for node in nodes.iter() {
            key.truncate(source.len());
            key.extend(node.number().to_be_bytes());
            if let Some(record) = self.node(view, &key) {
                builder.add(node, &record.bytes, property);
                *since = record.since.max(*since);
            }
            (self.loaded_keys <= last_loaded_key).then_some(())?;
        }
        // Finding a cached entry takes about as long as loading a key in order.
        self.loaded_keys += nodes.iter().len();
        Some(builder)
    }

    /// Builds a column of degrees, unless a half has an intent. Raises `since` to the newest write of a half.
    fn build_degrees(
        &mut self,
        view: &dyn View,
        slot: Slot,
        source: &[u8],
        counts_loops: bool,
        since: &mut Timestamp,
    ) -> Option<ColumnBuilder> {
        let (prefix, _) = key::nodes_everywhere().in_slot(slot);
        let (nodes, _) = self.ids(view, &DatabaseId::of(source).stored(prefix))?;
        let max_pages = (nodes.iter().len() / NODES_PER_PAGE_OF_HALVES).clamp(MIN_PAGES_OF_HALVES, MAX_PAGES_OF_HALVES);
        let counted = self.count_halves(view, source, counts_loops, max_pages, since)?;
        let last_node = counted.last_node.unwrap_or(u64::MAX);
        let mut builder = ColumnBuilder::default();
        for node in nodes.iter().take_while(|node| node.number() <= last_node) {
            if let Some(degree) = counted.degrees.get(&node.number()).copied().unwrap_or(Some(0)) {
                builder.add_degree(node, degree);
            }
        }
        Some(builder)
    }

    /// Scans the halves of a slot in one direction. That takes far fewer seeks than loading each list, and fills no cache.
    fn count_halves(
        &mut self,
        view: &dyn View,
        source: &[u8],
        counts_loops: bool,
        max_pages: usize,
        since: &mut Timestamp,
    ) -> Option<CountedHalves> {
        let mut counted = CountedHalves::default();
        let mut from = source.to_vec();
        let end = key::end_of(source);
        for _ in 0..max_pages {
            let page = self.load_between(view, &from, &end, PAGE_OF_HALVES, true)?;
            *since = page.since.max(*since);
            for (half, _) in &page.pairs {
                // A half begins with its node. It ends with its far end and its edge.
                let node = number_at(half, source.len())?;
                let far_end = number_at(half, half.len().checked_sub(2 * ID_BYTES)?)?;
                if let Some(degree) = counted.degrees.entry(node).or_insert(Some(0)) {
                    *degree += usize::from(counts_loops || far_end != node);
                }
            }
            let Some(resume) = page.resume else {
                counted.last_node = None;
                break;
            };
            // This node is usually a hub, whose other halves are not worth scanning.
            let node = number_at(&resume, source.len())?;
            counted.degrees.insert(node, None);
            counted.last_node = Some(node);
            from = key::end_of(&resume[..source.len() + ID_BYTES]);
        }
        Some(counted)
    }
}
