//! Cypher's commands for users, roles and databases, and their lists. Each checks the rights of its caller.
//!
//! A command is first checked against a draft of the catalogue. The gateway decides whether and when it then takes effect.

mod access_command;
mod databases;
mod privileges;
mod roles;
mod users;

use std::sync::Arc;

use kotoba_cypher::{Administration, Argument, ErrorKind, Listing};
use kotoba_gateway::Gateway;
use kotoba_gateway::cypher::{AdministrationRequest, CheckedAdministration, Failure, code};
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{Catalogue, LEVEL_OF_DATABASES, normal_database_name};
use tonic::{Code, Status};

use self::access_command::AccessCommand;
use self::databases::DatabaseChange;
use super::authorized::refusal_failure;
use super::client::ClientEndpoint;
use crate::access::Caller;
use crate::access::table::{DATABASE_COMMAND, ROLE_COMMAND};

/// Commands that take effect together.
enum Step {
    Access(Vec<AccessCommand>),
    Database(Box<DatabaseChange>),
}

pub async fn list(caller: &Caller, listing: Listing, draft: Option<&Catalogue>) -> Result<Vec<Vec<Value>>, Failure> {
    match listing {
        Listing::Users => users::list(caller, draft).await,
        Listing::Databases => databases::list(caller, draft),
        Listing::Roles {
            with_users,
            is_populated,
        } => roles::list(caller, draft, with_users, is_populated).await,
        Listing::Privileges { of_users, names, verb } => privileges::list(caller, draft, of_users, names, verb).await,
    }
}

/// Checks commands and the caller's present rights for them, and makes their changes in the draft.
pub async fn check(
    caller: &Caller,
    requests: &[AdministrationRequest],
    draft: &mut Option<Catalogue>,
) -> Result<CheckedAdministration, Failure> {
    let current = caller.await_current_rights().await;
    current.map_err(|refusal| refusal_failure(caller.process(), &refusal))?;
    let mut steps = Vec::new();
    let mut has_changed = false;
    for request in requests {
        let call = match &request.command {
            Administration::User(command) => users::call_of(command),
            Administration::Role(_) => ROLE_COMMAND,
            Administration::Database(_) => DATABASE_COMMAND,
        };
        caller.confirm(call).await.map_err(forbidden)?;
        let catalogue = match draft.take() {
            Some(catalogue) => catalogue,
            None => newest_catalogue(caller, None).await?,
        };
        let catalogue = draft.insert(catalogue);
        let planned = match &request.command {
            Administration::User(command) => users::plan(caller, catalogue, command, &request.parameters).await?,
            Administration::Role(command) => roles::plan(caller, catalogue, command, &request.parameters)?,
            Administration::Database(command) => {
                let change = DatabaseChange::new(command, &request.parameters, &request.options)?;
                has_changed |= change.apply_to(caller, catalogue).await?;
                steps.push(Step::Database(Box::new(change)));
                continue;
            }
        };
        let Some(command) = planned else { continue };
        command.apply_to(caller, catalogue)?;
        has_changed = true;
        match steps.last_mut() {
            Some(Step::Access(commands)) if catalogue.level >= LEVEL_OF_DATABASES => commands.push(command),
            _ => steps.push(Step::Access(vec![command])),
        }
    }
    Ok(CheckedAdministration {
        has_changed,
        effect: Box::pin(run(caller.clone(), steps)),
    })
}

/// Returns whether the commands have changed anything.
async fn run(caller: Caller, steps: Vec<Step>) -> Result<bool, Failure> {
    let mut has_changed = false;
    for step in steps {
        let outcome = match step {
            Step::Access(commands) => access_command::store(&caller, &commands).await.map(|()| true),
            Step::Database(change) => change.run(&caller).await,
        };
        match outcome {
            Ok(has_step_changed) => has_changed |= has_step_changed,
            Err(mut failure) => {
                if failure.is_retried() {
                    failure.code = code::UNKNOWN_OUTCOME;
                    failure.message += " (the command may have taken effect, so check that before you repeat it)";
                }
                if has_changed {
                    failure.message += " (the commands before it have taken effect)";
                }
                return Err(failure);
            }
        }
    }
    Ok(has_changed)
}

fn database_name(name: &Argument, parameters: &Properties) -> Result<String, Failure> {
    Ok(normal_database_name(name.resolve(parameters)?))
}

pub(super) fn gateway_of(caller: &Caller) -> Result<Arc<Gateway>, Failure> {
    endpoint_of(caller).gateway().map_err(failure)
}

fn endpoint_of(caller: &Caller) -> ClientEndpoint {
    ClientEndpoint {
        process: caller.process().clone(),
    }
}

/// Returns the draft of the caller's transaction, or else the catalogue with all changes that were made until now.
async fn newest_catalogue(caller: &Caller, draft: Option<&Catalogue>) -> Result<Catalogue, Failure> {
    if let Some(draft) = draft {
        return Ok(draft.clone());
    }
    let running = endpoint_of(caller).member().map_err(failure)?;
    super::backup::newest_catalogue(&running).await.map_err(failure)
}

fn unless(is_ignored: bool, message: String) -> Result<Option<AccessCommand>, Failure> {
    if is_ignored { Ok(None) } else { Err(invalid(message)) }
}

fn invalid(message: String) -> Failure {
    Failure::new(ErrorKind::Argument.code(), message)
}

fn forbidden(refusal: crate::access::Refusal) -> Failure {
    Failure::new(code::FORBIDDEN, refusal)
}

fn failure(status: Status) -> Failure {
    let code = match status.code() {
        Code::Unavailable | Code::Aborted => code::UNAVAILABLE,
        Code::PermissionDenied | Code::Unauthenticated => code::FORBIDDEN,
        _ => ErrorKind::Argument.code(),
    };
    Failure::new(code, status.message())
}
