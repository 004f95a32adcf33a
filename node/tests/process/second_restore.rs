//! A restore that is repeated with the same command does not silently bring back the first cluster's old data.

use std::path::Path;
use std::process::Output;

use kotoba_harness::graph::{create_node, find_nodes};
use kotoba_harness::member::{Member, Ports, found, kotoba};
use kotoba_harness::wait::run;

async fn founded(folder: &Path, cluster_id: &str) -> Member {
    let member = Member::start_by(kotoba(), Ports::free(), &folder.join(cluster_id), "");
    let flags = ["--cluster-id", cluster_id, "--partitions", "1"];
    found(std::slice::from_ref(&member), &flags).await;
    member
}

fn command(member: &Member, folder: &Path, line: &str) -> Output {
    let mut command = kotoba();
    command
        .current_dir(folder)
        .env("KOTOBA_CLUSTER", member.ports.client.to_string());
    command.args(line.split(' ')).output().unwrap()
}

#[test]
fn a_second_restore_stops_and_names_the_newer_backups_of_the_successor() {
    run(async {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let succeeds = |member: &Member, line: &str| {
            let output = command(member, folder, line);
            assert!(output.status.success(), "{line}: {output:?}");
        };
        let first = founded(folder, "first").await;
        first.client().execute_operation(create_node("Item", [])).await.unwrap();
        succeeds(&first, "backup create store");
        let second = founded(folder, "second").await;
        succeeds(&second, "restore store --of-cluster first");
        second
            .client()
            .execute_operation(create_node("Item", []))
            .await
            .unwrap();
        succeeds(&second, "backup create store");

        let third = founded(folder, "third").await;
        let refused = command(&third, folder, "restore store --of-cluster first");
        let message = String::from_utf8_lossy(&refused.stderr);
        assert_eq!(refused.status.code(), Some(2), "{message}");
        assert!(message.contains("of cluster second"), "{message}");
        succeeds(&third, "restore store --of-cluster second");
        assert_eq!(third.client().count(find_nodes("Item", [])).await.unwrap(), 2);
    });
}
