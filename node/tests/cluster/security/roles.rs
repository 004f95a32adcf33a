//! Roles and their privileges by database, over Bolt, HTTP and gRPC.

use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, last_word, map};
use kotoba_harness::graph::{create_node, find_nodes, get_nodes, nodes};
use kotoba_harness::request::send;
use kotoba_harness::wait::run;
use kotoba_proto::ClusterError;
use kotoba_proto::cluster::ChangeCalls;
use serde_json::json;

use super::protocols::bolt;
use super::{Role, Secured, password};
use crate::databases::{fill, query_in, run_in, wait_for_level};

/// No answer to a user without rights in the database of this name may contain the name.
const FOREIGN: &str = "hush";
const READS: [&str; 10] = [
    "MATCH (n) RETURN n.owner",
    "EXPLAIN MATCH (n:Item {k: 1}) RETURN n",
    "CALL db.labels()",
    "CALL db.propertyKeys()",
    "CALL apoc.meta.stats()",
    "CALL db.index.fulltext.queryNodes('words', 'sold') YIELD node RETURN node.owner",
    "CALL db.index.vector.queryNodes('vectors', 50, [1.0, 1.0]) YIELD node RETURN node.owner",
    "CALL db.cdc.earliest() YIELD id AS start CALL db.cdc.query(start) YIELD event RETURN event",
    "SHOW INDEXES",
    "SHOW CONSTRAINTS",
];
const WRITES: [&str; 2] = ["CREATE (:Written)", "CALL apoc.cypher.doIt('CREATE (:Written)', {})"];
const SCHEMA_CHANGES: [&str; 3] = [
    "CREATE INDEX added IF NOT EXISTS FOR (n:Written) ON (n.k)",
    "DROP CONSTRAINT absent IF EXISTS",
    "CALL apoc.schema.assert({Written: ['other']}, {}, false)",
];

/// Returns a closed cluster with the databases `shop` and `hush`, and a connection of its admin.
pub(super) async fn tenants() -> (Secured, Bolt) {
    let secured = Secured::closed(1).await;
    wait_for_level(&secured.cluster).await;
    let changes = ChangeCalls(secured.client(secured.with_password("admin")));
    changes.set_changes(3_600).await.unwrap();
    let mut admin = log_in(&secured, "admin");
    run_in(&mut admin, "system", &["CREATE DATABASE shop", "CREATE DATABASE hush"]);
    for name in ["neo4j", "shop", FOREIGN] {
        fill(&mut admin, name, 3);
    }
    (secured, admin)
}

pub(super) fn log_in(secured: &Secured, user: &str) -> Bolt {
    bolt(secured, user, &password(user)).unwrap()
}

/// Creates a user who has only a role of the same name, and runs commands in which `$role` stands for that role.
pub(super) fn add_user(admin: &mut Bolt, name: &str, commands: &[&str]) {
    let parameters = [
        ("role".to_owned(), name.into()),
        ("password".to_owned(), password(name).as_str().into()),
    ]
    .into();
    let first = [
        "CREATE USER $role SET PASSWORD $password CHANGE NOT REQUIRED",
        "CREATE ROLE $role",
        "GRANT ROLE $role TO $role",
    ];
    for command in first.iter().chain(commands) {
        let outcome = admin.table(command, &parameters);
        assert!(outcome.is_ok(), "{command}: {outcome:?}");
    }
}

pub(super) const ACCESS: &str = "GRANT ACCESS ON DATABASE shop TO $role";
pub(super) const MATCH: &str = "GRANT MATCH {*} ON GRAPH shop TO $role";
pub(super) const WRITE: &str = "GRANT WRITE ON GRAPH shop TO $role";

/// Returns whether the statement was allowed. All protocols must agree.
async fn is_allowed(secured: &Secured, bolt: &mut Bolt, user: &str, database: &str, statement: &str) -> bool {
    let case = format!("{user} in {database}: {statement}");
    let outcome = bolt.query_with(statement, map([("db", database.into())]));
    if let Err(failure) = &outcome {
        assert_eq!(last_word(failure), "Forbidden", "{case}: {}", failure.message);
    }
    let login = data_encoding::BASE64.encode(format!("{user}:{}", password(user)).as_bytes());
    let headers = format!("content-type: application/json\r\nauthorization: Basic {login}\r\n");
    let (address, body) = (
        secured.cluster.host(1).addresses.http,
        json!({ "statement": statement }),
    );
    let status = send(
        address,
        &format!("POST /db/{database}/query/v2"),
        &headers,
        &body.to_string(),
    )
    .status;
    assert_eq!(status, if outcome.is_ok() { 202 } else { 403 }, "{case}");
    let older = json!({ "statements": [body] }).to_string();
    let older = send(address, &format!("POST /db/{database}/tx/commit"), &headers, &older)
        .body
        .to_string();
    assert_eq!(older.contains("Forbidden"), outcome.is_err(), "{case}: {older}");
    let client = secured.client(secured.with_password(user).with_database(database).unwrap());
    let over_grpc = async { client.run(statement, Default::default()).await?.next().await };
    assert_eq!(over_grpc.await.is_ok(), outcome.is_ok(), "{case}");
    outcome.is_ok()
}

#[test]
fn each_role_reads_writes_and_changes_the_schema_only_where_it_may() {
    run(async {
        let (secured, mut admin) = tenants().await;
        add_user(&mut admin, "visitor", &[ACCESS]);
        add_user(&mut admin, "blind", &[ACCESS, WRITE]);
        add_user(&mut admin, "analyst", &[ACCESS, MATCH]);
        add_user(&mut admin, "clerk", &[ACCESS, MATCH, WRITE]);
        add_user(
            &mut admin,
            "owner",
            &[
                "GRANT ALL ON DATABASE shop TO $role",
                "GRANT ALL ON GRAPH shop TO $role",
            ],
        );
        let denials = [
            "GRANT ROLE editor TO $role",
            "DENY WRITE ON GRAPH shop TO $role",
            "DENY ACCESS ON DATABASE hush TO $role",
        ];
        add_user(&mut admin, "denied", &denials);
        // The numbers say how many of reading, writing and changing the schema are allowed.
        for (user, levels) in [
            ("visitor", [0, 0, 0]),
            ("blind", [0, 0, 0]),
            ("analyst", [0, 1, 0]),
            ("clerk", [0, 2, 0]),
            ("owner", [0, 3, 0]),
            ("denied", [2, 1, 0]),
            ("reader", [1, 0, 0]),
            ("writer", [3, 0, 0]),
            ("backup", [1, 1, 1]),
            ("admin", [3, 3, 3]),
        ] {
            let bolt = &mut log_in(&secured, user);
            for (database, level) in ["neo4j", "shop", FOREIGN].into_iter().zip(levels) {
                for (needed, statements) in (1..).zip([&READS[..], &WRITES, &SCHEMA_CHANGES]) {
                    for statement in statements {
                        let allowed = is_allowed(&secured, bolt, user, database, statement).await;
                        assert_eq!(allowed, level >= needed, "{user} in {database}: {statement}");
                    }
                }
                let by_use = bolt.query(&format!("USE {database} MATCH (n:Item) RETURN count(n)"));
                assert_eq!(
                    by_use,
                    if level >= 1 { "3" } else { "Forbidden" },
                    "{user} in {database}"
                );
                let client = secured.client(secured.with_password(user).with_database(database).unwrap());
                let read = client.fetch_rows(find_nodes("Item", [])).await.map(drop);
                let written = client.execute_operation(create_node("Written", [])).await.map(drop);
                for (needed, outcome) in [(1, read), (2, written)] {
                    assert!(matches!(outcome, Ok(()) | Err(ClusterError::Refused(_))), "{outcome:?}");
                    assert_eq!(outcome.is_ok(), level >= needed, "{user} in {database}");
                }
            }
            for command in [
                "CREATE DATABASE absent IF NOT EXISTS",
                "DROP DATABASE absent IF EXISTS",
                "CREATE OR REPLACE ROLE other",
                "SHOW ROLES",
                "SHOW PRIVILEGES",
            ] {
                assert_eq!(
                    query_in(bolt, "system", command) != "Forbidden",
                    user == "admin",
                    "{user}: {command}"
                );
            }
        }
    });
}

#[test]
fn the_owner_of_one_database_learns_nothing_of_another() {
    run(async {
        let (secured, mut admin) = tenants().await;
        let commands = [
            "GRANT ALL ON DATABASE shop TO $role",
            "GRANT ALL ON GRAPH shop TO $role",
            "GRANT TRANSACTION MANAGEMENT ON DATABASE shop TO $role",
            "ALTER USER $role SET HOME DATABASE shop",
        ];
        add_user(&mut admin, "owner", &commands);
        for database in ["neo4j", FOREIGN] {
            run_in(
                &mut admin,
                database,
                &[
                    "CREATE (:hush {hush: 1})-[:hush]->()",
                    "CREATE INDEX hush FOR (n:hush) ON (n.hush)",
                ],
            );
        }
        let id = query_in(&mut admin, FOREIGN, "MATCH (n:hush) RETURN id(n)");
        let open = &mut log_in(&secured, "admin");
        open.ask(
            BEGIN,
            &[map([
                ("db", FOREIGN.into()),
                ("tx_metadata", map([(FOREIGN, 1.into())])),
            ])],
        )
        .unwrap();
        assert_eq!(open.query("MATCH (n:hush) SET n.hush = 2"), "");
        let transaction =
            admin.query("SHOW TRANSACTIONS YIELD transactionId, database WHERE database = 'hush' RETURN transactionId");
        assert!(transaction.starts_with('\''), "{transaction}");

        let owner = &mut log_in(&secured, "owner");
        assert_eq!(owner.query("MATCH (n:Item) RETURN DISTINCT n.owner"), "'shop'");
        assert_eq!(
            owner.query("SHOW DATABASES YIELD name, home"),
            "'shop', true; 'system', false"
        );
        assert_eq!(owner.query(&format!("MATCH (n) WHERE id(n) = {id} RETURN n")), "");
        let client = secured.client(secured.with_password("admin").with_database(FOREIGN).unwrap());
        let foreign = nodes(client.fetch_rows(find_nodes("Item", [])).await.unwrap());
        assert_eq!(foreign.len(), 3);
        let client = secured.client(secured.with_password("owner"));
        assert!(nodes(client.fetch_rows(get_nodes(foreign.into_keys())).await.unwrap()).is_empty());
        // Every procedure that needs no argument is asked, so that a new one is tested too.
        let procedures =
            owner.query("SHOW PROCEDURES YIELD name, mode WHERE mode IN ['READ', 'DBMS', 'DEFAULT'] RETURN name");
        let calls = Vec::from_iter(
            procedures
                .split("; ")
                .map(|name| format!("CALL {}()", name.trim_matches('\''))),
        );
        assert!(calls.len() > 50, "{procedures}");
        let termination = owner.query(&format!("TERMINATE TRANSACTIONS {transaction}"));
        assert_eq!(termination, format!("{transaction}, null, 'Transaction not found.'"));
        let others = [
            "SHOW TRANSACTIONS YIELD *",
            "SHOW INDEXES YIELD *",
            "SHOW USER PRIVILEGES",
        ];
        for statement in calls.iter().map(String::as_str).chain(others).chain(READS) {
            for database in ["shop", "system"] {
                let answer = format!("{:?}", owner.query_with(statement, map([("db", database.into())])));
                assert!(!answer.contains(FOREIGN), "{statement} in {database}: {answer}");
            }
        }
        open.ask(COMMIT, &[]).unwrap();
    });
}

#[test]
fn changes_of_roles_reach_open_transactions_and_end_with_their_database() {
    run(async {
        let (secured, mut admin) = tenants().await;
        let admin = &mut admin;
        add_user(admin, "clerk", &[ACCESS, MATCH, WRITE]);
        let clerk = &mut log_in(&secured, "clerk");
        let commands = "'GRANT ACCESS ON DATABASE `shop` TO `clerk`'; 'GRANT READ {*} ON GRAPH `shop` TO `clerk`'; \
            'GRANT TRAVERSE ON GRAPH `shop` TO `clerk`'; 'GRANT WRITE ON GRAPH `shop` TO `clerk`'";
        assert_eq!(
            admin.query("SHOW ROLE clerk PRIVILEGES AS COMMANDS YIELD command ORDER BY command"),
            commands
        );
        assert_eq!(query_in(clerk, "system", "SHOW CURRENT USER YIELD roles"), "['clerk']");
        assert_eq!(
            query_in(clerk, "shop", "LOAD CSV FROM 'file:///a.csv' AS line RETURN line"),
            "Forbidden"
        );

        clerk.ask(BEGIN, &[map([("db", "shop".into())])]).unwrap();
        assert_eq!(clerk.query("CREATE (:Late)"), "");
        run_in(admin, "system", &["REVOKE WRITE ON GRAPH shop FROM clerk"]);
        assert_eq!(last_word(&clerk.ask(COMMIT, &[]).unwrap_err()), "Forbidden");
        assert_eq!(query_in(clerk, "shop", "MATCH (n:Late) RETURN count(n)"), "0");

        run_in(admin, "system", &["ALTER USER clerk SET STATUS SUSPENDED"]);
        assert!(bolt(&secured, "clerk", &password("clerk")).is_err());
        assert!(clerk.query_with("RETURN 1", map([("db", "shop".into())])).is_err());
        run_in(
            admin,
            "system",
            &["ALTER USER clerk SET STATUS ACTIVE", "CREATE OR REPLACE DATABASE shop"],
        );
        assert_eq!(
            query_in(&mut log_in(&secured, "clerk"), "shop", "RETURN 1"),
            "Forbidden"
        );

        for (command, expected) in [
            (
                "GRANT MATCH {name} ON GRAPH shop TO clerk",
                "UnsupportedAdministrationCommand",
            ),
            (
                "GRANT TRAVERSE ON GRAPH shop NODES Item TO clerk",
                "UnsupportedAdministrationCommand",
            ),
            (
                "DENY EXECUTE PROCEDURE * ON DBMS TO clerk",
                "UnsupportedAdministrationCommand",
            ),
            ("GRANT ACCESS ON DATABASE absent TO clerk", "DatabaseNotFound"),
            ("GRANT ACCESS ON DATABASE shop TO reader", "ArgumentError"),
            ("GRANT ROLE absent TO clerk", "ArgumentError"),
            ("REVOKE ROLE admin FROM admin", "ArgumentError"),
            ("ALTER USER admin SET STATUS SUSPENDED", "ArgumentError"),
        ] {
            assert_eq!(admin.query(command), expected, "{command}");
        }
    });
}

#[test]
fn a_transaction_that_began_before_logins_were_required_commits_with_the_rights_of_its_user() {
    run(async {
        let secured = Secured::open(1).await;
        wait_for_level(&secured.cluster).await;
        let admin = &mut log_in(&secured, "admin");
        run_in(admin, "system", &["CREATE DATABASE shop"]);
        add_user(admin, "clerk", &[ACCESS, MATCH, WRITE]);
        add_user(admin, "auditor", &[ACCESS, MATCH]);
        let begin = |user, password: &str| {
            let mut client = bolt(&secured, user, password).unwrap();
            client.ask(BEGIN, &[map([("db", "shop".into())])]).unwrap();
            assert_eq!(client.query(&format!("CREATE (:Early {{by: '{user}'}})")), "");
            client
        };
        let mut clerk = begin("clerk", &password("clerk"));
        let mut auditor = begin("auditor", &password("auditor"));
        let mut stranger = begin("admin", "a wrong password");

        secured.set_anonymous(Role::None).await;
        clerk.ask(COMMIT, &[]).unwrap();
        assert_eq!(last_word(&auditor.ask(COMMIT, &[]).unwrap_err()), "Forbidden");
        assert_eq!(last_word(&stranger.ask(COMMIT, &[]).unwrap_err()), "Unauthorized");
        assert_eq!(query_in(admin, "shop", "MATCH (n:Early) RETURN n.by"), "'clerk'");
    });
}

#[test]
fn a_backup_with_users_restores_their_roles_and_home_databases() {
    run(async {
        let (source, target) = (Secured::closed(1).await, Secured::closed(1).await);
        wait_for_level(&source.cluster).await;
        let admin = &mut log_in(&source, "admin");
        run_in(admin, "system", &["CREATE DATABASE shop"]);
        run_in(admin, "shop", &["CREATE (:Item)"]);
        add_user(
            admin,
            "analyst",
            &[ACCESS, MATCH, "ALTER USER $role SET HOME DATABASE shop"],
        );
        // The target has its own user of this name, who gets no roles from the backup.
        run_in(admin, "system", &["GRANT ROLE analyst TO reader"]);
        let store = source.path("store");
        source
            .administer(&format!("backup create {} --with-users", store.display()))
            .await;
        target
            .administer(&format!("restore {} --with-users", store.display()))
            .await;
        let analyst = &mut log_in(&target, "analyst");
        assert_eq!(analyst.query("MATCH (n:Item) RETURN count(n)"), "1");
        assert_eq!(analyst.query("CREATE ()"), "Forbidden");
        assert_eq!(
            query_in(&mut log_in(&target, "reader"), "shop", "RETURN 1"),
            "Forbidden"
        );
    });
}

#[test]
fn a_projection_belongs_to_its_user_and_only_writing_it_back_needs_the_right_to_write() {
    run(async {
        let (secured, mut admin) = tenants().await;
        add_user(&mut admin, "analyst", &[ACCESS, MATCH]);
        add_user(&mut admin, "author", &[ACCESS, MATCH, WRITE]);
        let [analyst, author] = &mut ["analyst", "author"].map(|name| log_in(&secured, name));
        let project = "CALL gds.graph.project('g', 'Item', 'NEXT') YIELD nodeCount";
        let write = "CALL gds.wcc.write('g', {writeProperty: 'c'}) YIELD nodePropertiesWritten";
        let list = "CALL gds.graph.list() YIELD graphName";
        run_in(&mut admin, FOREIGN, &[project]);
        run_in(
            analyst,
            "shop",
            &[project, "CALL gds.wcc.mutate('g', {mutateProperty: 'c'})"],
        );
        assert_eq!(query_in(analyst, "shop", write), "Forbidden");
        for statement in [
            project,
            list,
            "CALL gds.listProgress()",
            "RETURN gds.graph.project('x', 1, 2)",
        ] {
            assert_eq!(query_in(analyst, FOREIGN, statement), "Forbidden", "{statement}");
        }

        assert_eq!(query_in(author, "shop", list), "");
        for statement in [
            write,
            "CALL gds.wcc.stream('g', {username: 'analyst'})",
            "CALL gds.graph.drop('g', true, 'shop', 'analyst')",
            "CALL gds.graph.drop('g', true, 'hush')",
        ] {
            assert_eq!(
                query_in(author, "shop", statement),
                "ProcedureCallFailed",
                "{statement}"
            );
        }
        let stats = "CALL gds.wcc.stats('g') YIELD componentCount";
        assert_eq!(query_in(&mut admin, "shop", stats), "1");
        assert_eq!(
            [project, write].map(|statement| query_in(author, "shop", statement)),
            ["3", "3"]
        );
        assert_eq!(query_in(&mut admin, "shop", list), "'g'; 'g'");
        assert_eq!(query_in(&mut admin, "shop", stats), "ProcedureCallFailed");
        run_in(&mut admin, "shop", &["CALL gds.graph.drop('g', true, '', 'analyst')"]);
        assert_eq!([analyst, author].map(|user| query_in(user, "shop", list)), ["", "'g'"]);
    });
}

#[test]
fn a_user_who_may_not_drop_the_schema_truncates_nothing_with_it() {
    run(async {
        let (secured, mut admin) = tenants().await;
        add_user(&mut admin, "editing", &[ACCESS, MATCH, WRITE]);
        let count = "MATCH (n) RETURN count(n)";
        let before = query_in(&mut admin, "shop", count);
        let truncate = "CALL apoc.periodic.truncate({dropSchema: true})";
        assert_eq!(
            query_in(&mut log_in(&secured, "editing"), "shop", truncate),
            "Forbidden"
        );
        assert_eq!(query_in(&mut admin, "shop", count), before);
        assert_eq!(query_in(&mut admin, "shop", truncate), "");
        assert_eq!(query_in(&mut admin, "shop", count), "0");
    });
}
