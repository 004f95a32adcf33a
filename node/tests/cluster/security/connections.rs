//! `dbms.listConnections` and `dbms.killConnection`: whom they reach, and what a killed connection leaves.

use std::io::{Read, Write};

use kotoba_graph::value::Value;
use kotoba_harness::bolt::{Bolt, CLOSED, COMMIT, HELLO, LOGON, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::request::connect;
use kotoba_harness::wait::{ensure, run, until};

use super::protocols::bolt;
use super::{Role, Secured, password};

const USERS: &str =
    "CALL dbms.listConnections() YIELD username, connector RETURN username, connector ORDER BY username, connector";
const OWN_ID: &str =
    "SHOW TRANSACTIONS YIELD connectionId, currentQuery WHERE currentQuery STARTS WITH 'SHOW' RETURN connectionId";

/// Returns the user and the message. The id is in quotes.
fn kill(killer: &mut Bolt, id: &str) -> String {
    killer.query(&format!(
        "CALL dbms.killConnection({id}) YIELD username, message RETURN username, message"
    ))
}

#[test]
fn only_an_admin_reaches_the_connections_of_other_users() {
    run(async {
        let secured = Secured::closed(1).await;
        let log_in = |user| bolt(&secured, user, &password(user)).unwrap();
        let [mut admin, mut reader, mut other_reader, mut writer] = ["admin", "reader", "reader", "writer"].map(log_in);
        let mut stranger = Bolt::open(secured.cluster.bolt(1));
        stranger.ask(HELLO, &[map([])]).unwrap();
        assert_eq!(writer.query(USERS), "'writer', 'bolt'");
        assert_eq!(
            admin.query(USERS),
            "'', 'bolt'; 'admin', 'bolt'; 'reader', 'bolt'; 'reader', 'bolt'; 'writer', 'bolt'"
        );
        let as_writer = map([("imp_user", "writer".into())]);
        assert_eq!(admin.query_with(USERS, as_writer).unwrap().0, "'writer', 'bolt'");

        let of_writer = writer.query(OWN_ID);
        for id in [of_writer.as_str(), "'bolt-0'"] {
            assert_eq!(kill(&mut reader, id), "'n/a', 'No connection found with this id'");
        }
        assert_eq!(writer.query("RETURN 1"), "1");
        assert_eq!(
            kill(&mut reader, &other_reader.query(OWN_ID)),
            "'reader', 'Connection found'"
        );
        assert_eq!(kill(&mut admin, &of_writer), "'writer', 'Connection found'");
        for killed in [&mut other_reader, &mut writer] {
            assert_eq!(killed.answer().unwrap_err().code, CLOSED);
        }
        assert_eq!(admin.query(USERS), "'', 'bolt'; 'admin', 'bolt'; 'reader', 'bolt'");
    });
}

#[test]
fn a_client_without_a_login_reaches_only_the_connection_that_it_uses() {
    run(async {
        let secured = Secured::closed(1).await;
        secured.set_anonymous(Role::Admin).await;
        let mut nameless_admin = Bolt::connect(secured.cluster.bolt(1));
        nameless_admin.begin();
        secured.set_anonymous(Role::Reader).await;
        let [mut first, mut second] = [(); 2].map(|()| Bolt::connect(secured.cluster.bolt(1)));
        let of_second = second.query(OWN_ID);
        assert_eq!(
            second.query("CALL dbms.listConnections() YIELD connectionId RETURN connectionId"),
            of_second
        );
        assert_eq!(
            kill(&mut first, &of_second),
            "'n/a', 'No connection found with this id'"
        );
        second.begin();
        assert_eq!(
            first.query("SHOW TRANSACTIONS YIELD transactionId RETURN count(*)"),
            "2"
        );
    });
}

#[test]
fn a_connection_that_is_killed_from_another_member_loses_its_transaction_and_its_locks() {
    run(async {
        let cluster = Cluster::of(3).await;
        let mut killer = Bolt::connect(cluster.bolt(1));
        killer.query("CREATE (:Counter {n: 0})");
        let mut holder = Bolt::open(cluster.bolt(2));
        let (_, greeting) = holder.ask(HELLO, &[map([("user_agent", "holder/1".into())])]).unwrap();
        holder.ask(LOGON, &[map([])]).unwrap();
        holder.begin();
        let increment = "MATCH (c:Counter) SET c._lock = true SET c.n = c.n + 1 RETURN c.n";
        assert_eq!(holder.query(increment), "1");

        let Value::String(id) = &greeting["connection_id"] else {
            panic!("{greeting:?}");
        };
        let listed = "CALL dbms.listConnections() YIELD connectionId AS id, userAgent, serverAddress, clientAddress \
                      WHERE userAgent = 'holder/1' RETURN id, serverAddress, clientAddress";
        let client_address = holder.stream.local_addr().unwrap();
        assert_eq!(
            killer.query(listed),
            format!("'{id}', '{}', '{client_address}'", cluster.bolt(2))
        );
        assert_eq!(kill(&mut killer, &format!("'{id}'")), "'', 'Connection found'");
        assert_eq!(killer.query(increment), "1");
        assert_eq!(holder.try_ask(COMMIT, &[]).unwrap_err().code, CLOSED);
    });
}

#[test]
fn a_connection_of_http_is_listed_while_it_is_open_and_is_killed_with_its_transaction() {
    run(async {
        let cluster = Cluster::of(1).await;
        let http = cluster.host(1).addresses.http;
        let begin = || {
            let mut stream = connect(http);
            let request = format!("POST /db/neo4j/query/v2/tx HTTP/1.1\r\nhost: {http}\r\ncontent-length: 0\r\n\r\n");
            stream.write_all(request.as_bytes()).unwrap();
            stream.read_exact(&mut [0]).unwrap();
            stream
        };
        let mut kept = begin();
        drop(begin());
        let of_http =
            "CALL dbms.listConnections() YIELD connectionId, connector WHERE connector = 'http' RETURN connectionId";
        let id = until("one connection of HTTP", || async {
            let ids = Bolt::connect(cluster.bolt(1)).query(of_http);
            ensure(!ids.contains(';'), || ids.clone()).map(|()| ids)
        })
        .await;
        let mut killer = Bolt::connect(cluster.bolt(1));
        assert_eq!(kill(&mut killer, &id), "'', 'Connection found'");
        kept.read_to_end(&mut Vec::new()).unwrap();
        let statuses = format!(
            "SHOW TRANSACTIONS YIELD connectionId AS id, status WHERE id STARTS WITH 'http' RETURN id = {id}, status ORDER BY status"
        );
        assert_eq!(killer.query(&statuses), "false, 'Running'; true, 'Terminated'");
    });
}
