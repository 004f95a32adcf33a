//! The binary `kotoba` as a person runs it: a process of its own, killed where a test wants it.

use std::ffi::OsStr;
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};

use crate::cluster::Cluster;
use crate::wait::until;

/// A command line against a cluster, in a folder.
pub fn kotoba<S: AsRef<OsStr>>(cluster: &Cluster, folder: &Path, arguments: impl IntoIterator<Item = S>) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kotoba"));
    command
        .current_dir(folder)
        .env("KOTOBA_CLUSTER", cluster.addresses())
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    command
}

/// Runs a command line against a cluster. Returns what it printed if it succeeded, and else its output and its errors.
pub async fn outcome_of(cluster: &Cluster, line: &str) -> Result<String, String> {
    let output = ended(kotoba(cluster, Path::new("."), line.split(' '))).await;
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    match output.status.success() {
        true => Ok(printed),
        false => Err(printed + &stderr(&output)),
    }
}

/// Waits until `kotoba health` has the given verdict, and prints these words.
pub async fn health_says(cluster: &Cluster, is_healthy: bool, words: &str) {
    until(words, || async {
        match outcome_of(cluster, "health").await {
            Ok(printed) if is_healthy && printed.contains(words) => Ok(()),
            Err(printed) if !is_healthy && printed.contains(words) => Ok(()),
            other => Err(other),
        }
    })
    .await;
}

/// Runs a command to its end.
pub async fn ended(mut command: Command) -> Output {
    end_of(command.spawn().unwrap()).await
}

/// Waits for the end of a command.
pub async fn end_of(mut child: Child) -> Output {
    until("the end of the command", || {
        let ended = child.try_wait().unwrap();
        async move { ended.ok_or("it runs") }
    })
    .await;
    child.wait_with_output().unwrap()
}

/// Kills it, as a power switch does.
pub fn kill(mut child: Child) {
    child.kill().unwrap();
    child.wait().unwrap();
}

pub fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}
