//! Ids as the command line prints them, through programs that compute in doubles and back into every command that takes one.

use std::path::Path;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::graph::{create_node, edges_of, find_nodes};
use kotoba_harness::wait::run;
use kotoba_proto::v1::Direction;
use serde_json::Value;

/// Runs a command, which succeeds, and gives the objects that it printed.
async fn json(cluster: &Cluster, line: &str) -> Vec<Value> {
    let command = kotoba(cluster, Path::new("."), line.split(' ').chain(["-o", "json"]));
    let output = ended(command).await;
    assert!(output.status.success(), "{line}: {}", stderr(&output));
    let text = String::from_utf8(output.stdout).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// The number as JavaScript and jq 1.6 print it.
fn through_a_double(id: &Value) -> String {
    format!("{}", id.as_u64().unwrap() as f64)
}

#[test]
fn an_id_that_a_program_with_doubles_has_read_still_names_its_node() {
    run(async {
        let cluster = Cluster::of(1).await;
        let client = cluster.client();
        let people = (0..200).map(|n| create_node("Person", [("n", n.into())])).collect();
        client.execute_operations(people).await.unwrap();
        let found = json(&cluster, "node find -l Person -w n=17").await;
        let id = through_a_double(&found[0]["id"]);
        json(&cluster, &format!("node delete {id}")).await;
        assert_eq!(client.count(find_nodes("Person", [("n", 17.into())])).await.unwrap(), 0);
        assert_eq!(client.count(find_nodes("Person", [])).await.unwrap(), 199);
    });
}

#[test]
fn every_command_prints_short_ids_and_takes_either_form() {
    run(async {
        let cluster = Cluster::of(1).await;
        let client = cluster.client();
        let created = json(&cluster, "node create -l P -p name=Ada").await;
        let ada = through_a_double(&created[0]["id"]);
        let bob = client.execute_operation(create_node("P", [])).await.unwrap().id;
        // Bob by his whole id, as earlier versions printed it.
        let knows = through_a_double(&json(&cluster, &format!("edge create KNOWS {ada} {bob}")).await[0]["id"]);
        let listed = json(&cluster, &format!("edge list {ada}")).await;
        let short_bob = through_a_double(&listed[0]["target"]);
        assert_ne!(short_bob, bob.to_string());
        assert_eq!(
            (
                through_a_double(&listed[0]["id"]),
                through_a_double(&listed[0]["source"])
            ),
            (knows.clone(), ada.clone())
        );

        let all = [ada.clone(), knows.clone(), short_bob.clone()];
        let (ada_alone, knows_alone, bob_alone) = ([&all[0]], [&all[1]], [&all[2]]);
        let printed: [(String, &[&String]); 12] = [
            (format!("node get {ada}"), &ada_alone),
            (format!("node get {bob}"), &bob_alone),
            ("node find -w name=Ada".to_owned(), &ada_alone),
            (format!("node update {ada} -p age=36"), &ada_alone),
            (format!("node history {ada} --limit 1"), &ada_alone),
            (format!("edge get {knows}"), &knows_alone),
            ("edge find --type KNOWS".to_owned(), &knows_alone),
            (format!("edge update {knows} -p since=1833"), &knows_alone),
            (format!("edge history {knows} --limit 1"), &knows_alone),
            (format!("traverse {ada}"), &bob_alone),
            (format!("traverse {bob}"), &ada_alone),
            (format!("path {ada} {short_bob}"), &[&all[0], &all[1], &all[2]]),
        ];
        for (line, expected) in printed {
            let rows = json(&cluster, &line).await;
            let ids: Vec<_> = rows.iter().map(|row| row["id"].to_string()).collect();
            assert_eq!(ids.iter().collect::<Vec<_>>(), expected, "{line}");
        }
        let table = ended(kotoba(&cluster, Path::new("."), ["node", "get", &ada])).await;
        assert!(String::from_utf8(table.stdout).unwrap().contains(&ada));

        // Messages of members, too.
        let refused = ended(kotoba(&cluster, Path::new("."), ["node", "delete", &ada])).await;
        assert!(
            stderr(&refused).contains(&format!("node {ada} has edges")),
            "{}",
            stderr(&refused)
        );
        assert_eq!(
            json(&cluster, &format!("edge delete {knows}")).await[0]["id"].to_string(),
            knows
        );
        assert_eq!(client.count(edges_of(bob, Direction::Both)).await.unwrap(), 0);
        let gone = ended(kotoba(&cluster, Path::new("."), ["edge", "get", &knows])).await;
        assert!(
            stderr(&gone).contains(&format!("edge {knows} not found")),
            "{}",
            stderr(&gone)
        );
    });
}
