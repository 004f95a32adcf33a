//! A change of the indexes, constraints, jobs or triggers of one database: what it does to a schema, and how it is stored.

use std::time::Duration;

use kotoba_cypher::Counters;
use kotoba_graph::schema::{Definition, Kind, Refusal, Rule, Schema, State, Violation};
use kotoba_graph::value::Properties;
use kotoba_state::meta::{LEVEL_OF_INDEXES, LEVEL_OF_LARGE_SCHEMAS, LEVEL_OF_STRICT_EXPIRY, LEVEL_OF_SUBSTRINGS};
use kotoba_transaction::ReadError;
use tokio::time::Instant;

use super::automation::AutomationChange;
use super::command::{LONGEST_WAIT, actions_to_create, actions_to_drop, not_created, settled_state, still_building};
use super::{Failure, Rights, code};
use crate::Gateway;
use crate::schema::{Fill, check_total_size};

/// An index of a small graph is online when its statement returns; that of a large one is built meanwhile.
const INDEX_WITHIN: Duration = Duration::from_secs(2);

pub enum SchemaChange {
    Create {
        name: Option<String>,
        definition: Definition,
        if_not_exists: bool,
    },
    Drop {
        name: String,
        is_constraint: bool,
        if_exists: bool,
    },
    Automation(AutomationChange),
}

/// What a change has done to a schema.
#[derive(Default)]
pub struct Applied {
    pub counters: Counters,
    /// The rows of the procedure that has changed a job or a trigger.
    pub rows: Vec<Properties>,
    /// The id of the index or constraint that was created, or that was there already.
    rule: Option<u32>,
}

impl SchemaChange {
    /// Refuses the change unless its client still has the rights for it.
    pub async fn confirm_rights(&self, gateway: &Gateway, rights: &dyn Rights) -> Result<(), Failure> {
        let needed = match self {
            SchemaChange::Create { definition, .. } => actions_to_create(definition),
            SchemaChange::Drop { is_constraint, .. } => actions_to_drop(*is_constraint),
            SchemaChange::Automation(change) => change.actions(),
        };
        rights.confirm(&gateway.name, needed, true).await?;
        if matches!(self, SchemaChange::Automation(change) if change.is_of_triggers()) {
            rights.confirm_admin().await?;
        }
        Ok(())
    }

    /// Returns whether it creates or drops an index or a constraint.
    pub fn is_of_rules(&self) -> bool {
        !matches!(self, SchemaChange::Automation(_))
    }

    /// Returns the size of its names and texts.
    pub fn bytes(&self) -> usize {
        match self {
            SchemaChange::Create { name, definition, .. } => {
                let names = definition.labels().chain(&definition.properties).chain(name);
                names.map(String::len).sum()
            }
            SchemaChange::Drop { name, .. } => name.len(),
            SchemaChange::Automation(change) => change.bytes(),
        }
    }

    /// Refuses a change that members of an earlier release could not read.
    pub fn check_level(&self, gateway: &Gateway) -> Result<(), Failure> {
        match self {
            SchemaChange::Automation(_) => return gateway.check_level_of_automation(),
            SchemaChange::Create { definition, .. } => {
                if definition.has_options_of_level_3() {
                    gateway.check_level_of_search_options()?;
                }
                gateway.check_level_of_analyzer(definition)?;
                if matches!(definition.kind, Kind::Expiring { .. }) {
                    gateway.check_level_of_automation()?;
                }
            }
            SchemaChange::Drop { .. } => {}
        }
        if gateway.schemas.level() < LEVEL_OF_INDEXES {
            let message = "indexes and constraints cannot be used until the upgrade is finished, because the previous release \
                cannot read them: see `kotoba upgrade status`";
            return Err(Failure::new(code::LEVEL_TOO_LOW, message));
        }
        Ok(())
    }

    /// Makes the change in a copy of the gateway's schema. After a failure, the copy may be half changed.
    pub fn apply(&self, gateway: &Gateway, schema: &mut Schema) -> Result<Applied, Failure> {
        gateway.check_writable()?;
        gateway.check_access(&schema.options)?;
        let mut applied = Applied::default();
        match self {
            SchemaChange::Create {
                name,
                definition,
                if_not_exists,
            } => {
                let (id, is_new) = create_rule(gateway, schema, name.as_deref(), definition, *if_not_exists)?;
                applied.rule = Some(id);
                if definition.kind.is_constraint() {
                    applied.counters.constraints_added = is_new.into();
                } else {
                    applied.counters.indexes_added = is_new.into();
                }
            }
            SchemaChange::Drop {
                name,
                is_constraint,
                if_exists,
            } => match schema.drop(name, *is_constraint) {
                Ok(()) if *is_constraint => applied.counters.constraints_removed = 1,
                Ok(()) => applied.counters.indexes_removed = 1,
                Err(_) if *if_exists => {}
                Err(refusal) => return Err(refusal.into()),
            },
            SchemaChange::Automation(change) => applied.rows = change.apply(gateway, schema)?,
        }
        Ok(applied)
    }
}

/// Stores all changes or none, and returns when they hold for all writers. No failure is one that drivers retry.
pub async fn store(gateway: &Gateway, changes: &[SchemaChange]) -> Result<Vec<Applied>, Failure> {
    changes.iter().try_for_each(|change| change.check_level(gateway))?;
    let apply_all = |schema: &mut Schema| {
        let mut changed = schema.clone();
        let mut all = Vec::new();
        for change in changes {
            all.push(change.apply(gateway, &mut changed)?);
        }
        for applied in &mut all {
            // A later change may have dropped the rule again.
            applied.rule = applied
                .rule
                .filter(|id| changed.rule(*id).is_some_and(Rule::is_enforced));
        }
        *schema = changed;
        Ok::<_, Failure>((all, schema.version))
    };
    let unknown = |error| match error {
        ReadError::Dropped => error.into(),
        _ => Failure::new(
            code::UNKNOWN_OUTCOME,
            format!("{error}; SHOW INDEXES, SHOW JOBS and SHOW TRIGGERS tell whether the change was made"),
        ),
    };
    let (all, version) = gateway.schemas.change(apply_all).await.map_err(unknown)??;
    let indexes_by = Instant::now() + INDEX_WITHIN;
    for (change, applied) in changes.iter().zip(&all) {
        let awaited = match (change, applied.rule) {
            (SchemaChange::Create { definition, .. }, Some(id)) if definition.kind.is_constraint() => {
                await_constraint(gateway, id).await
            }
            (_, Some(id)) => await_index(gateway, id, indexes_by).await,
            (_, None) => await_effect(gateway, |schema| schema.fenced >= version).await,
        };
        if let Err(mut failure) = awaited {
            if changes.len() > 1 {
                failure.message += " (the other changes of the schema are recorded)";
            }
            return Err(failure);
        }
    }
    Ok(all)
}

/// Refuses a new constraint of a draft if a sample of the data violates it. In a small graph, that sample is all data.
pub async fn check_data(gateway: &Gateway, draft: &Schema, applied: &Applied) -> Result<(), Failure> {
    let rule = applied.rule.and_then(|id| draft.rule(id));
    let Some(rule) = rule.filter(|_| applied.counters.constraints_added > 0) else {
        return Ok(());
    };
    let fill = Fill {
        coordinator: &gateway.coordinator,
        schema: draft,
        rule,
    };
    match fill.find_violation().await? {
        Some(Violation(reason)) => Err(not_created(&reason)),
        None => Ok(()),
    }
}

/// Returns the text of the audit log for a change that has ended.
pub fn audit_detail(change: &str, failure: Option<&Failure>) -> String {
    match failure {
        None => change.to_owned(),
        Some(failure) => format!("failed ({}): {change}", failure.code),
    }
}

/// Returns the id of the rule, and whether it is new.
fn create_rule(
    gateway: &Gateway,
    schema: &mut Schema,
    name: Option<&str>,
    declared: &Definition,
    if_not_exists: bool,
) -> Result<(u32, bool), Failure> {
    let catalogue = gateway.schemas.catalogue();
    let definition = match catalogue.level {
        LEVEL_OF_STRICT_EXPIRY.. => declared.with_substrings().with_strict_expiry(),
        LEVEL_OF_SUBSTRINGS.. => declared.with_substrings(),
        _ => declared.clone(),
    };
    let has_room = catalogue.databases.rows.is_empty()
        || check_total_size(&catalogue, Some(gateway.database()), schema.encode().len()).is_ok();
    let (name, is_new) =
        match schema.create(name, &definition) {
            Ok(_) if catalogue.level < LEVEL_OF_LARGE_SCHEMAS && schema.needs_level_2() => return Err(needs_level_2()),
            Ok(_) if !has_room => return Err(Refusal::TooMany.into()),
            Ok(name) => (name, true),
            Err(
                Refusal::Equivalent { name, .. } | Refusal::OtherName { name, .. } | Refusal::NameTaken { name, .. },
            ) if if_not_exists => (name, false),
            Err(refusal) => return Err(refusal.into()),
        };
    let rule = schema.named(&name).expect("the rule was created or found above");
    if matches!(declared.kind, Kind::Expiring { .. }) && rule.definition.clone().without_strict_expiry() != *declared {
        let message = format!(
            "the index or constraint {name:?} exists with another definition or expiry: drop it, and then create this index"
        );
        return Err(Failure::new(code::INDEX_EXISTS, message));
    }
    Ok((rule.id, is_new))
}

async fn await_index(gateway: &Gateway, id: u32, online_by: Instant) -> Result<(), Failure> {
    let within = online_by - Instant::now();
    gateway
        .wait_for_schema(within, |schema| settled_state(schema, id))
        .await?;
    // Followers and recoveries have the index from its fence on, which must come before the client's next write.
    let is_fenced = |schema: &Schema| schema.rule(id).is_none_or(|rule| rule.since <= schema.fenced);
    await_effect(gateway, is_fenced).await
}

async fn await_constraint(gateway: &Gateway, id: u32) -> Result<(), Failure> {
    let settled = gateway.wait_for_schema(LONGEST_WAIT, |schema| settled_state(schema, id));
    match settled.await? {
        Some(Some(State::Online)) => check_built_before_read_only(gateway, id),
        Some(Some(State::Failed(reason))) => {
            // If this fails, the builder drops the constraint a little later.
            let _ = gateway.schemas.change(|schema| schema.drop_failed(id)).await;
            Err(not_created(&reason))
        }
        Some(_) => Err(Failure::new(
            code::CONSTRAINT_CREATION_FAILED,
            "the constraint has failed or was dropped meanwhile",
        )),
        None => Err(still_building()),
    }
}

/// A switchover does not wait for the builds of its source, and must lose nothing that was acknowledged.
fn check_built_before_read_only(gateway: &Gateway, id: u32) -> Result<(), Failure> {
    let online_since = gateway.schemas.get()?.newest.rule(id).map(|rule| rule.since);
    let read_only_since = gateway.schemas.read_only_since();
    if read_only_since.is_some() && online_since > read_only_since {
        let message = "this cluster became read-only while the constraint was being built: it exists here, but create it \
            again in the cluster that has taken this one's place";
        return Err(Failure::new(code::ACCESS_MODE, message));
    }
    Ok(())
}

/// Waits until a change of the schema holds for all writers.
async fn await_effect(gateway: &Gateway, is_fenced: impl Fn(&Schema) -> bool) -> Result<(), Failure> {
    let fenced = gateway.wait_for_schema(gateway.request_timeout, |schema| is_fenced(schema).then_some(()));
    let message = "the change of the schema is recorded, but does not yet hold in every partition: check `kotoba health`, \
        and repeat the statement with IF NOT EXISTS or IF EXISTS";
    fenced
        .await?
        .ok_or_else(|| Failure::new(code::UNKNOWN_OUTCOME, message))
}

fn needs_level_2() -> Failure {
    let message = "vector and full-text indexes, constraints on types, and more than 256 indexes and constraints, cannot be used until the upgrade \
        is finished: see `kotoba upgrade status`";
    Failure::new(code::LEVEL_TOO_LOW, message)
}
