//! Cypher's commands for users, roles and databases, and their lists. Each checks the rights of its caller.

mod databases;
mod privileges;
mod roles;
mod users;

use std::sync::Arc;

use kotoba_cypher::{Administration, Argument, ErrorKind, Listing};
use kotoba_gateway::Gateway;
use kotoba_gateway::cypher::{Failure, code};
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{Catalogue, normal_database_name};
use tonic::{Code, Status};

use super::client::ClientEndpoint;
use crate::access::Caller;

pub async fn list(caller: &Caller, listing: Listing) -> Result<Vec<Vec<Value>>, Failure> {
    match listing {
        Listing::Users => users::list(caller).await,
        Listing::Databases => databases::list(caller),
        Listing::Roles {
            with_users,
            is_populated,
        } => roles::list(caller, with_users, is_populated).await,
        Listing::Privileges { of_users, names, verb } => privileges::list(caller, of_users, names, verb).await,
    }
}

/// Returns whether the command has changed anything.
pub async fn run(
    caller: &Caller,
    command: &Administration,
    parameters: &Properties,
    options: &Properties,
) -> Result<bool, Failure> {
    match command {
        Administration::User(command) => users::run(caller, command, parameters).await,
        Administration::Role(command) => roles::run(caller, command, parameters).await,
        Administration::Database(command) => databases::run(caller, command, parameters, options).await,
    }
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

async fn newest_catalogue(caller: &Caller) -> Result<Catalogue, Failure> {
    let running = endpoint_of(caller).member().map_err(failure)?;
    super::backup::newest_catalogue(&running).await.map_err(failure)
}

fn unless(is_ignored: bool, message: String) -> Result<bool, Failure> {
    if is_ignored { Ok(false) } else { Err(invalid(message)) }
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
