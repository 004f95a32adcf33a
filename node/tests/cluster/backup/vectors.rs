//! Vectors and UUIDs keep their types in every copy of a graph.

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::kill;
use kotoba_harness::wait::run;

use super::follower::Pair;
use super::{command, done};
use crate::changes::recording;

const VALUES: &str = "LET values = {
    a: vector([-128, 127], 2, INT8), b: vector([-32768], 1, INT16), c: vector([70000], 1, INT32),
    d: vector([9223372036854775807], 1, INT64), e: vector([0.1, -0.0, 1e-45], 3, FLOAT32), f: vector([0.1, 1e300], 2, FLOAT64),
    id: uuid(-1, 2), mixed: [uuid(1, 2), vector([1, 2], 2, FLOAT32)], texts: ['a;b']}";

fn create_pair(cluster: &Cluster) {
    let text = format!("{VALUES} CREATE (n:A)-[r:T]->() SET n = values, r = values");
    assert_eq!(Bolt::connect(cluster.bolt(1)).query(&text), "");
}

fn equal_pairs(cluster: &Cluster) -> String {
    let text = format!("{VALUES} MATCH (n:A)-[r]->() WHERE properties(n) = values = properties(r) RETURN count(*)");
    Bolt::connect(cluster.bolt(1)).query(&text)
}

#[test]
fn a_backup_the_change_stream_and_a_follower_keep_them() {
    run(async {
        let source = recording(3).await;
        create_pair(&source);
        let pair = Pair::new(source, 1).await;
        assert_eq!(equal_pairs(&pair.follower), "1");
        create_pair(&pair.source);
        let following = pair.run();
        pair.caught_up().await;
        kill(following);
        assert_eq!(equal_pairs(&pair.follower), "2");
        pair.assert_equal().await;
        let events = format!(
            "{VALUES} CALL db.cdc.earliest() YIELD id CALL db.cdc.query(id) YIELD event
             FILTER event.state.after.properties = values RETURN count(*)"
        );
        assert_eq!(Bolt::connect(pair.source.bolt(1)).query(&events), "4");
    });
}

#[test]
fn exports_loads_and_migrations_keep_them() {
    run(async {
        let source = Cluster::of(1).await;
        let folder = tempfile::tempdir().unwrap();
        create_pair(&source);
        for line in ["export csv", "export parquet --format parquet"] {
            done(command(&source, folder.path(), line)).await;
        }
        let migrate = format!("migrate --from bolt://{}", source.bolt(1));
        for line in ["load csv", "load csv --initial", "load parquet", &migrate] {
            let target = Cluster::of(1).await;
            done(command(&target, folder.path(), line)).await;
            assert_eq!(equal_pairs(&target), "1", "{line}");
        }
    });
}
