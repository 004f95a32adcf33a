//! Which member holds the projections, and what happens when it goes away.

use kotoba_harness::bolt::{Bolt, PULL, RUN, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{ensure, run, until};
use kotoba_state::ids::MemberId;

use super::{ENDLESS, PROJECT_RING, cluster_of, create_ring, failure_of, host_and_other, reserved_bytes};
use crate::databases::{create, query_in, run_in};

const EXISTS: &str = "RETURN gds.graph.exists('ring')";

pub async fn start_endless_job(cluster: &Cluster, member: u64) -> Bolt {
    let mut bolt = Bolt::connect(cluster.bolt(member));
    bolt.ask(RUN, &[ENDLESS.into(), map([]), map([])]).unwrap();
    bolt.send(PULL, &[map([("n", (-1).into())])]);
    until_answer(
        cluster,
        member,
        "CALL gds.listProgress('endless') YIELD status",
        "'RUNNING'",
    )
    .await;
    bolt
}

pub async fn until_answer(cluster: &Cluster, member: u64, statement: &str, expected: &str) {
    until(statement, || async {
        let answer = Bolt::connect(cluster.bolt(member)).query(statement);
        ensure(answer == expected, || answer)
    })
    .await;
}

#[test]
fn a_job_fails_with_its_host_and_another_member_takes_over() {
    run(async {
        let mut cluster = cluster_of(Pace::with_quick_detection(), 3).await;
        create_ring(&mut Bolt::connect(cluster.bolt(1)), 50);
        let (host, other) = host_and_other(&cluster);
        let mut waiting = start_endless_job(&cluster, other).await;
        cluster.crash(host).await;
        let failure = waiting.answer().unwrap_err();
        assert!(failure.code.starts_with("Neo.TransientError."), "{failure:?}");

        until_answer(&cluster, other, EXISTS, "false").await;
        let bolt = &mut Bolt::connect(cluster.bolt(other));
        let failure = failure_of(bolt, "CALL gds.wcc.stats('ring')");
        assert!(
            failure.contains("does not exist") && failure.contains("restarts or fails"),
            "{failure}"
        );
        assert_eq!(bolt.query(PROJECT_RING), "50, 100");
        assert_ne!(host_and_other(&cluster).0, host);

        cluster.start(host).await;
        cluster.ready().await;
        until_answer(&cluster, host, EXISTS, "true").await;
    });
}

#[test]
fn a_host_that_was_cut_off_drops_its_projections_and_a_job_ends_without_its_statement() {
    run(async {
        let mut cluster = cluster_of(Pace::with_quick_detection(), 3).await;
        create_ring(&mut Bolt::connect(cluster.bolt(1)), 50);
        let (host, other) = host_and_other(&cluster);
        let _waiting = start_endless_job(&cluster, other).await;
        cluster.crash(other).await;
        until_answer(&cluster, host, "CALL gds.listProgress() YIELD jobId", "").await;
        cluster.start(other).await;
        cluster.ready().await;

        cluster.links.isolate(MemberId(host));
        until_answer(&cluster, other, EXISTS, "false").await;
        assert!(reserved_bytes(&cluster, host) > 0);
        cluster.links.heal();
        until_answer(&cluster, host, EXISTS, "false").await;
        until_nothing_is_reserved(&cluster, host).await;
    });
}

async fn until_nothing_is_reserved(cluster: &Cluster, member: u64) {
    until("free memory", || async {
        let bytes = reserved_bytes(cluster, member);
        ensure(bytes == 0, || format!("{bytes} bytes"))
    })
    .await;
}

#[test]
fn an_idle_host_makes_way_for_a_larger_read_replica() {
    run(async {
        let mut cluster = cluster_of(Pace::default(), 1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        create_ring(bolt, 50);
        let replica = cluster.add_read_replica("").await;
        cluster.options(replica).algorithm_memory_bytes = Some(1 << 40);
        cluster.restart(replica).await;
        cluster.ready().await;
        until_answer(&cluster, replica, EXISTS, "true").await;
        assert_eq!(
            bolt.query("CALL gds.graph.project('second', '*', '*') YIELD nodeCount"),
            "50"
        );
        assert_eq!(host_and_other(&cluster).0, 1);

        assert_eq!(
            bolt.query("CALL gds.graph.drop(['ring', 'second']) YIELD nodeCount"),
            "50; 50"
        );
        assert_eq!(bolt.query(PROJECT_RING), "50, 100");
        assert_eq!(host_and_other(&cluster).0, replica);
        let written = "CALL gds.degree.write('ring', {writeProperty: 'degree'}) YIELD nodePropertiesWritten";
        assert_eq!(bolt.query(written), "50");
    });
}

#[test]
fn each_database_has_its_own_projections_and_they_end_with_it() {
    run(async {
        let cluster = cluster_of(Pace::default(), 3).await;
        create(&cluster, "shop").await;
        let project = "CALL gds.graph.project('g', '*', '*') YIELD nodeCount";
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        run_in(bolt, "neo4j", &["CREATE ()"]);
        run_in(bolt, "shop", &["CREATE ()-[:R]->()"]);
        for member in [1, 2, 3] {
            let bolt = &mut Bolt::connect(cluster.bolt(member));
            assert_eq!(["neo4j", "shop"].map(|name| query_in(bolt, name, project)), ["1", "2"]);
            run_in(bolt, "neo4j", &["CALL gds.graph.drop('g')"]);
            assert_eq!(query_in(bolt, "neo4j", "CALL gds.graph.list() YIELD database"), "");
            assert_eq!(
                query_in(bolt, "shop", "CALL gds.graph.drop('g') YIELD database"),
                "'shop'"
            );
        }
        run_in(bolt, "shop", &[project]);
        run_in(bolt, "system", &["CREATE OR REPLACE DATABASE shop"]);
        assert_eq!(query_in(bolt, "shop", "RETURN gds.graph.exists('g')"), "false");
        until_nothing_is_reserved(&cluster, host_and_other(&cluster).0).await;
    });
}

#[test]
fn the_algorithms_wait_for_the_end_of_an_upgrade() {
    run(async {
        let pace = Pace {
            highest_level: 2,
            ..Pace::default()
        };
        let cluster = Cluster::with(pace, 1, 1).await;
        let failure = failure_of(&mut Bolt::connect(cluster.bolt(1)), EXISTS);
        assert!(failure.contains("kotoba upgrade finish"), "{failure}");
    });
}
