//! What the commands about indexes and constraints need and log, and the commands that repair them or wait for them.

use std::time::Duration;

use kotoba_cypher::{Argument, Command, ErrorKind};
use kotoba_graph::limits::shortened;
use kotoba_graph::schema::{Definition, Kind, Rule, Schema, State};
use kotoba_graph::value::Properties;
use kotoba_state::meta::{Actions, LEVEL_OF_INDEXES, LEVEL_OF_SEARCH_OPTIONS, LEVEL_OF_TENANTS};
use tokio::time::Instant;

use super::{Failure, code};
use crate::Gateway;
use crate::schema::Repaired;

pub(super) const LONGEST_WAIT: Duration = Duration::from_secs(3_600);

impl Gateway {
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

    pub(super) async fn repair_index(&self, name: &str) -> Result<(), Failure> {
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

    /// Drivers do not repeat a transaction after this failure.
    pub(crate) fn check_writable(&self) -> Result<(), Failure> {
        match self.schemas.write_refusal() {
            Some(reason) => Err(Failure::new(code::ACCESS_MODE, reason)),
            None => Ok(()),
        }
    }

    /// None where the time is over.
    pub(super) async fn wait_for_schema<T>(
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
        Command::Create { definition, .. } => actions_to_create(definition),
        Command::CreateLookupIndex { .. } | Command::Repair { .. } => Actions::CREATE_INDEX,
        Command::Drop { is_constraint, .. } => actions_to_drop(*is_constraint),
        Command::Await { .. } | Command::Administration(_) => Actions::NONE,
    }
}

pub(super) fn actions_to_create(definition: &Definition) -> Actions {
    if definition.kind.is_constraint() {
        Actions::CREATE_CONSTRAINT
    } else if matches!(definition.kind, Kind::Expiring { .. }) {
        Actions::CREATE_INDEX | Actions::WRITING
    } else {
        Actions::CREATE_INDEX
    }
}

pub(super) fn actions_to_drop(is_constraint: bool) -> Actions {
    if is_constraint {
        Actions::DROP_CONSTRAINT
    } else {
        Actions::DROP_INDEX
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
pub(super) fn settled_state(schema: &Schema, id: u32) -> Option<Option<State>> {
    match schema.rule(id) {
        Some(rule) if is_pending(schema, rule) => None,
        rule => Some(rule.map(|rule| rule.state.clone())),
    }
}

pub(super) fn not_created(reason: &str) -> Failure {
    let message = format!("the constraint is not created: {reason}");
    Failure::new(code::CONSTRAINT_CREATION_FAILED, message)
}

pub(super) fn still_building() -> Failure {
    Failure::new(
        code::TIMED_OUT,
        "the index or constraint is still being built: SHOW INDEXES shows its progress",
    )
}
