//! What a modest client notices of greedy ones on the same member.

mod greedy;

use std::sync::atomic::AtomicU64;
use std::time::Duration;

use anyhow::{Result, ensure};
use kotoba_proto::{Credentials, KotobaCluster, Options};

use self::greedy::Greed;
use crate::changes::quantile_ms;
use crate::goals::Bound::AtMost;
use crate::members::Members;
use crate::operation::VALUE_BYTES;
use crate::peer::MEMBERS;
use crate::peer::kotoba::{PARTITIONS, edge, execute, nodes, two_of};
use crate::report::Report;
use crate::settings::Settings;
use crate::steady::{Answer, Load, Steady};
use crate::table::Table;

const NODES: u64 = 500_000;
/// So many of them have twice as many edges among each other.
const LINKED: usize = 100_000;
const MEMORY_MIB: u32 = 2_048;
const PER_S: u32 = 50;
/// Longer than a request may queue.
const WATCHED: Duration = Duration::from_secs(15);
/// What the load has left for the disk is done by then; it would flatter the ratios to the quiet row.
const SETTLED_AFTER: Duration = Duration::from_secs(90);

const TENANT_CONNECTIONS: u64 = 100;
const LIMITS: &str = "USE system ALTER DATABASE neo4j SET OPTION maxTransactions 50 SET OPTION maxMemoryMib 64";
const NO_LIMITS: &str = "USE system ALTER DATABASE neo4j REMOVE OPTION maxTransactions REMOVE OPTION maxMemoryMib";

const P99: [&str; 2] = ["creates, p99 ms", "reads, p99 ms"];
const ELECTIONS: &str = "elections";
const PEAK: &str = "peak memory of a member so far, MiB";
const COLUMNS: [&str; 7] = [
    "creates, p50 ms",
    P99[0],
    "reads, p50 ms",
    P99[1],
    "messages to greedy clients per second",
    ELECTIONS,
    PEAK,
];

pub async fn measure(settings: &Settings) -> Result<Report> {
    let [mut table, mut of_tenants] =
        [(); 2].map(|()| Table::new(["greedy requests", "concurrent requests"], &COLUMNS));
    for _ in 0..settings.rounds {
        let members = Members::start_with(
            settings,
            MEMBERS,
            PARTITIONS,
            vec![format!("--memory-mib={MEMORY_MIB}")],
        )
        .await?;
        let ids = load(&members).await?;
        let start = ids[0];
        let alike = Neighbour {
            client: members.only(0)?,
            ids,
            greedy_connections: None,
        };
        let tenant = other_tenant(&members).await?;
        for greed in Greed::ALL {
            for (neighbour, table, limits) in [(&alike, &mut table, NO_LIMITS), (&tenant, &mut of_tenants, LIMITS)] {
                run_statement(&alike.client, limits).await?;
                let name = greed.row().0;
                let figures = beside(&members, neighbour, start, greed).await?;
                eprintln!("  {name}, {limits}: {figures:.1?}");
                table.enter(name, greed.requests(neighbour.greedy_connections), figures);
            }
        }
    }
    Ok(with_tenants(report(&table), &of_tenants))
}

/// The modest client, with the nodes that it reads.
struct Neighbour {
    client: KotobaCluster,
    ids: Vec<u64>,
    greedy_connections: Option<u64>,
}

async fn run_statement(client: &KotobaCluster, statement: &str) -> Result<()> {
    let mut records = client.run(statement, Default::default()).await?;
    while records.next().await?.is_some() {}
    Ok(())
}

async fn other_tenant(members: &Members) -> Result<Neighbour> {
    run_statement(&members.only(0)?, "CREATE DATABASE modest").await?;
    let credentials = Credentials::default().with_database("modest")?;
    let client = KotobaCluster::connect_as(&members.addresses()[0], Options::default(), credentials)?;
    let mut ids = Vec::new();
    for _ in 0..10 {
        let created = client.execute_operations(nodes(1_000, VALUE_BYTES)).await?;
        ids.extend(created.iter().map(|outcome| outcome.id));
    }
    Ok(Neighbour {
        client,
        ids,
        greedy_connections: Some(TENANT_CONNECTIONS),
    })
}

async fn load(members: &Members) -> Result<Vec<u64>> {
    let ids = execute(members, (0..NODES / 1_000).map(|_| nodes(1_000, VALUE_BYTES))).await?;
    let linked = &ids[..LINKED];
    let edges_of = |source: &u64| two_of(linked).map(|target| edge(*source, target).into());
    execute(
        members,
        linked
            .chunks(500)
            .map(|sources| sources.iter().flat_map(edges_of).collect()),
    )
    .await?;
    members.wait_until_leaders_rest().await?;
    tokio::time::sleep(SETTLED_AFTER).await;
    Ok(ids)
}

async fn beside(members: &Members, neighbour: &Neighbour, start: u64, greed: Greed) -> Result<[f64; 7]> {
    let terms = members.metric("kotoba_raft_term").await?;
    let Neighbour {
        client,
        ids,
        greedy_connections,
    } = neighbour;
    let (address, connections) = (members.addresses().remove(0), *greedy_connections);
    client.get_cluster_config().await?;
    let modest = Steady::start_at(
        [Load::Creates, Load::Reads(ids[..].into())].map(|load| (load, client.clone())),
        |_| PER_S,
    );
    let messages = tokio::task::spawn_blocking(move || in_own_runtime(greed, &address, start, connections)).await??;
    let mut times = Vec::new();
    for mut felt in modest.end().await? {
        ensure!(
            felt.answers.iter().all(|answer| answer.is_success),
            "requests of the modest client failed"
        );
        felt.answers.sort_by_key(Answer::waited);
        times.extend([0.5, 0.99].map(|quantile| quantile_ms(&felt.answers, quantile)));
    }
    let elections = (members.metric("kotoba_raft_term").await? - terms) / MEMBERS as f64;
    let peak = members
        .processes
        .iter()
        .try_fold(0.0, |peak, process| anyhow::Ok(process.peak_memory_mib()?.max(peak)))?;
    Ok([
        times[0],
        times[1],
        times[2],
        times[3],
        messages as f64 / WATCHED.as_secs_f64(),
        elections,
        peak,
    ])
}

/// The modest client's tasks do not wait behind those of the greedy ones.
fn in_own_runtime(greed: Greed, address: &str, start: u64, connections: Option<u64>) -> Result<u64> {
    let messages = AtomicU64::new(0);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime
        .block_on(async { tokio::time::timeout(WATCHED, greed.run(address, start, connections, &messages)).await })
        .unwrap_or(Ok(()))?;
    Ok(messages.into_inner())
}

fn report(table: &Table) -> Report {
    let about = format!(
        "This section measures how much demanding (greedy) clients slow down an ordinary client of the same \
         member. The ordinary client sends {PER_S} creates and {PER_S} strong reads per second at a fixed \
         rate for {WATCHED:?}, and the table gives its latency. The greedy clients repeat their requests for \
         the whole time. `memory_mib` is {MEMORY_MIB}.\n\n\
         An unread search asks for all {NODES} nodes and never reads the answer, and a full read reads all of \
         them. The unread searches share one connection, and every other greedy client has its own. A deep \
         traversal follows up to 32 hops among {LINKED} connected nodes. The runaway statement counts triples \
         of nodes over the whole graph. A message holds up to 256 rows, or the result of one batch."
    );
    let value = |greed: Greed, column| table.value(greed.row().0, greed.row().1, column);
    let largest = |column| {
        Greed::ALL
            .into_iter()
            .filter_map(|greed| value(greed, column))
            .reduce(f64::max)
    };
    let mut report = Report::new("Greedy neighbours", &about).table(table);
    for greed in [
        Greed::UnreadSearches,
        Greed::FullReads,
        Greed::Traversals,
        Greed::Statement,
    ] {
        let ratios = P99
            .into_iter()
            .filter_map(|column| Some(value(greed, column)? / value(Greed::Nothing, column)?));
        report = report.goal(
            &format!("p99 latency during {}, relative to a quiet cluster", greed.row().0),
            AtMost(3.0),
            ratios.reduce(f64::max),
        );
    }
    let beside_batches = P99
        .into_iter()
        .filter_map(|column| value(Greed::Batches, column))
        .reduce(f64::max);
    report
        .goal(
            "p99 latency during batches of 16 MB, in ms",
            AtMost(100.0),
            beside_batches,
        )
        .require("elections while greedy clients run", AtMost(0.0), largest(ELECTIONS))
        .require(
            "peak memory of a member while greedy clients run, in MiB",
            AtMost(MEMORY_MIB.into()),
            largest(PEAK),
        )
}

fn with_tenants(report: Report, table: &Table) -> Report {
    let about = format!(
        "The same greedy requests come over {TENANT_CONNECTIONS} connections. Their database may have 50 transactions and 64 MiB, \
         and the ordinary client uses another database."
    );
    let value = |greed: Greed, column| table.value(greed.row().0, greed.requests(Some(TENANT_CONNECTIONS)), column);
    let mut report = report.heading("A greedy tenant with limits", &about).table(table);
    for greed in Greed::ALL.into_iter().filter(|greed| *greed != Greed::Nothing) {
        let ratios = P99
            .into_iter()
            .filter_map(|column| Some(value(greed, column)? / value(Greed::Nothing, column)?));
        report = report.goal(
            &format!(
                "p99 latency of another tenant during {}, relative to a quiet cluster",
                greed.row().0
            ),
            AtMost(if greed == Greed::Batches { 10.0 } else { 3.0 }),
            ratios.reduce(f64::max),
        );
    }
    let largest = |column| {
        Greed::ALL
            .into_iter()
            .filter_map(|greed| value(greed, column))
            .reduce(f64::max)
    };
    report
        .require("elections while a greedy tenant runs", AtMost(0.0), largest(ELECTIONS))
        .require(
            "peak memory of a member while a greedy tenant runs, in MiB",
            AtMost(MEMORY_MIB.into()),
            largest(PEAK),
        )
}
