//! Single statements that must not pay for data that they do not need. `statements.py` has their texts.

use std::collections::BTreeMap;

use anyhow::Result;

use super::{OF_NEO4J, run_with_driver};
use crate::goals::Bound::AtMost;
use crate::report::Report;
use crate::table::Table;

const MS: &str = "ms";

pub fn table() -> Table {
    Table::new(["statement", "size"], &[MS, "Neo4j ms", OF_NEO4J])
}

/// Returns the seconds of each statement.
pub async fn time(address: &str, size: u64) -> Result<BTreeMap<String, f64>> {
    run_with_driver("statements.py", &[address, &size.to_string()]).await
}

pub fn enter(table: &mut Table, size: u64, own: &BTreeMap<String, f64>, of_neo4j: &BTreeMap<String, f64>) {
    for (name, seconds) in own {
        let other = of_neo4j.get(name).copied().unwrap_or(f64::NAN);
        let figures = [seconds * 1e3, other * 1e3, seconds / other];
        eprintln!("  {name}: {figures:.2?}");
        table.enter(name, size, figures);
    }
}

pub fn add_to(report: Report, table: &Table, size: u64) -> Report {
    let about = format!(
        "A late job is taken after {} others. The `SET` changes a small property of {size} nodes that have a text of 2 kB and an \
         embedding of 1,536 numbers. One statement merges 5,000 rows on a label without an index, alone or after its transaction has \
         created {size} other nodes. The index and the constraint are built on {} nodes. \
         `bench/src/applications/statements.py` has the texts.",
        5 * size,
        20 * size
    );
    let relative = |one: &str, other: &str| Some(table.value(one, size, MS)? / table.value(other, size, MS)?);
    let of_neo4j = |name: &str| table.value(name, size, OF_NEO4J).filter(|ratio| !ratio.is_nan());
    let late_jobs = ["ASC", "DESC"].map(|order| {
        let [late, first] = ["a late", "the first"].map(|which| format!("take {which} job, {order}"));
        relative(&late, &first)
    });
    let builds = ["build an index", "build a constraint"].map(of_neo4j);
    let largest = |ratios: [Option<f64>; 2]| ratios.into_iter().flatten().reduce(f64::max);
    report
        .heading("Single statements", &about)
        .table(table)
        .goal(
            "time of a late job, relative to the first",
            AtMost(2.0),
            largest(late_jobs),
        )
        .goal(
            "time of a `SET` on nodes with embeddings, relative to Neo4j",
            AtMost(1.5),
            of_neo4j("SET on nodes with embeddings"),
        )
        .goal(
            "time of `MERGE` after new nodes, relative to none",
            AtMost(1.3),
            relative("MERGE after new nodes", "MERGE alone"),
        )
        .goal(
            "time to build an index or a constraint, relative to Neo4j",
            AtMost(2.0),
            largest(builds),
        )
}
