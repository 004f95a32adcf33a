//! Statements that change the schema or the users, or wait for the schema. The caller runs them, outside any transaction.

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
        /// This is the text of the expression behind `OPTIONS`, if it matters for this kind of index.
        options: Option<String>,
        if_not_exists: bool,
    },
    /// Labels and types can always be looked up, so such an index exists already.
    CreateLookupIndex {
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
    User(UserCommand),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UserCommand {
    Create {
        name: Argument,
        password: Password,
        if_not_exists: bool,
        replaces: bool,
    },
    Alter {
        name: Argument,
        password: Option<Password>,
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

impl UserCommand {
    /// Returns the text that logs and lists show in place of the statement, which may contain a password.
    pub fn shown_text(&self) -> &'static str {
        match self {
            UserCommand::Create { .. } => "CREATE USER ... SET PASSWORD ******",
            UserCommand::Alter { .. } => "ALTER USER ... SET PASSWORD ******",
            UserCommand::Drop { .. } => "DROP USER ...",
            UserCommand::ChangeOwnPassword { .. } => "ALTER CURRENT USER SET PASSWORD FROM ****** TO ******",
        }
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("******")
    }
}
