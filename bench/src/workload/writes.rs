//! The rates of many clients that write, on Neo4j and on new clusters of three and of five members.

use std::sync::Arc;
use std::time::Instant;

use anyhow::Result;
use tempfile::TempDir;

use super::mix::{self, Load, Mix};
use crate::bolt::Bolt;
use crate::goals::Bound::AtLeast;
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::neo4j::{self, NEO4J_IP};
use crate::process::Process;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const TITLE: &str = "Writes beside Neo4j";
const NEO4J: &str = "Neo4j";
const THREE: &str = "three members";
const ALL_THREE: &str = "three members, clients on all";
const SIXTEEN: &str = "three members, 16 partitions";
const FIVE: &str = "five members";
/// The statements below contain this number too.
const USERS: i64 = 20_000;
const USERS_PER_BATCH: usize = 250;
/// Neo4j is warmed up for so many times the length of a sample. Its rate keeps rising for the first 200 s.
const WARM_UP_SAMPLES: u32 = 44;
/// The samples of a load that enlarges the graph are so many times as long as others.
///
/// An import causes a checkpoint about every 12 s, and runs at a third of its rate meanwhile. A short sample would either miss
/// the checkpoint or consist of it.
const LONG_SAMPLE: u32 = 3;
/// The loads from this position on enlarge the graph with every statement.
const FIRST_ADDING_LOAD: usize = 3;

const CREATE_USERS: &str = "UNWIND range($first, $first + 249) AS id \
    CREATE (:User {id: id, firstName: 'first' + id, lastName: 'last' + id, age: 18 + id % 50})\
    -[:WROTE]->(:Story {id: id, created: id * 7919 % 10007})";
const CREATE_FRIENDS: &str = "UNWIND range($first, $first + 249) AS id UNWIND range(1, 4) AS since \
    MATCH (u:User {id: id}), (v:User {id: (id * 7919 + since * 104729) % 20000}) CREATE (u)-[:FRIEND {since: since}]->(v)";
const RELATE: &str = "MATCH (u:User {id: $user}), (v:User {id: ($user * 7919 + 1) % 20000}) CREATE (u)-[:LIKES]->(v)";
pub const IMPORT: &str = "UNWIND range(0, 49) AS row WITH 50 * $batch + row AS id, row / 10 AS city \
    MERGE (p:Person {id: id}) MERGE (c:City {id: city}) MERGE (p)-[:IN]->(c)";
const IMPORT_WITH_SET: &str = "UNWIND range(0, 49) AS row WITH 50 * $batch + row AS id, row / 10 AS city \
    MERGE (p:Person {id: id}) MERGE (c:City {id: city}) MERGE (p)-[:IN]->(c) SET c.last = id";

/// Each load comes with its name, and with the goal for three members relative to Neo4j.
pub(super) const LOADS: [(&str, Load, f64); 6] = [
    ("mix with 10 % writes", mix::MIX, 1.5),
    ("SET", load(1, &[(100, mix::SET)]), 0.6),
    ("SET", load(32, &[(100, mix::SET)]), 1.2),
    ("new relationship", load(32, &[(100, RELATE)]), 1.2),
    ("import", load(8, &[(100, IMPORT)]), 1.2),
    ("import with SET", load(8, &[(100, IMPORT_WITH_SET)]), 1.0),
];

pub const fn load(clients: u16, statements: &'static [(u32, &'static str)]) -> Load {
    Load { clients, statements }
}

pub(super) struct Database<'a> {
    pub name: &'static str,
    processes: &'a [Process],
    /// These are the clients of each load that it runs.
    clients: Vec<Arc<Mix>>,
}

impl<'a> Database<'a> {
    pub async fn fill(name: &'static str, processes: &'a [Process], addresses: &[String]) -> Result<Self> {
        eprintln!("  loading the graph into {name}");
        let mut bolt = Bolt::connect(&addresses[0]).await?;
        for label in ["User", "Person", "City"] {
            let constraint = format!("CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE");
            bolt.rows(&constraint, "first", 0.into()).await?;
        }
        for statement in [CREATE_USERS, CREATE_FRIENDS] {
            for first in (0..USERS).step_by(USERS_PER_BATCH) {
                bolt.rows(statement, "first", first.into()).await?;
            }
        }
        Self::connect(name, processes, addresses, LOADS.len()).await
    }

    /// Connects the clients of the first `loads` loads.
    pub async fn connect(
        name: &'static str,
        processes: &'a [Process],
        addresses: &[String],
        loads: usize,
    ) -> Result<Self> {
        let mut clients = Vec::new();
        for (_, load, _) in LOADS.into_iter().take(loads) {
            clients.push(Mix::connect(addresses, load).await?);
        }
        Ok(Database {
            name,
            processes,
            clients,
        })
    }

    /// Returns the values of [`Mix::sample`] for the load at this position.
    pub async fn sample(&self, position: usize, settings: &Settings) -> Result<[f64; 4]> {
        let length = if position < FIRST_ADDING_LOAD { 1 } else { LONG_SAMPLE };
        let settings = &Settings {
            duration: length * settings.duration,
            ..settings.clone()
        };
        let values = self.clients[position].sample(self.processes, settings).await?;
        let (name, load, _) = LOADS[position];
        eprintln!("  {name}, {} clients, {}: {values:.1?}", load.clients, self.name);
        Ok(values)
    }

    async fn warm_up(&self, settings: &Settings) -> Result<()> {
        eprintln!("  warming up {}", self.name);
        let end = Instant::now() + WARM_UP_SAMPLES * settings.duration;
        for clients in self.clients.iter().cycle().take_while(|_| Instant::now() < end) {
            clients.sample(self.processes, settings).await?;
        }
        Ok(())
    }
}

pub async fn measure(settings: &Settings) -> Result<Report> {
    let home = TempDir::new_in(&settings.data_dir)?;
    let neo4j = match &settings.programs.neo4j {
        Some(script) => Some([neo4j::start_with_2_gib(script, home.path()).await?]),
        None => None,
    };
    let mut databases = Vec::new();
    if let Some(process) = &neo4j {
        let database = Database::fill(NEO4J, process, &[format!("{NEO4J_IP}:7687")]).await?;
        database.warm_up(settings).await?;
        databases.push(database);
    }
    let three = Members::start_with_bolt(settings, 3, DEFAULT_PARTITIONS).await?;
    let five = Members::start_with_bolt(settings, 5, DEFAULT_PARTITIONS).await?;
    let sixteen = Members::start_with_bolt(settings, 3, 16).await?;
    for (name, members) in [(THREE, &three), (SIXTEEN, &sixteen), (FIVE, &five)] {
        members.wait_until_leaders_rest().await?;
        databases.push(Database::fill(name, &members.processes, &members.writers().await?).await?);
    }
    let all = Result::<Vec<_>>::from_iter((0..3).map(|number| three.bolt_address(number)))?;
    databases.push(Database::connect(ALL_THREE, &three.processes, &all, 1).await?);

    let mut rates = Table::new(["load", "clients"], &[mix::RATE, "p50 ms", "p99 ms", "CPU µs"]);
    for (position, (name, load, _)) in LOADS.into_iter().enumerate() {
        for _ in 0..settings.rounds {
            for database in databases.iter().filter(|database| position < database.clients.len()) {
                let values = database.sample(position, settings).await?;
                rates.enter(&row(name, database.name), load.clients.into(), values);
            }
        }
    }
    Ok(report(settings, &rates))
}

fn row(load: &str, database: &str) -> String {
    format!("{load}, {database}")
}

fn report(settings: &Settings, rates: &Table) -> Report {
    let about = format!(
        "Neo4j 2026.08 Community and three new clusters hold 20,000 users with a story and four friendships each. Two clusters \
         have the defaults, and one was founded with 16 partitions. \
         They take turns, after Neo4j has run all loads for {} s. Every statement is a transaction of its own. An import \
         merges 50 new people and 5 shared cities in each statement. In the mix, 90 % of the statements are short reads. The \
         clients use the members that the routing table names for writes, except in the row that puts them on all members. \
         The samples of new relationships and imports last {} s, so that they include checkpoints. \
         CPU time is that of all members for one statement. \
         `bench/src/workload/writes.rs` has the statements.",
        (WARM_UP_SAMPLES * settings.duration).as_secs(),
        (LONG_SAMPLE * settings.duration).as_secs()
    );
    let mut report = Report::new(TITLE, &about).table(rates);
    for (name, Load { clients, .. }, goal) in LOADS {
        let rate = |database| rates.value(&row(name, database), clients.into(), mix::RATE);
        let whose = if clients == 1 {
            "one client"
        } else {
            &format!("{clients} clients")
        };
        report = report.goal(
            &format!("rate of {whose} on three members ({name}), relative to Neo4j"),
            AtLeast(goal),
            rate(THREE).zip(rate(NEO4J)).map(|(own, other)| own / other),
        );
    }
    let (mix, Load { clients, .. }, _) = LOADS[0];
    let rate = |database| rates.value(&row(mix, database), clients.into(), mix::RATE);
    for (database, how) in [
        (ALL_THREE, "with clients on all members"),
        (SIXTEEN, "with 16 partitions"),
    ] {
        report = report.goal(
            &format!("rate of the {mix} {how}, relative to Neo4j"),
            AtLeast(1.0),
            rate(database).zip(rate(NEO4J)).map(|(own, other)| own / other),
        );
    }
    report
}
