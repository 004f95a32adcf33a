//! `CREATE USER`, `ALTER USER`, `DROP USER` and `SHOW USERS`. They change the same users as `kotoba user`.

use kotoba_cypher::{ErrorKind, Password, UserCommand};
use kotoba_gateway::cypher::{Failure, code};
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{Access, AccessChange, PasswordHash, Role, check_user_name};
use tonic::{Code, Status};

use super::backup::newest_catalogue;
use super::client::ClientEndpoint;
use crate::access::Caller;
use crate::access::table::{OWN_PASSWORD, USER_COMMAND};

/// Programs expect that a new user can work with the graph, and Cypher has no way to grant a role.
const ROLE_OF_NEW_USERS: Role = Role::Writer;

pub async fn list(caller: &Caller) -> Result<Vec<Vec<Value>>, Failure> {
    caller.require(USER_COMMAND).map_err(forbidden)?;
    let users = newest_access(caller).await?.users.into_iter();
    let row = |(name, user): (String, kotoba_state::meta::User)| {
        vec![
            Value::String(name),
            Value::String(format!("{:?}", user.role).to_lowercase()),
        ]
    };
    Ok(users.map(row).collect())
}

/// Returns whether the command has changed anything.
pub async fn run(caller: &Caller, command: &UserCommand, parameters: &Properties) -> Result<bool, Failure> {
    let call = match command {
        UserCommand::ChangeOwnPassword { .. } => OWN_PASSWORD,
        UserCommand::Create { .. } | UserCommand::Alter { .. } | UserCommand::Drop { .. } => USER_COMMAND,
    };
    caller.require(call).map_err(forbidden)?;
    let users = newest_access(caller).await?.users;
    let endpoint = endpoint_of(caller);
    let hash = async |Password(password): &Password| -> Result<PasswordHash, Failure> {
        endpoint
            .hash(caller, password.resolve(parameters)?)
            .await
            .map_err(failure)
    };
    let set = |name: &str, role, password| AccessChange::SetUser {
        name: name.to_owned(),
        role,
        password,
        source: String::new(),
    };
    let (change, detail) = match command {
        UserCommand::Create {
            name,
            password,
            if_not_exists,
            replaces,
        } => {
            let name = name.resolve(parameters)?;
            check_user_name(name).map_err(invalid)?;
            if users.contains_key(name) && !replaces {
                return unless(*if_not_exists, format!("user {name} already exists"));
            }
            let change = set(name, Some(ROLE_OF_NEW_USERS), Some(hash(password).await?));
            (change, format!("user {name}: the role is writer, the password is set"))
        }
        UserCommand::Alter { name, if_exists, .. } | UserCommand::Drop { name, if_exists }
            if !users.contains_key(name.resolve(parameters)?) =>
        {
            return unless(*if_exists, "the user does not exist".to_owned());
        }
        UserCommand::Alter { password: None, .. } => return Ok(false),
        UserCommand::Alter {
            name,
            password: Some(password),
            ..
        } => {
            let name = name.resolve(parameters)?;
            (
                set(name, None, Some(hash(password).await?)),
                format!("user {name}: the password is set"),
            )
        }
        UserCommand::Drop { name, .. } => {
            let name = name.resolve(parameters)?.to_owned();
            let detail = format!("user {name} is removed");
            (AccessChange::RemoveUser { name }, detail)
        }
        UserCommand::ChangeOwnPassword { old, new } => {
            let name = caller.name();
            if !users.contains_key(name) {
                return Err(invalid(
                    "only a user who has logged in can change a password".to_owned(),
                ));
            }
            let confirmed = caller.confirm_password(old.0.resolve(parameters)?, call).await;
            confirmed.map_err(|refusal| invalid(refusal.to_string()))?;
            (
                set(name, None, Some(hash(new).await?)),
                format!("user {name}: the password is set"),
            )
        }
    };
    endpoint
        .change_as(caller.clone(), call, change, &detail)
        .await
        .map_err(failure)?;
    Ok(true)
}

fn endpoint_of(caller: &Caller) -> ClientEndpoint {
    ClientEndpoint {
        process: caller.process().clone(),
    }
}

async fn newest_access(caller: &Caller) -> Result<Access, Failure> {
    let running = endpoint_of(caller).member().map_err(failure)?;
    Ok(newest_catalogue(&running).await.map_err(failure)?.access)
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
