//! Creates and removes jobs and triggers. A change holds for all members when its procedure returns, and no rollback undoes it.

use std::sync::Arc;

use kotoba_cypher::{AutomationRequest, ErrorKind, NewJob, Plan, TriggerRequest, leading_database};
use kotoba_graph::limits::shortened;
use kotoba_graph::schema::{Automation, Job, MAX_JOBS, MAX_TRIGGERS, Phase, Schema, Trigger};
use kotoba_graph::value::Properties;
use kotoba_state::meta::{Actions, LEVEL_OF_TENANTS, SYSTEM_DATABASE, check_user_name, normal_database_name};

use super::after::is_given_to_triggers;
use super::duty::may_write_to;
use super::listing::{job_row, trigger_row};
use super::trigger_parameters;
use crate::Gateway;
use crate::admission::Client;
use crate::cypher::{Failure, Rights, code};
use crate::schema::check_total_size;

/// A user needs these rights to create and cancel jobs, and to see their statements.
pub(super) const MANAGING_JOBS: Actions = Actions::WRITING.and(Actions::CREATE_INDEX).and(Actions::DROP_INDEX);

impl Gateway {
    /// Returns the rows of the procedure that has made the request.
    pub(in crate::cypher) async fn answer_automation(
        self: &Arc<Self>,
        request: AutomationRequest,
        client: Client,
        rights: &dyn Rights,
    ) -> Result<Vec<Properties>, Failure> {
        match request {
            AutomationRequest::CreateJob(new) => self.create_job(new, client, rights).await,
            AutomationRequest::CancelJob(name) => {
                rights.require(&self.name, MANAGING_JOBS)?;
                let removed = self.change_automation(|all| Ok(all.jobs.remove(&name))).await?;
                Ok(Vec::from_iter(removed.map(|job| job_row(&name, &job, true))))
            }
            AutomationRequest::ListJobs => {
                let schema = self.newest_schema().await?;
                let jobs = schema.automation.jobs.iter().filter(|(_, job)| job.end.is_none());
                Ok(jobs.map(|(name, job)| job_row(name, job, false)).collect())
            }
            AutomationRequest::ShowJobs => self.show_jobs(rights).await,
            AutomationRequest::ShowTriggers => self.show_triggers().await,
            AutomationRequest::Triggers { database, request } => {
                let gateway = match database {
                    Some(name) => open_for_triggers(&normal_database_name(&name), &request, rights).await?,
                    None => self.clone(),
                };
                gateway.answer_triggers(request, client).await
            }
        }
    }

    /// A list must show what another member has just changed.
    pub(super) async fn newest_schema(&self) -> Result<Arc<Schema>, Failure> {
        self.refresh_catalogue().await?;
        Ok(self.schemas.get()?.newest)
    }

    async fn create_job(&self, new: NewJob, client: Client, rights: &dyn Rights) -> Result<Vec<Properties>, Failure> {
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
        let add = |all: &mut Automation| match all.add_job(&new.name, job.clone()) {
            true => Ok(()),
            false => Err(refused(format!("a database has at most {MAX_JOBS} jobs: cancel some"))),
        };
        self.change_automation(add).await?;
        Ok(vec![job_row(&new.name, &job, false)])
    }

    async fn answer_triggers(&self, request: TriggerRequest, client: Client) -> Result<Vec<Properties>, Failure> {
        let (changed, is_installed) = match request {
            TriggerRequest::Install { name, statement, phase } => {
                let trigger = Trigger {
                    id: rand::random(),
                    statement,
                    named_phase: phase,
                    is_paused: false,
                };
                self.install_trigger(&name, &trigger, client).await?;
                (vec![(name, trigger)], true)
            }
            TriggerRequest::Drop(name) => {
                let removed = self.change_automation(|all| Ok(all.triggers.remove_entry(&name)));
                (Vec::from_iter(removed.await?), false)
            }
            TriggerRequest::DropAll => {
                let removed = self.change_automation(|all| Ok(std::mem::take(&mut all.triggers)));
                (Vec::from_iter(removed.await?), false)
            }
            TriggerRequest::Stop(name) => (self.pause_trigger(name, true).await?, true),
            TriggerRequest::Start(name) => (self.pause_trigger(name, false).await?, true),
            TriggerRequest::List => {
                let triggers = self.newest_schema().await?.automation.triggers.clone();
                (Vec::from_iter(triggers), true)
            }
        };
        let rows = changed
            .iter()
            .map(|(name, trigger)| trigger_row(name, trigger, is_installed));
        Ok(rows.collect())
    }

    async fn install_trigger(&self, name: &str, trigger: &Trigger, client: Client) -> Result<(), Failure> {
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
        let install = |all: &mut Automation| {
            all.triggers.insert(name.to_owned(), trigger.clone());
            match all.triggers.len() <= MAX_TRIGGERS {
                true => Ok(()),
                false => Err(refused(format!(
                    "a database has at most {MAX_TRIGGERS} triggers: drop some"
                ))),
            }
        };
        self.change_automation(install).await
    }

    async fn pause_trigger(&self, name: String, is_paused: bool) -> Result<Vec<(String, Trigger)>, Failure> {
        let pause = |all: &mut Automation| {
            Ok(all.triggers.get_mut(&name).map(|trigger| {
                trigger.is_paused = is_paused;
                (name.clone(), trigger.clone())
            }))
        };
        Ok(Vec::from_iter(self.change_automation(pause).await?))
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
        let checked = plan.check_database(&self.name).and_then(|()| plan.check(parameters));
        checked.map_err(|error| invalid(error.into()))?;
        Ok(plan)
    }

    /// Returns when every partition has the fence of the change.
    async fn change_automation<T>(&self, change: impl Fn(&mut Automation) -> Result<T, Failure>) -> Result<T, Failure> {
        self.check_level_of_automation()?;
        let apply = |schema: &mut Schema| {
            self.check_writable()?;
            self.check_access(&schema.options)?;
            let (mut changed, mut automation) = (schema.clone(), schema.automation.clone());
            let outcome = change(&mut automation)?;
            changed.set_automation(automation);
            let bytes = changed.encode().len();
            if bytes > schema.encode().len() {
                let has_room = check_total_size(&self.schemas.catalogue(), Some(self.database()), bytes);
                has_room.map_err(|_| {
                    refused("the indexes, jobs and triggers of all databases fill their 2 MiB: drop some")
                })?;
            }
            *schema = changed;
            Ok::<_, Failure>((outcome, schema.version))
        };
        let unknown = |error| {
            let message = format!("{error}; SHOW JOBS and SHOW TRIGGERS tell whether the change was made");
            Failure::new(code::UNKNOWN_OUTCOME, message)
        };
        let (outcome, version) = self.schemas.change(apply).await.map_err(unknown)??;
        let is_fenced = |_: &_| self.schemas.get().is_ok_and(|schema| schema.newest.fenced >= version);
        self.wait_for_catalogue("the change is stored, but not every partition has it yet", is_fenced)
            .await?;
        Ok(outcome)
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

/// The rights are checked first, so that the answer does not tell whether a database exists.
async fn open_for_triggers(name: &str, request: &TriggerRequest, rights: &dyn Rights) -> Result<Arc<Gateway>, Failure> {
    if name == SYSTEM_DATABASE {
        return Err(refused("the database system has no graph, and cannot have triggers"));
    }
    let is_list = matches!(request, TriggerRequest::List);
    if !is_list && !rights.is_admin() {
        return Err(Failure::new(code::FORBIDDEN, "changing a trigger needs the role admin"));
    }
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
