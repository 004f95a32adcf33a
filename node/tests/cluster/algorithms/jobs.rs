//! The memory of jobs, their cancellation, and results of many pages.

use std::time::Duration;

use kotoba_harness::bolt::{Bolt, last_word, map};
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{becomes, ensure, run, until};

use super::host::{start_endless_job, until_answer};
use super::{ENDLESS, PROJECT_RING, cluster_of, create_ring, failure_of, host_and_other, reserved_bytes};

const RUNNING_JOBS: &str = "CALL gds.listProgress() YIELD jobId";

#[test]
fn what_does_not_fit_is_refused_with_both_sizes_and_frees_its_memory() {
    run(async {
        let mut cluster = cluster_of(Pace::default(), 1).await;
        cluster.options(1).algorithm_memory_bytes = Some(1 << 20);
        cluster.restart(1).await;
        cluster.ready().await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        create_ring(bolt, 1_000);
        let of_projection = reserved_bytes(&cluster, 1);
        assert_eq!(
            bolt.query("CALL gds.graph.list() YIELD sizeInBytes"),
            of_projection.to_string()
        );

        let options = "{embeddingDimension: 1024, sudo: true}";
        let needed = bolt.query(&format!(
            "CALL gds.fastRP.stats.estimate('ring', {options}) YIELD requiredMemory"
        ));
        let failure = failure_of(bolt, &format!("CALL gds.fastRP.stats('ring', {options})"));
        let free = format!("free memory ({} KiB)", ((1 << 20) - of_projection) >> 10);
        for part in [needed.trim_matches('\''), &free, "algorithms.memory_mib"] {
            assert!(failure.contains(part), "{failure} lacks {part}");
        }
        let failure = failure_of(
            bolt,
            "UNWIND range(1, 100000) AS k RETURN gds.graph.project('large', k, k + 1)",
        );
        assert!(failure.contains("algorithms.memory_mib"), "{failure}");
        assert_eq!(reserved_bytes(&cluster, 1), of_projection);

        assert_eq!(
            bolt.query("CALL gds.fastRP.mutate('ring', {embeddingDimension: 8, mutateProperty: 'e'}) YIELD nodeCount"),
            "1000"
        );
        assert!(reserved_bytes(&cluster, 1) >= of_projection + 32_000);
        assert_eq!(bolt.query("CALL gds.graph.drop('ring') YIELD nodeCount"), "1000");
        assert_eq!(reserved_bytes(&cluster, 1), 0);
    });
}

#[test]
fn a_job_shows_its_progress_and_ends_with_its_statement() {
    run(async {
        let cluster = cluster_of(Pace::default(), 3).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        create_ring(bolt, 50);
        let (host, other) = host_and_other(&cluster);
        let of_projection = reserved_bytes(&cluster, host);
        // A job that is merely abandoned would end after five seconds.
        let ends_soon = async || {
            let is_free = || reserved_bytes(&cluster, host) == of_projection;
            assert!(becomes(is_free, Duration::from_secs(3)).await);
            until_answer(&cluster, host, RUNNING_JOBS, "").await;
        };
        for member in [host, other] {
            let mut terminated = start_endless_job(&cluster, member).await;
            assert!(reserved_bytes(&cluster, host) > of_projection);
            let id = bolt.query("SHOW TRANSACTIONS YIELD transactionId, currentQuery AS q WHERE q STARTS WITH 'CALL gds.node2vec' RETURN transactionId");
            bolt.query(&format!("TERMINATE TRANSACTIONS {id}"));
            assert_eq!(last_word(&terminated.answer().unwrap_err()), "Terminated");
            ends_soon().await;

            drop(start_endless_job(&cluster, member).await);
            ends_soon().await;

            let timed_out = Bolt::connect(cluster.bolt(member)).query_with(ENDLESS, map([("tx_timeout", 700.into())]));
            assert_eq!(
                last_word(&timed_out.unwrap_err()),
                "TransactionTimedOutClientConfiguration"
            );
            ends_soon().await;
        }

        let address = cluster.bolt(other);
        let slow = "CALL gds.node2vec.stream('ring', {iterations: 300, walkLength: 10, embeddingDimension: 8})";
        std::thread::spawn(move || Bolt::connect(address).query(slow));
        until("progress", || async {
            let shown = Bolt::connect(address).query("CALL gds.listProgress() YIELD taskName, progress");
            let is_under_way = shown.starts_with("'gds.node2vec.stream', '") && !shown.ends_with("'0%'");
            ensure(is_under_way, || shown)
        })
        .await;
    });
}

#[test]
fn results_and_inputs_of_many_pages_pass_between_members() {
    run(async {
        let cluster = cluster_of(Pace::default(), 3).await;
        create_ring(&mut Bolt::connect(cluster.bolt(1)), 100);
        let (host, other) = host_and_other(&cluster);
        let bolt = &mut Bolt::connect(cluster.bolt(other));
        let projected =
            "UNWIND range(0, 19999) AS k WITH gds.graph.project('chain', k, k + 1) AS made RETURN made.nodeCount";
        assert_eq!(bolt.query(projected), "20001");
        let stream = "CALL gds.degree.stream('chain') YIELD nodeId, score";
        assert_eq!(
            bolt.query(&format!("{stream} RETURN count(DISTINCT nodeId), sum(score)")),
            "20001, 20000.0"
        );
        assert_eq!(bolt.query(&format!("{stream} RETURN nodeId LIMIT 2")), "0; 1");
        until_answer(&cluster, host, RUNNING_JOBS, "").await;

        let failure = failure_of(
            bolt,
            "UNWIND range(1, 100) AS k RETURN k, gds.graph.project('g' + k, 1, 2)",
        );
        assert!(failure.contains("at most 32 projections"), "{failure}");
        until_answer(&cluster, host, RUNNING_JOBS, "").await;

        // These numbers are no nodes of the database, so there is no path of them.
        let path = "CALL gds.shortestPath.dijkstra.stream('chain', {sourceNode: 1, targetNode: 3}) YIELD nodeIds, path";
        assert_eq!(bolt.query(path), "[1, 2, 3], null");
        // More rows than there may be jobs call one each.
        let per_row = "MATCH (a:Stop {k: 0}), (b:Stop) UNWIND [1, 2] AS round
            CALL gds.shortestPath.dijkstra.stream('ring', {sourceNode: a, targetNode: b}) YIELD path RETURN sum(length(path))";
        assert_eq!(bolt.query(per_row), "5000");
    });
}

#[test]
fn a_small_label_is_read_without_the_other_relationships_and_at_the_time_that_is_asked_for() {
    run(async {
        let cluster = cluster_of(Pace::default(), 1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        create_ring(bolt, 500);
        let (_, bookmark) = bolt
            .query_with("MATCH (n:Stop) WHERE n.k < 5 SET n:Few", map([]))
            .unwrap();
        assert_eq!(bolt.query("MATCH (n:Few {k: 2}) DETACH DELETE n"), "");
        let project =
            |name| format!("CALL gds.graph.project('{name}', 'Few', 'NEXT') YIELD nodeCount, relationshipCount");
        assert_eq!(bolt.query(&project("present")), "4, 2");
        let past = map([("tx_metadata", map([("kotoba.asOf", bookmark)])), ("mode", "r".into())]);
        assert_eq!(bolt.query_with(&project("past"), past).unwrap().0, "5, 4");
        assert_eq!(bolt.query("CREATE ()-[:ELSEWHERE]->()"), "");
        assert_eq!(
            bolt.query("CALL gds.graph.project('g', 'Few', 'ELSEWHERE') YIELD relationshipCount"),
            "0"
        );
        let of_unused_type = "CALL gds.graph.project('h', 'Few', 'NOWHERE') YIELD nodeCount, relationshipCount";
        assert_eq!(bolt.query(of_unused_type), "4, 0");
        assert!(failure_of(bolt, PROJECT_RING).contains("already exists"));
    });
}
