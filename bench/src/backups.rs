//! How fast a graph is backed up and restored, and what a writer feels of a backup.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use kotoba_proto::Options;
use kotoba_proto::v1::{CreateNode, Operation};
use rand::distr::{Alphanumeric, SampleString};
use serde_json::Value;
use tempfile::TempDir;
use tokio::time::{Duration, sleep};

use crate::changes::quantile_ms;
use crate::goals::Bound::{AtLeast, AtMost};
use crate::members::{DEFAULT_PARTITIONS, Members};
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
/// The first checkpoint of a steady writer's changes begins after 30 s.
const BEFORE_CHECKPOINTS: Duration = Duration::from_secs(25);
/// Every replica has a checkpoint in this time.
const WITH_CHECKPOINTS: Duration = Duration::from_secs(40);
const FOLDER_IN_MEMORY: &str = "/dev/shm";
const MEMBERS_OF_RESTORED: usize = 5;

const IDLE: &str = "1. backup without clients";
const RATE: &str = "MiB/s";
const P99: &str = "p99 ms";
const AT_FIRST: &str = "1. no backup, before the first checkpoint";
const WITHOUT: &str = "2. no backup";
const BESIDE: &str = "3. backup to the members' disk";
const BESIDE_IN_MEMORY: &str = "4. backup to memory";
const WITHOUT_ON_FIVE: &str = "5. five members, no backup";
const BESIDE_ON_FIVE: &str = "6. five members, backup to their disk";
const OF_FIVE: &str = "6. backup of five members with the writer";

/// The page shows this goal among its headline figures.
pub const WRITE_LATENCY_GOAL: &str = "p99 write latency during a backup, relative to no backup";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let mut runs = Table::new(["step", "nodes"], &["MiB uncompressed", "MiB stored", "seconds", RATE]);
    let columns = &["p50 ms", P99, "mean log sync ms", "checkpoints", "members' CPU %"];
    let mut writer = Table::new(["writer", "writes per second"], columns);
    for _ in 0..settings.rounds {
        round(settings, &mut runs, &mut writer).await?;
    }
    let about = format!(
        "The graph has {NODES} nodes with {VALUE_BYTES} random letters each and {EDGES} relationships, in \
         three members with {PARTITIONS} partitions. The backup goes to a folder on the members' disk. Rates \
         count the key-value pairs before compression.\n\n\
         A writer then sends {PER_S} creates and {PER_S} edges per second at a fixed rate. It runs for \
         {BEFORE_CHECKPOINTS:?} before the first checkpoint, for {WITH_CHECKPOINTS:?} more without a backup, and \
         during two backups. The goal compares row 3 with the better of rows 1 and 2. The backup on the disk is \
         then restored into {MEMBERS_OF_RESTORED} members with the defaults, and a backup of the restored cluster \
         must have the same digest. The writer then runs there, without a backup and during one."
    );
    let p99 = |row| writer.value(row, u64::from(2 * PER_S), P99);
    let quiet = p99(AT_FIRST).zip(p99(WITHOUT)).map(|(first, later)| first.min(later));
    let ratio = p99(BESIDE).zip(quiet).map(|(beside, quiet)| beside / quiet);
    Ok(Report::new("Backups", &about)
        .table(&runs)
        .table(&writer)
        .goal(
            "MiB per second of a backup without clients",
            AtLeast(50.0),
            runs.value(IDLE, NODES, RATE),
        )
        .goal(WRITE_LATENCY_GOAL, AtMost(3.0), ratio)
        .goal(
            "MiB per second of a backup of five members beside the writer",
            AtLeast(20.0),
            runs.value(OF_FIVE, NODES, RATE),
        )
        .goal(
            "p99 write latency during that backup, relative to no backup",
            AtMost(3.0),
            p99(BESIDE_ON_FIVE)
                .zip(p99(WITHOUT_ON_FIVE))
                .map(|(beside, quiet)| beside / quiet),
        ))
}

async fn round(settings: &Settings, runs: &mut Table, latencies: &mut Table) -> Result<()> {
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

    let mut writer = Writer {
        members: &source,
        nodes: shared(&ids).into(),
        table: latencies,
    };
    writer.measure(AT_FIRST, sleep(BEFORE_CHECKPOINTS)).await?;
    writer.measure(WITHOUT, sleep(WITH_CHECKPOINTS)).await?;
    let arguments = ["backup", "create", store];
    let backup = run(&source, &arguments, "3. backup with the writer", runs);
    let made = writer.measure(BESIDE, backup).await??;
    let in_memory = TempDir::new_in(FOLDER_IN_MEMORY)?;
    let arguments = ["backup", "create", &in_memory.path().to_string_lossy()];
    let backup = run(&source, &arguments, "4. backup with the writer, to memory", runs);
    writer.measure(BESIDE_IN_MEMORY, backup).await??;
    drop(writer);
    drop(source);

    let target = Members::start(settings, MEMBERS_OF_RESTORED, DEFAULT_PARTITIONS).await?;
    run(&target, &["restore", store], "5. restore", runs).await?;
    let again: Value = serde_json::from_str(&target.kotoba(&["backup", "create", store, "-o", "json"]).await?)?;
    ensure!(
        again["digest"].is_string() && again["digest"] == made["digest"],
        "{made} was restored as {again}"
    );

    sleep(SETTLED_AFTER).await;
    let mut writer = Writer {
        members: &target,
        nodes: shared(&ids).into(),
        table: latencies,
    };
    writer.measure(WITHOUT_ON_FIVE, sleep(BEFORE_CHECKPOINTS)).await?;
    let arguments = ["backup", "create", store];
    let backup = run(&target, &arguments, OF_FIVE, runs);
    writer.measure(BESIDE_ON_FIVE, backup).await??;
    Ok(())
}

struct Writer<'a> {
    members: &'a Members,
    nodes: Arc<[u64]>,
    table: &'a mut Table,
}

impl Writer<'_> {
    /// Writes for as long as `work` takes. Enters the latencies, and what the members spent on the disk and the processors.
    async fn measure<T>(&mut self, row: &str, work: impl Future<Output = T>) -> Result<T> {
        let client = self.members.cluster(0, Options::default())?;
        let loads = [Load::Creates, Load::Edges(self.nodes.clone())];
        let before = Usage::of(self.members).await?;
        let steady = Steady::start_at(loads.map(|load| (load, client.clone())), |_| PER_S);
        let outcome = work.await;
        let duration = steady.now();
        let mut answers = Vec::from_iter(steady.end().await?.into_iter().flat_map(|felt| felt.answers));
        let after = Usage::of(self.members).await?;
        ensure!(answers.iter().all(|answer| answer.is_success), "writes failed");
        answers.sort_by_key(Answer::waited);
        let figures = [
            quantile_ms(&answers, 0.5),
            quantile_ms(&answers, 0.99),
            1_000.0 * (after.sync_seconds - before.sync_seconds) / (after.syncs - before.syncs),
            after.checkpoints - before.checkpoints,
            100.0 * (after.cpu - before.cpu).div_duration_f64(duration),
        ];
        eprintln!("  {row}: {figures:.1?}");
        self.table.enter(row, u64::from(2 * PER_S), figures);
        Ok(outcome)
    }
}

/// These are the totals of all members since their start.
struct Usage {
    syncs: f64,
    sync_seconds: f64,
    checkpoints: f64,
    cpu: Duration,
}

impl Usage {
    async fn of(members: &Members) -> Result<Self> {
        Ok(Usage {
            syncs: members.metric("kotoba_raft_log_fsync_seconds_count").await?,
            sync_seconds: members.metric("kotoba_raft_log_fsync_seconds_sum").await?,
            checkpoints: members.metric("kotoba_checkpoint_seconds_count").await?,
            cpu: crate::measure::cpu(&members.processes)?,
        })
    }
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
