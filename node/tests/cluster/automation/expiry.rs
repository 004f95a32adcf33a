//! Indexes with the option `expireAfter`, and `apoc.ttl`.

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{health_says, outcome_of};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;

use super::copies::{back_up, second_cluster};
use super::{Database, OLD_SESSION, SESSIONS_EXPIRE, job_status};

const EXPIRING: [&str; 7] = [
    "datetime() - duration('PT61M')",
    "datetime({timezone: '+14:00'}) - duration('PT61M')",
    "datetime({timezone: 'America/Los_Angeles'}) - duration('PT61M')",
    "datetime('1900-01-01T00:00Z')",
    "timestamp() - 3660000",
    "timestamp() - 3660000.5",
    "100000000000",
];
const EXPIRING_WITHOUT_ZONE: [&str; 2] = [
    "localdatetime({timezone: '-12:00'}) - duration('PT61M')",
    "localdatetime('1990-01-01T00:00')",
];
const LASTING: [&str; 6] = [
    "datetime() - duration('PT50M')",
    "datetime({timezone: '-12:00'})",
    "localdatetime({timezone: '-12:00'}) - duration('PT50M')",
    "timestamp() - 3000000",
    "timestamp() + 0.5",
    "null",
];
const MISTAKEN_TIMES: [&str; 6] = [
    "timestamp() / 1000 - 7200",
    "timestamp() * 1000",
    "99999999999",
    "-1",
    "'1990-01-01T00:00:00Z'",
    "date('1990-01-01')",
];
const NO_TIMES: [&str; 3] = ["0.0 / 0.0", "[100000000000]", "true"];

fn creation(value: &str) -> String {
    format!("CREATE (:Session {{text: {value:?}, seen: {value}}})")
}

async fn assert_only_these_stay(database: &mut Database, groups: &[&[&str]]) {
    database.wait_for_turns().await;
    let mut expected = groups.concat();
    expected.sort_unstable();
    assert_eq!(
        database.query("MATCH (s:Session) RETURN s.text ORDER BY s.text"),
        Vec::from_iter(expected.iter().map(|text| format!("'{text}'"))).join("; ")
    );
}

#[test]
fn datetimes_and_milliseconds_expire_and_other_values_are_refused() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        shop.run(SESSIONS_EXPIRE);
        for value in [&EXPIRING[..], &EXPIRING_WITHOUT_ZONE, &LASTING].concat() {
            shop.run(&creation(value));
        }
        for value in MISTAKEN_TIMES.iter().chain(&NO_TIMES) {
            shop.assert_refused(&creation(value), "would never expire");
            let renewal = format!("MATCH (s:Session) SET s.seen = {value}");
            shop.assert_refused(&renewal, "ConstraintValidationFailed");
        }
        shop.assert_refused("CREATE (n {seen: 1}) SET n:Session", "would never expire");
        assert_only_these_stay(&mut shop, &[&LASTING]).await;
    });
}

#[test]
fn an_older_index_deletes_nothing_more_until_it_is_created_again() {
    simulate(async {
        let pace = Pace {
            highest_level: 4,
            ..Pace::default()
        };
        let source = Cluster::with(pace, 1, 1).await;
        let mut shop = Database::new_shop(&source).await;
        shop.run(SESSIONS_EXPIRE);
        let kept = [&EXPIRING_WITHOUT_ZONE[..], &LASTING, &MISTAKEN_TIMES, &NO_TIMES];
        for value in kept.concat().iter().chain(&EXPIRING) {
            shop.run(&creation(value));
        }
        assert_only_these_stay(&mut shop, &kept).await;
        let folder = tempfile::tempdir().unwrap();
        let store = back_up(&source, folder.path()).await;
        drop(source);

        let cluster = second_cluster().await;
        outcome_of(&cluster, &format!("restore {store}")).await.unwrap();
        let mut shop = Database::at(&cluster, 1, "shop");
        for name in ["shop", "sentinel"] {
            shop.administer(&format!("ALTER DATABASE {name} SET OPTION jobs 'on'"));
        }
        shop.run(SESSIONS_EXPIRE);
        assert_only_these_stay(&mut shop, &kept).await;
        health_says(&cluster, true, "at least 9 of the values").await;
        health_says(&cluster, true, "drop the index and create it again").await;
        let status = job_status("sessions", "failures, error STARTS WITH 'at least 9 '");
        assert_eq!(shop.query(&status), "0, true");

        // The values that were there before an index may stay, also in a copy.
        shop.run("DROP INDEX sessions");
        shop.run(SESSIONS_EXPIRE);
        shop.run("MATCH (s:Session) SET s.isChecked = true");
        assert_only_these_stay(&mut shop, &kept[1..]).await;
        health_says(&cluster, true, "at least 6 of the values").await;
        shop.administer("CREATE DATABASE staging AS COPY OF shop");
        let mut staging = Database::at(&cluster, 1, "staging");
        assert_eq!(staging.count("Session"), shop.count("Session"));
        staging.assert_refused(&creation("1"), "would never expire");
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
        shop.run(&note("epoch", "apoc.ttl.expire(n, 0, 's')"));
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
