//! `USE`, and the commands for users and databases.
//!
//! Neo4j's other commands, such as those for aliases and servers, are refused with Neo4j's status code. Programs try such a command
//! and continue without it if they receive that code.

use super::Parser;
use crate::command::{Administration, Argument, DatabaseCommand, Password, UserCommand, UserSettings};
use crate::error::{Error, ErrorKind, Result};
use crate::syntax::lexer::{self, Kind};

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
const OBJECTS: [&str; 4] = ["ALIAS", "ALIASES", "SERVER", "SERVERS"];
/// SHOW supports these objects.
const SHOWN_OBJECTS: [&str; 9] = [
    "DATABASE",
    "DATABASES",
    "CURRENT",
    "USER",
    "USERS",
    "ROLE",
    "ROLES",
    "PRIVILEGE",
    "PRIVILEGES",
];

impl Parser<'_> {
    /// The caller of the statement has chosen the database by the leading clause. This only notes the name.
    pub(super) fn use_clause(&mut self) -> Result<()> {
        let Some(name) = self.behind("USE", Self::used_name)? else {
            return Ok(());
        };
        if name == "system" {
            let is_allowed =
                self.peek().is("CALL") && self.ahead(1).is_name() || self.peek().is("SHOW") || self.is_administration();
            let refusal = || ErrorKind::Semantic.error("the database `system` has no graph: use the database `neo4j`");
            return is_allowed.then_some(()).ok_or_else(refusal);
        }
        if *self.database.get_or_insert_with(|| name.clone()) != name {
            return Err(
                ErrorKind::Semantic.error("a statement runs in one database: let all of its USE clauses name the same")
            );
        }
        Ok(())
    }

    /// Returns the name in lower case, and that of the default database for its alias.
    pub(super) fn used_name(&mut self) -> Result<String> {
        if self.ahead(1).is_name() && self.peek().is("GRAPH") {
            self.take();
        }
        let name = self.dotted_name()?.text.to_ascii_lowercase();
        Ok(if name == "kotoba" { "neo4j".to_owned() } else { name })
    }

    pub(super) fn administration_command(&mut self) -> Result<Option<Administration>> {
        if !self.is_administration() {
            return Ok(None);
        }
        if let Some(command) = self.database_command()? {
            return Ok(Some(Administration::Database(command)));
        }
        if let Some(command) = self.role_command()? {
            return Ok(Some(Administration::Role(command)));
        }
        Ok(self.user_command()?.map(Administration::User))
    }

    /// A command other than a copy always waits, and a drop always deletes the data.
    fn database_command(&mut self) -> Result<Option<DatabaseCommand>> {
        let replaces = self.eat("CREATE OR REPLACE DATABASE");
        let command = if replaces || self.eat("CREATE DATABASE") {
            DatabaseCommand::Create {
                name: self.database_argument()?,
                if_not_exists: !replaces && self.eat("IF NOT EXISTS"),
                replaces,
                copy_of: self.behind("AS COPY OF", Self::database_argument)?,
                options: self.behind("OPTIONS", Self::text_of_expression)?,
                waits: !self.peek().is("NOWAIT"),
            }
        } else if self.eat("ALTER DATABASE") {
            self.alter_database()?
        } else if self.eat("DROP DATABASE") {
            let (name, if_exists) = (self.database_argument()?, self.eat("IF EXISTS"));
            self.eat("RESTRICT");
            self.eat("DESTROY DATA");
            DatabaseCommand::Drop { name, if_exists }
        } else {
            return Ok(None);
        };
        if ["TOPOLOGY", "DUMP", "CASCADE", "DEFAULT", "SET"]
            .iter()
            .any(|word| self.peek().is(word))
        {
            let message = "a database has only a name, an access mode and options: leave out this clause";
            return Err(Error::administration(message).at(self.peek().offset));
        }
        if !self.eat("NOWAIT") && self.eat("WAIT") && self.peek().kind == Kind::Integer {
            self.take();
            let _ = self.eat("SECONDS") || self.eat("SECOND") || self.eat("SEC");
        }
        Ok(Some(command))
    }

    fn alter_database(&mut self) -> Result<DatabaseCommand> {
        let name = self.database_argument()?;
        let if_exists = self.eat("IF EXISTS");
        let mut is_read_only = None;
        let mut entries = Vec::new();
        let option_name = |this: &mut Self| {
            let written = this.peek().text.to_owned();
            this.name().map(|_| written)
        };
        loop {
            if self.eat("SET ACCESS READ ONLY") {
                is_read_only = Some(true);
            } else if self.eat("SET ACCESS READ WRITE") {
                is_read_only = Some(false);
            } else if self.eat("SET OPTION") {
                entries.push(format!("{}: {}", option_name(self)?, self.text_of_expression()?));
            } else if self.eat("REMOVE OPTION") {
                entries.push(format!("{}: null", option_name(self)?));
            } else {
                break;
            }
        }
        if is_read_only.is_none() && entries.is_empty() && !self.peek().is("SET") {
            return Err(self.expected("SET ACCESS, SET OPTION or REMOVE OPTION"));
        }
        Ok(DatabaseCommand::Alter {
            name,
            if_exists,
            is_read_only,
            options: format!("{{{}}}", entries.join(", ")),
        })
    }

    /// Parses the name of a database, which may contain dots, or a parameter that holds one.
    pub(super) fn database_argument(&mut self) -> Result<Argument> {
        match self.peek().is("$") {
            true => self.name_argument(),
            false => Ok(Argument::Literal(self.dotted_name()?.text)),
        }
    }

    fn user_command(&mut self) -> Result<Option<UserCommand>> {
        let replaces = self.eat("CREATE OR REPLACE USER");
        let command = if replaces || self.eat("CREATE USER") {
            let name = self.name_argument()?;
            let if_not_exists = !replaces && self.eat("IF NOT EXISTS");
            let (password, settings) = self.user_settings()?;
            UserCommand::Create {
                name,
                password: password.ok_or_else(|| self.expected("SET PASSWORD"))?,
                settings,
                if_not_exists,
                replaces,
            }
        } else if self.eat("ALTER CURRENT USER SET PASSWORD FROM") {
            let old = self.password()?;
            self.expect("TO")?;
            let new = self.password()?;
            UserCommand::ChangeOwnPassword { old, new }
        } else if self.eat("ALTER USER") {
            let (name, if_exists) = (self.name_argument()?, self.eat("IF EXISTS"));
            let (password, settings) = self.user_settings()?;
            UserCommand::Alter {
                name,
                password,
                settings,
                if_exists,
            }
        } else if self.eat("DROP USER") {
            UserCommand::Drop {
                name: self.name_argument()?,
                if_exists: self.eat("IF EXISTS"),
            }
        } else {
            return Ok(None);
        };
        Ok(Some(command))
    }

    /// Returns the password, if one is set, and the other settings. A user never has to change the password.
    fn user_settings(&mut self) -> Result<(Option<Password>, UserSettings)> {
        let (mut password, mut settings) = (None, UserSettings::default());
        loop {
            if self.eat("SET PASSWORD CHANGE NOT REQUIRED") || self.eat("CHANGE NOT REQUIRED") {
                continue;
            }
            let changes = self.peek().is("CHANGE") || self.ahead(2).is("CHANGE");
            if !changes && (self.eat("SET PASSWORD") || self.eat("SET PLAINTEXT PASSWORD")) {
                password = Some(self.password()?);
            } else if self.eat("SET STATUS ACTIVE") {
                settings.is_suspended = Some(false);
            } else if self.eat("SET STATUS SUSPENDED") {
                settings.is_suspended = Some(true);
            } else if self.eat("SET HOME DATABASE") {
                settings.home = Some(Some(self.database_argument()?));
            } else if self.eat("REMOVE HOME DATABASE") {
                settings.home = Some(None);
            } else if changes || self.peek().is("SET") || self.peek().is("REMOVE") {
                let message = "this setting of a user is not supported: use only SET PASSWORD, CHANGE NOT REQUIRED, SET STATUS and SET HOME DATABASE";
                return Err(Error::administration(message));
            } else {
                return Ok((password, settings));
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
        let message =
            "this administration command is not supported: docs/databases.md and docs/roles.md list those that are";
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
        is_one_of(object, &OBJECTS) || is_one_of(object, &SHOWN_OBJECTS) && !self.peek().is("SHOW")
    }
}
