//! Commands in an explicit transaction: they are checked when they run, and take effect only at the commit.

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, PULL, RESET, ROLLBACK, RUN, last_word, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::wait::run;
use kotoba_proto::cluster::AccessCalls;
use kotoba_proto::v1::{Role, SetPolicyRequest};
use kotoba_proto::{Credentials, KotobaCluster, Options};

const REFUSED: &str = "ForbiddenDueToTransactionType";
const INDEXES: &str = "SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP' RETURN name ORDER BY name";
const UNIQUE: &str = "CREATE CONSTRAINT mail FOR (n:Person) REQUIRE n.mail IS UNIQUE";
const INSTALL: &str = "CALL apoc.trigger.install('neo4j', 'new', 'RETURN 1', {}) YIELD name RETURN name";
const REPEAT: &str = "CALL apoc.periodic.repeat('new', 'RETURN 1', 3600) YIELD name RETURN name";

fn succeed(bolt: &mut Bolt, statements: &[&str]) {
    for statement in statements {
        if let Err(failure) = bolt.table(statement, &Default::default()) {
            panic!("{statement}: {failure:?}");
        }
    }
}

/// Returns the last word of the commit's failure, or nothing.
fn commit(bolt: &mut Bolt) -> String {
    let failure = bolt.ask(COMMIT, &[]).err();
    failure.as_ref().map(last_word).unwrap_or_default()
}

fn everything(bolt: &mut Bolt) -> [String; 6] {
    [
        INDEXES,
        "SHOW DATABASES YIELD name, access",
        "SHOW USERS YIELD user",
        "SHOW ROLES WITH USERS YIELD role, member WHERE role = 'clerk'",
        "SHOW JOBS YIELD name, type WHERE type = 'job' RETURN name",
        "SHOW TRIGGERS YIELD name",
    ]
    .map(|list| bolt.query(list))
}

#[test]
fn only_a_commit_lets_commands_take_effect() {
    run(async {
        let cluster = Cluster::of(1).await;
        let [mut bolt, mut other] = [(); 2].map(|()| Bolt::connect(cluster.bolt(1)));
        succeed(
            &mut bolt,
            &[
                UNIQUE,
                "CREATE DATABASE shop",
                "CREATE USER ada SET PASSWORD 'long enough'",
                "CALL apoc.periodic.repeat('old', 'RETURN 1', 3600)",
                "CALL apoc.trigger.install('neo4j', 'old', 'RETURN 1', {})",
            ],
        );
        let commands = [
            "DROP DATABASE shop",
            "DROP CONSTRAINT mail",
            "DROP USER ada",
            "CREATE INDEX old FOR (n:Session) ON (n.at) OPTIONS {expireAfter: 'P1D'}",
            "CALL db.index.vector.createNodeIndex('similar', 'Text', 'vector', 2, 'cosine')",
            "CALL apoc.periodic.cancel('old')",
            REPEAT,
            "CALL apoc.trigger.dropAll('neo4j')",
            INSTALL,
            "CREATE DATABASE library WAIT",
            "ALTER DATABASE library SET ACCESS READ ONLY",
            "CREATE ROLE clerk",
            "GRANT ACCESS ON DATABASE library TO clerk",
            "CREATE USER bob SET PASSWORD 'long enough'",
            "GRANT ROLE clerk TO bob",
        ];
        let before = everything(&mut other);
        let after = [
            "'old'; 'similar'",
            "'library', 'read-only'; 'neo4j', 'read-write'; 'system', 'read-write'",
            "'bob'",
            "'clerk', 'bob'",
            "'new'",
            "'new'",
        ];
        let endings: [fn(&mut Bolt); 4] = [
            |bolt| drop(bolt.ask(ROLLBACK, &[]).unwrap()),
            |bolt| drop(bolt.ask(RESET, &[]).unwrap()),
            |bolt| assert_eq!(bolt.query("RETURN 1 / 0"), "ArithmeticError"),
            |bolt| *bolt = Bolt::connect(bolt.stream.peer_addr().unwrap()),
        ];
        for end in endings {
            bolt.begin();
            succeed(&mut bolt, &commands);
            assert_eq!(everything(&mut bolt), after);
            end(&mut bolt);
            assert_eq!(everything(&mut other), before);
        }

        bolt.ask(BEGIN, &[map([("tx_timeout", 1_000.into())])]).unwrap();
        // A busy machine may not get this far in time, and the outcome is then the same.
        if bolt.query("DROP CONSTRAINT mail").is_empty() {
            let outcome = bolt.query("CALL apoc.util.sleep(20000)");
            assert_eq!(outcome, "TransactionTimedOutClientConfiguration");
        }
        assert_eq!(everything(&mut other), before);

        bolt.begin();
        succeed(&mut bolt, &commands);
        assert_eq!(commit(&mut bolt), "");
        assert_eq!(everything(&mut other), after);
    });
}

#[test]
fn a_command_reports_its_counters_and_errors_when_it_runs() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        let create = "CREATE INDEX name FOR (n:Person) ON (n.name)";
        succeed(
            &mut bolt,
            &["CREATE (:Person {mail: 1, name: 'Ada'}), (:Person {mail: 1.0})", create],
        );
        for (commands, error) in [
            (&[create][..], "EquivalentSchemaRuleAlreadyExists"),
            (
                &["DROP INDEX name", create, create],
                "EquivalentSchemaRuleAlreadyExists",
            ),
            (&["DROP INDEX name", "DROP INDEX name"], "IndexDropFailed"),
            (&["DROP INDEX name", UNIQUE], "ConstraintCreationFailed"),
            (
                &["CREATE CONSTRAINT FOR (n:Person) REQUIRE n.name IS NOT NULL"],
                "ConstraintCreationFailed",
            ),
            (
                &["CREATE DATABASE shop", "CREATE DATABASE shop"],
                "ExistingDatabaseFound",
            ),
            (
                &["CREATE DATABASE shop", "DROP DATABASE shop", "DROP DATABASE shop"],
                "DatabaseNotFound",
            ),
            (&["CREATE DATABASE shop AS COPY OF absent"], "DatabaseNotFound"),
            (&["CREATE ROLE clerk", "CREATE ROLE clerk"], "ArgumentError"),
            (&["CREATE ROLE clerk", "GRANT ROLE clerk TO nobody"], "ArgumentError"),
        ] {
            let (last, earlier) = commands.split_last().unwrap();
            bolt.begin();
            succeed(&mut bolt, earlier);
            assert_eq!(bolt.query(last), error, "{commands:?}");
        }

        bolt.begin();
        for (command, counter) in [
            ("DROP INDEX name", "indexes-removed"),
            (
                "CREATE CONSTRAINT name FOR (n:Person) REQUIRE n.name IS UNIQUE",
                "constraints-added",
            ),
            (
                "CREATE CONSTRAINT brief FOR (n:Other) REQUIRE n.id IS UNIQUE",
                "constraints-added",
            ),
            ("DROP CONSTRAINT brief", "constraints-removed"),
            ("CREATE ROLE clerk", "system-updates"),
        ] {
            bolt.ask(RUN, &[command.into(), map([]), map([])]).unwrap();
            let (_, summary) = bolt.ask(PULL, &[map([("n", (-1).into())])]).unwrap();
            let Value::Map(counters) = &summary["stats"] else {
                panic!("{summary:?}");
            };
            assert_eq!(counters[counter], 1.into(), "{command}");
            let by_name = "MATCH (n:Person) WHERE n.name >= 'A' WITH n ORDER BY n.name LIMIT 1 \
                RETURN n.name, COUNT { (m:Person {name: 'Ada'}) }";
            assert_eq!(bolt.query(by_name), "'Ada', 1");
        }
        assert_eq!(commit(&mut bolt), "");
        assert_eq!(bolt.query(INDEXES), "'name'");
        assert_eq!(
            bolt.query("CREATE (:Person {name: 'Ada'})"),
            "ConstraintValidationFailed"
        );
    });
}

#[test]
fn a_transaction_neither_writes_nor_waits_for_indexes_after_a_command() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        let assert = "CALL apoc.schema.assert({Person: ['name']}, {})";
        for command in [UNIQUE, assert, "CREATE ROLE clerk", REPEAT, INSTALL] {
            for later in [
                "CREATE (:Person)",
                "CALL apoc.periodic.iterate('RETURN 1 AS i', 'CREATE (:Person)', {})",
                "CALL db.awaitIndexes()",
            ] {
                bolt.begin();
                succeed(&mut bolt, &[command]);
                assert_eq!(bolt.query(later), REFUSED, "{command}; {later}");
            }
        }
        for statements in [
            ["CREATE (:Person)", UNIQUE],
            ["CREATE (:Person)", assert],
            [
                "CREATE FULLTEXT INDEX words FOR (n:Person) ON EACH [n.name]",
                "CALL db.index.fulltext.queryNodes('words', 'Ada')",
            ],
        ] {
            bolt.begin();
            succeed(&mut bolt, &statements[..1]);
            assert_eq!(bolt.query(statements[1]), REFUSED, "{statements:?}");
        }
        assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "0");

        bolt.begin();
        succeed(&mut bolt, &["CREATE (:Person)", REPEAT]);
        assert_eq!(commit(&mut bolt), "");
        assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "1");
        assert_eq!(bolt.query("SHOW JOBS YIELD name"), "'new'");
    });
}

#[test]
fn the_commit_checks_all_commands_and_their_rights_before_the_first_takes_effect() {
    run(async {
        let cluster = Cluster::of(1).await;
        let [mut bolt, mut other] = [(); 2].map(|()| Bolt::connect(cluster.bolt(1)));
        let create_admin = "CREATE USER ada SET PASSWORD 'long enough'";
        succeed(&mut bolt, &[UNIQUE, "CREATE DATABASE shop"]);
        bolt.begin();
        succeed(&mut bolt, &["DROP CONSTRAINT mail", "DROP DATABASE shop", create_admin]);
        succeed(&mut other, &[create_admin, "GRANT ROLE admin TO ada"]);
        let before = everything(&mut other);
        assert_eq!(commit(&mut bolt), "ArgumentError");
        assert_eq!(everything(&mut other), before);

        let [mut of_trigger, mut of_schema] = [(); 2].map(|()| Bolt::connect(cluster.bolt(1)));
        for (bolt, command) in [
            (&mut bolt, "DROP DATABASE shop"),
            (&mut of_trigger, INSTALL),
            (&mut of_schema, "DROP CONSTRAINT mail"),
        ] {
            bolt.begin();
            succeed(bolt, &[command]);
        }
        let login = Credentials::default().with_password("ada", "long enough");
        let admin = AccessCalls(KotobaCluster::connect_as(&cluster.addresses(), Options::default(), login).unwrap());
        let policy = |anonymous: Role| SetPolicyRequest {
            anonymous: anonymous.into(),
            ..SetPolicyRequest::default()
        };
        admin.set_policy(policy(Role::Writer)).await.unwrap();
        assert_eq!(commit(&mut bolt), "Forbidden");
        assert_eq!(commit(&mut of_trigger), "Forbidden");
        admin.set_policy(policy(Role::Reader)).await.unwrap();
        assert_eq!(commit(&mut of_schema), "Forbidden");
    });
}
