//! The purpose of a transaction that no client has begun, and the rights that it has.

use std::net::IpAddr;
use std::sync::Arc;

use futures::future::{BoxFuture, ready};
use kotoba_cypher::{ChangeReport, ConnectionRequest, Listing, User};
use kotoba_graph::schema::Schema;
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{Access, Actions, Catalogue, Role};

use super::Subject;
use super::jobs::DueRun;
use super::management::MANAGING_JOBS;
use crate::Gateway;
use crate::admission::Client;
use crate::cypher::{AdministrationRequest, AuditRecord, AuditedAction, CheckedAdministration, Failure, Rights, code};

#[derive(Clone)]
pub enum Duty {
    Job(DueRun),
    Expiry {
        index: u32,
    },
    /// A trigger that runs after the commit of another transaction.
    Trigger {
        id: u64,
        name: String,
        report: Arc<ChangeReport>,
    },
}

impl Duty {
    /// Refuses the commit of a job or an index that has stopped. A fence stops the commit if this schema is outdated.
    pub fn check(&self, schema: &Schema) -> Result<(), Failure> {
        let is_wanted = match self {
            Duty::Job(run) => {
                let job = schema.automation.jobs.get(&run.name);
                !schema.options.are_jobs_off && job.is_some_and(|job| job.id == run.job.id && job.end.is_none())
            }
            Duty::Expiry { index } => schema.is_expiring(*index),
            Duty::Trigger { .. } => true,
        };
        match is_wanted {
            true => Ok(()),
            false => Err(Failure::new(code::TERMINATED, "it was stopped while it was running")),
        }
    }

    pub fn subject(&self) -> Subject {
        match self {
            Duty::Job(run) => Subject::Job(run.job.id),
            Duty::Expiry { index } => Subject::Expiry(*index),
            Duty::Trigger { id, .. } => Subject::Trigger(*id),
        }
    }

    /// Returns the user whose rights limit it. Otherwise it belongs to its database.
    pub fn owner(&self) -> Option<String> {
        match self {
            Duty::Job(run) => run.job.owner.clone(),
            Duty::Expiry { .. } | Duty::Trigger { .. } => None,
        }
    }

    pub fn report(&self) -> Option<&Arc<ChangeReport>> {
        match self {
            Duty::Trigger { report, .. } => Some(report),
            Duty::Job(_) | Duty::Expiry { .. } => None,
        }
    }

    /// Returns what `SHOW TRANSACTIONS` shows as the metadata of the transaction.
    pub fn metadata(&self) -> Properties {
        let (key, value) = match self {
            Duty::Job(run) => ("job", Value::from(run.name.as_str())),
            Duty::Expiry { index } => ("expiryOfIndex", Value::Integer((*index).into())),
            Duty::Trigger { name, .. } => ("trigger", Value::from(name.as_str())),
        };
        [(key.to_owned(), value)].into()
    }
}

/// The right to read and write one graph and to manage its jobs, as far as the owner still has it.
pub struct DutyRights {
    gateway: Arc<Gateway>,
    owner: Option<String>,
}

impl DutyRights {
    pub fn new(gateway: Arc<Gateway>, owner: Option<String>) -> Self {
        DutyRights { gateway, owner }
    }
}

/// Returns whether a user exists, is not suspended, and has roles that allow writes to a database.
pub(super) fn may_write_to(access: &Access, user: &str, database: &str) -> bool {
    actions_of(access, user, database).contains(Actions::WRITING)
}

fn actions_of(access: &Access, user: &str, database: &str) -> Actions {
    if access.roles.is_suspended(user) {
        return Actions::NONE;
    }
    let role = access.users.get(user).map_or(Role::None, |user| user.role);
    let of_roles = access.roles.privileges_in(access.roles.granted_to(user), database);
    (role.actions_in(database) | of_roles.granted).without(of_roles.denied)
}

pub(in crate::cypher) fn only_its_graph() -> Failure {
    Failure::new(
        code::FORBIDDEN,
        "a job or a trigger can only use the graph and the jobs of its database",
    )
}

impl Rights for DutyRights {
    fn user(&self) -> Option<User> {
        self.owner.clone().map(|name| User {
            name,
            roles: Vec::new(),
            home: None,
        })
    }

    fn impersonated_by(&self) -> Option<&str> {
        None
    }

    fn is_admin(&self) -> bool {
        false
    }

    fn client(&self, connection: u64) -> Client {
        let client = Client::of_connection(connection);
        self.owner.as_ref().map_or(client, |owner| client.as_user(owner, false))
    }

    fn confirm_admission(&self) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn require_some_database(&self) -> Result<(), Failure> {
        Ok(())
    }

    fn audits(&self, _: AuditedAction) -> bool {
        false
    }

    fn audit(&self, _: AuditRecord<'_>) {}

    fn address(&self) -> IpAddr {
        IpAddr::from([0; 4])
    }

    fn actions_in(&self, database: &str) -> Actions {
        if database != &*self.gateway.name {
            return Actions::NONE;
        }
        let Some(owner) = &self.owner else {
            return MANAGING_JOBS;
        };
        let of_owner = actions_of(&self.gateway.schemas.catalogue().access, owner, database);
        let mut levels = [MANAGING_JOBS, Actions::WRITING].into_iter();
        levels.find(|level| of_owner.contains(*level)).unwrap_or(Actions::NONE)
    }

    fn require(&self, database: &str, needed: Actions) -> Result<(), Failure> {
        if database != &*self.gateway.name || !MANAGING_JOBS.contains(needed) {
            return Err(only_its_graph());
        }
        let actions = self.actions_in(database);
        if actions.contains(needed) {
            Ok(())
        } else if actions.contains(Actions::WRITING) {
            Err(Failure::new(
                code::FORBIDDEN,
                "the creator of the job has lost the right to manage jobs",
            ))
        } else {
            Err(Failure::new(
                code::TERMINATED,
                "the creator of the job has lost the right to write",
            ))
        }
    }

    fn may_write(&self) -> Result<(), Failure> {
        Ok(())
    }

    fn confirm<'a>(&'a self, database: &'a str, needed: Actions, writes: bool) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            if writes && self.owner.is_some() {
                let confirmed = self.gateway.schemas.meta().confirm_rights().await;
                confirmed.map_err(|error| Failure::new(code::UNAVAILABLE, error))?;
            }
            self.require(database, needed)
        })
    }

    fn confirm_admin(&self) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(ready(Err(only_its_graph())))
    }

    fn settings(&self) -> Vec<Vec<Value>> {
        Vec::new()
    }

    fn list<'a>(&'a self, _: Listing, _: Option<&'a Catalogue>) -> BoxFuture<'a, Result<Vec<Vec<Value>>, Failure>> {
        Box::pin(ready(Err(only_its_graph())))
    }

    fn connections(&self, _: ConnectionRequest) -> BoxFuture<'_, Result<Vec<Vec<Value>>, Failure>> {
        Box::pin(ready(Err(only_its_graph())))
    }

    fn default_gateway(&self) -> Result<Arc<Gateway>, Failure> {
        Err(only_its_graph())
    }

    fn check_administration<'a>(
        &'a self,
        _: &'a [AdministrationRequest],
        _: &'a mut Option<Catalogue>,
    ) -> BoxFuture<'a, Result<CheckedAdministration, Failure>> {
        Box::pin(ready(Err(only_its_graph())))
    }
}
