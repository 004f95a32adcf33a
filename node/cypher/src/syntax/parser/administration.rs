//! `USE`, and the commands for users.
//!
//! Neo4j's commands for databases, roles and servers are refused with Neo4j's status code. Programs try such a command
//! and continue without it if they receive that code.

use super::Parser;
use crate::command::{Argument, Command, Password, UserCommand};
use crate::error::{Error, ErrorKind, Result, quoted};
use crate::syntax::lexer::{self, Kind};

const NAMES_OF_THE_DATABASE: [&str; 2] = ["neo4j", "kotoba"];
const PRIVILEGE_VERBS: [&str; 3] = ["GRANT", "DENY", "REVOKE"];
const VERBS: [&str; 11] = [
    "CREATE",
    "DROP",
    "ALTER",
    "RENAME",
    "START",
    "STOP",
    "ENABLE",
    "DEALLOCATE",
    "REALLOCATE",
    "DRYRUN",
    "SHOW",
];
/// These words can stand between the verb and its object.
const MODIFIERS: [&str; 9] = [
    "OR",
    "REPLACE",
    "COMPOSITE",
    "IMMUTABLE",
    "ALL",
    "POPULATED",
    "SUPPORTED",
    "DEALLOCATE",
    "REALLOCATE",
];
const OBJECTS: [&str; 10] = [
    "ALIAS",
    "ALIASES",
    "USER",
    "USERS",
    "ROLE",
    "ROLES",
    "PRIVILEGE",
    "PRIVILEGES",
    "SERVER",
    "SERVERS",
];
/// SHOW supports these objects, and no other verb does.
const SHOWN_OBJECTS: [&str; 3] = ["DATABASE", "DATABASES", "CURRENT"];

impl Parser<'_> {
    /// A cluster has one database, so the clause only checks its name.
    pub(super) fn use_clause(&mut self) -> Result<()> {
        if !self.eat("USE") {
            return Ok(());
        }
        if self.ahead(1).is_name() && self.peek().is("GRAPH") {
            self.take();
        }
        let name = self.dotted_name()?;
        let is_named = |own: &str| own.eq_ignore_ascii_case(&name.text);
        if is_named("system") {
            let is_allowed =
                self.peek().is("CALL") && self.ahead(1).is_name() || self.peek().is("SHOW") || self.is_administration();
            let refusal = || ErrorKind::Semantic.error("the database `system` has no graph: use the database `neo4j`");
            return is_allowed.then_some(()).ok_or_else(refusal);
        }
        if !NAMES_OF_THE_DATABASE.into_iter().any(is_named) {
            let message = format!(
                "there is no database {}: a cluster has one, named neo4j or kotoba",
                quoted(&name.text)
            );
            return Err(ErrorKind::Semantic
                .error(message)
                .with_code("Neo.ClientError.Database.DatabaseNotFound"));
        }
        Ok(())
    }

    pub(super) fn user_command(&mut self) -> Result<Option<Command>> {
        if !self.is_administration() {
            return Ok(None);
        }
        let replaces = self.eat("CREATE OR REPLACE USER");
        let command = if replaces || self.eat("CREATE USER") {
            let name = self.name_argument()?;
            let if_not_exists = !replaces && self.eat("IF NOT EXISTS");
            let password = self.user_settings()?.ok_or_else(|| self.expected("SET PASSWORD"))?;
            UserCommand::Create {
                name,
                password,
                if_not_exists,
                replaces,
            }
        } else if self.eat("ALTER CURRENT USER SET PASSWORD FROM") {
            let old = self.password()?;
            self.expect("TO")?;
            let new = self.password()?;
            UserCommand::ChangeOwnPassword { old, new }
        } else if self.eat("ALTER USER") {
            UserCommand::Alter {
                name: self.name_argument()?,
                if_exists: self.eat("IF EXISTS"),
                password: self.user_settings()?,
            }
        } else if self.eat("DROP USER") {
            UserCommand::Drop {
                name: self.name_argument()?,
                if_exists: self.eat("IF EXISTS"),
            }
        } else {
            return Ok(None);
        };
        Ok(Some(Command::User(command)))
    }

    /// Returns the password, if one is set. A user is always active, and never has to change the password.
    fn user_settings(&mut self) -> Result<Option<Password>> {
        let mut password = None;
        loop {
            if self.eat("SET PASSWORD CHANGE NOT REQUIRED")
                || self.eat("CHANGE NOT REQUIRED")
                || self.eat("SET STATUS ACTIVE")
            {
                continue;
            }
            let changes = self.peek().is("CHANGE") || self.ahead(2).is("CHANGE");
            if !changes && (self.eat("SET PASSWORD") || self.eat("SET PLAINTEXT PASSWORD")) {
                password = Some(self.password()?);
            } else if changes || self.peek().is("SET") || self.peek().is("REMOVE") {
                let message = "a user has only a password and a role: leave out everything but SET PASSWORD and CHANGE NOT REQUIRED";
                return Err(Error::administration(message));
            } else {
                return Ok(password);
            }
        }
    }

    fn password(&mut self) -> Result<Password> {
        match self.peek().kind {
            Kind::String => Ok(Password(Argument::Literal(lexer::string(self.take())?))),
            _ if self.peek().is("$") => self.name_argument().map(Password),
            _ => Err(self.expected("a string or a parameter")),
        }
    }

    /// Parses a name, or a parameter that holds one.
    pub(super) fn name_argument(&mut self) -> Result<Argument> {
        Ok(if self.eat("$") {
            Argument::Parameter(self.parameter_name()?)
        } else {
            Argument::Literal(self.name()?.text)
        })
    }

    pub(super) fn refuse_administration(&self) -> Result<()> {
        if !self.is_administration() {
            return Ok(());
        }
        let message = "this administration command is not supported: a cluster has one database and fixed roles, which `kotoba user set` assigns";
        Err(Error::administration(message).at(self.peek().offset))
    }

    fn is_administration(&self) -> bool {
        let is_one_of = |position: usize, words: &[&str]| words.iter().any(|word| self.ahead(position).is(word));
        if !is_one_of(0, &VERBS) {
            return is_one_of(0, &PRIVILEGE_VERBS);
        }
        let mut object = 1;
        while is_one_of(object, &MODIFIERS) {
            object += 1;
        }
        // In `CREATE role = (a)-[:R]->(b)`, the word is the name of a path.
        if self.ahead(object + 1).is("=") {
            return false;
        }
        let shows_users = is_one_of(object, &["USER", "USERS"])
            && !(1..=3).any(|after| is_one_of(object + after, &["PRIVILEGE", "PRIVILEGES"]));
        if self.peek().is("SHOW") {
            return is_one_of(object, &OBJECTS) && !shows_users;
        }
        is_one_of(object, &OBJECTS) || is_one_of(object, &SHOWN_OBJECTS)
    }
}
