//! How jobs stop, fail and resume, and what they cannot do.

use kotoba_harness::cluster::Cluster;
use kotoba_harness::simulation::simulate;

use super::{AUDIT, Database, OLD_SESSION, SESSIONS_EXPIRE, installation, job_status, trigger_status};

#[test]
fn nothing_runs_or_expires_while_jobs_are_off_or_the_database_is_read_only() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        shop.run(SESSIONS_EXPIRE);
        shop.repeat("tick", "CREATE (:Tick)", 1);
        shop.assert_refused("ALTER DATABASE shop SET OPTION jobs 'never'", "must be 'on' or 'off'");
        for (pause, reason, resume) in [
            ("SET OPTION jobs 'off'", "SET OPTION jobs", "SET OPTION jobs 'on'"),
            ("SET ACCESS READ ONLY", "read-only", "SET ACCESS READ WRITE"),
        ] {
            shop.wait_for_more("Tick").await;
            // The session expires 1.5 seconds from now.
            shop.run("CREATE (:Session {seen: timestamp() - 3598500})");
            shop.administer(&format!("ALTER DATABASE shop {pause}"));
            let ticks = shop.count("Tick");
            shop.wait_for_turns().await;
            assert_eq!([shop.count("Tick"), shop.count("Session")], [ticks, 1], "{pause}");
            for name in ["tick", "sessions"] {
                let status = job_status(name, &format!("state, error CONTAINS '{reason}'"));
                assert_eq!(shop.query(&status), "'paused', true", "{pause}");
            }

            shop.administer(&format!("ALTER DATABASE shop {resume}"));
            shop.wait_for_more("Tick").await;
            shop.wait_for_count("Session", 0).await;
        }
    });
}

#[test]
fn a_run_that_is_under_way_does_not_commit_after_its_job_is_cancelled_or_switched_off() {
    simulate(async {
        const RUNNING: &str = "SHOW TRANSACTIONS YIELD metaData WHERE metaData.job = 'slow' RETURN count(*)";
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        for stop in [
            "CALL apoc.periodic.cancel('slow')",
            "ALTER DATABASE shop SET OPTION jobs 'off'",
        ] {
            shop.repeat("slow", "CALL apoc.util.sleep(2000) CREATE (:Late)", 1);
            shop.wait_for(RUNNING, "1").await;
            shop.run(stop);
            shop.wait_for(RUNNING, "0").await;
            shop.wait_for_turns().await;
            assert_eq!(shop.count("Late"), 0, "{stop}");
        }
        shop.administer("ALTER DATABASE shop REMOVE OPTION jobs");
        shop.wait_for_more("Late").await;
    });
}

#[test]
fn an_error_ends_a_job_unless_cancel_on_error_is_false() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        let divide = |label: &str| format!("MATCH (d:Divisor) CREATE (:{label} {{quotient: 1 / d.value}})");
        shop.run("CREATE (:Divisor {value: 0})");
        shop.repeat("ending", &divide("Ended"), 1);
        shop.submit("once", &divide("Ended"));
        let lasting = divide("Lasting");
        shop.run(&format!(
            "CALL apoc.periodic.repeat('lasting', {lasting:?}, 1, {{cancelOnError: false}})"
        ));
        let failing = job_status("lasting", "state, failures >= 3, error CONTAINS 'zero'");
        shop.wait_for(&failing, "'active', true, true").await;
        for name in ["ending", "once"] {
            let status = job_status(name, "state, failures, error CONTAINS 'zero'");
            assert_eq!(shop.query(&status), "'failed', 1, true", "{name}");
        }

        shop.run("MATCH (d:Divisor) SET d.value = 1");
        shop.wait_for(&job_status("lasting", "failures, error"), "0, null")
            .await;
        shop.wait_for_turns().await;
        assert!(shop.count("Lasting") > 0);
        assert_eq!(shop.count("Ended"), 0);
    });
}

#[test]
fn jobs_and_triggers_can_only_use_the_graph_and_the_jobs_of_their_database() {
    simulate(async {
        const ONLY_ITS_GRAPH: &str = "can only use the graph and the jobs of its database";
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        for statement in [
            "USE neo4j CREATE (:Escaped)",
            "CREATE INDEX FOR (n:Escaped) ON (n.k)",
            "CREATE DATABASE escaped",
        ] {
            let submit = format!("CALL apoc.periodic.submit('refused', {statement:?})");
            shop.assert_refused(&submit, "ProcedureCallFailed");
            shop.assert_refused(
                &installation("shop", "refused", "before", statement),
                "ProcedureCallFailed",
            );
        }

        let inner_trigger = installation("neo4j", "inner", "before", AUDIT);
        for (statement, name) in [
            (
                "LOAD CSV FROM 'file:///absent.csv' AS line CREATE (:Escaped)",
                "LOAD CSV",
            ),
            ("CALL apoc.load.json('file:///absent.json')", "apoc.load.json"),
            (
                "CALL apoc.schema.assert({Escaped: ['k']}, {}, false)",
                "apoc.schema.assert",
            ),
            ("CALL { CALL db.awaitIndexes() } CREATE (:Escaped)", "db.awaitIndexes"),
            ("CALL dbms.killConnection('bolt-1')", "dbms.killConnection"),
            ("SHOW TRANSACTIONS", "kotoba.transactions"),
            (inner_trigger.as_str(), "apoc.trigger.install"),
        ] {
            let words = format!("cannot use {name}: ");
            shop.assert_refused(&format!("CALL apoc.periodic.submit('refused', {statement:?})"), &words);
            shop.assert_refused(&installation("shop", "refused", "after", statement), &words);
        }

        // These statements are known only when they run.
        for (statement, words) in [
            (
                "CALL apoc.cypher.doIt('LOAD CSV FROM $url AS line CREATE (:Escaped)', {url: 'file:///absent.csv'})",
                ONLY_ITS_GRAPH,
            ),
            (
                "CALL apoc.cypher.doIt('CALL apoc.schema.assert({Escaped: [$k]}, {}, false)', {k: 'k'})",
                ONLY_ITS_GRAPH,
            ),
            ("CALL apoc.cypher.doIt('USE neo4j CREATE (:Escaped)', {})", "USE"),
            (
                "CALL apoc.cypher.doIt('CALL apoc.trigger.dropAll($name)', {name: 'neo4j'})",
                "role admin",
            ),
        ] {
            shop.submit("job", statement);
            let status = job_status("job", &format!("state, error CONTAINS '{words}'"));
            shop.wait_for(&status, "'failed', true").await;
            shop.install("trigger", "before", statement);
            shop.assert_refused("CREATE (:Escaped)", words);
            shop.run("CALL apoc.trigger.dropAll('shop')");
        }
        assert_eq!(shop.query("SHOW JOBS YIELD name"), "'job'");
        assert_eq!(shop.query("SHOW RANGE INDEXES"), "");
        assert_eq!(shop.count("Escaped"), 0);
        let mut other = Database::at(&cluster, 1, "neo4j");
        assert_eq!(other.count("Escaped"), 0);
        assert_eq!(other.query("SHOW TRIGGERS"), "");
    });
}

#[test]
fn the_limits_of_a_database_apply_to_its_jobs_and_triggers() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        shop.administer("ALTER DATABASE shop SET OPTION maxEntities 3 SET OPTION transactionTimeoutMs 5000");
        shop.repeat("tick", "CREATE (:Tick)", 1);
        let status = job_status("tick", "state, error CONTAINS 'maxEntities'");
        shop.wait_for(&status, "'failed', true").await;
        assert_eq!(shop.count("Tick"), 3);

        shop.run("MATCH (t:Tick) WITH t LIMIT 1 DELETE t");
        shop.install("audit", "before", AUDIT);
        shop.assert_refused("CREATE (:Item)", "EntityLimitReached");
        shop.install("audit", "after", AUDIT);
        shop.run("CREATE (:Item)");
        let status = trigger_status("audit", "lost, error CONTAINS 'maxEntities'");
        assert_eq!(shop.query(&status), "1, true");
        assert_eq!([shop.count("Item"), shop.count("Audit")], [1, 0]);

        shop.administer("ALTER DATABASE shop REMOVE OPTION maxEntities");
        shop.submit("slow", "CALL apoc.util.sleep(20000) CREATE (:Late)");
        shop.wait_for(&job_status("slow", "state"), "'failed'").await;
        shop.install("audit", "before", "CALL apoc.util.sleep(20000)");
        let outcome = shop.query(OLD_SESSION);
        assert!(outcome.starts_with("Transaction"), "{outcome}");
        assert_eq!([shop.count("Late"), shop.count("Session")], [0, 0]);
    });
}

#[test]
fn a_job_that_cancels_itself_keeps_its_last_run() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        let mut shop = Database::new_shop(&cluster).await;
        let cancel = "WITH count(*) AS n WHERE n < 2 CALL apoc.periodic.cancel('drain') YIELD name RETURN name";
        for deletion in [
            "DELETE t",
            "CALL (t) { DELETE t } IN TRANSACTIONS OF 1 ROW",
            "SET t:Done REMOVE t:Todo",
        ] {
            shop.run("UNWIND range(1, 5) AS i CREATE (:Todo)");
            shop.repeat(
                "drain",
                &format!("MATCH (t:Todo) WITH t LIMIT 2 {deletion} {cancel}"),
                1,
            );
            shop.wait_for("SHOW JOBS YIELD name, state, error", "").await;
            assert_eq!(shop.count("Todo"), 0, "{deletion}");
        }
        shop.repeat("reader", "CALL apoc.periodic.cancel('reader')", 1);
        shop.wait_for("SHOW JOBS YIELD name, state, error", "").await;
    });
}

#[test]
fn the_job_of_a_trigger_exists_only_if_its_transaction_commits() {
    simulate(async {
        let cluster = Cluster::of(3).await;
        let mut shop = Database::new_shop(&cluster).await;
        let submit = "UNWIND $assignedLabels.Item AS item \
            CALL apoc.periodic.submit('for ' + item.k, 'CREATE (:Mail {k: $k})', {params: {k: item.k}}) YIELD name \
            RETURN 1 / item.divisor";
        let mails = "MATCH (m:Mail) RETURN m.k ORDER BY m.k";
        for phase in ["before", "after", "afterAsync"] {
            shop.install("mail", phase, submit);
            shop.query("CREATE (:Item {k: 0, divisor: 0})");
            shop.wait_for(&trigger_status("mail", "failures"), "1").await;
            shop.run("CREATE (:Item {k: 1, divisor: 1})");
            shop.run("UNWIND [2, 3] AS k CALL (k) { CREATE (:Item {k: k, divisor: 1}) } IN TRANSACTIONS OF 1 ROW");
            shop.wait_for(mails, "1; 2; 3").await;
            assert_eq!(shop.query(&job_status("for 0", "name")), "", "{phase}");
            shop.run("MATCH (m:Mail) DELETE m");
        }

        // The constraints are checked after the trigger has run.
        shop.install("mail", "before", submit);
        shop.run("CREATE CONSTRAINT FOR (o:Order) REQUIRE o.k IS UNIQUE");
        shop.run("CREATE (:Order {k: 4})");
        shop.assert_refused("CREATE (:Item:Order {k: 4, divisor: 1})", "ConstraintValidationFailed");
        assert_eq!(shop.query(&job_status("for 4", "name")), "");
        let too_many = "UNWIND range(10, 50) AS k CREATE (:Item {k: k, divisor: 1})";
        shop.assert_refused(too_many, "at most 32 jobs");
    });
}

#[test]
fn a_job_cannot_create_a_job_inside_a_batch() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        let batch = "UNWIND [1] AS k CALL (k) { CALL apoc.periodic.submit('inner', 'RETURN 1') YIELD name FINISH }";
        for ending in ["IN TRANSACTIONS", "IN 2 CONCURRENT TRANSACTIONS"] {
            shop.submit("outer", &format!("{batch} {ending}"));
            let status = job_status("outer", "state, error CONTAINS 'inside a batch'");
            shop.wait_for(&status, "'failed', true").await;
            assert_eq!(shop.query(&job_status("inner", "name")), "");
        }
    });
}

#[test]
fn a_run_that_only_creates_a_job_is_not_repeated_after_a_crash() {
    simulate(async {
        let mut cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        shop.repeat("daily", "CALL apoc.periodic.submit('mail', 'CREATE (:Mail)')", 86_400);
        shop.wait_for(&job_status("mail", "state"), "'done'").await;
        cluster.crash_all(&[1]).await;
        cluster.start(1).await;
        cluster.ready().await;
        let mut shop = Database::at(&cluster, 1, "shop");
        shop.wait_for_turns().await;
        assert_eq!(shop.count("Mail"), 1);
    });
}
