//! Loads the CSV files of the social graph into a member or into Neo4j, and measures what that costs.

use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::time::sleep;

use super::python;
use crate::machine::disk_bytes;
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::neo4j::{self, NEO4J_IP};
use crate::process::Process;
use crate::settings::Settings;

pub const NEO4J: &str = "Neo4j, `neo4j-admin database import`";
pub const FIRST: &str = "one member, `kotoba load --initial`";
pub const DISK: &str = "disk MiB";
pub const LOAD_COLUMNS: [&str; 5] = ["load s", "indexes s", DISK, "server's peak memory MiB", "restart s"];
pub const MIB: f64 = (1 << 20) as f64;
/// The state files count as final when their size has not changed for so long.
const DISK_RESTS: Duration = Duration::from_secs(20);
const DISK_RESTS_WITHIN: Duration = Duration::from_secs(1_800);

type Figures = [f64; LOAD_COLUMNS.len()];

/// A file is named `LABEL.csv` or `LABEL-TYPE-LABEL.csv`. Both loaders accept these options.
pub fn file_options(folder: &Path) -> Result<Vec<String>> {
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

pub async fn load_member(settings: &Settings, flags: Vec<String>, options: &[String]) -> Result<(Members, Figures)> {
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

pub async fn load_neo4j(script: &Path, home: &Path, file_options: &[String]) -> Result<(Process, Figures)> {
    let mut command = neo4j::admin(script, home)?;
    command.args(["database", "import", "full", "neo4j", "--id-type=integer"]);
    command.arg("--max-off-heap-memory=2g");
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

async fn seconds_of<T>(work: impl Future<Output = Result<T>>) -> Result<f64> {
    let began = Instant::now();
    work.await?;
    Ok(began.elapsed().as_secs_f64())
}
