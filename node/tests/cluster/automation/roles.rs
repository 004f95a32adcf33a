//! Who may manage jobs, triggers and expiry, and what becomes of a job when its creator changes.
//!
//! These tests run in real time, because a member accepts a password without TLS only from loopback.

use std::path::Path;

use kotoba_harness::bolt::{Bolt, HELLO, LOGON, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::wait::run;

use super::copies::second_cluster;
use super::{AUDIT, Database, SESSIONS_EXPIRE, installation, job_status};

const PASSWORD: &str = "long enough";
const READ: &str = "MATCH {*} ON GRAPH shop";
const WRITE: &str = "WRITE ON GRAPH shop";
const INDEXES: &str = "INDEX MANAGEMENT ON DATABASE shop";

/// Returns a cluster that requires a login, and its admin's connection to the database `shop`.
async fn closed_cluster() -> (Cluster, Database) {
    let cluster = Cluster::of(1).await;
    let mut anonymous = Database::new_shop(&cluster).await;
    create_user(&mut anonymous, "CREATE", "admin");
    run_as_admin(&cluster, "access --anonymous none").await;
    let admin = log_in(&cluster, "admin");
    (cluster, admin)
}

async fn run_as_admin(cluster: &Cluster, line: &str) {
    let mut command = kotoba(cluster, Path::new("."), line.split(' ').chain(["--user", "admin"]));
    command.env("KOTOBA_PASSWORD", PASSWORD);
    let output = ended(command).await;
    assert!(output.status.success(), "{line}: {}", stderr(&output));
}

/// Creates a user, and grants the role of the same name.
fn create_user(admin: &mut Database, verb: &str, name: &str) {
    admin.administer(&format!(
        "{verb} USER {name} SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED"
    ));
    admin.administer(&format!("GRANT ROLE {name} TO {name}"));
}

/// Creates a user who has only a role of the same name, and logs in.
fn new_user(cluster: &Cluster, admin: &mut Database, name: &str, privileges: &[&str]) -> Database {
    admin.administer(&format!("CREATE ROLE {name}"));
    for privilege in ["ACCESS ON DATABASE shop"].iter().chain(privileges) {
        admin.administer(&format!("GRANT {privilege} TO {name}"));
    }
    create_user(admin, "CREATE", name);
    log_in(cluster, name)
}

fn log_in(cluster: &Cluster, name: &str) -> Database {
    let mut bolt = Bolt::open(cluster.bolt(1));
    bolt.ask(HELLO, &[map([])]).unwrap();
    let token = [
        ("scheme", "basic".into()),
        ("principal", name.into()),
        ("credentials", PASSWORD.into()),
    ];
    bolt.ask(LOGON, &[map(token)]).unwrap();
    Database { bolt, name: "shop" }
}

#[test]
fn jobs_and_expiry_need_the_rights_to_write_and_to_manage_indexes_and_triggers_need_an_admin() {
    run(async {
        let (cluster, mut admin) = closed_cluster().await;
        let mut owner = new_user(&cluster, &mut admin, "keeper", &[READ, WRITE, INDEXES]);
        owner.run(SESSIONS_EXPIRE);
        owner.repeat("hourly", "CREATE (:Hourly)", 3_600);
        admin.install("audit", "before", AUDIT);
        let details = job_status("hourly", "state, statement, owner");
        assert_eq!(owner.query(&details), "'active', 'CREATE (:Hourly)', 'keeper'");

        for (name, privileges) in [
            ("analyst", &[READ][..]),
            ("clerk", &[READ, WRITE][..]),
            ("tuner", &[READ, INDEXES][..]),
        ] {
            let mut user = new_user(&cluster, &mut admin, name, privileges);
            for statement in [
                "CALL apoc.periodic.repeat('other', 'RETURN 1', 1)",
                "CALL apoc.periodic.submit('other', 'RETURN 1')",
                "CALL apoc.periodic.cancel('hourly')",
                "CREATE INDEX FOR (n:Item) ON (n.k) OPTIONS {expireAfter: 'PT1S'}",
            ] {
                assert_eq!(user.query(statement), "Forbidden", "{name}: {statement}");
            }
            assert_eq!(user.query(&details), "'active', null, null", "{name}");
            assert_eq!(user.query("SHOW TRIGGERS YIELD name, statement"), "'audit', null");
        }

        for statement in [
            "CALL apoc.trigger.stop('shop', 'audit')",
            &installation("shop", "other", "before", AUDIT),
            "CALL apoc.trigger.start('shop', 'audit')",
            "CALL apoc.trigger.drop('shop', 'audit')",
            "CALL apoc.trigger.dropAll('shop')",
            "CALL apoc.trigger.list()",
            "CALL apoc.trigger.show('shop')",
            "CALL apoc.trigger.show('neo4j')",
            "CALL apoc.trigger.show('absent')",
            "USE neo4j SHOW JOBS",
            "ALTER DATABASE shop SET OPTION jobs 'off'",
        ] {
            assert_eq!(owner.query(statement), "Forbidden", "{statement}");
        }
        owner.run("CREATE (:Item)");
        assert_eq!(owner.count("Audit"), 1);
        admin.install("failing", "after", "RETURN date('secret' + $transactionId)");
        owner.run("CREATE (:Other)");
        let error = super::trigger_status("failing", "error CONTAINS 'secret'");
        assert_eq!([admin.query(&error), owner.query(&error)], ["true", "false"]);
        owner.run("CALL apoc.periodic.cancel('hourly')");
        assert_eq!(admin.query("SHOW JOBS YIELD name"), "'sessions'");
    });
}

#[test]
fn a_job_pauses_while_its_creator_cannot_write_and_does_not_pass_to_a_new_user_of_that_name() {
    run(async {
        const USERS: [&str; 4] = ["suspended_one", "revoked_one", "dropped_one", "replaced_one"];
        let (cluster, mut admin) = closed_cluster().await;
        // Each job has the name of its creator, and creates nodes with that label.
        for name in USERS {
            let mut user = new_user(&cluster, &mut admin, name, &[READ, WRITE, INDEXES]);
            user.repeat(name, &format!("CREATE (:{name})"), 1);
            admin.wait_for_more(name).await;
        }

        admin.administer("ALTER USER suspended_one SET STATUS SUSPENDED");
        admin.administer(&format!("REVOKE {WRITE} FROM revoked_one"));
        admin.administer("DROP USER dropped_one");
        create_user(&mut admin, "CREATE", "dropped_one");
        create_user(&mut admin, "CREATE OR REPLACE", "replaced_one");
        for (name, state) in USERS.into_iter().zip(["paused", "paused", "failed", "failed"]) {
            let status = job_status(name, "state, error CONTAINS 'its creator'");
            admin.wait_for(&status, &format!("'{state}', true")).await;
        }
        // A commit that had passed its check of the rights may still be under way.
        admin.wait_for_turns().await;
        let counts = USERS.map(|name| admin.count(name));
        admin.wait_for_turns().await;
        assert_eq!(USERS.map(|name| admin.count(name)), counts);

        admin.administer("ALTER USER suspended_one SET STATUS ACTIVE");
        admin.administer(&format!("GRANT {WRITE} TO revoked_one"));
        admin.wait_for_more("suspended_one").await;
        admin.wait_for_more("revoked_one").await;
    });
}

/// The meta leader looks at no job while the cluster is read-only.
#[test]
fn a_job_does_not_pass_to_a_user_who_was_dropped_and_created_while_no_job_could_run() {
    run(async {
        let (cluster, mut admin) = closed_cluster().await;
        let mut user = new_user(&cluster, &mut admin, "keeper", &[READ, WRITE, INDEXES]);
        user.repeat("tick", "CREATE (:Tick)", 1);
        run_as_admin(&cluster, "read-only on").await;
        admin.administer("DROP USER keeper");
        create_user(&mut admin, "CREATE", "keeper");
        run_as_admin(&cluster, "read-only off").await;
        admin.wait_for(&job_status("tick", "state"), "'failed'").await;
    });
}

#[test]
fn a_restored_job_keeps_its_owner_and_pauses_while_that_user_is_missing_or_suspended() {
    run(async {
        let (source, mut admin) = closed_cluster().await;
        for name in ["active_one", "suspended_one"] {
            let mut user = new_user(&source, &mut admin, name, &[READ, WRITE, INDEXES]);
            user.repeat(name, &format!("CREATE (:{name})"), 1);
        }
        admin.administer("ALTER USER suspended_one SET STATUS SUSPENDED");
        let folder = tempfile::tempdir().unwrap();
        let store = folder.path().join("store").display().to_string();
        run_as_admin(&source, &format!("backup create {store} --with-users")).await;
        drop(source);

        let cluster = second_cluster().await;
        create_user(&mut Database::at(&cluster, 1, "system"), "CREATE", "admin");
        run_as_admin(&cluster, "access --anonymous none").await;
        run_as_admin(&cluster, &format!("restore {store}")).await;
        let mut admin = log_in(&cluster, "admin");
        admin.administer("ALTER DATABASE shop SET OPTION jobs 'on'");
        let states = "SHOW JOBS YIELD name, owner, state RETURN owner, state ORDER BY name";
        let counts = |admin: &mut Database| ["active_one", "suspended_one"].map(|name| admin.count(name));
        let restored = counts(&mut admin);
        admin.wait_for_turns().await;
        assert_eq!(admin.query(states), "'active_one', 'paused'; 'suspended_one', 'paused'");
        assert_eq!(counts(&mut admin), restored);

        run_as_admin(&cluster, &format!("restore {store} --with-users")).await;
        for _ in 0..2 {
            admin.wait_for_more("active_one").await;
        }
        assert_eq!(admin.query(states), "'active_one', 'active'; 'suspended_one', 'paused'");
        assert_eq!(admin.count("suspended_one"), restored[1]);
        admin.administer("DROP USER active_one");
        admin.wait_for(&job_status("active_one", "state"), "'failed'").await;
    });
}

#[test]
fn a_job_creates_jobs_with_the_rights_and_in_the_name_of_its_owner() {
    run(async {
        let (cluster, mut admin) = closed_cluster().await;
        let mut owner = new_user(&cluster, &mut admin, "keeper", &[READ, WRITE, INDEXES]);
        owner.repeat("outer", "CALL apoc.periodic.submit('inner', 'CREATE (:Inner)')", 1);
        admin.wait_for(&job_status("inner", "owner"), "'keeper'").await;
        admin.administer(&format!("REVOKE {INDEXES} FROM keeper"));
        let status = job_status("outer", "state, error CONTAINS 'right to manage jobs'");
        admin.wait_for(&status, "'failed', true").await;
    });
}
