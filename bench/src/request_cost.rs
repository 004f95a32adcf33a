//! What one request costs as members and partitions are added, as far as one machine can show it.

use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use kotoba_proto::KotobaCluster;
use rand::Rng;
use tokio::time::sleep;

use crate::measure::cpu;
use crate::members::Members;
use crate::report::Report;
use crate::settings::Settings;
use crate::table::Table;

const MEMBERS: [usize; 3] = [3, 9, 27];
const PARTITIONS: [u32; 3] = [16, 64, 256];
const NODES: i64 = 2_000;
const SETTLE: Duration = Duration::from_secs(6);
const REQUESTS: [(&str, &str); 3] = [
    ("read by key", "MATCH (n:Item {k: $k}) RETURN n.k"),
    ("two hops", "MATCH (:Item {k: $k})-[:TO]->()-[:TO]->(n) RETURN sum(n.k)"),
    ("create", "CREATE (:New {k: $k})"),
];
const COLUMNS: [&str; 3] = ["CPU µs", "requests to other members", "TCP segments"];

const ABOUT: &str = "One client sends one statement at a time to one member. Each of 2,000 nodes has a unique key and five \
    relationships, so two hops reach 25 nodes. All members share this machine. The figures are per statement, less what the \
    idle cluster uses in the same time. Requests to other members are those to partitions. TCP segments also count the client, \
    timestamps, replication and acknowledgements.";

pub async fn measure(settings: &Settings) -> Result<Report> {
    let mut costs = Table::new(["request", "partitions"], &COLUMNS);
    let mut idle = Table::new(["idle cluster", "partitions"], &["cores", "TCP segments per s"]);
    let mut about = ABOUT.to_owned();
    for count in MEMBERS {
        for partitions in PARTITIONS {
            eprintln!("  {count} members, {partitions} partitions");
            // The largest clusters may be too much for a small machine.
            if let Err(error) = measure_cluster(settings, (count, partitions), &mut costs, &mut idle).await {
                eprintln!("  {error:#}");
                about +=
                    &format!(" {count} members with {partitions} partitions could not be measured on this machine.");
            }
        }
    }
    Ok(Report::new("The cost of a request", &about).table(&costs).table(&idle))
}

async fn measure_cluster(
    settings: &Settings,
    (count, partitions): (usize, u32),
    costs: &mut Table,
    idle: &mut Table,
) -> Result<()> {
    let members = Members::start(settings, count, partitions).await?;
    let client = members.only(0)?;
    fill(&client).await?;
    sleep(SETTLE).await;
    for _ in 0..settings.rounds {
        let before = Counters::read(&members, Moment::Before).await?;
        sleep(settings.duration).await;
        let resting = Counters::read(&members, Moment::After).await?.per_second_since(&before);
        idle.enter(
            &format!("{count:02} members"),
            partitions.into(),
            [resting[0] / 1e6, resting[2]],
        );
        for (name, statement) in REQUESTS {
            repeat(&client, statement, settings.duration / 5).await?;
            let before = Counters::read(&members, Moment::Before).await?;
            let done = repeat(&client, statement, settings.duration).await?;
            let after = Counters::read(&members, Moment::After).await?;
            let (busy, seconds) = (after.per_second_since(&before), (after.at - before.at).as_secs_f64());
            let each = std::array::from_fn::<_, 3, _>(|at| (busy[at] - resting[at]).max(0.0) * seconds / done);
            costs.enter(&format!("{name}, {count:02} members"), partitions.into(), each);
        }
    }
    Ok(())
}

async fn fill(client: &KotobaCluster) -> Result<()> {
    run(client, "CREATE CONSTRAINT FOR (n:Item) REQUIRE n.k IS UNIQUE", 0).await?;
    run(client, "UNWIND range(0, $k - 1) AS k CREATE (:Item {k: k})", NODES).await?;
    let edges =
        "MATCH (n:Item) UNWIND range(1, 5) AS i MATCH (m:Item {k: (n.k * 31 + i * 397) % $k}) CREATE (n)-[:TO]->(m)";
    run(client, edges, NODES).await
}

/// Returns how often the statement has run.
async fn repeat(client: &KotobaCluster, statement: &str, duration: Duration) -> Result<f64> {
    let (began, mut done) = (Instant::now(), 0.0);
    while began.elapsed() < duration {
        let key = rand::rng().random_range(0..NODES);
        run(client, statement, key).await?;
        done += 1.0;
    }
    Ok(done)
}

async fn run(client: &KotobaCluster, statement: &str, key: i64) -> Result<()> {
    let mut records = client.run(statement, [("k".to_owned(), key.into())].into()).await?;
    while records.next().await?.is_some() {}
    Ok(())
}

/// The totals behind [`COLUMNS`].
struct Counters {
    at: Instant,
    totals: [f64; 3],
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Moment {
    Before,
    After,
}

impl Counters {
    /// The metrics are fetched outside the measured time, because that costs the members something too.
    async fn read(members: &Members, moment: Moment) -> Result<Self> {
        let messages = || members.metric("kotoba_partition_messages_total");
        let early = if moment == Moment::Before {
            messages().await?
        } else {
            0.0
        };
        let (at, cpu_us, segments) = (
            Instant::now(),
            cpu(&members.processes)?.as_secs_f64() * 1e6,
            sent_segments()?,
        );
        let messages = if moment == Moment::After {
            messages().await?
        } else {
            early
        };
        let totals = [cpu_us, messages, segments];
        Ok(Counters { at, totals })
    }

    fn per_second_since(&self, before: &Counters) -> [f64; 3] {
        std::array::from_fn(|at| (self.totals[at] - before.totals[at]) / (self.at - before.at).as_secs_f64())
    }
}

fn sent_segments() -> Result<f64> {
    let table = std::fs::read_to_string("/proc/net/snmp")?;
    let mut lines = table
        .lines()
        .filter(|line| line.starts_with("Tcp:"))
        .map(str::split_whitespace);
    let mut fields = lines
        .next()
        .into_iter()
        .flatten()
        .zip(lines.next().into_iter().flatten());
    let (_, sent) = fields
        .find(|(name, _)| *name == "OutSegs")
        .context("the kernel counts no TCP segments")?;
    Ok(sent.parse()?)
}
