//! A member caches what its statements read of partitions that it has no copy of.

use kotoba_harness::bolt::{Bolt, COMMIT};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::outcome_of;
use kotoba_harness::comparison::query;
use kotoba_harness::simulation::simulate;

const WRITER: u64 = 1;
const CREATE: [&str; 3] = [
    "CREATE CONSTRAINT FOR (n:N) REQUIRE n.id IS UNIQUE",
    "UNWIND range(0, 99) AS id CREATE (:N {id: id, n: 1})",
    "MATCH (a:N) UNWIND range(1, 3) AS step MATCH (b:N {id: (a.id + 7 * step) % 100}) CREATE (a)-[:T {n: 1}]->(b)",
];
/// Together these use every kind of extract.
const READS: [&str; 5] = [
    "MATCH (a:N {id: 0}) RETURN a.n",
    "MATCH (:N {id: 0})-[:T*2]->(b) RETURN count(*), sum(b.n)",
    "MATCH (:N {id: 0})-[r]-() RETURN count(*), sum(r.n)",
    "MATCH (a:N) RETURN sum(a.n), sum(a.id)",
    "UNWIND range(90, 110) AS id MATCH (a:N {id: id}) RETURN sum(a.id)",
];
/// Each of these changes the result of a read.
const WRITES: [&str; 5] = [
    "MATCH (a:N) SET a.n = a.n + 1",
    "MATCH (:N {id: 0})-[r]-() SET r.n = r.n + 1",
    "MATCH (a:N {id: 0}), (b:N {id: 7}) CREATE (b)-[:T {n: 1}]->(a), (a)-[:OTHER {n: 1}]->(b)",
    "CREATE (:N {id: 105, n: 1})",
    "MATCH (a:N {id: 105}) DELETE a",
];

/// A cluster with a graph, and a member that has no replica.
struct Reader {
    cluster: Cluster,
    number: u64,
    bolt: Bolt,
    writer: Bolt,
}

impl Reader {
    async fn new() -> Self {
        let mut cluster = Cluster::of(3).await;
        let number = cluster.add().await;
        cluster.join(number, WRITER).await.unwrap();
        cluster.ready().await;
        let mut writer = Bolt::connect(cluster.bolt(WRITER));
        for statement in CREATE {
            assert_eq!(query(&mut writer, statement), "");
        }
        let bolt = Bolt::connect(cluster.bolt(number));
        Reader {
            cluster,
            number,
            bolt,
            writer,
        }
    }

    fn metric(&self, name: &str) -> u64 {
        let mut registry = prometheus_client::registry::Registry::default();
        let gateway = self.cluster.running(self.number).gateway().unwrap();
        gateway.remote_caches().register(&mut registry);
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
        let prefix = format!("remote_cache_{name}_total ");
        text.lines()
            .find_map(|line| line.strip_prefix(&prefix)?.parse().ok())
            .unwrap()
    }

    /// The writer has a copy of everything, so its answers do not come from such a cache.
    fn read_all(&mut self) -> [String; 5] {
        READS.map(|read| {
            let answer = query(&mut self.bolt, read);
            assert_eq!(answer, query(&mut self.writer, read), "{read}");
            answer
        })
    }

    /// An intent that is resolved late removes an entry once more, so this takes a few runs.
    fn read_until_all_is_cached(&mut self) -> [String; 5] {
        for _ in 0..5 {
            let (hits, misses) = (self.metric("hits"), self.metric("misses"));
            let answers = self.read_all();
            if self.metric("misses") == misses {
                assert!(self.metric("hits") > hits + 100);
                return answers;
            }
        }
        panic!("the member keeps fetching");
    }

    fn check_all_writes(&mut self) {
        for write in WRITES {
            let before = self.read_until_all_is_cached();
            let invalidations = self.metric("invalidations");
            assert_eq!(query(&mut self.writer, write), "");
            assert_ne!(self.read_all(), before, "{write}");
            assert!(self.metric("invalidations") > invalidations, "{write}");
        }
    }
}

#[test]
fn repeated_reads_fetch_nothing_and_see_every_write() {
    simulate(async {
        let mut reader = Reader::new().await;
        reader.check_all_writes();
    });
}

#[test]
fn the_cache_is_replaced_after_a_change_of_leader_and_after_a_split() {
    simulate(async {
        let mut reader = Reader::new().await;
        reader.cluster.lead_all_from(2).await;
        reader.read_until_all_is_cached();
        let resets = reader.metric("resets");
        reader.cluster.crash(2).await;
        assert_eq!(query(&mut reader.writer, WRITES[0]), "");
        reader.read_until_all_is_cached();
        assert!(reader.metric("resets") > resets);

        reader.cluster.start(2).await;
        reader.cluster.ready().await;
        reader.read_until_all_is_cached();
        outcome_of(&reader.cluster, "scale --partitions 8 --wait")
            .await
            .unwrap();
        assert_eq!(query(&mut reader.writer, WRITES[0]), "");
        reader.read_all();
    });
}

#[test]
fn a_transaction_conflicts_with_a_write_to_what_it_has_read_from_the_cache() {
    simulate(async {
        let mut reader = Reader::new().await;
        let before = reader.read_until_all_is_cached();
        let misses = reader.metric("misses");
        reader.bolt.begin();
        assert_eq!(reader.bolt.query(READS[2]), before[2]);
        assert_eq!(reader.metric("misses"), misses);
        assert_eq!(query(&mut reader.writer, WRITES[2]), "");
        assert_eq!(reader.bolt.query("CREATE (:Note)"), "");
        let failure = reader.bolt.ask(COMMIT, &[]).unwrap_err();
        assert!(failure.code.starts_with("Neo.TransientError."), "{failure:?}");
    });
}
