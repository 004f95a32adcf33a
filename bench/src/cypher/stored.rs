//! Reads the figures of Cypher back from a stored report, for the headline table and its plots.

use super::{CREATE, FALKOR, HEADS, MANY, ONE, P50, POSTGRES, QUESTIONS, RATE, THREE};
use crate::plot::{Lines, Plot};
use crate::report::Report;
use crate::table::stored_value;

/// Returns how many statements per second a database answered for [`MANY`] clients.
pub fn rate(report: &Report, statement: &str, database: &str) -> Option<f64> {
    value(report, statement, database, MANY, RATE)
}

/// Returns the plots of throughput and latency by the number of hops.
pub fn plots(report: &Report) -> [Plot; 2] {
    [
        Plot {
            name: "cypher-rate".to_owned(),
            title: format!("Cypher throughput with {MANY} clients"),
            x: "hops",
            y: "statements per second",
            lines: by_hops(report, MANY, RATE),
        },
        Plot {
            name: "cypher-latency".to_owned(),
            title: "Cypher latency with one client".to_owned(),
            x: "hops",
            y: P50,
            lines: by_hops(report, 1, P50),
        },
    ]
}

fn by_hops(report: &Report, clients: u16, column: &str) -> Lines {
    let mut lines = Lines::new();
    for database in [ONE, THREE, FALKOR, POSTGRES] {
        for (hops, (statement, _)) in QUESTIONS.into_iter().take(CREATE).enumerate() {
            if let Some(measured) = value(report, statement, database, clients, column) {
                let line = lines.entry(database.to_owned()).or_default();
                line.push((hops as f64, measured));
            }
        }
    }
    lines
}

fn value(report: &Report, statement: &str, database: &str, clients: u16, column: &str) -> Option<f64> {
    let row = format!("{statement}, {database}");
    stored_value(&report.samples, HEADS, &row, u64::from(clients), column)
}
