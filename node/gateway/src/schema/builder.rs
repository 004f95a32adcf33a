//! Takes indexes and constraints from state to state, on the member that leads the meta group.
//!
//! Every step can be repeated, and its transactions conflict with the next version's fence. So a new leader goes on where the
//! catalogue says, and a deposed one does no harm.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use kotoba_graph::id::Slot;
use kotoba_graph::key::index::RULES;
use kotoba_graph::schema::{Rule, Schema, State, Violation};
use kotoba_state::kv::Op;
use kotoba_state::meta::{
    Catalogue, ClusterSchema, DatabasePhase, LEVEL_OF_RECORDED_OWNERS, LEVEL_OF_SCHEMA_HISTORY, LayoutVersion,
};
use kotoba_transaction::{CommitError, Writes};
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use super::Decoded;
use super::fill::Fill;
use super::marker_copies::Copied;
use crate::Gateway;

/// A member looks so often whether it has become the leader, and waits so long after a failure.
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// After so long a rule's progress is stored, and the next rule has its turn.
const TURN: Duration = Duration::from_millis(500);
pub(super) const SLOTS_AT_ONCE: u16 = 64;
/// A failed constraint is dropped after this time. Until then, a client that waits for it can read why it has failed.
const KEEP_FAILED_FOR: Duration = Duration::from_secs(5);

/// What the builder remembers of one database.
#[derive(Default)]
struct Building {
    /// When this member first saw each failed constraint.
    failed_since: BTreeMap<u32, Instant>,
    copied: Copied,
    /// The revision of the schema, the layout and the format level at which nothing was left to do.
    settled: Option<(u64, LayoutVersion, u32)>,
    /// The history of the schema is known to have the owners of the jobs.
    has_recorded_owners: bool,
}

impl Gateway {
    /// Supervises this member's transactions, and does the meta leader's work on indexes, databases, old records and jobs. Never returns.
    pub fn work_in_background(self: Arc<Self>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let loops: [BoxFuture<'_, ()>; 7] = [
                self.build_indexes(),
                Box::pin(self.build_in_other_databases()),
                Box::pin(self.manage_databases()),
                Box::pin(self.separate_in_background()),
                Box::pin(self.copy_databases()),
                Box::pin(self.supervise_transactions()),
                Box::pin(self.run_automation()),
            ];
            join_all(loops).await;
        })
    }

    /// The databases take turns. One whose schema has not changed costs a comparison.
    async fn build_in_other_databases(&self) {
        let (mut all, mut said) = (BTreeMap::<u32, Building>::new(), String::new());
        loop {
            let catalogue = self.schemas.catalogue();
            all.retain(|number, _| catalogue.databases.get(*number).is_some());
            let is_leader = self.schemas.meta.is_leader();
            for (number, row) in catalogue.databases.existing().take_while(|_| is_leader) {
                let (building, seen) = (
                    all.entry(number).or_default(),
                    (row.schema.revision, catalogue.layout_version(), catalogue.level),
                );
                if row.phase != DatabasePhase::Ready || row.schema.bytes.is_empty() || building.settled == Some(seen) {
                    continue;
                }
                let stepped = async {
                    let gateway = self.other_database(number)?;
                    let schema = gateway.schemas.get()?.newest;
                    gateway.step_all(&schema, building).await?;
                    Ok(schema.fenced == schema.version && schema.rules.iter().all(|rule| rule.state == State::Online))
                };
                match stepped.await {
                    Ok(is_settled) => building.settled = is_settled.then_some(seen),
                    Err(CommitError::Dropped) => {}
                    Err(error) if std::mem::replace(&mut said, error.to_string()) == said => {}
                    Err(error) => warn!(%error, database = row.name, "the work on indexes waits"),
                }
            }
            let has_changed = |now: &Catalogue| now.databases.counters != catalogue.databases.counters;
            self.schemas.wait_for(Instant::now() + LOOK_EVERY, has_changed).await;
        }
    }

    async fn step_all(&self, schema: &Schema, building: &mut Building) -> Result<(), CommitError> {
        // Backups and copies read the history, in which release 0.5.0 has left out the owners.
        if !building.has_recorded_owners && self.schemas.level() >= LEVEL_OF_RECORDED_OWNERS {
            if schema.fenced == schema.version && schema.automation.jobs.values().any(|job| job.owner.is_some()) {
                self.write_fences(schema).await?;
            }
            building.has_recorded_owners = schema.fenced == schema.version;
        }
        self.step_schema(schema).await?;
        self.drop_failed_constraints(schema, &mut building.failed_since).await?;
        self.copy_markers(schema, &mut building.copied).await
    }

    fn build_indexes(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let mut said = String::new();
            let mut has_history = false;
            let mut building = Building::default();
            loop {
                let stepped = async {
                    let Decoded { revision, newest, .. } = self.schemas.get()?;
                    if self.schemas.meta.is_leader() {
                        // The history of an upgraded cluster begins with the rules that it has now.
                        if !has_history && self.keeps_schema_history() && newest.fenced > 0 {
                            self.write_fences(&newest).await?;
                            has_history = true;
                            return Ok(None);
                        }
                        self.step_all(&newest, &mut building).await?;
                    }
                    Ok::<_, CommitError>(Some(revision))
                };
                match stepped.await {
                    Ok(None) => {}
                    Ok(Some(revision)) => drop(self.schemas.changed_since(revision, Instant::now() + LOOK_EVERY).await),
                    Err(error) => {
                        if std::mem::replace(&mut said, error.to_string()) != said {
                            warn!(%error, "the work on indexes waits");
                        }
                        sleep(LOOK_EVERY).await;
                    }
                }
            }
        })
    }

    async fn step_schema(&self, schema: &Schema) -> Result<(), CommitError> {
        if schema.fenced < schema.version {
            return self.write_fences(schema).await;
        }
        for rule in &schema.rules {
            let Some(next) = self.step_rule(schema, rule).await? else {
                continue;
            };
            let is_as_it_was = |now: &Schema| now.rule(rule.id) == Some(rule);
            let store = |now: &mut Schema| match &next {
                _ if !is_as_it_was(now) => {}
                Next::State(state) => now.set_state(rule.id, state.clone()),
                Next::Forgotten => now.forget(rule.id),
            };
            self.schemas.change(store).await?;
            if let Next::State(state @ (State::Online | State::Failed(_))) = &next {
                info!(
                    name = rule.name,
                    is_online = *state == State::Online,
                    "an index or a constraint is built"
                );
            }
        }
        Ok(())
    }

    async fn drop_failed_constraints(
        &self,
        schema: &Schema,
        failed_since: &mut BTreeMap<u32, Instant>,
    ) -> Result<(), CommitError> {
        failed_since.retain(|id, _| schema.rule(*id).is_some());
        // A restore reports the constraints that have failed when it ends.
        if self.closed_because().is_some() {
            return Ok(());
        }
        for rule in &schema.rules {
            if let State::Failed(reason) = &rule.state
                && failed_since.entry(rule.id).or_insert_with(Instant::now).elapsed() > KEEP_FAILED_FOR
            {
                self.schemas.change(|now| now.drop_failed(rule.id)).await?;
                info!(
                    name = rule.name,
                    reason, "a constraint that could not be created is dropped"
                );
            }
        }
        Ok(())
    }

    fn keeps_schema_history(&self) -> bool {
        self.schemas.level() >= LEVEL_OF_SCHEMA_HISTORY
    }

    /// The commit timestamp is the moment at which the version takes effect, so its rules are recorded with it.
    async fn write_fences(&self, schema: &Schema) -> Result<(), CommitError> {
        let op = |(key, is_put)| (key, if is_put { Op::Put(Vec::new()) } else { Op::Delete });
        let mut writes = Writes {
            writes: schema.fence_writes().into_iter().map(op).collect(),
            conditions: Vec::new(),
            schema_version: Some(schema.version),
            author: None,
        };
        let turn = self.rules_turn.lock().await;
        let snapshot = self.coordinator.take_snapshot().await?;
        if self.keeps_schema_history() {
            let before = self.version_at(&RULES, snapshot).await?.value.unwrap_or_default();
            let mut all = ClusterSchema::decode(&before).map_err(|error| CommitError::Broken(error.to_string()))?;
            *all.rules_mut(self.database().0).ok_or(CommitError::Dropped)? = schema.for_followers().encode();
            if all.encode() != before {
                writes.writes.insert(RULES.to_vec(), Op::Put(all.encode()));
            }
        }
        if writes.writes.is_empty() {
            return Ok(());
        }
        self.coordinator.resume(snapshot, Vec::new()).commit(writes).await?;
        drop(turn);
        Ok(self
            .schemas
            .change(|now| now.fenced = now.fenced.max(schema.version))
            .await?)
    }

    async fn step_rule(&self, schema: &Schema, rule: &Rule) -> Result<Option<Next>, CommitError> {
        let (mut next_slot, removes) = match rule.state {
            State::Online | State::Failed(_) => return Ok(None),
            State::Dropping => return Ok(Some(Next::State(State::Removing { next_slot: 0 }))),
            State::Building { next_slot } => (next_slot, false),
            State::Removing { next_slot } => (next_slot, true),
        };
        let (coordinator, began) = (&*self.coordinator, Instant::now());
        let fill = Fill {
            coordinator,
            schema,
            rule,
        };
        if !removes && next_slot == 0 && fill.has_no_subjects().await? {
            return Ok(Some(Next::State(State::Online)));
        }
        while let Some(first) = Slot::new(next_slot) {
            if began.elapsed() > TURN {
                let state = if removes {
                    State::Removing { next_slot }
                } else {
                    State::Building { next_slot }
                };
                return Ok(Some(Next::State(state)));
            }
            next_slot += SLOTS_AT_ONCE;
            let last = Slot::new(next_slot - 1).unwrap_or(Slot::LAST);
            if removes {
                fill.remove(first, last).await?;
            } else if let Some(Violation(reason)) = fill.add(first, last).await? {
                return Ok(Some(Next::State(State::Failed(reason))));
            }
        }
        Ok(Some(if removes {
            Next::Forgotten
        } else {
            Next::State(State::Online)
        }))
    }
}

enum Next {
    State(State),
    Forgotten,
}
