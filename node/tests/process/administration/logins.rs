//! Impersonation, rights that change while a statement is open, and wrong passwords.

use kotoba_harness::bolt::{BEGIN, COMMIT, PULL, RUN, last_word, map};
use kotoba_harness::graph::find_nodes;
use kotoba_harness::wait::run;
use kotoba_proto::{Credentials, KotobaCluster, Options};
use serde_json::json;

use super::{PASSWORD, Site, login};

#[test]
fn an_admin_acts_as_the_impersonated_user_over_bolt_and_nobody_else_may() {
    run(async {
        let site = Site::closed().await;
        let acting_as = |user: &str| map([("imp_user", user.into())]);
        for (caller, user, statement) in [
            ("admin", "reader", "CREATE ()"),
            ("admin", "nobody", "RETURN 1"),
            ("writer", "admin", "RETURN 1"),
            ("writer", "reader", "RETURN 1"),
        ] {
            let refused = site
                .log_in(caller)
                .ask(RUN, &[statement.into(), map([]), acting_as(user)]);
            assert_eq!(last_word(&refused.unwrap_err()), "Forbidden", "{caller} as {user}");
        }
        let mut admin = site.log_in("admin");
        admin.ask(BEGIN, &[acting_as("reader")]).unwrap();
        assert_eq!(admin.query("SHOW CURRENT USER YIELD user"), "'reader'");
        assert_eq!(admin.query("CREATE ()"), "Forbidden");
        assert_eq!(admin.query("CREATE () RETURN 1"), "1");

        site.succeeds("access --anonymous admin");
        admin.ask(BEGIN, &[acting_as("reader")]).unwrap();
        assert_eq!(admin.query("CREATE ()"), "Forbidden");
        assert!(
            site.member
                .stop()
                .await
                .contains(r#""user":"reader","impersonated_by":"admin""#)
        );
    });
}

#[test]
fn impersonation_lasts_for_a_whole_transaction_of_the_query_api() {
    run(async {
        let (site, admin) = (Site::closed().await, login("admin", PASSWORD));
        let write_as = |user: &str| json!({"statement": "CREATE ()", "impersonatedUser": user});
        assert_eq!(site.post("", &admin, write_as("reader")).status, 403);
        assert_eq!(site.post("", &login("reader", PASSWORD), write_as("admin")).status, 403);
        assert_eq!(site.post("", &admin, write_as("writer")).status, 202);
        for (body, status) in [(json!({"statement": "CREATE ()"}), 403), (write_as("admin"), 400)] {
            let begun = site.post("/tx", &admin, json!({"impersonatedUser": "reader"})).body;
            let path = format!("/tx/{}/commit", begun["transaction"]["id"].as_str().unwrap());
            assert_eq!(site.post(&path, &admin, body).status, status);
        }
        assert_eq!(site.count(), "1");
    });
}

#[test]
fn a_user_who_has_become_a_reader_commits_nothing() {
    run(async {
        let (site, writer) = (Site::closed().await, login("writer", PASSWORD));
        let [mut explicit, mut implicit, mut reading] = ["writer"; 3].map(|user| site.log_in(user));
        explicit.begin();
        explicit.query("CREATE ()");
        implicit.ask(RUN, &["CREATE ()".into(), map([]), map([])]).unwrap();
        reading.begin();
        reading.query("MATCH (n) RETURN n");
        let begun = site.post("/tx", &writer, json!({"statement": "CREATE ()"})).body;
        site.succeeds("user set writer --role reader");

        assert_eq!(last_word(&explicit.ask(COMMIT, &[]).unwrap_err()), "Forbidden");
        assert_eq!(
            last_word(&implicit.ask(PULL, &[map([("n", 1.into())])]).unwrap_err()),
            "Forbidden"
        );
        let path = format!("/tx/{}/commit", begun["transaction"]["id"].as_str().unwrap());
        assert_eq!(site.post(&path, &writer, "").status, 403);
        reading.ask(COMMIT, &[]).unwrap();
        assert_eq!(site.count(), "0");
    });
}

#[test]
fn a_user_who_was_removed_gets_no_further_rows() {
    run(async {
        let site = Site::closed().await;
        let fill = "WITH reduce(s = 'x', i IN range(1, 18) | s + s) AS s UNWIND range(1, 240) AS i CALL (s) { CREATE (:Large {s: s}) } IN TRANSACTIONS OF 8 ROWS";
        assert_eq!(site.log_in("admin").query(fill), "");
        let (all, one) = ("MATCH (n) RETURN n", [map([("n", 1.into())])]);
        let mut bolt = site.log_in("reader");
        bolt.ask(RUN, &[all.into(), map([]), map([])]).unwrap();
        bolt.ask(PULL, &one).unwrap();
        let client = || {
            let credentials = Credentials::default().with_password("reader", PASSWORD);
            KotobaCluster::connect_as(&site.member.ports.client.to_string(), Options::default(), credentials).unwrap()
        };
        let typed = client().execute_query(find_nodes("Large", [])).await.unwrap();
        let mut records = client().run(all, Default::default()).await.unwrap();
        site.succeeds("user remove reader");

        assert_eq!(last_word(&bolt.ask(PULL, &one).map(drop).unwrap_err()), "Forbidden");
        let refusal = typed.collect().await.map(drop).unwrap_err().to_string();
        assert!(refusal.contains("the user or the password"), "{refusal}");
        while let Ok(row) = records.next().await {
            assert!(row.is_some(), "all rows were sent");
        }
    });
}

#[test]
fn programs_with_old_passwords_do_not_lock_their_neighbours_out() {
    run(async {
        let site = Site::closed().await;
        for _ in 0..5 {
            for (user, password, status) in [
                ("reader", "an-old-one", 401),
                ("writer", "another-old-one", 401),
                ("admin", PASSWORD, 202),
            ] {
                assert_eq!(
                    site.post("", &login(user, password), json!({"statement": "RETURN 1"}))
                        .status,
                    status
                );
            }
        }
    });
}

#[test]
fn an_empty_user_with_an_empty_password_is_no_login() {
    run(async {
        let site = Site::closed().await;
        site.succeeds("access --anonymous reader");
        for (statement, status) in [("RETURN 1", 202), ("CREATE ()", 403)] {
            assert_eq!(
                site.post("", &login("", ""), json!({"statement": statement})).status,
                status
            );
        }
    });
}
