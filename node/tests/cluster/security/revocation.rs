//! When a command that takes a right away has returned, no member honours that right for a commit or a Strong read.

use std::time::Duration;

use kotoba_harness::bolt::{Bolt, COMMIT, PULL, RUN, map};
use kotoba_harness::graph::{create_node, get_nodes, update_node};
use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::{KotobaCluster, Options};
use kotoba_state::ids::MemberId;

use super::protocols::bolt_at;
use super::{Secured, password};
use crate::databases::wait_for_level;

fn log_in(secured: &Secured, member: u64, user: &str) -> Bolt {
    bolt_at(secured, member, user, &password(user)).unwrap()
}

#[test]
fn every_member_has_a_change_of_rights_when_its_command_returns() {
    run(async {
        let secured = Secured::closed(3).await;
        wait_for_level(&secured.cluster).await;
        let mut admin = log_in(&secured, secured.cluster.meta_leader().await, "admin");
        for _ in 0..10 {
            for (command, is_suspended) in [("SUSPENDED", true), ("ACTIVE", false)] {
                assert_eq!(admin.query(&format!("ALTER USER writer SET STATUS {command}")), "");
                for member in 1..=3 {
                    let catalogue = secured.cluster.running(member).catalogue.get();
                    assert_eq!(catalogue.access.roles.is_suspended("writer"), is_suspended);
                }
            }
        }
    });
}

#[test]
fn a_member_that_has_missed_a_revocation_neither_commits_nor_reads_the_present() {
    run(async {
        let secured = Secured::closed(3).await;
        wait_for_level(&secured.cluster).await;
        let leader = secured.cluster.meta_leader().await;
        let behind = leader % 3 + 1;
        let mut admin = log_in(&secured, leader, "admin");
        let address = secured.cluster.host(behind).addresses.client.to_string();
        let connect = |deadline| {
            let options = Options {
                deadline,
                ..Options::default()
            };
            KotobaCluster::connect_as(&address, options, secured.with_password("writer")).unwrap()
        };
        let [mut writing, mut reading, mut open] = [(); 3].map(|()| log_in(&secured, behind, "writer"));

        // The member gets no more entries of the catalogue, but the third one relays its requests.
        secured.cluster.links.cut(MemberId(leader), MemberId(behind));
        let patient = connect(Duration::from_secs(20));
        let node = patient.execute_operation(create_node("Before", [])).await.unwrap().id;
        open.begin();
        assert_eq!(open.query("CREATE (:After)"), "");
        assert_eq!(admin.query("DROP USER writer"), "");

        open.send(COMMIT, &[]);
        for (bolt, statement) in [(&mut writing, "CREATE (:After)"), (&mut reading, "MATCH (n) RETURN n")] {
            bolt.send(RUN, &[statement.into(), map([]), map([])]);
            bolt.send(PULL, &[map([("n", (-1).into())])]);
        }
        let typed = connect(Duration::from_secs(1));
        let (written, read) = tokio::join!(
            typed.execute_operation(create_node("After", [])),
            typed.fetch_rows(get_nodes([node]))
        );
        assert!(written.is_err() && read.is_err(), "{written:?}, {read:?}");
        secured.cluster.links.heal();
        for mut bolt in [open, writing, reading] {
            assert!(bolt.answer().is_err());
        }
        assert_eq!(admin.query("MATCH (n) RETURN labels(n)"), "['Before']");
    });
}

#[test]
fn a_batch_and_an_operation_that_wait_for_a_lock_do_not_commit_after_a_revocation() {
    run(async {
        let secured = Secured::closed(1).await;
        wait_for_level(&secured.cluster).await;
        let [mut admin, mut holder] = [(); 2].map(|()| log_in(&secured, 1, "admin"));
        let typed = secured.client(secured.with_password("writer"));
        let node = typed.execute_operation(create_node("Item", [])).await.unwrap().id;
        holder.begin();
        assert_eq!(
            holder.query("MATCH (n:Item) CALL apoc.lock.nodes([n]) RETURN count(n)"),
            "1"
        );

        let gateway = secured.cluster.running(1).gateway().unwrap();
        let retried = gateway.outcomes().retried.get();
        let operation =
            tokio::spawn(async move { typed.execute_operation(update_node(node, [("by", 1.into())])).await });
        until("an operation that has met the lock", || async {
            ensure(gateway.outcomes().retried.get() > retried, String::new)
        })
        .await;
        let mut batches = log_in(&secured, 1, "writer");
        let statement = "MATCH (n:Item) CALL (n) { SET n.by = 2 } IN TRANSACTIONS";
        batches.send(RUN, &[statement.into(), map([]), map([])]);
        batches.send(PULL, &[map([("n", (-1).into())])]);
        until("a batch that waits for the lock", || async {
            let status = log_in(&secured, 1, "admin").query(
                "SHOW TRANSACTIONS YIELD currentQuery, status WHERE currentQuery STARTS WITH 'MATCH' RETURN status",
            );
            ensure(status.contains("Blocked"), || status.clone())
        })
        .await;

        assert_eq!(admin.query("DROP USER writer"), "");
        drop(holder);
        batches.answer().unwrap();
        assert!(batches.answer().is_err());
        assert!(operation.await.unwrap().is_err());
        assert_eq!(admin.query("MATCH (n:Item) RETURN n.by"), "null");
    });
}
