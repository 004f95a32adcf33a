//! Samples, generated graphs and collapsed paths.

use kotoba_harness::bolt::Bolt;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::run;

use super::{cluster_of, create_ring, failure_of, reserved_bytes};

#[test]
fn the_ids_of_a_generated_graph_name_no_node_of_the_database() {
    run(async {
        let cluster = cluster_of(Pace::default(), 1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        assert_eq!(bolt.query("UNWIND range(1, 20000) AS k CREATE (:Real)"), "");
        // The stored id of a node in the first of the 4,096 slots is a small number. `id()` shows 2^50 + 4,096 times that.
        let small = "MATCH (n) WHERE id(n) % 4096 = 0 RETURN min((id(n) - toInteger(2 ^ 50)) / 4096)";
        let small: u32 = bolt.query(small).parse().unwrap();
        let generate = format!("CALL gds.graph.generate('random', {small} + 2, 1) YIELD name");
        assert_eq!(bolt.query(&generate), "'random'");

        let path = format!(
            "CALL gds.bfs.stream('random', {{sourceNode: {small}, targetNodes: [{small}]}}) YIELD nodeIds, path
             RETURN nodeIds, path, gds.util.asNode({small}), gds.util.asNodes(nodeIds)"
        );
        assert_eq!(bolt.query(&path), format!("[{small}], null, null, []"));

        bolt.query("CALL gds.graph.sample.rwr('sample', 'random', {samplingRatio: 1.0})");
        bolt.query("CALL gds.graph.filter('part', 'random', '*', '*')");
        for graph in ["random", "sample", "part"] {
            for write in [
                format!("CALL gds.degree.write('{graph}', {{writeProperty: 'degree'}})"),
                format!("CALL gds.graph.relationship.write('{graph}', 'REL')"),
                format!("CALL gds.graph.nodeLabel.write('{graph}', 'Unreal', {{nodeFilter: '*'}})"),
            ] {
                let failure = failure_of(bolt, &write);
                assert!(failure.contains("does not support `write`"), "{write}: {failure}");
            }
        }
    });
}

#[test]
fn a_derived_graph_that_does_not_fit_is_refused_and_frees_its_memory() {
    run(async {
        let mut cluster = cluster_of(Pace::default(), 1).await;
        cluster.options(1).algorithm_memory_bytes = Some(1 << 20);
        cluster.restart(1).await;
        cluster.ready().await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        let generate = "CALL gds.graph.generate('dense', 2000, 20, {relationshipSeed: 1}) YIELD relationships";
        assert_eq!(bolt.query(generate), "40000");
        let of_projection = reserved_bytes(&cluster, 1);
        for statement in [
            "CALL gds.graph.generate('large', 1000000000, 4)",
            "CALL gds.collapsePath.mutate('dense', {pathTemplates: [['REL', 'REL']], mutateRelationshipType: 'FAR'})",
            "UNWIND range(1, 9) AS k CALL gds.graph.sample.rwr('copy ' + k, 'dense', {samplingRatio: 1.0}) YIELD graphName RETURN 1",
        ] {
            let failure = failure_of(bolt, statement);
            assert!(failure.contains("algorithms.memory_mib"), "{statement}: {failure}");
        }
        let copies = "CALL gds.graph.list() YIELD graphName AS name WHERE name <> 'dense'
            CALL gds.graph.drop(name) YIELD nodeCount RETURN DISTINCT nodeCount";
        assert_eq!(bolt.query(copies), "2000");
        assert_eq!(reserved_bytes(&cluster, 1), of_projection);
    });
}

#[test]
fn collapsed_paths_stay_within_the_selected_labels_and_unusable_options_are_refused() {
    run(async {
        let cluster = cluster_of(Pace::default(), 1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        create_ring(bolt, 10);
        bolt.query("MATCH (n:Stop) WHERE n.k IN [3, 4, 5, 7] SET n:Few");
        bolt.query("CALL gds.graph.project('both', ['Stop', 'Few'], 'NEXT')");
        let collapse = |options: &str| {
            format!("CALL gds.collapsePath.mutate('both', {{mutateRelationshipType: 'FAR', {options}}})")
        };
        for (statement, phrase) in [
            (collapse("pathTemplates: []"), "must be a list of lists"),
            (collapse("pathTemplates: [[]]"), "must be a list of lists"),
            (collapse("pathTemplates: ['NEXT']"), "must be a list of lists"),
            (
                collapse("pathTemplates: [['NEXT']], relationshipTypes: []"),
                "not among",
            ),
            (
                "CALL gds.graph.sample.rwr('g', 'both', {startNodes: [1]})".into(),
                "do not exist",
            ),
            (
                "CALL gds.graph.sample.rwr('g', 'both', {nodeLabels: ['No']})".into(),
                "Could not find",
            ),
            (
                "CALL gds.graph.sample.rwr('g', 'both', {ratio: 1})".into(),
                "Unexpected configuration key",
            ),
            ("CALL gds.graph.generate('g', 1, 1)".into(), "set `allowSelfLoops`"),
            (
                "CALL gds.graph.generate('g', 2, 9223372036854775807)".into(),
                "must be less than",
            ),
        ] {
            let failure = failure_of(bolt, &statement);
            assert!(failure.contains(phrase), "{statement}: {failure}");
        }
        bolt.query(&collapse("pathTemplates: [['NEXT', 'NEXT']], nodeLabels: ['Few']"));
        let pairs = "CALL gds.graph.relationships.stream('both', ['FAR']) YIELD sourceNodeId, targetNodeId
            RETURN gds.util.asNode(sourceNodeId).k, gds.util.asNode(targetNodeId).k";
        assert_eq!(bolt.query(pairs), "3, 5");
    });
}
