//! Writers that compete for the same nodes, through Neo4j's Python driver, beside Neo4j. `workloads.py` has the statements.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;
use tokio::process::Command;

use crate::goals::Bound::{AtLeast, AtMost};
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::neo4j::{self, NEO4J_IP};
use crate::process::Process;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const WORKLOADS: [&str; 6] = ["counter", "hub", "import", "import with SET", "edge list", "no index"];
const IMPORTS: [&str; 2] = ["import", "import with SET"];
const MODES: [&str; 2] = ["execute_write", "auto-commit"];
const CLIENTS: [u64; 2] = [8, 32];
const CLAUSES: [&str; 2] = ["SET n.y = 1", "DETACH DELETE n"];
const BULK_NODES: u64 = 100_000;

/// Neo4j reaches its speed only after its code has been compiled.
const WARM_UP: Duration = Duration::from_secs(15);

const RATE: &str = "commits/s";
const WAIT: &str = "longest wait s";
const FAILURES: &str = "failures";
const OURS: &str = "KotobaDB";
const PLAIN: &str = "failures among 100 increments in plain transactions";
const LARGE: &str = "seconds of a SET on 2,000 nodes beside small updates";

struct Tables {
    contended: Table,
    single: Table,
    batches: Table,
}

pub async fn measure(settings: &Settings) -> Result<Report> {
    let mut tables = Tables {
        contended: Table::new(
            ["workload", "clients"],
            &[
                RATE,
                WAIT,
                FAILURES,
                "Neo4j commits/s",
                "Neo4j longest wait s",
                "Neo4j failures",
            ],
        ),
        single: Table::new(["figure", "clients"], &[OURS, "Neo4j"]),
        batches: Table::new(
            ["clause", "nodes"],
            &[
                "one transaction s",
                "batches s",
                "Neo4j one transaction s",
                "Neo4j batches s",
            ],
        ),
    };
    for _ in 0..settings.rounds {
        round(settings, &mut tables).await?;
    }
    let about = "Three members with the defaults and one Neo4j take turns. The clients are threads of one Python \
        process with Neo4j's driver and its default retries, connected to the member that takes the writes. A failure is an error that \
        reaches the application, or a client that has not finished 40 s after the end. An import merges 50 new people \
        and their 5 cities in each transaction. `bench/src/writers/workloads.py` has all statements. The goals \
        for the rates of imports are in the section Writes beside Neo4j.";
    let report = Report::new("Competing writers", about)
        .table(&tables.contended)
        .table(&tables.single)
        .table(&tables.batches);
    Ok(tables.add_goals(report))
}

async fn round(settings: &Settings, tables: &mut Tables) -> Result<()> {
    let members = Members::start_with_bolt(settings, 3, DEFAULT_PARTITIONS).await?;
    members.wait_until_leaders_rest().await?;
    let addresses = members.writers().await?;
    let folder = TempDir::new_in(&settings.data_dir)?;
    let neo4j = match &settings.programs.neo4j {
        Some(script) => Some(start_neo4j(script, folder.path()).await?),
        None => None,
    };
    let both = Databases {
        ours: addresses.join(","),
        has_neo4j: neo4j.is_some(),
        duration: settings.duration,
    };
    let [_, _, ours, _, _, theirs] = both.run("counter", "plain", 4).await?;
    tables.single.enter(PLAIN, 4, [ours, theirs]);
    for mode in MODES {
        tables
            .contended
            .enter::<6>(&row("counter", mode), 1, both.run("counter", mode, 1).await?);
        tables
            .single
            .enter::<2>(&row(LARGE, mode), 5, both.run("large beside small", mode, 5).await?);
    }
    for (workload, mode, clients) in cases(&WORKLOADS) {
        tables
            .contended
            .enter::<6>(&row(workload, mode), clients, both.run(workload, mode, clients).await?);
    }
    for clause in CLAUSES {
        tables
            .batches
            .enter::<4>(clause, BULK_NODES, both.run("batches", clause, 1).await?);
    }
    Ok(())
}

fn row(workload: &str, mode: &str) -> String {
    format!("{workload}, {mode}")
}

fn cases(workloads: &[&'static str]) -> impl Iterator<Item = (&'static str, &'static str, u64)> {
    let of_workload = |workload| MODES.map(|mode| CLIENTS.map(|clients| (workload, mode, clients)));
    workloads.iter().copied().flat_map(of_workload).flatten()
}

impl Tables {
    /// Each goal is judged by the worst of its modes and numbers of clients.
    fn add_goals(&self, mut report: Report) -> Report {
        let value = |(workload, mode, clients), column| {
            self.contended
                .value(&row(workload, mode), clients, column)
                .filter(|value| !value.is_nan())
        };
        let largest = |workloads: &[&'static str], column| {
            cases(workloads).filter_map(|case| value(case, column)).reduce(f64::max)
        };
        let of_one_client =
            cases(&["counter"]).filter_map(|case| Some(value(case, RATE)? / value((case.0, case.1, 1), RATE)?));
        let large = MODES
            .iter()
            .filter_map(|mode| self.single.value(&row(LARGE, mode), 5, OURS));
        report = report
            .goal(
                "failures of competing writers",
                AtMost(0.0),
                largest(&WORKLOADS, FAILURES),
            )
            .goal(
                "rate of a shared counter, relative to one client",
                AtLeast(0.5),
                of_one_client.reduce(f64::min),
            )
            .goal(
                "seconds that a client waits for a shared counter",
                AtMost(2.0),
                largest(&["counter"], WAIT),
            )
            .goal(
                "seconds that a client of a parallel import waits",
                AtMost(5.0),
                largest(&IMPORTS, WAIT),
            )
            .goal(PLAIN, AtMost(2.0), self.single.value(PLAIN, 4, OURS))
            .goal(LARGE, AtMost(3.0), large.reduce(f64::max));
        for clause in CLAUSES {
            let time = |column| self.batches.value(clause, BULK_NODES, column);
            let ratio = time("batches s")
                .zip(time("one transaction s"))
                .map(|(batches, one)| batches / one);
            report = report.goal(
                &format!("time of `{clause}` in batches, relative to one transaction"),
                AtMost(1.5),
                ratio,
            );
        }
        report
    }
}

struct Databases {
    ours: String,
    has_neo4j: bool,
    duration: Duration,
}

impl Databases {
    /// Returns KotobaDB's figures followed by Neo4j's.
    async fn run<const N: usize>(&self, workload: &str, mode: &str, clients: u64) -> Result<[f64; N]> {
        let mut figures = drive(&self.ours, workload, mode, clients, self.duration).await?;
        if self.has_neo4j {
            figures.extend(drive(NEO4J_IP, workload, mode, clients, self.duration).await?);
        }
        eprintln!("  {workload}, {mode}, {clients} clients: {figures:.2?}");
        Ok(std::array::from_fn(|column| {
            figures.get(column).copied().unwrap_or(f64::NAN)
        }))
    }
}

async fn drive(addresses: &str, workload: &str, mode: &str, clients: u64, duration: Duration) -> Result<Vec<f64>> {
    let driver = Command::new("node/tests/drivers/run.sh")
        .args(["script", "bench/src/writers/workloads.py", addresses, workload, mode])
        .args([clients.to_string(), duration.as_secs().to_string()])
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .context("starting the Python driver from the root of the repository")?;
    let output = driver.wait_with_output().await?;
    ensure!(
        output.status.success(),
        "the workload {workload} has failed at {addresses}"
    );
    Ok(serde_json::from_slice(&output.stdout)?)
}

async fn start_neo4j(script: &Path, folder: &Path) -> Result<Process> {
    let process = neo4j::start(script, folder).await?;
    for workload in ["counter", "import with SET"] {
        drive(NEO4J_IP, workload, MODES[0], CLIENTS[0], WARM_UP).await?;
    }
    Ok(process)
}
