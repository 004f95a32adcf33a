//! Starts Neo4j as a peer.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use crate::process::Process;

pub const NEO4J_IP: &str = "127.0.0.76";
/// The first start downloads Neo4j.
const STARTS_WITHIN: Duration = Duration::from_secs(600);

/// Starts Neo4j 5.26.
pub async fn start(script: &Path, folder: &Path) -> Result<Process> {
    let home = folder.canonicalize()?;
    started(Process::start(
        script,
        &[home.display().to_string(), NEO4J_IP.to_owned()],
        &home,
    )?)
    .await
}

/// Starts Neo4j 2026.08. Its heap and its page cache together have the 2 GiB with which a member plans.
pub async fn start_newest(script: &Path, folder: &Path) -> Result<Process> {
    let home = folder.canonicalize()?;
    let variables = ["NEO4J_VERSION=2026.08.1", "NEO4J_LANGUAGE=CYPHER_5", "PAGECACHE=512m"];
    let mut arguments = Vec::from(variables.map(str::to_owned));
    arguments.extend([script, &home].map(|path| path.display().to_string()));
    arguments.extend([NEO4J_IP, "1536m"].map(str::to_owned));
    started(Process::start(Path::new("env"), &arguments, &home)?).await
}

async fn started(mut process: Process) -> Result<Process> {
    let home = process.folder().to_owned();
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
