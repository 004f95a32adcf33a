//! The privilege `IMPERSONATE`.

use std::io::{Read, Write};

use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, last_word, map};
use kotoba_harness::request::{connect, send};
use kotoba_harness::wait::run;
use serde_json::json;

use super::protocols::run_python;
use super::roles::{ACCESS, MATCH, WRITE, add_user, log_in, tenants};
use super::{Secured, password};
use crate::databases::run_in;

const CURRENT_USER: &str = "SHOW CURRENT USER YIELD user";

/// Returns a cluster in which `app` has no other privilege than to impersonate `clerk`, who writes the database `shop`.
async fn cluster_with_application() -> (Secured, Bolt) {
    let (secured, mut admin) = tenants().await;
    add_user(&mut admin, "app", &["GRANT IMPERSONATE (clerk) ON DBMS TO $role"]);
    add_user(
        &mut admin,
        "clerk",
        &[ACCESS, MATCH, WRITE, "ALTER USER $role SET HOME DATABASE shop"],
    );
    (secured, admin)
}

/// Returns the rows of a statement in the home database of the impersonated user, or the last word of its error code.
fn query_as(client: &mut Bolt, user: &str, statement: &str) -> String {
    match client.query_with(statement, map([("imp_user", user.into())])) {
        Ok((rows, _)) => rows,
        Err(failure) => last_word(&failure),
    }
}

fn headers_of_application() -> String {
    let login = data_encoding::BASE64.encode(format!("app:{}", password("app")).as_bytes());
    format!("content-type: application/json\r\nauthorization: Basic {login}\r\n")
}

#[test]
fn a_grant_gives_the_rights_of_the_named_user_and_of_no_other() {
    run(async {
        let (secured, _) = cluster_with_application().await;
        let app = &mut log_in(&secured, "app");
        assert_eq!(app.query("USE shop MATCH (n) RETURN n"), "Forbidden");
        assert_eq!(query_as(app, "clerk", "CREATE (:Sale) RETURN 1"), "1");
        assert_eq!(query_as(app, "clerk", "USE hush MATCH (n) RETURN n"), "Forbidden");
        let authors = "CALL db.cdc.earliest() YIELD id AS start \
            CALL db.cdc.query(start, [{select: 'n', labels: ['Sale']}]) YIELD metadata \
            RETURN metadata.authenticatedUser + ' as ' + metadata.executingUser";
        assert_eq!(query_as(app, "clerk", authors), "'app as clerk'");

        // The refusal does not tell which users exist.
        let [existing, absent] = ["writer", "absent"].map(|user| {
            let refused = app.query_with("RETURN 1", map([("imp_user", user.into())]));
            refused.unwrap_err().message
        });
        assert!(existing.contains("GRANT IMPERSONATE"), "{existing}");
        assert_eq!(existing, absent);

        let headers = headers_of_application();
        for (user, status) in [("clerk", 202), ("admin", 403)] {
            let body = json!({"statement": "CREATE (:Sale)", "impersonatedUser": user}).to_string();
            let address = secured.cluster.host(1).addresses.http;
            let answer = send(address, "POST /db/shop/query/v2", &headers, &body);
            assert_eq!(answer.status, status, "{user}: {}", answer.body);
        }
    });
}

#[test]
fn impersonating_an_admin_gives_access_to_the_graph_but_not_to_administration() {
    run(async {
        let (secured, mut admin) = cluster_with_application().await;
        run_in(&mut admin, "system", &["GRANT IMPERSONATE ON DBMS TO app"]);
        let app = &mut log_in(&secured, "app");
        assert_eq!(query_as(app, "admin", "USE hush CREATE (:Note) RETURN 1"), "1");
        for statement in [
            "GRANT ROLE admin TO app",
            "ALTER USER admin SET PASSWORD 'another password'",
            "DROP DATABASE hush",
            "SHOW USERS",
            "CALL apoc.periodic.repeat('purge', 'MATCH (n) DETACH DELETE n', 60)",
            "CALL apoc.trigger.install('shop', 'stamp', 'RETURN 1', {})",
        ] {
            assert_eq!(query_as(app, "admin", statement), "Forbidden", "{statement}");
        }
        assert_eq!(query_as(&mut admin, "admin", "CREATE ROLE other"), "");
    });
}

#[test]
fn a_denial_a_revocation_and_a_suspension_end_an_open_transaction() {
    run(async {
        let (secured, mut admin) = cluster_with_application().await;
        let app = &mut log_in(&secured, "app");
        for (change, reversal) in [
            (
                "DENY IMPERSONATE (*) ON DBMS TO app",
                "REVOKE DENY IMPERSONATE (*) ON DBMS FROM app",
            ),
            (
                "REVOKE IMPERSONATE (clerk) ON DBMS FROM app",
                "GRANT IMPERSONATE (clerk, writer) ON DBMS TO app",
            ),
            (
                "ALTER USER clerk SET STATUS SUSPENDED",
                "ALTER USER clerk SET STATUS ACTIVE",
            ),
        ] {
            app.ask(BEGIN, &[map([("imp_user", "clerk".into())])]).unwrap();
            assert_eq!(app.query("CREATE (:Sale)"), "");
            run_in(&mut admin, "system", &[change]);
            assert!(app.ask(COMMIT, &[]).is_err(), "{change}");
            assert_eq!(query_as(app, "clerk", CURRENT_USER), "Forbidden", "{change}");
            run_in(&mut admin, "system", &[reversal]);
            assert_eq!(query_as(app, "clerk", "MATCH (n:Sale) RETURN count(n)"), "0");
        }

        // A denial also applies to an admin.
        let commands = ["DENY IMPERSONATE (writer) ON DBMS TO app", "GRANT ROLE admin TO app"];
        run_in(&mut admin, "system", &commands);
        assert_eq!(query_as(app, "writer", CURRENT_USER), "Forbidden");
        assert_eq!(query_as(app, "reader", CURRENT_USER), "'reader'");
    });
}

#[test]
fn the_listed_commands_recreate_the_privileges_and_a_grant_ends_with_its_user() {
    run(async {
        let (_secured, mut admin) = cluster_with_application().await;
        let commands = [
            "GRANT IMPERSONATE (*) ON DBMS TO `app`",
            "DENY IMPERSONATE (`ada@example.org`) ON DBMS TO `app`",
            "GRANT IMPERSONATE (`clerk`) ON DBMS TO `app`",
        ];
        run_in(&mut admin, "system", &commands);
        let listed = admin.query("SHOW ROLE app PRIVILEGES AS COMMANDS");
        assert!(commands.iter().all(|command| listed.contains(command)), "{listed}");
        let segments = "SHOW ROLE app PRIVILEGES YIELD action, graph, segment \
            WHERE action = 'impersonate' AND graph = '*' RETURN collect(segment)";
        assert_eq!(
            admin.query(segments),
            "['USER(*)', 'USER(ada@example.org)', 'USER(clerk)']"
        );
        // The user `reader` has no profile.
        let removals = [
            "GRANT IMPERSONATE (reader) ON DBMS TO app",
            "CREATE OR REPLACE USER reader SET PASSWORD 'another password' CHANGE NOT REQUIRED",
            "DROP USER clerk",
        ];
        run_in(&mut admin, "system", &removals);
        assert_eq!(admin.query(segments), "['USER(*)', 'USER(ada@example.org)']");

        for (command, expected) in [
            ("GRANT IMPERSONATE (`a b`) ON DBMS TO app", "ArgumentError"),
            ("GRANT IMPERSONATE (writer) ON DBMS TO reader", "ArgumentError"),
            ("GRANT IMPERSONATE (writer) ON DATABASE shop TO app", "SyntaxError"),
            ("REVOKE ACCESS ON DATABASE `@writer` FROM app", "DatabaseNotFound"),
        ] {
            assert_eq!(admin.query(command), expected, "{command}");
        }
    });
}

#[test]
fn killing_its_own_connection_of_http_ends_the_transactions_that_an_application_runs_as_other_users() {
    run(async {
        let (secured, mut admin) = cluster_with_application().await;
        run_in(&mut admin, "system", &["GRANT ROLE reader TO app"]);
        let http = secured.cluster.host(1).addresses.http;
        let body = json!({"impersonatedUser": "clerk"}).to_string();
        let head = format!(
            "host: {http}\r\n{}content-length: {}",
            headers_of_application(),
            body.len()
        );
        let mut stream = connect(http);
        write!(stream, "POST /db/shop/query/v2/tx HTTP/1.1\r\n{head}\r\n\r\n{body}").unwrap();
        stream.read_exact(&mut [0]).unwrap();

        let kill = "CALL dbms.listConnections() YIELD connectionId, connector WHERE connector = 'http' \
            CALL dbms.killConnection(connectionId) YIELD message RETURN message";
        assert_eq!(log_in(&secured, "app").query(kill), "'Connection found'");
        let status = "SHOW TRANSACTIONS YIELD connectionId, status WHERE connectionId STARTS WITH 'http' RETURN status";
        assert_eq!(admin.query(status), "'Terminated'");
    });
}

#[test]
fn the_python_driver_follows_the_home_database_of_an_impersonated_user() {
    run_python("impersonation.py", "admin");
}
