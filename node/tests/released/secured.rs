//! A released cluster with indexes, constraints, users and TLS opens with this build, and so do its backup and its export. Each
//! must give the answers that the release gave. README.md describes the archives.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use data_encoding::BASE64;
use kotoba_harness::member::{Member, Ports, program};
use kotoba_harness::request::{Answer, send};
use kotoba_harness::wait::{ensure, run, until};
use serde::Deserialize;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::net::TcpSocket;

use crate::archive::unpack;
use crate::http::TYPED;
use crate::releases::{FIFTH, FOURTH, SECOND, THIRD, folder, text, this_build};
use crate::stored::Addresses;

const DEFAULT_DATABASE: &str = "neo4j";
/// The second release omitted the seconds of these times in the Query API. `corrected.txt` records the correction.
const CORRECTED_TIMES: [(&str, &str); 3] = [
    ("1928-01-01T00:00Z", "1928-01-01T00:00:00Z"),
    ("1928-06-01T12:00+05:45", "1928-06-01T12:00:00+05:45"),
    (
        "2021-10-31T02:30+01:00[Europe/Vienna]",
        "2021-10-31T02:30:00+01:00[Europe/Vienna]",
    ),
];
/// The catalogue in the data directories names these peer ports on 127.0.0.1.
const PEER_PORTS: [u16; 3] = [37000, 37001, 37002];
/// Nearly a year, which is the maximum.
const HISTORY_RETENTION_S: &str = "31000000";
/// Soon after this time, the earlier versions in the archive expire, and so does the certificate that its clients see.
const EXPIRY: &str = "2027-12-20T00:00:00Z";

#[derive(Deserialize)]
struct Question {
    /// Where the answer holds: on the `members`, after a restore of the `backup`, or after a load of the `export`.
    of: Vec<String>,
    cypher: Option<String>,
    command: Option<Vec<String>>,
    /// The database of the statement, unless it is the default one.
    database: Option<String>,
    /// The user who sends the statement, unless it is the admin.
    user: Option<Login>,
    answer: Value,
}

impl Question {
    fn is_about_earlier_versions(&self) -> bool {
        let mut arguments = self.command.iter().flatten();
        arguments.any(|argument| argument == "history" || argument == "--as-of")
    }
}

fn has_expired() -> bool {
    jiff::Timestamp::now() > EXPIRY.parse().unwrap()
}

#[derive(Clone, Deserialize)]
struct Login(String, String);

/// A member, and the user who sends requests to it.
struct Session<'a> {
    member: &'a Member,
    login: Option<Login>,
}

#[test]
fn secured_members_of_the_second_release_answer_and_admit_as_they_did() {
    members_answer_and_admit(SECOND);
}

#[test]
fn split_members_of_the_third_release_answer_search_and_admit_as_they_did() {
    members_answer_and_admit(THIRD);
}

#[test]
fn members_of_the_fourth_release_answer_from_blocks_and_keep_their_databases_and_roles() {
    members_answer_and_admit(FOURTH);
}

#[test]
fn merged_members_of_the_fifth_release_answer_with_large_values_jobs_and_triggers() {
    members_answer_and_admit(FIFTH);
}

fn members_answer_and_admit(release: &str) {
    let _addresses = Addresses::hold();
    let (_directory, data) = unpacked(release);
    let logins: Value = serde_json::from_str(&text(&data, "logins.json")).unwrap();
    let login = |pair: &Value| Some(serde_json::from_value::<Login>(pair.clone()).unwrap());
    if has_expired() {
        kotoba_testing::unsupported("the earlier versions in the archive have expired, so they are not checked");
        let mut renewal = program(&this_build());
        renewal.current_dir(&data).args(["cert", "member", "authority", "tls"]);
        assert!(renewal.status().unwrap().success());
    }
    run(async {
        let mut reservations = Vec::new();
        for port in PEER_PORTS {
            reservations.push(reserve(port).await);
        }
        let members = [0, 1, 2].map(|number| start(&data, number));
        for member in &members {
            member.ready().await;
        }
        // This member was killed, and has to catch up with the last writes.
        let session = |login| Session {
            member: &members[0],
            login,
        };
        let admin = session(login(&logins["roles"]["admin"]));
        until("a healthy cluster", || async { admin.command(&["health"]) }).await;
        admin.answers_as_recorded(&data, "members");
        admin.command(&["index", "check"]).unwrap();

        for (role, may_write) in [("admin", true), ("writer", true), ("reader", false), ("backup", false)] {
            let user = session(login(&logins["roles"][role]));
            assert_eq!(user.cypher("MATCH (n) RETURN count(n)").status, 202, "{role}");
            assert_eq!(user.cypher("CREATE (:New)").status == 202, may_write, "{role}");
        }
        assert_eq!(session(None).cypher("RETURN 1").status, 401);
        for refused in logins["refused"].as_array().unwrap() {
            // After a wrong password, logins from the same address are turned away for a while.
            until("a refused login", || async {
                let answer = session(login(refused)).cypher("RETURN 1");
                assert_ne!(answer.status, 202, "{refused} was admitted");
                ensure(answer.status == 401, || answer.body.to_string())
            })
            .await;
        }
    });
}

#[test]
fn the_backup_of_the_second_release_is_restored() {
    read_into_a_new_cluster(SECOND, "restore", "backup");
}

#[test]
fn the_export_of_the_second_release_is_loaded() {
    read_into_a_new_cluster(SECOND, "load", "export");
}

#[test]
fn the_backup_of_the_third_release_is_restored() {
    read_into_a_new_cluster(THIRD, "restore", "backup");
}

#[test]
fn the_export_of_the_third_release_is_loaded() {
    read_into_a_new_cluster(THIRD, "load", "export");
}

#[test]
fn the_backup_of_the_fourth_release_is_restored() {
    read_into_a_new_cluster(FOURTH, "restore", "backup");
}

#[test]
fn the_export_of_the_fourth_release_is_loaded() {
    read_into_a_new_cluster(FOURTH, "load", "export");
}

#[test]
fn the_backup_of_the_fifth_release_is_restored() {
    read_into_a_new_cluster(FIFTH, "restore", "backup");
}

#[test]
fn the_export_of_the_fifth_release_is_loaded() {
    read_into_a_new_cluster(FIFTH, "load", "export");
}

fn read_into_a_new_cluster(release: &str, command: &str, source: &str) {
    let (directory, data) = unpacked(release);
    run(async {
        let member = Member::founded(&directory.path().join("new"), "").await;
        let session = Session {
            member: &member,
            login: None,
        };
        let path = data.join(source);
        let mut arguments = vec![command, path.to_str().unwrap()];
        if command == "restore" {
            assert!(session.command(&arguments).is_err(), "protected data were opened");
            arguments.push("--allow-anonymous");
        }
        session.command(&arguments).unwrap();
        session.answers_as_recorded(&data, source);
        session.command(&["index", "check"]).unwrap();
    });
}

fn unpacked(release: &str) -> (TempDir, PathBuf) {
    let directory = tempfile::tempdir().unwrap();
    unpack(
        &folder().join(release).join("secured.tar.zst"),
        directory.path(),
        |_| true,
    );
    let data = directory.path().join("data");
    (directory, data)
}

/// Keeps the system from giving the port to an outgoing connection, since it lies in the range of ephemeral ports.
///
/// The socket does not listen, so a member can still bind the port.
async fn reserve(port: u16) -> TcpSocket {
    /// A closed connection of an earlier test holds its port for a minute.
    const PATIENCE: Duration = Duration::from_secs(130);
    let deadline = Instant::now() + PATIENCE;
    loop {
        let socket = TcpSocket::new_v4().unwrap();
        socket.set_reuseaddr(true).unwrap();
        match socket.bind((Ipv4Addr::LOCALHOST, port).into()) {
            Ok(()) => return socket,
            Err(error) => assert!(Instant::now() < deadline, "port {port} stays in use: {error}"),
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

fn start(data: &Path, number: usize) -> Member {
    let name = format!("m{number}");
    let ports = Ports {
        peer: SocketAddr::from((Ipv4Addr::LOCALHOST, PEER_PORTS[number])),
        ..Ports::free()
    };
    let mut command = program(&this_build());
    command
        .env("KOTOBA_NODE_ID", &name)
        .env("KOTOBA_TLS_DIR", data.join("tls"))
        .env("KOTOBA_HISTORY_RETENTION_S", HISTORY_RETENTION_S);
    Member::start_by(command, ports, &data.join(name), "")
}

fn with_corrected_times(answer: &Value) -> Value {
    let mut text = answer.to_string();
    for (recorded, corrected) in CORRECTED_TIMES {
        text = text.replace(recorded, corrected);
    }
    serde_json::from_str(&text).unwrap()
}

impl Session<'_> {
    fn answers_as_recorded(&self, data: &Path, source: &str) {
        let lines = fs::read_to_string(data.join("answers.jsonl")).unwrap();
        let questions = lines
            .lines()
            .map(|line| serde_json::from_str::<Question>(line).unwrap());
        let questions: Vec<Question> = questions
            .filter(|question| question.of.iter().any(|of| of == source))
            .filter(|question| !(question.is_about_earlier_versions() && has_expired()))
            .collect();
        assert!(questions.len() > 90, "only {} questions", questions.len());
        for question in questions {
            if let Some(statement) = &question.cypher {
                let session = Session {
                    member: self.member,
                    login: question.user.or_else(|| self.login.clone()),
                };
                let database = question.database.as_deref().unwrap_or(DEFAULT_DATABASE);
                let body = session.cypher_in(database, statement).body;
                let found = match body["errors"].get(0) {
                    Some(error) => json!({"error": error["code"]}),
                    None => body["data"].clone(),
                };
                assert_eq!(found, with_corrected_times(&question.answer), "{database}: {statement}");
            } else {
                let arguments = question.command.unwrap();
                let mut found = self.command(&arguments).unwrap();
                let mut recorded = question.answer.as_array().unwrap().clone();
                if arguments == ["user", "list"] {
                    // A later release may add fields.
                    for user in &mut found {
                        let fields = user.as_object_mut().unwrap();
                        fields.retain(|name, _| recorded[0].get(name).is_some());
                    }
                }
                found.sort_by_cached_key(Value::to_string);
                recorded.sort_by_cached_key(Value::to_string);
                assert_eq!(found, recorded, "{arguments:?}");
            }
        }
    }

    fn cypher(&self, statement: &str) -> Answer {
        self.cypher_in(DEFAULT_DATABASE, statement)
    }

    fn cypher_in(&self, database: &str, statement: &str) -> Answer {
        let mut headers = TYPED.to_owned();
        if let Some(Login(name, password)) = &self.login {
            let secret = BASE64.encode(format!("{name}:{password}").as_bytes());
            headers.push_str(&format!("authorization: Basic {secret}\r\n"));
        }
        let body = json!({"statement": statement}).to_string();
        let line = format!("POST /db/{database}/query/v2");
        send(self.member.ports.http, &line, &headers, &body)
    }

    /// Returns the rows that a command prints as JSON, or its messages if it fails.
    fn command(&self, arguments: &[impl AsRef<std::ffi::OsStr>]) -> Result<Vec<Value>, String> {
        let mut command = program(&this_build());
        command.env("KOTOBA_CLUSTER", self.member.ports.client.to_string());
        if let Some(Login(name, password)) = &self.login {
            command.env("KOTOBA_USER", name).env("KOTOBA_PASSWORD", password);
        }
        let output = command.args(arguments).args(["-o", "json"]).output().unwrap();
        ensure(output.status.success(), || format!("{output:?}"))?;
        let rows = str::from_utf8(&output.stdout).unwrap().lines();
        Ok(rows.map(|row| serde_json::from_str(row).unwrap()).collect())
    }
}
