//! Starts Neo4j as a peer.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use tokio::process::Command;

use crate::process::Process;

pub const VERSION: &str = "2026.08";
const PATCH: u32 = 1;
const DEFAULT_HEAP: &str = "1g";
pub const NEO4J_IP: &str = "127.0.0.76";
/// The first start downloads Neo4j.
const STARTS_WITHIN: Duration = Duration::from_secs(600);

/// Starts Neo4j with a heap of 1 GiB.
pub async fn start(script: &Path, folder: &Path) -> Result<Process> {
    start_with_heap(script, folder, DEFAULT_HEAP).await
}

/// Starts Neo4j with a heap and a page cache that together have the 2 GiB with which a member plans.
pub async fn start_with_2_gib(script: &Path, folder: &Path) -> Result<Process> {
    start_with_heap(script, folder, "1536m").await
}

/// Returns a command that runs `neo4j-admin` with the arguments that the caller adds.
pub fn admin(script: &Path, folder: &Path) -> Result<Command> {
    let mut command = Command::new("env");
    command.args(arguments_of_env(script, &folder.canonicalize()?, DEFAULT_HEAP));
    Ok(command)
}

fn arguments_of_env(script: &Path, home: &Path, heap: &str) -> Vec<String> {
    let mut arguments = vec![format!("NEO4J_VERSION={VERSION}.{PATCH}")];
    arguments.extend(["NEO4J_LANGUAGE=CYPHER_5", "PAGECACHE=512m"].map(str::to_owned));
    arguments.extend([script, home].map(|path| path.display().to_string()));
    arguments.extend([NEO4J_IP, heap].map(str::to_owned));
    arguments
}

async fn start_with_heap(script: &Path, folder: &Path, heap: &str) -> Result<Process> {
    let home = folder.canonicalize()?;
    let mut process = Process::start(Path::new("env"), &arguments_of_env(script, &home, heap), &home)?;
    let deadline = Instant::now() + STARTS_WITHIN;
    while !std::fs::read_to_string(home.join("logs/neo4j.log")).is_ok_and(|log| log.contains("Started.")) {
        ensure!(
            !process.has_ended()? && Instant::now() < deadline,
            "Neo4j has not started"
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(process)
}

/// Stops Neo4j in order, so that it writes its store files. Its log is removed, because [`start`] searches it.
pub async fn stop(process: &mut Process) -> Result<()> {
    process.terminate()?;
    let deadline = Instant::now() + STARTS_WITHIN;
    while !process.has_ended()? {
        ensure!(Instant::now() < deadline, "Neo4j has not stopped");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(std::fs::remove_file(process.folder().join("logs/neo4j.log"))?)
}
