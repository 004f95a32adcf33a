//! The commands for roles and their privileges. A privilege that cannot be enforced is refused.

use super::Parser;
use crate::command::{Argument, PrivilegeVerb, RoleCommand};
use crate::error::{Error, Result};

type Actions = &'static [&'static str];

/// Everybody who has the rights to read and to write may do this, so a denial could not be enforced.
const IMPLIED: &str = "";
const INDEXES: Actions = &["CREATE INDEX", "DROP INDEX", IMPLIED];
const CONSTRAINTS: Actions = &["CREATE CONSTRAINT", "DROP CONSTRAINT", IMPLIED];
const TRANSACTIONS: Actions = &["SHOW TRANSACTION", "TERMINATE TRANSACTION"];
/// As in Neo4j, this leaves out the management of transactions.
const ALL_ON_DATABASE: Actions = &[
    "ACCESS",
    "CREATE INDEX",
    "DROP INDEX",
    "CREATE CONSTRAINT",
    "DROP CONSTRAINT",
];
const ALL_ON_GRAPH: Actions = &["TRAVERSE", "READ", "WRITE"];

/// Each phrase comes before those that are its beginning.
const ON_DATABASE: [(&[&str], Actions); 11] = [
    (&["ACCESS"], &["ACCESS"]),
    (&["CREATE INDEX", "CREATE INDEXES"], &["CREATE INDEX"]),
    (&["DROP INDEX", "DROP INDEXES"], &["DROP INDEX"]),
    (&["CREATE CONSTRAINT", "CREATE CONSTRAINTS"], &["CREATE CONSTRAINT"]),
    (&["DROP CONSTRAINT", "DROP CONSTRAINTS"], &["DROP CONSTRAINT"]),
    (&["INDEX MANAGEMENT", "INDEXES MANAGEMENT", "INDEX", "INDEXES"], INDEXES),
    (
        &[
            "CONSTRAINT MANAGEMENT",
            "CONSTRAINTS MANAGEMENT",
            "CONSTRAINT",
            "CONSTRAINTS",
        ],
        CONSTRAINTS,
    ),
    (&["SHOW TRANSACTION", "SHOW TRANSACTIONS"], &["SHOW TRANSACTION"]),
    (
        &["TERMINATE TRANSACTION", "TERMINATE TRANSACTIONS"],
        &["TERMINATE TRANSACTION"],
    ),
    (&["TRANSACTION MANAGEMENT", "TRANSACTION"], TRANSACTIONS),
    (
        &[
            "SHOW INDEX",
            "SHOW INDEXES",
            "SHOW CONSTRAINT",
            "SHOW CONSTRAINTS",
            "NAME MANAGEMENT",
            "NAME",
            "CREATE NEW NODE LABEL",
            "CREATE NEW NODE LABELS",
            "CREATE NEW LABEL",
            "CREATE NEW LABELS",
            "CREATE NEW RELATIONSHIP TYPE",
            "CREATE NEW RELATIONSHIP TYPES",
            "CREATE NEW TYPE",
            "CREATE NEW TYPES",
            "CREATE NEW PROPERTY NAME",
            "CREATE NEW PROPERTY NAMES",
            "CREATE NEW NAME",
            "CREATE NEW NAMES",
        ],
        &[IMPLIED],
    ),
];
const ON_GRAPH: [(&[&str], Actions); 4] = [
    (&["MATCH { * }"], &["TRAVERSE", "READ"]),
    (&["READ { * }"], &["READ"]),
    (&["TRAVERSE"], &["TRAVERSE"]),
    (&["WRITE"], &["WRITE"]),
];
const ALL: [&str; 4] = [
    "ALL DATABASE PRIVILEGES",
    "ALL GRAPH PRIVILEGES",
    "ALL PRIVILEGES",
    "ALL",
];
const EXECUTABLE: [&str; 6] = [
    "PROCEDURE",
    "PROCEDURES",
    "FUNCTION",
    "FUNCTIONS",
    "USER DEFINED FUNCTION",
    "USER DEFINED FUNCTIONS",
];

impl Parser<'_> {
    pub(super) fn role_command(&mut self) -> Result<Option<RoleCommand>> {
        let replaces = self.eat("CREATE OR REPLACE ROLE");
        if replaces || self.eat("CREATE ROLE") {
            return Ok(Some(RoleCommand::Create {
                name: self.name_argument()?,
                if_not_exists: !replaces && self.eat("IF NOT EXISTS"),
                copy_of: self.behind("AS COPY OF", Self::name_argument)?,
                replaces,
            }));
        }
        if self.eat("DROP ROLE") {
            let (name, if_exists) = (self.name_argument()?, self.eat("IF EXISTS"));
            return Ok(Some(RoleCommand::Drop { name, if_exists }));
        }
        let verbs = [
            ("GRANT", PrivilegeVerb::Grant),
            ("DENY", PrivilegeVerb::Deny),
            ("REVOKE GRANT", PrivilegeVerb::RevokeGrant),
            ("REVOKE DENY", PrivilegeVerb::RevokeDeny),
            ("REVOKE", PrivilegeVerb::RevokeBoth),
        ];
        let Some((_, verb)) = verbs.into_iter().find(|(words, _)| self.eat(words)) else {
            return Ok(None);
        };
        let revokes = !matches!(verb, PrivilegeVerb::Grant | PrivilegeVerb::Deny);
        let preposition = if revokes { "FROM" } else { "TO" };
        let may_assign = matches!(verb, PrivilegeVerb::Grant | PrivilegeVerb::RevokeBoth);
        if may_assign && !self.ahead(2).is("ON") && self.eat_one_of(&["ROLE", "ROLES"]) {
            let roles = self.several(Self::name_argument)?;
            self.expect(preposition)?;
            let users = self.several(Self::name_argument)?;
            return Ok(Some(RoleCommand::Assign { roles, users, revokes }));
        }
        if self.eat("IMPERSONATE") {
            let users = self.impersonated_users()?;
            self.expect("ON DBMS")?;
            self.expect(preposition)?;
            let roles = self.several(Self::name_argument)?;
            return Ok(Some(RoleCommand::Impersonation { verb, users, roles }));
        }
        let at = self.peek().offset;
        let (actions, databases) = self.privilege()?;
        if verb == PrivilegeVerb::Deny && actions.contains(&IMPLIED) {
            let message = "this denial cannot be enforced, because everybody who may read can list indexes and constraints and call \
                procedures, and everybody who may write can use new names: deny ACCESS, WRITE, or CREATE and DROP of an INDEX or a \
                CONSTRAINT";
            return Err(Error::administration(message).at(at));
        }
        self.expect(preposition)?;
        Ok(Some(RoleCommand::Privilege {
            verb,
            actions: actions.iter().copied().filter(|action| *action != IMPLIED).collect(),
            databases,
            roles: self.several(Self::name_argument)?,
        }))
    }

    /// Parses the list after `IMPERSONATE`. It returns none for `(*)` and for a missing list, which both stand for all users.
    fn impersonated_users(&mut self) -> Result<Option<Vec<Argument>>> {
        if self.eat("( * )") || !self.eat("(") {
            return Ok(None);
        }
        let users = self.several(Self::name_argument)?;
        self.expect(")")?;
        Ok(Some(users))
    }

    fn privilege(&mut self) -> Result<(Actions, Option<Vec<Argument>>)> {
        if self.eat("LOAD ON ALL DATA") {
            return Ok((&["LOAD"], None));
        }
        if self.eat("EXECUTE") {
            let is_everything = self.eat_one_of(&EXECUTABLE) && self.eat("* ON DBMS");
            return is_everything
                .then_some((&[IMPLIED][..], None))
                .ok_or_else(|| self.not_enforced());
        }
        let is_all = self.eat_one_of(&ALL);
        let on_graph = self.actions_of(&ON_GRAPH).or(is_all.then_some(ALL_ON_GRAPH));
        if let Some(actions) = on_graph.filter(|_| self.eat_one_of(&["ON GRAPH", "ON GRAPHS"])) {
            let databases = self.databases_of_privilege()?;
            self.eat_one_of(&["ELEMENTS *", "ELEMENT *"]);
            let is_whole = self.peek().is("TO") || self.peek().is("FROM");
            return is_whole
                .then_some((actions, databases))
                .ok_or_else(|| self.not_enforced());
        }
        let on_database = match is_all {
            true => Some(ALL_ON_DATABASE),
            false => self.actions_of(&ON_DATABASE).filter(|_| on_graph.is_none()),
        };
        self.eat("( * )");
        match on_database.filter(|_| self.eat_one_of(&["ON DATABASE", "ON DATABASES"])) {
            Some(actions) => Ok((actions, self.databases_of_privilege()?)),
            None => Err(self.not_enforced()),
        }
    }

    fn databases_of_privilege(&mut self) -> Result<Option<Vec<Argument>>> {
        (!self.eat("*"))
            .then(|| self.several(Self::database_argument))
            .transpose()
    }

    fn actions_of(&mut self, table: &[(&[&str], Actions)]) -> Option<Actions> {
        table
            .iter()
            .find(|(phrases, _)| self.eat_one_of(phrases))
            .map(|(_, actions)| *actions)
    }

    pub(super) fn eat_one_of(&mut self, phrases: &[&str]) -> bool {
        phrases.iter().any(|words| self.eat(words))
    }

    fn not_enforced(&self) -> Error {
        let message = "this privilege is not supported: a privilege covers all nodes, relationships and properties of the databases \
            that it names, and only the role admin manages the cluster; docs/roles.md lists the privileges";
        Error::administration(message).at(self.peek().offset)
    }
}
