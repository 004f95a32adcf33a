//! Deletes the entities of indexes with the option `expireAfter`, on the member that leads the meta group.
//!
//! One transaction finds candidates in the index. Another one reads them by id, tests them again, and deletes them. Its commit
//! thus conflicts with a renewal of these entities, but not with other writers of the index.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use kotoba_cypher::{Cell, Counters};
use kotoba_graph::key::DatabaseId;
use kotoba_graph::quoting::quoted;
use kotoba_graph::schema::{Definition, EXPIRING_MILLISECONDS, Rule};
use kotoba_graph::value::{LocalDateTime, Properties, Value};
use tokio::time::{Instant, sleep};
use tracing::warn;

use super::clocks::{Clocks, Lags};
use super::jobs::is_passing;
use super::listing::utc_time;
use super::{Duty, Subject};
use crate::Gateway;
use crate::cypher::{Failure, code};

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// After a pass without a backlog, the leader rests at least so many times as long as it has worked.
const REST_FACTOR: u32 = 4;
const CANDIDATES_OF_A_TURN: u64 = 20_000;
const ENTITIES_OF_A_TRANSACTION: usize = 200;
/// One transaction at a time disturbs clients least. From this delay on, it matters more that expiry keeps up.
const HURRY_AFTER: Duration = Duration::from_secs(60);
const TRANSACTIONS_IN_A_HURRY: usize = 4;
/// A datetime without a zone is read in the zone that reaches it last, which is UTC-12:00. It thus never expires early.
const LATEST_ZONE_MS: i64 = 12 * 3_600 * 1_000;
/// A turn ends after so many of its transactions have failed.
const FAILURES_OF_A_TURN: usize = 64;
const MAX_UNDELETABLE: usize = 1_000;
const RETRY_UNDELETABLE_AFTER: Duration = Duration::from_secs(600);

/// The entities of an index whose deletion has failed by itself, by their element ids. They must not hold up the others.
type Undeletable = BTreeMap<String, (Instant, Failure)>;

type UndeletableByIndex = BTreeMap<(DatabaseId, u32), Undeletable>;

/// One turn of one index.
struct Turn<'a> {
    gateway: &'a Arc<Gateway>,
    index: &'a Rule,
    after_ms: u64,
    /// The time that all clocks have reached.
    safe_ms: u64,
    undeletable: &'a mut Undeletable,
    oldest_ms: Option<i64>,
    /// The index may have more candidates than this turn has taken.
    has_more: bool,
    deleted: u64,
}

impl Gateway {
    /// Never returns.
    pub(super) async fn expire_entities(self: &Arc<Self>) {
        let (mut undeletable, mut said) = (UndeletableByIndex::new(), String::new());
        loop {
            let began = Instant::now();
            match self.expire_in_all_databases(&mut undeletable).await {
                Ok(true) => continue,
                Ok(false) => {}
                Err(failure) if failure.message == said => {}
                Err(failure) => {
                    said = failure.message;
                    warn!(error = said, "expiry waits");
                }
            }
            sleep((began.elapsed() * REST_FACTOR).clamp(LOOK_EVERY, 10 * LOOK_EVERY)).await;
        }
    }

    /// Gives each index one turn. Returns whether one of them has a backlog.
    async fn expire_in_all_databases(self: &Arc<Self>, undeletable: &mut UndeletableByIndex) -> Result<bool, Failure> {
        let mut indexes = Vec::new();
        for gateway in self.databases_to_automate() {
            if let Ok(schema) = gateway.schemas.get() {
                indexes.extend(
                    schema
                        .newest
                        .expiring_indexes()
                        .map(|index| (gateway.clone(), index.clone())),
                );
            }
        }
        let ids = Vec::from_iter(indexes.iter().map(|(gateway, index)| (gateway.database(), index.id)));
        undeletable.retain(|id, _| ids.contains(id));
        let unexpiring = &self.automation.shared.unexpiring;
        unexpiring.retain(&ids);
        // Another leader may have stored a lag since the last pass.
        let (mut lags, mut has_backlog) = (None, false);
        for ((gateway, index), id) in indexes.iter().zip(ids) {
            let Some(clocks) = self.clocks() else { break };
            let after_ms = index.expires_after_ms().unwrap_or(u64::MAX);
            let safe_ms = self.renew_lags(&mut lags, clocks).await?.safe_time_ms(clocks, after_ms);
            if !gateway.may_expire(index) {
                continue;
            }
            let mut turn = Turn {
                gateway,
                index,
                after_ms,
                safe_ms,
                undeletable: undeletable.entry(id).or_default(),
                oldest_ms: None,
                has_more: false,
                deleted: 0,
            };
            let outcome = self.take_turn(&mut turn, &mut lags).await;
            let remark = match &outcome {
                Ok(()) => unexpiring.renew(gateway, index).await,
                Err(_) => None,
            };
            turn.report(clocks, outcome.as_ref().err(), remark);
            has_backlog |= outcome.is_ok() && turn.has_more && turn.deleted > 0;
        }
        Ok(has_backlog)
    }

    fn may_expire(&self, index: &Rule) -> bool {
        let schema = self.schemas.get().map(|decoded| decoded.newest);
        schema.is_ok_and(|schema| {
            schema.is_expiring(index.id) && schema.is_usable(index) && self.why_paused(&schema).is_none()
        })
    }

    /// A member may have stamped a candidate after its clock was set back, so the clocks are asked again before the deletion.
    async fn take_turn(&self, turn: &mut Turn<'_>, lags: &mut Option<Lags>) -> Result<(), Failure> {
        let pages = turn.find_pages().await?;
        if pages.is_empty() {
            return Ok(());
        }
        let unknown = || Failure::new(code::UNAVAILABLE, "a majority of the members has not told its time");
        let clocks = self.next_clocks().await.ok_or_else(unknown)?;
        let safe_ms = self.renew_lags(lags, clocks).await?.safe_time_ms(clocks, turn.after_ms);
        turn.safe_ms = turn.safe_ms.min(safe_ms);
        turn.delete_pages(pages).await
    }
}

fn bounds_until(last_ms: i64) -> Properties {
    let last_local_time = LocalDateTime {
        seconds: last_ms.saturating_sub(LATEST_ZONE_MS).div_euclid(1_000),
        nanoseconds: 0,
    };
    let bounds = [
        ("firstNumber", Value::Integer(EXPIRING_MILLISECONDS.start)),
        ("lastNumber", Value::Integer(last_ms)),
        ("lastTime", utc_time(last_ms)),
        ("lastLocalTime", Value::LocalDateTime(last_local_time)),
    ];
    bounds.map(|(name, value)| (name.to_owned(), value)).into()
}

/// Returns the pattern that binds `e` to the entities of an index.
pub(super) fn pattern_of(definition: &Definition) -> String {
    let label = quoted(&definition.label);
    if definition.of_edges {
        format!("()-[e:{label}]->()")
    } else {
        format!("(e:{label})")
    }
}

/// Returns the expression for the indexed property of `e`.
pub(super) fn value_of(definition: &Definition) -> String {
    format!("e.{}", quoted(&definition.properties[0]))
}

/// Returns the conditions under which the entity `e` has expired. There is one for each type of its property.
fn conditions(definition: &Definition) -> Vec<String> {
    let value = value_of(definition);
    let mut conditions = vec![
        format!("{value} <= $lastTime"),
        format!("{value} >= $firstNumber AND {value} <= $lastNumber"),
    ];
    if definition.kind.has_strict_expiry() {
        conditions.push(format!("{value} <= $lastLocalTime"));
    }
    conditions
}

fn milliseconds_of(value: &Value) -> Option<i64> {
    match value {
        Value::Integer(integer) => Some(*integer),
        Value::Float(float) => Some(*float as i64),
        Value::DateTime(time) => Some(time.seconds.saturating_mul(1_000)),
        Value::LocalDateTime(time) => Some(time.seconds.saturating_mul(1_000).saturating_add(LATEST_ZONE_MS)),
        _ => None,
    }
}

impl Turn<'_> {
    /// `SHOW JOBS` shows the remark as the error if nothing has failed.
    fn report(&self, clocks: Clocks, failure: Option<&Failure>, remark: Option<String>) {
        let delay = self.delay_at(clocks.median_ms);
        let of_entity = self.undeletable.values().next().map(|(_, failure)| failure);
        let subject = Subject::Expiry(self.index.id);
        self.gateway.note_run(subject, delay, failure.or(of_entity));
        self.gateway.update_last_run(subject, |run| {
            run.expired += self.deleted;
            run.error = run.error.take().or(remark);
        });
    }

    /// Returns the element ids for each transaction of this turn.
    async fn find_pages(&mut self) -> Result<Vec<Vec<String>>, Failure> {
        let mut pages = Vec::new();
        for condition in conditions(&self.index.definition) {
            let mut ids = self.candidates(&condition).await?;
            // Neighbouring ids share a partition, and the blocks of its store.
            ids.sort_unstable();
            self.has_more |= ids.len() == self.max_candidates();
            pages.extend(ids.chunks(ENTITIES_OF_A_TRANSACTION).map(<[String]>::to_vec));
        }
        let undeletable = self.undeletable.iter();
        let to_retry = undeletable.filter(|(_, (tried, _))| tried.elapsed() > RETRY_UNDELETABLE_AFTER);
        pages.extend(to_retry.map(|(id, _)| vec![id.clone()]));
        Ok(pages)
    }

    fn max_candidates(&self) -> usize {
        self.gateway.query_limits.max_rows.min(CANDIDATES_OF_A_TURN) as usize
    }

    /// Returns how long ago the oldest candidate has expired, or else how far the slowest clock is behind.
    fn delay_at(&self, now_ms: u64) -> Duration {
        let due_ms = self
            .oldest_ms
            .map(|oldest_ms| self.after_ms.saturating_add_signed(oldest_ms));
        Duration::from_millis(now_ms.saturating_sub(due_ms.unwrap_or(self.safe_ms)))
    }

    async fn delete_pages(&mut self, mut pages: Vec<Vec<String>>) -> Result<(), Failure> {
        let is_late = self.delay_at(self.safe_ms) > HURRY_AFTER;
        let at_once = if is_late { TRANSACTIONS_IN_A_HURRY } else { 1 };
        let mut failures = 0;
        pages.reverse();
        while !pages.is_empty() {
            let taken = pages.split_off(pages.len().saturating_sub(at_once));
            let outcomes = join_all(taken.iter().map(|ids| self.delete(ids))).await;
            self.deleted += outcomes.iter().flatten().sum::<u64>();
            for (ids, outcome) in taken.into_iter().zip(outcomes) {
                let Err(failure) = outcome else {
                    self.undeletable.remove(&ids[0]);
                    continue;
                };
                failures += 1;
                if is_passing(&failure) || failures > FAILURES_OF_A_TURN {
                    return Err(failure);
                }
                pages.extend(self.narrow_down(ids, failure)?);
            }
        }
        Ok(())
    }

    /// Returns the halves of a page that has failed for a lasting reason. A single entity is noted as undeletable instead.
    fn narrow_down(&mut self, mut ids: Vec<String>, failure: Failure) -> Result<Vec<Vec<String>>, Failure> {
        if self.undeletable.len() >= MAX_UNDELETABLE && !self.undeletable.contains_key(&ids[0]) {
            return Err(failure);
        }
        if ids.len() > 1 {
            return Ok(vec![ids.split_off(ids.len() / 2), ids]);
        }
        let message = format!(
            "the entity with the element id {} cannot be deleted: {}",
            ids[0], failure.message
        );
        let failure = Failure::new(failure.code, message);
        self.undeletable.insert(ids.remove(0), (Instant::now(), failure));
        Ok(Vec::new())
    }

    /// Returns the element ids of some entities that meet a condition. Each partition gives its oldest ones first.
    ///
    /// An `ORDER BY` would read all entities that have the same time, in every turn.
    async fn candidates(&mut self, condition: &str) -> Result<Vec<String>, Failure> {
        let pattern = pattern_of(&self.index.definition);
        let value = value_of(&self.index.definition);
        let text = format!(
            "MATCH {pattern} WHERE {condition} AND NOT elementId(e) IN $ids \
             RETURN elementId(e), {value} LIMIT {}",
            self.max_candidates()
        );
        let skipped = Vec::from_iter(self.undeletable.keys().cloned());
        let (rows, _) = self.perform(text, &skipped).await?;
        let mut ids = Vec::with_capacity(rows.len());
        for row in rows {
            if let [Cell::Value(Value::String(id)), Cell::Value(value)] = &row[..] {
                self.oldest_ms = self.oldest_ms.into_iter().chain(milliseconds_of(value)).min();
                ids.push(id.clone());
            }
        }
        Ok(ids)
    }

    /// Returns the number of entities that were deleted.
    async fn delete(&self, ids: &[String]) -> Result<u64, Failure> {
        let definition = &self.index.definition;
        let has_expired = conditions(definition).join(" OR ");
        let (pattern, is_indexed) = match definition.of_edges {
            true => ("()-[e]->()", "true".to_owned()),
            false => ("(e)", format!("e:{}", quoted(&definition.label))),
        };
        // The planner does not look into the CASE, so it cannot read the index instead of the ids.
        let text = format!(
            "UNWIND $ids AS id MATCH {pattern} WHERE elementId(e) = id \
             AND CASE WHEN {is_indexed} THEN {has_expired} END DETACH DELETE e"
        );
        let (_, counters) = self.perform(text, ids).await?;
        Ok(match definition.of_edges {
            true => counters.relationships_deleted,
            false => counters.nodes_deleted,
        })
    }

    async fn perform(&self, text: String, ids: &[String]) -> Result<(Vec<Vec<Cell>>, Counters), Failure> {
        let mut parameters = bounds_until(self.safe_ms.cast_signed().saturating_sub_unsigned(self.after_ms));
        let ids = ids.iter().map(|id| Value::from(id.as_str()));
        parameters.insert("ids".to_owned(), Value::List(ids.collect()));
        let duty = Duty::Expiry { index: self.index.id };
        let (rows, summary) = self.gateway.perform(duty, text, parameters).await?;
        Ok((rows, summary.counters))
    }
}
