//! Finds the candidates for `CONTAINS` and `ENDS WITH` by a text index.

use kotoba_graph::key::index::Prefix;
use kotoba_graph::schema::{Method, Rule};
use kotoba_search::Ask;

use super::{Opened, values};
use crate::changes::Entity;
use crate::error::Result;
use crate::plan::Column;
use crate::run::context::{Context, lock};
use crate::run::search::Index;

/// If one of the sixteen parts of an index has so many matches, a scan is about as fast, and needs less memory.
const MAX_HITS_OF_A_PART: usize = 8_192;

/// Returns none if the snapshot lacks the index, or if too many strings match.
pub async fn open<'a>(
    context: &'a Context,
    column: Column,
    rule: &'a Rule,
    text: &str,
    at_end: bool,
) -> Result<Option<Opened<'a>>> {
    if !context.is_complete(rule.id).await? {
        return Ok(None);
    }
    let index = Index::of_stored_rows(context, rule, Method::Substrings).await;
    let ask = Ask::Substring {
        text: text.to_owned(),
        at_end,
        limit: MAX_HITS_OF_A_PART,
    };
    let parts = index.hits(ask).await?;
    if parts.iter().any(|hits| hits.len() >= MAX_HITS_OF_A_PART) {
        return Ok(None);
    }
    let stored = parts.iter().flatten().map(|hit| index.entity_of(hit));
    let mut entities: Vec<Entity> = stored.collect::<Result<_>>()?;
    entities.sort_unstable_by_key(Entity::id);
    entities.extend(lock(&context.changes).indexed(&Prefix::of_search(rule.id).range(&[])));
    context.work(entities.len()).await;

    let mut charge = context.meter.open();
    charge.add(size_of_val(&entities[..]))?;
    let found = entities.into_iter().map(move |entity| {
        charge.release(size_of::<Entity>());
        entity.into_datum()
    });
    Ok(Some(values(column, found)))
}
