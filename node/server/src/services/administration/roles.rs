//! `CREATE ROLE`, `DROP ROLE`, `GRANT`, `DENY`, `REVOKE` and `SHOW ROLES`.

use std::collections::{BTreeMap, BTreeSet};

use kotoba_cypher::{Argument, PrivilegeVerb, RoleCommand};
use kotoba_gateway::cypher::{Failure, code};
use kotoba_graph::limits::shortened;
use kotoba_graph::value::{Properties, Value};
use kotoba_state::meta::{
    ALL_DATABASES, AccessChange, Actions, BUILT_IN_ROLES, Catalogue, DEFAULT_DATABASE, LEVEL_OF_IMPERSONATION,
    Privileges, Role, RoleChange, SYSTEM_DATABASE, check_database_name, check_user_name, is_reserved_role, user_scope,
};

use super::{AccessCommand, database_name, forbidden, gateway_of, invalid, newest_catalogue, unless};
use crate::access::Caller;
use crate::access::table::ROLE_COMMAND;

/// A command changes at most so many pairs of a role and a user or a database.
const MAX_PAIRS: usize = 10_000;

/// Returns the names of all roles, the built-in ones included.
pub fn names_of_all(catalogue: &Catalogue) -> BTreeSet<String> {
    let built_in = BUILT_IN_ROLES
        .map(|(name, _)| name)
        .into_iter()
        .chain([Role::Writer.name()]);
    built_in
        .map(str::to_owned)
        .chain(catalogue.access.roles.roles.keys().cloned())
        .collect()
}

pub async fn list(
    caller: &Caller,
    draft: Option<&Catalogue>,
    with_users: bool,
    is_populated: bool,
) -> Result<Vec<Vec<Value>>, Failure> {
    caller.require(ROLE_COMMAND).map_err(forbidden)?;
    let catalogue = newest_catalogue(caller, draft).await?;
    let mut members = BTreeMap::from_iter(names_of_all(&catalogue).into_iter().map(|role| (role, Vec::new())));
    for user in catalogue.access.users.keys() {
        for role in catalogue.access.roles_of(user) {
            members
                .entry(role)
                .and_modify(|users| users.push(Value::from(user.as_str())));
        }
    }
    let mut rows = Vec::new();
    for (role, mut users) in members
        .into_iter()
        .filter(|(_, users)| !is_populated || !users.is_empty())
    {
        if !with_users || users.is_empty() {
            users = vec![Value::Null];
        }
        rows.extend(
            users
                .into_iter()
                .map(|user| vec![role.as_str().into(), user, is_reserved_role(&role).into()]),
        );
    }
    Ok(rows)
}

/// Returns none if the command changes nothing.
pub fn plan(
    caller: &Caller,
    catalogue: &Catalogue,
    command: &RoleCommand,
    parameters: &Properties,
) -> Result<Option<AccessCommand>, Failure> {
    gateway_of(caller)?.check_level_of_databases()?;
    let known = &catalogue.access.roles;
    let resolve = |name: &Argument| name.resolve(parameters).map(str::to_owned);
    let resolve_all = |names: &[Argument]| names.iter().map(resolve).collect::<Result<Vec<_>, _>>();
    let missing = |name: &str| format!("the role {:?} does not exist", shortened(name));
    let change = match command {
        RoleCommand::Create {
            name,
            copy_of,
            if_not_exists,
            replaces,
        } => {
            let name = resolve(name)?;
            if known.privileges_of(&name).is_some() && !replaces {
                return unless(*if_not_exists, format!("the role {name} already exists"));
            }
            let privileges = match copy_of.as_ref().map(resolve).transpose()? {
                Some(other) => known.privileges_of(&other).ok_or_else(|| invalid(missing(&other)))?,
                None => BTreeMap::new(),
            };
            RoleChange::Create { name, privileges }
        }
        RoleCommand::Drop { name, if_exists } => {
            let name = resolve(name)?;
            if known.privileges_of(&name).is_none() {
                return unless(*if_exists, missing(&name));
            }
            RoleChange::Drop { name }
        }
        RoleCommand::Assign { roles, users, revokes } => {
            let (roles, users) = (resolve_all(roles)?, resolve_all(users)?);
            check_size(&roles, &users)?;
            match revokes {
                true => RoleChange::Unassign { roles, users },
                false => RoleChange::Assign { roles, users },
            }
        }
        RoleCommand::Privilege {
            verb,
            actions,
            databases,
            roles,
        } => {
            let databases = match databases {
                None => vec![ALL_DATABASES.to_owned()],
                Some(names) => names
                    .iter()
                    .map(|name| privileged_database(catalogue, *verb, name, parameters))
                    .collect::<Result<_, _>>()?,
            };
            let roles = resolve_all(roles)?;
            check_size(&roles, &databases)?;
            let (added, removed) = privileges_of(*verb, actions);
            RoleChange::SetPrivileges {
                roles,
                databases,
                added,
                removed,
            }
        }
        RoleCommand::Impersonation { verb, users, roles } => {
            let users = users.as_deref().map(resolve_all).transpose()?;
            impersonation_change(catalogue, *verb, users, resolve_all(roles)?)?
        }
    };
    let detail = describe(&change);
    let database = match (command, &change) {
        (RoleCommand::Privilege { .. }, RoleChange::SetPrivileges { databases, .. }) if databases.len() == 1 => {
            &databases[0]
        }
        _ => SYSTEM_DATABASE,
    };
    Ok(Some(AccessCommand {
        call: ROLE_COMMAND,
        database: Some(database.to_owned()),
        detail,
        created_user: None,
        change: AccessChange::Role(change),
    }))
}

/// Returns the change of the privilege `IMPERSONATE` for some users, or else for all. As in Neo4j, the users need not exist yet.
fn impersonation_change(
    catalogue: &Catalogue,
    verb: PrivilegeVerb,
    users: Option<Vec<String>>,
    roles: Vec<String>,
) -> Result<RoleChange, Failure> {
    if catalogue.level < LEVEL_OF_IMPERSONATION {
        let message =
            "the privilege IMPERSONATE cannot be used until the upgrade is finished: see `kotoba upgrade status`";
        return Err(Failure::new(code::LEVEL_TOO_LOW, message));
    }
    let all = vec![ALL_DATABASES.to_owned()];
    check_size(&roles, users.as_ref().unwrap_or(&all))?;
    let scope_of = |user: &String| check_user_name(user).map(|()| user_scope(user));
    let scopes = match users {
        Some(users) => users.iter().map(scope_of).collect::<Result<_, _>>().map_err(invalid)?,
        None => all,
    };
    let (added, removed) = privileges_of(verb, &["IMPERSONATE"]);
    Ok(RoleChange::SetPrivileges {
        roles,
        databases: scopes,
        added,
        removed,
    })
}

/// A name that is longer than any valid one is refused here, so that it reaches neither a log entry nor the audit log.
fn check_size(roles: &[String], others: &[String]) -> Result<(), Failure> {
    match roles.len() * others.len() <= MAX_PAIRS && roles.iter().chain(others).all(|name| name.len() < 64) {
        true => Ok(()),
        false => Err(invalid(format!(
            "a name has at most 63 bytes, and a command makes at most {MAX_PAIRS} changes"
        ))),
    }
}

/// Only a grant needs a database that exists. A denial can prepare for a restore, and outlasts its database.
fn privileged_database(
    catalogue: &Catalogue,
    verb: PrivilegeVerb,
    name: &Argument,
    parameters: &Properties,
) -> Result<String, Failure> {
    let name = database_name(name, parameters)?;
    let may_be_missing = verb != PrivilegeVerb::Grant && check_database_name(&name).is_ok();
    if !may_be_missing && name != DEFAULT_DATABASE && catalogue.databases.named(&name).is_none() {
        let message = format!(
            "there is no database {:?} with a graph: create it first",
            shortened(&name)
        );
        return Err(Failure::new(code::DATABASE_NOT_FOUND, message));
    }
    Ok(name)
}

/// Returns what a command adds, and what it removes.
fn privileges_of(verb: PrivilegeVerb, names: &[&str]) -> (Privileges, Privileges) {
    let action = |name: &&str| Actions::named(name).expect("the parser uses the names of the catalogue");
    let (all, none) = (
        names.iter().map(action).fold(Actions::NONE, Actions::and),
        Actions::NONE,
    );
    let of = |granted, denied| Privileges { granted, denied };
    match verb {
        PrivilegeVerb::Grant => (of(all, none), of(none, none)),
        PrivilegeVerb::Deny => (of(none, all), of(none, none)),
        PrivilegeVerb::RevokeGrant => (of(none, none), of(all, none)),
        PrivilegeVerb::RevokeDeny => (of(none, none), of(none, all)),
        PrivilegeVerb::RevokeBoth => (of(none, none), of(all, all)),
    }
}

/// Returns the text of the audit log.
pub fn describe(change: &RoleChange) -> String {
    match change {
        RoleChange::Create { name, .. } => format!("role {} is created or replaced", shortened(name)),
        RoleChange::Drop { name } => format!("role {name} is dropped"),
        RoleChange::Assign { roles, users } => {
            format!("roles {} are granted to {}", roles.join(", "), users.join(", "))
        }
        RoleChange::Unassign { roles, users } => {
            format!("roles {} are revoked from {}", roles.join(", "), users.join(", "))
        }
        RoleChange::SetPrivileges {
            roles,
            databases,
            added,
            removed,
        } => {
            let parts = [
                ("granted", added.granted),
                ("denied", added.denied),
                ("no longer granted", removed.granted),
                ("no longer denied", removed.denied),
            ];
            let words = parts
                .into_iter()
                .flat_map(|(verb, actions)| actions.names().map(move |name| format!("{name} is {verb}")));
            format!(
                "roles {} on {}: {}",
                roles.join(", "),
                databases.join(", "),
                Vec::from_iter(words).join(", ")
            )
        }
        RoleChange::SetHome { home, .. } => format!("the home database is {}", home.as_deref().unwrap_or("removed")),
        RoleChange::SetSuspended { is_suspended: true, .. } => "the user is suspended".to_owned(),
        RoleChange::SetSuspended { .. } => "the user is active".to_owned(),
        RoleChange::SetNote { user, note } => format!("user {user} has the note {note:?}"),
        RoleChange::ResetProfile { .. } => "the granted roles are removed".to_owned(),
        RoleChange::Import(saved) => format!("{} roles are added unless they exist", saved.roles.len()),
    }
}
