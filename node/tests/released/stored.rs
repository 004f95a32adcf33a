//! The members whose data directories were kept: each at the address that the catalogue in them names.

use std::collections::BTreeSet;
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use kotoba_harness::member::{Member, Ports, program};
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::{Credentials, KotobaCluster, Options};
use redb::{ReadableDatabase, ReadableTable, TableDefinition};

use crate::blocks;

/// Below the ports that the system gives to connections, and on addresses of loopback that no other test uses.
const PEER_PORT: u16 = 7600;
/// Versions have to stay for as long as a test runs.
const HISTORY_RETENTION_S: &str = "31000000";
/// In the store of a partition what begins so is an intent, in that of the meta group a move.
const INTENT: u8 = 3;
const MOVE: u8 = b'v';
/// A state file of this format holds blocks instead of single pairs.
const FORMAT_OF_BLOCKS: [u8; 1] = [4];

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
    client_as(numbers, Credentials::default())
}

/// A client of another database than the default one. It keeps the types of vectors and UUIDs.
pub fn client_of_database(numbers: impl IntoIterator<Item = u8>, database: &str) -> KotobaCluster {
    client_as(numbers, in_database(database))
}

pub fn in_database(database: &str) -> Credentials {
    Credentials::default()
        .with_database(database)
        .unwrap()
        .with_tagged_values()
}

fn client_as(numbers: impl IntoIterator<Item = u8>, credentials: Credentials) -> KotobaCluster {
    let addresses: Vec<String> = numbers
        .into_iter()
        .map(|number| ports(number).client.to_string())
        .collect();
    KotobaCluster::connect_as(&addresses.join(","), Options::default(), credentials).unwrap()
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
    let has_blocks = raft.get("format").unwrap().unwrap().value() == FORMAT_OF_BLOCKS;
    let mut pairs = Vec::new();
    for row in read.open_table(KEYS).unwrap().iter().unwrap() {
        let (key, value) = row.unwrap();
        if has_blocks {
            pairs.extend(blocks::pairs(value.value()));
            assert_eq!(
                pairs.last().unwrap().0,
                key.value(),
                "a block is stored under its last key"
            );
        } else {
            pairs.push((key.value().to_vec(), value.value().to_vec()));
        }
    }
    let mut hash = blake3::Hasher::new();
    for bytes in pairs.iter().flat_map(|(key, value)| [key, value]) {
        hash.update(&bytes.len().to_be_bytes());
        hash.update(bytes);
    }
    let open = pairs.iter().filter(|(key, _)| key.first() == Some(&special)).count();
    let applied: String = applied.iter().map(|byte| format!("{byte:02x}")).collect();
    let what = if special == MOVE { "moves" } else { "intents" };
    format!(
        "member {member} replica {name}: applied {applied}, {} pairs, {open} {what} open, blake3 {}",
        pairs.len(),
        hash.finalize().to_hex()
    )
}
