//! Writers of the same data queue for advisory locks.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use kotoba_graph::id::EntityId;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::graph::update_node;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{PATIENCE, becomes, ensure, run, until};

use super::transactions::commit;

const INCREMENT: &str = "MATCH (c:C {id: 0}) SET c.n = c.n + 1 RETURN c.n";

/// Returns a cluster with the counters 0 and 1, and a connection to each member.
pub async fn with_counters() -> (Cluster, [Bolt; 3]) {
    let cluster = Cluster::of(3).await;
    let mut bolts = [1, 2, 3].map(|member| Bolt::connect(cluster.bolt(member)));
    for bolt in &mut bolts {
        assert_eq!(
            bolt.query("CREATE CONSTRAINT IF NOT EXISTS FOR (c:C) REQUIRE c.id IS UNIQUE"),
            ""
        );
    }
    assert_eq!(bolts[0].query("CREATE (:C {id: 0, n: 0}), (:C {id: 1, n: 0})"), "");
    (cluster, bolts)
}

fn lock(id: u8) -> String {
    format!("MATCH (c:C {{id: {id}}}) SET c._lock = true REMOVE c._lock")
}

fn in_background(mut bolt: Bolt, statement: &str) -> JoinHandle<(String, Bolt)> {
    let statement = statement.to_owned();
    thread::spawn(move || (bolt.query(&statement), bolt))
}

/// Waits until a transaction has been blocked for so long, and returns its status.
async fn blocked_for(observer: &mut Bolt, seconds: u8) -> String {
    let show = format!(
        "SHOW TRANSACTIONS YIELD status, waitTime WHERE status STARTS WITH 'Blocked' AND waitTime.seconds >= {seconds} RETURN status"
    );
    until("a transaction is blocked", || {
        let status = observer.query(&show);
        async move { ensure(status.starts_with("'Blocked by"), || status.clone()).map(|()| status) }
    })
    .await
}

#[test]
fn plain_transactions_that_return_a_shared_counter_queue_for_it() {
    simulate(async {
        let (cluster, [mut bolt, ..]) = with_counters().await;
        let clients = [1, 2, 3, 1].map(|member| {
            let mut bolt = Bolt::connect(cluster.bolt(member));
            let mut increment = move || {
                bolt.begin();
                let count: usize = bolt.query(INCREMENT).parse().ok()?;
                (commit(&mut bolt) == "committed").then_some(count)
            };
            thread::spawn(move || Vec::from_iter((0..25).filter_map(|_| increment())))
        });
        let mut counts = clients.map(|client| client.join().unwrap()).concat();
        counts.sort_unstable();
        assert!(counts.len() >= 98, "only {} have committed", counts.len());
        assert_eq!(counts, Vec::from_iter(1..=counts.len()));
        assert_eq!(bolt.query("MATCH (c:C) RETURN sum(c.n)"), counts.len().to_string());
    });
}

#[test]
fn a_writer_of_many_nodes_commits_beside_writers_of_single_ones() {
    simulate(async {
        let (_cluster, [mut large, others @ ..]) = with_counters().await;
        large.query("UNWIND range(2, 499) AS id CREATE (:C {id: id, n: 0})");
        let is_over = &AtomicBool::new(false);
        let outcomes = thread::scope(|scope| {
            for mut small in others {
                scope.spawn(move || {
                    while !is_over.load(Ordering::Relaxed) {
                        assert_eq!(
                            small.query("WITH toInteger(rand() * 500) AS id MATCH (c:C {id: id}) SET c.n = c.n + 1"),
                            ""
                        );
                    }
                });
            }
            let alone = [
                "MATCH (c:C) SET c.a = c.n",
                "MATCH (c:C) CALL (c) { SET c.b = c.n } IN TRANSACTIONS",
                "MATCH (c:C) WITH sum(c.n) AS n CREATE (:Sum {n: n})",
            ]
            .map(|statement| large.query(statement));
            large.begin();
            let outcomes = [
                alone.concat(),
                large.query("MATCH (c:C) SET c.c = c.n"),
                commit(&mut large),
            ];
            is_over.store(true, Ordering::Relaxed);
            outcomes
        });
        assert_eq!(outcomes, ["", "", "committed"]);
        assert_eq!(large.query("MATCH (c:C) RETURN count(c.a + c.b + c.c)"), "500");
    });
}

#[test]
fn an_explicit_lock_excludes_others_and_shows_them_what_its_holder_wrote() {
    simulate(async {
        let (_cluster, [mut first, mut second, mut observer]) = with_counters().await;
        let ways = [
            "SET c._lock = true",
            "SET c.dummy = 1 REMOVE c.dummy",
            "REMOVE c._LOCK_",
            "CALL apoc.lock.nodes([c])",
            "CALL apoc.atomic.add(c, 'n', 0) YIELD newValue FINISH",
        ];
        for (turn, way) in ways.iter().enumerate() {
            let lock = format!("MATCH (c:C {{id: 0}}) {way}");
            first.begin();
            assert_eq!(first.query(&lock), "");
            second.begin();
            let waiting = in_background(second, &lock);
            // The first wait outlasts the idle limit of other locks, and a lease.
            blocked_for(&mut observer, if turn == 0 { 4 } else { 0 }).await;
            first.query("CREATE (:Done)");
            assert_eq!(commit(&mut first), "committed");
            (_, second) = waiting.join().unwrap();
            assert_eq!(
                second.query("MATCH (d:Done) RETURN count(d)"),
                (turn + 1).to_string(),
                "{way}"
            );
            assert_eq!(commit(&mut second), "committed");
        }
    });
}

#[test]
fn workers_that_lock_the_next_job_do_each_job_once() {
    simulate(async {
        let (_cluster, mut workers) = with_counters().await;
        workers[0].query("UNWIND range(1, 12) AS i CREATE (:Job {i: i})");
        let workers = workers.map(|mut bolt| {
            let work = move |_| {
                bolt.begin();
                let job = bolt.query("MATCH (j:Job) WHERE j.done IS NULL WITH j LIMIT 1 SET j._lock = true RETURN j.i");
                assert_eq!(bolt.query(&format!("MATCH (j:Job {{i: {job}}}) SET j.done = true")), "");
                assert_eq!(commit(&mut bolt), "committed");
                job.parse::<u8>().unwrap()
            };
            thread::spawn(|| Vec::from_iter((0..4).map(work)))
        });
        let mut jobs = workers.map(|worker| worker.join().unwrap()).concat();
        jobs.sort_unstable();
        assert_eq!(jobs, Vec::from_iter(1..=12));
    });
}

#[test]
fn a_typed_update_waits_for_an_explicit_lock() {
    simulate(async {
        let (cluster, [mut holder, ..]) = with_counters().await;
        holder.begin();
        let id = holder.query(&format!("{} RETURN id(c)", lock(0))).parse().unwrap();
        let id = EntityId::from_short(id).unwrap().number();
        let retried = || {
            (1..=3)
                .map(|member| cluster.running(member).gateway().unwrap().outcomes().retried.get())
                .sum::<u64>()
        };
        let (client, before) = (cluster.client(), retried());
        let update = tokio::spawn(async move { client.execute_operation(update_node(id, [("n", 7.into())])).await });
        assert!(becomes(|| retried() > before, PATIENCE).await);
        assert_eq!([holder.query(INCREMENT), commit(&mut holder)], ["1", "committed"]);
        update.await.unwrap().unwrap();
        assert_eq!(holder.query(INCREMENT), "8");
    });
}

#[test]
fn a_silent_client_loses_the_locks_that_it_has_not_asked_for() {
    simulate(async {
        let (_cluster, [mut silent, mut other, _]) = with_counters().await;
        silent.begin();
        assert_eq!(silent.query(INCREMENT), "1");
        assert_eq!(other.query(INCREMENT), "1");
        assert_eq!(commit(&mut silent), "Outdated");
    });
}

#[test]
fn a_deadlock_fails_one_side() {
    simulate(async {
        let (_cluster, [mut one, mut other, _]) = with_counters().await;
        for (bolt, id) in [(&mut one, 0), (&mut other, 1)] {
            bolt.begin();
            assert_eq!(bolt.query(&lock(id)), "");
        }
        let mut ended = [in_background(one, &lock(1)), in_background(other, &lock(0))].map(|side| side.join().unwrap());
        ended.sort_by_key(|(outcome, _)| outcome.clone());
        assert_eq!([&ended[0].0, &ended[1].0], ["", "DeadlockDetected"]);
        assert_eq!(commit(&mut ended[0].1), "committed");
    });
}

#[test]
fn transactions_that_write_in_opposite_orders_all_commit() {
    simulate(async {
        let (cluster, [mut bolt, ..]) = with_counters().await;
        let clients = std::array::from_fn::<_, 10, _>(|client| {
            let mut bolt = Bolt::connect(cluster.bolt(client as u64 % 3 + 1));
            let order = [client % 2, 1 - client % 2];
            thread::spawn(move || {
                for _ in 0..4 {
                    bolt.begin();
                    for id in order {
                        assert_eq!(bolt.query(&format!("MATCH (c:C {{id: {id}}}) SET c.n = c.n + 1")), "");
                    }
                    assert_eq!(commit(&mut bolt), "committed");
                }
            })
        });
        clients.into_iter().for_each(|client| client.join().unwrap());
        assert_eq!(bolt.query("MATCH (c:C) RETURN c.n"), "40; 40");
    });
}

#[test]
fn a_lock_ends_with_its_leader_and_with_its_member() {
    simulate(async {
        let (mut cluster, [mut holder, mut other, _]) = with_counters().await;
        cluster.lead_all_from(2).await;
        holder.begin();
        assert_eq!(holder.query(&lock(0)), "");
        cluster.lead_all_from(3).await;
        assert_eq!(other.query(INCREMENT), "1");
        assert_eq!(commit(&mut holder), "LeaseExpired");

        holder.begin();
        assert_eq!(holder.query(&lock(0)), "");
        cluster.crash(1).await;
        assert_eq!(other.query(INCREMENT), "2");
    });
}

#[test]
fn the_holder_of_a_lock_can_be_found_and_terminated_from_another_member() {
    run(async {
        let (_cluster, [mut holder, other, mut admin]) = with_counters().await;
        holder.begin();
        assert_eq!(holder.query(&lock(0)), "");
        let waiting = in_background(other, INCREMENT);
        let status = blocked_for(&mut admin, 0).await;
        let id = status.split(['[', ']']).nth(1).unwrap();
        let shown = admin.query(&format!(
            "SHOW TRANSACTION '{id}' YIELD currentQuery, currentQueryStatus"
        ));
        assert_eq!(shown, format!("'{}', 'idle'", lock(0)));
        let terminate = format!("TERMINATE TRANSACTIONS '{id}' YIELD message");
        assert_eq!(admin.query(&terminate), "'Transaction terminated.'");
        assert_eq!(waiting.join().unwrap().0, "1");
        assert_eq!(commit(&mut holder), "Terminated");
        assert_eq!(admin.query(&terminate), "'Transaction not found.'");

        let endless = in_background(holder, "UNWIND range(1, 1000000000000) AS i RETURN sum(i % 2)");
        let both = "SHOW TRANSACTIONS YIELD transactionId AS id, currentQuery, currentQueryStatus AS state \
            WHERE currentQuery STARTS WITH 'UNWIND' AND state = 'running' TERMINATE TRANSACTIONS id YIELD message RETURN message";
        until("the statement is terminated", || {
            let message = admin.query(both);
            async move { ensure(message == "'Transaction terminated.'", || message.clone()) }
        })
        .await;
        assert_eq!(endless.join().unwrap().0, "Terminated");
        assert_eq!(admin.query("SHOW TRANSACTIONS YIELD status"), "'Running'");
    });
}
