//! Backups, recoveries and followers of a cluster with several databases.

use std::time::Duration;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::kill;
use kotoba_harness::wait::{PATIENCE, becomes, ensure, run, until};

use super::archive::{archived, archiver};
use super::follower::Pair;
use super::{command, done, files, graph, refused};
use crate::changes::recording;
use crate::changes::workload::Workload;
use crate::databases::placement::{HOMES, create_placed_shop};
use crate::databases::{assert_holds, client_in, create, fill, query_in, run_in, wait_for_level};

const NAMES: &str = "SHOW DATABASES YIELD name";

async fn filled(cluster: &Cluster) -> Bolt {
    create(cluster, "shop").await;
    let mut bolt = Bolt::connect(cluster.bolt(1));
    fill(&mut bolt, "neo4j", 10);
    fill(&mut bolt, "shop", 20);
    bolt
}

#[test]
fn a_backup_holds_all_databases_or_one_and_a_running_cluster_takes_one_with_its_ids() {
    run(async {
        let (source, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let (folder, bolt) = (folder.path(), &mut filled(&source).await);
        done(command(&source, folder, "backup create all")).await;
        done(command(&source, folder, "backup create one --database shop")).await;
        done(command(&source, folder, "backup verify one")).await;
        let saved = graph(&client_in(&source, "shop"), None).await;

        let whole = Cluster::with(Default::default(), 1, 3).await;
        done(command(&whole, folder, "restore all")).await;
        let restored = &mut Bolt::connect(whole.bolt(1));
        assert_holds(restored, "neo4j", "neo4j", 10);
        assert_holds(restored, "shop", "shop", 20);

        // This cluster has handed out the same ids as the source, and still holds a lease of them.
        let running = Cluster::of(1).await;
        wait_for_level(&running).await;
        let other = &mut Bolt::connect(running.bolt(1));
        fill(other, "neo4j", 5);
        done(command(&running, folder, "restore one --database shop")).await;
        done(command(&running, folder, "restore all --database neo4j --as first")).await;
        assert!(graph(&client_in(&running, "shop"), None).await == saved);
        assert_holds(other, "shop", "shop", 20);
        assert_holds(other, "first", "neo4j", 10);
        assert_holds(other, "neo4j", "neo4j", 5);
        let newest = query_in(bolt, "shop", "MATCH (n) RETURN max(id(n))");
        assert_eq!(
            query_in(other, "shop", &format!("CREATE (n) RETURN id(n) > {newest}")),
            "true"
        );
        for (line, words) in [
            ("restore all --database shop", "already exists"),
            (
                "restore one --database neo4j --as second",
                "holds only the database shop",
            ),
            ("restore all --database absent", "absent"),
        ] {
            refused(command(&running, folder, line), &[words]).await;
        }
    });
}

#[test]
fn the_restore_of_a_database_resumes_after_a_failure_and_after_kills() {
    run(async {
        let cluster = Cluster::with(Default::default(), 1, 8).await;
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let bolt = &mut filled(&cluster).await;
        run_in(bolt, "shop", &["UNWIND range(1, 500) AS n CREATE ({n: n})-[:NEXT]->()"]);
        done(command(&cluster, folder, "backup create store")).await;
        let restore = || command(&cluster, folder, "restore store --database shop --as copy");
        let mut status = || bolt.query("SHOW DATABASE copy YIELD currentStatus");

        let last = files(&folder.join("store"), ".kb").into_iter().max().unwrap();
        let whole = std::fs::read(&last).unwrap();
        std::fs::write(&last, vec![0; whole.len()]).unwrap();
        refused(restore(), &["damaged"]).await;
        assert_eq!(status(), "'store copying'");
        std::fs::write(&last, whole).unwrap();

        // Each attempt gets a little further before it is killed.
        let mut lifetime = Duration::from_millis(20);
        while status() == "'store copying'" {
            assert!(lifetime < PATIENCE);
            let attempt = restore().spawn().unwrap();
            becomes(|| false, lifetime).await;
            kill(attempt);
            lifetime += lifetime / 4;
        }
        until("the database online", || async {
            let status = Bolt::connect(cluster.bolt(1)).query("SHOW DATABASE copy YIELD currentStatus");
            ensure(status == "'online'", || status.clone())
        })
        .await;
        let saved = graph(&client_in(&cluster, "shop"), None).await;
        assert!(graph(&client_in(&cluster, "copy"), None).await == saved);
    });
}

#[test]
fn a_database_that_was_dropped_by_mistake_is_recovered_while_another_takes_writes() {
    run(async {
        let (source, folder) = (recording(3).await, tempfile::tempdir().unwrap());
        let (folder, bolt) = (folder.path(), &mut Bolt::connect(source.bolt(1)));
        create(&source, "bank").await;
        fill(bolt, "bank", 10);
        done(command(&source, folder, "backup create store")).await;
        let archiver = archiver(&source, folder);
        // The backup does not know this database.
        create(&source, "shop").await;
        fill(bolt, "shop", 20);
        run_in(bolt, "bank", &["MATCH (n:Item {k: 10}) DETACH DELETE n"]);
        let saved = graph(&client_in(&source, "shop"), None).await;
        let (before, _) = archived(&source, folder, "CREATE (:Early)").await;
        run_in(bolt, "system", &["DROP DATABASE shop", "DROP DATABASE bank"]);
        archived(&source, folder, "CREATE (:Later)").await;

        let workload = Workload::start(&source.client());
        for line in ["--database shop", "--database bank --as old-bank"] {
            done(command(&source, folder, &format!("restore store --to {before} {line}"))).await;
        }
        workload.progress(10).await;
        workload.finish().await;
        assert!(graph(&client_in(&source, "shop"), None).await == saved);
        assert_holds(bolt, "shop", "shop", 20);
        assert_holds(bolt, "old-bank", "bank", 9);
        archived(&source, folder, "CREATE (:Latest)").await;
        kill(archiver);

        for (target, bank) in [(before.to_string(), "bank"), ("latest".to_owned(), "old-bank")] {
            let restored = Cluster::of(1).await;
            done(command(&restored, folder, &format!("restore store --to {target}"))).await;
            let bolt = &mut Bolt::connect(restored.bolt(1));
            assert_eq!(bolt.query(NAMES).split("; ").count(), 4);
            assert_holds(bolt, "shop", "shop", 20);
            assert_holds(bolt, bank, "bank", 9);
        }
    });
}

#[test]
fn a_dropped_database_returns_as_it_was_before_its_drop_and_a_begun_restore_keeps_its_target() {
    run(async {
        let source = recording(1).await;
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let bolt = &mut filled(&source).await;
        done(command(&source, folder, "backup create store")).await;
        let archiver = archiver(&source, folder);
        let mut add_node = async || {
            run_in(bolt, "shop", &["CREATE (:Added)"]);
            archived(&source, folder, "CREATE ()").await;
        };
        add_node().await;

        let object = files(&folder.join("store"), ".kb").remove(0);
        let whole = std::fs::read(&object).unwrap();
        std::fs::write(&object, vec![0; whole.len()]).unwrap();
        let restore = |name: &str| command(&source, folder, &format!("restore store --database shop --as {name}"));
        refused(restore("begun"), &["damaged"]).await;
        std::fs::write(&object, whole).unwrap();
        add_node().await;
        done(restore("begun")).await;

        run_in(bolt, "shop", &["CREATE (:Added)", "DROP DATABASE shop"]);
        archived(&source, folder, "CREATE ()").await;
        done(restore("dropped")).await;
        // The newest backup no longer has the database.
        done(command(&source, folder, "backup create store")).await;
        done(restore("shop")).await;
        kill(archiver);
        for (name, added) in [("begun", "1"), ("dropped", "3"), ("shop", "3")] {
            assert_eq!(query_in(bolt, name, "MATCH (n:Added) RETURN count(n)"), added, "{name}");
        }
    });
}

#[test]
fn a_follower_creates_fills_and_drops_the_databases_of_its_source() {
    run(async {
        let source = recording(1).await;
        let bolt = &mut filled(&source).await;
        let pair = Pair::new(source, 1).await;
        let (carrier, follower) = (pair.run(), &mut Bolt::connect(pair.follower.bolt(1)));
        create(&pair.source, "bank").await;
        fill(bolt, "bank", 30);
        run_in(bolt, "shop", &["MATCH (n:Item {k: 20}) DETACH DELETE n"]);
        pair.caught_up().await;
        for (name, nodes) in [("neo4j", 10), ("shop", 19), ("bank", 30)] {
            run_in(follower, name, &["CALL db.awaitIndexes()"]);
            assert_holds(follower, name, name, nodes);
        }
        for statement in ["CREATE ()", "CREATE DATABASE other", "DROP DATABASE shop"] {
            assert_eq!(query_in(follower, "shop", statement), "AccessMode", "{statement}");
        }
        run_in(
            bolt,
            "system",
            &["DROP DATABASE bank", "CREATE OR REPLACE DATABASE shop"],
        );
        fill(bolt, "shop", 5);
        pair.caught_up().await;
        assert_eq!(follower.query(NAMES), "'neo4j'; 'shop'; 'system'");
        kill(carrier);
        done(pair.follow("promote")).await;
        run_in(follower, "shop", &["CALL db.awaitIndexes()"]);
        assert_holds(follower, "shop", "shop", 5);
        run_in(follower, "system", &["CREATE DATABASE bank"]);
        assert_eq!(query_in(follower, "bank", "MATCH (n) RETURN count(n)"), "0");
    });
}

#[test]
fn restores_and_followers_carry_the_options_of_a_database_and_are_not_stopped_by_them() {
    run(async {
        const OPTIONS: &str = "SHOW DATABASES YIELD name, access, options WHERE name <> 'system'";
        let source = recording(1).await;
        let bolt = &mut filled(&source).await;
        let limits = [
            "ALTER DATABASE neo4j SET OPTION maxTransactions 7",
            "ALTER DATABASE shop SET OPTION maxEntities 5 SET ACCESS READ ONLY",
        ];
        run_in(bolt, "system", &limits);
        let folder = tempfile::tempdir().unwrap();
        done(command(&source, folder.path(), "backup create all")).await;
        done(command(&source, folder.path(), "restore all --database shop --as old")).await;
        assert_holds(bolt, "old", "shop", 20);
        assert_eq!(
            bolt.query("SHOW DATABASE old YIELD access, options"),
            "'read-only', {maxEntities: 5}"
        );

        let pair = Pair::new(source, 1).await;
        let follower = &mut Bolt::connect(pair.follower.bolt(1));
        assert_eq!(follower.query(OPTIONS), bolt.query(OPTIONS));
        let carrier = pair.run();
        let changes = [
            "ALTER DATABASE shop SET ACCESS READ WRITE",
            "MATCH (n:Item {k: 20}) DETACH DELETE n",
            "ALTER DATABASE neo4j REMOVE OPTION maxTransactions",
            "CREATE DATABASE bank OPTIONS {maxMemoryMib: 64}",
            "USE bank CREATE ()",
            "CREATE DATABASE staging AS COPY OF shop",
        ];
        run_in(bolt, "shop", &changes);
        pair.caught_up().await;
        assert_eq!(follower.query(OPTIONS), bolt.query(OPTIONS));
        kill(carrier);
        done(pair.follow("promote")).await;
        assert_eq!(query_in(follower, "shop", "CREATE ()"), "EntityLimitReached");
        run_in(follower, "staging", &["CALL db.awaitIndexes()"]);
        assert_holds(follower, "staging", "shop", 19);
    });
}

#[test]
fn restores_and_followers_keep_the_home_of_a_database_also_without_indexes() {
    const OPTIONS: &str = "SHOW DATABASES YIELD name, options";
    run(async {
        let source = recording(1).await;
        create_placed_shop(&source).await;
        let bolt = &mut Bolt::connect(source.bolt(1));
        fill(bolt, "shop", 20);
        let folder = tempfile::tempdir().unwrap();
        done(command(&source, folder.path(), "backup create all")).await;
        let whole = Cluster::with(Default::default(), 1, 3).await;
        done(command(&whole, folder.path(), "restore all")).await;
        let restored = &mut Bolt::connect(whole.bolt(1));
        assert_eq!(restored.query(OPTIONS), bolt.query(OPTIONS));
        done(command(&whole, folder.path(), "restore all --database shop --as old")).await;

        let pair = Pair::new(source, 1).await;
        let (carrier, follower) = (pair.run(), &mut Bolt::connect(pair.follower.bolt(1)));
        run_in(
            bolt,
            "system",
            &["CREATE DATABASE bank OPTIONS {placement: 'together'}"],
        );
        fill(bolt, "bank", 20);
        pair.caught_up().await;
        kill(carrier);
        done(pair.follow("promote")).await;
        let check = |bolt: &mut Bolt, name, owner, homes| {
            run_in(bolt, name, &["CALL db.awaitIndexes()"]);
            assert_holds(bolt, name, owner, 20);
            assert_eq!(
                query_in(bolt, name, "CREATE (:Item {k: 7})"),
                "ConstraintValidationFailed"
            );
            run_in(
                bolt,
                name,
                &["UNWIND range(21, 40) AS k CREATE (:Item {k: k})-[:NEXT]->()"],
            );
            assert_eq!(query_in(bolt, name, HOMES), homes, "{name}");
        };
        check(restored, "shop", "shop", "[32]");
        check(restored, "old", "shop", "[32]");
        check(follower, "shop", "shop", "[32]");
        check(follower, "bank", "bank", "[16]");
    });
}

#[test]
fn a_follower_passes_the_drop_of_a_database_whose_relationships_have_large_values() {
    run(async {
        let source = recording(1).await;
        create(&source, "shop").await;
        let bolt = &mut Bolt::connect(source.bolt(1));
        let pair = Pair::new(source, 1).await;
        let carrier = pair.run();
        let large = "UNWIND range(1, 3) AS k CREATE ()-[:R {text: apoc.text.repeat('x', 600000)}]->()";
        run_in(bolt, "shop", &[large, "DROP DATABASE shop"]);
        until("the deletion of the keys", || async {
            let rows = pair.source.running(1).catalogue.get().databases.rows.len();
            ensure(rows == 0, || format!("{rows} rows"))
        })
        .await;
        run_in(bolt, "neo4j", &["CREATE (:Later)"]);
        pair.caught_up().await;
        kill(carrier);
        let follower = &mut Bolt::connect(pair.follower.bolt(1));
        assert_eq!(follower.query("MATCH (n:Later) RETURN count(n)"), "1");
    });
}
