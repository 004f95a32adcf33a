//! Statements that change the schema, the users, the roles or the databases, or wait for the schema. The caller runs them, outside any transaction.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use kotoba_graph::schema::Definition;
use kotoba_graph::value::Value;

use crate::error::{Error, ErrorKind, quoted};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    Create {
        name: Option<Argument>,
        definition: Definition,
        /// This is the text of the expression behind `OPTIONS`.
        options: Option<String>,
        if_not_exists: bool,
    },
    /// Labels and types can always be looked up, so such an index exists already.
    CreateLookupIndex {
        options: Option<String>,
        if_not_exists: bool,
    },
    Drop {
        name: Argument,
        is_constraint: bool,
        if_exists: bool,
    },
    /// Until one index is online, or all.
    Await {
        name: Option<String>,
        within: Duration,
    },
    /// Makes the entries of an index agree with the records.
    Repair {
        name: String,
    },
    Administration(Administration),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Administration {
    User(UserCommand),
    Role(RoleCommand),
    Database(DatabaseCommand),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DatabaseCommand {
    Create {
        name: Argument,
        if_not_exists: bool,
        replaces: bool,
        copy_of: Option<Argument>,
        /// This is the text of the expression after `OPTIONS`.
        options: Option<String>,
        /// This is false after `NOWAIT`. Only a copy takes long enough for that to matter.
        waits: bool,
    },
    Alter {
        name: Argument,
        if_exists: bool,
        is_read_only: Option<bool>,
        /// This is the text of a map with the options that are set. It has a null for each one that is removed.
        options: String,
    },
    Drop {
        name: Argument,
        if_exists: bool,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoleCommand {
    Create {
        name: Argument,
        copy_of: Option<Argument>,
        if_not_exists: bool,
        replaces: bool,
    },
    Drop {
        name: Argument,
        if_exists: bool,
    },
    /// `GRANT ROLE`, or `REVOKE ROLE`.
    Assign {
        roles: Vec<Argument>,
        users: Vec<Argument>,
        revokes: bool,
    },
    Privilege {
        verb: PrivilegeVerb,
        /// The words of each single privilege, such as `CREATE INDEX`. Privileges that allow nothing more are left out.
        actions: Vec<&'static str>,
        /// This is none for all databases.
        databases: Option<Vec<Argument>>,
        roles: Vec<Argument>,
    },
    /// A grant, denial or revocation of `IMPERSONATE`.
    Impersonation {
        verb: PrivilegeVerb,
        /// The users who may be impersonated, or none for all users.
        users: Option<Vec<Argument>>,
        roles: Vec<Argument>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PrivilegeVerb {
    Grant,
    Deny,
    RevokeGrant,
    RevokeDeny,
    RevokeBoth,
}

/// What `CREATE USER` and `ALTER USER` set beside the password. What is none stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserSettings {
    /// An inner none removes the home database.
    pub home: Option<Option<Argument>>,
    pub is_suspended: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UserCommand {
    Create {
        name: Argument,
        password: Password,
        settings: UserSettings,
        if_not_exists: bool,
        replaces: bool,
    },
    Alter {
        name: Argument,
        password: Option<Password>,
        settings: UserSettings,
        if_exists: bool,
    },
    Drop {
        name: Argument,
        if_exists: bool,
    },
    ChangeOwnPassword {
        old: Password,
        new: Password,
    },
}

/// A string that a command names directly or by a parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Argument {
    Literal(String),
    Parameter(String),
}

#[derive(Clone, PartialEq, Eq)]
pub struct Password(pub Argument);

impl Argument {
    pub fn resolve<'a>(&'a self, parameters: &'a BTreeMap<String, Value>) -> Result<&'a str, Error> {
        match self {
            Argument::Literal(text) => Ok(text),
            Argument::Parameter(name) => match parameters.get(name) {
                Some(Value::String(text)) => Ok(text),
                Some(_) => Err(ErrorKind::Type.error(format!("the parameter {} must be a string", quoted(name)))),
                None => Err(missing_parameter(name)),
            },
        }
    }
}

pub(crate) fn missing_parameter(name: &str) -> Error {
    let message = format!(
        "MissingParameter: no value was given for the parameter {}",
        quoted(name)
    );
    ErrorKind::ParameterMissing.error(message)
}

impl Administration {
    /// Returns the text of the expression that gives the command's options.
    pub fn options(&self) -> Option<&str> {
        match self {
            Administration::Database(DatabaseCommand::Create { options, .. }) => options.as_deref(),
            Administration::Database(DatabaseCommand::Alter { options, .. }) => Some(options),
            Administration::Database(DatabaseCommand::Drop { .. })
            | Administration::User(_)
            | Administration::Role(_) => None,
        }
    }

    /// Returns the text that logs and lists show in place of a statement that may contain a password.
    pub fn shown_text(&self) -> Option<&'static str> {
        let Administration::User(command) = self else {
            return None;
        };
        Some(match command {
            UserCommand::Create { .. } => "CREATE USER ... SET PASSWORD ******",
            UserCommand::Alter { .. } => "ALTER USER ... SET PASSWORD ******",
            UserCommand::Drop { .. } => "DROP USER ...",
            UserCommand::ChangeOwnPassword { .. } => "ALTER CURRENT USER SET PASSWORD FROM ****** TO ******",
        })
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("******")
    }
}
