//! Edge lists and exports of JSON Lines in a real cluster.

use super::*;

async fn succeed(cluster: &Cluster, folder: &Path, arguments: Vec<&'static str>) {
    let done = ended(kotoba(cluster, folder, arguments)).await;
    assert!(done.status.success(), "{}", stderr(&done));
}

#[test]
fn an_edge_list_gives_one_graph_in_a_first_load_a_resumed_load_and_a_load_of_its_export() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let lines = (0..PEOPLE).map(|id| format!("{id} {} {id}.5\n", (id * 7 + 1) % PEOPLE));
        std::fs::write(
            folder.join("edges.txt"),
            format!("# comment\n{}", String::from_iter(lines)),
        )
        .unwrap();
        let load = |more: &[&'static str]| {
            [
                &["load", "--edge-list", "edges.txt=KNOWS", "--node-label", "Person"],
                more,
            ]
            .concat()
        };

        let first = Cluster::of(1).await;
        succeed(&first, folder, load(&["--initial"])).await;
        let wanted = content(&first).await;
        assert_eq!((wanted.counts["Person"], wanted.counts["KNOWS"]), (3_000, 3_000));
        assert!(wanted.edges.contains(&"0-KNOWS>1 weight=0.5".to_owned()));

        let resumed = Cluster::of(1).await;
        let slowly = load(&["--batch", "10", "--concurrency", "2", "--progress", PROGRESS]);
        let child = kotoba(&resumed, folder, slowly.clone()).spawn().unwrap();
        until_count("bytes of progress", 2_000, || {
            std::future::ready(std::fs::metadata(folder.join(PROGRESS)).map_or(0, |file| file.len()))
        })
        .await;
        kill(child);
        assert!(
            folder.join(PROGRESS).exists(),
            "the load has ended before it was killed"
        );
        succeed(&resumed, folder, slowly).await;
        assert_eq!(content(&resumed).await, wanted);

        let copy = Cluster::of(1).await;
        succeed(&first, folder, vec!["export", "lines", "--format", "jsonl"]).await;
        succeed(&copy, folder, vec!["load", "lines"]).await;
        assert_eq!(content(&copy).await, wanted);
    });
}
