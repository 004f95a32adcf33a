//! What `kotoba dev` says when it has started.

use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::process::Stdio;

use kotoba_harness::command::{ended, stderr};
use kotoba_harness::member::{Ports, kotoba};
use kotoba_harness::wait::run;
use kotoba_proto::KotobaCluster;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};

#[test]
fn dev_says_ready_only_when_the_cluster_is_healthy() {
    run(async {
        let data = tempfile::tempdir().unwrap();
        let address = Ports::free().peer;
        for start in ["first", "second"] {
            let (mut process, welcome) = start_dev(address, data.path(), &["--members", "3"]).await;
            assert!(
                welcome.contains("is ready") && welcome.contains("keeps its data"),
                "{welcome}"
            );
            let health = client(address).check_health().await.unwrap();
            assert!(health.is_healthy, "after the {start} start: {:?}", health.findings);
            process.kill().await.unwrap();
        }

        // Two of the three members can serve, so the command has to keep running.
        let (_process, welcome) = start_dev(address, data.path(), &["--members", "2"]).await;
        assert!(welcome.contains("is running but not healthy"), "{welcome}");
        assert!(welcome.contains("one more loss"), "{welcome}");
        client(address).run("CREATE ()", Default::default()).await.unwrap();
    });
}

#[test]
fn a_folder_that_has_required_a_login_requires_one_until_it_is_opened_on_purpose() {
    run(async {
        let data = tempfile::tempdir().unwrap();
        let address = Ports::free().peer;
        for (flags, requires_login) in [
            (&["--members=1", "--generate-password"][..], true),
            (&["--members=1"], true),
            (&["--members=1", "--open"], false),
        ] {
            let (mut process, welcome) = start_dev(address, data.path(), flags).await;
            assert_eq!(welcome.contains("KOTOBA_PASSWORD="), requires_login, "{welcome}");
            let written = client(address).run("CREATE ()", Default::default()).await;
            assert_eq!(written.is_err(), requires_login, "{flags:?}");
            process.kill().await.unwrap();
        }
    });
}

#[test]
fn dev_stops_if_the_usual_bolt_port_is_taken() {
    let ip = Ports::free().peer.ip();
    let _neo4j = TcpListener::bind((ip, 7687)).unwrap();
    run(async {
        let mut command = kotoba();
        command.args(["dev", "--members", "1", "--address", &format!("{ip}:7600")]);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let output = ended(command).await;
        let said = stderr(&output);
        assert!(
            !output.status.success() && said.contains(":7687") && said.contains("--address"),
            "{said}"
        );
    });
}

/// Returns the process and its welcome message.
async fn start_dev(address: SocketAddr, data: &Path, flags: &[&str]) -> (Child, String) {
    let mut process = Command::from(kotoba())
        .args(["dev", "--address", &address.to_string(), "--data-dir"])
        .arg(data)
        .args(flags)
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut output = BufReader::new(process.stdout.as_mut().unwrap());
    let mut welcome = String::new();
    while !welcome.contains("Open in a browser") {
        let length = output.read_line(&mut welcome).await.unwrap();
        assert_ne!(length, 0, "the process has exited after printing: {welcome}");
    }
    (process, welcome)
}

fn client(peer: SocketAddr) -> KotobaCluster {
    KotobaCluster::connect(&format!("{}:{}", peer.ip(), peer.port() + 100)).unwrap()
}
