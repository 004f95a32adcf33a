//! Indexes with the option `expireAfter`, and `apoc.ttl`.

use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;

use super::{Database, OLD_SESSION, SESSIONS_EXPIRE, job_status};

#[test]
fn only_zoned_datetimes_and_milliseconds_expire() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        shop.run(SESSIONS_EXPIRE);
        let expiring = [
            "datetime() - duration('PT61M')",
            "datetime({timezone: '+14:00'}) - duration('PT61M')",
            "datetime({timezone: 'America/Los_Angeles'}) - duration('PT61M')",
            "datetime('1900-01-01T00:00Z')",
            "timestamp() - 3660000",
            "timestamp() - 3660000.5",
            "100000000000",
        ];
        let lasting = [
            "datetime() - duration('PT50M')",
            "datetime({timezone: '-12:00'})",
            "timestamp() - 3000000",
            "timestamp() + 0.5",
            "timestamp() / 1000 - 7200",
            "99999999999",
            "-1",
            "0.0 / 0.0",
            "'1990-01-01T00:00:00Z'",
            "date('1990-01-01')",
            "localdatetime('1990-01-01T00:00')",
            "[100000000000]",
            "null",
        ];
        for value in expiring.iter().chain(&lasting) {
            shop.run(&format!("CREATE (:Session {{text: {value:?}, seen: {value}}})"));
        }
        shop.wait_for_turns().await;
        let mut expected = lasting;
        expected.sort_unstable();
        assert_eq!(
            shop.query("MATCH (s:Session) RETURN s.text ORDER BY s.text"),
            expected.map(|text| format!("'{text}'")).join("; ")
        );
    });
}

#[test]
fn a_node_expires_with_its_relationships_and_a_relationship_without_its_nodes() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        shop.administer("ALTER DATABASE shop SET OPTION jobs 'off'");
        shop.run(
            "WITH timestamp() - 7200000 AS old
             CREATE (u:User {seen: old}), (u)-[:HAS]->(:Session {seen: old})-[:OF]->(u), (:Session:Former {seen: old}),
                 (u)-[:SAW {at: old}]->(p:Page), (u)-[:SAW {at: timestamp()}]->(p), (u)-[:WROTE {at: old}]->(p)",
        );
        // These take more than one transaction.
        shop.run("UNWIND range(1, 600) AS k CREATE (:Session {seen: timestamp() - 7200000 - k})");
        shop.run(SESSIONS_EXPIRE);
        shop.run("CREATE INDEX FOR ()-[r:SAW]-() ON (r.at) OPTIONS {expireAfter: 'PT1H'}");
        shop.run("MATCH (n:Former) REMOVE n:Session");
        shop.administer("ALTER DATABASE shop SET OPTION jobs 'on'");
        shop.wait_for_count("Session", 0).await;
        shop.wait_for_turns().await;
        assert_eq!(
            shop.query("MATCH (n) RETURN labels(n)[0] AS label ORDER BY label"),
            "'Former'; 'Page'; 'User'"
        );
        assert_eq!(
            shop.query("MATCH ()-[r]->() RETURN type(r) AS type, r.at > timestamp() - 3600000 ORDER BY type"),
            "'SAW', true; 'WROTE', false"
        );

        shop.run("DROP INDEX sessions");
        shop.run(OLD_SESSION);
        shop.wait_for_turns().await;
        assert_eq!(shop.count("Session"), 1);
    });
}

#[test]
fn the_option_is_checked_and_shown_and_never_ignored() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        for after in ["'soon'", "3600", "'P1M'", "'P1Y'", "'PT-1H'", "'P100001D'"] {
            let create = format!("CREATE INDEX FOR (n:A) ON (n.x) OPTIONS {{expireAfter: {after}}}");
            shop.assert_refused(&create, "must be a duration");
        }
        for create in [
            "CREATE INDEX FOR (n:A) ON (n.x, n.y)",
            "CREATE TEXT INDEX FOR (n:A) ON (n.x)",
            "CREATE POINT INDEX FOR (n:A) ON (n.x)",
            "CREATE CONSTRAINT FOR (n:A) REQUIRE n.x IS UNIQUE",
        ] {
            let create = format!("{create} OPTIONS {{expireAfter: 'PT1H'}}");
            shop.assert_refused(&create, "only a range index on one property");
        }

        shop.run("CREATE INDEX plain FOR (n:A) ON (n.x)");
        shop.run("CREATE INDEX sessions FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: duration({minutes: 60})}");
        shop.run(SESSIONS_EXPIRE);
        for create in [
            "CREATE INDEX sessions IF NOT EXISTS FOR (s:Session) ON (s.seen)",
            "CREATE INDEX IF NOT EXISTS FOR (s:Session) ON (s.seen)",
            "CREATE INDEX IF NOT EXISTS FOR (n:A) ON (n.x)",
        ] {
            shop.assert_refused(
                &format!("{create} OPTIONS {{expireAfter: 'PT2H'}}"),
                "IndexAlreadyExists",
            );
        }

        let shown = |columns: &str| format!("SHOW INDEXES YIELD * WHERE name = 'sessions' RETURN {columns}");
        let quoted_statement = shop.query(&shown("createStatement"));
        shop.run("DROP INDEX sessions");
        shop.run(quoted_statement.trim_matches('\''));
        assert_eq!(shop.query(&shown("type, options.expireAfter")), "'RANGE', 'PT1H'");
        assert_eq!(
            shop.query("SHOW JOBS YIELD name, type, period RETURN name, type, period.seconds"),
            "'sessions', 'expiry', 3600"
        );
    });
}

#[test]
fn the_procedures_of_apoc_need_their_index_and_set_the_time_of_the_deletion() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        let note = |name: &str, call: &str| format!("CREATE (n:Note {{name: '{name}'}}) WITH n CALL {call} RETURN 1");
        let soon = note("soon", "apoc.ttl.expireIn(n, 10, 's')");
        shop.assert_refused(&soon, "nothing would delete the node");
        shop.run("CREATE INDEX plain FOR (n:TTL) ON (n.ttl)");
        shop.assert_refused(&soon, "nothing would delete the node");
        shop.run("DROP INDEX plain");

        shop.run("CREATE INDEX FOR (n:TTL) ON (n.ttl) OPTIONS {expireAfter: 'PT0S'}");
        shop.run(&soon);
        shop.run(&note("past", "apoc.ttl.expire(n, timestamp() / 1000 - 60, 's')"));
        shop.run(&note("late", "apoc.ttl.expireIn(n, 1, 'h')"));
        let names = "MATCH (n:Note:TTL) RETURN n.name ORDER BY n.name";
        shop.wait_for(names, "'late'; 'soon'").await;
        shop.wait_for(names, "'late'").await;
    });
}

#[test]
fn a_node_that_cannot_be_deleted_is_named_and_holds_up_no_other() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        let guard = "UNWIND $deletedNodes AS n CALL apoc.util.validate(n.k = 20, 'it is needed', []) RETURN count(*)";
        shop.install("guard", "before", guard);
        shop.run("UNWIND range(1, 50) AS k CREATE (:Session {k: k, seen: timestamp() - 7200000 + k})-[:OF]->(:User)");
        shop.run(SESSIONS_EXPIRE);
        shop.wait_for("MATCH (s:Session) RETURN s.k, COUNT { (s)-->() }", "20, 1")
            .await;
        let id = shop.query("MATCH (s:Session) RETURN elementId(s)");
        let columns = format!("state, failures > 0, error CONTAINS {id}, error CONTAINS 'it is needed'");
        shop.wait_for(&job_status("sessions", &columns), "'active', true, true, true")
            .await;

        shop.run(OLD_SESSION);
        shop.wait_for_count("Session", 1).await;
    });
}
