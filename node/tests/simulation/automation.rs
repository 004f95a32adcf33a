//! Jobs, triggers and expiry keep their promises while the meta leader changes, partitions split and merge, and clocks are wrong.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use kotoba_conformance::tck::Failure;
use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, PULL, RUN, map, rows_text};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::outcome_of;
use kotoba_harness::simulation::{simulate, simulate_each};
use kotoba_harness::wait::{PATIENCE, becomes, ensure, until};
use kotoba_simulator::{elapsed, trace};
use kotoba_state::ids::MemberId;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::scripted::found;

const PARTITIONS: u32 = 2;
const CLIENTS: usize = 3;
const HOUR_MS: i64 = 3_600_000;
const SECOND: Duration = Duration::from_secs(1);

/// A run of this job lasts long enough to meet a fault.
const SLOW_JOB: &str = "CALL apoc.util.sleep(1000) CREATE (:Run {job: $job, batch: 1})";
const JOB_WITH_BATCHES: &str = "UNWIND range(1, 5) AS batch \
    CALL (batch) { CALL apoc.util.sleep(200) CREATE (:Run {job: $job, batch: batch}) } IN TRANSACTIONS OF 1 ROW";
/// Lists the jobs that have taken effect twice.
const REPEATED_JOBS: &str =
    "MATCH (r:Run) WITH r.job AS job, r.batch AS batch, count(*) AS runs WHERE runs > 1 RETURN job, batch, runs";

const AUDIT: &str = "WITH [n IN $createdNodes WHERE n:Item] AS items MATCH (c:Counter) SET c.items = c.items + size(items) \
    FOREACH (item IN items | CREATE (:Audit {key: item.key}))";
const ECHO: &str = "UNWIND $createdNodes AS n WITH n WHERE n:Item CREATE (:Echo {key: n.key})";

#[derive(Clone, Copy, Debug)]
enum Fault {
    CrashOfLeader,
    IsolationOfLeader,
    PauseOfLeader,
    Split,
    Merge,
}

impl Fault {
    const ALL: [Fault; 5] = [
        Fault::CrashOfLeader,
        Fault::Split,
        Fault::IsolationOfLeader,
        Fault::Merge,
        Fault::PauseOfLeader,
    ];

    /// Causes the fault at a random moment, and repairs it.
    async fn cause(self, cluster: &mut Cluster) {
        sleep(rand::random_range(Duration::ZERO..2 * SECOND)).await;
        let leader = cluster.meta_leader().await;
        trace(&format!("== {self:?} while member {leader} leads"));
        match self {
            Fault::CrashOfLeader => {
                cluster.crash(leader).await;
                let_successor_work(cluster, leader).await;
                cluster.start(leader).await;
            }
            Fault::IsolationOfLeader => {
                cluster.links.isolate(MemberId(leader));
                let_successor_work(cluster, leader).await;
                cluster.links.heal();
            }
            Fault::PauseOfLeader => {
                cluster.machine(leader).pause();
                let_successor_work(cluster, leader).await;
                cluster.machine(leader).resume();
            }
            Fault::Split => scale(cluster, 2 * PARTITIONS).await,
            Fault::Merge => scale(cluster, PARTITIONS).await,
        }
        cluster.ready().await;
    }
}

async fn let_successor_work(cluster: &Cluster, leader: u64) {
    let is_successor = |member: u64| member != leader && cluster.running(member).meta.leadership().leading;
    assert!(becomes(|| cluster.started().into_iter().any(is_successor), PATIENCE).await);
    sleep(rand::random_range(Duration::ZERO..3 * SECOND)).await;
}

async fn scale(cluster: &Cluster, partitions: u32) {
    let line = format!("scale --partitions {partitions}");
    until("the new number of partitions", || outcome_of(cluster, &line)).await;
    cluster
        .status_where("the new partitions", |status| {
            status.partitions.len() == partitions as usize
        })
        .await;
}

/// Returns the rows as text. Unlike [`Bolt::query`], this does not panic if the member is gone.
fn try_query(bolt: &mut Bolt, statement: &str) -> Result<String, Failure> {
    bolt.try_ask(RUN, &[statement.into(), map([]), map([])])?;
    Ok(rows_text(&bolt.try_ask(PULL, &[map([("n", (-1).into())])])?.0))
}

/// Repeats a statement until it succeeds and its rows are as wanted.
async fn rows_where(server: SocketAddr, statement: &str, is_wanted: impl Fn(&str) -> bool) -> String {
    until(statement, || async {
        let answer = Bolt::try_connect(server, map([])).and_then(|mut bolt| try_query(&mut bolt, statement));
        let rows = answer.map_err(|failure| failure.message)?;
        ensure(is_wanted(&rows), || rows.clone()).map(|()| rows)
    })
    .await
}

/// The statement must be safe to repeat.
async fn rows_of(server: SocketAddr, statement: &str) -> String {
    rows_where(server, statement, |_| true).await
}

async fn wait_for_rows(server: SocketAddr, statement: &str, expected: &str) {
    rows_where(server, statement, |rows| rows == expected).await;
}

/// Returns the property `key` of all nodes with a label, in ascending order.
async fn keys_of(server: SocketAddr, label: &str) -> Vec<i64> {
    let rows = rows_of(server, &format!("MATCH (n:{label}) RETURN n.key ORDER BY n.key")).await;
    rows.split_terminator("; ").map(|key| key.parse().unwrap()).collect()
}

fn installation(name: &str, phase: &str, statement: &str) -> String {
    format!("CALL apoc.trigger.install('neo4j', '{name}', {statement:?}, {{phase: '{phase}'}})")
}

/// Causes all faults while clients work through all members. Returns the results of the calls of `work` that have succeeded.
///
/// Each call gets the next number.
async fn work_under_faults<T: Send + 'static>(
    cluster: &mut Cluster,
    work: fn(&mut Bolt, i64) -> Result<T, Failure>,
) -> Vec<T> {
    let servers = Vec::from_iter(cluster.numbers().into_iter().map(|member| cluster.bolt(member)));
    let must_stop = Arc::new(AtomicBool::new(false));
    let next_number = Arc::new(AtomicI64::new(0));
    let mut clients = Vec::new();
    for _ in 0..CLIENTS {
        let servers = servers.clone();
        let must_stop = must_stop.clone();
        let next_number = next_number.clone();
        clients.push(spawn_blocking(move || {
            let mut results = Vec::new();
            while !must_stop.load(Ordering::Relaxed) {
                std::thread::sleep(rand::random_range(Duration::ZERO..Duration::from_millis(600)));
                let Ok(mut bolt) = Bolt::try_connect(servers[rand::random_range(0..servers.len())], map([])) else {
                    continue;
                };
                match work(&mut bolt, next_number.fetch_add(1, Ordering::Relaxed)) {
                    Ok(result) => results.push(result),
                    Err(failure) => assert!(!failure.code.contains("ClientError.Statement"), "{failure:?}"),
                }
            }
            results
        }));
    }
    sleep(3 * SECOND).await;
    for fault in Fault::ALL {
        fault.cause(cluster).await;
    }
    sleep(3 * SECOND).await;
    must_stop.store(true, Ordering::Relaxed);
    let mut results = Vec::new();
    for client in clients {
        results.extend(client.await.unwrap());
    }
    results
}

/// Each of these jobs has only one due time during a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Job {
    Hourly,
    Submitted,
    HourlyWithBatches,
}

impl Job {
    const ALL: [Job; 3] = [Job::Hourly, Job::Submitted, Job::HourlyWithBatches];

    /// This is not repeated after a failure, because a job that replaces another one has its own due times.
    fn create(self, server: SocketAddr, name: &str) {
        let config = format!("{{params: {{job: '{name}'}}}}");
        let call = match self {
            Job::Hourly => format!("CALL apoc.periodic.repeat('{name}', {SLOW_JOB:?}, 3600, {config})"),
            Job::Submitted => format!("CALL apoc.periodic.submit('{name}', {SLOW_JOB:?}, {config})"),
            Job::HourlyWithBatches => {
                format!("CALL apoc.periodic.repeat('{name}', {JOB_WITH_BATCHES:?}, 3600, {config})")
            }
        };
        try_query(&mut Bolt::connect(server), &call).unwrap();
    }
}

fn runs_of(job: &str) -> String {
    format!("MATCH (r:Run {{job: '{job}'}}) RETURN count(r)")
}

/// Waits for the effect of a new job. All jobs that were due before it have then had their turn.
async fn wait_for_new_job(server: SocketAddr, name: &str) {
    Job::Submitted.create(server, name);
    rows_where(server, &runs_of(name), |runs| runs != "0").await;
}

/// The old leader continues its run before it learns of its successor. Only the job's key can stop its commit.
#[test]
fn a_leader_that_was_paused_during_a_run_does_not_commit_what_its_successor_has_run() {
    simulate_each(&Job::ALL, async |job| {
        let cluster = found(3, 1).await;
        let leader = cluster.meta_leader().await;
        let other = cluster.bolt(leader % 3 + 1);
        let running = "SHOW TRANSACTIONS YIELD metaData WHERE metaData.job = 'once' RETURN count(*)";
        job.create(other, "once");
        wait_for_rows(cluster.bolt(leader), running, "1").await;
        cluster.machine(leader).pause();
        let_successor_work(&cluster, leader).await;
        if job != Job::HourlyWithBatches {
            wait_for_rows(other, &runs_of("once"), "1").await;
        }

        cluster.machine(leader).resume();
        cluster.ready().await;
        wait_for_rows(cluster.bolt(leader), running, "0").await;
        wait_for_new_job(other, "later").await;
        assert_eq!(rows_of(other, REPEATED_JOBS).await, "");
    });
}

#[test]
fn no_due_time_takes_effect_twice_under_faults_and_jobs_keep_running() {
    simulate(async {
        const PERIOD_S: u64 = 2;
        const PULSES: &str = "MATCH (p:Pulse) RETURN count(p)";
        let mut cluster = found(rand::random_range(3..=5), PARTITIONS).await;
        let server = cluster.bolt(1);
        let began = elapsed();
        let pulse = format!("CALL apoc.periodic.repeat('pulse', 'CREATE (:Pulse)', {PERIOD_S})");
        rows_of(server, &pulse).await;
        let mut whole_jobs = Vec::new();
        for fault in Fault::ALL {
            let first = rand::random_range(0..Job::ALL.len());
            for job in Job::ALL.into_iter().cycle().skip(first).take(Job::ALL.len()) {
                let name = format!("{job:?} before {fault:?}");
                job.create(server, &name);
                if job != Job::HourlyWithBatches {
                    whole_jobs.push(name);
                }
            }
            fault.cause(&mut cluster).await;
        }

        wait_for_new_job(server, "last").await;
        for name in whole_jobs {
            rows_where(server, &runs_of(&name), |runs| runs != "0").await;
        }
        let earlier = rows_of(server, PULSES).await;
        let pulses = rows_where(server, PULSES, |pulses| pulses != earlier).await;
        // The first due time comes from a look at the clocks that may be a little older than the job.
        let due_times = (elapsed() - began + SECOND).as_secs() / PERIOD_S + 1;
        assert!(
            pulses.parse::<u64>().unwrap() <= due_times,
            "{pulses} runs of {due_times}"
        );
        assert_eq!(rows_of(server, REPEATED_JOBS).await, "");
        assert_ne!(rows_of(server, "MATCH (r:Run {batch: 5}) RETURN count(r)").await, "0");
    });
}

/// Creates items in an implicit transaction, an explicit one, or batches. Returns their keys.
fn create_items(bolt: &mut Bolt, number: i64) -> Result<Vec<i64>, Failure> {
    let key = 10 * number;
    let create = format!("CREATE (:Item {{key: {key}}})");
    match number % 3 {
        0 => try_query(bolt, &create).map(|_| vec![key]),
        1 => {
            bolt.try_ask(BEGIN, &[map([])])?;
            try_query(bolt, &create)?;
            // Another client's commit during the pause changes the counter, which forces a replay.
            try_query(bolt, "MATCH (c:Counter) SET c.explicit = true")?;
            std::thread::sleep(Duration::from_millis(200));
            bolt.try_ask(COMMIT, &[]).map(|_| vec![key])
        }
        _ => {
            let keys = format!("UNWIND range({key}, {key} + 2) AS key");
            let batches = format!("{keys} CALL (key) {{ CREATE (:Item {{key: key}}) }} IN TRANSACTIONS OF 2 ROWS");
            try_query(bolt, &batches).map(|_| vec![key, key + 1, key + 2])
        }
    }
}

#[test]
fn a_trigger_takes_effect_exactly_once_before_a_commit_and_at_most_once_after_it() {
    simulate(async {
        let mut cluster = found(rand::random_range(3..=5), PARTITIONS).await;
        let server = cluster.bolt(1);
        rows_of(server, "MERGE (:Counter {items: 0})").await;
        rows_of(server, &installation("audit", "before", AUDIT)).await;
        rows_of(server, &installation("echo", "afterAsync", ECHO)).await;
        let acknowledged = work_under_faults(&mut cluster, create_items).await.concat();
        let kinds = BTreeSet::from_iter(acknowledged.iter().map(|key| key / 10 % 3));
        assert_eq!(kinds.len(), 3, "each kind of transaction must have committed");
        cluster.resolved().await;

        let items = keys_of(server, "Item").await;
        assert!(items.is_sorted_by(|one, next| one < next), "{items:?}");
        assert!(acknowledged.iter().all(|key| items.contains(key)), "{acknowledged:?}");
        assert_eq!(keys_of(server, "Audit").await, items);
        let counted = rows_of(server, "MATCH (c:Counter) RETURN c.items").await;
        assert_eq!(counted, items.len().to_string());
        let echoes = keys_of(server, "Echo").await;
        assert!(echoes.is_sorted_by(|one, next| one < next), "{echoes:?}");
        assert!(echoes.iter().all(|key| items.contains(key)), "{echoes:?}");
        assert!(2 * echoes.len() > acknowledged.len(), "{echoes:?}");
    });
}

#[test]
fn a_member_that_has_not_heard_of_a_trigger_commits_nothing_without_it() {
    simulate(async {
        let cluster = found(3, PARTITIONS).await;
        let leader = cluster.meta_leader().await;
        let lagging = leader % 3 + 1;
        let server = cluster.bolt(leader);
        rows_of(server, "MERGE (:Counter {items: 0})").await;
        let mut explicit = Bolt::connect(cluster.bolt(lagging));
        let mut implicit = Bolt::connect(cluster.bolt(lagging));
        explicit.begin();
        assert_eq!(explicit.query("CREATE (:Item {key: 1})"), "");

        cluster.links.isolate(MemberId(lagging));
        rows_of(server, &installation("audit", "before", AUDIT)).await;
        let commit = spawn_blocking(move || explicit.try_ask(COMMIT, &[]).is_ok());
        let write = spawn_blocking(move || try_query(&mut implicit, "CREATE (:Item {key: 2})").is_ok());
        // Both commits begin with the old schema.
        sleep(Duration::from_millis(100)).await;
        cluster.links.heal();
        let outcomes = [commit.await.unwrap(), write.await.unwrap()];
        rows_of(cluster.bolt(lagging), "MERGE (:Item {key: 3})").await;

        let items = keys_of(server, "Item").await;
        for (key, is_acknowledged) in (1..).zip(outcomes) {
            assert!(!is_acknowledged || items.contains(&key), "{items:?}");
        }
        assert_eq!(keys_of(server, "Audit").await, items);
    });
}

/// Creates a session, and tries to renew one that is about to expire. Returns the key of that one if it still existed.
fn create_and_renew(bolt: &mut Bolt, number: i64) -> Result<Option<i64>, Failure> {
    let now = if number % 3 == 0 { "datetime()" } else { "timestamp()" };
    let create = format!("CREATE (:Part)-[:OF]->(:Session {{key: {number}, seen: {now}}})-[:HAS]->(:Part)");
    try_query(bolt, &create)?;
    let key = (number - rand::random_range(5..30_i64)).max(0);
    let renew = format!(
        "MATCH (s:Session {{key: {key}}}) SET s.seen = timestamp() + {HOUR_MS}, s.isRenewed = true RETURN count(s)"
    );
    Ok((try_query(bolt, &renew)? == "1").then_some(key))
}

#[test]
fn expiry_under_faults_deletes_no_part_of_a_renewed_node_and_all_other_nodes() {
    simulate(async {
        /// This leaves time for renewals before the commit of a deletion, and between the search and the next deletion.
        const SLOW_DELETIONS: &str = "UNWIND $deletedNodes[..1] AS n CALL apoc.util.sleep(300) RETURN count(*)";
        let mut cluster = found(rand::random_range(3..=5), PARTITIONS).await;
        let server = cluster.bolt(1);
        for statement in [
            "CREATE CONSTRAINT IF NOT EXISTS FOR (s:Session) REQUIRE s.key IS UNIQUE",
            "CREATE INDEX IF NOT EXISTS FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: 'PT1S'}",
            &installation("slow", "before", SLOW_DELETIONS),
        ] {
            rows_of(server, statement).await;
        }
        let renewals = work_under_faults(&mut cluster, create_and_renew).await;
        assert!(renewals.contains(&None), "some renewals must have come too late");
        let renewed = BTreeSet::from_iter(renewals.into_iter().flatten());
        assert!(renewed.len() > 10, "{renewed:?}");

        let not_renewed = "MATCH (s:Session) WHERE s.isRenewed IS NULL RETURN count(s)";
        wait_for_rows(server, not_renewed, "0").await;
        let remaining = BTreeSet::from_iter(keys_of(server, "Session").await);
        assert_eq!(renewed.difference(&remaining).next(), None);
        let whole = rows_of(
            server,
            "MATCH (:Part)-[:OF]->(s:Session)-[:HAS]->(:Part) RETURN count(s)",
        )
        .await;
        assert_eq!(whole, remaining.len().to_string());
        let relationships = rows_of(server, "MATCH ()-[r]->() RETURN count(r)").await;
        assert_eq!(relationships, (2 * remaining.len()).to_string());
    });
}

/// Waits until expiry has twice deleted a node that is old by every clock. It has then examined all earlier nodes.
async fn wait_for_expiry(server: SocketAddr) {
    for _ in 0..2 {
        let create = format!("CREATE (:Session:Sentinel {{seen: timestamp() - 24 * {HOUR_MS}}})");
        rows_of(server, &create).await;
        wait_for_rows(server, "MATCH (s:Sentinel) RETURN count(s)", "0").await;
    }
}

#[derive(Clone, Copy, Debug)]
struct WrongClock {
    ahead_hours: i64,
    is_of_leader: bool,
    then: Sequel,
}

#[derive(Clone, Copy, Debug)]
enum Sequel {
    Crash,
    Correction,
    /// The other members answer the member's questions too late, although Raft still works.
    SlowLinks,
}

#[test]
fn one_clock_that_is_hours_ahead_or_behind_deletes_nothing_early() {
    let cases = [
        (5, true, Sequel::Crash),
        (5, true, Sequel::SlowLinks),
        (5, false, Sequel::Correction),
        (-5, true, Sequel::Crash),
        (-5, true, Sequel::Correction),
        (-5, false, Sequel::Crash),
    ];
    let cases = cases.map(|(ahead_hours, is_of_leader, then)| WrongClock {
        ahead_hours,
        is_of_leader,
        then,
    });
    simulate_each(&cases, async |case| {
        const KEPT: &str = "MATCH (s:Session) RETURN s.key ORDER BY s.key";
        let mut cluster = found(3, 1).await;
        let leader = cluster.meta_leader().await;
        let wrong = if case.is_of_leader { leader } else { leader % 3 + 1 };
        let server = cluster.bolt(wrong % 3 + 1);
        let index = "CREATE INDEX IF NOT EXISTS FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: 'PT10M'}";
        rows_of(server, index).await;
        rows_of(server, "MERGE (s:Session {key: 1}) SET s.seen = timestamp()").await;
        let ahead_ms = case.ahead_hours * HOUR_MS;
        cluster.clock(wrong).set_ahead_ms(ahead_ms);
        wait_for_expiry(server).await;

        // Cypher reads the clock of the machine, which a test cannot shift. So the statement adds the member's error.
        let stamp = format!("MERGE (s:Session {{key: 2}}) SET s.seen = timestamp() + ({ahead_ms})");
        rows_of(cluster.bolt(wrong), &stamp).await;
        wait_for_expiry(server).await;
        assert_eq!(rows_of(server, KEPT).await, "1; 2");

        match case.then {
            Sequel::Crash => cluster.crash(wrong).await,
            Sequel::Correction => cluster.clock(wrong).set_ahead_ms(0),
            Sequel::SlowLinks => {
                let others = [wrong % 3 + 1, (wrong + 1) % 3 + 1].map(|member| cluster.machine(member));
                for other in others {
                    other.delay_link_to(cluster.machine(wrong), Duration::from_millis(1_100));
                }
                sleep(10 * SECOND).await;
                for other in others {
                    other.repair_link_to(cluster.machine(wrong));
                }
            }
        }
        wait_for_expiry(server).await;
        assert_eq!(rows_of(server, KEPT).await, "1; 2");
    });
}
