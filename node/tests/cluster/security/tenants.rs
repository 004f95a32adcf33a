//! No user takes all of a limit, keeps rights that the administrator cannot see, or acts without a line in the audit log.

use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, last_word, map};
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::wait::{ensure, run, until};
use serde_json::Value;

use super::roles::{ACCESS, MATCH, WRITE, add_user, log_in, tenants};
use super::{Secured, password};
use crate::databases::{query_in, run_in};

const READS_HUSH: [&str; 2] = [
    "GRANT ACCESS ON DATABASE hush TO $role",
    "GRANT MATCH {*} ON GRAPH hush TO $role",
];

fn begin_in(bolt: &mut Bolt, database: &str) -> String {
    let begun = bolt.ask(BEGIN, &[map([("db", database.into())])]);
    begun.err().map(|failure| last_word(&failure)).unwrap_or_default()
}

/// Returns the chosen fields of the audit log's lines, once the last expected line is written.
async fn audited(secured: &Secured, last: &str, fields: &[&str]) -> Vec<String> {
    let log = until("the line in the audit log", || async {
        let log = secured.text("audit.log");
        ensure(log.contains(last), || log.clone()).map(|()| log)
    });
    let brief = |line: &str| {
        let line: Value = serde_json::from_str(line).unwrap();
        Vec::from_iter(fields.iter().filter_map(|field| line[field].as_str())).join(" | ")
    };
    log.await.lines().map(brief).collect()
}

#[test]
fn a_user_who_leaks_transactions_leaves_room_and_loses_them_when_suspended() {
    run(async {
        let (secured, mut admin) = tenants().await;
        add_user(&mut admin, "leaky", &[ACCESS, MATCH, WRITE]);
        add_user(&mut admin, "other", &READS_HUSH);
        add_user(&mut admin, "nobody", &[]);
        assert_eq!(begin_in(&mut log_in(&secured, "nobody"), "shop"), "Forbidden");

        let mut leaked = Vec::new();
        let refusal = loop {
            let mut bolt = log_in(&secured, "leaky");
            match begin_in(&mut bolt, "hush").as_str() {
                "" => leaked.push(bolt),
                refusal => break refusal.to_owned(),
            }
        };
        assert_eq!((leaked.len(), &*refusal), (1_050, "MaximumTransactionLimitReached"));
        let in_hush = "SHOW TRANSACTIONS YIELD database WHERE database = 'hush' RETURN count(*)";
        assert_eq!(admin.query(in_hush), "0");
        let mut other = log_in(&secured, "other");
        assert_eq!(begin_in(&mut other, "hush"), "");
        assert_eq!(other.query("MATCH (n) RETURN count(n)"), "3");
        other.ask(COMMIT, &[]).unwrap();

        assert_eq!(
            leaked[0].query("USE shop UNWIND range(1, 1000) AS i CREATE (:Lost)"),
            ""
        );
        let admission = secured.cluster.host(1).process.admission.clone();
        assert!(admission.long_queries.usage().used > 0);
        run_in(&mut admin, "system", &["ALTER USER leaky SET STATUS SUSPENDED"]);
        until("the end of the transactions", || async {
            let used = [&admission.transactions, &admission.long_queries].map(|budget| budget.usage().used);
            ensure(used == [0, 0], || format!("{used:?}"))
        })
        .await;
        run_in(&mut admin, "system", &["ALTER USER leaky SET STATUS ACTIVE"]);
        assert_eq!(last_word(&leaked[0].ask(COMMIT, &[]).unwrap_err()), "Forbidden");
    });
}

#[test]
fn the_projections_of_one_user_leave_room_and_end_with_the_user() {
    run(async {
        let (secured, mut admin) = tenants().await;
        add_user(&mut admin, "hoarder", &[ACCESS, MATCH]);
        add_user(&mut admin, "other", &READS_HUSH);
        let hoarder = &mut log_in(&secured, "hoarder");
        let mut count = 0;
        for numbers in [200_000, 5_000] {
            let project = |count| {
                format!(
                    "CALL gds.graph.project('g{count}', {{Item: {{properties: {{p: {{defaultValue: range(1, {numbers})}}}}}}}}, '*')
                     YIELD nodeCount RETURN nodeCount"
                )
            };
            while query_in(hoarder, "shop", &project(count)) == "3" {
                count += 1;
            }
        }
        let budget = secured.cluster.host(1).process.admission.algorithms.clone();
        let percent = budget.usage().used * 100 / budget.terms.capacity;
        assert!((70..=75).contains(&percent), "{percent}");
        let project = "UNWIND range(1, 4000) AS i RETURN gds.graph.project('own', i, i + 1).nodeCount";
        let other = &mut log_in(&secured, "other");
        assert_eq!(query_in(other, "hush", project), "4001");

        let listed = "CALL kotoba.projections() YIELD database, user RETURN database, user, count(*) ORDER BY user";
        assert_eq!(
            admin.query(listed),
            format!("'shop', 'hoarder', {count}; 'hush', 'other', 1")
        );
        assert_eq!(query_in(other, "hush", listed), "'hush', 'other', 1");
        run_in(&mut admin, "system", &["DROP USER hoarder"]);
        until("the release", || async {
            ensure(budget.usage().used < 1 << 20, || "memory in use".to_owned())
        })
        .await;
    });
}

#[test]
fn a_denial_outlasts_its_database_and_refuses_a_backup() {
    run(async {
        let (secured, mut admin) = tenants().await;
        let denied = [
            "GRANT ROLE reader TO $role",
            "DENY ACCESS ON DATABASE hush TO $role",
            "DENY ACCESS ON DATABASE later TO $role",
        ];
        add_user(&mut admin, "analyst", &denied);
        add_user(&mut admin, "tenant", &READS_HUSH);
        secured.administer("backup create store").await;
        run_in(&mut admin, "system", &["DROP DATABASE hush"]);
        secured.administer("restore store --database hush").await;
        secured.administer("restore store --database hush --as later").await;
        for (user, database) in [("analyst", "hush"), ("analyst", "later"), ("tenant", "hush")] {
            assert_eq!(query_in(&mut log_in(&secured, user), database, "RETURN 1"), "Forbidden");
        }
        run_in(&mut admin, "system", &["CREATE DATABASE staging AS COPY OF hush"]);
        assert_eq!(
            query_in(&mut log_in(&secured, "analyst"), "staging", "RETURN 1"),
            "Forbidden"
        );
        let renamed = stderr(&secured.as_admin("restore store --database hush --as copy").await);
        assert!(
            renamed.contains("these roles can read copy: admin, backup, reader"),
            "{renamed}"
        );
        assert_eq!(
            query_in(&mut log_in(&secured, "analyst"), "copy", "RETURN 1"),
            "Forbidden"
        );

        run_in(&mut admin, "system", &["GRANT ROLE analyst TO backup"]);
        let line = "backup create other --database hush --user backup".split(' ');
        let mut backup = kotoba(&secured.cluster, secured.folder.path(), line);
        backup.env("KOTOBA_PASSWORD", password("backup"));
        let refused = ended(backup).await;
        assert!(
            !refused.status.success() && stderr(&refused).contains("ACCESS"),
            "{refused:?}"
        );

        run_in(
            &mut admin,
            "system",
            &["REVOKE DENY ACCESS ON DATABASE hush FROM analyst"],
        );
        assert_eq!(query_in(&mut log_in(&secured, "analyst"), "hush", "RETURN 1"), "1");
    });
}

#[test]
fn a_new_user_has_no_rights_beside_other_databases_and_the_lists_show_all_rights() {
    run(async {
        let (secured, mut admin) = tenants().await;
        let commands = [
            "CREATE USER fresh SET PASSWORD 'long enough' SET HOME DATABASE shop",
            "CREATE USER global SET PASSWORD 'long enough'",
            "GRANT ROLE reader TO global",
            "GRANT ROLE editor TO writer",
        ];
        run_in(&mut admin, "system", &commands);
        let shown = "SHOW USERS YIELD user, roles, reads, writes WHERE user IN ['fresh', 'global', 'reader']";
        assert_eq!(
            admin.query(shown),
            "'fresh', ['none'], [], []; 'global', ['reader'], ['*'], []; 'reader', ['reader'], ['neo4j'], []"
        );
        let set = secured.as_admin("user set writer --role reader -o json").await;
        assert!(stderr(&set).contains("keeps the granted roles editor"), "{set:?}");
        let user: Value = serde_json::from_slice(&set.stdout).unwrap();
        assert_eq!((&user["role"], &user["writes"][0]), (&"reader".into(), &"*".into()));
    });
}

#[test]
fn privileged_actions_and_exports_are_audited_by_default() {
    run(async {
        let (secured, mut admin) = tenants().await;
        let impersonating = map([("db", "neo4j".into()), ("imp_user", "reader".into())]);
        admin.query_with("RETURN 1", impersonating).unwrap();
        let statements = [
            "CREATE (:Unlogged {secret: 'a value'})",
            "DROP CONSTRAINT once",
            "CALL apoc.export.json.all(null, {stream: true})",
        ];
        run_in(&mut admin, "shop", &statements);
        secured.administer("export out --database hush").await;
        secured.administer("backup create store --database shop").await;
        let fields = ["user", "impersonated_by", "call", "database", "statement", "detail"];
        let lines = audited(&secured, "CloseBackup", &fields).await;
        for expected in [
            "reader | admin | Impersonation | neo4j",
            "admin | Cypher about the schema | shop | constraint once is dropped",
            "admin | Export | shop | apoc.export.json.all of database",
            "admin | Export | hush | kotoba export",
            "admin | /kotoba.v1.BackupService/OpenBackup | shop",
        ] {
            assert!(
                lines.iter().any(|line| line.starts_with(expected)),
                "{expected} in {lines:#?}"
            );
        }
        assert!(!lines.iter().any(|line| line.contains("Unlogged")), "{lines:#?}");
    });
}
