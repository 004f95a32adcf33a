//! Statements that create, drop, repair or wait for indexes and constraints. They take effect at once, and no rollback undoes them.

use std::time::Duration;

use kotoba_cypher::{Argument, Command, Counters, ErrorKind};
use kotoba_graph::limits::shortened;
use kotoba_graph::schema::{Definition, Kind, Refusal, Rule, Schema, State};
use kotoba_graph::value::Properties;
use kotoba_state::meta::{
    Actions, LEVEL_OF_INDEXES, LEVEL_OF_LARGE_SCHEMAS, LEVEL_OF_SEARCH_OPTIONS, LEVEL_OF_SUBSTRINGS, LEVEL_OF_TENANTS,
};
use kotoba_transaction::ReadError;
use tokio::time::Instant;

use super::automation::LEVEL_OF_STRICT_EXPIRY;
use super::{Failure, code};
use crate::Gateway;
use crate::schema::{Repaired, check_total_size};

/// An index of a small graph is online when its statement returns; that of a large one is built meanwhile.
const INDEX_WITHIN: Duration = Duration::from_secs(2);
const LONGEST_WAIT: Duration = Duration::from_secs(3_600);

impl Gateway {
    pub(super) async fn run_command(&self, command: &Command, parameters: &Properties) -> Result<Counters, Failure> {
        let mut counters = Counters::default();
        match command {
            Command::Create {
                name,
                definition,
                if_not_exists,
                ..
            } => {
                let name = name.as_ref().map(|name| name.resolve(parameters)).transpose()?;
                let count = u64::from(self.create_rule(name, definition, *if_not_exists).await?);
                match definition.kind.is_constraint() {
                    true => counters.constraints_added = count,
                    false => counters.indexes_added = count,
                }
            }
            Command::Drop {
                name,
                is_constraint,
                if_exists,
            } => {
                let name = name.resolve(parameters)?;
                match self.change_schema(|schema| schema.drop(name, *is_constraint)).await? {
                    Ok(()) if *is_constraint => counters.constraints_removed = 1,
                    Ok(()) => counters.indexes_removed = 1,
                    Err(_) if *if_exists => {}
                    Err(refusal) => return Err(refusal.into()),
                }
                // Behind the fence no member enforces it any more.
                let version = self.schemas.get()?.newest.version;
                self.await_effect(|schema| schema.fenced >= version).await?;
            }
            Command::CreateLookupIndex {
                if_not_exists: true, ..
            } => {}
            Command::CreateLookupIndex {
                if_not_exists: false, ..
            } => {
                let message = "labels and types can always be looked up: add IF NOT EXISTS to ignore this";
                return Err(Failure::new(code::INDEX_EXISTS, message));
            }
            Command::Administration(_) => unreachable!("the rights of the client run these"),
            Command::Await { name, within } => self.await_indexes(name.as_deref(), *within).await?,
            Command::Repair { name } => self.repair_index(name).await?,
        }
        Ok(counters)
    }

    pub(crate) fn check_level_of_search_options(&self) -> Result<(), Failure> {
        if self.schemas.level() >= LEVEL_OF_SEARCH_OPTIONS {
            return Ok(());
        }
        let message = "the analyzers of European languages other than English, and the quantization type and \
            expansion factor of a vector index, cannot be used until the upgrade is finished: \
            see `kotoba upgrade status`";
        Err(Failure::new(code::LEVEL_TOO_LOW, message))
    }

    pub(crate) fn check_level_of_analyzer(&self, definition: &Definition) -> Result<(), Failure> {
        match definition.analyzer_of_level_4() {
            Some(analyzer) if self.schemas.level() < LEVEL_OF_TENANTS => {
                let name = analyzer.name();
                let message = format!(
                    "the analyzer {name} cannot be used until the upgrade is finished: see `kotoba upgrade status`"
                );
                Err(Failure::new(code::LEVEL_TOO_LOW, message))
            }
            _ => Ok(()),
        }
    }

    /// False where it was there already.
    async fn create_rule(
        &self,
        name: Option<&str>,
        definition: &Definition,
        if_not_exists: bool,
    ) -> Result<bool, Failure> {
        if definition.has_options_of_level_3() {
            self.check_level_of_search_options()?;
        }
        self.check_level_of_analyzer(definition)?;
        let is_expiring = matches!(definition.kind, Kind::Expiring { .. });
        if is_expiring {
            self.check_level_of_automation()?;
        }
        let is_level_low = self.schemas.level() < LEVEL_OF_LARGE_SCHEMAS;
        let declared = definition;
        let definition = &match self.schemas.level() {
            LEVEL_OF_STRICT_EXPIRY.. => declared.with_substrings().with_strict_expiry(),
            LEVEL_OF_SUBSTRINGS.. => declared.with_substrings(),
            _ => declared.clone(),
        };
        let create = |schema: &mut Schema| {
            let catalogue = self.schemas.catalogue();
            let has_room = match catalogue.databases.rows.is_empty() {
                true => Ok(()),
                false => check_total_size(&catalogue, Some(self.database()), schema.encode().len()),
            };
            let before = (is_level_low || has_room.is_err()).then(|| schema.clone());
            let (name, is_new) = match schema.create(name, definition) {
                Ok(_) if is_level_low && schema.needs_level_2() => {
                    *schema = before.unwrap_or_default();
                    return Err(needs_level_2());
                }
                Ok(_) if has_room.is_err() => {
                    *schema = before.unwrap_or_default();
                    return Err(Refusal::TooMany.into());
                }
                Ok(name) => (name, true),
                Err(
                    Refusal::Equivalent { name, .. }
                    | Refusal::OtherName { name, .. }
                    | Refusal::NameTaken { name, .. },
                ) if if_not_exists => (name, false),
                Err(refusal) => return Err(refusal.into()),
            };
            let rule = schema.named(&name).expect("the rule was created or found above");
            if is_expiring && rule.definition.clone().without_strict_expiry() != *declared {
                let message = format!(
                    "the index or constraint {name:?} exists with another definition or expiry: drop it, and then create this index"
                );
                return Err(Failure::new(code::INDEX_EXISTS, message));
            }
            Ok((rule.id, is_new))
        };
        let (id, is_new) = self.change_schema(create).await??;
        let is_constraint = definition.kind.is_constraint();
        let within = if is_constraint { LONGEST_WAIT } else { INDEX_WITHIN };
        match self.wait_for_schema(within, |schema| settled_state(schema, id)).await? {
            _ if !is_constraint => {
                // Followers and recoveries have the index from its fence on, which must come before the client's next write.
                let is_fenced = |schema: &Schema| schema.rule(id).is_none_or(|rule| rule.since <= schema.fenced);
                self.await_effect(is_fenced).await?;
                Ok(is_new)
            }
            Some(Some(State::Online)) => self.check_built_before_read_only(id).map(|()| is_new),
            Some(Some(State::Failed(reason))) => {
                // If this fails, the builder drops the constraint a little later.
                let _ = self.schemas.change(|schema| schema.drop_failed(id)).await;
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
    fn check_built_before_read_only(&self, id: u32) -> Result<(), Failure> {
        let online_since = self.schemas.get()?.newest.rule(id).map(|rule| rule.since);
        let read_only_since = self.schemas.read_only_since();
        if read_only_since.is_some() && online_since > read_only_since {
            let message = "this cluster became read-only while the constraint was being built: it exists here, but create it \
                again in the cluster that has taken this one's place";
            return Err(Failure::new(code::ACCESS_MODE, message));
        }
        Ok(())
    }

    pub(crate) async fn await_indexes(&self, name: Option<&str>, within: Duration) -> Result<(), Failure> {
        let within = within.min(LONGEST_WAIT);
        let Some(name) = name else {
            self.refresh_schema().await?;
            let all_settled =
                |schema: &Schema| (!schema.rules.iter().any(|rule| is_pending(schema, rule))).then_some(());
            return self
                .wait_for_schema(within, all_settled)
                .await?
                .ok_or_else(still_building);
        };
        let id = self.find_rule(name).await?;
        match self.wait_for_schema(within, |schema| settled_state(schema, id)).await? {
            Some(Some(State::Failed(reason))) => Err(not_created(&reason)),
            Some(_) => Ok(()),
            None => Err(still_building()),
        }
    }

    /// Waits for the index of a search. Returns false if a current catalogue does not have it.
    pub(super) async fn await_searched_index(&self, name: &str) -> Result<bool, Failure> {
        // The statement then still has the time to say what it has waited for.
        match self.await_indexes(Some(name), self.request_timeout / 10 * 9).await {
            Err(failure) if failure.code == code::INDEX_NOT_FOUND => Ok(false),
            awaited => awaited.map(|()| true),
        }
    }

    async fn repair_index(&self, name: &str) -> Result<(), Failure> {
        let id = self.find_rule(name).await?;
        self.check_access(&self.options())?;
        let message = match self.repair_rule(id).await? {
            Repaired::Whole => return Ok(()),
            Repaired::NotOnline => format!(
                "{:?} is not online: only a complete index can be repaired",
                shortened(name)
            ),
            Repaired::Violated(violation) => {
                let message = format!(
                    "{violation}: correct the data, and then repair {:?} again",
                    shortened(name)
                );
                return Err(Failure::new(ErrorKind::Constraint.code(), message));
            }
        };
        Err(Failure::new(code::INDEX_NOT_FOUND, message))
    }

    /// Brings this member's copy of the schema, and so its catalogue, up to date.
    pub(crate) async fn refresh_schema(&self) -> Result<(), Failure> {
        if !self.database().is_default() {
            self.refresh_catalogue().await?;
        } else if self.schemas.level() >= LEVEL_OF_INDEXES {
            self.schemas.change(|_| ()).await?;
        }
        Ok(())
    }

    /// Returns the id of an index or a constraint.
    async fn find_rule(&self, name: &str) -> Result<u32, Failure> {
        self.refresh_schema().await?;
        let id = self.schemas.get()?.newest.named(name).map(|rule| rule.id);
        let missing = || format!("there is no index called {:?}", shortened(name));
        id.ok_or_else(|| Failure::new(code::INDEX_NOT_FOUND, missing()))
    }

    async fn change_schema<T>(&self, mut change: impl FnMut(&mut Schema) -> T) -> Result<T, Failure> {
        if self.schemas.level() < LEVEL_OF_INDEXES {
            return Err(Failure::new(
                code::LEVEL_TOO_LOW,
                "indexes and constraints cannot be used until the upgrade is finished, because the previous release cannot read them: see `kotoba upgrade status`",
            ));
        }
        let unknown = |error| match error {
            ReadError::Dropped => error.into(),
            _ => Failure::new(
                code::UNKNOWN_OUTCOME,
                format!("{error}; run SHOW INDEXES to see whether the schema was changed"),
            ),
        };
        let change = |schema: &mut Schema| {
            self.check_writable()?;
            self.check_access(&schema.options)?;
            Ok(change(schema))
        };
        self.schemas.change(change).await.map_err(unknown)?
    }

    /// Drivers do not repeat a transaction after this failure.
    pub(crate) fn check_writable(&self) -> Result<(), Failure> {
        match self.schemas.write_refusal() {
            Some(reason) => Err(Failure::new(code::ACCESS_MODE, reason)),
            None => Ok(()),
        }
    }

    /// Waits until a change of the schema holds for all writers.
    async fn await_effect(&self, is_fenced: impl Fn(&Schema) -> bool) -> Result<(), Failure> {
        let fenced = self.wait_for_schema(self.request_timeout, |schema| is_fenced(schema).then_some(()));
        let message = "the change of the schema is recorded, but does not yet hold in every partition: check `kotoba health`, \
            and repeat the statement with IF NOT EXISTS or IF EXISTS";
        fenced
            .await?
            .ok_or_else(|| Failure::new(code::UNKNOWN_OUTCOME, message))
    }

    /// None where the time is over.
    async fn wait_for_schema<T>(
        &self,
        within: Duration,
        settled: impl Fn(&Schema) -> Option<T>,
    ) -> Result<Option<T>, Failure> {
        let deadline = Instant::now() + within;
        loop {
            let decoded = self.schemas.get()?;
            let outcome = settled(&decoded.newest);
            if outcome.is_some() || !self.schemas.changed_since(decoded.revision, deadline).await {
                return Ok(outcome);
            }
        }
    }
}

/// Returns what a user needs for a command beside the right to read.
pub(super) fn actions_of(command: &Command) -> Actions {
    match command {
        Command::Create { definition, .. } if definition.kind.is_constraint() => Actions::CREATE_CONSTRAINT,
        Command::Create { definition, .. } if matches!(definition.kind, Kind::Expiring { .. }) => {
            Actions::CREATE_INDEX | Actions::WRITING
        }
        Command::Create { .. } | Command::CreateLookupIndex { .. } | Command::Repair { .. } => Actions::CREATE_INDEX,
        Command::Drop {
            is_constraint: true, ..
        } => Actions::DROP_CONSTRAINT,
        Command::Drop { .. } => Actions::DROP_INDEX,
        Command::Await { .. } | Command::Administration(_) => Actions::NONE,
    }
}

/// Returns the text of the audit log for a command that changes the schema.
pub(super) fn describe(command: &Command, parameters: &Properties) -> Option<String> {
    let kind = |is_constraint| if is_constraint { "constraint" } else { "index" };
    let resolve = |name: &Argument| shortened(name.resolve(parameters).unwrap_or_default());
    match command {
        Command::Create { name, definition, .. } => Some(format!(
            "{} {}on {:?} {:?} is created{}",
            kind(definition.kind.is_constraint()),
            name.as_ref().map(|name| resolve(name) + " ").unwrap_or_default(),
            definition.label,
            definition.properties,
            match definition.kind {
                Kind::Expiring { after_ms } => format!(", and its entities expire after {after_ms} ms"),
                _ => String::new(),
            }
        )),
        Command::Drop {
            name, is_constraint, ..
        } => Some(format!("{} {} is dropped", kind(*is_constraint), resolve(name))),
        Command::Repair { name } => Some(format!("index {} is repaired", shortened(name))),
        Command::CreateLookupIndex { .. } | Command::Await { .. } | Command::Administration(_) => None,
    }
}

/// A rule that has failed is enforced up to its fence.
fn is_pending(schema: &Schema, rule: &Rule) -> bool {
    match rule.state {
        State::Building { .. } => true,
        State::Online | State::Failed(_) => rule.since > schema.fenced,
        State::Dropping | State::Removing { .. } => false,
    }
}

/// Returns none while the rule is pending. After that it returns the state, which a removed rule does not have.
fn settled_state(schema: &Schema, id: u32) -> Option<Option<State>> {
    match schema.rule(id) {
        Some(rule) if is_pending(schema, rule) => None,
        rule => Some(rule.map(|rule| rule.state.clone())),
    }
}

fn needs_level_2() -> Failure {
    let message = "vector and full-text indexes, constraints on types, and more than 256 indexes and constraints, cannot be used until the upgrade \
        is finished: see `kotoba upgrade status`";
    Failure::new(code::LEVEL_TOO_LOW, message)
}

fn not_created(reason: &str) -> Failure {
    let message = format!("the constraint is not created: {reason}");
    Failure::new(code::CONSTRAINT_CREATION_FAILED, message)
}

fn still_building() -> Failure {
    Failure::new(
        code::TIMED_OUT,
        "the index or constraint is still being built: SHOW INDEXES shows its progress",
    )
}
