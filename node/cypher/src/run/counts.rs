//! The counts of the graph at the snapshot. The transaction's own writes are not among them.

use std::collections::BTreeSet;
use std::mem;

use kotoba_graph::count::{Counted, Counts, Incidence};
use kotoba_graph::id::{ALL_SLOTS, Slot};
use kotoba_graph::key;
use kotoba_graph::read::{self, Read, SlotScan};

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
    if let Some((label, is_out)) = &count.label {
        return count_at_label(context, label, *is_out, &count.names).await.map(Some);
    }
    let counts = counts(context, count.counted, &count.names).await?;
    Ok(Some(match count.names.is_empty() {
        true => counts.total(),
        false => count.names.iter().map(|name| counts.of(name)).sum(),
    }))
}

async fn count_at_label(context: &Context, label: &str, is_out: bool, types: &BTreeSet<String>) -> Result<u64> {
    lock(&context.counted).insert(key::label_everywhere(label));
    let questions = types.iter().map(|edge_type| Incidence {
        is_out,
        edge_type: edge_type.clone(),
        counted_label: Some(label.to_owned()),
    });
    let mut sum = 0;
    let take = |count: &[u8]| {
        sum += u64::from_be_bytes(count.try_into().map_err(|_| read::Error::AnswerKind)?);
        Ok(())
    };
    ask_of_incidence(context, questions.collect(), ALL_SLOTS, take).await?;
    Ok(sum)
}

/// Puts questions to the partitions of some slots, and gives the values of all answers.
pub async fn ask_of_incidence(
    context: &Context,
    questions: Vec<Incidence>,
    (first, last): (Slot, Slot),
    mut take: impl FnMut(&[u8]) -> Result<()>,
) -> Result<()> {
    lock(&context.counted).extend(questions.iter().map(Incidence::halves));
    let mut reads = Vec::from_iter(questions.into_iter().map(|question| question.read(first, last)));
    while !reads.is_empty() {
        for page in join(mem::take(&mut reads).into_iter().map(|read| context.page(read))).await? {
            let (pairs, more) = page.parts()?;
            reads.extend_from_slice(more);
            for (_, value) in pairs {
                context.work_on(value.len()).await;
                take(value)?;
            }
        }
    }
    Ok(())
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
