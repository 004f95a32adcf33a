//! The time and the disk space of loading the social graph, and its reads with a cache that is too small.

use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;
use tokio::process::Command;
use tokio::time::sleep;

use super::timings::Timings;
use super::{GENERATOR, python};
use crate::goals::Bound::AtMost;
use crate::machine::disk_bytes;
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::neo4j::{self, NEO4J_IP};
use crate::process::Process;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "The first load and a small cache";
const NEO4J: &str = "Neo4j, `neo4j-admin database import`";
const FIRST: &str = "one member, `kotoba load --initial`";
const ORDINARY: &str = "one member, `kotoba load`";
const DISK: &str = "disk MiB";
const LOAD_COLUMNS: [&str; 5] = ["load s", "indexes s", DISK, "server's peak memory MiB", "restart s"];
const READS: &str = "^(?!write|fresh|large|grid|LDBC)";
const MIB: f64 = (1 << 20) as f64;
/// The state files count as final when their size has not changed for so long.
const DISK_RESTS: Duration = Duration::from_secs(20);
const DISK_RESTS_WITHIN: Duration = Duration::from_secs(1_800);

type Figures = [f64; LOAD_COLUMNS.len()];

pub async fn measure(settings: &Settings) -> Result<Report> {
    let Some(script) = &settings.programs.neo4j else {
        let reason = "This part was skipped, because Neo4j needs Java 17 and Maven.";
        return Ok(Report::new(TITLE, reason));
    };
    let home = TempDir::new_in(&settings.data_dir)?;
    let folder = home.path().join("import");
    let files = folder.display().to_string();
    let scale = settings.sizes.workload_percent as f64 / 100.0;
    python(&[GENERATOR, &files, "--scale", &scale.to_string()]).await?;
    let (file_options, nodes) = (file_options(&folder)?, (scale * 200_000.0) as u64);
    let progress = format!("--progress={}", home.path().join("progress").display());
    let initial = [&["--initial".to_owned(), progress], &file_options[..]].concat();

    let mut loads = Table::new(["database and command", "nodes"], &LOAD_COLUMNS);
    let (_, figures) = load_member(settings, Vec::new(), &initial[1..]).await?;
    loads.enter(ORDINARY, nodes, figures);
    let (member, figures) = load_member(settings, Vec::new(), &initial).await?;
    loads.enter(FIRST, nodes, figures);
    let (_neo4j, figures) = load_neo4j(script, home.path(), &file_options).await?;
    loads.enter(NEO4J, nodes, figures);
    eprintln!("{}", loads.text());

    let (neo4j, usual) = (format!("{NEO4J_IP}:7687"), member.bolt_address(0)?);
    time_reads(&files, &[&neo4j, &usual]).await?;
    let filled_mib = member.metric("kotoba_node_cache_bytes").await? / MIB;
    // The node cache takes three quarters of the setting.
    let setting_mib = (filled_mib / 5.0 / 0.75).ceil();
    let (starved, _) = load_member(settings, vec![format!("--state-cache-mib={setting_mib}")], &initial).await?;
    let timings = time_reads(&files, &[&neo4j, &usual, &starved.bolt_address(0)?]).await?;

    let about = "Each database loads a graph like that of the section Cypher beside Neo4j from CSV, and then builds its \
                 indexes. Disk space is that of the state files or the store files, without logs, once it no longer changes. A \
                 restart lasts from the request to stop until the database serves again.";
    let about_reads = format!(
        "The reads of that section fill {filled_mib:.0} MiB of a member's node cache. Another member has \
         `storage.state_cache_mib = {setting_mib}`, which gives its node cache a fifth of that. Neo4j's page cache holds its \
         whole store. Each statement repeats its parameters, and the kernel may cache all files."
    );
    let disk = |name| Some(loads.value(name, nodes, DISK)? / loads.value(NEO4J, nodes, DISK)?);
    Ok(Report::new(TITLE, about)
        .table(&loads)
        .heading("Reads with a small cache", &about_reads)
        .table(&classes(&timings))
        .goal("disk after a first load, relative to Neo4j", AtMost(0.8), disk(FIRST))
        .goal(
            "disk after an ordinary load, relative to Neo4j",
            AtMost(1.5),
            disk(ORDINARY),
        )
        .goal(
            "geometric mean of the reads with a fifth of their cache, relative to Neo4j",
            AtMost(1.0),
            Some(timings.mean_ratio(2)),
        ))
}

fn classes(timings: &Timings) -> Table {
    let columns = &["Neo4j ms", "default cache, ratio", "small cache, ratio"];
    let mut table = Table::new(["class", "statements"], columns);
    for (class, statements) in timings.class_sizes() {
        let [neo4j, usual, small] = [0, 1, 2].map(|database| timings.mean_time(class, database..database + 1));
        table.enter(class, statements, [neo4j, usual / neo4j, small / neo4j]);
    }
    table
}

/// A file is named `LABEL.csv` or `LABEL-TYPE-LABEL.csv`. Both loaders accept these options.
fn file_options(folder: &Path) -> Result<Vec<String>> {
    let mut options = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path().canonicalize()?;
        let Some(stem) = path.file_name().and_then(|name| name.to_str()?.strip_suffix(".csv")) else {
            continue;
        };
        options.push(match stem.split('-').nth(1) {
            Some(kind) => format!("--relationships={kind}={}", path.display()),
            None => format!("--nodes={stem}={}", path.display()),
        });
    }
    options.sort();
    Ok(options)
}

async fn load_member(settings: &Settings, flags: Vec<String>, options: &[String]) -> Result<(Members, Figures)> {
    let mut member = Members::start_all(settings, 1, DEFAULT_PARTITIONS, flags, true).await?;
    let arguments = Vec::from_iter(["load"].into_iter().chain(options.iter().map(String::as_str)));
    let load_s = seconds_of(member.kotoba(&arguments)).await?;
    let indexes_s = seconds_of(create_schema(&member.bolt_address(0)?)).await?;
    let disk_mib = final_state_bytes(&member).await? as f64 / MIB;
    let peak_mib = member.processes[0].peak_memory_mib()?;
    let restart = async {
        member.roll(0).await?;
        member.wait_until_serving(0).await
    };
    let restart_s = seconds_of(restart).await?;
    Ok((member, [load_s, indexes_s, disk_mib, peak_mib, restart_s]))
}

async fn final_state_bytes(member: &Members) -> Result<u64> {
    let (began, mut bytes, mut since) = (Instant::now(), 0, Instant::now());
    while since.elapsed() < DISK_RESTS {
        ensure!(began.elapsed() < DISK_RESTS_WITHIN, "the state files keep changing");
        sleep(Duration::from_secs(1)).await;
        let seen = member.state_bytes(0)?;
        if seen != bytes {
            (bytes, since) = (seen, Instant::now());
        }
    }
    Ok(bytes)
}

async fn load_neo4j(script: &Path, home: &Path, file_options: &[String]) -> Result<(Process, Figures)> {
    let mut command = Command::new(script);
    command.arg(home.canonicalize()?).args([NEO4J_IP, "1g"]);
    command.args(["database", "import", "full", "neo4j", "--id-type=integer"]);
    command.arg(format!("--report-file={}", home.join("import.report").display()));
    command.args(file_options).stdin(Stdio::null()).kill_on_drop(true);
    let import = async {
        let output = command.output().await.context("starting neo4j-admin")?;
        let said = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "neo4j-admin has failed: {said}");
        Ok(())
    };
    let load_s = seconds_of(import).await?;
    let mut process = neo4j::start(script, home).await?;
    let indexes_s = seconds_of(create_schema(&format!("{NEO4J_IP}:7687"))).await?;
    let (peak_mib, began) = (process.peak_memory_mib()?, Instant::now());
    neo4j::stop(&mut process).await?;
    let disk_mib = disk_bytes(&home.join("data/databases/neo4j"))? as f64 / MIB;
    let process = neo4j::start(script, home).await?;
    let restart_s = began.elapsed().as_secs_f64();
    Ok((process, [load_s, indexes_s, disk_mib, peak_mib, restart_s]))
}

async fn create_schema(address: &str) -> Result<String> {
    python(&["bench/src/workload/schema.py", address]).await
}

async fn time_reads(files: &str, addresses: &[&str]) -> Result<Timings> {
    let measure = ["bench/src/workload/measure.py", "no LDBC folder", files];
    let options = ["--only", READS, "--warm-up-ms", "500"];
    Timings::parse(&python(&[&measure, addresses, &options].concat()).await?)
}

async fn seconds_of<T>(work: impl Future<Output = Result<T>>) -> Result<f64> {
    let began = Instant::now();
    work.await?;
    Ok(began.elapsed().as_secs_f64())
}
