//! One cluster in three regions, beside etcd. `bench/wan` has the network and the clients.

use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;
use tokio::process::Command;

use crate::goals::Bound::{AtLeast, AtMost};
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

/// The round trips from the three regions to home. The second is also the distance of the nearest majority.
const DISTANCES_MS: [u64; 3] = [0, 20, 80];
const NEAREST_MS: f64 = DISTANCES_MS[1] as f64;
const KILLS: [&str; 3] = ["eu-west is killed", "eu-central is killed", "us-east is killed"];
const AT_READ_REPLICA: &str = "Eventual read at a read replica";

const MEDIAN: &str = "p50 ms";
const AGE: &str = "largest age s";
const LOST: &str = "lost writes";
const WAIT: &str = "longest wait s";
const TOGETHER: &str = "leaders together after s";
const RATE: &str = "per s";

const ABOUT: &str = "Each region is a network namespace with one member and one member of etcd. The round trips are 20 ms \
    between eu-west and eu-central, 70 ms between eu-central and us-east, and 80 ms on all other links. The leaders of both \
    databases are in eu-west. Below, g is the round trip from the client to eu-west, and n is the 20 ms to the nearest \
    majority. The clients use Neo4j's Python driver with routing, and the JSON gateway of etcd. A read follows two hops to 25 \
    nodes in KotobaDB, and gets one key in etcd. The age is that of a clock in the graph, which a writer keeps setting.";
const ABOUT_FAULTS: &str = "Two clients in each of the other regions write with the driver's default retries. A region \
    stays away for 20 s. The wait is that of one transaction with all its retries, and covers the region's return too.";
const ABOUT_REPLICAS: &str = "Eight clients in eu-west create nodes. The read replicas are 80 ms away, and each answers \
    about 90 Eventual reads a second.";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let mut latency = Table::new(["request", "g ms"], &[MEDIAN, "etcd p50 ms", AGE]);
    let mut faults = Table::new(["fault", "writers"], &[LOST, WAIT, TOGETHER, "well after the return s"]);
    let mut replicas = Table::new(["request", "read replicas"], &[RATE, "etcd per s"]);
    for _ in 0..settings.rounds {
        run::<3>(settings, "latency", &mut latency).await?;
        run::<4>(settings, "faults", &mut faults).await?;
        run::<2>(settings, "replicas", &mut replicas).await?;
    }
    let report = Report::new("Regions", ABOUT)
        .table(&latency)
        .heading("The loss of a region", ABOUT_FAULTS)
        .table(&faults)
        .heading("Read replicas", ABOUT_REPLICAS)
        .table(&replicas);
    let rate = |read_replicas| replicas.value("creates", read_replicas, RATE);
    Ok(add_fault_goals(add_latency_goals(report, &latency), &faults).goal(
        "rate of creates beside three far read replicas, relative to none",
        AtLeast(0.9),
        rate(3).zip(rate(0)).map(|(beside, alone)| beside / alone),
    ))
}

/// Each goal is judged by the worst region.
fn add_latency_goals(report: Report, table: &Table) -> Report {
    let worst = |request, column, judged: fn(f64, f64) -> f64| {
        let of_region = |g: u64| Some(judged(table.value(request, g, column)?, g as f64));
        DISTANCES_MS.into_iter().filter_map(of_region).reduce(f64::max)
    };
    let eventual = |column| {
        let requests = ["Eventual read", AT_READ_REPLICA].into_iter();
        requests
            .filter_map(|request| worst(request, column, |value, _| value))
            .reduce(f64::max)
    };
    let scan = |request| table.value(request, 0, MEDIAN);
    let delay = scan("label scan beside 32 writers").zip(scan("label scan alone"));
    report
        .goal(
            "time of a create across regions beyond g, in units of n",
            AtMost(2.3),
            worst("create", MEDIAN, |time, g| (time - g) / NEAREST_MS),
        )
        .goal(
            "milliseconds of a Strong read across regions beyond 1.1 g",
            AtMost(2.0),
            worst("Strong read", MEDIAN, |time, g| time - 1.1 * g),
        )
        .goal(
            "milliseconds of an Eventual read in any region",
            AtMost(2.0),
            eventual(MEDIAN),
        )
        .goal(
            "age of an Eventual read in any region, in seconds",
            AtMost(2.0),
            eventual(AGE),
        )
        .goal(
            "delay of a label scan by 32 writers across regions, in units of n",
            AtMost(4.0),
            delay.map(|(beside, alone)| (beside - alone) / NEAREST_MS),
        )
}

fn add_fault_goals(report: Report, table: &Table) -> Report {
    let worst = |column| {
        KILLS
            .iter()
            .filter_map(|kill| table.value(kill, 4, column))
            .reduce(f64::max)
    };
    report
        .require(
            "acknowledged writes that are lost with a region",
            AtMost(0.0),
            table.largest(4, LOST),
        )
        .goal(
            "seconds that a driver waits when a region is killed",
            AtMost(5.0),
            worst(WAIT),
        )
        .goal(
            "seconds until the leaders are together after a region is killed",
            AtMost(30.0),
            worst(TOGETHER),
        )
}

/// Runs one phase on a new cluster, and enters its rows.
async fn run<const N: usize>(settings: &Settings, phase: &str, table: &mut Table) -> Result<()> {
    let folder = TempDir::new_in(&settings.data_dir)?;
    let script = Command::new("node/tests/drivers/run.sh")
        .args(["script", "bench/wan/measure.py", phase])
        .arg(folder.path())
        .arg(settings.duration.as_secs().to_string())
        .arg(&settings.programs.kotoba)
        .args(&settings.programs.etcd)
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .context("starting the Python driver from the root of the repository")?;
    let output = script.wait_with_output().await?;
    ensure!(output.status.success(), "the phase {phase} has failed; it needs root");
    let rows: Vec<(String, u64, Vec<Option<f64>>)> = serde_json::from_slice(&output.stdout)?;
    for (name, point, figures) in rows {
        ensure!(figures.len() == N, "the row {name} has {} figures", figures.len());
        table.enter::<N>(
            &name,
            point,
            std::array::from_fn(|column| figures[column].unwrap_or(f64::NAN)),
        );
    }
    Ok(())
}
