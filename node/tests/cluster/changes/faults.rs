//! The changes, replayed into a model, equal the graph as of every position that is checked, while members crash, partitions move
//! and split, and indexes are built.

use std::collections::BTreeMap;

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::until;

use super::workload::{Workload, execute};
use super::{Change, after, changes_of, field, position, recording, text};

const GRAPH: &str = "CALL () { MATCH (x) RETURN x UNION ALL MATCH ()-[x]->() RETURN x } \
    RETURN elementId(x) AS id, cid(x) ORDER BY id";
/// A small batch makes the consumer go on from inside transactions.
const BATCH: &str =
    "CALL db.cdc.query($from) YIELD id, txId, seq, metadata, event RETURN id, txId, seq, metadata, event LIMIT 23";

/// The consumer checks the whole graph for each batch, so it may never catch up with running writers.
const BATCHES_BESIDE_WRITERS: usize = 6;

/// The content id of each entity, by its element id.
#[derive(Default)]
struct Consumer {
    position: String,
    entities: BTreeMap<String, String>,
    last: (i64, i64),
    checks: usize,
}

impl Consumer {
    fn apply(&mut self, change: Change) {
        let follows = (change.tx_id, change.seq) == (self.last.0, self.last.1 + 1)
            || (change.tx_id > self.last.0 && change.seq == 0);
        assert!(follows, "{change:?} after {:?}", self.last);
        let id = text(field(&change.event, "elementId"));
        let [before, after] = ["state.before.cid", "state.after.cid"].map(|path| {
            let cid = field(&change.event, path);
            (*cid != Value::Null).then(|| text(cid))
        });
        assert_eq!(self.entities.remove(&id), before, "{change:?}");
        if *field(&change.event, "eventType") == "r".into() {
            for end in ["start.elementId", "end.elementId"] {
                assert!(
                    self.entities.contains_key(&text(field(&change.event, end))),
                    "{change:?}"
                );
            }
        }
        self.entities.extend(after.map(|cid| (id, cid)));
        (self.position, self.last) = (change.id, (change.tx_id, change.seq));
    }

    fn check(&mut self, bolt: &mut Bolt, as_of: i64) -> Result<(), String> {
        let extra = map([("tx_metadata", map([("kotoba.asOf", as_of.into())]))]);
        let (graph, _) = bolt.query_with(GRAPH, extra).map_err(|failure| failure.message)?;
        let model = Vec::from_iter(self.entities.iter().map(|(id, cid)| format!("'{id}', '{cid}'")));
        assert_eq!(graph, model.join("; "), "as of {as_of}");
        self.checks += 1;
        Ok(())
    }

    /// Reads up to the present or the limit, and checks the first end of a transaction in each batch.
    fn catch_up(&mut self, bolt: &mut Bolt, max_batches: usize) -> Result<(), String> {
        for _ in 0..max_batches {
            let (_, rows) = bolt
                .table(BATCH, &after(&self.position))
                .map_err(|failure| failure.message)?;
            let (is_last, mut is_checked) = (rows.len() < 23, false);
            for change in changes_of(rows) {
                if change.seq == 0 && !std::mem::replace(&mut is_checked, true) {
                    self.check(bolt, change.tx_id - 1)?;
                }
                self.apply(change);
            }
            if is_last {
                break;
            }
        }
        Ok(())
    }
}

async fn catch_up(consumer: &mut Consumer, cluster: &Cluster, member: u64, max_batches: usize) {
    let consumer = std::cell::RefCell::new(consumer);
    until("the present", || async {
        consumer
            .borrow_mut()
            .catch_up(&mut Bolt::connect(cluster.bolt(member)), max_batches)
    })
    .await;
}

async fn replay_under_faults(rounds: u64) {
    let mut cluster = recording(3).await;
    let mut consumer = Consumer {
        position: position(&mut Bolt::connect(cluster.bolt(1)), "earliest"),
        ..Consumer::default()
    };
    for round in 0..rounds {
        let workload = Workload::start(&cluster.client());
        let (victim, other) = (round % 3 + 1, (round + 1) % 3 + 1);
        workload.progress(40).await;
        let index = [
            "CREATE INDEX byKey IF NOT EXISTS FOR (n:Item) ON (n.k)",
            "DROP INDEX byKey IF EXISTS",
        ];
        execute(&cluster.client(), index[round as usize % 2], [0, 0])
            .await
            .unwrap();
        cluster.crash(victim).await;
        catch_up(&mut consumer, &cluster, other, BATCHES_BESIDE_WRITERS).await;
        workload.progress(20).await;
        cluster.start(victim).await;
        cluster.ready().await;
        if round == 0 {
            crate::splits::begin_scaling(&cluster, 8).await;
            catch_up(&mut consumer, &cluster, other, BATCHES_BESIDE_WRITERS).await;
            crate::splits::wait_for_partitions(&cluster, 8).await;
        }
        if round == 1 {
            let joiner = cluster.add().await;
            cluster.join(joiner, other).await.unwrap();
            cluster.ready().await;
            assert!(cluster.rebalance(other).await > 0);
            catch_up(&mut consumer, &cluster, joiner, BATCHES_BESIDE_WRITERS).await;
            cluster.balanced().await;
        }
        workload.finish().await;
        catch_up(&mut consumer, &cluster, victim, usize::MAX).await;
    }
    let last = execute(&cluster.client(), "CREATE (:Last)", [0, 0]).await.unwrap();
    catch_up(&mut consumer, &cluster, 4, usize::MAX).await;
    consumer
        .check(&mut Bolt::connect(cluster.bolt(1)), last as i64)
        .unwrap();
    assert!(consumer.checks as u64 > 2 * rounds && consumer.last.0 == last as i64);
    cluster.agree().await;
}

#[test]
fn the_changes_equal_the_graph_under_crashes_moves_and_index_builds() {
    simulate(replay_under_faults(3));
}

#[test]
fn the_changes_equal_the_graph_under_many_crashes() {
    simulate(replay_under_faults(15));
}
