//! PostgreSQL: a server with its data in a folder of its own.

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;
use tokio::process::Command;
use tokio::time::{Duration, sleep};
use tokio_postgres::{Client, NoTls};

use super::READY_LIMIT;
use crate::delay::delayed;
use crate::process::{Process, free_ports};
use crate::settings::Settings;

const ASK_EVERY: Duration = Duration::from_millis(100);
const END_LIMIT: Duration = Duration::from_secs(10);
const USER: &str = "bench";
/// All that is read stays in memory; else it has its defaults.
const SETTINGS: [&str; 2] = ["shared_buffers=1GB", "unix_socket_directories="];

pub struct Server {
    // Before the folder: it ends before that is removed.
    pub process: Process,
    _folder: TempDir,
    port: u16,
}

impl Server {
    /// Starts a new one by the programs of a folder.
    pub async fn start(programs: &Path, settings: &Settings) -> Result<Self> {
        let folder = TempDir::new_in(&settings.data_dir).context("making a folder for PostgreSQL")?;
        let data = folder.path().join("data").display().to_string();
        let user = format!("--username={USER}");
        let (program, args) = command(
            &programs.join("initdb"),
            ["--auth=trust", "--no-sync", &user, "-D", &data],
        );
        let made = Command::new(&program).args(&args).kill_on_drop(true).output().await;
        let made = made.with_context(|| format!("starting {}", program.display()))?;
        let said = String::from_utf8_lossy(&made.stderr);
        ensure!(made.status.success(), "PostgreSQL's data was not made: {said}");
        let [port] = free_ports()?;
        let port_flag = format!("--port={port}");
        let fixed = SETTINGS.map(|setting| format!("--{setting}"));
        let place = ["-D", &data, &port_flag];
        let flags = fixed.iter().map(String::as_str).chain(place);
        let (program, args) = command(&programs.join("postgres"), flags);
        let server = Server {
            process: Process::start(&program, &args, folder.path())?,
            _folder: folder,
            port: delayed(port, settings.delay)?,
        };
        let begin = Instant::now();
        while server.connect().await.is_err() {
            ensure!(begin.elapsed() < READY_LIMIT, "PostgreSQL was not ready in time");
            sleep(ASK_EVERY).await;
        }
        Ok(server)
    }

    /// One process of the server serves each connection.
    pub async fn connect(&self) -> Result<Client> {
        let to = format!("host=127.0.0.1 port={} user={USER} dbname=postgres", self.port);
        let (client, connection) = tokio_postgres::connect(&to, NoTls).await?;
        // It ends with the client; what fails is told to the caller.
        tokio::spawn(connection);
        Ok(client)
    }
}

impl Drop for Server {
    /// It ends its other processes, and gives back the memory that they share.
    fn drop(&mut self) {
        let begin = Instant::now();
        let asked = self.process.quit();
        while asked.is_ok() && !self.process.has_ended().unwrap_or(true) && begin.elapsed() < END_LIMIT {
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

/// PostgreSQL does not run as root: for root it is started in a user namespace of its own, where it has another user id.
fn command<A: AsRef<str>>(program: &Path, args: impl IntoIterator<Item = A>) -> (PathBuf, Vec<String>) {
    let args = args.into_iter().map(|arg| arg.as_ref().to_owned());
    if !rustix::process::geteuid().is_root() {
        return (program.to_owned(), args.collect());
    }
    let as_somebody = ["--user", "--map-user=1000", "--map-group=1000"].map(str::to_owned);
    let program = program.display().to_string();
    let args = as_somebody.into_iter().chain([program]).chain(args);
    (PathBuf::from("unshare"), args.collect())
}
