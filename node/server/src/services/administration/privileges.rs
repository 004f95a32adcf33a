//! `SHOW PRIVILEGES`, with the columns of Neo4j.

use std::collections::BTreeSet;

use kotoba_cypher::PrivilegeVerb;
use kotoba_gateway::cypher::Failure;
use kotoba_graph::value::Value;
use kotoba_state::meta::{
    ALL_DATABASES, Access, Actions, Catalogue, Privileges, RolePrivileges, is_reserved_role, user_of_scope,
};

use super::{forbidden, newest_catalogue, roles};
use crate::access::Caller;
use crate::access::table::ROLE_COMMAND;

/// One action that one role grants or denies.
struct Entry<'a> {
    user: Option<&'a str>,
    role: &'a str,
    database: &'a str,
    action: &'static str,
    is_denied: bool,
}

pub async fn list(
    caller: &Caller,
    draft: Option<&Catalogue>,
    of_users: bool,
    mut names: Vec<String>,
    verb: Option<PrivilegeVerb>,
) -> Result<Vec<Vec<Value>>, Failure> {
    if of_users && names.is_empty() {
        names.push(caller.name().to_owned());
    }
    if !of_users || names.iter().any(|name| name != caller.name()) {
        caller.require(ROLE_COMMAND).map_err(forbidden)?;
    }
    let catalogue = newest_catalogue(caller, draft).await?;
    let names = if names.is_empty() {
        roles::names_of_all(&catalogue)
    } else {
        BTreeSet::from_iter(names)
    };
    let (mut rows, mut commands) = (Vec::new(), BTreeSet::new());
    for name in &names {
        for (role, of_role) in roles_behind(caller, &catalogue.access, name, of_users) {
            for entry in entries(of_users.then_some(name), &role, &of_role) {
                let command = entry.command(verb == Some(PrivilegeVerb::RevokeBoth));
                if verb.is_none() || commands.insert(command.clone()) {
                    rows.push(entry.row(command));
                }
            }
        }
    }
    Ok(rows)
}

/// Returns a role, or the roles of a user, with their privileges.
fn roles_behind(caller: &Caller, access: &Access, name: &str, is_user: bool) -> Vec<(String, RolePrivileges)> {
    let with_privileges = |role: &str| Some((role.to_owned(), access.roles.privileges_of(role)?));
    if !is_user {
        return Vec::from_iter(with_privileges(name));
    }
    if let Some(mapped) = caller.mapped_roles().filter(|_| name == caller.name()) {
        return mapped.iter().filter_map(|role| with_privileges(role)).collect();
    }
    let own = access.users.get(name).map(|user| {
        let ((database, granted), denied) = (user.role.privileges(), Actions::NONE);
        (
            user.role.name().to_owned(),
            [(database.to_owned(), Privileges { granted, denied })].into(),
        )
    });
    let granted = access.roles.granted_to(name);
    own.into_iter()
        .chain(granted.filter_map(|role| with_privileges(role)))
        .collect()
}

fn entries<'a>(user: Option<&'a str>, role: &'a str, of_role: &'a RolePrivileges) -> Vec<Entry<'a>> {
    let mut entries = Vec::new();
    for (database, privileges) in of_role {
        for (is_denied, actions) in [(false, privileges.granted), (true, privileges.denied)] {
            entries.extend(actions.names().map(|action| Entry {
                user,
                role,
                database,
                action,
                is_denied,
            }));
        }
    }
    entries
}

impl Entry<'_> {
    fn is_on_graph(&self) -> bool {
        matches!(self.action, "TRAVERSE" | "READ" | "WRITE")
    }

    /// The names of roles, users and databases contain no backticks.
    fn command(&self, revokes: bool) -> String {
        let verb = if self.is_denied { "DENY" } else { "GRANT" };
        let target = match self.database {
            ALL_DATABASES => ALL_DATABASES.to_owned(),
            name => format!("`{}`", user_of_scope(name).unwrap_or(name)),
        };
        let privilege = match self.action {
            "LOAD" => "LOAD ON ALL DATA".to_owned(),
            "IMPERSONATE" => format!("IMPERSONATE ({target}) ON DBMS"),
            "READ" => format!("READ {{*}} ON GRAPH {target}"),
            action if self.is_on_graph() => format!("{action} ON GRAPH {target}"),
            action => format!("{action} ON DATABASE {target}"),
        };
        let role = self
            .user
            .map_or_else(|| format!("`{}`", self.role), |_| "$role".to_owned());
        match revokes {
            true => format!("REVOKE {verb} {privilege} FROM {role}"),
            false => format!("{verb} {privilege} TO {role}"),
        }
    }

    fn row(&self, command: String) -> Vec<Value> {
        let impersonated = user_of_scope(self.database);
        let user_segment = format!("USER({})", impersonated.unwrap_or(ALL_DATABASES));
        let graph = impersonated.map_or(self.database, |_| ALL_DATABASES);
        let (resource, segment) = match self.action {
            "IMPERSONATE" => ("database", user_segment.as_str()),
            "LOAD" => ("ALL DATA", "ALL DATA"),
            "READ" => ("all_properties", "ELEMENT(*)"),
            _ if self.is_on_graph() => ("graph", "ELEMENT(*)"),
            _ => ("database", "database"),
        };
        vec![
            if self.is_denied { "DENIED" } else { "GRANTED" }.into(),
            Value::String(self.action.to_lowercase().replace(' ', "_")),
            resource.into(),
            graph.into(),
            segment.into(),
            self.role.into(),
            self.user.map_or(Value::Null, Value::from),
            is_reserved_role(self.role).into(),
            Value::String(command),
        ]
    }
}
