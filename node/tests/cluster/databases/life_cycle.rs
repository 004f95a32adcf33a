//! Creating, dropping and replacing databases, also beside writers and faults.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use kotoba_harness::bolt::{BEGIN, Bolt, COMMIT, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::wait::{ensure, run, until};

use super::{assert_holds, create, fill, query_in, run_in, wait_for_level};

const COUNT: &str = "MATCH (n) RETURN count(n)";
const LISTED: &str = "SHOW DATABASES YIELD name, currentStatus";

async fn wait_until_deleted(cluster: &Cluster, member: u64, remaining: usize) {
    until("the end of the deletion", || async {
        let rows = cluster.running(member).catalogue.get().databases.rows.len();
        ensure(rows == remaining, || format!("{rows} databases"))
    })
    .await;
}

#[test]
fn the_commands_create_list_and_drop_databases_and_refuse_mistakes() {
    run(async {
        let cluster = Cluster::of(1).await;
        wait_for_level(&cluster).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        for (command, expected) in [
            ("CREATE DATABASE Shop WAIT", ""),
            ("CREATE DATABASE shop", "ExistingDatabaseFound"),
            ("CREATE DATABASE neo4j", "ExistingDatabaseFound"),
            ("CREATE DATABASE shop IF NOT EXISTS", ""),
            ("CREATE DATABASE `my-bank.2`", ""),
            ("CREATE DATABASE ab", "ArgumentError"),
            ("CREATE DATABASE `a b c`", "ArgumentError"),
            ("CREATE DATABASE system2", "ArgumentError"),
            ("EXPLAIN CREATE DATABASE explained", ""),
            (
                "CREATE DATABASE other TOPOLOGY 3 PRIMARIES",
                "UnsupportedAdministrationCommand",
            ),
            (
                LISTED,
                "'my-bank.2', 'online'; 'neo4j', 'online'; 'shop', 'online'; 'system', 'online'",
            ),
            ("DROP DATABASE neo4j", "UnsupportedAdministrationCommand"),
            ("CREATE OR REPLACE DATABASE neo4j", "UnsupportedAdministrationCommand"),
            ("DROP DATABASE absent", "DatabaseNotFound"),
            ("DROP DATABASE absent IF EXISTS", ""),
            ("DROP DATABASE `my-bank.2`", ""),
            ("SHOW DATABASE shop YIELD name", "'shop'"),
            (LISTED, "'neo4j', 'online'; 'shop', 'online'; 'system', 'online'"),
        ] {
            assert_eq!(query_in(bolt, "system", command), expected, "{command}");
        }
        bolt.table("CREATE DATABASE $name", &[("name".to_owned(), "given".into())].into())
            .unwrap();
        assert_eq!(query_in(bolt, "given", COUNT), "0");
    });
}

#[test]
fn a_drop_ends_open_transactions_and_its_deletion_survives_the_leader() {
    run(async {
        let mut cluster = Cluster::of(3).await;
        create(&cluster, "shop").await;
        create(&cluster, "bank").await;
        let leader = cluster.meta_leader().await;
        let other = leader % 3 + 1;
        let [bolt, open] = &mut [other; 2].map(|member| Bolt::connect(cluster.bolt(member)));
        for name in ["neo4j", "shop", "bank"] {
            fill(bolt, name, 10);
        }
        run_in(bolt, "shop", &["UNWIND range(1, 3000) AS k CREATE (:Bulk {k: k})"]);
        open.ask(BEGIN, &[map([("db", "shop".into())])]).unwrap();
        assert_eq!(open.query("CREATE (:Late)"), "");
        run_in(bolt, "system", &["DROP DATABASE shop"]);
        cluster.crash(leader).await;
        assert!(open.ask(COMMIT, &[]).is_err());
        assert_eq!(query_in(bolt, "shop", COUNT), "DatabaseNotFound");
        run_in(bolt, "system", &["CREATE DATABASE shop"]);
        wait_until_deleted(&cluster, other, 2).await;

        // This member's catalogue still has the first database of that name.
        cluster.start(leader).await;
        cluster.ready().await;
        let bolt = &mut Bolt::connect(cluster.bolt(leader));
        assert_eq!(query_in(bolt, "shop", COUNT), "0");
        assert_eq!(query_in(bolt, "shop", "SHOW CONSTRAINTS"), "");
        for name in ["neo4j", "bank"] {
            assert_holds(bolt, name, name, 10);
        }
    });
}

#[test]
fn no_member_serves_a_database_after_its_replacement_has_returned() {
    run(async {
        let cluster = Cluster::of(3).await;
        create(&cluster, "shop").await;
        let (is_over, written) = (AtomicBool::new(false), AtomicU64::new(0));
        let addresses = [1, 2, 3].map(|member| cluster.bolt(member));
        let write = |address| {
            let bolt = &mut Bolt::connect(address);
            while !is_over.load(Ordering::Relaxed) {
                match query_in(bolt, "shop", "CREATE (:Other)").as_str() {
                    "" => drop(written.fetch_add(1, Ordering::Relaxed)),
                    failure => assert!(
                        ["DatabaseNotFound", "DatabaseUnavailable", "Outdated"].contains(&failure),
                        "{failure}"
                    ),
                }
            }
        };
        let replace = || {
            let mut bolts = addresses.map(Bolt::connect);
            for round in 0..9 {
                run_in(&mut bolts[round % 3], "system", &["CREATE OR REPLACE DATABASE shop"]);
                assert_eq!(
                    query_in(&mut bolts[(round + 1) % 3], "shop", "MATCH (n:Round) RETURN n.k"),
                    ""
                );
                run_in(
                    &mut bolts[(round + 2) % 3],
                    "shop",
                    &[&format!("CREATE (:Round {{k: {round}}})")],
                );
                assert_eq!(
                    query_in(&mut bolts[round % 3], "shop", "MATCH (n:Round) RETURN n.k"),
                    round.to_string()
                );
            }
        };
        std::thread::scope(|scope| {
            for address in addresses {
                scope.spawn(move || write(address));
            }
            let replaced = scope.spawn(replace).join();
            is_over.store(true, Ordering::Relaxed);
            replaced.unwrap();
        });
        assert!(written.into_inner() > 0);
        wait_until_deleted(&cluster, 1, 1).await;
    });
}
