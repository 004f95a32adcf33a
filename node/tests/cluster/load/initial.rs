//! `kotoba load --initial` gives the graph and the errors of an ordinary load.

use std::path::Path;
use std::process::Output;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kill, kotoba, outcome_of, stderr};
use kotoba_harness::comparison::query;
use kotoba_harness::settings::Pace;
use kotoba_harness::wait::{PATIENCE, becomes, run};
use tempfile::TempDir;

use super::{content, undisturbed, write_files};

const INITIAL: [&str; 3] = ["load", ".", "--initial"];

fn files() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    write_files(folder.path());
    folder
}

async fn load(cluster: &Cluster, folder: &Path, more: &[&str]) -> Output {
    ended(kotoba(cluster, folder, [&INITIAL, more].concat())).await
}

async fn refusal(cluster: &Cluster, folder: &Path, more: &[&str]) -> String {
    let output = load(cluster, folder, more).await;
    assert!(!output.status.success());
    stderr(&output)
}

fn leftovers(folder: &Path) -> usize {
    std::fs::read_dir(folder).unwrap().count() - 3
}

async fn cypher(cluster: &Cluster, statement: &'static str) -> String {
    let mut bolt = Bolt::connect(cluster.bolt(1));
    tokio::task::spawn_blocking(move || query(&mut bolt, statement))
        .await
        .unwrap()
}

#[test]
fn a_first_load_that_was_killed_resumes_without_its_files_and_gives_the_graph_of_an_ordinary_one() {
    run(async {
        let (cluster, folder, elsewhere) = (Cluster::of(3).await, files(), files());
        let (folder, wanted) = (folder.path(), undisturbed(folder.path()).await);
        // The restore begins, but full disks take none of its pairs.
        (1..=3).for_each(|member| cluster.volume(member).fill());
        let all_full =
            |status: &kotoba_proto::v1::GetStatusResponse| status.members.iter().all(|member| member.disk_full);
        cluster.status_where("full disks", all_full).await;
        let child = kotoba(&cluster, folder, INITIAL).spawn().unwrap();
        assert!(becomes(|| cluster.running(1).catalogue.get().restore.is_some(), PATIENCE).await);
        kill(child);
        (1..=3).for_each(|member| cluster.volume(member).empty());
        cluster
            .status_where("room", |status| status.members.iter().all(|member| !member.disk_full))
            .await;

        let said = refusal(&cluster, elsewhere.path(), &[]).await;
        assert!(
            said.contains("closed during its first load") && said.contains("can resume only"),
            "{said}"
        );
        std::fs::write(folder.join("people.csv"), "changed").unwrap();
        let loaded = load(&cluster, folder, &["-o", "json"]).await;
        assert!(loaded.status.success(), "{}", stderr(&loaded));
        let summary: serde_json::Value = serde_json::from_slice(&loaded.stdout).unwrap();
        assert_eq!(
            (&summary["nodes"], &summary["types"]["KNOWS"]),
            (&3_200.into(), &1_500.into())
        );
        assert_eq!((leftovers(folder), leftovers(elsewhere.path())), (0, 0));
        assert_eq!(content(&cluster).await, wanted);

        // The graph is an ordinary one afterwards.
        assert_eq!(
            cypher(&cluster, "CREATE CONSTRAINT FOR (n:Person) REQUIRE n.id IS UNIQUE").await,
            ""
        );
        outcome_of(&cluster, "scale --partitions 8 --wait").await.unwrap();
        assert_eq!(
            cypher(
                &cluster,
                "MATCH (n:Person {id: 1}) DETACH DELETE n CREATE (:Person {id: -1})"
            )
            .await,
            ""
        );
        let counts = "MATCH (n:Person) RETURN count(n), sum(COUNT { (n)-->() }), sum(COUNT { (n)<--() })";
        assert_eq!(cypher(&cluster, counts).await, "3000, 2998, 2998");
        cluster.agree().await;
    });
}

#[test]
fn bad_rows_are_reported_as_by_an_ordinary_load_and_leave_the_cluster_unwritten() {
    run(async {
        let (cluster, other, folder) = (Cluster::of(1).await, Cluster::of(1).await, files());
        let (folder, relations) = (folder.path(), folder.path().join("relations.csv"));
        let rows = std::fs::read_to_string(&relations).unwrap() + "1,nobody,1833-06-05,KNOWS\n1,2,never,KNOWS\n";
        std::fs::write(relations, rows).unwrap();
        let ordinary = ended(kotoba(&other, folder, ["load", ".", "--not-resumable"])).await;
        let said = refusal(&cluster, folder, &[]).await;
        assert!(
            said.contains("relations.csv:3002") && stderr(&ordinary).ends_with(&said),
            "{said}"
        );
        assert_eq!(leftovers(folder), 0);

        let loaded = load(&cluster, folder, &["--skip-bad-rows"]).await;
        let printed = String::from_utf8_lossy(&loaded.stdout);
        assert!(
            printed.contains("3,000 relationships") && printed.contains("2 rows left out"),
            "{loaded:?}"
        );
    });
}

#[test]
fn a_first_load_says_why_it_cannot_begin_before_it_reads_a_file() {
    run(async {
        let (cluster, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let folder = folder.path();
        std::fs::write(folder.join("notes.csv"), "").unwrap();
        let said = refusal(&cluster, folder, &["--progress", "."]).await;
        assert!(
            said.contains("holds other files") && folder.join("notes.csv").exists(),
            "{said}"
        );
        assert!(
            refusal(&cluster, folder, &["--batch", "5"])
                .await
                .contains("cannot be used with")
        );

        assert_eq!(cypher(&cluster, "CREATE INDEX FOR (n:Person) ON n.name").await, "");
        let said = refusal(&cluster, folder, &[]).await;
        assert!(
            said.contains("never had a node, an index") && said.contains("without --initial"),
            "{said}"
        );

        let pace = Pace {
            highest_level: 2,
            ..Pace::default()
        };
        let said = refusal(&Cluster::with(pace, 1, 1).await, folder, &[]).await;
        assert!(
            said.contains("format level 3") && said.contains("without --initial"),
            "{said}"
        );
    });
}
