//! Three processes of any build that found each other.

use std::path::Path;

use kotoba_proto::KotobaCluster;
use tempfile::TempDir;

use crate::member::{Member, Ports, program};
use crate::wait::{ensure, until};

pub const MEMBERS: usize = 3;

pub struct Cluster {
    pub ports: Vec<Ports>,
    directories: Vec<TempDir>,
    members: Vec<Option<Member>>,
}

impl Cluster {
    pub async fn of(build: &Path) -> Self {
        let mut cluster = Cluster {
            ports: (0..MEMBERS).map(|_| Ports::free()).collect(),
            directories: (0..MEMBERS).map(|_| tempfile::tempdir().unwrap()).collect(),
            members: Vec::new(),
        };
        cluster.members = (0..MEMBERS).map(|at| Some(cluster.start(at, build))).collect();
        healthy(&cluster.client()).await;
        cluster
    }

    fn start(&self, at: usize, build: &Path) -> Member {
        let peers: Vec<String> = self.ports.iter().map(|ports| ports.peer.to_string()).collect();
        let mut command = program(build);
        command.env("KOTOBA_PEERS", peers.join(","));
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

    /// As [`Cluster::replace`] with a build that does not start on that disk; gives what it says.
    pub async fn refused(&mut self, at: usize, build: &Path) -> String {
        self.members[at].take().unwrap().stop().await;
        let (status, log) = self.start(at, build).ended().await;
        assert!(!status.success(), "{log}");
        log
    }

    pub fn member(&self, at: usize) -> &Member {
        self.members[at].as_ref().unwrap()
    }

    pub fn addresses(&self) -> String {
        let addresses: Vec<String> = self.ports.iter().map(|ports| ports.client.to_string()).collect();
        addresses.join(",")
    }

    pub fn client(&self) -> KotobaCluster {
        KotobaCluster::connect(&self.addresses()).unwrap()
    }
}

pub async fn healthy(client: &KotobaCluster) {
    until("a healthy cluster", || async {
        let health = client.check_health().await.map_err(|error| error.to_string())?;
        ensure(health.is_healthy, || health.findings.join("; "))
    })
    .await;
}
