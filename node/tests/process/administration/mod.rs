//! What an administrator runs into: logins, limits, files and backups.

mod backups;
mod files;
mod logins;
mod memory;
mod protocols;
mod transactions;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use kotoba_harness::bolt::{Bolt, HELLO, LOGON, map};
use kotoba_harness::member::{Member, Ports, found, kotoba};
use kotoba_harness::request::{Answer, send};
use serde_json::Value;
use tempfile::TempDir;

const QUERY: &str = "POST /db/neo4j/query/v2";
const JSON: &str = "content-type: application/json\r\n";
const PASSWORD: &str = "the-right-password";

/// A cluster of one member, with a folder in which the member and all commands run.
struct Site {
    member: Member,
    bolt: SocketAddr,
    folder: TempDir,
}

impl Site {
    async fn open() -> Self {
        Self::start(kotoba(), tempfile::tempdir().unwrap()).await
    }

    async fn start(mut serve: Command, folder: TempDir) -> Self {
        let bolt = Ports::free().client;
        serve.current_dir(&folder);
        let member = Member::start_by(
            serve,
            Ports::free(),
            &folder.path().join("data"),
            &format!("bolt = \"{bolt}\""),
        );
        found(std::slice::from_ref(&member), &["--partitions", "2"]).await;
        Site { member, bolt, folder }
    }

    /// Starts a cluster that requires a login. Each user has the role of its name.
    async fn closed() -> Self {
        let site = Self::open().await;
        for role in ["admin", "writer", "reader", "backup"] {
            site.set_user(role, role);
        }
        site.succeeds("access --anonymous none");
        site
    }

    fn set_user(&self, name: &str, role: &str) {
        succeeds(self.with_input(&format!("user set {name} --role {role} --new-password"), PASSWORD));
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Returns a command of the admin.
    fn command(&self, line: &str) -> Command {
        let mut command = command_in(self.folder.path(), line);
        command
            .env("KOTOBA_CLUSTER", self.member.ports.client.to_string())
            .env("KOTOBA_BOLT", self.bolt.to_string())
            .env("KOTOBA_USER", "admin")
            .env("KOTOBA_PASSWORD", PASSWORD);
        command
    }

    fn with_input(&self, line: &str, input: &str) -> Command {
        std::fs::write(self.path("input"), input).unwrap();
        let mut command = self.command(line);
        command.stdin(std::fs::File::open(self.path("input")).unwrap());
        command
    }

    fn succeeds(&self, line: &str) -> String {
        succeeds(self.command(line))
    }

    fn rows(&self, line: &str) -> Vec<Value> {
        let printed = self.succeeds(&format!("{line} -o json"));
        printed
            .lines()
            .map(|line| serde_json::from_str(line).unwrap())
            .collect()
    }

    fn log_in(&self, user: &str) -> Bolt {
        let mut bolt = Bolt::open(self.bolt);
        bolt.ask(HELLO, &[map([])]).unwrap();
        let token = map([
            ("scheme", "basic".into()),
            ("principal", user.into()),
            ("credentials", PASSWORD.into()),
        ]);
        bolt.ask(LOGON, &[token]).unwrap();
        bolt
    }

    fn count(&self) -> String {
        self.log_in("admin").query("MATCH (n) RETURN count(n)")
    }

    fn post(&self, path: &str, headers: &str, body: impl ToString) -> Answer {
        send(
            self.member.ports.http,
            &format!("{QUERY}{path}"),
            &format!("{JSON}{headers}"),
            &body.to_string(),
        )
    }
}

fn command_in(folder: &Path, line: &str) -> Command {
    let mut command = kotoba();
    command.current_dir(folder).args(line.split(' '));
    command
}

fn succeeds(mut command: Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn fails(mut command: Command, words: &str) {
    let Output { status, stderr, .. } = command.output().unwrap();
    let said = String::from_utf8_lossy(&stderr);
    assert!(
        !status.success() && said.contains(words),
        "{command:?}: {status}: {said}"
    );
}

fn login(user: &str, password: &str) -> String {
    let encoded = data_encoding::BASE64.encode(format!("{user}:{password}").as_bytes());
    format!("authorization: Basic {encoded}\r\n")
}
