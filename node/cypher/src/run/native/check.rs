//! Compares the entries of each index with the records, at one snapshot. Each record's entry is looked for; what the index
//! holds beyond those that are found is surplus.

use kotoba_graph::id::Slot;
use kotoba_graph::key::{self, Key};
use kotoba_graph::schema::{Entry, Rule, Violation};
use kotoba_graph::{pick, read};

use super::Rows;
use crate::datum::Datum;
use crate::error::Result;
use crate::run::context::Context;
use crate::run::join::join;

pub(super) const PAGE_KEYS: usize = 256;

/// Of the indexes that are complete at the snapshot.
pub async fn all(context: &Context) -> Result<Rows> {
    let mut rows = Vec::new();
    for rule in context.schema.rules.iter().filter(|rule| rule.is_searched()) {
        if context.get(key::index::marker(Slot::FIRST, rule.id)).await?.is_some() {
            let (stored, (found, missing)) = (
                count_entries(context, rule).await?,
                look_for_entries(context, rule).await?,
            );
            let missing = missing + count_missing_markers(context, rule).await?;
            let counts = [stored, missing, stored - found].map(Datum::Integer);
            rows.push([rule.name.as_str().into()].into_iter().chain(counts).collect());
        }
    }
    Ok(rows)
}

/// Without its marker, a partition answers a search by a scan.
async fn count_missing_markers(context: &Context, rule: &Rule) -> Result<i64> {
    let slots = Vec::from_iter(context.schema.first_slots());
    let markers = join(slots.iter().map(|slot| context.get(key::index::marker(*slot, rule.id)))).await?;
    Ok(markers.iter().filter(|marker| marker.is_none()).count() as i64)
}

async fn count_entries(context: &Context, rule: &Rule) -> Result<i64> {
    let (mut count, mut scans) = (0, rule.stored_entries(Slot::FIRST, Slot::LAST, 4 * PAGE_KEYS));
    while let Some(scan) = scans.pop() {
        let page = context.page(scan).await?;
        let (pairs, more) = page.parts()?;
        count += pairs.len() as i64;
        scans.extend_from_slice(more);
    }
    Ok(count)
}

/// How many are found, and how many are missing.
async fn look_for_entries(context: &Context, rule: &Rule) -> Result<(i64, i64)> {
    let (mut found, mut missing, mut scans) = (0, 0, rule.subjects(Slot::FIRST, Slot::LAST, PAGE_KEYS));
    while let Some(scan) = scans.pop() {
        let page = context.page(scan).await?;
        let (mut pairs, more) = page.parts()?;
        scans.extend_from_slice(more);
        while let Some(batch) = pairs
            .split_off(..pairs.len().min(context.batch_rows()))
            .filter(|batch| !batch.is_empty())
        {
            for is_found in join(batch.iter().map(|(subject, _)| has_entries(context, rule, subject)))
                .await?
                .into_iter()
                .flatten()
            {
                *if is_found { &mut found } else { &mut missing } += 1;
            }
        }
    }
    Ok((found, missing))
}

/// A node with several labels of an index counts only under the first of them.
fn is_found_under_earlier_label(rule: &Rule, subject: &[u8], record: &[u8]) -> Result<bool> {
    let Key::Label { label, .. } = Key::decode(subject)? else {
        return Ok(false);
    };
    let mut earlier = rule.definition.labels().take_while(|earlier| **earlier != label);
    Ok(earlier.any(|earlier| pick::has_label(record, earlier).unwrap_or(false)))
}

/// Returns for each entry that an entity needs whether it is stored.
async fn has_entries(context: &Context, rule: &Rule, subject: &[u8]) -> Result<Vec<bool>> {
    let Ok(entries) = expected_entries(context, rule, subject).await? else {
        return Ok(vec![false]);
    };
    let mut are_stored = Vec::new();
    for entry in entries {
        are_stored.push(context.get(entry.key).await?.is_some_and(|value| value == entry.value));
    }
    Ok(are_stored)
}

/// Returns the entries that an entity should have in an index, or how its record breaks the constraint.
pub(super) async fn expected_entries(
    context: &Context,
    rule: &Rule,
    subject: &[u8],
) -> Result<std::result::Result<Vec<Entry>, Violation>> {
    let Some(key) = rule.record_key(subject)? else {
        return Ok(Ok(Vec::new()));
    };
    let missing = || read::Error::Missing {
        key: key::printable(&key),
    };
    let record = context.get(key.clone()).await?.ok_or_else(missing)?;
    if is_found_under_earlier_label(rule, subject, &record)? {
        return Ok(Ok(Vec::new()));
    }
    Ok(context.schema.entries_in(rule, &key, &record)?)
}
