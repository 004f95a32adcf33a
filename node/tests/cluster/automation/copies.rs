//! Copies, restores and followers have the jobs and triggers of their source, but do not run them by themselves.

use std::path::Path;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{kill, kotoba, outcome_of};
use kotoba_harness::settings::Pace;
use kotoba_harness::simulation::simulate;
use kotoba_harness::wait::{run, until};

use super::{AUDIT, Database, OLD_SESSION, SESSIONS_EXPIRE, job_status};
use crate::changes::recording;
use crate::changes::workload::execute;
use crate::databases::wait_for_level;

/// Gives a database an index with expiry, a trigger that has fired once, a job for each second, and one for each hour.
async fn automate(database: &mut Database) {
    database.run(SESSIONS_EXPIRE);
    database.install("audit", "before", AUDIT);
    database.run("CREATE (:Item)");
    database.repeat("tick", "CREATE (:Tick)", 1);
    database.repeat("hourly", "CREATE (:Hourly)", 3_600);
    database.wait_for_count("Hourly", 1).await;
}

/// Asserts that a database with the contents of [`automate`] works by itself, but does not repeat the hourly run.
async fn assert_is_automated(database: &mut Database) {
    database.run(OLD_SESSION);
    database.wait_for_count("Session", 0).await;
    database.wait_for_more("Tick").await;
    database.wait_for_more("Tick").await;
    assert_eq!(database.query(&job_status("hourly", "state")), "'active'");
    assert_eq!(database.count("Hourly"), 1);
    database.run("CREATE (:Item)");
    assert_eq!(database.count("Audit"), database.count("Item"));
}

async fn assert_is_paused_until_switched_on(mut database: Database) {
    assert_eq!([database.count("Item"), database.count("Audit")], [1, 1]);
    let ticks = database.count("Tick");
    database.run(OLD_SESSION);
    database.wait_for_turns().await;
    assert_eq!([database.count("Tick"), database.count("Session")], [ticks, 1]);
    assert_eq!(
        database.query("SHOW JOBS YIELD name, state RETURN name, state ORDER BY name"),
        "'hourly', 'paused'; 'sessions', 'paused'; 'tick', 'paused'"
    );
    let switch_on = format!("ALTER DATABASE {} SET OPTION jobs 'on'", database.name);
    database.administer(&switch_on);
    assert_is_automated(&mut database).await;
}

pub(super) async fn second_cluster() -> Cluster {
    let pace = Pace {
        cluster_id: "second",
        ..Pace::default()
    };
    let cluster = Cluster::with(pace, 1, 1).await;
    wait_for_level(&cluster).await;
    cluster
}

/// Returns the path of the backup's store.
pub(super) async fn back_up(cluster: &Cluster, folder: &Path) -> String {
    let store = folder.join("store").display().to_string();
    outcome_of(cluster, &format!("backup create {store}")).await.unwrap();
    store
}

#[test]
fn a_copy_is_paused_until_its_jobs_are_switched_on() {
    simulate(async {
        let cluster = Cluster::of(1).await;
        let mut shop = Database::new_shop(&cluster).await;
        automate(&mut shop).await;
        shop.administer("CREATE DATABASE staging AS COPY OF shop");
        assert_is_paused_until_switched_on(Database::at(&cluster, 1, "staging")).await;
        assert_is_automated(&mut shop).await;
    });
}

#[test]
fn a_restored_cluster_or_database_is_paused_until_its_jobs_are_switched_on() {
    simulate(async {
        let source = Cluster::of(1).await;
        automate(&mut Database::new_shop(&source).await).await;
        automate(&mut Database::at(&source, 1, "neo4j")).await;
        let folder = tempfile::tempdir().unwrap();
        let store = back_up(&source, folder.path()).await;
        drop(source);

        let restored = second_cluster().await;
        for options in ["", " --database shop --as single"] {
            outcome_of(&restored, &format!("restore {store}{options}"))
                .await
                .unwrap();
        }
        for name in ["neo4j", "shop", "single"] {
            assert_is_paused_until_switched_on(Database::at(&restored, 1, name)).await;
        }
    });
}

#[test]
fn a_cluster_that_starts_from_copies_of_its_disks_is_paused_but_not_one_with_a_moved_member() {
    simulate(async {
        let mut cluster = Cluster::of(3).await;
        automate(&mut Database::new_shop(&cluster).await).await;
        let restart = async |cluster: &mut Cluster, stopped: &[u64], copied: &[u64]| {
            cluster.crash_all(stopped).await;
            for member in copied {
                cluster.copy_disk(*member);
                cluster.restore_disk(*member);
            }
            for member in stopped {
                cluster.start(*member).await;
            }
            cluster.ready().await;
        };
        let state = |cluster: &Cluster| Database::at(cluster, 1, "shop").query(&job_status("tick", "state"));
        restart(&mut cluster, &[2], &[2]).await;
        restart(&mut cluster, &[1, 2, 3], &[]).await;
        assert_eq!(state(&cluster), "'active'");

        restart(&mut cluster, &[1, 2, 3], &[1, 2, 3]).await;
        assert_is_paused_until_switched_on(Database::at(&cluster, 1, "shop")).await;
        restart(&mut cluster, &[1, 2, 3], &[]).await;
        assert_eq!(state(&cluster), "'active'");
    });
}

/// The backup has neither jobs nor triggers, so they come from the archive.
#[test]
fn a_recovery_to_a_time_is_paused_until_its_jobs_are_switched_on() {
    run(async {
        let source = recording(1).await;
        let mut shop = Database::new_shop(&source).await;
        let folder = tempfile::tempdir().unwrap();
        let store = back_up(&source, folder.path()).await;
        let mut archive = kotoba(&source, folder.path(), "backup archive store --interval-s 1".split(' '));
        let archiver = archive.spawn().unwrap();
        automate(&mut shop).await;
        automate(&mut Database::at(&source, 1, "neo4j")).await;
        let moment = execute(&source.client(), "CREATE (:Last)", [0, 0]).await.unwrap();

        let recovered = second_cluster().await;
        let restore = format!("restore {store} --to {moment}");
        until("an archive that reaches the moment", || {
            outcome_of(&recovered, &restore)
        })
        .await;
        kill(archiver);
        for name in ["neo4j", "shop"] {
            assert_is_paused_until_switched_on(Database::at(&recovered, 1, name)).await;
        }
    });
}

#[test]
fn a_follower_runs_nothing_until_it_is_promoted() {
    run(async {
        let source = recording(1).await;
        let mut at_source = Database::new_shop(&source).await;
        automate(&mut at_source).await;
        let folder = tempfile::tempdir().unwrap();
        let store = back_up(&source, folder.path()).await;
        let follower = second_cluster().await;
        outcome_of(&follower, &format!("restore {store} --follower"))
            .await
            .unwrap();
        let follow = |what: &str| format!("follow {what} --source {}", source.addresses());
        let applier = kotoba(&follower, folder.path(), follow("run").split(' '))
            .spawn()
            .unwrap();
        at_source.run("CREATE (:Item)");
        let mut at_follower = Database::at(&follower, 1, "shop");
        at_follower.wait_for_count("Item", 2).await;
        kill(applier);
        assert_eq!(at_follower.count("Audit"), 2);

        // The last batch of the applier may still be under way.
        at_source.wait_for_more("Tick").await;
        at_source.wait_for_more("Tick").await;
        let ticks = at_follower.count("Tick");
        at_source.wait_for_turns().await;
        assert_eq!(at_follower.count("Tick"), ticks);
        assert_eq!(
            at_follower.query("SHOW JOBS YIELD state, error RETURN DISTINCT state, error CONTAINS 'follows cluster'"),
            "'paused', true"
        );

        outcome_of(&follower, &follow("promote")).await.unwrap();
        assert_is_automated(&mut Database::at(&follower, 1, "shop")).await;
    });
}
