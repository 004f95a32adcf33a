//! `CREATE USER`, `ALTER USER`, `DROP USER` and `SHOW USERS`. They change the same users as `kotoba user`.

use kotoba_cypher::{Password, UserCommand, UserSettings};
use kotoba_gateway::cypher::Failure;
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{
    AccessChange, Actions, Catalogue, LEVEL_OF_TENANTS, LEVEL_OF_USERS_WITHOUT_ROLES, PasswordHash, Profile, Role,
    RoleChange, check_database_name, check_user_name,
};

use super::{
    AccessCommand, database_name, endpoint_of, failure, forbidden, gateway_of, invalid, newest_catalogue, unless,
};
use crate::access::table::{Call, OWN_PASSWORD, USER_COMMAND};
use crate::access::{Caller, databases_of_user};

/// Returns the role of a user who was created without one.
///
/// The programs of a cluster that an earlier release has founded rely on that release's default, which lets a new user write
/// to the default database until the first `GRANT ROLE`.
fn role_of_new_users(catalogue: &Catalogue) -> Role {
    let has_tenants = catalogue.founding_level >= LEVEL_OF_TENANTS && catalogue.databases.existing().next().is_some();
    if catalogue.founding_level >= LEVEL_OF_USERS_WITHOUT_ROLES || has_tenants {
        Role::None
    } else {
        Role::Writer
    }
}

pub async fn list(caller: &Caller, draft: Option<&Catalogue>) -> Result<Vec<Vec<Value>>, Failure> {
    caller.require(USER_COMMAND).map_err(forbidden)?;
    let catalogue = newest_catalogue(caller, draft).await?;
    let access = &catalogue.access;
    let row = |name: &String| {
        let databases = |needed| {
            let names = databases_of_user(&catalogue, name, needed);
            Value::List(names.into_iter().map(Value::String).collect())
        };
        let profile = access.roles.profiles.get(name).cloned().unwrap_or_default();
        vec![
            name.as_str().into(),
            Value::List(access.roles_of(name).into_iter().map(Value::String).collect()),
            false.into(),
            profile.is_suspended.into(),
            profile.home.map_or(Value::Null, Value::String),
            databases(Actions::READING),
            databases(Actions::WRITING),
        ]
    };
    Ok(access.users.keys().map(row).collect())
}

pub fn call_of(command: &UserCommand) -> Call {
    match command {
        UserCommand::ChangeOwnPassword { .. } => OWN_PASSWORD,
        UserCommand::Create { .. } | UserCommand::Alter { .. } | UserCommand::Drop { .. } => USER_COMMAND,
    }
}

/// Returns none if the command changes nothing.
pub async fn plan(
    caller: &Caller,
    catalogue: &Catalogue,
    command: &UserCommand,
    parameters: &Properties,
) -> Result<Option<AccessCommand>, Failure> {
    let call = call_of(command);
    let mut created_user = None;
    let (users, profiles) = (&catalogue.access.users, &catalogue.access.roles.profiles);
    let mut of_profile = Vec::new();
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
            settings,
            if_not_exists,
            replaces,
        } => {
            let name = name.resolve(parameters)?;
            check_user_name(name).map_err(invalid)?;
            if users.contains_key(name) && !replaces {
                return unless(*if_not_exists, format!("user {name} already exists"));
            }
            let may_be_impersonated = users.contains_key(name) && catalogue.access.roles.mention_impersonation();
            if profiles.contains_key(name) || may_be_impersonated {
                of_profile.push(RoleChange::ResetProfile { user: name.to_owned() });
            }
            of_profile.extend(profile_changes(name, None, settings, parameters)?);
            let role = role_of_new_users(catalogue);
            let change = set(name, Some(role), Some(hash(password).await?));
            created_user = Some(name.to_owned());
            (
                change,
                format!("user {name}: the role is {}, the password is set", role.name()),
            )
        }
        UserCommand::Alter { name, if_exists, .. } | UserCommand::Drop { name, if_exists }
            if !users.contains_key(name.resolve(parameters)?) =>
        {
            return unless(*if_exists, "the user does not exist".to_owned());
        }
        UserCommand::Alter {
            name,
            password,
            settings,
            ..
        } => {
            let name = name.resolve(parameters)?;
            of_profile = profile_changes(name, profiles.get(name), settings, parameters)?;
            match password {
                Some(password) => (
                    set(name, None, Some(hash(password).await?)),
                    format!("user {name}: the password is set"),
                ),
                None if of_profile.is_empty() => return Ok(None),
                None => (
                    AccessChange::All(Vec::new()),
                    format!("user {name}: the password stays"),
                ),
            }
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
    let (change, detail) = if of_profile.is_empty() {
        (change, detail)
    } else {
        gateway_of(caller)?.check_level_of_databases()?;
        let detail = format!(
            "{detail}, {}",
            Vec::from_iter(of_profile.iter().map(super::roles::describe)).join(", ")
        );
        (
            AccessChange::All(
                [change]
                    .into_iter()
                    .chain(of_profile.into_iter().map(AccessChange::Role))
                    .collect(),
            ),
            detail,
        )
    };
    Ok(Some(AccessCommand {
        change,
        created_user,
        call,
        database: None,
        detail,
    }))
}

/// Returns the changes of what a user has beside a password.
fn profile_changes(
    user: &str,
    before: Option<&Profile>,
    settings: &UserSettings,
    parameters: &Properties,
) -> Result<Vec<RoleChange>, Failure> {
    let mut changes = Vec::new();
    if let Some(home) = &settings.home {
        let home = home.as_ref().map(|name| database_name(name, parameters)).transpose()?;
        home.as_deref().map(check_database_name).transpose().map_err(invalid)?;
        changes.push(RoleChange::SetHome {
            user: user.to_owned(),
            home,
        });
    }
    let was_suspended = before.is_some_and(|profile| profile.is_suspended);
    if let Some(is_suspended) = settings.is_suspended.filter(|wanted| *wanted != was_suspended) {
        changes.push(RoleChange::SetSuspended {
            user: user.to_owned(),
            is_suspended,
        });
    }
    Ok(changes)
}
