//! A cluster that other machines can reach is founded closed, unless its owner asks for an open one.
//!
//! The members listen on all addresses, and are asked over loopback.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::process::{Command, Output};

use kotoba_harness::member::{Member, Ports, binary, kotoba};
use kotoba_harness::wait::{ensure, run, until};

const OPEN_FINDING: &str = "every client that reaches this cluster is an administrator";

/// Starts a member whose peer port other machines could reach.
async fn reachable_member(command: Command, ports: Ports, data_dir: &Path) -> Member {
    let listening = Ports {
        peer: SocketAddr::from((Ipv4Addr::UNSPECIFIED, ports.peer.port())),
        ..ports
    };
    let settings = format!("[advertise]\npeer = \"{}\"", ports.peer);
    let mut member = Member::start_by(command, listening, data_dir, &settings);
    member.ports = ports;
    until("a process that answers", || async {
        let answer = member.probe("/livez").await;
        ensure(answer.contains("200 OK"), || member.log())
    })
    .await;
    member
}

/// Returns ports of which the peer port is free on every address.
fn free_ports() -> Ports {
    let mut ports = Ports::free();
    let everywhere = std::net::TcpListener::bind((Ipv4Addr::UNSPECIFIED, 0)).unwrap();
    ports.peer.set_port(everywhere.local_addr().unwrap().port());
    ports
}

fn with_variable(name: &str, value: impl AsRef<std::ffi::OsStr>) -> Command {
    let mut command = kotoba();
    command.env(name, value);
    command
}

fn bootstrap(members: &[&Member]) -> Output {
    let peers = members.iter().map(|member| member.ports.peer.to_string());
    kotoba().arg("bootstrap").args(peers).output().unwrap()
}

fn messages(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn assert_closed(member: &Member, password_file: &Path) {
    let refusal = member.ask(&["query", "CREATE DATABASE stolen"]);
    assert!(refusal.contains("this cluster needs a login"), "{refusal}");
    let file = password_file.to_str().unwrap();
    let policy = member.ask(&["access", "-o", "json", "--user", "admin", "--password-file", file]);
    let expected = serde_json::json!({"anonymous": "none", "client_tls": "offered", "member_tls": true});
    assert_eq!(serde_json::from_str(&policy).ok(), Some(expected), "{policy}");
}

#[test]
fn reachable_members_are_founded_only_with_certificates_and_then_need_a_login() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        for line in ["cert ca ca", "cert member ca tls"] {
            assert!(
                kotoba()
                    .current_dir(&folder)
                    .args(line.split(' '))
                    .output()
                    .unwrap()
                    .status
                    .success()
            );
        }
        let certified = || with_variable("KOTOBA_TLS_DIR", folder.path().join("tls"));
        let first = reachable_member(certified(), free_ports(), &folder.path().join("first")).await;
        let second = reachable_member(certified(), free_ports(), &folder.path().join("second")).await;
        let plain = reachable_member(kotoba(), free_ports(), &folder.path().join("plain")).await;
        for members in [&[&plain][..], &[&first, &plain]] {
            let refusal = messages(&bootstrap(members));
            assert!(refusal.contains(&format!("{} has none", plain.ports.peer)), "{refusal}");
        }

        let founded = bootstrap(&[&first, &second]);
        let password_file = folder.path().join("first/admin-password").canonicalize().unwrap();
        assert!(
            messages(&founded).contains(password_file.to_str().unwrap()),
            "{founded:?}"
        );
        for member in [&first, &second] {
            member.ready().await;
            assert_closed(member, &password_file);
        }
    });
}

#[test]
fn one_command_founds_a_closed_cluster_that_a_second_member_joins_and_that_restarts() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let data_dir = folder.path().join("first");
        let password_file = data_dir.join("admin-password");
        let bootstrapping = || {
            let mut shell = Command::new("sh");
            shell.args(["-c", "exec \"$0\" \"$@\" --bootstrap"]).arg(binary());
            shell
        };
        let ports = free_ports();
        let first = reachable_member(bootstrapping(), ports, &data_dir).await;
        first.ready().await;
        assert_closed(&first, &password_file);
        until("a log that names the password's file", || async {
            ensure(first.log().contains("admin-password"), || first.log())
        })
        .await;
        first.kill();
        let first = reachable_member(bootstrapping(), ports, &data_dir).await;
        first.ready().await;

        let mut issue = kotoba();
        issue
            .current_dir(&folder)
            .args(["cert", "member", "first/authority", "tls"]);
        assert!(issue.output().unwrap().status.success());
        let mut joining = with_variable("KOTOBA_TLS_DIR", folder.path().join("tls"));
        joining.env("KOTOBA_PEERS", ports.peer.to_string());
        let second = reachable_member(joining, free_ports(), &folder.path().join("second")).await;
        second.ready().await;
        assert_closed(&second, &password_file);
    });
}

#[test]
fn an_open_cluster_says_so_until_its_owner_confirms_it_and_is_not_closed_without_certificates() {
    run(async {
        let data_dir = tempfile::tempdir().unwrap();
        let ports = free_ports();
        let member = reachable_member(with_variable("KOTOBA_OPEN", "true"), ports, data_dir.path()).await;
        assert!(bootstrap(&[&member]).status.success());
        member.ready().await;
        assert!(!member.ask(&["health"]).contains(OPEN_FINDING));
        member.stop().await;

        // Without the flag, it is like a cluster that an earlier release has founded.
        let member = reachable_member(kotoba(), ports, data_dir.path()).await;
        member.ready().await;
        until("a healthy cluster with the finding", || async {
            let health = member
                .client()
                .check_health()
                .await
                .map_err(|error| error.to_string())?;
            let findings = health.findings.join("; ");
            ensure(health.is_healthy && findings.contains(OPEN_FINDING), || {
                findings.clone()
            })
        })
        .await;
        member.ask(&[
            "query",
            "CREATE USER ada SET PASSWORD 'long enough'; GRANT ROLE admin TO ada",
        ]);
        let refusal = member.ask(&["access", "--anonymous", "none"]);
        assert!(refusal.contains("a login would protect nothing"), "{refusal}");
        member.ask(&["access", "--anonymous", "admin"]);
        let health = member.client().check_health().await.unwrap();
        assert!(!health.findings.join("; ").contains(OPEN_FINDING), "{health:?}");
    });
}
