//! Counts the values that an index with expiry never deletes, for the health and for `SHOW JOBS`.
//!
//! Such values were stored before their index, or the index is older than format level 5. Only the meta leader counts them. It
//! reads the ranges of the index in which a mistaken time would be, so the work does not grow with the valid values.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_cypher::Cell;
use kotoba_graph::key::DatabaseId;
use kotoba_graph::schema::{EXPIRING_MILLISECONDS, Rule};
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::LEVEL_OF_STRICT_EXPIRY;
use tokio::time::Instant;

use super::Duty;
use super::expiry::{pattern_of, value_of};
use crate::Gateway;
use crate::cypher::Failure;

const COUNT_EVERY: Duration = Duration::from_secs(60);
/// The count of each range of an index stops here.
const MAX_OF_A_RANGE: usize = 10_000;

/// The last count of each index, by its database and its id.
#[derive(Default)]
pub(super) struct Counts(Mutex<BTreeMap<(DatabaseId, u32), Count>>);

#[derive(Clone, Copy)]
struct Count {
    values: u64,
    is_of_older_index: bool,
    at: Instant,
}

impl Counts {
    fn all(&self) -> MutexGuard<'_, BTreeMap<(DatabaseId, u32), Count>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Forgets all indexes but these.
    pub fn retain(&self, indexes: &[(DatabaseId, u32)]) {
        self.all().retain(|id, _| indexes.contains(id));
    }

    /// Counts the values of an index if that is due. Returns what `SHOW JOBS` says about them.
    pub async fn renew(&self, gateway: &Arc<Gateway>, index: &Rule) -> Option<String> {
        // Below this level, creating the index again would change nothing.
        if gateway.schemas.level() < LEVEL_OF_STRICT_EXPIRY {
            return None;
        }
        let id = (gateway.database(), index.id);
        let last = self.all().get(&id).copied();
        let count = match last {
            Some(last) if last.at.elapsed() < COUNT_EVERY => last,
            _ => {
                // After a failure, the last number stands until the next attempt.
                let counted = count_values(gateway, index).await;
                Count {
                    values: counted.unwrap_or(last.map_or(0, |last| last.values)),
                    is_of_older_index: !index.definition.kind.has_strict_expiry(),
                    at: Instant::now(),
                }
            }
        };
        self.all().insert(id, count);
        describe(count.values, count.is_of_older_index)
    }
}

/// Returns a line for the health if this member has counted values that never expire.
///
/// It names no database and no index, because the health is also shown to users who may not access them.
pub fn unexpiring_finding(gateway: &Gateway) -> Option<String> {
    let counts = gateway.automation.shared.unexpiring.all();
    let values = counts.values().map(|count| count.values).sum();
    let has_older_index = counts.values().any(|count| count.values > 0 && count.is_of_older_index);
    describe(values, has_older_index).map(|text| format!("{text}; SHOW JOBS in each database names the indexes"))
}

fn describe(values: u64, has_older_index: bool) -> Option<String> {
    let what_to_do = if has_older_index {
        "an index from before release 0.6.0 keeps datetimes without a zone, so drop the index and create it again, and \
         convert all other values into datetimes"
    } else {
        "convert them into datetimes"
    };
    (values > 0)
        .then(|| format!("at least {values} of the values with the option expireAfter never expire: {what_to_do}"))
}

async fn count_values(gateway: &Arc<Gateway>, index: &Rule) -> Result<u64, Failure> {
    let mut ranges = vec![
        format!("< {}", EXPIRING_MILLISECONDS.start),
        format!(">= {}", EXPIRING_MILLISECONDS.end),
        ">= ''".to_owned(),
        ">= date('0001-01-01')".to_owned(),
    ];
    if !index.definition.kind.has_strict_expiry() {
        ranges.push(">= localdatetime('0001-01-01T00:00')".to_owned());
    }
    let pattern = pattern_of(&index.definition);
    let value = value_of(&index.definition);
    let mut values = 0;
    for range in ranges {
        let text = format!("MATCH {pattern} WHERE {value} {range} WITH e LIMIT {MAX_OF_A_RANGE} RETURN count(*)");
        let duty = Duty::Expiry { index: index.id };
        let (rows, _) = gateway.perform(duty, text, Properties::new()).await?;
        if let Some([Cell::Value(Value::Integer(count))]) = rows.first().map(Vec::as_slice) {
            values += count.unsigned_abs();
        }
    }
    Ok(values)
}
