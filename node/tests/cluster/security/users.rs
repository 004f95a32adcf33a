//! The commands of Cypher that manage users, and the rights of statements that procedures run.

use std::collections::BTreeMap;

use kotoba_graph::value::Value;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::wait::{ensure, run, until};

use super::protocols::bolt;
use super::{Secured, password};

fn login(secured: &Secured, user: &str) -> Bolt {
    bolt(secured, user, &password(user)).unwrap()
}

#[test]
fn an_admin_creates_changes_and_drops_a_user_and_no_log_has_the_password() {
    run(async {
        let secured = Secured::closed(1).await;
        let mut admin = login(&secured, "admin");
        let create = "CREATE USER ada SET PASSWORD 'first secret' CHANGE NOT REQUIRED";
        assert_eq!(admin.query(create), "");
        assert_eq!(admin.query(create), "ArgumentError");
        assert_eq!(
            admin.query("CREATE USER ada IF NOT EXISTS SET PASSWORD 'other secret'"),
            ""
        );
        assert_eq!(admin.query("CREATE USER bob SET PASSWORD 'short'"), "ArgumentError");
        let listed = "SHOW USERS YIELD user, roles WHERE user IN ['ada', 'bob']";
        assert_eq!(admin.query(listed), "'ada', ['none']");
        let without_role = bolt(&secured, "ada", "first secret").err().unwrap();
        assert!(without_role.starts_with("Forbidden"), "{without_role}");
        assert_eq!(admin.query("GRANT ROLE writer TO ada"), "");

        let mut ada = bolt(&secured, "ada", "first secret").unwrap();
        assert_eq!(ada.query("CREATE (n) RETURN count(n)"), "1");
        assert_eq!(
            ada.query("ALTER CURRENT USER SET PASSWORD FROM 'first secret' TO 'second secret'"),
            ""
        );
        secured.until_all_agree().await;
        bolt(&secured, "ada", "second secret").unwrap();

        let parameters = [("name", "ada"), ("password", "third secret")];
        let parameters = BTreeMap::from(parameters.map(|(key, text)| (key.to_owned(), Value::from(text))));
        admin
            .table("ALTER USER $name SET PASSWORD $password", &parameters)
            .unwrap();
        secured.until_all_agree().await;
        bolt(&secured, "ada", "third secret").unwrap();

        assert_eq!(admin.query("DROP USER ada"), "");
        assert_eq!(admin.query("DROP USER ada"), "ArgumentError");
        assert_eq!(admin.query("DROP USER ada IF EXISTS"), "");
        assert_eq!(admin.query(listed), "");
        let log = until("the audit log", || async {
            let log = secured.text("audit.log");
            ensure(log.contains("user ada is removed"), || log.clone()).map(|()| log)
        })
        .await;
        assert!(!log.contains("secret"), "{log}");
    });
}

#[test]
fn neither_an_error_nor_show_transactions_repeats_a_password() {
    run(async {
        let secured = Secured::closed(1).await;
        let (mut admin, mut observer) = (login(&secured, "admin"), login(&secured, "admin"));
        for wrong in [
            "CREATE USER ada SET PASSWORD 'my secret' CHANGE",
            "CREATE USER ada SET PASSWORD 'my secret",
            "CREATE USER ada SET PASSWORD secret",
            "CREATE USER ada SET PASSWRD 'my secret'",
            "CREATE USER ada PASSWORD 'my secret'",
            "ALTER CURRENT USER SET PASSWORD FROM 'my secret' 'new secret'",
        ] {
            let failure = admin.table(wrong, &BTreeMap::new()).unwrap_err();
            assert!(!failure.message.contains("secret"), "{}", failure.message);
        }
        admin.begin();
        assert_eq!(admin.query("CREATE USER ada SET PASSWORD 'my secret'"), "");
        let running = observer.query("SHOW TRANSACTIONS YIELD currentQuery");
        assert!(
            running.contains("CREATE USER") && !running.contains("secret"),
            "{running}"
        );
    });
}

#[test]
fn only_an_admin_manages_users_and_a_procedure_gives_no_further_rights() {
    run(async {
        let secured = Secured::closed(1).await;
        for user in ["reader", "writer", "backup"] {
            let mut bolt = login(&secured, user);
            for statement in [
                "SHOW USERS",
                "CREATE USER eve SET PASSWORD 'long enough'",
                "ALTER USER admin SET PASSWORD 'long enough'",
                "DROP USER admin",
                "CALL kotoba.statementStatistics()",
            ] {
                assert_eq!(bolt.query(statement), "Forbidden", "{user}: {statement}");
                let nested = format!("CALL apoc.cypher.doIt(\"{statement}\", {{}})");
                assert!(bolt.table(&nested, &BTreeMap::new()).is_err(), "{user}: {nested}");
            }
        }
        let mut reader = login(&secured, "reader");
        for statement in [
            "CALL apoc.cypher.run('CREATE ()', {})",
            "CALL apoc.when(true, 'CREATE ()')",
            "CALL apoc.case([true, 'CREATE ()'])",
            "CALL apoc.cypher.run('CALL apoc.cypher.doIt(\"CREATE ()\", {})', {})",
        ] {
            assert!(reader.table(statement, &BTreeMap::new()).is_err(), "{statement}");
        }
        assert_eq!(reader.query("MATCH (n) RETURN count(n)"), "0");
        assert_eq!(
            login(&secured, "admin").query("SHOW USERS YIELD user RETURN count(*)"),
            "5"
        );
    });
}
