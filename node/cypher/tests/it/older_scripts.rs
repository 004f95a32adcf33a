//! Errors for the syntax and the procedures of older scripts say what to write instead.

use kotoba_cypher::{Error, ErrorKind, compile};

use crate::memory::Memory;

fn error_of(statement: &str) -> Option<Error> {
    compile(statement, &Memory::default().procedures).err()
}

#[test]
fn removed_syntax_is_a_syntax_error_that_names_the_present_form() {
    let ordinary = error_of("CREATE INDEX name WITH").unwrap();
    for (statement, advice) in [
        (
            "USING PERIODIC COMMIT 500 LOAD CSV FROM 'file:///a' AS row CREATE ()",
            "IN TRANSACTIONS",
        ),
        ("create index on :Person(name)", "CREATE INDEX FOR (n:Label) ON (n.key)"),
        (
            "CREATE CONSTRAINT ON (p:Person) ASSERT p.name IS UNIQUE",
            "FOR (n:Label) REQUIRE",
        ),
        (
            "CREATE CONSTRAINT c IF NOT EXISTS ON (p:Person) ASSERT exists(p.name)",
            "IS NOT NULL",
        ),
        (
            "CREATE CONSTRAINT FOR (p:Person) ASSERT p.name IS UNIQUE",
            "FOR (n:Label) REQUIRE",
        ),
        ("DROP INDEX ON :Person(name)", "SHOW INDEXES"),
        (
            "DROP CONSTRAINT ON (p:Person) ASSERT p.name IS UNIQUE",
            "SHOW CONSTRAINTS",
        ),
    ] {
        let error = error_of(statement).unwrap();
        let message = error.to_string();
        assert_eq!(error.kind(), ordinary.kind(), "{statement}");
        assert!(
            message.contains("UnexpectedSyntax") && message.contains(advice),
            "{message}"
        );
    }
}

#[test]
fn the_advised_forms_and_an_index_named_on_are_accepted() {
    for statement in [
        "LOAD CSV FROM 'file:///a' AS row CALL (row) { CREATE () } IN TRANSACTIONS OF 1000 ROWS",
        "CREATE INDEX FOR (n:Label) ON (n.key)",
        "CREATE CONSTRAINT FOR (n:Label) REQUIRE n.key IS UNIQUE",
        "CREATE CONSTRAINT FOR (n:Label) REQUIRE n.key IS NOT NULL",
        "DROP INDEX on",
    ] {
        assert_eq!(error_of(statement).map(|error| error.to_string()), None);
    }
}

#[test]
fn a_missing_procedure_that_reads_files_names_its_replacement() {
    for (statement, advice) in [
        ("CALL apoc.import.graphml('a.graphml', {})", "kotoba load"),
        ("CALL apoc.load.csv('a.csv') YIELD map RETURN map", "LOAD CSV"),
    ] {
        let error = error_of(statement).unwrap();
        assert_eq!(error.kind(), ErrorKind::ProcedureNotFound);
        assert!(error.to_string().contains(advice), "{error}");
    }
}
