//! The metadata of transactions in the change stream. `security/authors.rs` tests the users.

use std::collections::BTreeSet;

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, PULL, RUN, map, rows_text};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::until;
use kotoba_proto::cluster::ChangeCalls;
use kotoba_state::ids::MemberId;

use super::{HOUR_S, after, field, position, recording, text};
use crate::databases::{create, query_in, run_in, wait_for_level};

const WRITERS: i64 = 12;

fn tagged(tag: Value) -> Value {
    map([("tx_metadata", map([("tag", tag)]))])
}

/// Returns the name of each changed node with the metadata of its transaction.
fn authors(bolt: &mut Bolt, from: &str, selectors: &str) -> String {
    let statement = format!(
        "CALL db.cdc.query($from, {selectors}) YIELD event, metadata \
         RETURN event.state.after.properties.name, metadata.txMetadata"
    );
    rows_text(&bolt.table(&statement, &after(from)).unwrap().1)
}

#[test]
fn every_way_to_give_metadata_reaches_the_events_and_the_selectors() {
    simulate(async {
        let cluster = recording(1).await;
        wait_for_level(&cluster).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        let start = position(bolt, "current");
        bolt.query_with("CREATE ({name: 'auto'})", tagged(1.into())).unwrap();
        bolt.query("CREATE ({name: 'plain'})");
        bolt.ask(BEGIN, &[tagged(map([("nested", Value::Null)]))]).unwrap();
        bolt.query("CREATE ({name: 'explicit'})");
        assert_eq!(bolt.query("CALL tx.getMetaData()"), "{tag: {nested: null}}");
        bolt.ask(COMMIT, &[]).unwrap();
        let replaced = "CREATE ({name: 'set'}) WITH 1 AS one CALL tx.setMetaData({tag: 2, app: 'shop'})";
        bolt.query_with(replaced, tagged(1.into())).unwrap();
        let batches = "UNWIND ['b1', 'b2'] AS name CALL (name) { CREATE ({name: name}) } IN TRANSACTIONS OF 1 ROW";
        bolt.query_with(batches, tagged(2.into())).unwrap();
        let large = map([("tag", 3.into()), ("trace", "x".repeat(1 << 20).as_str().into())]);
        bolt.query_with("CREATE ({name: 'large'})", map([("tx_metadata", large)]))
            .unwrap();
        let unchanged = "MATCH (n {name: 'plain'}) SET n.name = 'plain'";
        bolt.query_with(unchanged, tagged(4.into())).unwrap();

        assert_eq!(
            authors(bolt, &start, "[]"),
            "'auto', {tag: 1}; 'plain', {}; 'explicit', {tag: {nested: null}}; 'set', {app: 'shop', tag: 2}; \
             'b1', {tag: 2}; 'b2', {tag: 2}; 'large', {_omitted: 1, tag: 3}"
        );
        for (selector, expected) in [
            ("txMetadata: {tag: 1.0}", "'auto', {tag: 1}"),
            ("txMetadata: {tag: 2, app: 'shop'}", "'set', {app: 'shop', tag: 2}"),
            ("txMetadata: {tag: {nested: null}}", "'explicit', {tag: {nested: null}}"),
            ("txMetadata: {tag: 1}, operation: 'd'", ""),
            ("txMetadata: {tag: 4}", ""),
            ("executingUser: 'ada'", ""),
        ] {
            let selectors = format!("[{{select: 'e', {selector}}}]");
            assert_eq!(authors(bolt, &start, &selectors), expected, "{selector}");
        }
    });
}

#[test]
fn a_statement_keeps_its_metadata_when_it_runs_again_in_the_replacement_of_its_database() {
    simulate(async {
        let cluster = recording(1).await;
        create(&cluster, "shop").await;
        let [mut writer, mut admin] = [(); 2].map(|()| Bolt::connect(cluster.bolt(1)));
        let extra = map([("db", "shop".into()), ("tx_metadata", map([("tag", 1.into())]))]);
        writer.ask(RUN, &["CREATE (:Item)".into(), map([]), extra]).unwrap();
        run_in(&mut admin, "system", &["CREATE OR REPLACE DATABASE shop"]);
        writer.ask(PULL, &[map([("n", (-1).into())])]).unwrap();
        let recorded =
            "CALL db.cdc.earliest() YIELD id CALL db.cdc.query(id) YIELD metadata RETURN metadata.txMetadata";
        assert_eq!(query_in(&mut admin, "shop", recorded), "{tag: 1}");
    });
}

/// Sends one statement of each writer before it reads any answer, so that the statements could share a commit.
///
/// Each entity has the tag of its writer's metadata. Returns the number of changes.
fn write_side_by_side(cluster: &Cluster, member: u64) -> usize {
    let statement = "UNWIND range(1, 2) AS k CREATE ({tag: $tag})-[:TO {tag: $tag}]->({tag: $tag})";
    let mut writers = Vec::from_iter((0..WRITERS).map(|_| Bolt::connect(cluster.bolt(member))));
    for (number, bolt) in (0..).zip(&mut writers) {
        // Some writers have the same metadata, and some have none.
        let (tag, extra) = match number % 4 {
            0 => (Value::Null, map([])),
            tag => (tag.into(), tagged(tag.into())),
        };
        bolt.send(RUN, &[statement.into(), map([("tag", tag)]), extra]);
        bolt.send(PULL, &[map([("n", (-1).into())])]);
    }
    for bolt in &mut writers {
        bolt.answer().unwrap();
        bolt.answer().unwrap();
    }
    6 * writers.len()
}

/// Reads in batches that end inside transactions. Returns the number of changes and that of their transactions.
fn check_tags(bolt: &mut Bolt, start: &str) -> Result<(usize, usize), String> {
    let batch = "CALL db.cdc.query($from) YIELD id, txId, metadata, event \
        RETURN {id: id, txId: txId, written: event.state.after.properties.tag, recorded: metadata.txMetadata.tag} LIMIT 5";
    let (mut from, mut count, mut transactions) = (start.to_owned(), 0, BTreeSet::new());
    loop {
        let (_, rows) = bolt.table(batch, &after(&from)).map_err(|failure| failure.message)?;
        if rows.is_empty() {
            return Ok((count, transactions.len()));
        }
        for mut row in rows {
            let change = row.remove(0).into_value().unwrap();
            assert_eq!(field(&change, "recorded"), field(&change, "written"), "{change:?}");
            transactions.insert(format!("{:?}", field(&change, "txId")));
            from = text(field(&change, "id"));
            count += 1;
        }
    }
}

#[test]
fn each_change_keeps_the_metadata_of_its_writer_through_shared_commits_a_split_and_a_crash() {
    simulate(async {
        let mut cluster = recording(3).await;
        wait_for_level(&cluster).await;
        let start = position(&mut Bolt::connect(cluster.bolt(1)), "current");
        let mut written = write_side_by_side(&cluster, 1);
        crate::splits::scale(&cluster, 8).await;
        written += write_side_by_side(&cluster, 2);
        cluster.crash(1).await;
        let (count, transactions) = until("the changes", || async {
            check_tags(&mut Bolt::connect(cluster.bolt(3)), &start)
        })
        .await;
        assert_eq!(count, written);
        assert!(transactions < 2 * WRITERS as usize, "no commit was shared");

        cluster.start(1).await;
        cluster.ready().await;
        crate::splits::scale(&cluster, 4).await;
        let merged = check_tags(&mut Bolt::connect(cluster.bolt(1)), &start);
        assert_eq!(merged, Ok((count, transactions)));
        cluster.agree().await;
    });
}

#[test]
fn a_member_whose_catalogue_lags_commits_nothing_without_its_author() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        wait_for_level(&cluster).await;
        let leader = cluster.meta_leader().await;
        let lagging = leader % 3 + 1;
        let bolt = &mut Bolt::connect(cluster.bolt(lagging));
        run_in(bolt, "system", &["CREATE DATABASE shop WAIT"]);
        for database in ["neo4j", "shop"] {
            run_in(bolt, database, &["CREATE (:Item)"]);
        }
        cluster.lead_all_from(leader).await;
        let mut open = ["neo4j", "shop"].map(|database| {
            let mut bolt = Bolt::connect(cluster.bolt(lagging));
            let metadata = map([("tag", 1.into())]);
            bolt.ask(BEGIN, &[map([("db", database.into()), ("tx_metadata", metadata)])])
                .unwrap();
            assert_eq!(bolt.query("CREATE (:Item)"), "");
            bolt
        });
        cluster.links.cut(MemberId(leader), MemberId(lagging));
        let changes = ChangeCalls(cluster.client_of(leader));
        changes.set_changes(HOUR_S).await.unwrap();
        assert!(!cluster.running(lagging).catalogue.get().changes.is_enabled());
        for bolt in &mut open {
            assert!(bolt.ask(COMMIT, &[]).is_err());
        }
    });
}
