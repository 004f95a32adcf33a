//! Statements that create and drop indexes and constraints, or wait for them. They take effect at once, and no rollback undoes them.

use std::time::Duration;

use kotoba_cypher::{Counters, SchemaCommand};
use kotoba_graph::limits::shortened;
use kotoba_graph::schema::{Definition, Refusal, Rule, Schema, State};
use kotoba_state::meta::LEVEL_OF_INDEXES;
use tokio::time::Instant;

use super::{Failure, code};
use crate::Gateway;

/// An index of a small graph is online when its statement returns; that of a large one is built meanwhile.
const INDEX_WITHIN: Duration = Duration::from_secs(2);
const LONGEST_WAIT: Duration = Duration::from_secs(3_600);

impl Gateway {
    pub(super) async fn run_command(&self, command: &SchemaCommand) -> Result<Counters, Failure> {
        let mut counters = Counters::default();
        match command {
            SchemaCommand::Create {
                name,
                definition,
                if_not_exists,
            } => {
                let count = u64::from(self.create_rule(name.as_deref(), definition, *if_not_exists).await?);
                match definition.kind.is_constraint() {
                    true => counters.constraints_added = count,
                    false => counters.indexes_added = count,
                }
            }
            SchemaCommand::Drop {
                name,
                is_constraint,
                if_exists,
            } => {
                match self.change_schema(|schema| schema.drop(name, *is_constraint)).await? {
                    Ok(()) if *is_constraint => counters.constraints_removed = 1,
                    Ok(()) => counters.indexes_removed = 1,
                    Err(_) if *if_exists => {}
                    Err(refusal) => return Err(refusal.into()),
                }
                // Behind the fence no member enforces it any more.
                let version = self.schemas.get()?.newest.version;
                self.wait_for_schema(self.request_timeout, |schema| (schema.fenced >= version).then_some(()))
                    .await?;
            }
            SchemaCommand::Await { name, within } => self.await_indexes(name.as_deref(), *within).await?,
        }
        Ok(counters)
    }

    /// False where it was there already.
    async fn create_rule(
        &self,
        name: Option<&str>,
        definition: &Definition,
        if_not_exists: bool,
    ) -> Result<bool, Failure> {
        let (name, is_new) =
            match self.change_schema(|schema| schema.create(name, definition)).await? {
                Ok(name) => (name, true),
                Err(
                    Refusal::Equivalent { name } | Refusal::OtherName { name, .. } | Refusal::NameTaken { name, .. },
                ) if if_not_exists => (name, false),
                Err(refusal) => return Err(refusal.into()),
            };
        let is_constraint = definition.kind.is_constraint();
        let settled = |schema: &Schema| match schema.named(&name) {
            Some(rule) if is_pending(schema, rule) => None,
            rule => Some(rule.map(|rule| rule.state.clone())),
        };
        let within = if is_constraint { LONGEST_WAIT } else { INDEX_WITHIN };
        match self.wait_for_schema(within, settled).await? {
            Some(Some(State::Online)) => Ok(is_new),
            _ if !is_constraint => Ok(is_new),
            Some(Some(State::Failed(reason))) => {
                // Another client that has waited for it may have been first.
                let _ = self.change_schema(|schema| schema.drop(&name, true)).await?;
                Err(Failure::new(
                    code::CONSTRAINT_CREATION_FAILED,
                    format!("the constraint is not created: {reason}"),
                ))
            }
            Some(_) => Err(Failure::new(
                code::CONSTRAINT_CREATION_FAILED,
                "the constraint has failed or was dropped meanwhile",
            )),
            None => Err(still_building()),
        }
    }

    async fn await_indexes(&self, name: Option<&str>, within: Duration) -> Result<(), Failure> {
        if self.schemas.level() >= LEVEL_OF_INDEXES {
            self.schemas.change(|_| ()).await?;
        }
        if let Some(name) = name
            && self.schemas.get()?.newest.named(name).is_none()
        {
            return Err(Failure::new(
                code::INDEX_NOT_FOUND,
                format!("there is no index called {:?}", shortened(name)),
            ));
        }
        let settled = |schema: &Schema| {
            let mut awaited = schema
                .rules
                .iter()
                .filter(|rule| name.is_none_or(|name| rule.name == name));
            let failed = awaited.clone().find_map(|rule| match &rule.state {
                State::Failed(reason) => Some(format!("{:?} has failed and must be dropped: {reason}", rule.name)),
                _ => None,
            });
            (failed.is_some() || !awaited.any(|rule| is_pending(schema, rule))).then_some(failed)
        };
        match self.wait_for_schema(within.min(LONGEST_WAIT), settled).await? {
            Some(None) => Ok(()),
            Some(Some(failed)) => Err(Failure::new(code::CONSTRAINT_CREATION_FAILED, failed)),
            None => Err(still_building()),
        }
    }

    async fn change_schema<T>(&self, change: impl FnMut(&mut Schema) -> T) -> Result<T, Failure> {
        if self.schemas.level() < LEVEL_OF_INDEXES {
            return Err(Failure::new(
                code::LEVEL_TOO_LOW,
                "indexes and constraints cannot be used until the upgrade is finished, because the previous release cannot read them: see `kotoba upgrade status`",
            ));
        }
        let unknown = |error| {
            Failure::new(
                code::UNKNOWN_OUTCOME,
                format!("{error}; run SHOW INDEXES to see whether the schema was changed"),
            )
        };
        self.schemas.change(change).await.map_err(unknown)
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

/// A rule that has failed is enforced up to its fence.
fn is_pending(schema: &Schema, rule: &Rule) -> bool {
    matches!(rule.state, State::Building { .. }) || (rule.is_listed() && rule.since > schema.fenced)
}

fn still_building() -> Failure {
    Failure::new(
        code::TIMED_OUT,
        "the index or constraint is still being built: SHOW INDEXES shows its progress",
    )
}
