//! Starts Neo4j as a peer.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use crate::process::Process;

pub const NEO4J_IP: &str = "127.0.0.76";
/// The first start downloads Neo4j.
const STARTS_WITHIN: Duration = Duration::from_secs(600);

pub async fn start(script: &Path, folder: &Path) -> Result<Process> {
    let home = folder.canonicalize()?;
    let mut process = Process::start(script, &[home.display().to_string(), NEO4J_IP.to_owned()], &home)?;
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
