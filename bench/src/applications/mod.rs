//! Six small applications that run long enough to show a trend, beside Neo4j. `applications.py` has their statements.

mod statements;

use std::collections::BTreeMap;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use serde::de::DeserializeOwned;
use tempfile::TempDir;
use tokio::process::Command;

use crate::goals::Bound::AtMost;
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::neo4j::{self, NEO4J_IP};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const APPLICATIONS: [&str; 6] = ["queue", "retrieval", "memory", "inventory", "events", "permissions"];
/// Neo4j reaches its speed only after its code has been compiled, so it first runs all applications so often.
const WARM_UP_RUNS: usize = 3;

const OF_NEO4J: &str = "of Neo4j's time";
const TREND: &str = "last fifth, of the first";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let sizes = [settings.sizes.application_size / 10, settings.sizes.application_size];
    let home = TempDir::new_in(&settings.data_dir)?;
    let neo4j = match &settings.programs.neo4j {
        Some(script) => Some(neo4j::start_with_2_gib(script, home.path()).await?),
        None => None,
    };
    if neo4j.is_some() {
        for application in APPLICATIONS.repeat(WARM_UP_RUNS) {
            drive(NEO4J_IP, application, sizes[0]).await?;
        }
        statements::time(NEO4J_IP, sizes[1]).await?;
    }
    let mut of_statements = statements::table();
    let mut table = Table::new(
        ["application", "size"],
        &["seconds", "Neo4j seconds", OF_NEO4J, TREND, "the same on Neo4j"],
    );
    for _ in 0..settings.rounds {
        let members = Members::start_with_bolt(settings, 3, DEFAULT_PARTITIONS).await?;
        members.wait_until_leaders_rest().await?;
        for (application, size) in cases(sizes) {
            let [time, first, last] = drive(&members.bolt_address(0)?, application, size).await?;
            let [of_neo4j, its_first, its_last] = match neo4j {
                Some(_) => drive(NEO4J_IP, application, size).await?,
                None => [f64::NAN; 3],
            };
            let figures = [time, of_neo4j, time / of_neo4j, last / first, its_last / its_first];
            eprintln!("  {application}, size {size}: {figures:.2?}");
            table.enter(application, size, figures);
        }
        let own = statements::time(&members.bolt_address(0)?, sizes[1]).await?;
        let of_neo4j = match neo4j {
            Some(_) => statements::time(NEO4J_IP, sizes[1]).await?,
            None => BTreeMap::new(),
        };
        statements::enter(&mut of_statements, sizes[1], &own, &of_neo4j);
    }
    Ok(statements::add_to(report(&table, sizes), &of_statements, sizes[1]))
}

fn cases(sizes: [u64; 2]) -> impl Iterator<Item = (&'static str, u64)> {
    sizes
        .into_iter()
        .flat_map(|size| APPLICATIONS.map(|application| (application, size)))
}

fn report(table: &Table, sizes: [u64; 2]) -> Report {
    let about = "Three members with the defaults and a warm Neo4j take turns. The applications use `execute_query` of Neo4j's \
        Python driver, and check their results. They are a job queue with an outbox, a retrieval of chunks with embeddings, an \
        agent's memory, an inventory that is merged and pruned, chains of events, and permission checks in a changing hierarchy. \
        The size decides how much data they have, and for how long they run. \
        `bench/src/applications/applications.py` has all statements.";
    let all = |column| {
        let values = cases(sizes).filter_map(|(application, size)| table.value(application, size, column));
        Vec::from_iter(values.filter(|value| !value.is_nan()))
    };
    let largest = |column| all(column).into_iter().reduce(f64::max);
    let ratios = all(OF_NEO4J);
    let mean = (!ratios.is_empty()).then(|| ratios.iter().product::<f64>().powf(1.0 / ratios.len() as f64));
    Report::new("Small applications", about)
        .table(table)
        .goal(
            "time of the slowest application, relative to Neo4j",
            AtMost(1.5),
            largest(OF_NEO4J),
        )
        .goal(
            "geometric mean of the applications' times, relative to Neo4j",
            AtMost(1.0),
            mean,
        )
        .goal(
            "time of an application at its end, relative to its start",
            AtMost(1.5),
            largest(TREND),
        )
}

/// Returns the seconds of all steps, of their first fifth, and of their last fifth.
async fn drive(address: &str, application: &str, size: u64) -> Result<[f64; 3]> {
    run_with_driver("applications.py", &[address, application, &size.to_string()]).await
}

/// Runs a Python program of this folder, which prints JSON.
async fn run_with_driver<T: DeserializeOwned>(program: &str, arguments: &[&str]) -> Result<T> {
    let driver = Command::new("node/tests/drivers/run.sh")
        .args(["script", &format!("bench/src/applications/{program}")])
        .args(arguments)
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .context("starting the Python driver from the root of the repository")?;
    let output = driver.wait_with_output().await?;
    ensure!(
        output.status.success(),
        "`{program} {}` has failed",
        arguments.join(" ")
    );
    Ok(serde_json::from_slice(&output.stdout)?)
}
