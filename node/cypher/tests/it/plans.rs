//! Compares plans with the files in `tests/plans`. `make plans` rewrites those files.
//!
//! Empty lines separate the cases of a file. A case is a statement, a line `----`, its plan with the rows and reads of each
//! operator, and its result. A case without that line holds one statement per line, which prepares the graph.

use std::fs;
use std::path::Path;

use kotoba_cypher::{Placement, Rules};

use crate::examples::rows_text;
use crate::local::Locality;
use crate::memory::Memory;

/// A statement that begins with this comment would run too long without the rules.
const NEEDS_RULES: &str = "// Needs the rules.";

fn report(memory: &Memory, statement: &str) -> String {
    let (table, result) = match memory.clone().run(&format!("PROFILE {statement}")) {
        Ok(outcome) => (outcome.description.as_ref().unwrap().table(), rows_text(&outcome)),
        Err(error) => (String::new(), error.to_string()),
    };
    if !statement.starts_with(NEEDS_RULES) {
        let mut plain = memory.clone();
        plain.rules = Rules::without("all").unwrap();
        let expected = plain
            .run(statement)
            .map_or_else(|error| error.to_string(), |outcome| rows_text(&outcome));
        assert_eq!(result, expected, "the rules change the result of {statement}");
    }
    format!("{statement}\n----\n{table}=> {result}").trim_end().to_owned()
}

#[test]
fn plans_are_those_of_the_files() {
    let rewrites = std::env::var_os("KOTOBA_REWRITE_PLANS").is_some();
    let mut compared = 0;
    for file in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/plans")).unwrap() {
        let path = file.unwrap().path();
        let mut memory = Memory::default();
        if path.ends_with("fragments.txt") {
            memory.placement = Placement {
                here: 1,
                elsewhere: 3,
                threads: 1,
                caches_remote: false,
            };
            memory.slots = 4;
        }
        // Only cached lists are intersected.
        if path.ends_with("folds.txt") {
            memory.locality = Locality::Local;
        }
        let mut cases = Vec::new();
        for case in fs::read_to_string(&path).unwrap().trim_end().split("\n\n") {
            let Some((statement, _)) = case.split_once("\n----") else {
                case.lines().for_each(|line| drop(memory.run(line).unwrap()));
                cases.push(case.to_owned());
                continue;
            };
            let found = report(&memory, statement);
            assert!(
                rewrites || found == case,
                "{} has\n{case}\n\nbut the plan is\n{found}\n\nRun `make plans` if that is intended.",
                path.display()
            );
            cases.push(found);
            compared += 1;
        }
        if rewrites {
            fs::write(&path, cases.join("\n\n") + "\n").unwrap();
        }
    }
    assert!(compared > 40, "{compared}");
}
