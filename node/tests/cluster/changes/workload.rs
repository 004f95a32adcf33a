//! Clients that create, change and delete nodes and relationships across partitions.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use kotoba_harness::simulation::{lift_throttle, throttle};
use kotoba_harness::wait::until_count;
use kotoba_proto::{ClusterError, KotobaCluster};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

const CLIENTS: u64 = 3;
const KEYS: i64 = 30;
const STATEMENTS: [&str; 9] = [
    "MERGE (n:Item {k: $a}) SET n.v = $b",
    "MERGE (n:Item {k: $a}) MERGE (m:Item {k: $b}) CREATE (n)-[:TO {w: $a}]->(m)",
    "MATCH (n:Item {k: $a}), (m:Item {k: $b}) SET n.v = m.v, m.v = n.k",
    "MATCH (n:Item {k: $a}) SET n:Marked REMOVE n.v",
    "MATCH (n:Marked) WHERE n.k < $a REMOVE n:Marked",
    "MATCH (:Item {k: $a})-[r]-() SET r.w = $b",
    "MATCH (:Item {k: $a})-[r]->() WITH r LIMIT 1 DELETE r",
    "MATCH (n:Item {k: $a}) DETACH DELETE n",
    "CREATE (:Note {v: $a})",
];

pub struct Workload {
    clients: JoinSet<()>,
    stop: CancellationToken,
    committed: Arc<AtomicU64>,
}

/// Runs a statement to its end, and returns its bookmark.
pub async fn execute(client: &KotobaCluster, statement: &str, [a, b]: [i64; 2]) -> Result<u64, ClusterError> {
    let parameters = [("a".to_owned(), a.into()), ("b".to_owned(), b.into())];
    let mut records = client.run(statement, parameters.into()).await?;
    while records.next().await?.is_some() {}
    Ok(records.summary().map_or(0, |summary| summary.bookmark))
}

impl Workload {
    /// Failures are ignored, because the graph itself is what the changes are compared with.
    pub fn start(client: &KotobaCluster) -> Self {
        let (mut clients, stop, committed) = (JoinSet::new(), CancellationToken::new(), Arc::<AtomicU64>::default());
        for seed in 0..CLIENTS {
            let (client, stop, committed) = (client.clone(), stop.clone(), committed.clone());
            clients.spawn(async move {
                let mut random = StdRng::seed_from_u64(seed);
                while !stop.is_cancelled() {
                    throttle().await;
                    let statement = STATEMENTS[random.random_range(0..STATEMENTS.len())];
                    let keys = [(); 2].map(|()| random.random_range(0..KEYS));
                    committed.fetch_add(
                        execute(&client, statement, keys).await.is_ok().into(),
                        Ordering::Relaxed,
                    );
                }
            });
        }
        Workload {
            clients,
            stop,
            committed,
        }
    }

    pub async fn progress(&self, more: u64) {
        let committed = || self.committed.load(Ordering::Relaxed);
        until_count("committed statements", committed() + more, || async {
            lift_throttle();
            committed()
        })
        .await;
    }

    pub async fn finish(self) {
        self.stop.cancel();
        self.clients.join_all().await;
    }
}
