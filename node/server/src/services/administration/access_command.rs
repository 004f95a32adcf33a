//! A command about users or roles that is ready to be stored.

use kotoba_gateway::cypher::Failure;
use kotoba_state::meta::{AccessChange, Catalogue, Command};

use super::{endpoint_of, failure, gateway_of, invalid};
use crate::access::Caller;
use crate::access::table::Call;

pub struct AccessCommand {
    pub change: AccessChange,
    /// The name of a new user, who must not get the jobs of an earlier user with that name.
    pub created_user: Option<String>,
    /// This field and the next two make the line of the audit log.
    pub call: Call,
    pub database: Option<String>,
    pub detail: String,
}

impl AccessCommand {
    /// Makes the change in a copy of the catalogue.
    pub fn apply_to(&self, caller: &Caller, draft: &mut Catalogue) -> Result<(), Failure> {
        let applied = draft.apply(&Command::ChangeAccess(self.change.clone()));
        applied.map(drop).map_err(|reason| {
            self.audit(caller, Some(&reason));
            invalid(reason)
        })
    }

    fn audit(&self, caller: &Caller, reason_of_failure: Option<&str>) {
        let detail = match reason_of_failure {
            None => self.detail.clone(),
            Some(reason) => format!("failed ({reason}): {}", self.detail),
        };
        self.as_audited(caller).audit_change(self.call.path, &detail);
    }

    fn as_audited(&self, caller: &Caller) -> Caller {
        match &self.database {
            Some(database) => caller.clone().about(database),
            None => caller.clone(),
        }
    }
}

/// Stores all of the commands, or none.
pub async fn store(caller: &Caller, commands: &[AccessCommand]) -> Result<(), Failure> {
    let Some((first, others)) = commands.split_first() else {
        return Ok(());
    };
    for user in commands.iter().flat_map(|command| &command.created_user) {
        gateway_of(caller)?.end_jobs_of(user).await?;
    }
    let change = if others.is_empty() {
        first.change.clone()
    } else {
        AccessChange::All(commands.iter().map(|command| command.change.clone()).collect())
    };
    let stored = endpoint_of(caller)
        .change_as(first.as_audited(caller), first.call, change, &first.detail)
        .await;
    for command in others {
        command.audit(caller, stored.as_ref().err().map(|status| status.message()));
    }
    stored.map_err(failure)
}
