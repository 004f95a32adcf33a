//! The versions of Cypher, and the version of Neo4j that clients are told.

use kotoba_harness::bolt::{Bolt, HELLO, LOGON, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::run;

use super::follow_page;

const COMPONENTS: &str = "CALL dbms.components() YIELD name, versions";

fn assert_reports(cluster: &Cluster, member: u64, version: &str) {
    let (_, greeting) = Bolt::open(cluster.bolt(member)).ask(HELLO, &[map([])]).unwrap();
    assert!(
        format!("{:?}", greeting["server"]).contains(&format!("Neo4j/{version}+kotoba-")),
        "{greeting:?}"
    );
    let languages = if version == "5.26.0" {
        ""
    } else {
        "; 'Cypher', ['5', '25']"
    };
    assert_eq!(
        Bolt::connect(cluster.bolt(member)).query(COMPONENTS),
        format!("'Neo4j Kernel', ['{version}']{languages}")
    );
}

fn assert_tells_agent(cluster: &Cluster, user_agent: &str, version: &str) {
    let mut bolt = Bolt::open(cluster.bolt(1));
    bolt.ask(HELLO, &[map([("user_agent", user_agent.into())])]).unwrap();
    bolt.ask(LOGON, &[map([("scheme", "none".into())])]).unwrap();
    assert_eq!(
        bolt.query(&format!("{COMPONENTS} RETURN versions LIMIT 1")),
        format!("['{version}']")
    );
}

#[test]
fn a_new_cluster_reports_neo4j_2026_and_runs_the_examples_of_the_manual() {
    run(async {
        let cluster = Cluster::of(3).await;
        (1..=3).for_each(|member| assert_reports(&cluster, member, "2026.08.0"));
        assert_tells_agent(&cluster, "neo4j-browser/v5.24.0", "5.26.0");
        assert_tells_agent(&cluster, "neo4j-browser/v2026.08.0", "2026.08.0");
        let bolt = &mut Bolt::connect(cluster.bolt(2));
        assert_eq!(bolt.query("SHOW HOME DATABASE YIELD defaultLanguage"), "'CYPHER 5'");
        assert_eq!(follow_page(bolt, include_str!("../../../../docs/cypher-25.md")), 5);
    });
}

#[test]
fn the_settings_choose_the_reported_version_and_the_default_language() {
    run(async {
        for (highest_level, setting, reported) in [
            (2, "auto", "5.26.0"),
            (2, "2026.08.0", "2026.08.0"),
            (3, "5.26.0", "5.26.0"),
        ] {
            let pace = Pace {
                highest_level,
                neo4j_version: setting,
                default_language: "25",
                ..Pace::default()
            };
            let cluster = Cluster::with(pace, 1, 1).await;
            assert_reports(&cluster, 1, reported);
            assert_tells_agent(&cluster, "liquibase-neo4j/4.27.0.1", "5.26.0");
            let bolt = &mut Bolt::connect(cluster.bolt(1));
            bolt.query("CREATE (:A {k: 1})");
            let types = "CALL db.schema.nodeTypeProperties() YIELD propertyTypes";
            assert_eq!(bolt.query(types), "['INTEGER NOT NULL']");
            assert_eq!(bolt.query(&format!("CYPHER 5 {types}")), "['Long']");
            assert_eq!(bolt.query("SHOW HOME DATABASE YIELD defaultLanguage"), "'CYPHER 25'");
        }
    });
}
