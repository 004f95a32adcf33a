//! Members with the default settings, and the faults that can be done to them.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::member::{Member, Ports, found, get, kotoba};
use kotoba_harness::wait::until;
use tempfile::TempDir;
use tokio::time::{Instant, sleep, timeout};

use super::forwarders::Network;

/// This is the timeout of the operator's readiness probe.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
/// Each run of `kotoba health` starts a process, which takes processor time from the members.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(1);

/// A member is known by its index here, which need not be its id.
pub struct Cluster {
    pub ports: Vec<Ports>,
    members: Vec<Option<Member>>,
    /// The addresses at which the members reach each other.
    advertised: Vec<SocketAddr>,
    directory: TempDir,
}

impl Cluster {
    /// The members reach each other through the network if one is given. `flags` are those of `kotoba bootstrap`.
    pub async fn found(count: usize, network: Option<&Network>, flags: &[&str]) -> Self {
        let ports = Vec::from_iter((0..count).map(|_| Ports::free()));
        let mut advertised = Vec::new();
        for ports in &ports {
            advertised.push(match network {
                Some(network) => network.forward_to(ports.peer).await,
                None => ports.peer,
            });
        }
        let mut cluster = Cluster {
            ports,
            members: Vec::new(),
            advertised,
            directory: tempfile::tempdir().unwrap(),
        };
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/process/outages/faults.c");
        let mut compiler = Command::new("cc");
        compiler.args(["-shared", "-fPIC", source, "-ldl", "-o"]);
        assert!(compiler.arg(cluster.path("faults.so")).status().unwrap().success());
        let members = Vec::from_iter((0..count).map(|index| cluster.new_process(index)));
        found(&members, flags).await;
        cluster.members = members.into_iter().map(Some).collect();
        cluster.wait_until_healthy().await;
        cluster
    }

    fn new_process(&self, index: usize) -> Member {
        let ports = self.ports[index];
        let mut command = kotoba();
        command
            .env("LD_PRELOAD", self.path("faults.so"))
            // The drivers for Java and JavaScript would otherwise wait two minutes for a silent member.
            .env("KOTOBA_RECEIVE_TIMEOUT_S", "6")
            .env("HANG_FILE", self.hang_file(index))
            .env("SOURCE_IP", ports.peer.ip().to_string());
        let settings = format!(
            "bolt = \"{}\"\n[advertise]\npeer = \"{}\"",
            bolt_address(ports),
            self.advertised[index]
        );
        let mut member = Member::start_by(command, ports, &self.data_dir(index), &settings);
        member.ports.peer = self.advertised[index];
        member
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub fn data_dir(&self, index: usize) -> PathBuf {
        self.path(&format!("data-{index}"))
    }

    pub fn member(&self, index: usize) -> &Member {
        self.members[index].as_ref().expect("the member runs")
    }

    pub fn start(&mut self, index: usize) {
        self.members[index] = Some(self.new_process(index));
    }

    /// Sends SIGTERM, and waits for the end.
    pub async fn stop(&mut self, index: usize) {
        let log = self.members[index].take().unwrap().stop().await;
        self.keep_log(index, &log);
    }

    pub fn kill(&mut self, index: usize) {
        if let Some(member) = self.members[index].take() {
            self.keep_log(index, &member.log());
            member.kill();
        }
    }

    /// Returns the status of a member that has ended by itself.
    pub async fn exit_status(&mut self, index: usize) -> Option<ExitStatus> {
        let member = self.members[index].as_mut()?;
        if member.is_running() {
            return None;
        }
        let (status, log) = member.ended().await;
        self.members[index] = None;
        self.keep_log(index, &log);
        Some(status)
    }

    fn keep_log(&self, index: usize, log: &str) {
        let path = self.path(&format!("member-{index}.log"));
        fs::write(&path, fs::read_to_string(&path).unwrap_or_default() + log).unwrap();
    }

    fn hang_file(&self, index: usize) -> PathBuf {
        self.path(&format!("hang-{index}"))
    }

    pub fn hang_disk(&self, index: usize) {
        fs::write(self.hang_file(index), "").unwrap();
    }

    pub fn repair_disk(&self, index: usize) {
        fs::remove_file(self.hang_file(index)).unwrap();
    }

    /// Copies a data directory while its member is paused, as a snapshot of the volume does.
    pub async fn snapshot(&self, index: usize) -> PathBuf {
        let copy = self.path(&format!("snapshot-{index}"));
        self.member(index).halt();
        until("a paused member", || async { is_paused(self.member(index).pid()) }).await;
        copy_directory(&self.data_dir(index), &copy);
        self.member(index).go_on();
        copy
    }

    pub fn restore_snapshot(&self, index: usize, snapshot: &Path) {
        assert!(self.members[index].is_none(), "the member must not run");
        fs::remove_dir_all(self.data_dir(index)).unwrap();
        copy_directory(snapshot, &self.data_dir(index));
    }

    fn running(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().flatten()
    }

    /// Returns the id of each member, and the index of the leader of the meta group.
    pub async fn ids_and_leader(&self) -> (Vec<u64>, usize) {
        until("a leader", || async {
            let client = self.running().next().unwrap().client();
            let status = client.get_status().await.map_err(|error| error.to_string())?;
            let id_at = |ports: &Ports| {
                let mut members = status.members.iter();
                let member = members.rfind(|member| member.client_address == ports.client.to_string());
                member.map_or(0, |member| member.id)
            };
            let ids = Vec::from_iter(self.ports.iter().map(id_at));
            let leader = ids.iter().position(|id| *id == status.leader_member_id);
            leader.map(|leader| (ids, leader)).ok_or_else(|| format!("{status:?}"))
        })
        .await
    }

    pub async fn leader(&self) -> usize {
        self.ids_and_leader().await.1
    }

    /// Returns the ports of all members, beginning with those of one.
    pub fn ports_from(&self, first: usize) -> Vec<Ports> {
        let mut ports = self.ports.clone();
        ports.rotate_left(first);
        ports
    }

    /// Runs a command with the addresses of all members, beginning with one. The error is the output of a failure.
    pub async fn command(&self, first: usize, arguments: &[&str]) -> Result<String, String> {
        let addresses = Vec::from_iter(self.ports_from(first).iter().map(|ports| ports.client.to_string()));
        let mut command = tokio::process::Command::from(kotoba());
        command.args(arguments).env("KOTOBA_CLUSTER", addresses.join(","));
        let output = command.kill_on_drop(true).output().await.unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if output.status.success() { Ok(text) } else { Err(text) }
    }

    /// Repeats `kotoba health` until it fails with some words. Returns that output, or the last one as an error.
    pub async fn health_fails_with(&self, first: usize, words: &str, deadline: Instant) -> Result<String, String> {
        let mut last = "no answer".to_owned();
        while let Ok(outcome) = tokio::time::timeout_at(deadline, self.command(first, &["health"])).await {
            match outcome {
                Err(text) if text.contains(words) => return Ok(text),
                Ok(text) | Err(text) => last = text,
            }
            sleep(ASK_AGAIN_AFTER).await;
        }
        Err(last)
    }

    pub async fn wait_until_healthy(&self) {
        for member in self.running() {
            member.ready().await;
        }
        until("a healthy cluster", || async {
            sleep(ASK_AGAIN_AFTER).await;
            self.command(0, &["health"]).await
        })
        .await;
    }

    /// Returns the rows as text, or the last word of the failure's code.
    pub fn query(&self, index: usize, statement: &str) -> String {
        Bolt::connect(bolt_address(self.ports[index])).query(statement)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        (0..self.members.len()).for_each(|index| self.kill(index));
        if std::thread::panicking() {
            self.directory.disable_cleanup(true);
            eprintln!("The logs and the data are in {}.", self.directory.path().display());
        }
    }
}

pub fn bolt_address(ports: Ports) -> SocketAddr {
    SocketAddr::new(ports.client.ip(), 7687)
}

/// Returns the HTTP status, or none if the member does not answer.
pub async fn probe(ports: Ports, path: &str) -> Option<u16> {
    let answer = timeout(PROBE_TIMEOUT, get(ports.http, path)).await.ok()?.ok()?;
    answer.split(' ').nth(1)?.parse().ok()
}

/// A thread stops only after its system call, which may be a write.
fn is_paused(pid: u32) -> Result<(), String> {
    for thread in fs::read_dir(format!("/proc/{pid}/task")).unwrap() {
        let status = fs::read_to_string(thread.unwrap().path().join("status")).unwrap_or_default();
        if !status.contains("(stopped)") {
            return Err(status);
        }
    }
    Ok(())
}

fn copy_directory(from: &Path, to: &Path) {
    let mut copy = Command::new("cp");
    copy.args(["--archive", "--sparse=always"]).arg(from).arg(to);
    assert!(copy.status().unwrap().success());
}
