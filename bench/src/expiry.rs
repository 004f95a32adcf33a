//! How fast expiry deletes nodes, compared with how fast clients create them, and what other clients notice of it.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use kotoba_drive::{Pace, Work, drive};
use kotoba_graph::value::Value;
use kotoba_proto::Options;
use tokio::sync::Mutex;
use tokio::time::{Duration, Instant, sleep, sleep_until};
use tokio_util::sync::CancellationToken;

use crate::bolt::Bolt;
use crate::changes::quantile_ms;
use crate::goals::Bound::{AtLeast, AtMost};
use crate::measure::{Drive, sample};
use crate::members::{DEFAULT_PARTITIONS, Members};
use crate::operation::VALUE_BYTES;
use crate::peer::MEMBERS;
use crate::peer::kotoba::{execute, nodes};
use crate::report::Report;
use crate::settings::Settings;
use crate::steady::{Answer, Load, Steady};
use crate::table::Table;

const INDEX: &str = "CREATE INDEX FOR (e:Event) ON (e.at) OPTIONS {expireAfter: 'PT0S'}";
const JOBS_OFF: &str = "ALTER DATABASE neo4j SET OPTION jobs 'off'";
const JOBS_ON: &str = "ALTER DATABASE neo4j SET OPTION jobs 'on'";
const COUNT: &str = "MATCH (e:Event) RETURN count(e)";
/// The column `delay` changes only with a run. The time since that run is added, so that a stalled expiry shows too.
const DELAY_MS: &str = "SHOW JOBS YIELD delay, lastRun RETURN delay.milliseconds + timestamp() - lastRun.epochMillis";

const SINGLE: Creates = Creates {
    name: "single nodes",
    clients: 256,
    nodes: 1,
    statement: "CREATE (:Event {at: datetime()})",
};
const BATCHES: Creates = Creates {
    name: "batches",
    clients: 16,
    nodes: 500,
    statement: "UNWIND range(1, $nodes) AS i CREATE (:Event {at: datetime()})",
};
const LINKED: Creates = Creates {
    name: "batches with relationships",
    statement: "UNWIND range(1, $nodes) AS i CREATE (:Event {at: datetime()})-[:FROM]->(:Source)",
    ..BATCHES
};

/// The ordinary client sends so many creates, and as many reads, in a second.
const PER_S: u32 = 50;
/// The members have written the backlog to their state files by then. That work would flatter the ratios to the quiet time.
const SETTLED_AFTER: Duration = Duration::from_secs(8);
const LOOK_EVERY: Duration = Duration::from_millis(500);

const BACKLOGS: [&str; 2] = ["nodes without relationships", "nodes with one relationship"];
const KEEPING_UP: &str = "half of the highest rate";
const CREATED: &str = "nodes created per s";
const SHARE: &str = "relative to the highest rate of creates";
const SLOWDOWN: &str = "larger ratio of p99";
const ON_SCHEDULE: &str = "relative to the schedule";
const GROWTH: &str = "growth of the delay, s";
const BACKLOG_COLUMNS: [&str; 8] = [
    "nodes",
    "nodes deleted per s",
    SHARE,
    "creates, quiet p99 ms",
    "creates, p99 ms",
    "reads, quiet p99 ms",
    "reads, p99 ms",
    SLOWDOWN,
];
const KEEPING_UP_COLUMNS: [&str; 6] = [
    CREATED,
    ON_SCHEDULE,
    "delay at the start, s",
    "delay at the end, s",
    GROWTH,
    "nodes left",
];

struct Tables {
    creates: Table,
    backlogs: Table,
    keeping_up: Table,
}

pub async fn measure(settings: &Settings) -> Result<Report> {
    let mut tables = Tables {
        creates: Table::new(["statements", "clients"], &[CREATED]),
        backlogs: Table::new(["backlog", "members"], &BACKLOG_COLUMNS),
        keeping_up: Table::new(["creates", "members"], &KEEPING_UP_COLUMNS),
    };
    for _ in 0..settings.rounds {
        let (mut fastest, mut highest) = (SINGLE, 0.0);
        for (backlog, all_creates) in BACKLOGS.into_iter().zip([vec![SINGLE, BATCHES], vec![LINKED]]) {
            let members = start(settings).await?;
            run(&members, JOBS_OFF).await?;
            for creates in all_creates {
                let rate = highest_rate(settings, &members, creates).await?;
                eprintln!("  {}: {rate:.0}/s", creates.name);
                tables.creates.enter(creates.name, creates.clients.into(), [rate]);
                if rate > highest && creates != LINKED {
                    (fastest, highest) = (creates, rate);
                }
            }
            let figures = delete_backlog(settings, &members, highest).await?;
            eprintln!("  a backlog of {backlog}: {figures:.2?}");
            tables.backlogs.enter(backlog, MEMBERS as u64, figures);
        }
        let figures = keep_up(settings, fastest, highest / 2.0).await?;
        eprintln!("  {KEEPING_UP}: {figures:.2?}");
        tables.keeping_up.enter(KEEPING_UP, MEMBERS as u64, figures);
    }
    Ok(report(settings, &tables))
}

/// Starts a new cluster with the index.
async fn start(settings: &Settings) -> Result<Members> {
    let members = Members::start_with_bolt(settings, MEMBERS, DEFAULT_PARTITIONS).await?;
    run(&members, INDEX).await?;
    run(&members, "CALL db.awaitIndexes()").await?;
    members.wait_until_leaders_rest().await?;
    Ok(members)
}

/// Returns the integer that the statement returns, if there is one.
async fn run(members: &Members, statement: &str) -> Result<Option<i64>> {
    let mut bolt = Bolt::connect(&members.bolt_address(0)?).await?;
    let answer = bolt.statement(statement, "unused", Value::Null).await;
    answer.with_context(|| format!("running `{statement}`"))
}

async fn number(members: &Members, statement: &str) -> Result<f64> {
    let integer = run(members, statement).await?;
    Ok(integer.with_context(|| format!("`{statement}` has returned no integer"))? as f64)
}

/// Returns the nodes that a closed loop creates in a second.
async fn highest_rate(settings: &Settings, members: &Members, creates: Creates) -> Result<f64> {
    let how = Drive {
        clients: creates.clients,
        records: creates.nodes.into(),
    };
    let measured = sample(&creates.connect(members).await?, how, &members.processes, settings).await?;
    ensure!(measured.errors == 0, "creates of {} have failed", creates.name);
    Ok(measured.per_s)
}

/// Switches expiry on, and returns the values of [`BACKLOG_COLUMNS`].
async fn delete_backlog(settings: &Settings, members: &Members, highest: f64) -> Result<[f64; 8]> {
    let ids = execute(members, [nodes(1_000, VALUE_BYTES)]).await?;
    let backlog = number(members, COUNT).await?;
    sleep(SETTLED_AFTER).await;
    let quiet = ordinary_p99(settings, members, &ids, backlog).await?;
    run(members, JOBS_ON).await?;
    let began = Instant::now();
    let busy = ordinary_p99(settings, members, &ids, backlog).await?;
    let seconds = began.elapsed().as_secs_f64();
    let rate = (backlog - number(members, COUNT).await?) / seconds;
    let slowdown = f64::max(busy[0] / quiet[0], busy[1] / quiet[1]);
    Ok([
        backlog,
        rate,
        rate / highest,
        quiet[0],
        busy[0],
        quiet[1],
        busy[1],
        slowdown,
    ])
}

fn backlog_time(settings: &Settings) -> Duration {
    3 * settings.duration
}

/// Returns the p99 of an ordinary client's creates and reads in milliseconds. It stops early if the backlog is gone.
async fn ordinary_p99(settings: &Settings, members: &Members, ids: &[u64], backlog: f64) -> Result<Vec<f64>> {
    let client = members.cluster(0, Options::default())?;
    client.get_cluster_config().await?;
    let loads = [Load::Creates, Load::Reads(ids.into())].map(|load| (load, client.clone()));
    let ordinary = Steady::start_at(loads, |_| PER_S);
    while ordinary.now() < backlog_time(settings) {
        sleep(LOOK_EVERY).await;
        // Counting the nodes would be a load of its own. The metric is missing while jobs are off.
        let expired = members.metric("kotoba_expired_entities_total").await;
        if expired.is_ok_and(|expired| expired >= backlog) {
            break;
        }
    }
    let mut times = Vec::new();
    for mut felt in ordinary.end().await? {
        ensure!(
            felt.answers.iter().all(|answer| answer.is_success),
            "requests of the ordinary client have failed"
        );
        felt.answers.sort_by_key(Answer::waited);
        times.push(quantile_ms(&felt.answers, 0.99));
    }
    Ok(times)
}

fn keeping_up_time(settings: &Settings) -> Duration {
    6 * settings.duration
}

/// Creates nodes at a fixed rate in a new cluster, and returns the values of [`KEEPING_UP_COLUMNS`].
async fn keep_up(settings: &Settings, creates: Creates, nodes_per_s: f64) -> Result<[f64; 6]> {
    let members = start(settings).await?;
    let clients = creates.connect(&members).await?;
    let statements_per_s = (nodes_per_s / f64::from(creates.nodes)).ceil();
    let pace = Pace {
        clients: creates.clients,
        duration: keeping_up_time(settings),
        rate_per_s: Some(statements_per_s as u32),
    };
    // Clients that have fallen behind their schedule would otherwise go on after its end.
    let stop = CancellationToken::new();
    let watching = async {
        let delays = delays_s(&members, pace.duration).await;
        stop.cancel();
        delays
    };
    let (measured, delays) = tokio::join!(drive(clients, &pace, &stop, |_, _| {}), watching);
    ensure!(
        measured.errors() == 0,
        "creates beside expiry have failed: {:?}",
        measured.first_error
    );
    let delays = delays?;
    // Expiry rests between its passes, so the delay rises and falls even if expiry keeps up.
    let third = delays.len() / 3;
    let [first, last] = [&delays[..third], &delays[2 * third..]].map(|part| part.iter().copied().fold(0.0, f64::max));
    let answered_per_s = measured.all().answered.len() as f64 / measured.took.as_secs_f64();
    Ok([
        answered_per_s * f64::from(creates.nodes),
        answered_per_s / statements_per_s,
        first,
        last,
        last - first,
        number(&members, COUNT).await?,
    ])
}

/// Returns the delay of expiry after each second.
async fn delays_s(members: &Members, duration: Duration) -> Result<Vec<f64>> {
    let (began, mut delays) = (Instant::now(), Vec::new());
    for second in 1..=duration.as_secs() {
        sleep_until(began + Duration::from_secs(second)).await;
        delays.push(number(members, DELAY_MS).await? / 1_000.0);
    }
    Ok(delays)
}

/// A way to create the nodes that expire.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Creates {
    name: &'static str,
    clients: u16,
    /// One statement creates so many.
    nodes: u32,
    statement: &'static str,
}

impl Creates {
    async fn connect(self, members: &Members) -> Result<Arc<Clients>> {
        let (writers, mut connections) = (members.writers().await?, Vec::new());
        for address in writers.iter().cycle().take(self.clients.into()) {
            connections.push(Mutex::new(Bolt::connect(address).await?));
        }
        Ok(Arc::new(Clients {
            creates: self,
            connections,
        }))
    }
}

struct Clients {
    creates: Creates,
    connections: Vec<Mutex<Bolt>>,
}

impl Work for Clients {
    type Kind = ();
    type Error = String;

    fn draw(&self) {}

    async fn once(&self, client: usize, (): ()) -> Result<(), String> {
        let mut bolt = self.connections[client].lock().await;
        let nodes = Value::Integer(self.creates.nodes.into());
        let answer = bolt.rows(self.creates.statement, "nodes", nodes).await;
        answer.map(drop).map_err(|error| error.to_string())
    }
}

fn report(settings: &Settings, tables: &Tables) -> Report {
    let about = format!(
        "Three members have a range index with `expireAfter: 'PT0S'` on a datetime, which is the only property of \
         the nodes. Clients create these nodes over Bolt while expiry is off. A batch is one `UNWIND` of {} rows. The \
         highest rate of creates is the higher of the rates of single nodes and of batches without relationships.",
        BATCHES.nodes
    );
    let about_backlogs = format!(
        "Expiry is then switched on, and is measured until the backlog is gone, but for at most {:?}. That time \
         includes up to a second before expiry begins. An ordinary client sends {PER_S} creates and {PER_S} strong \
         reads of other nodes per second. Its quiet latency is measured just before. Each row has a new cluster.",
        backlog_time(settings)
    );
    let about_keeping_up = format!(
        "Clients create nodes in a new cluster for {:?}, at half of the highest rate and with the same statement, \
         while expiry is on. Once a second, the time since the last run is added to the delay in `SHOW JOBS`. The \
         table gives the largest of these delays in the first and in the last third of the time.",
        keeping_up_time(settings)
    );
    let mut report = Report::new("Expiry", &about)
        .table(&tables.creates)
        .heading("A backlog", &about_backlogs)
        .table(&tables.backlogs)
        .heading("Keeping up", &about_keeping_up)
        .table(&tables.keeping_up);
    for backlog in BACKLOGS {
        report = report.goal(
            &format!("rate of expiry of {backlog}, relative to the highest rate of creates"),
            AtLeast(0.5),
            tables.backlogs.value(backlog, MEMBERS as u64, SHARE),
        );
    }
    let keeping_up = |column| tables.keeping_up.value(KEEPING_UP, MEMBERS as u64, column);
    report
        .goal(
            "growth of the delay of expiry at half of the highest rate of creates, in seconds",
            AtMost(2.0),
            keeping_up(GROWTH),
        )
        .goal(
            "rate of those creates, relative to their schedule",
            AtLeast(0.95),
            keeping_up(ON_SCHEDULE),
        )
        .goal(
            "p99 latency while expiry deletes a backlog, relative to a quiet cluster",
            AtMost(3.0),
            tables.backlogs.largest(MEMBERS as u64, SLOWDOWN),
        )
}
