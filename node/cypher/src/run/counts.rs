//! The counts of the graph at the snapshot. The transaction's own writes are not among them.

use std::collections::BTreeSet;
use std::mem;

use kotoba_graph::count::{Counted, Counts};
use kotoba_graph::key;
use kotoba_graph::read::{Read, SlotScan};

use super::context::{Context, lock};
use super::join::join;
use crate::error::Result;
use crate::plan::Count;

const PAGE_KEYS: usize = 1_024;
/// What an entry of [`Counts`] takes beside its name.
const NAME_BYTES: usize = 64;

/// Returns none if the count needs a scan.
pub async fn kept_count(context: &Context, count: &Count) -> Result<Option<u64>> {
    let is_kept = match count.label {
        Some(_) => context.keeps_summaries,
        None => context.keeps_counts,
    };
    if !is_kept || !lock(&context.changes).is_empty() {
        return Ok(None);
    }
    let mut counts = counts(context, count.counted, &count.names).await?;
    if let Some(label) = &count.label {
        lock(&context.counted).insert(key::label_everywhere(label));
        counts = counts.with_label(label);
    }
    Ok(Some(match count.names.is_empty() {
        true => counts.total(),
        false => count.names.iter().map(|name| counts.of(name)).sum(),
    }))
}

/// Where members may keep no counts, all keys are read.
/// The caller must use only the counts of `names`, unless that is empty.
pub async fn counts(context: &Context, counted: Counted, names: &BTreeSet<String>) -> Result<Counts> {
    // The keys of relationships are not ordered by type, so a count of one type depends on all of them.
    if counted == Counted::Labels && !names.is_empty() {
        lock(&context.counted).extend(names.iter().map(|label| key::label_everywhere(label)));
    } else {
        lock(&context.counted).insert(counted.range());
    }
    let mut reads = vec![match context.keeps_counts {
        true => counted.read(),
        false => Read::ScanSlots(SlotScan::everywhere(counted.range(), PAGE_KEYS, true)),
    }];
    let (mut counts, mut charge) = (Counts::default(), context.meter.open());
    while !reads.is_empty() {
        for page in join(mem::take(&mut reads).into_iter().map(|read| context.page(read))).await? {
            let (pairs, more) = page.parts()?;
            reads.extend_from_slice(more);
            context.work(2 * pairs.len()).await;
            let own = match context.keeps_counts {
                true => Counts::of_answer(pairs)?,
                false => Counts::of_keys(pairs)?,
            };
            let new_names = own.0.keys().filter(|name| counts.of(name) == 0);
            charge.add(new_names.map(|name| NAME_BYTES + name.len()).sum())?;
            counts.add(own);
        }
    }
    Ok(counts)
}
