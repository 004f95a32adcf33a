//! The purpose of a transaction that no client has begun, and the rights that it has.

use std::net::IpAddr;
use std::sync::Arc;

use futures::future::{BoxFuture, ready};
use kotoba_cypher::{ChangeReport, ConnectionRequest, Listing, User};
use kotoba_graph::schema::Schema;
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{Access, Actions, Catalogue, Role};

use super::jobs::DueRun;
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

/// The right to read and write one graph, and nothing else.
pub struct DutyRights {
    gateway: Arc<Gateway>,
    owner: Option<String>,
}

impl DutyRights {
    pub fn new(gateway: Arc<Gateway>, duty: &Duty) -> Self {
        let owner = match duty {
            Duty::Job(run) => run.job.owner.clone(),
            Duty::Expiry { .. } | Duty::Trigger { .. } => None,
        };
        DutyRights { gateway, owner }
    }
}

/// Returns whether a user exists, is not suspended, and has roles that allow writes to a database.
pub(super) fn may_write_to(access: &Access, user: &str, database: &str) -> bool {
    let role = access.users.get(user).map_or(Role::None, |user| user.role);
    let of_roles = access.roles.privileges_in(access.roles.granted_to(user), database);
    let actions = (role.actions_in(database) | of_roles.granted).without(of_roles.denied);
    actions.contains(Actions::WRITING) && !access.roles.is_suspended(user)
}

pub(in crate::cypher) fn only_its_graph() -> Failure {
    Failure::new(
        code::FORBIDDEN,
        "a job or a trigger can only read and write the graph of its database",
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
        let access = &self.gateway.schemas.catalogue().access;
        let is_allowed = |owner: &String| may_write_to(access, owner, database);
        match database == &*self.gateway.name && self.owner.as_ref().is_none_or(is_allowed) {
            true => Actions::WRITING,
            false => Actions::NONE,
        }
    }

    fn require(&self, database: &str, needed: Actions) -> Result<(), Failure> {
        if database != &*self.gateway.name || !Actions::WRITING.contains(needed) {
            return Err(only_its_graph());
        }
        match self.actions_in(database).contains(needed) {
            true => Ok(()),
            false => Err(Failure::new(
                code::TERMINATED,
                "the creator of the job has lost the right to write",
            )),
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
