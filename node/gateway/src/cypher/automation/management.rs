//! Checks the requests of the procedures about jobs and triggers, and says what each of them does to a schema.

use std::sync::Arc;

use kotoba_cypher::{AutomationRequest, ErrorKind, NewJob, Plan, TriggerRequest, leading_database};
use kotoba_graph::limits::shortened;
use kotoba_graph::schema::{Job, MAX_JOBS, MAX_TRIGGERS, Phase, Schema, Trigger};
use kotoba_graph::value::Properties;
use kotoba_state::meta::{Actions, LEVEL_OF_TENANTS, SYSTEM_DATABASE, check_user_name, normal_database_name};

use super::after::is_given_to_triggers;
use super::duty::{may_write_to, only_its_graph};
use super::listing::{job_row, trigger_row};
use super::trigger_parameters;
use crate::Gateway;
use crate::admission::Client;
use crate::cypher::deferred::DeferredCommands;
use crate::cypher::{Failure, Rights, code};
use crate::schema::check_total_size;

/// A user needs these rights to create and cancel jobs, and to see their statements.
pub(super) const MANAGING_JOBS: Actions = Actions::WRITING.and(Actions::CREATE_INDEX).and(Actions::DROP_INDEX);

pub enum AutomationAnswer {
    /// The rows of a list.
    Rows(Vec<Properties>),
    /// A change that the client may make in the database of this gateway. It is not stored yet.
    Change(Arc<Gateway>, AutomationChange),
}

/// A change of a job or a trigger. Each string is the name of one.
pub enum AutomationChange {
    CreateJob(String, Job),
    CancelJob(String),
    InstallTrigger(String, Trigger),
    DropTrigger(String),
    DropAllTriggers,
    StopTrigger(String),
    StartTrigger(String),
}

impl AutomationChange {
    pub fn is_of_triggers(&self) -> bool {
        !matches!(self, AutomationChange::CreateJob(..) | AutomationChange::CancelJob(_))
    }

    pub fn actions(&self) -> Actions {
        if self.is_of_triggers() {
            Actions::WRITING
        } else {
            MANAGING_JOBS
        }
    }

    /// Returns the size of its names and texts.
    pub fn bytes(&self) -> usize {
        match self {
            AutomationChange::CreateJob(name, Job { statement, .. })
            | AutomationChange::InstallTrigger(name, Trigger { statement, .. }) => {
                name.len() + statement.text.len() + statement.parameter_bytes()
            }
            AutomationChange::CancelJob(name)
            | AutomationChange::DropTrigger(name)
            | AutomationChange::StopTrigger(name)
            | AutomationChange::StartTrigger(name) => name.len(),
            AutomationChange::DropAllTriggers => 0,
        }
    }

    /// Makes the change in a copy of the gateway's schema, and returns the rows of its procedure.
    pub fn apply(&self, gateway: &Gateway, schema: &mut Schema) -> Result<Vec<Properties>, Failure> {
        let mut all = schema.automation.clone();
        let dropped_row = |(name, trigger): (String, Trigger)| trigger_row(&name, &trigger, false);
        let rows = match self {
            AutomationChange::CreateJob(name, job) => {
                if !all.add_job(name, job.clone()) {
                    return Err(refused(format!("a database has at most {MAX_JOBS} jobs: cancel some")));
                }
                vec![job_row(name, job, false)]
            }
            AutomationChange::CancelJob(name) => {
                Vec::from_iter(all.jobs.remove(name).map(|job| job_row(name, &job, true)))
            }
            AutomationChange::InstallTrigger(name, trigger) => {
                all.triggers.insert(name.clone(), trigger.clone());
                if all.triggers.len() > MAX_TRIGGERS {
                    return Err(refused(format!(
                        "a database has at most {MAX_TRIGGERS} triggers: drop some"
                    )));
                }
                vec![trigger_row(name, trigger, true)]
            }
            AutomationChange::DropTrigger(name) => Vec::from_iter(all.triggers.remove_entry(name).map(dropped_row)),
            AutomationChange::DropAllTriggers => {
                std::mem::take(&mut all.triggers).into_iter().map(dropped_row).collect()
            }
            AutomationChange::StopTrigger(name) | AutomationChange::StartTrigger(name) => {
                Vec::from_iter(all.triggers.get_mut(name).map(|trigger| {
                    trigger.is_paused = matches!(self, AutomationChange::StopTrigger(_));
                    trigger_row(name, trigger, true)
                }))
            }
        };
        let bytes_before = schema.encode().len();
        schema.set_automation(all);
        let bytes = schema.encode().len();
        if bytes > bytes_before {
            let has_room = check_total_size(&gateway.schemas.catalogue(), Some(gateway.database()), bytes);
            has_room
                .map_err(|_| refused("the indexes, jobs and triggers of all databases fill their 2 MiB: drop some"))?;
        }
        Ok(rows)
    }
}

impl Gateway {
    /// Checks the request of a procedure. A list shows the changes of the commands that its transaction has deferred.
    pub(in crate::cypher) async fn answer_automation(
        self: &Arc<Self>,
        request: AutomationRequest,
        client: Client,
        rights: &dyn Rights,
        deferred: Option<&DeferredCommands>,
    ) -> Result<AutomationAnswer, Failure> {
        Ok(match request {
            AutomationRequest::CreateJob(new) => {
                AutomationAnswer::Change(self.clone(), self.check_job(new, client, rights).await?)
            }
            AutomationRequest::CancelJob(name) => {
                rights.require(&self.name, MANAGING_JOBS)?;
                AutomationAnswer::Change(self.clone(), AutomationChange::CancelJob(name))
            }
            AutomationRequest::ListJobs => {
                let schema = self.listed_schema(deferred).await?;
                let jobs = schema.automation.jobs.iter().filter(|(_, job)| job.end.is_none());
                AutomationAnswer::Rows(jobs.map(|(name, job)| job_row(name, job, false)).collect())
            }
            AutomationRequest::ShowJobs => {
                let schema = self.listed_schema(deferred).await?;
                AutomationAnswer::Rows(self.show_jobs(&schema, rights).await)
            }
            AutomationRequest::ShowTriggers => {
                let schema = self.listed_schema(deferred).await?;
                AutomationAnswer::Rows(self.show_triggers(&schema, rights).await)
            }
            // The rights are checked first, so that the answer does not tell whether a database exists.
            AutomationRequest::Triggers { .. } if !rights.is_admin() => {
                let message =
                    "the procedures of triggers need the role admin; SHOW TRIGGERS shows their names and states";
                return Err(Failure::new(code::FORBIDDEN, message));
            }
            AutomationRequest::Triggers { database, request } => {
                let gateway = match database {
                    Some(name) => open_for_triggers(&normal_database_name(&name), &request, rights).await?,
                    None => self.clone(),
                };
                gateway.answer_triggers(request, client, deferred).await?
            }
        })
    }

    /// A list must show what another member has just changed, or else what its own transaction has changed.
    async fn listed_schema(&self, deferred: Option<&DeferredCommands>) -> Result<Arc<Schema>, Failure> {
        if let Some(draft) = deferred.and_then(|deferred| deferred.schema_of(self)) {
            return Ok(draft.clone());
        }
        self.refresh_catalogue().await?;
        Ok(self.schemas.get()?.newest)
    }

    async fn check_job(&self, new: NewJob, client: Client, rights: &dyn Rights) -> Result<AutomationChange, Failure> {
        rights.require(&self.name, MANAGING_JOBS)?;
        // The job would continue after the right to impersonate is revoked.
        if rights.impersonated_by().is_some() {
            let message = "a job cannot be created under impersonation: log in as the user who is to own it";
            return Err(Failure::new(code::FORBIDDEN, message));
        }
        refuse_token(rights, "a job")?;
        self.plan_stored(client, &new.statement.text, &new.statement.parameters())
            .await?;
        // The rights of the anonymous role cannot be looked up later.
        let access = &self.schemas.catalogue().access;
        let user = rights.user().map(|user| user.name);
        let job = Job {
            id: rand::random(),
            place: 0,
            statement: new.statement,
            rate_s: new.rate_s,
            ends_on_error: new.ends_on_error,
            owner: user.filter(|name| may_write_to(access, name, &self.name)),
            is_inherited: false,
            end: None,
        };
        Ok(AutomationChange::CreateJob(new.name, job))
    }

    async fn answer_triggers(
        self: Arc<Self>,
        request: TriggerRequest,
        client: Client,
        deferred: Option<&DeferredCommands>,
    ) -> Result<AutomationAnswer, Failure> {
        let change = match request {
            TriggerRequest::Install { name, statement, phase } => {
                let trigger = Trigger {
                    id: rand::random(),
                    statement,
                    named_phase: phase,
                    is_paused: false,
                };
                self.check_trigger(&name, &trigger, client).await?;
                AutomationChange::InstallTrigger(name, trigger)
            }
            TriggerRequest::Drop(name) => AutomationChange::DropTrigger(name),
            TriggerRequest::DropAll => AutomationChange::DropAllTriggers,
            TriggerRequest::Stop(name) => AutomationChange::StopTrigger(name),
            TriggerRequest::Start(name) => AutomationChange::StartTrigger(name),
            TriggerRequest::List => {
                let schema = self.listed_schema(deferred).await?;
                let triggers = schema.automation.triggers.iter();
                let rows = triggers.map(|(name, trigger)| trigger_row(name, trigger, true));
                return Ok(AutomationAnswer::Rows(rows.collect()));
            }
        };
        Ok(AutomationAnswer::Change(self, change))
    }

    async fn check_trigger(&self, name: &str, trigger: &Trigger, client: Client) -> Result<(), Failure> {
        let parameters = trigger_parameters(name, trigger, &Properties::new(), None);
        if let Some(reserved) = trigger
            .statement
            .parameters()
            .keys()
            .find(|key| is_given_to_triggers(key))
        {
            return Err(refused(format!(
                "every trigger gets the parameter {reserved}, so params cannot have it"
            )));
        }
        let plan = self.plan_stored(client, &trigger.statement.text, &parameters).await?;
        if plan.has_batches && trigger.phase() == Phase::Before {
            return Err(refused(
                "a trigger of the phase before is part of a transaction, and cannot commit batches: use the phase afterAsync",
            ));
        }
        Ok(())
    }

    /// Refuses a statement that could never run, before it is stored.
    async fn plan_stored(&self, client: Client, text: &str, parameters: &Properties) -> Result<Arc<Plan>, Failure> {
        let invalid = |failure: Failure| match failure.code.starts_with("Neo.ClientError.") {
            true => refused(format!("the statement is not valid: {}", failure.message)),
            false => failure,
        };
        let plan = self.plan(client, text).await.map_err(invalid)?.compiled.plan;
        if plan.command.is_some() || plan.is_described() || leading_database(text).is_some() {
            return Err(refused(
                "the statement cannot be a command, or begin with USE, EXPLAIN or PROFILE",
            ));
        }
        if let Some(call) = plan.call_beyond_graph {
            return Err(refused(format!(
                "the statement cannot use {call}: {}",
                only_its_graph().message
            )));
        }
        let checked = plan.check_database(&self.name).and_then(|()| plan.check(parameters));
        checked.map_err(|error| invalid(error.into()))?;
        Ok(plan)
    }

    pub(crate) fn check_level_of_automation(&self) -> Result<(), Failure> {
        if self.schemas.level() >= LEVEL_OF_TENANTS {
            return Ok(());
        }
        let message =
            "expiry, jobs and triggers cannot be used until the upgrade is finished: see `kotoba upgrade status`";
        Err(Failure::new(code::LEVEL_TOO_LOW, message))
    }
}

async fn open_for_triggers(name: &str, request: &TriggerRequest, rights: &dyn Rights) -> Result<Arc<Gateway>, Failure> {
    if name == SYSTEM_DATABASE {
        return Err(refused("the database system has no graph, and cannot have triggers"));
    }
    let is_list = matches!(request, TriggerRequest::List);
    if let TriggerRequest::Install {
        phase: Some(Phase::AfterAsync),
        ..
    } = request
    {
        refuse_token(rights, "a trigger of the phase afterAsync")?;
    }
    rights.require(name, if is_list { Actions::READING } else { Actions::WRITING })?;
    rights.default_gateway()?.open_database(name).await
}

/// Refuses a token that is bound to no user. No member learns when its subject leaves a group, so its work could not be stopped.
fn refuse_token(rights: &dyn Rights, what: &str) -> Result<(), Failure> {
    // Such a client is called ISSUER:SUBJECT, which is no valid name of a user.
    if rights.user().is_none_or(|user| check_user_name(&user.name).is_ok()) {
        return Ok(());
    }
    let message = format!(
        "{what} would outlast the rights of this token: log in as a user, or bind the token to one with `kotoba issuer set --bind`"
    );
    Err(Failure::new(code::FORBIDDEN, message))
}

/// Returns the text of the audit log for a request that changes something.
pub(in crate::cypher) fn describe_change(request: &AutomationRequest) -> Option<String> {
    let (database, request) = match request {
        AutomationRequest::CreateJob(new) => return Some(format!("job {:?} is created", shortened(&new.name))),
        AutomationRequest::CancelJob(name) => return Some(format!("job {:?} is cancelled", shortened(name))),
        AutomationRequest::ListJobs | AutomationRequest::ShowJobs | AutomationRequest::ShowTriggers => return None,
        AutomationRequest::Triggers { database, request } => (shortened(database.as_deref()?), request),
    };
    let (name, what) = match request {
        TriggerRequest::Install { name, .. } => (name, "installed"),
        TriggerRequest::Drop(name) => (name, "dropped"),
        TriggerRequest::Stop(name) => (name, "stopped"),
        TriggerRequest::Start(name) => (name, "started"),
        TriggerRequest::DropAll => return Some(format!("all triggers of database {database:?} are dropped")),
        TriggerRequest::List => return None,
    };
    Some(format!(
        "trigger {:?} of database {database:?} is {what}",
        shortened(name)
    ))
}

fn refused(message: impl ToString) -> Failure {
    Failure::new(ErrorKind::ProcedureFailed.code(), message)
}
