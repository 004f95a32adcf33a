//! The mode `write`, and statements that change a projection.

use kotoba_harness::bolt::{Bolt, COMMIT, ROLLBACK};
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::run;

use super::host::until_answer;
use super::{cluster_of, create_ring, failure_of, host_and_other};

#[test]
fn results_are_written_like_any_data_and_deleted_nodes_are_skipped() {
    run(async {
        let cluster = cluster_of(Pace::default(), 3).await;
        create_ring(&mut Bolt::connect(cluster.bolt(1)), 300);
        let bolt = &mut Bolt::connect(cluster.bolt(host_and_other(&cluster).1));
        for statement in [
            "CREATE INDEX FOR (n:Stop) ON (n.degree)",
            "CREATE CONSTRAINT FOR (n:Stop) REQUIRE n.same IS UNIQUE",
            "MATCH (n:Stop {k: 7}) DETACH DELETE n",
        ] {
            assert_eq!(bolt.query(statement), "");
        }
        // Neo4j's drivers run a statement in an explicit transaction by default. Its rollback does not undo the batches.
        bolt.begin();
        assert_eq!(
            bolt.query("CALL gds.degree.write('ring', {writeProperty: 'degree'}) YIELD nodePropertiesWritten"),
            "299"
        );
        bolt.ask(ROLLBACK, &[]).unwrap();
        assert_eq!(
            bolt.query("MATCH (n:Stop {degree: 2.0}) RETURN count(n), count(n.k)"),
            "299, 299"
        );

        // These take several pages and batches.
        let embeddings =
            "CALL gds.fastRP.write('ring', {embeddingDimension: 256, writeProperty: 'e'}) YIELD nodePropertiesWritten";
        assert_eq!(bolt.query(embeddings), "299");
        assert_eq!(
            bolt.query("MATCH (n:Stop) RETURN sum(size(n.e))"),
            (299 * 256).to_string()
        );
        let similar = "CALL gds.nodeSimilarity.write('ring', {writeRelationshipType: 'LIKE', writeProperty: 'score'})
            YIELD relationshipsWritten";
        assert_eq!(bolt.query(similar), "596");
        assert_eq!(bolt.query("MATCH ()-[r:LIKE]->() RETURN count(r.score)"), "596");

        let failure = failure_of(bolt, "CALL gds.wcc.write('ring', {writeProperty: 'same'})");
        assert!(failure.contains("ConstraintValidationFailed"), "{failure}");
        let failure = failure_of(
            bolt,
            "CREATE () WITH 1 AS one CALL gds.wcc.write('ring', {writeProperty: 'c'}) YIELD componentCount RETURN 1",
        );
        assert!(failure.contains("has written already"), "{failure}");
        assert_eq!(
            bolt.query("CALL kotoba.checkIndexes() YIELD missing, surplus RETURN sum(missing + surplus)"),
            "0"
        );
    });
}

#[test]
fn a_statement_that_has_changed_a_projection_does_not_run_again() {
    run(async {
        let cluster = cluster_of(Pace::default(), 1).await;
        let holder = &mut Bolt::connect(cluster.bolt(1));
        create_ring(holder, 10);
        holder.begin();
        assert_eq!(
            holder.query("MATCH (n:Stop {k: 0}) CALL apoc.lock.nodes([n]) SET n.visits = 1"),
            ""
        );
        let address = cluster.bolt(1);
        let statement =
            "MATCH (n:Stop {k: 0}) CALL gds.degree.mutate('ring', {mutateProperty: 'degree'}) YIELD mutateMillis
            SET n.visits = coalesce(n.visits, 0) + 1";
        let loser = std::thread::spawn(move || failure_of(&mut Bolt::connect(address), statement));
        until_answer(
            &cluster,
            1,
            "CALL gds.graph.list() YIELD schema RETURN keys(schema.nodes.Stop)",
            "['degree']",
        )
        .await;
        holder.ask(COMMIT, &[]).unwrap();
        // A second run would fail because the property exists, so no client may be told to repeat the statement either.
        let failure = loser.join().unwrap();
        assert!(
            failure.contains("ExecutionFailed") && failure.contains("conflict"),
            "{failure}"
        );
    });
}
