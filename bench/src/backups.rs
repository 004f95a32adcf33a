//! How fast a graph is backed up and restored, and what a writer feels of a backup.

use anyhow::{Context, Result, ensure};
use kotoba_proto::Options;
use kotoba_proto::v1::{CreateNode, Operation};
use rand::distr::{Alphanumeric, SampleString};
use serde_json::Value;
use tempfile::TempDir;
use tokio::time::{Duration, sleep};

use crate::changes::quantile_ms;
use crate::goals::Bound::{AtLeast, AtMost};
use crate::members::Members;
use crate::operation::VALUE_BYTES;
use crate::peer::MEMBERS;
use crate::peer::kotoba::{PARTITIONS, edge, execute, node, shared, two_of};
use crate::report::Report;
use crate::settings::Settings;
use crate::steady::{Answer, Load, Steady};
use crate::table::Table;

const NODES: u64 = 400_000;
const EDGES: u64 = 200_000;
const PER_S: u32 = 100;
/// What the load has left for the disk is done by then; it would flatter the ratio to the quiet row.
const SETTLED_AFTER: Duration = Duration::from_secs(70);
/// Before the backup, and again behind it.
const QUIET: Duration = Duration::from_secs(15);
const RESTORED_INTO: (usize, u32) = (5, 64);

const IDLE: &str = "1. backup without clients";
const RATE: &str = "MiB/s";
const P99: &str = "p99 ms";
const WITHOUT: &str = "without a backup";
const BESIDE: &str = "during a backup";

/// The page shows this goal among its headline figures.
pub const WRITE_LATENCY_GOAL: &str = "p99 write latency during a backup, relative to no backup";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let mut runs = Table::new(["step", "nodes"], &["MiB uncompressed", "MiB stored", "seconds", RATE]);
    let mut writer = Table::new(["writer", "writes per second"], &["p50 ms", P99]);
    for _ in 0..settings.rounds {
        round(settings, &mut runs, &mut writer).await?;
    }
    let about = format!(
        "The graph has {NODES} nodes with {VALUE_BYTES} random letters each and {EDGES} relationships, in \
         three members with {PARTITIONS} partitions. The backup goes to a folder on the members' disk. Rates \
         count the key-value pairs before compression.\n\n\
         The second backup runs while a writer sends {PER_S} creates and {PER_S} edges per second at a fixed \
         rate. The row `without a backup` covers the {QUIET:?} before and after that backup. The second \
         backup is then restored into {} members with {} partitions, and a backup of the restored cluster \
         must have the same digest.",
        RESTORED_INTO.0, RESTORED_INTO.1
    );
    let p99 = |row| writer.value(row, u64::from(2 * PER_S), P99);
    let ratio = p99(BESIDE).zip(p99(WITHOUT)).map(|(beside, without)| beside / without);
    Ok(Report::new("Backups", &about)
        .table(&runs)
        .table(&writer)
        .goal(
            "MiB per second of a backup without clients",
            AtLeast(50.0),
            runs.value(IDLE, NODES, RATE),
        )
        .goal(WRITE_LATENCY_GOAL, AtMost(1.5), ratio))
}

async fn round(settings: &Settings, runs: &mut Table, writer: &mut Table) -> Result<()> {
    let folder = TempDir::new_in(&settings.data_dir)?;
    let store = folder.path().to_str().context("the data folder has no name in UTF-8")?;
    let source = Members::start(settings, MEMBERS, PARTITIONS).await?;
    let ids = execute(
        &source,
        (0..NODES / 1_000).map(|_| (0..1_000).map(|_| random_node()).collect()),
    )
    .await?;
    let link = |_| {
        let [from, to] = two_of(&ids);
        edge(from, to).into()
    };
    execute(&source, (0..EDGES / 1_000).map(|_| (0..1_000).map(link).collect())).await?;
    source.wait_until_leaders_rest().await?;
    sleep(SETTLED_AFTER).await;
    run(&source, &["backup", "create", store], IDLE, runs).await?;
    run(&source, &["backup", "verify", store], "2. verify", runs).await?;

    let client = source.cluster(0, Options::default())?;
    let loads = [Load::Creates, Load::Edges(shared(&ids).into())];
    let steady = Steady::start_at(loads.map(|load| (load, client.clone())), |_| PER_S);
    sleep(QUIET).await;
    let began = steady.now();
    let made = run(&source, &["backup", "create", store], "3. backup with the writer", runs).await?;
    let during = began..steady.now();
    sleep(QUIET).await;
    let mut answers = Vec::from_iter(steady.end().await?.into_iter().flat_map(|felt| felt.answers));
    ensure!(answers.iter().all(|answer| answer.is_success), "writes failed");
    answers.sort_by_key(Answer::waited);
    let (beside, without): (Vec<_>, Vec<_>) = answers.into_iter().partition(|answer| during.contains(&answer.due));
    for (row, answers) in [(WITHOUT, without), (BESIDE, beside)] {
        let times = [0.5, 0.99].map(|quantile| quantile_ms(&answers, quantile));
        eprintln!("  {row}: {times:.1?}");
        writer.enter(row, u64::from(2 * PER_S), times);
    }
    drop(source);

    let target = Members::start(settings, RESTORED_INTO.0, RESTORED_INTO.1).await?;
    run(&target, &["restore", store], "4. restore", runs).await?;
    let again: Value = serde_json::from_str(&target.kotoba(&["backup", "create", store, "-o", "json"]).await?)?;
    ensure!(
        again["digest"].is_string() && again["digest"] == made["digest"],
        "{made} was restored as {again}"
    );
    Ok(())
}

fn random_node() -> Operation {
    let text = Alphanumeric.sample_string(&mut rand::rng(), VALUE_BYTES);
    let properties = [("value".to_owned(), text.into())].into();
    CreateNode { properties, ..node(0) }.into()
}

async fn run(members: &Members, arguments: &[&str], row: &str, table: &mut Table) -> Result<Value> {
    let said: Value = serde_json::from_str(&members.kotoba(&[arguments, &["-o", "json"]].concat()).await?)?;
    let number = |name: &str| said[name].as_f64().with_context(|| format!("no {name} in {said}"));
    let (mib, seconds) = (number("uncompressed_bytes")? / f64::from(1 << 20), number("seconds")?);
    let figures = [mib, number("bytes")? / f64::from(1 << 20), seconds, mib / seconds];
    eprintln!("  {row}: {figures:.1?}");
    table.enter(row, NODES, figures);
    Ok(said)
}
