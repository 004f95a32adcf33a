//! Positions: polling as the Kafka connector does, the retention, bad positions, and `kotoba changes`.

use kotoba_graph::change::Position;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, DISCARD, PULL, RUN, last_word, map};
use kotoba_harness::cluster::{CLUSTER, Cluster};
use kotoba_harness::command::{health_says, outcome_of};
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};
use kotoba_proto::cluster::ChangeCalls;

use super::{Change, HOUR_S, QUERY, after, changes, changes_of, enable, position, recording};

/// Takes one batch in a transaction of WRITE mode, and discards the rest. Without a change, it moves to the current position.
fn poll(bolt: &mut Bolt, from: &mut String, batch: i64) -> Vec<Change> {
    bolt.begin();
    let current = position(bolt, "current");
    bolt.ask(RUN, &[QUERY.into(), Value::Map(after(from)), map([])])
        .unwrap();
    let (rows, summary) = bolt.ask(PULL, &[map([("n", batch.into())])]).unwrap();
    if summary.contains_key("has_more") {
        bolt.ask(DISCARD, &[map([("n", (-1).into())])]).unwrap();
    }
    bolt.ask(COMMIT, &[]).unwrap();
    let polled = changes_of(rows);
    *from = polled.last().map_or(current, |last| last.id.clone());
    polled
}

fn refusal(bolt: &mut Bolt, from: &str) -> (String, String) {
    let failure = changes(bolt, from).unwrap_err();
    (last_word(&failure), failure.message)
}

#[test]
fn a_consumer_that_polls_in_batches_goes_on_from_inside_a_transaction_of_ten_thousand_changes() {
    simulate(async {
        let cluster = recording(1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        let start = position(bolt, "current");
        assert_eq!(
            bolt.query("UNWIND range(1, 5000) AS k CREATE (n:Item {k: k})-[:SELF]->(n)"),
            ""
        );
        bolt.query("CREATE (:Last)");
        let (mut from, mut polled) = (start.clone(), Vec::new());
        while let more = poll(bolt, &mut from, 700)
            && !more.is_empty()
        {
            polled.extend(more);
        }
        assert!(polled.iter().map(|change| change.seq).eq((0..10_000).chain([0])));
        assert!(polled == changes(bolt, &start).unwrap());
        assert_eq!(changes(bolt, &from).unwrap(), []);

        // The statement would fail at a change that the consumer has discarded.
        let failing = "CALL db.cdc.query($from) YIELD seq RETURN 1 / (9000 - seq)";
        assert_eq!(
            last_word(&bolt.table(failing, &after(&start)).unwrap_err()),
            "ArithmeticError"
        );
        bolt.ask(RUN, &[failing.into(), Value::Map(after(&start)), map([])])
            .unwrap();
        bolt.ask(PULL, &[map([("n", 1.into())])]).unwrap();
        bolt.ask(DISCARD, &[map([("n", (-1).into())])]).unwrap();
    });
}

#[test]
fn bad_positions_and_a_pause_are_refused_with_what_to_do() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        let (code, message) = refusal(bolt, "");
        assert!(
            code == "Disabled" && message.contains("kotoba changes enable"),
            "{message}"
        );
        enable(&cluster, HOUR_S).await;
        let start = position(bolt, "earliest");
        bolt.query("CREATE (:Item)");
        for (from, words) in [
            ("nonsense".to_owned(), "is not a position"),
            (start[1..].to_owned(), "is not a position"),
            (Position::after(9).to_text("other"), "another cluster"),
            (Position::after(1 << 60).to_text(CLUSTER), "never issued"),
            (Position::after(u64::MAX).to_text(CLUSTER), "never issued"),
        ] {
            let (code, message) = refusal(bolt, &from);
            assert!(code == "InvalidIdentifier" && message.contains(words), "{message}");
        }
        let too_long = ChangeCalls(cluster.client()).set_changes(u32::MAX).await.unwrap_err();
        assert!(too_long.to_string().contains("a week"), "{too_long}");
        enable(&cluster, 2 * HOUR_S).await;
        assert_eq!(changes(bolt, &start).unwrap().len(), 1);

        outcome_of(&cluster, "changes disable").await.unwrap();
        assert_eq!(refusal(bolt, &start).0, "Disabled");
        bolt.query("CREATE (:Unseen)");
        outcome_of(&cluster, "changes enable").await.unwrap();
        let ((code, message), earliest) = (refusal(bolt, &start), position(bolt, "earliest"));
        assert!(code == "ScanFailure" && message.contains(&earliest), "{message}");
        assert_eq!(changes(bolt, &earliest).unwrap(), []);
    });
}

/// Moves the cluster's time, and writes so that the timeline has it.
async fn let_minutes_pass(cluster: &Cluster, bolt: &mut Bolt, minutes: i64) {
    let_minutes_pass_beside(cluster, bolt, minutes, &["MERGE (n:Clock) SET n.tick = rand()"]).await;
}

async fn let_minutes_pass_beside(cluster: &Cluster, bolt: &mut Bolt, minutes: i64, statements: &[&str]) {
    cluster.clock(1).set_ahead_ms(minutes * 60_000);
    let timeline = cluster.running(1).meta_client.timeline.clone();
    let wanted_ms = cluster.running(1).clock.now_ms();
    let bolt = std::cell::RefCell::new(bolt);
    until("the new time in the timeline", || async {
        for statement in statements {
            bolt.borrow_mut().query(statement);
        }
        let newest = timeline
            .read(|_, view| kotoba_state::meta::timeline::newest(view))
            .await
            .unwrap();
        ensure(newest.is_some_and(|mark| mark.time_ms >= wanted_ms), String::new)
    })
    .await;
}

async fn becomes_too_old(bolt: &mut Bolt, from: &str) {
    let bolt = std::cell::RefCell::new(bolt);
    let failure = until("a refusal", || async {
        changes(&mut bolt.borrow_mut(), from).err().ok_or("it is served")
    })
    .await;
    assert_eq!(last_word(&failure), "ScanFailure");
}

#[test]
fn the_current_position_and_the_last_transaction_stand_still_without_changes_and_do_not_expire() {
    simulate(async {
        let cluster = recording(1).await;
        crate::databases::wait_for_level(&cluster).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        let start = position(bolt, "current");
        assert_eq!(position(bolt, "current"), start);
        bolt.query("CREATE (:Item)-[:TO]->(:Item)");
        let current = position(bolt, "current");
        bolt.query("MATCH (n) RETURN count(n)");
        bolt.query("CREATE INDEX FOR (n:Item) ON (n.k)");
        bolt.query("CALL db.awaitIndexes()");
        assert_eq!(position(bolt, "current"), current);
        assert_eq!(changes(bolt, &current).unwrap(), []);
        let last = changes(bolt, &start).unwrap().pop().unwrap();
        let shown = bolt.query("SHOW DATABASE neo4j YIELD lastCommittedTxn");
        assert_eq!(shown, last.tx_id.to_string());

        // The position moves on when it is old by the member's clock, although nothing is written.
        let timeline = cluster.running(1).meta_client.timeline.clone();
        until("a mark after the last change", || async {
            let newest = timeline.read(|_, view| kotoba_state::meta::timeline::newest(view));
            let is_later = newest.await.unwrap().is_some_and(|mark| mark.at.0 > last.tx_id as u64);
            ensure(is_later, String::new)
        })
        .await;
        cluster.clock(1).set_ahead_ms(10 * 60_000);
        assert_ne!(position(bolt, "current"), current);

        // A consumer that follows the current position outlasts the retention, although nothing is changed.
        let mut from = current.clone();
        for minutes in [40, 80, 120] {
            let statements = ["CREATE INDEX idle FOR (n:Idle) ON (n.k)", "DROP INDEX idle"];
            let_minutes_pass_beside(&cluster, bolt, minutes, &statements).await;
            assert_eq!(poll(bolt, &mut from, 10), []);
        }
        becomes_too_old(bolt, &current).await;
        assert_eq!(changes(bolt, &from).unwrap(), []);
    });
}

#[test]
fn changes_outlive_the_history_and_go_after_their_retention_or_when_a_disk_is_full() {
    simulate(async {
        let cluster = recording(1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        let start = position(bolt, "current");
        bolt.query("CREATE (:Early)");
        let_minutes_pass(&cluster, bolt, 0).await;
        let_minutes_pass(&cluster, bolt, 40).await;
        let middle = position(bolt, "current");
        bolt.query("CREATE (:Late)");
        let_minutes_pass(&cluster, bolt, 41).await;
        let_minutes_pass(&cluster, bolt, 80).await;
        becomes_too_old(bolt, &start).await;
        let earliest = position(bolt, "earliest");
        let kept = changes(bolt, &earliest).unwrap();
        let kept = format!("{kept:?}");
        assert!(kept.contains("Late") && !kept.contains("Early"), "{kept}");
        assert!(changes(bolt, &middle).is_ok());

        cluster.volume(1).fill();
        health_says(&cluster, false, "changes are kept only for storage.history_retention_s").await;
        becomes_too_old(bolt, &middle).await;
        let earliest = position(bolt, "earliest");
        assert!(changes(bolt, &earliest).is_ok());
    });
}

#[test]
fn the_command_prints_changes_from_a_position_or_a_timestamp() {
    simulate(async {
        let cluster = recording(1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE (:Person {name: 'A\\u001b[31mda'})");
        bolt.query("MATCH (n) CREATE (n)-[:KNOWS]->(n)");
        bolt.query("MATCH (n) DETACH DELETE n");
        let all = outcome_of(&cluster, "changes --after earliest --no-wait")
            .await
            .unwrap();
        let verbs = Vec::from_iter(all.lines().map(|line| line.split("  ").nth(2).unwrap()));
        assert_eq!(verbs, ["created", "created", "deleted", "deleted"]);
        assert!(all.contains(":KNOWS]->(") && !all.contains('\u{1b}'), "{all}");
        let first = outcome_of(&cluster, "changes --after earliest --limit 1 -o json")
            .await
            .unwrap();
        let first: serde_json::Value = serde_json::from_str(&first).unwrap();
        for after in [first["id"].as_str().unwrap().to_owned(), first["txId"].to_string()] {
            let rest = outcome_of(&cluster, &format!("changes --after {after} --limit 3"))
                .await
                .unwrap();
            // The time of a commit may still change until the timeline has it.
            let what = |line: &'_ str| line.splitn(3, "  ").last().map(str::to_owned);
            assert!(rest.lines().map(what).eq(all.lines().skip(1).map(what)), "{rest}");
        }
        let refusal = outcome_of(&cluster, "changes --after 2027-01-14T09:30")
            .await
            .unwrap_err();
        assert!(refusal.contains("with its offset"), "{refusal}");
    });
}

#[test]
fn a_consumer_at_the_level_eventual_gets_each_change_once() {
    simulate(async {
        let cluster = recording(3).await;
        let writer = &mut Bolt::connect(cluster.bolt(1));
        let mut consumers = [1, 2, 3].map(|member| Bolt::connect_at_level(cluster.bolt(member), "eventual"));
        let mut from = position(writer, "current");
        let mut delivered = 0;
        for round in 0..30 {
            assert_eq!(writer.query("CREATE (:Item)"), "");
            // Every other change is taken at the level Strong, whose position is ahead of all closed snapshots.
            if round % 2 == 0 {
                delivered += poll(writer, &mut from, 100).len();
            }
            let consumer = &mut consumers[round % 3];
            consumer.ask(BEGIN, &[map([("mode", "r".into())])]).unwrap();
            let current = position(consumer, "current");
            delivered += changes(consumer, &from).unwrap().len();
            consumer.ask(COMMIT, &[]).unwrap();
            from = current;
        }
        assert_eq!(delivered + poll(writer, &mut from, 100).len(), 30);

        // A transaction that has read the graph keeps its snapshot, and must not move the consumer back.
        let consumer = &mut consumers[0];
        consumer.ask(BEGIN, &[map([("mode", "r".into())])]).unwrap();
        consumer.query("MATCH (n) RETURN count(n)");
        assert_eq!(writer.query("CREATE (:Item)"), "");
        let ahead = position(writer, "current");
        assert_eq!(consumer.query(&format!("CALL db.cdc.query('{ahead}')")), "Outdated");
    });
}

#[test]
fn only_cypher_25_gives_the_time_of_the_current_position() {
    simulate(async {
        let cluster = recording(1).await;
        crate::databases::wait_for_level(&cluster).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE (:Item)");
        let comparison = "CALL db.cdc.earliest() YIELD id AS start CALL db.cdc.query(start) YIELD metadata \
            CALL db.cdc.current() YIELD txCommitTime \
            RETURN abs(txCommitTime.epochMillis - metadata.txCommitTime.epochMillis) < 2000";
        assert_eq!(bolt.query(&format!("CYPHER 25 {comparison}")), "true");
        assert_eq!(bolt.query(&format!("CYPHER 5 {comparison}")), "SyntaxError");
    });
}
