//! Data that needed a login do not become open by a restore, a follower or a migration.

use std::process::{Command, Output};

use kotoba_harness::cluster::{CLUSTER, Cluster, PARTITIONS};
use kotoba_harness::command::{ended, kill, kotoba, stderr};
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::v1::Role;

use super::{Secured, password};
use crate::changes::enable;
use crate::databases::wait_for_level;

const HOUR_S: u32 = 3_600;

/// The command runs in the folder of the source, and has the passwords of that cluster.
fn command(source: &Secured, target: &Cluster, line: &str) -> Command {
    let mut command = kotoba(target, source.folder.path(), line.split(' '));
    for variable in ["KOTOBA_SOURCE_PASSWORD", "KOTOBA_PASSWORD"] {
        command.env(variable, password("admin"));
    }
    command
}

#[track_caller]
fn assert_is_refused(output: &Output) {
    let is_explained =
        stderr(output).contains("gives every client all rights") && stderr(output).contains("--allow-anonymous");
    assert!(output.status.code() == Some(2) && is_explained, "{output:?}");
}

#[track_caller]
fn assert_succeeds(output: &Output) {
    assert!(output.status.success(), "{}", stderr(output));
}

async fn open_cluster() -> Cluster {
    let pace = Pace {
        cluster_id: "open",
        ..Pace::default()
    };
    let cluster = Cluster::with(pace, 1, PARTITIONS).await;
    wait_for_level(&cluster).await;
    cluster
}

#[test]
fn protected_data_enter_an_open_cluster_only_if_its_owner_asks_for_that() {
    run(async {
        let source = Secured::open(1).await;
        enable(&source.cluster, HOUR_S).await;
        source.set_anonymous(Role::None).await;
        source.administer("backup create store").await;
        let target = open_cluster().await;
        let outcome = async |line: &str| ended(command(&source, &target, line)).await;

        let migrate = format!(
            "migrate --from bolt://{} --from-password-file password",
            source.cluster.bolt(1)
        );
        std::fs::write(source.path("password"), password("admin")).unwrap();
        let migrate = migrate + " --from-user admin";
        for line in [
            "restore store",
            "restore store --to latest",
            "restore store --follower",
            "restore store --database neo4j --as copy",
            &migrate,
        ] {
            assert_is_refused(&outcome(line).await);
        }
        assert_eq!(target.client().get_status().await.unwrap().restore, None);

        assert_succeeds(&outcome("restore store --follower --allow-anonymous").await);
        let from_source = format!("--source {} --source-user admin", source.cluster.addresses());
        for action in ["run", "promote"] {
            assert_is_refused(&outcome(&format!("follow {action} {from_source}")).await);
        }
        assert_succeeds(&outcome(&format!("follow promote {from_source} --allow-anonymous")).await);

        assert_succeeds(&outcome("access --anonymous admin").await);
        assert_succeeds(&outcome("restore store --database neo4j --as copy").await);
        // A drill needs no consent, because its cluster is closed.
        source.administer("backup drill store").await;
    });
}

#[test]
fn an_archive_records_that_its_cluster_was_closed_after_the_backup() {
    run(async {
        let source = Secured::open(1).await;
        enable(&source.cluster, HOUR_S).await;
        source.administer("backup create store").await;
        source.set_anonymous(Role::None).await;
        let archive = "backup archive store --interval-s 1 --user admin";
        let archiver = command(&source, &source.cluster, archive).spawn().unwrap();
        source.administer("query CREATE()").await;
        until("an object of the archive", || async {
            let objects = std::fs::read_dir(source.path("store").join(CLUSTER).join("changes"));
            let mut paths = objects.into_iter().flatten().map(|entry| entry.unwrap().path());
            ensure(
                paths.any(|path| path.extension().is_some_and(|end| end == "kc")),
                String::new,
            )
        })
        .await;
        kill(archiver);
        let target = open_cluster().await;
        assert_is_refused(&ended(command(&source, &target, "restore store")).await);
    });
}
