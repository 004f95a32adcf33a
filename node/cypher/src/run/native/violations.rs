//! Looks for the entities that break a constraint, at one snapshot.

use kotoba_graph::id::Slot;
use kotoba_graph::key::index::{entity_of, fence};
use kotoba_graph::schema::{Rule, State, Violation};

use super::Rows;
use super::check::{PAGE_KEYS, expected_entries};
use crate::datum::Datum;
use crate::error::Result;
use crate::run::context::Context;
use crate::run::join::join;

/// Returns a row for each constraint that was online at the snapshot.
pub async fn all(context: &Context) -> Result<Rows> {
    let mut rows = Vec::new();
    for rule in &context.schema.rules {
        let is_online = rule.definition.kind.is_constraint() && rule.state == State::Online;
        if is_online && context.get(fence(0, rule.since)).await?.is_some() {
            rows.push(check_constraint(context, rule).await?);
        }
    }
    Ok(rows)
}

/// Returns the name of the constraint, the number of entities that break it, and one example.
async fn check_constraint(context: &Context, rule: &Rule) -> Result<Vec<Datum>> {
    let mut count = 0;
    let mut example = Datum::Null;
    let mut scans = rule.subjects(Slot::FIRST, Slot::LAST, PAGE_KEYS);
    while let Some(scan) = scans.pop() {
        let page = context.page(scan).await?;
        let (pairs, more) = page.parts()?;
        scans.extend_from_slice(more);
        for batch in pairs.chunks(context.batch_rows().max(1)) {
            let found = join(batch.iter().map(|(subject, _)| violation_by(context, rule, subject))).await?;
            for Violation(reason) in found.into_iter().flatten() {
                count += 1;
                example = reason.into();
            }
        }
    }
    Ok(vec![rule.name.as_str().into(), Datum::Integer(count), example])
}

/// Duplicates are found through the entries of the constraint, so a wrong index can hide or feign one.
async fn violation_by(context: &Context, rule: &Rule, subject: &[u8]) -> Result<Option<Violation>> {
    let entry = match expected_entries(context, rule, subject)
        .await?
        .map(|mut entries| entries.pop())
    {
        Ok(Some(entry)) => entry,
        Ok(None) => return Ok(None),
        Err(violation) => return Ok(Some(violation)),
    };
    let mut scans = vec![entry.rivals()];
    while let Some(scan) = scans.pop() {
        let page = context.page(scan).await?;
        let (rivals, more) = page.parts()?;
        if let Some((other, _)) = rivals.iter().find(|(key, _)| *key != entry.key) {
            return Ok(Some(rule.is_shared(&entry, entity_of(&entry.key)?, entity_of(other)?)));
        }
        scans.extend_from_slice(more);
    }
    Ok(None)
}
