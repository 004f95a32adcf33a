//! The members whose data directories were kept: each at the address that the catalogue in them names.

use std::collections::BTreeSet;
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use kotoba_harness::member::{Member, Ports, program};
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::KotobaCluster;
use redb::{ReadableDatabase, ReadableTable, TableDefinition};

/// Below the ports that the system gives to connections, and on addresses of loopback that no other test uses.
const PEER_PORT: u16 = 7600;
/// Versions have to stay for as long as a test runs.
const HISTORY_RETENTION_S: &str = "31000000";
/// In the store of a partition what begins so is an intent, in that of the meta group a move.
const INTENT: u8 = 3;
const MOVE: u8 = b'v';

/// The addresses of the kept members are those of one test at a time, on the whole machine.
pub struct Addresses {
    _held: TcpListener,
}

impl Addresses {
    pub fn hold() -> Self {
        /// A machine may run the same test several times at once.
        const PATIENCE: Duration = Duration::from_secs(600);
        let deadline = Instant::now() + PATIENCE;
        loop {
            match TcpListener::bind((ip(1), PEER_PORT - 1)) {
                Ok(held) => return Addresses { _held: held },
                Err(error) => assert!(Instant::now() < deadline, "another test holds the addresses: {error}"),
            }
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

fn ip(number: u8) -> Ipv4Addr {
    Ipv4Addr::new(127, 77, 0, number)
}

/// Where a member listens; they are numbered from 1.
pub fn ports(number: u8) -> Ports {
    Ports {
        peer: (ip(number), PEER_PORT).into(),
        client: (ip(number), PEER_PORT + 100).into(),
        http: (ip(number), PEER_PORT + 80).into(),
    }
}

/// Starts the build on a member's directory.
pub fn start(build: &Path, data: &Path, number: u8, peers: &str) -> Member {
    let mut command = program(build);
    command.env("KOTOBA_HISTORY_RETENTION_S", HISTORY_RETENTION_S);
    if !peers.is_empty() {
        command.env("KOTOBA_PEERS", peers);
    }
    Member::start_by(command, ports(number), &directory(data, number), "")
}

fn directory(data: &Path, number: u8) -> PathBuf {
    data.join(format!("member-{number}"))
}

/// A client that knows some members.
pub fn client(numbers: impl IntoIterator<Item = u8>) -> KotobaCluster {
    let addresses: Vec<String> = numbers
        .into_iter()
        .map(|number| ports(number).client.to_string())
        .collect();
    KotobaCluster::connect(&addresses.join(",")).unwrap()
}

/// Opens a member's directory while no other member runs, so that nothing can be added to its logs: it applies what it knows to be
/// committed. Gives a line for each replica that says what the state is then.
pub async fn replayed(build: &Path, data: &Path, number: u8) -> Vec<String> {
    let replicas = directory(data, number).join("replicas");
    let count = fs::read_dir(&replicas).unwrap().count();
    let member = start(build, data, number, "");
    until("all replicas to run", || async {
        let metrics = member.probe("/metrics").await;
        let running = metrics.matches("\nkotoba_raft_applied_index{").count();
        ensure(running == count, || {
            format!("{running} of {count} run: {}", member.log())
        })
    })
    .await;
    member.stop().await;
    let entries = fs::read_dir(&replicas).unwrap().map(|entry| entry.unwrap().path());
    let lines: BTreeSet<String> = entries.map(|replica| state_text(number, &replica)).collect();
    lines.into_iter().collect()
}

/// How far a replica's log is applied, and what is in its state: all pairs, by their hash.
fn state_text(member: u8, replica: &Path) -> String {
    const KEYS: TableDefinition<&[u8], &[u8]> = TableDefinition::new("keys");
    const RAFT: TableDefinition<&str, &[u8]> = TableDefinition::new("raft");
    let name = replica.file_name().unwrap().to_str().unwrap();
    let current = fs::read_to_string(replica.join("CURRENT")).unwrap();
    let file = replica.join(format!("{}.redb", current.trim()));
    let database = redb::Database::open(file).unwrap();
    let read = database.begin_read().unwrap();
    let raft = read.open_table(RAFT).unwrap();
    // A replica that was just placed there has applied nothing.
    let applied = raft.get("applied").unwrap();
    let applied = applied.map(|applied| applied.value().to_vec()).unwrap_or_default();
    let special = if name.starts_with("0-") { MOVE } else { INTENT };
    let (mut pairs, mut open, mut hash) = (0, 0, blake3::Hasher::new());
    for pair in read.open_table(KEYS).unwrap().iter().unwrap() {
        let (key, value) = pair.unwrap();
        for bytes in [key.value(), value.value()] {
            hash.update(&bytes.len().to_be_bytes());
            hash.update(bytes);
        }
        pairs += 1;
        open += u64::from(key.value().first() == Some(&special));
    }
    let applied: String = applied.iter().map(|byte| format!("{byte:02x}")).collect();
    let what = if special == MOVE { "moves" } else { "intents" };
    format!(
        "member {member} replica {name}: applied {applied}, {pairs} pairs, {open} {what} open, blake3 {}",
        hash.finalize().to_hex()
    )
}
