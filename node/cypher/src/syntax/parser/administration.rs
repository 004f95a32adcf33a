//! Recognizes Neo4j's commands for databases, users, roles and servers, in order to refuse them with Neo4j's status code.
//!
//! Programs try such a command and continue without it if they receive that code.

use super::Parser;
use crate::error::{Error, Result};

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
    pub(super) fn refuse_administration(&self) -> Result<()> {
        if !self.is_administration() {
            return Ok(());
        }
        let message = "administration commands are not supported: a cluster has one database, and `kotoba user` manages its users";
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
        is_one_of(object, &OBJECTS) || (is_one_of(object, &SHOWN_OBJECTS) && !self.peek().is("SHOW"))
    }
}
