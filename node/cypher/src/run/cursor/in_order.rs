//! Nodes by ascending `id()`. Keys are in that order within each slot, so the slots are merged: the first key of each is read, and
//! more of those that have a part in the next page.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_graph::id::{EntityId, SLOTS, Slot};
use kotoba_graph::key;
use kotoba_graph::read::Read;
use kotoba_graph::short_id;

use super::Cursor;
use super::scan::node_of;
use crate::datum::Datum;
use crate::error::Result;
use crate::meter::Charge;
use crate::plan::Column;
use crate::run::adjacency::limited;
use crate::run::batch::Batch;
use crate::run::context::{Context, lock};
use crate::run::join::{Boxed, join};

/// Of a node that is found, and of a slot that has more, beside its label.
const FOUND_BYTES: usize = 32;
const SLOT_BYTES: usize = 160;

pub struct ScanInOrder<'a> {
    context: &'a Context,
    column: Column,
    label: Option<&'a str>,
    unread: Vec<Unread>,
    /// By their short ids.
    found: BTreeSet<(u64, EntityId)>,
    charge: Charge,
}

/// The rest of a slot.
struct Unread {
    slot: Slot,
    /// No short id in it is smaller.
    least: u64,
    scan: Read,
}

impl<'a> ScanInOrder<'a> {
    pub async fn open(context: &'a Context, column: Column, label: Option<&'a str>, least: &Datum) -> Self {
        let least = match *least {
            Datum::Integer(least) => least.max(0).cast_unsigned(),
            Datum::Float(least) => least as u64,
            _ => 0,
        };
        let (added, examined) = lock(&context.changes).added_nodes(label);
        context.work(examined + usize::from(SLOTS)).await;
        let key_of = |node| label.map_or_else(|| key::node(node), |label| key::label(label, node));
        let slots = context.schema.options.slots;
        let ranges = short_id::ascending_from(least).filter(|nodes| slots.contains(nodes.start().slot()));
        let unread = ranges.map(|nodes| Unread {
            slot: nodes.start().slot(),
            least: nodes.start().to_short(),
            scan: Read::Scan {
                from: key_of(*nodes.start()),
                to: key::successor(&key_of(*nodes.end())),
                limit: None,
                keys_only: true,
            },
        });
        ScanInOrder {
            context,
            column,
            label,
            unread: unread.collect(),
            found: added.into_iter().map(|node| (node.to_short(), node)).collect(),
            charge: context.meter.open(),
        }
    }

    /// One round of reads; false where no slot can have a node among the first `size`.
    async fn read(&mut self, size: usize) -> Result<bool> {
        let context = self.context;
        context.work(self.unread.len() / 16 + size).await;
        let last = self.found.iter().nth(size - 1).map_or(u64::MAX, |(short, _)| *short);
        let behind = Vec::from_iter(self.unread.extract_if(.., |unread| unread.least < last));
        let mut shares = BTreeMap::<Slot, usize>::new();
        for (_, node) in self.found.iter().take(size) {
            *shares.entry(node.slot()).or_default() += 1;
        }
        let even_share = size.div_ceil(behind.len().max(1));
        let keys = |unread: &Unread| even_share + shares.get(&unread.slot).unwrap_or(&0);
        let pages = join(
            behind
                .iter()
                .map(|unread| context.page(limited(&unread.scan, keys(unread)))),
        )
        .await?;
        for (Unread { slot, mut least, .. }, page) in behind.into_iter().zip(&pages) {
            let (pairs, more) = page.parts()?;
            context.work(pairs.len()).await;
            let changes = lock(&context.changes);
            for (key, _) in pairs {
                let node = node_of(key)?;
                least = node.to_short();
                self.found
                    .extend((!changes.hides(node, self.label)).then_some((least, node)));
            }
            self.unread
                .extend(more.iter().cloned().map(|scan| Unread { slot, least, scan }));
        }
        let slot_bytes = SLOT_BYTES + 2 * self.label.map_or(0, str::len);
        self.charge
            .set(self.found.len() * FOUND_BYTES + self.unread.len() * slot_bytes)?;
        Ok(!pages.is_empty())
    }
}

impl Cursor for ScanInOrder<'_> {
    fn page(&mut self, size: usize) -> Boxed<'_, Result<Batch>> {
        Box::pin(async move {
            while self.read(size).await? {}
            let nodes = std::iter::from_fn(|| self.found.pop_first()).take(size);
            Ok(Batch::of_column(
                self.column,
                nodes.map(|(_, node)| Datum::Node(node)).collect(),
            ))
        })
    }

    fn is_done(&self) -> bool {
        self.unread.is_empty() && self.found.is_empty()
    }
}
