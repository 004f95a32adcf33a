//! Three processes of any build that found each other.

use std::path::Path;

use futures::future::join_all;
use kotoba_harness::member::{Member, Ports, found, program};
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::cluster::BackupCalls;
use kotoba_proto::{Credentials, KotobaCluster, Options};
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::Command;

use crate::releases::this_build;

pub const MEMBERS: usize = 3;
const ADMIN: &str = "chief";
const ADMIN_PASSWORD: &str = "the password of the admin";

pub struct Cluster {
    pub ports: Vec<Ports>,
    /// The members are told each other's addresses, unless `kotoba bootstrap` founds the cluster.
    has_peers: bool,
    /// Commands and clients log in as the admin.
    requires_login: bool,
    directories: Vec<TempDir>,
    members: Vec<Option<Member>>,
}

impl Cluster {
    pub async fn of(build: &Path) -> Self {
        let mut cluster = Self::without_members(true);
        cluster.members = (0..MEMBERS).map(|at| Some(cluster.start(at, build))).collect();
        healthy(&cluster.client()).await;
        cluster
    }

    /// Founds a cluster with two partitions, so that a split is quick, and makes it record its changes.
    pub async fn recording(build: &Path) -> Self {
        let mut cluster = Self::without_members(false);
        let members: Vec<Member> = (0..MEMBERS).map(|at| cluster.start(at, build)).collect();
        found(&members, &["--cluster-id", "recording", "--partitions", "2"]).await;
        cluster.members = members.into_iter().map(Some).collect();
        healthy(&cluster.client()).await;
        // A new cluster gets its format level a moment after its founding.
        until("recorded changes", || async {
            let output = cluster.command(build, &["changes", "enable"]).output().await.unwrap();
            ensure(output.status.success(), || format!("{output:?}"))
        })
        .await;
        cluster
    }

    fn without_members(has_peers: bool) -> Self {
        Cluster {
            ports: (0..MEMBERS).map(|_| Ports::free()).collect(),
            has_peers,
            requires_login: false,
            directories: (0..MEMBERS).map(|_| tempfile::tempdir().unwrap()).collect(),
            members: Vec::new(),
        }
    }

    fn start(&self, at: usize, build: &Path) -> Member {
        let peers: Vec<String> = self.ports.iter().map(|ports| ports.peer.to_string()).collect();
        let mut command = program(build);
        if self.has_peers {
            command.env("KOTOBA_PEERS", peers.join(","));
        }
        Member::start_by(command, self.ports[at], self.directories[at].path(), "")
    }

    /// Ends a member in order and starts another build on its disk, as an operator does: only what is well goes on.
    pub async fn replace(&mut self, at: usize, build: &Path) {
        self.members[at].take().unwrap().stop().await;
        let member = self.start(at, build);
        member.ready().await;
        self.members[at] = Some(member);
        healthy(&self.client()).await;
    }

    /// Ends all members in order, and only then starts another build on their disks.
    pub async fn replace_all(&mut self, build: &Path) {
        join_all(self.members.drain(..).flatten().map(Member::stop)).await;
        self.members = (0..MEMBERS).map(|at| Some(self.start(at, build))).collect();
        for at in 0..MEMBERS {
            self.member(at).ready().await;
        }
        healthy(&self.client()).await;
        self.assert_version(build).await;
    }

    /// Checks that each member reports the version of this build.
    pub async fn assert_version(&self, build: &Path) {
        let said = program(build).arg("--version").output().unwrap();
        let version = String::from_utf8(said.stdout).unwrap().replace("kotoba ", "");
        for at in 0..MEMBERS {
            let status = self.client_of(at, self.credentials()).get_status().await;
            assert_eq!(status.unwrap().version, version.trim());
        }
    }

    /// Creates an admin, and takes all rights from anonymous clients, so that roles are enforced.
    pub async fn require_login(&mut self) {
        let script = format!(
            "CREATE USER {ADMIN} SET PASSWORD '{ADMIN_PASSWORD}' CHANGE NOT REQUIRED; GRANT ROLE admin TO {ADMIN}"
        );
        self.rows(&script).await.unwrap();
        self.requires_login = true;
        self.ask(&this_build(), &["access", "--anonymous", "none"]).await;
    }

    /// As [`Cluster::replace`] with a build that does not start on that disk; gives what it says.
    pub async fn refused(&mut self, at: usize, build: &Path) -> String {
        self.members[at].take().unwrap().stop().await;
        let (status, log) = self.start(at, build).ended().await;
        assert!(!status.success(), "{log}");
        log
    }

    /// Returns a command of any build that is directed at this cluster.
    pub fn command(&self, build: &Path, arguments: &[&str]) -> Command {
        let mut command = Command::from(program(build));
        command
            .env("KOTOBA_CLUSTER", self.addresses())
            .args(arguments)
            .kill_on_drop(true);
        if self.requires_login {
            command.env("KOTOBA_USER", ADMIN).env("KOTOBA_PASSWORD", ADMIN_PASSWORD);
        }
        command
    }

    /// Runs a command that must succeed, and returns its output.
    pub async fn ask(&self, build: &Path, arguments: &[&str]) -> String {
        let output = self.command(build, arguments).output().await.unwrap();
        assert!(output.status.success(), "{arguments:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs a statement, and returns its rows or its error.
    pub async fn rows(&self, statement: &str) -> Result<Vec<Value>, String> {
        let mut query = self.command(&this_build(), &["query", statement, "-o", "json"]);
        let output = query.output().await.unwrap();
        ensure(output.status.success(), || format!("{statement}: {output:?}"))?;
        let rows = str::from_utf8(&output.stdout).unwrap().lines();
        Ok(rows.map(|row| serde_json::from_str(row).unwrap()).collect())
    }

    pub fn member(&self, at: usize) -> &Member {
        self.members[at].as_ref().unwrap()
    }

    pub fn addresses(&self) -> String {
        let addresses: Vec<String> = self.ports.iter().map(|ports| ports.client.to_string()).collect();
        addresses.join(",")
    }

    pub fn client(&self) -> KotobaCluster {
        self.client_as(self.credentials())
    }

    pub fn client_as(&self, credentials: Credentials) -> KotobaCluster {
        KotobaCluster::connect_as(&self.addresses(), Options::default(), credentials).unwrap()
    }

    /// Returns a client that knows only one member.
    pub fn client_of(&self, at: usize, credentials: Credentials) -> KotobaCluster {
        KotobaCluster::connect_as(&self.ports[at].client.to_string(), Options::default(), credentials).unwrap()
    }

    /// Returns credentials that have all rights.
    pub fn credentials(&self) -> Credentials {
        if self.requires_login {
            Credentials::default().with_password(ADMIN, ADMIN_PASSWORD)
        } else {
            Credentials::default()
        }
    }
}

pub async fn healthy(client: &KotobaCluster) {
    until("a healthy cluster", || async {
        let health = client.check_health().await.map_err(|error| error.to_string())?;
        ensure(health.is_healthy, || health.findings.join("; "))
    })
    .await;
}

/// Waits until the cluster has at least format level 3, and all its state files hold blocks.
pub async fn has_blocks(client: &KotobaCluster) {
    until("state files of blocks", || async {
        let checked = BackupCalls(client.clone()).check_restore().await;
        let checked = checked.map_err(|error| error.to_string())?;
        ensure(checked.has_blocks, || format!("{checked:?}"))
    })
    .await;
}
