//! Expiry, jobs and triggers. `simulation/automation.rs` tests them under faults.

mod copies;
mod expiry;
mod jobs;
mod monitoring;
mod roles;
mod triggers;

use std::future::ready;

use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{ensure, until};

use crate::cypher::follow_page;
use crate::databases::{create, query_in, run_in, wait_for_level};

const SESSIONS_EXPIRE: &str =
    "CREATE INDEX sessions IF NOT EXISTS FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: 'PT1H'}";
const OLD_SESSION: &str = "CREATE (:Session {seen: datetime() - duration('PT2H')})";
const AUDIT: &str = "UNWIND $createdNodes AS n WITH n WHERE n:Item CREATE (:Audit)";

/// A connection whose statements all run in one database.
struct Database {
    bolt: Bolt,
    name: &'static str,
}

impl Database {
    fn at(cluster: &Cluster, member: u64, name: &'static str) -> Self {
        let bolt = Bolt::connect(cluster.bolt(member));
        Database { bolt, name }
    }

    /// Creates the database `shop`, and connects to it through the first member.
    async fn new_shop(cluster: &Cluster) -> Self {
        create(cluster, "shop").await;
        Database::at(cluster, 1, "shop")
    }

    /// Returns the rows as text, or the last word of the failure's code.
    fn query(&mut self, statement: &str) -> String {
        query_in(&mut self.bolt, self.name, statement)
    }

    /// Runs a statement that must succeed.
    fn run(&mut self, statement: &str) {
        run_in(&mut self.bolt, self.name, &[statement]);
    }

    /// Runs a command that must succeed in the database `system`.
    fn administer(&mut self, command: &str) {
        run_in(&mut self.bolt, "system", &[command]);
    }

    /// Asserts that a statement fails, and that its code or its message contains some words.
    #[track_caller]
    fn assert_refused(&mut self, statement: &str, words: &str) {
        let outcome = self.bolt.query_with(statement, map([("db", self.name.into())]));
        let failure = outcome.expect_err(statement);
        assert!(
            failure.code.contains(words) || failure.message.contains(words),
            "{statement}: {failure:?}"
        );
    }

    fn count(&mut self, label: &str) -> u64 {
        let rows = self.query(&count_of(label));
        rows.parse().expect(&rows)
    }

    fn repeat(&mut self, name: &str, statement: &str, rate_s: u32) {
        self.run(&format!("CALL apoc.periodic.repeat({name:?}, {statement:?}, {rate_s})"));
    }

    fn submit(&mut self, name: &str, statement: &str) {
        self.run(&format!("CALL apoc.periodic.submit({name:?}, {statement:?})"));
    }

    fn install(&mut self, name: &str, phase: &str, statement: &str) {
        self.run(&installation(self.name, name, phase, statement));
    }

    async fn wait_for(&mut self, statement: &str, expected: &str) {
        until(statement, || {
            let rows = self.query(statement);
            ready(ensure(rows == expected, || rows))
        })
        .await;
    }

    async fn wait_for_count(&mut self, label: &str, count: u64) {
        self.wait_for(&count_of(label), &count.to_string()).await;
    }

    /// Waits until there are more nodes with a label than now.
    async fn wait_for_more(&mut self, label: &str) {
        let before = self.count(label);
        self.wait_for(&format!("{} > {before}", count_of(label)), "true").await;
    }

    /// Waits until a job and expiry have worked three times in another database.
    ///
    /// That takes two seconds or more, so every index and every job with a rate of one second has then had a turn.
    async fn wait_for_turns(&mut self) {
        let own_name = std::mem::replace(&mut self.name, "sentinel");
        self.administer("CREATE DATABASE sentinel IF NOT EXISTS");
        self.run(SESSIONS_EXPIRE);
        for _ in 0..3 {
            self.submit("sentinel", OLD_SESSION);
            self.wait_for(&job_status("sentinel", "state"), "'done'").await;
            self.wait_for_count("Session", 0).await;
        }
        self.name = own_name;
    }
}

fn count_of(label: &str) -> String {
    format!("MATCH (n:{label}) RETURN count(n)")
}

fn installation(database: &str, name: &str, phase: &str, statement: &str) -> String {
    format!("CALL apoc.trigger.install({database:?}, {name:?}, {statement:?}, {{phase: {phase:?}}})")
}

/// Returns a statement that evaluates expressions on one row of `SHOW JOBS`.
fn job_status(name: &str, expressions: &str) -> String {
    format!("SHOW JOBS YIELD * WHERE name = {name:?} RETURN {expressions}")
}

fn trigger_status(name: &str, expressions: &str) -> String {
    format!("SHOW TRIGGERS YIELD * WHERE name = {name:?} RETURN {expressions}")
}

#[test]
fn nothing_can_be_automated_below_format_level_4() {
    simulate(async {
        let pace = Pace {
            highest_level: 3,
            ..Pace::default()
        };
        let cluster = Cluster::with(pace, 1, 1).await;
        wait_for_level(&cluster).await;
        let mut database = Database::at(&cluster, 1, "neo4j");
        for statement in [
            SESSIONS_EXPIRE,
            "CALL apoc.periodic.repeat('tick', 'CREATE (:Tick)', 1)",
            "CALL apoc.periodic.submit('once', 'CREATE (:Tick)')",
            &installation("neo4j", "audit", "before", AUDIT),
            "ALTER DATABASE neo4j SET OPTION jobs 'off'",
        ] {
            database.assert_refused(statement, "kotoba upgrade");
        }
        assert_eq!(database.query("SHOW JOBS"), "");
        assert_eq!(database.query("SHOW TRIGGERS"), "");
    });
}

#[test]
fn jobs_triggers_and_expiry_outlast_a_crash_of_all_members() {
    simulate(async {
        let mut cluster = Cluster::of(3).await;
        let mut shop = Database::new_shop(&cluster).await;
        shop.run(SESSIONS_EXPIRE);
        shop.install("audit", "before", AUDIT);
        shop.repeat("tick", "CREATE (:Tick)", 1);
        shop.repeat("hourly", "CREATE (:Hourly)", 3_600);
        shop.submit("once", "CREATE (:Once)");
        shop.wait_for_count("Hourly", 1).await;
        shop.wait_for_count("Once", 1).await;

        let members = cluster.numbers();
        cluster.crash_all(&members).await;
        for member in members {
            cluster.start(member).await;
        }
        cluster.ready().await;
        let mut shop = Database::at(&cluster, 2, "shop");
        shop.run(OLD_SESSION);
        shop.run("CREATE (:Item)");
        shop.wait_for_more("Tick").await;
        shop.wait_for_turns().await;
        let counts = ["Session", "Audit", "Hourly", "Once"].map(|label| shop.count(label));
        assert_eq!(counts, [0, 1, 1, 1]);
        assert_eq!(shop.query(&job_status("once", "state")), "'done'");
        let hourly = job_status("hourly", "state, lastRun IS NOT NULL");
        assert_eq!(shop.query(&hourly), "'active', true");
    });
}

#[test]
fn a_database_in_one_partition_has_jobs_triggers_and_expiry() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        wait_for_level(&cluster).await;
        // The second database gets other slots than the first.
        for name in ["first", "second"] {
            let mut database = Database::at(&cluster, 1, name);
            database.administer(&format!("CREATE DATABASE {name} OPTIONS {{placement: 'together'}}"));
            database.run(SESSIONS_EXPIRE);
            database.run(OLD_SESSION);
            database.install("audit", "before", AUDIT);
            database.repeat("hourly", "CREATE (:Item)", 3_600);
            database.submit(
                "batches",
                "UNWIND [1, 2] AS k CALL (k) { CREATE (:Item) } IN TRANSACTIONS OF 1 ROW",
            );
            database.wait_for_count("Audit", 3).await;
            database.wait_for_count("Session", 0).await;
        }
    });
}

#[test]
fn the_examples_of_the_manual_do_what_it_says() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        wait_for_level(&cluster).await;
        let mut database = Database::at(&cluster, 2, "neo4j");
        follow_page(&mut database.bolt, include_str!("../../../../docs/automation.md"));
        database.wait_for("MATCH (s:Session) RETURN s.user", "'ada'").await;
        database.wait_for("MATCH (s:Shop) RETURN s.orders", "1").await;
        let minutes_left = "MATCH (t:Token:TTL) RETURN toInteger(ceil((t.ttl - timestamp()) / 60000.0))";
        assert_eq!(database.query(minutes_left), "15");
        assert_eq!(
            database.query("MATCH (c:Customer) RETURN c.since <= datetime()"),
            "true"
        );
    });
}
