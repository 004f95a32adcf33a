//! Many clients that read and write the social graph.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};

use anyhow::{Result, ensure};
use kotoba_drive::Work;
use rand::Rng;
use tokio::sync::Mutex;

use crate::bolt::Bolt;
use crate::measure::{Drive, sample};
use crate::process::Process;
use crate::settings::Settings;
use crate::table::Table;

pub const CLIENTS: u16 = 32;
pub const RATE: &str = "per second";
pub const ABOUT: &str = "Each client picks a random user for every statement. Of the statements, 40 % read the user, 30 % \
    list the user's friends, 20 % find the newest stories of these friends, 5 % update the user, and 5 % create a \
    node with a relationship from the user. The clients use the members that the routing table names for writes.";

/// A statement gives up after so many deadlocks in a row.
const ATTEMPTS: usize = 10;

pub const SET: &str = "MATCH (u:User {id: $user}) SET u.visits = coalesce(u.visits, 0) + 1";
pub const MIX: Load = Load {
    clients: CLIENTS,
    statements: &STATEMENTS,
};

/// These are the reads of [`MIX`], in about the same proportions.
pub const SHORT_READS: Load = Load {
    clients: CLIENTS,
    statements: &[(45, STATEMENTS[0].1), (33, STATEMENTS[1].1), (22, STATEMENTS[2].1)],
};

/// What clients send. `$user` is a random user, and `$batch` is a number that no earlier statement had.
#[derive(Clone, Copy)]
pub struct Load {
    pub clients: u16,
    /// Each statement comes with its percentage.
    pub statements: &'static [(u32, &'static str)],
}

const STATEMENTS: [(u32, &str); 5] = [
    (40, "MATCH (u:User {id: $user}) RETURN u.firstName, u.lastName, u.age"),
    (
        30,
        "MATCH (:User {id: $user})-[k:FRIEND]-(f:User) WHERE f.age > 30 RETURN f.id, f.firstName, k.since",
    ),
    (
        20,
        "MATCH (:User {id: $user})-[:FRIEND]-(f)-[:WROTE]->(s:Story) \
         RETURN f.id, s.id, s.created ORDER BY s.created DESC LIMIT 10",
    ),
    (5, SET),
    (
        5,
        "MATCH (u:User {id: $user}) CREATE (u)-[:NOTED]->(:Note {text: 'seen'})",
    ),
];

pub struct Mix {
    load: Load,
    /// This is the consistency level of the short reads, if one was chosen. Writes are always Strong.
    level: Option<&'static str>,
    /// Each connection comes with its address.
    connections: Vec<(String, Mutex<Bolt>)>,
    users: i64,
    sent: AtomicU64,
}

static NEXT_BATCH: AtomicI64 = AtomicI64::new(0);

impl Mix {
    pub fn table() -> Table {
        Table::new(["database", "clients"], &[RATE, "p50 ms", "p99 ms", "CPU µs"])
    }

    pub async fn connect(addresses: &[String], load: Load) -> Result<Arc<Self>> {
        Mix::connect_at_level(addresses, load, None).await
    }

    pub async fn connect_at_level(addresses: &[String], load: Load, level: Option<&'static str>) -> Result<Arc<Self>> {
        let mut connections = Vec::new();
        for address in addresses.iter().cycle().take(load.clients.into()) {
            connections.push((address.clone(), Mutex::new(Bolt::connect(address).await?)));
        }
        Mix::with_connections(connections, load, level).await
    }

    /// Gives the databases to the clients in turn. Each client connects where a routing driver would write.
    pub async fn connect_routed(
        router: &str,
        databases: impl Iterator<Item = String> + Clone,
        load: Load,
    ) -> Result<Arc<Self>> {
        let mut routing = Bolt::connect(router).await?;
        let mut connections = Vec::new();
        for (number, database) in databases.cycle().take(load.clients.into()).enumerate() {
            let writers = routing.writers(router, &database).await?;
            let address = &writers[number % writers.len()];
            let mut bolt = Bolt::connect(address).await?;
            bolt.database = Some(database);
            connections.push((address.clone(), Mutex::new(bolt)));
        }
        Mix::with_connections(connections, load, None).await
    }

    async fn with_connections(
        mut connections: Vec<(String, Mutex<Bolt>)>,
        load: Load,
        level: Option<&'static str>,
    ) -> Result<Arc<Self>> {
        let count = "MATCH (:User) RETURN count(*)";
        let users = connections[0].1.get_mut().statement(count, "user", 0.into()).await?;
        Ok(Arc::new(Mix {
            load,
            level,
            connections,
            users: users.unwrap_or_default(),
            sent: AtomicU64::new(0),
        }))
    }

    /// Returns the values of a row of [`Mix::table`].
    pub async fn sample(self: &Arc<Self>, processes: &[Process], settings: &Settings) -> Result<[f64; 4]> {
        let sample = sample(self, Drive::closed(self.load.clients), processes, settings).await?;
        ensure!(
            sample.errors == 0,
            "{} statements of the mix have failed",
            sample.errors
        );
        Ok([sample.per_s, sample.p50_ms, sample.p99_ms, sample.cpu_us])
    }

    /// Sends so many statements, on all connections at once.
    pub async fn send(&self, statements: u64) -> Result<()> {
        let end = self.sent.load(Ordering::Relaxed) + statements;
        let client = async |number: usize| -> Result<()> {
            while self.sent.load(Ordering::Relaxed) < end {
                self.once(number, ()).await.map_err(anyhow::Error::msg)?;
            }
            Ok(())
        };
        futures::future::try_join_all((0..self.connections.len()).map(client)).await?;
        Ok(())
    }

    /// Returns the statements for each second of the busiest member's processor time, and the values of [`Mix::sample`].
    pub async fn capacity(self: &Arc<Self>, processes: &[Process], settings: &Settings) -> Result<(f64, [f64; 4])> {
        let times = || Result::<Vec<_>>::from_iter(processes.iter().map(Process::cpu));
        let (before, sent) = (times()?, self.sent.load(Ordering::Relaxed));
        let values = self.sample(processes, settings).await?;
        let busiest = times()?
            .into_iter()
            .zip(before)
            .map(|(after, before)| after - before)
            .max();
        let statements = self.sent.load(Ordering::Relaxed) - sent;
        Ok((statements as f64 / busiest.unwrap_or_default().as_secs_f64(), values))
    }
}

impl Work for Mix {
    type Kind = ();
    type Error = String;

    fn draw(&self) {}

    async fn once(&self, client: usize, (): ()) -> Result<(), String> {
        let (drawn, user) = (
            rand::rng().random_range(0..100),
            rand::rng().random_range(0..self.users),
        );
        let mut total = 0;
        let found = self.load.statements.iter().find(|(percent, _)| {
            total += percent;
            drawn < total
        });
        let (_, text) = found.ok_or("the percentages do not add up to 100")?;
        let (name, value) = match text.contains("$batch") {
            true => ("batch", NEXT_BATCH.fetch_add(1, Ordering::Relaxed)),
            false => ("user", user),
        };
        self.sent.fetch_add(1, Ordering::Relaxed);
        let (address, connection) = &self.connections[client];
        let mut connection = connection.lock().await;
        let level = self
            .level
            .filter(|_| SHORT_READS.statements.iter().any(|(_, read)| read == text));
        for _ in 0..ATTEMPTS {
            let answer = match level {
                Some(level) => connection.read_at_level(level, text, name, value.into()).await,
                None => connection.rows(text, name, value.into()).await,
            };
            match answer {
                // Neo4j leaves it to the client to repeat a statement. A connection takes no further statement after a failure.
                Err(error) if error.to_string().contains("DeadlockDetected") => {
                    let database = connection.database.take();
                    *connection = Bolt::connect(address).await.map_err(|error| error.to_string())?;
                    connection.database = database;
                }
                answer => return answer.map(drop).map_err(|error| error.to_string()),
            }
        }
        Err(format!("{ATTEMPTS} deadlocks in a row"))
    }
}
