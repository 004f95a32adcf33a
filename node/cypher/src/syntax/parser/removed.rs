//! Errors for syntax that Neo4j 5 has removed. Many published scripts still use it, so each error names the present form.

use super::Parser;
use crate::error::Result;

const PERIODIC_COMMIT: &str = "USING PERIODIC COMMIT is no longer supported: write \
    LOAD CSV FROM ... AS row CALL (row) { ... } IN TRANSACTIONS OF 1000 ROWS";
const CREATE_INDEX: &str =
    "CREATE INDEX ON :Label(key) is no longer supported: write CREATE INDEX FOR (n:Label) ON (n.key)";
const CREATE_CONSTRAINT: &str = "CREATE CONSTRAINT ON ... ASSERT is no longer supported: write \
    CREATE CONSTRAINT FOR (n:Label) REQUIRE n.key IS UNIQUE, or IS NOT NULL in place of exists()";
const DROP_INDEX: &str = "DROP INDEX ON is no longer supported: write DROP INDEX name; SHOW INDEXES lists the names";
const DROP_CONSTRAINT: &str =
    "DROP CONSTRAINT ON is no longer supported: write DROP CONSTRAINT name; SHOW CONSTRAINTS lists the names";

impl Parser<'_> {
    /// Fails if `USING PERIODIC COMMIT` comes next.
    pub(super) fn refuse_periodic_commit(&self) -> Result<()> {
        let is_next = self.peek().is("USING") && self.ahead(1).is("PERIODIC");
        self.refuse_removed(is_next, PERIODIC_COMMIT)
    }

    /// Fails if a new index or constraint continues with `ON` in place of `FOR`, or with `ASSERT` in place of `REQUIRE`.
    pub(super) fn refuse_old_definition(&self, is_constraint: bool) -> Result<()> {
        if is_constraint {
            self.refuse_removed(self.peek().is("ON") || self.peek().is("ASSERT"), CREATE_CONSTRAINT)
        } else {
            self.refuse_removed(self.peek().is("ON") && self.ahead(1).is(":"), CREATE_INDEX)
        }
    }

    /// Fails if `DROP` continues with a definition in place of a name. `ON` alone is a valid name.
    pub(super) fn refuse_drop_by_definition(&self, is_constraint: bool) -> Result<()> {
        let is_next = self.peek().is("ON") && (self.ahead(1).is(":") || self.ahead(1).is("("));
        self.refuse_removed(is_next, if is_constraint { DROP_CONSTRAINT } else { DROP_INDEX })
    }

    fn refuse_removed(&self, is_next: bool, advice: &str) -> Result<()> {
        if is_next {
            return Err(self.error("UnexpectedSyntax", advice));
        }
        Ok(())
    }
}
