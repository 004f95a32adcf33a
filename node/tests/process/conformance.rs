//! The openCypher TCK, random statements and hostile texts over Bolt, on processes of the binary that `KOTOBA_BINARY` names: one that is not optimised takes too long.

mod ldbc;

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use kotoba_bolt::{Packer, Version};
use kotoba_conformance::tck::{self, Database, Failure, Table};
use kotoba_cypher::Procedures;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, RESET, RUN, last_word, map};
use kotoba_harness::comparison::{compare, cycle_indexes};
use kotoba_harness::member::{Member, Ports, found, kotoba};

struct Remote(Bolt);

impl Database for Remote {
    fn takes(&self, brings_procedures: bool) -> bool {
        !brings_procedures
    }

    fn set_procedures(&mut self, _none: Procedures) {}

    fn query(&mut self, text: &str, parameters: &BTreeMap<String, Value>) -> Result<Table, Failure> {
        self.0.table(text, parameters)
    }
}

/// Runs a test with the first member of a new cluster, and its Bolt address.
pub fn with_cluster(members: usize, partitions: &str, test: impl FnOnce(SocketAddr, &Member)) {
    let data = tempfile::tempdir().unwrap();
    let bolt_address = |ports: Ports| SocketAddr::new(ports.client.ip(), 7687);
    let members = Vec::from_iter((0..members).map(|index| {
        let ports = Ports::free();
        let settings = format!("bolt = \"{}\"", bolt_address(ports));
        Member::start_by(kotoba(), ports, &data.path().join(index.to_string()), &settings)
    }));
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(found(&members, &["--cluster-id", "tck", "--partitions", partitions]));
    test(bolt_address(members[0].ports), &members[0]);
}

fn check(members: usize, partitions: &str) {
    with_cluster(members, partitions, |address, _| {
        tck::check(&mut Remote(Bolt::connect(address)))
    });
}

#[test]
#[ignore = "takes minutes: make soak runs it"]
fn the_tck_passes_on_sixteen_partitions_of_three_members() {
    check(3, "16");
}

#[test]
#[ignore = "takes minutes: make soak runs it"]
fn the_tck_passes_on_one_partition() {
    check(1, "1");
}

#[test]
#[ignore = "takes minutes: make soak runs it"]
fn twenty_thousand_random_statements_are_right_while_partitions_move() {
    with_cluster(4, "8", |address, member| {
        let (pairs, mut drains) = (AtomicUsize::new(0), 0);
        std::thread::scope(|scope| {
            let client = scope.spawn(|| {
                compare(Bolt::connect(address), &pairs, || {
                    pairs.load(Ordering::Relaxed) >= 20_000
                })
            });
            scope.spawn(|| {
                let (mut bolt, mut seen) = (Bolt::connect(address), usize::MAX);
                // It also ends where the client has failed.
                while std::mem::replace(&mut seen, pairs.load(Ordering::Relaxed)) != seen {
                    (0..10).for_each(|_| cycle_indexes(&mut bolt));
                }
            });
            while !client.is_finished() {
                for command in ["member drain 4", "member cancel-drain 4", "rebalance --wait"] {
                    let cluster = member.ports.client.to_string();
                    let told = kotoba()
                        .args(command.split(' '))
                        .args(["--cluster", &cluster])
                        .output()
                        .unwrap();
                    assert!(told.status.success(), "{told:?}");
                }
                drains += 1;
            }
        });
        eprintln!("a member was drained and filled again {drains} times");
        assert!(drains > 1);
    });
}

#[test]
#[ignore = "needs a quiet machine: make soak runs it"]
fn bombs_and_garbage_end_within_100_ms() {
    // The fastest of three: a busy machine only adds to it.
    let mut slow = Vec::new();
    let mut ends_soon = |what: &str, attempt: &mut dyn FnMut()| {
        let timed = (0..3).map(|_| {
            let began = Instant::now();
            attempt();
            began.elapsed()
        });
        let took = timed.min().unwrap();
        eprintln!("{what}: {took:?}");
        slow.extend((took >= Duration::from_millis(100)).then(|| what.to_owned()));
    };
    with_cluster(1, "1", |address, _| {
        let mut bolt = Bolt::connect(address);
        for (what, text) in [
            ("brackets", format!("RETURN {}", "[(".repeat(100_000))),
            ("subqueries", "CALL { ".repeat(100_000)),
            ("a long list", format!("RETURN [{}1]", "1,".repeat(2_000_000))),
            ("a long pattern", format!("MATCH (){} RETURN 1", "--()".repeat(50_000))),
            ("15 MB of text", " ".repeat(15_000_000)),
        ] {
            // Packed before the clock runs: the copies of this client are not the member's time.
            let mut message = Vec::new();
            Packer::new(Version(5, 4).dialect()).message(RUN, &[text.as_str().into(), map([]), map([])], &mut message);
            ends_soon(what, &mut || {
                bolt.stream.write_all(&message).unwrap();
                assert_eq!(last_word(&bolt.answer().unwrap_err()), "SyntaxError", "{what}");
                bolt.ask(RESET, &[]).unwrap();
            });
        }
        ends_soon("garbage", &mut || {
            let mut stream = TcpStream::connect(address).unwrap();
            stream.set_read_timeout(Some(Duration::from_secs(1))).unwrap();
            stream.write_all(&[0xff; 4]).unwrap();
            stream.read_to_end(&mut Vec::new()).unwrap();
        });
    });
    assert!(slow.is_empty(), "{slow:?}");
}
