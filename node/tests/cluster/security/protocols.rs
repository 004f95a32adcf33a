//! The same users over Bolt, HTTP and gRPC; a statement needs what its plan does.

use std::process::Command;

use kotoba_harness::bolt::{Bolt, COMMIT, HELLO, LOGON, RUN, last_word, map};
use kotoba_harness::request::{Answer, send};
use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::ClusterError;
use kotoba_proto::v1::Role;
use serde_json::{Value, json};

use super::{Secured, password};
use crate::cypher::drivers::SKIPPED;

/// Each writes, however little it looks like it.
const WRITES: [&str; 11] = [
    "CREATE ()",
    "MATCH (n:Absent) SET n.a = 1",
    "CALL { CREATE () } RETURN 1 AS one",
    "RETURN 1 AS one UNION MERGE () RETURN 2 AS one",
    "FOREACH (i IN [1] | CREATE ())",
    "UNWIND [1] AS i CALL { CREATE () } IN TRANSACTIONS",
    "CREATE INDEX IF NOT EXISTS FOR (n:Person) ON (n.name)",
    "CALL apoc.cypher.doIt('CREATE ()', {})",
    "CALL apoc.do.when(true, 'CREATE ()')",
    "CALL apoc.periodic.iterate('RETURN 1 AS one', 'CREATE ()', {})",
    "CALL apoc.schema.assert({}, {}, false)",
];

pub fn bolt(secured: &Secured, user: &str, password: &str) -> Result<Bolt, String> {
    bolt_at(secured, 1, user, password)
}

pub fn bolt_at(secured: &Secured, member: u64, user: &str, password: &str) -> Result<Bolt, String> {
    let mut bolt = Bolt::open(secured.cluster.bolt(member));
    bolt.ask(HELLO, &[map([])]).unwrap();
    let token = [
        ("scheme", "basic".into()),
        ("principal", user.into()),
        ("credentials", password.into()),
    ];
    bolt.send(LOGON, &[map(token)]);
    match bolt.answer() {
        Ok(_) => Ok(bolt),
        Err(failure) => {
            assert_eq!(bolt.answer().unwrap_err().code, "CLOSED");
            Err(format!("{}: {}", last_word(&failure), failure.message))
        }
    }
}

fn http(secured: &Secured, user: Option<&str>, path: &str, statement: &str) -> Answer {
    let login = user.map(|user| data_encoding::BASE64.encode(format!("{user}:{}", password(user)).as_bytes()));
    let login = login
        .map(|login| format!("authorization: Basic {login}\r\n"))
        .unwrap_or_default();
    send(
        secured.cluster.host(1).addresses.http,
        &format!("POST /db/neo4j/query/v2{path}"),
        &format!("content-type: application/json\r\n{login}"),
        &json!({ "statement": statement }).to_string(),
    )
}

#[test]
fn a_reader_writes_over_no_protocol_and_a_writer_over_each() {
    run(async {
        let secured = Secured::closed(1).await;
        for (user, may_write) in [("reader", false), ("backup", false), ("writer", true)] {
            let (mut bolt, grpc) = (
                bolt(&secured, user, &password(user)).unwrap(),
                secured.client(secured.with_password(user)),
            );
            assert_eq!(bolt.query("MATCH (n) RETURN count(n)"), "0");
            assert_eq!(http(&secured, Some(user), "", "RETURN 1").status, 202);
            for statement in [
                "EXPLAIN CREATE (:Explained)",
                "EXPLAIN CREATE INDEX FOR (n:Explained) ON (n.key)",
            ] {
                assert_eq!(bolt.query(statement), "", "{user}: {statement}");
            }
            for statement in WRITES {
                assert_eq!(bolt.query(statement) != "Forbidden", may_write, "{user}: {statement}");
                let status = http(&secured, Some(user), "", statement).status;
                assert_eq!(status, if may_write { 202 } else { 403 }, "{user}: {statement}");
                match grpc.run(statement, Default::default()).await {
                    Err(ClusterError::Refused(text)) => assert!(!may_write && text.contains("role writer"), "{text}"),
                    other => assert!(may_write && other.is_ok(), "{user}: {statement}"),
                }
            }
        }
    });
}

#[test]
fn over_http_only_probes_and_the_page_are_free_and_a_transaction_is_its_users() {
    run(async {
        let secured = Secured::closed(1).await;
        for path in ["/livez", "/readyz", "/metrics", "/", "/console/console.js"] {
            let answer = send(secured.cluster.host(1).addresses.http, &format!("GET {path}"), "", "");
            assert_eq!(answer.status, 200, "{path}");
        }
        let begun = http(&secured, Some("writer"), "/tx", "CREATE ()").body;
        let transaction = format!("/tx/{}", begun["transaction"]["id"].as_str().unwrap());
        let commit = format!("{transaction}/commit");
        for path in ["", "/tx", &transaction, &commit] {
            let answer = http(&secured, None, path, "RETURN 1");
            assert!(
                answer.status == 401 && answer.head.contains("www-authenticate: Basic"),
                "{}",
                answer.head
            );
        }
        assert_eq!(http(&secured, Some("reader"), &commit, "").status, 404);
        assert_eq!(http(&secured, Some("writer"), &commit, "").status, 202);
    });
}

#[test]
fn no_refusal_tells_whether_a_user_exists_and_guesses_cost_time() {
    run(async {
        let secured = Secured::closed(1).await;
        let mut early = Bolt::open(secured.cluster.bolt(1));
        early.ask(HELLO, &[map([])]).unwrap();
        early.send(RUN, &["RETURN 1".into(), map([]), map([])]);
        assert_eq!(last_word(&early.answer().unwrap_err()), "Invalid");
        let mut logged_in = bolt(&secured, "reader", &password("reader")).unwrap();
        let told = ["admin", "my secret", "reader"].map(|user| bolt(&secured, user, "a guess").err().unwrap());
        assert!(
            told[0].starts_with("Unauthorized") && told.iter().all(|text| *text == told[0]),
            "{told:?}"
        );
        let began = std::time::Instant::now();
        for guess in ["a second guess", "a third guess"] {
            assert_eq!(bolt(&secured, "admin", guess).err().unwrap(), told[0]);
        }
        assert!(began.elapsed().as_secs() >= 2);
        let fourth = bolt(&secured, "admin", "another guess").err().unwrap();
        assert!(
            fourth.starts_with("AuthenticationRateLimit") && fourth.contains("try again in"),
            "{fourth}"
        );
        assert_eq!(logged_in.query("RETURN 1"), "1");
        let log = until("the audit log", || async {
            let log = secured.text("audit.log");
            ensure(log.contains("too many logins"), || log.clone()).map(|()| log)
        })
        .await;
        let lines = log.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let brief = Vec::from_iter(
            lines.map(|line| format!("{} {} {}", line["audit"], line["user"], line["by"]).replace('"', "")),
        );
        assert_eq!(brief[..6], ["change (operator) certificate"; 6]);
        let refusals =
            ["admin", "(unknown)", "reader", "admin", "admin", "admin"].map(|user| format!("refusal {user} password"));
        assert_eq!(
            (brief[6].as_str(), &brief[7..]),
            ("login reader password", &refusals[..])
        );
        for secret in ["pässword", "guess", "my secret", "argon2"] {
            assert!(!log.contains(secret), "{log}");
        }
    });
}

#[test]
fn open_connections_follow_every_change_of_their_user() {
    run(async {
        let secured = Secured::closed(1).await;
        let (mut bolt, grpc) = (
            bolt(&secured, "writer", &password("writer")).unwrap(),
            secured.client(secured.with_password("writer")),
        );
        let mut events = grpc.subscribe_events().await.unwrap();
        secured.set_user("writer", Role::Reader, &password("writer")).await;
        assert_eq!([bolt.query("CREATE ()"), bolt.query("RETURN 1")], ["Forbidden", "1"]);
        secured.set_user("writer", Role::Writer, &password("writer")).await;
        bolt.begin();
        bolt.query("CREATE ()");
        secured.operator().remove_user("writer".to_owned()).await.unwrap();
        secured.until_all_agree().await;
        assert_eq!(last_word(&bolt.ask(COMMIT, &[]).unwrap_err()), "Unauthorized");
        assert!(matches!(grpc.get_status().await, Err(ClusterError::Refused(_))));
        let ended = loop {
            if let Err(error) = events.next().await {
                break error;
            }
        };
        assert!(matches!(ended, ClusterError::Refused(_)), "{ended}");
    });
}

#[test]
fn a_member_that_starts_lets_no_stranger_in_meanwhile() {
    run(async {
        let mut secured = Secured::closed(3).await;
        secured.cluster.crash_all(&[1, 2, 3]).await;
        secured.cluster.start(1).await;
        let rebalance = kotoba_proto::v1::RebalanceRequest { dry_run: true };
        let refused = secured.cluster.admin(1).rebalance(rebalance).await.unwrap_err();
        assert!(refused.message().contains("majority"), "{refused}");
        secured.cluster.start(2).await;
        let reader = secured.client(secured.with_password("reader"));
        reader.run("RETURN 1", Default::default()).await.unwrap();
        assert!(matches!(
            secured.cluster.client().run("RETURN 1", Default::default()).await,
            Err(ClusterError::Refused(_))
        ));
    });
}

#[test]
fn the_python_driver_logs_in_over_tls() {
    run_python("login.py", "reader");
}

/// Runs a program of the folder `drivers` as a user of a new closed cluster.
pub(super) fn run_python(program: &str, user: &str) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let secured = runtime.block_on(Secured::closed(1));
    let status = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/drivers/run.sh"))
        .args(["python==6.*", &secured.cluster.bolt(1).to_string(), user])
        .envs([("PROGRAM", program), ("KOTOBA_PASSWORD", &password(user))])
        .env("SSL_CERT_FILE", secured.path("ca/ca.crt"))
        .status();
    match status.unwrap().code() {
        Some(SKIPPED) => kotoba_testing::missing("the Python driver could not be installed"),
        code => assert_eq!(code, Some(0)),
    }
}
