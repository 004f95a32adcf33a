//! The labels and the types of edges that the graph has at the snapshot. The transaction's own writes are not among them.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_graph::key::{self, Key, SlotRange};
use kotoba_graph::read::{self, Read, SlotScan};

use super::Rows;
use crate::datum::Datum;
use crate::error::Result;
use crate::run::context::Context;
use crate::run::join::join;

const PAGE_KEYS: usize = 1_024;

/// Each label that is found divides the range that is left in two, so a label costs two looks at each slot, whatever its size.
pub async fn labels(context: &Context) -> Result<Rows> {
    let (mut labels, mut open) = (BTreeSet::new(), vec![key::labels_everywhere()]);
    while let Some(range) = open.pop() {
        let Some(label) = any_label(context, &range).await? else {
            continue;
        };
        let own = key::label_everywhere(&label);
        let halves = [(range.suffix_from, own.suffix_from), (own.suffix_to, range.suffix_to)];
        open.extend(halves.map(|(suffix_from, suffix_to)| SlotRange { suffix_from, suffix_to }));
        labels.insert(label);
    }
    Ok(labels.into_iter().map(|label| vec![label.into()]).collect())
}

async fn any_label(context: &Context, range: &SlotRange) -> Result<Option<String>> {
    let mut scans = vec![Read::ScanSlots(SlotScan::everywhere(range.clone(), 1, true))];
    while let Some(scan) = scans.pop() {
        let page = context.page(scan).await?;
        let (pairs, more) = page.parts()?;
        if let Some((found, _)) = pairs.first()
            && let Key::Label { label, .. } = Key::decode(found)?
        {
            return Ok(Some(label));
        }
        scans.extend_from_slice(more);
    }
    Ok(None)
}

/// With their counts. The keys of all edges are read.
pub async fn edge_types(context: &Context) -> Result<Rows> {
    let mut counts = BTreeMap::<String, i64>::new();
    let mut scans = vec![Read::ScanSlots(SlotScan::everywhere(
        key::out_halves_everywhere(),
        PAGE_KEYS,
        true,
    ))];
    while !scans.is_empty() {
        for page in join(std::mem::take(&mut scans).into_iter().map(|scan| context.page(scan))).await? {
            let (pairs, more) = page.parts()?;
            scans.extend_from_slice(more);
            context.work(2 * pairs.len()).await;
            for (half, _) in pairs {
                *counts.entry(read::edge_of_half(half)?.1.edge_type).or_default() += 1;
            }
        }
    }
    Ok(counts
        .into_iter()
        .map(|(name, count)| vec![name.into(), Datum::Integer(count)])
        .collect())
}
