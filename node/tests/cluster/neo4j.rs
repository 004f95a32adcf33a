//! Runs a real Neo4j, which `bench/peers/neo4j.sh` installs.

use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use kotoba_harness::host::Addresses;

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../bench/peers/neo4j.sh");
/// The first start downloads Neo4j.
const STARTS_WITHIN: Duration = Duration::from_secs(900);
const BOLT_PORT: u16 = 7687;

/// A Neo4j server, which is killed when this is dropped.
pub struct Neo4j {
    process: Child,
    pub bolt: SocketAddr,
}

impl Neo4j {
    /// Returns `None`, and reports the test as skipped, if Neo4j cannot be installed.
    pub fn start(version: &str, home: &Path) -> Option<Self> {
        let ip = Addresses::any().client.ip();
        Self::started(script(version, home, ip), home, ip)
    }

    /// Starts Neo4j 5.26 with the files that the oracle's cases read.
    pub fn start_as_oracle(home: &Path) -> Option<Self> {
        let ip = Addresses::any().client.ip();
        let mut command = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/oracle/neo4j.sh"));
        command.arg(SCRIPT).arg(home).arg(ip.to_string());
        Self::started(command, home, ip)
    }

    /// Returns `neo4j-admin` for a home whose server does not run.
    pub fn admin(version: &str, home: &Path) -> Command {
        let mut command = script(version, home, Addresses::any().client.ip());
        command.arg("1g");
        command
    }

    fn started(mut command: Command, home: &Path, ip: IpAddr) -> Option<Self> {
        let mut neo4j = Neo4j {
            process: command.spawn().unwrap(),
            bolt: SocketAddr::new(ip, BOLT_PORT),
        };
        let log = home.join("logs/neo4j.log");
        let deadline = Instant::now() + STARTS_WITHIN;
        while !fs::read_to_string(&log).is_ok_and(|text| text.contains("Started.")) {
            if neo4j.process.try_wait().unwrap().is_some() {
                assert!(!log.exists(), "Neo4j has ended: {:?}", fs::read_to_string(&log));
                kotoba_testing::missing("Neo4j could not be installed; it needs Java and Maven");
                return None;
            }
            assert!(Instant::now() < deadline, "Neo4j did not start in time");
            std::thread::sleep(Duration::from_millis(100));
        }
        Some(neo4j)
    }
}

impl Drop for Neo4j {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn script(version: &str, home: &Path, ip: IpAddr) -> Command {
    let mut command = Command::new(SCRIPT);
    command.env("NEO4J_VERSION", version).arg(home).arg(ip.to_string());
    command
}
