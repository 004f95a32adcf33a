//! The users in the change stream.

use kotoba_harness::bolt::{Bolt, map};
use kotoba_harness::graph::create_node;
use kotoba_harness::wait::run;

use super::roles::{log_in, tenants};
use crate::databases::{query_in, run_in};

fn authors(bolt: &mut Bolt, database: &str, selector: &str) -> String {
    let statement = format!(
        "CALL db.cdc.earliest() YIELD id AS from \
         CALL db.cdc.query(from, [{{select: 'n', labels: ['Signed'] {selector}}}]) YIELD metadata \
         RETURN metadata.authenticatedUser + '/' + metadata.executingUser"
    );
    query_in(bolt, database, &statement)
}

#[test]
fn a_change_names_the_user_who_logged_in_and_the_one_who_was_impersonated() {
    run(async {
        let (secured, mut admin) = tenants().await;
        run_in(&mut log_in(&secured, "writer"), "neo4j", &["CREATE (:Signed)"]);
        let impersonating = map([("db", "neo4j".into()), ("imp_user", "writer".into())]);
        admin.query_with("CREATE (:Signed)", impersonating).unwrap();
        run_in(&mut admin, "neo4j", &["CREATE (:Signed)"]);
        let typed = secured.client(secured.with_password("writer"));
        typed.execute_operation(create_node("Signed", [])).await.unwrap();
        run_in(&mut admin, "shop", &["CREATE (:Signed)"]);

        let reader = &mut log_in(&secured, "reader");
        for (selector, expected) in [
            ("", "'writer/writer'; 'admin/writer'; 'admin/admin'; 'writer/writer'"),
            (", authenticatedUser: 'admin'", "'admin/writer'; 'admin/admin'"),
            (", executingUser: 'admin'", "'admin/admin'"),
            (
                ", authenticatedUser: 'admin', executingUser: 'writer'",
                "'admin/writer'",
            ),
        ] {
            assert_eq!(authors(reader, "neo4j", selector), expected, "{selector}");
        }
        assert_eq!(authors(&mut admin, "shop", ""), "'admin/admin'");
        run_in(&mut admin, "system", &["DROP DATABASE shop WAIT"]);
        assert_eq!(authors(reader, "neo4j", ", executingUser: 'admin'"), "'admin/admin'");
    });
}
