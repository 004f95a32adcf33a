//! Drivers, the shell and the console find the members on whatever ports these serve Bolt and HTTP.

use std::fs::File;
use std::net::SocketAddr;

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::member::{Member, Ports, found};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, run, until};

const ROUTE: u8 = 0x66;

/// Waits until member 2 lists these members to a driver that was given the address `dialled`.
async fn lists(cluster: &Cluster, dialled: SocketAddr, members: &[u64]) {
    let expected = members
        .iter()
        .map(|member| Value::String(cluster.bolt(*member).to_string()));
    let expected = Value::List(expected.collect());
    let servers = ["ROUTE", "READ", "WRITE"].map(|role| map([("role", role.into()), ("addresses", expected.clone())]));
    let servers = Value::List(servers.into());
    until("a routing table", || async {
        let context = map([("address", Value::String(dialled.to_string()))]);
        let request = [context, Value::List(Vec::new()), map([])];
        let (_, answer) = Bolt::connect(cluster.bolt(2)).ask(ROUTE, &request).unwrap();
        let is_expected = matches!(&answer["rt"], Value::Map(table) if table["servers"] == servers);
        ensure(is_expected, || format!("{answer:?}"))
    })
    .await;
}

#[test]
fn a_driver_keeps_the_cluster_when_the_member_that_it_dialled_fails_and_returns_on_another_port() {
    simulate(async {
        let mut cluster = Cluster::with(Pace::with_quick_detection(), 3, PARTITIONS).await;
        let dialled = cluster.bolt(1);
        lists(&cluster, dialled, &[1, 2, 3]).await;
        cluster.crash(1).await;
        lists(&cluster, dialled, &[2, 3]).await;
        cluster.start(1).await;
        lists(&cluster, dialled, &[1, 2, 3]).await;
    });
}

#[test]
fn the_shell_and_the_console_learn_ports_that_the_system_has_chosen() {
    run(async {
        let cluster = Cluster::of(1).await;
        cluster
            .status_where("an announced address", |status| {
                status.members[0].bolt_address == cluster.bolt(1).to_string()
            })
            .await;

        let folder = tempfile::tempdir().unwrap();
        let input = folder.path().join("input");
        let statement = "CALL kotoba.status() YIELD members RETURN members[0].httpAddress AS http;";
        std::fs::write(&input, statement).unwrap();
        let mut shell = kotoba(&cluster, folder.path(), ["shell"]);
        shell.stdin(File::open(input).unwrap());
        let output = ended(shell).await;
        let expected = format!("http\n{}\n", cluster.host(1).addresses.http);
        assert_eq!(String::from_utf8_lossy(&output.stdout), expected, "{}", stderr(&output));
    });
}

#[test]
fn the_shell_uses_no_derived_address_that_belongs_to_another_cluster() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let start = |name: &str, ports: Ports, bolt: &str| {
            Member::start(ports, &folder.path().join(name), &format!("bolt = \"{bolt}\"\n"))
        };
        let ports = Ports::free();
        let derived = SocketAddr::new(ports.client.ip(), ports.client.port() - 13);
        let stranger = start("stranger", Ports::free(), &derived.to_string());
        found(std::slice::from_ref(&stranger), &["--cluster-id", "other"]).await;
        let own_bolt = SocketAddr::new(ports.client.ip(), ports.client.port() - 14);
        let first = start("first", ports, "off");
        until("a refusal by the member that has no cluster yet", || async {
            let output = first.ask(&["shell"]);
            ensure(output.contains("bootstrap"), || output)
        })
        .await;
        let members = vec![first, start("second", Ports::free(), &own_bolt.to_string())];
        let mut members = Member::found_together(members).await;

        let script = folder.path().join("script.cypher");
        std::fs::write(&script, ":begin\nCREATE (:Oops);\n:commit\n").unwrap();
        let count = "MATCH (n:Oops) RETURN count(n)";
        until("the announced address of the second member", || async {
            let status = members[0].client().get_status().await.unwrap();
            ensure(
                status.members.iter().any(|member| !member.bolt_address.is_empty()),
                String::new,
            )
        })
        .await;
        let said = members[0].ask(&["query", "--file", script.to_str().unwrap()]);
        assert_eq!(Bolt::connect(own_bolt).query(count), "1", "{said}");

        members.pop().unwrap().kill();
        let said = members[0].ask(&["query", "--file", script.to_str().unwrap()]);
        assert!(said.contains("belongs to cluster other"), "{said}");
        assert_eq!(Bolt::connect(derived).query(count), "0");
    });
}

#[test]
fn an_administrative_command_uses_no_listed_address_that_belongs_to_another_cluster() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let stranger = Member::founded_as("other", &folder.path().join("stranger")).await;
        let advertised = format!("[advertise]\npeer = \"{}\"\n", stranger.ports.peer);
        let member = Member::founded(&folder.path().join("member"), &advertised).await;
        for command in [
            &["rebalance"][..],
            &["scale", "--partitions", "32"],
            &["member", "drain", "1"],
        ] {
            let said = member.ask(command);
            assert!(said.contains("reaches the cluster other"), "{command:?}: {said}");
        }
    });
}
