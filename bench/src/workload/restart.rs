//! What the first statements after a restart cost, compared with the steady state and with a warm Neo4j.

use std::sync::Arc;
use std::time::Instant;

use anyhow::Result;
use tempfile::TempDir;

use super::loaders::{file_options, load_neo4j};
use super::mix::{self, Mix};
use super::{GENERATOR, python};
use crate::goals::Bound::AtMost;
use crate::measure::cpu;
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::neo4j::NEO4J_IP;
use crate::process::Process;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "After a restart";
const NEO4J: &str = "Neo4j, warm";
const FIRST: &str = "three members, first statements";
const STEADY: &str = "three members, warm";
const CPU: &str = "CPU µs";
const STATEMENTS: u64 = 5_000;
/// A database counts as warm after so many statements.
const WARM_UP_STATEMENTS: u64 = 50_000;

pub async fn measure(settings: &Settings) -> Result<Report> {
    let Some(script) = &settings.programs.neo4j else {
        let reason = "This part was skipped, because Neo4j needs Java 21 and Maven.";
        return Ok(Report::new(TITLE, reason));
    };
    let home = TempDir::new_in(&settings.data_dir)?;
    let folder = home.path().join("import");
    let scale = settings.sizes.workload_percent as f64 / 100.0;
    python(&[GENERATOR, &folder.display().to_string(), "--scale", &scale.to_string()]).await?;
    let files = file_options(&folder)?;

    let mut members = Members::start_with_bolt(settings, 3, DEFAULT_PARTITIONS).await?;
    let progress = format!("--progress={}", home.path().join("progress").display());
    let mut load = vec!["load", "--initial", &progress];
    load.extend(files.iter().map(String::as_str));
    members.kotoba(&load).await?;
    python(&["bench/src/workload/schema.py", &members.bolt_address(0)?]).await?;

    let neo4j = [load_neo4j(script, home.path(), &files).await?.0];
    let on_neo4j = Mix::connect(&[format!("{NEO4J_IP}:7687")], mix::MIX).await?;
    on_neo4j.send(2 * WARM_UP_STATEMENTS).await?;

    let mut table = Table::new(["database", "statements"], &[mix::RATE, CPU]);
    for _ in 0..settings.rounds {
        table.enter(NEO4J, STATEMENTS, cost(&on_neo4j, &neo4j).await?);
        for number in 0..members.processes.len() {
            members.roll(number).await?;
            members.wait_until_well().await?;
        }
        members.wait_until_leaders_rest().await?;
        let clients = Mix::connect(&members.writers().await?, mix::MIX).await?;
        table.enter(FIRST, STATEMENTS, cost(&clients, &members.processes).await?);
        clients.send(WARM_UP_STATEMENTS).await?;
        table.enter(STEADY, STATEMENTS, cost(&clients, &members.processes).await?);
        eprintln!("{}", table.text());
    }
    let about = format!(
        "Neo4j and three members hold the graph of the section Cypher beside Neo4j, with {:.0} nodes. {} clients send the mix of \
         that section. Neo4j has run {} statements before. In each round, all members are restarted in turn, so their own caches \
         are empty. They count as warm after {WARM_UP_STATEMENTS} more statements. CPU time is that of all members for one statement.",
        scale * 200_000.0,
        mix::CLIENTS,
        2 * WARM_UP_STATEMENTS
    );
    let of_neo4j = |name| Some(table.value(name, STATEMENTS, CPU)? / table.value(NEO4J, STATEMENTS, CPU)?);
    Ok(Report::new(TITLE, &about).table(&table).goal(
        "CPU time of the first statements after a restart, relative to a warm Neo4j",
        AtMost(1.0),
        of_neo4j(FIRST),
    ))
}

/// Returns the rate of the next statements, and the microseconds of processor time for each.
async fn cost(clients: &Arc<Mix>, processes: &[Process]) -> Result<[f64; 2]> {
    let (began, before) = (Instant::now(), cpu(processes)?);
    clients.send(STATEMENTS).await?;
    let (seconds, used) = (began.elapsed().as_secs_f64(), cpu(processes)? - before);
    Ok([
        STATEMENTS as f64 / seconds,
        used.as_secs_f64() * 1e6 / STATEMENTS as f64,
    ])
}
