//! The repair of index entries that an earlier release has written into the wrong partition, or has not written at all.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use kotoba_graph::id::Slot;
use kotoba_graph::key::index::{marker, without_slot};
use kotoba_graph::schema::Schema;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::comparison::query;
use kotoba_harness::wait::run;
use kotoba_state::kv::{Key, Op};
use kotoba_transaction::{Coordinator, Writes};

use super::indexes::CHECK;

/// The first slot of the last of four partitions.
const LAST_PARTITION: u16 = 3_072;

/// Writes keys directly, as a faulty member did.
struct Store {
    coordinator: Coordinator,
    schema: Schema,
}

impl Store {
    fn of(cluster: &Cluster) -> Self {
        let member = cluster.running(1);
        let unused_incarnation = 1_000;
        let coordinator = Coordinator::new(
            member.me,
            unused_incarnation,
            member.timestamps.clone(),
            member.router.clone(),
            member.router.under_way.clone(),
            member.clock.clone(),
        );
        let schema = Schema::decode(&member.catalogue.get().schema.bytes, &[]).unwrap();
        Store { coordinator, schema }
    }

    async fn entries(&self, index: &str) -> Vec<(Key, Vec<u8>)> {
        let mut scans = self
            .schema
            .named(index)
            .unwrap()
            .stored_entries(Slot::FIRST, Slot::LAST, 10_000);
        let mut entries = Vec::new();
        while !scans.is_empty() {
            for answer in self.coordinator.begin().read(std::mem::take(&mut scans)).await.unwrap() {
                let (pairs, more) = answer.into_pairs().unwrap();
                entries.extend(pairs.iter().map(|(key, value)| (key.to_vec(), value.to_vec())));
                scans.extend(more);
            }
        }
        entries
    }

    async fn write(&self, key: Key, op: Op) {
        let mut writes = Writes::default();
        writes.writes.insert(key, op);
        self.coordinator.begin().commit(writes).await.unwrap();
    }

    /// Moves some entries of an index to the first partition.
    async fn misplace(&self, index: &str) {
        let entries = self.entries(index).await;
        let elsewhere = entries.into_iter().filter(|(key, _)| key[..2] != [0, 0]);
        for (key, value) in elsewhere.take(5) {
            self.write([&[0, 0], without_slot(&key)].concat(), Op::Put(value)).await;
            self.write(key, Op::Delete).await;
        }
    }
}

/// A unique constraint spreads the nodes over all partitions.
fn create_indexed_graph(bolt: &mut Bolt) {
    for text in [
        "CREATE CONSTRAINT id FOR (n:A) REQUIRE n.id IS UNIQUE",
        "CREATE INDEX `node's` FOR (n:A) ON (n.i)",
        "CREATE INDEX edge FOR ()-[r:T]-() ON (r.i)",
        "CALL db.awaitIndexes()",
        "UNWIND range(1, 40) AS i CREATE (n:A {id: i, i: i})-[:T {i: i}]->(n)",
    ] {
        assert_eq!(query(bolt, text), "", "{text}");
    }
}

#[test]
fn misplaced_missing_and_stale_entries_are_repaired_beside_a_writer() {
    run(async {
        let (cluster, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let [mut bolt, mut writer] = [1, 1].map(|member| Bolt::connect(cluster.bolt(member)));
        create_indexed_graph(&mut bolt);
        let store = Store::of(&cluster);
        let before_deletion = store.entries("id").await;
        bolt.query("MATCH (n:A) WHERE n.id > 38 DETACH DELETE n");
        for (key, value) in before_deletion {
            store.write(key, Op::Put(value)).await;
        }
        store.misplace("node's").await;
        store.misplace("edge").await;
        let (lost, _) = store.entries("node's").await.pop().unwrap();
        store.write(lost, Op::Delete).await;
        let constraint = store.schema.named("id").unwrap().id;
        let lost_marker = marker(Slot::new(LAST_PARTITION).unwrap(), constraint);
        store.write(lost_marker, Op::Delete).await;
        assert_eq!(bolt.query(CHECK), "3, 12, 12");
        let checked = ended(kotoba(&cluster, folder.path(), ["index", "check"])).await;
        assert!(!checked.status.success());
        assert!(stderr(&checked).contains("kotoba index repair"), "{}", stderr(&checked));

        let (has_ended, mut repair) = (
            AtomicBool::new(false),
            kotoba(&cluster, folder.path(), ["index", "repair"]),
        );
        let repaired = thread::scope(|scope| {
            let repairing = scope.spawn(|| {
                let output = repair.output();
                has_ended.store(true, Ordering::Relaxed);
                output.unwrap()
            });
            for id in (1..=10).cycle().take_while(|_| !has_ended.load(Ordering::Relaxed)) {
                let update = format!("MATCH (n:A {{id: {id}}})-[r]->() SET n.i = -n.i, r.i = -r.i");
                assert_eq!(query(&mut writer, &update), "");
                let duplicate = format!("CREATE (:A {{id: {id}}})");
                assert_eq!(query(&mut writer, &duplicate), "ConstraintValidationFailed");
            }
            repairing.join().unwrap()
        });
        assert!(repaired.status.success(), "{}", stderr(&repaired));
        assert_eq!(bolt.query(CHECK), "3, 0, 0");
        assert_eq!(bolt.query("MATCH (n:A) WHERE n.i > -99 RETURN count(n)"), "38");
        assert_eq!(bolt.query("CREATE (:A {id: 40})"), "");
    });
}

#[test]
fn a_search_entry_with_a_wrong_digest_fails_the_search_until_it_is_repaired() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE FULLTEXT INDEX t FOR (n:A) ON EACH [n.t]");
        bolt.query("CALL db.awaitIndexes()");
        bolt.query("CREATE (:A {t: 'word'})");
        let store = Store::of(&cluster);
        let (entry, _) = store.entries("t").await.pop().unwrap();
        store.write(entry, Op::Put(vec![0; 16])).await;
        let search = "CALL db.index.fulltext.queryNodes('t', 'word') YIELD node RETURN node.t";
        let message = bolt.table(search, &Default::default()).unwrap_err().message;
        assert!(message.contains("kotoba index check"), "{message}");
        assert_eq!(bolt.query(CHECK), "1, 1, 1");
        assert_eq!(bolt.query("CALL kotoba.repairIndex('t')"), "");
        assert_eq!(bolt.query(search), "'word'");
    });
}

#[test]
fn a_repair_names_the_duplicates_that_a_missing_entry_has_let_in() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE CONSTRAINT id FOR (n:A) REQUIRE n.id IS UNIQUE");
        bolt.query("CREATE (:A {id: 1, first: true})");
        let store = Store::of(&cluster);
        let (entry, _) = store.entries("id").await.pop().unwrap();
        store.write(entry, Op::Delete).await;
        assert_eq!(bolt.query("CREATE (:A {id: 1})"), "");

        let repair = "CALL kotoba.repairIndex('id')";
        let failure = bolt.table(repair, &Default::default()).unwrap_err();
        assert!(failure.message.contains("property `id` = 1"), "{}", failure.message);
        bolt.query("MATCH (n:A {first: true}) SET n.id = 2");
        assert_eq!(bolt.query(repair), "");
        assert_eq!(bolt.query(CHECK), "1, 0, 0");
        assert_eq!(bolt.query("CALL kotoba.repairIndex('other')"), "IndexNotFound");
    });
}
