//! Runs commands, and the procedures that change jobs and triggers. An explicit transaction defers them until its commit.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures::future::BoxFuture;
use kotoba_cypher::{Administration, AutomationRequest, Cell, Command, Counters, ErrorKind};
use kotoba_graph::schema::Schema;
use kotoba_graph::value::{Properties, Value};

use super::{Attempt, Prepared, read_alone};
use crate::Gateway;
use crate::cypher::audit::AuditedAction;
use crate::cypher::automation::{AutomationAnswer, FollowUp, describe_change};
use crate::cypher::command::{actions_of, describe};
use crate::cypher::deferred::DeferredCommands;
use crate::cypher::index_options::configure;
use crate::cypher::schema_change::{self, Applied, SchemaChange, audit_detail};
use crate::cypher::{AdministrationRequest, Failure, code};

impl Attempt {
    pub(super) async fn run_command(&mut self, command: &Command, statement: &Prepared) -> Result<Counters, Failure> {
        // Another run of the transaction would repeat the command.
        self.journal = None;
        let configured;
        let command = match command {
            Command::Create {
                options: Some(text), ..
            }
            | Command::CreateLookupIndex {
                options: Some(text), ..
            } => {
                configured = configure(command.clone(), self.evaluate(text, statement).await?)?;
                &configured
            }
            _ => command,
        };
        let needed = actions_of(command);
        if let Some(rights) = &statement.rights
            && !matches!(command, Command::Administration(_))
        {
            rights.require(&self.gateway.name, needed)?;
        }
        let parameters = &statement.parameters;
        let description = describe(command, parameters).unwrap_or_default();
        let change = match command {
            Command::Administration(command) => return self.administer(command, statement).await,
            Command::Create {
                name,
                definition,
                if_not_exists,
                ..
            } => {
                let name = name.as_ref().map(|name| name.resolve(parameters)).transpose()?;
                SchemaChange::Create {
                    name: name.map(str::to_owned),
                    definition: definition.clone(),
                    if_not_exists: *if_not_exists,
                }
            }
            Command::Drop {
                name,
                is_constraint,
                if_exists,
            } => SchemaChange::Drop {
                name: name.resolve(parameters)?.to_owned(),
                is_constraint: *is_constraint,
                if_exists: *if_exists,
            },
            Command::CreateLookupIndex {
                if_not_exists: true, ..
            } => return Ok(Counters::default()),
            Command::CreateLookupIndex { .. } => {
                let message = "labels and types can always be looked up: add IF NOT EXISTS to ignore this";
                return Err(Failure::new(code::INDEX_EXISTS, message));
            }
            Command::Await { name, within } => {
                self.refuse_after_commands("wait for indexes")?;
                self.gateway.await_indexes(name.as_deref(), *within).await?;
                return Ok(Counters::default());
            }
            Command::Repair { name } => {
                self.refuse_after_commands("repair an index")?;
                let repaired = self.gateway.repair_index(name).await;
                self.audit_change(statement, &description, repaired.as_ref().err());
                return repaired.map(|()| Counters::default());
            }
        };
        let applied = self.change_schema(self.gateway.clone(), change, &description, statement);
        Ok(applied.await?.counters)
    }

    /// Returns the rows of a procedure that changes or lists jobs or triggers.
    pub(super) async fn automate(
        &mut self,
        request: AutomationRequest,
        is_in_batch: bool,
        statement: &Prepared,
    ) -> Result<Vec<Properties>, Failure> {
        let subject = self.automatic_subject();
        if subject.is_none() {
            // Another run of the transaction would repeat a change, and could give other rows.
            self.journal = None;
        }
        let description = describe_change(&request);
        if description.is_some() && statement.is_read_only {
            let message = "the statement changes a job or a trigger, but its transaction is read-only";
            return Err(Failure::new(code::ACCESS_MODE, message));
        }
        if description.is_some() && subject.is_some() && is_in_batch {
            let message =
                "a job or a trigger cannot create or cancel a job inside a batch: call the procedure after the batches";
            return Err(Failure::new(ErrorKind::ProcedureFailed.code(), message));
        }
        let deferred = self.deferred.as_deref();
        let answer = self
            .gateway
            .answer_automation(request, self.client, statement.rights()?, deferred)
            .await;
        if let (Some(description), Err(failure)) = (&description, &answer) {
            self.audit_change(statement, description, Some(failure));
        }
        match answer? {
            AutomationAnswer::Rows(rows) => Ok(rows),
            AutomationAnswer::Change(gateway, change) if let Some(subject) = subject => {
                let follow_up = match &mut self.follow_up {
                    Some(follow_up) => follow_up,
                    none => none.insert(Box::new(FollowUp::new(gateway)?)),
                };
                follow_up.add(subject, change)
            }
            AutomationAnswer::Change(gateway, change) => {
                statement.is_unrepeatable.fetch_or(!self.is_explicit, Ordering::Relaxed);
                let description = description.unwrap_or_default();
                let applied = self.change_schema(gateway, SchemaChange::Automation(change), &description, statement);
                Ok(applied.await?.rows)
            }
        }
    }

    /// Waits for the index of a search. Returns false if it does not exist.
    pub(super) async fn await_searched_index(&mut self, name: &str) -> Result<bool, Failure> {
        match self.draft_of_rules() {
            None => self.gateway.await_searched_index(name).await,
            Some(draft) if draft.named(name).is_none() => Ok(false),
            Some(_) => Err(refused_after_commands("search an index that is not built yet")),
        }
    }

    /// Returns the schema as the transaction will leave it, if it creates or drops an index or a constraint.
    pub(super) fn draft_of_rules(&self) -> Option<Arc<Schema>> {
        let deferred = self.deferred.as_ref().filter(|deferred| deferred.changes_rules())?;
        deferred.schema_of(&self.gateway).cloned()
    }

    /// Refuses an action whose client would expect that the earlier commands have taken effect.
    pub(super) fn refuse_after_commands(&self, action: &str) -> Result<(), Failure> {
        match self.deferred {
            Some(_) => Err(refused_after_commands(action)),
            None => Ok(()),
        }
    }

    /// Refuses the statement that has just ended if it has written after a command.
    ///
    /// A procedure that runs a command counts as a write too, so the plan alone cannot decide this.
    pub(super) fn check_writes_after_commands(&mut self) -> Result<(), Failure> {
        let Some(changes_rules) = self.deferred.as_ref().map(|deferred| deferred.changes_rules()) else {
            return Ok(());
        };
        let running = self.running();
        let is_later_write = running.inputs.statement.plan.writes && !running.has_deferred;
        if self.has_written() && (is_later_write || changes_rules) {
            return Err(refused_after_commands("write"));
        }
        Ok(())
    }

    /// Takes out the commands that wait for the commit.
    pub fn take_deferred(&mut self) -> Option<Box<DeferredCommands>> {
        self.deferred.take()
    }

    async fn change_schema(
        &mut self,
        gateway: Arc<Gateway>,
        change: SchemaChange,
        description: &str,
        statement: &Prepared,
    ) -> Result<Applied, Failure> {
        if !self.is_explicit {
            if let Some(rights) = &statement.rights {
                change.confirm_rights(&gateway, &**rights).await?;
            }
            self.activity.note_effect();
            let stored = schema_change::store(&gateway, &[change]).await;
            self.audit_change(statement, description, stored.as_ref().err());
            return Ok(stored?.remove(0));
        }
        if change.is_of_rules() && !self.running().is_first_writer {
            return Err(schema_after_write());
        }
        self.running().has_deferred = true;
        let detail = self.bounded_audit_detail(AuditedAction::SchemaChange, description);
        let audit_line = detail.map(|detail| (statement.without_literals.clone(), detail.to_owned()));
        let deferred = self.deferred.get_or_insert_default();
        let added = deferred
            .add_schema_change(&gateway, self.client, change, audit_line)
            .await;
        if let Err(failure) = &added {
            self.audit_change(statement, description, Some(failure));
        }
        added
    }

    async fn administer(&mut self, command: &Administration, statement: &Prepared) -> Result<Counters, Failure> {
        let mut options = Properties::new();
        if let Some(text) = command.options() {
            let Some(Value::Map(given)) = self.evaluate(text, statement).await?.and_then(Cell::into_value) else {
                return Err(Failure::new(ErrorKind::Argument.code(), "OPTIONS must be a map"));
            };
            options = given;
        }
        let request = AdministrationRequest {
            command: command.clone(),
            parameters: statement.parameters.clone(),
            options,
        };
        let rights = statement.rights()?;
        let has_changed = if self.is_explicit {
            let deferred = self.deferred.get_or_insert_default();
            deferred.add_administration(rights, request, statement.bytes).await?
        } else {
            let checked = rights.check_administration(&[request], &mut None).await?;
            self.activity.note_effect();
            checked.effect.await?
        };
        Ok(Counters {
            system_updates: has_changed.into(),
            ..Counters::default()
        })
    }

    fn audit_change(&mut self, statement: &Prepared, description: &str, failure: Option<&Failure>) {
        let detail = audit_detail(description, failure);
        self.audit(statement, AuditedAction::SchemaChange, &detail);
    }

    /// Evaluates an expression with the parameters of a statement.
    fn evaluate(&self, expression: &str, statement: &Prepared) -> BoxFuture<'static, Result<Option<Cell>, Failure>> {
        let gateway = self.gateway.clone();
        let client = self.client;
        let text = format!("RETURN {expression} AS value");
        let parameters = statement.parameters.clone();
        Box::pin(async move {
            let rows = read_alone(&gateway, client, &text, parameters, None, 1).await?;
            Ok(rows.into_iter().flatten().next())
        })
    }
}

pub(super) fn schema_after_write() -> Failure {
    let message = "a transaction that has written cannot change indexes or constraints: commit it first";
    Failure::new(code::SCHEMA_BEHIND_WRITE, message)
}

fn refused_after_commands(action: &str) -> Failure {
    let message = format!(
        "a transaction cannot {action} after it has changed the schema, a job, a trigger, a user, a role or a database, \
        because that change takes effect only at the commit: commit the transaction first"
    );
    Failure::new(code::SCHEMA_BEHIND_WRITE, message)
}
