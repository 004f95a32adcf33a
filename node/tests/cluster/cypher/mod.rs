//! Cypher on real members: over Bolt, over gRPC, and from the command line.

mod access_paths;
mod batches;
mod chunks;
mod columns;
mod command;
mod conformance;
mod constraints;
mod costs;
mod counts;
mod differential;
pub mod drivers;
mod fragments;
pub mod http;
mod http_streams;
mod index_repair;
pub mod indexes;
mod large;
mod load_csv;
mod locks;
mod notifications;
mod oracle;
mod planner_statistics;
mod protocol;
mod remote_cache;
mod repetitions;
mod replay;
mod request_options;
mod rollbacks;
mod scripts;
mod search;
mod shell;
mod statement_statistics;
mod status;
mod tools;
mod transactional_api;
mod transactions;
mod values;
mod vectors;
mod versions;

use kotoba_harness::bolt::{Bolt, rows_text};

/// Runs the Cypher blocks of a page of the manual, and compares each text block with the last rows. Returns their number.
pub fn follow_page(bolt: &mut Bolt, page: &str) -> usize {
    let mut last_rows = String::new();
    let mut compared = 0;
    for block in page.split("```").skip(1).step_by(2) {
        if let Some(statements) = block.strip_prefix("cypher\n") {
            for statement in statements.split(";\n").filter(|statement| !statement.trim().is_empty()) {
                let outcome = bolt.table(statement, &Default::default());
                last_rows = rows_text(&outcome.unwrap_or_else(|failure| panic!("{}", failure.message)).1);
            }
        } else if let Some(shown) = block.strip_prefix("text\n") {
            assert_eq!(last_rows, Vec::from_iter(shown.lines()).join("; "));
            compared += 1;
        }
    }
    compared
}
