//! All members start from copies of their disks, which were taken one after another under writes, as Velero takes them.
//!
//! The cluster must then serve a state that the graph once had, or serve nothing and name the rescue.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use kotoba_conformance::tck::Failure;
use kotoba_harness::bolt::{Bolt, PULL, RUN, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::outcome_of;
use kotoba_harness::simulation::simulate_each;
use kotoba_simulator::{elapsed, trace};
use rand::seq::SliceRandom;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::sleep;

use crate::clients::Clients;
use crate::clients::cypher::{results_of, statement_of};
use crate::clients::session::values_of;
use crate::history::History;
use crate::model::{Step, Values};
use crate::recovery::{RECOVERY_TIME, by};
use crate::scripted::found;
use crate::stream::Consumer;

/// The clients write without pauses for this time before each copy.
const BUSY_TIME: Duration = Duration::from_millis(150);
const LATE_BY: Duration = Duration::from_secs(8);
const WRITE_AFTER: Duration = Duration::from_secs(6);
const OBSERVED_FOR: Duration = Duration::from_secs(40);
const READ_EVERY: Duration = Duration::from_secs(4);
/// The one write after the start has this number.
const NEW_WRITE: i64 = -1;

#[derive(Clone, Copy, Debug)]
struct Case {
    members: u64,
    partitions: u32,
    /// The member with the newest copy starts after the others.
    is_newest_late: bool,
}

fn cases() -> Vec<Case> {
    let shapes = [(3, 1), (3, 4), (5, 1), (5, 4)];
    let cases = shapes.into_iter().flat_map(|(members, partitions)| {
        [false, true].map(|is_newest_late| Case {
            members,
            partitions,
            is_newest_late,
        })
    });
    cases.collect()
}

#[test]
fn copies_of_one_instant_start_and_are_whole() {
    simulate_each(&cases(), async |case| check(case, Duration::ZERO).await);
}

#[test]
fn copies_200_ms_apart_never_give_a_wrong_graph() {
    simulate_each(&cases(), async |case| check(case, Duration::from_millis(200)).await);
}

#[test]
fn copies_1_s_apart_never_give_a_wrong_graph() {
    simulate_each(&cases(), async |case| check(case, Duration::from_secs(1)).await);
}

#[test]
fn copies_3_s_apart_never_give_a_wrong_graph() {
    simulate_each(&cases(), async |case| check(case, Duration::from_secs(3)).await);
}

#[test]
fn copies_35_s_apart_never_give_a_wrong_graph() {
    simulate_each(&cases(), async |case| check(case, Duration::from_secs(35)).await);
}

async fn check(case: Case, gap: Duration) {
    let mut cluster = found(case.members, case.partitions).await;
    let mut order = cluster.numbers();
    order.shuffle(&mut rand::rng());
    let addresses = Vec::from_iter(order.iter().map(|member| cluster.bolt(*member)));
    let (history, first_copy) = copy_under_writes(&cluster, &order, gap).await;

    trace(&format!("== all members start from their copies: {case:?}"));
    cluster.crash_all(&order).await;
    let end = elapsed() + OBSERVED_FOR;
    let mut readers = JoinSet::new();
    for (&member, &address) in order.iter().zip(&addresses) {
        cluster.restore_disk(member);
        readers.spawn_blocking(move || read_until(end, member, address));
    }
    let writer = spawn_blocking(move || {
        std::thread::sleep(WRITE_AFTER);
        let written = run(
            addresses[0],
            &format!("CREATE (:Done {{number: {NEW_WRITE}}}) RETURN []"),
        );
        written.ok().map(|_| elapsed())
    });
    for member in &order {
        if case.is_newest_late && order.last() == Some(member) {
            sleep(LATE_BY).await;
        }
        cluster.start(*member).await;
    }
    let answers = Vec::from_iter(readers.join_all().await.into_iter().flatten());
    let written_at = writer.await.unwrap();
    let health = outcome_of(&cluster, "health").await;
    trace(&format!("== {} answers; the health is {health:?}", answers.len()));

    for answer in &answers {
        if let Err(problem) = answer.check(&history, first_copy, &answers[0], written_at) {
            let Answer { member, began, .. } = answer;
            panic!("member {member} serves a wrong graph at {began:.1?}: {problem}\nThe health is {health:?}");
        }
    }
    let recent = answers.iter().filter(|answer| answer.began + 2 * READ_EVERY > end);
    let serving = BTreeSet::from_iter(recent.map(|answer| answer.member));
    if gap.is_zero() || health.is_ok() {
        let is_whole = serving.len() == order.len() && health.is_ok();
        assert!(is_whole, "the members {serving:?} serve, and the health is {health:?}");
    } else if let Err(printed) = health
        && serving.is_empty()
    {
        assert!(printed.contains("--from-disk"), "the health names no rescue: {printed}");
    }
}

/// Returns what the clients of the original cluster were told, and the time of the first copy.
async fn copy_under_writes(cluster: &Cluster, order: &[u64], gap: Duration) -> (History, Duration) {
    let clients = Arc::<Clients>::default();
    let list_ids = clients.create_graph(cluster).await;
    let mut consumer = Consumer::from_now(&clients);
    let running_clients = clients.start(cluster, &list_ids);
    // The clients notice only in their next round that they should be busy.
    sleep(Duration::from_secs(3) + Clients::time_to_next_round() - BUSY_TIME / 10).await;
    let first_copy = elapsed() + BUSY_TIME;
    for (position, member) in (0..).zip(order) {
        let due = first_copy + gap * position;
        if elapsed() < due {
            sleep((due - BUSY_TIME).saturating_sub(elapsed())).await;
            clients.keep_busy(2 * BUSY_TIME);
            sleep(due.saturating_sub(elapsed())).await;
        }
        trace(&format!("== the disk of member {member} is copied"));
        cluster.copy_disk(*member);
    }
    clients.stop();
    running_clients.join_all().await;
    by(elapsed() + RECOVERY_TIME, async || {
        consumer.catch_up().map_err(|failure| failure.message)
    })
    .await;
    let history = clients.history.lock().unwrap().clone();
    (history, first_copy)
}

/// The result of a Strong read of the whole graph.
struct Answer {
    member: u64,
    began: Duration,
    transactions: BTreeSet<i64>,
    has_new_write: bool,
    results: Vec<Values>,
}

impl Answer {
    fn check(
        &self,
        history: &History,
        first_copy: Duration,
        other: &Answer,
        written_at: Option<Duration>,
    ) -> Result<(), String> {
        let mut graph = history.state_with(&self.transactions, first_copy)?;
        let steps = Step::reads_of_everything();
        for ((step, expected), found) in steps.iter().zip(graph.run(0, &steps)).zip(&self.results) {
            if expected != *found {
                return Err(format!(
                    "{step:?} gives {found:?}, but its transactions have written {expected:?}"
                ));
            }
        }
        if self.transactions != other.transactions {
            let (own, others) = (self.transactions.len(), other.transactions.len());
            return Err(format!(
                "it has {own} transactions, and member {} had {others}",
                other.member
            ));
        }
        if written_at.is_some_and(|written_at| written_at < self.began) && !self.has_new_write {
            return Err("it lacks a write that was acknowledged after the start".to_owned());
        }
        Ok(())
    }
}

fn read_until(end: Duration, member: u64, address: SocketAddr) -> Vec<Answer> {
    const TRANSACTIONS: &str = "CALL () { MATCH (d:Done) RETURN collect(d.number) AS transactions }";
    let statement = statement_of(&Step::reads_of_everything(), TRANSACTIONS) + ", transactions";
    let mut answers = Vec::new();
    while elapsed() < end {
        let began = elapsed();
        match run(address, &statement) {
            Ok(mut results) => {
                let mut transactions = BTreeSet::from_iter(results.pop().unwrap());
                answers.push(Answer {
                    member,
                    began,
                    has_new_write: transactions.remove(&NEW_WRITE),
                    transactions,
                    results,
                });
            }
            Err(failure) => trace(&format!("member {member} refuses a read: {}", failure.message)),
        }
        std::thread::sleep(READ_EVERY);
    }
    answers
}

fn run(address: SocketAddr, statement: &str) -> Result<Vec<Values>, Failure> {
    let mut bolt = Bolt::try_connect(address, map([]))?;
    bolt.try_ask(RUN, &[statement.into(), map([]), map([])])?;
    let (rows, _) = bolt.try_ask(PULL, &[map([("n", (-1).into())])])?;
    Ok(results_of(values_of(rows)))
}
