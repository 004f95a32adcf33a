//! `kotoba export`: its files hold one snapshot, whatever happens meanwhile, and load again as the same graph.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kotoba_graph::cell::Cell;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{end_of, ended, kotoba, stderr};
use kotoba_harness::graph::{Properties, create_node, edges, find_edges, find_nodes, nodes};
use kotoba_harness::wait::{PATIENCE, becomes, run, until};
use kotoba_harness::writer::Writer;
use kotoba_proto::cluster::BackupCalls;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{CreateEdge, CreateNode, NodeRef, Operation, Value};
use kotoba_proto::value::{ValueType, from_json};
use kotoba_proto::{KotobaCluster, Options};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;

use crate::databases::{create, query_in, run_in};

/// All nodes, and all edges with their ends, without ids.
async fn content(client: &KotobaCluster) -> Vec<String> {
    let nodes = nodes(client.fetch_rows(find_nodes("", [])).await.unwrap());
    let nodes: BTreeMap<u64, String> = (nodes.into_iter())
        .map(|(id, node)| (id, format!("{:?} {:?}", node.labels, node.properties)))
        .collect();
    let edges = edges(client.fetch_rows(find_edges("")).await.unwrap()).into_values();
    let edges = edges.map(|edge| {
        format!(
            "{} -{:?} {:?}-> {}",
            nodes[&edge.source], edge.r#type, edge.properties, nodes[&edge.target]
        )
    });
    let mut all: Vec<String> = edges.chain(nodes.values().cloned()).collect();
    all.sort();
    all
}

fn awkward_values() -> Vec<Value> {
    let json = json!([
        "plain", " blanks ", "a,b;c|d\te", "\"quoted\"", "one\ntwo\r\nthree\rfour", "NULL", "\u{feff}言葉", "a\u{0}b", "back\\", "",
        i64::MIN, 1250, 1.125, 1e300, 1234567.0, true, ["a", " b"], ["a;b"], [], [""], [1, 2], [1.5, 2.0], [1, 2.5], [1, "a"], [[1]], {"a": {"b": 1}},
    ]);
    let typed = [
        ("bytes", "00ff"),
        ("date", "-0044-03-15"),
        ("date[]", "2024-02-29;2024-01-02"),
        ("localtime", "13:45:09.000000001"),
        ("time", "13:45:09-02:30"),
        ("localdatetime", "2024-02-29T13:45:09"),
        ("datetime", "2024-10-27T02:30:00+01:00[Europe/Paris]"),
        ("datetime", "1969-12-31T23:59:59.123456Z"),
        ("bytes", ""),
        ("duration", "P1Y2M-3DT4H5M6.5S"),
        ("point", "{latitude:55.6, longitude:13, height:2}"),
        ("point[]", "{x:1,y:2};{x:3,y:4}"),
        ("float", "-inf"),
    ];
    let typed = typed.map(|(name, text)| name.parse::<ValueType>().unwrap().parse(text, ';').unwrap());
    [from_json(json).as_list().unwrap(), &typed].concat()
}

fn node(labels: &[&str], properties: Properties) -> Operation {
    let labels = labels.iter().map(|label| (*label).to_owned()).collect();
    CreateNode { labels, properties }.into()
}

async fn export(cluster: &Cluster, folder: &Path, more: &[&str]) -> (serde_json::Value, String) {
    let output = ended(kotoba(
        cluster,
        folder,
        [&["export", "out", "-o", "json"], more].concat(),
    ))
    .await;
    assert!(output.status.success(), "{}", stderr(&output));
    (serde_json::from_slice(&output.stdout).unwrap(), stderr(&output))
}

#[test]
fn what_is_exported_beside_a_writer_loads_as_the_graph_of_its_snapshot() {
    run(async {
        let (source, folder) = (Cluster::of(3).await, tempfile::tempdir().unwrap());
        let client = source.client();
        let bare = client.execute_operation(node(&[], Properties::new())).await.unwrap().id;
        for value in awkward_values() {
            let properties = Properties::from([("v".to_owned(), value.clone()), ("a, b:c (d);".to_owned(), value)]);
            let made = client
                .execute_operation(node(&["../Odd one", "Second"], properties.clone()))
                .await;
            let edge = CreateEdge {
                r#type: " IS, \"ODD\"".to_owned(),
                source: Some(NodeRef::id(made.unwrap().id)),
                target: Some(NodeRef::id(bare)),
                properties,
            };
            client.execute_operation(edge).await.unwrap();
        }
        // More files than are open at a time.
        let labelled = (0..130).map(|number| create_node(&format!("Label{number}"), []));
        client.execute_operations(labelled.collect()).await.unwrap();
        let writer = Writer::start(source.client(), "writer");
        writer.progress(20).await;
        let (summary, said) = export(&source, folder.path(), &[]).await;
        writer.progress(5).await;
        writer.finish().await;
        assert!(
            said.contains("neo4j-admin does not") && !said.contains("become strings when"),
            "{said}"
        );

        let target = Cluster::of(1).await;
        let loaded = ended(kotoba(&target, folder.path(), ["load", "out"])).await;
        assert!(loaded.status.success(), "{}", stderr(&loaded));
        let then = client.with_options(Options {
            as_of: summary["snapshot"].as_u64(),
            ..Options::default()
        });
        let (expected, found) = (content(&then).await, content(&target.client()).await);
        for (expected, found) in expected.iter().zip(&found) {
            assert_eq!(found, expected);
        }
        let new = Cluster::of(1).await;
        let loaded = ended(kotoba(&new, folder.path(), ["load", "out", "--initial"])).await;
        assert!(loaded.status.success(), "{}", stderr(&loaded));
        assert_eq!(content(&new.client()).await, found);
        std::fs::remove_dir_all(folder.path().join("out")).unwrap();
        export(&new, folder.path(), &["--format", "parquet"]).await;
        let third = Cluster::of(1).await;
        let loaded = ended(kotoba(&third, folder.path(), ["load", "out"])).await;
        assert!(loaded.status.success(), "{}", stderr(&loaded));
        assert_eq!(content(&third.client()).await, found);
        let counted = summary["nodes"].as_u64().unwrap() + summary["relationships"].as_u64().unwrap();
        assert_eq!((found.len(), counted as usize), (expected.len(), expected.len()));
    });
}

#[test]
fn the_streamed_exports_of_apoc_create_the_same_graph_again() {
    // JSON and GraphML have no temporal types, so only the script has to keep those.
    const GRAPH: &str = r#"
        CREATE (a:Keyed:`Odd ``one` {id: 1, text: 'it\'s "<&>]]>;\r\n\\', `a b`: [1, 2], f: 1e300, none: ''})
        CREATE (a)-[:`IS "ODD"` {w: [1.5], s: ['a;', '']}]->(b:Keyed {at: point({x: 1, y: 2})}), (b)-[:R]->(b)
        WITH b UNWIND range(1, 7) AS i CREATE (b)<-[:R {i: i}]-({i: i})"#;
    const TEMPORAL: &str = "
        CREATE (:Times {d: date('-0044-03-15'), z: datetime('2024-10-27T02:30+01:00[Europe/Paris]'), p: duration('P1Y-3DT6.5S'),
            t: [time('13:45-02:30')], l: localtime('13:45:09.000000001'), min: -9223372036854775808, inf: -1.0 / 0})";
    run(async {
        let (source, folder) = (Cluster::of(3).await, tempfile::tempdir().unwrap());
        let mut bolt = Bolt::connect(source.bolt(1));
        let mut texts = |statement: &str| {
            let (_, rows) = bolt.table(statement, &BTreeMap::new()).unwrap();
            String::from_iter(rows.iter().map(|row| match &row[0] {
                Cell::Value(kotoba_graph::value::Value::String(text)) => text.as_str(),
                other => panic!("{other:?} is not a string"),
            }))
        };
        texts("CREATE CONSTRAINT keyed FOR (n:Keyed) REQUIRE n.id IS UNIQUE");
        texts("CREATE FULLTEXT INDEX words FOR (n:Keyed) ON EACH [n.text]");
        texts(GRAPH);
        let script = "CALL apoc.export.cypher.all(null, {stream: true, batchSize: 4, OPTIONS}) YIELD cypherStatements RETURN cypherStatements";
        let exports = [
            (
                "all.json",
                "CALL apoc.export.json.all(null, {stream: true}) YIELD data RETURN data".to_owned(),
            ),
            (
                "all.graphml",
                "CALL apoc.export.graphml.all(null, {stream: true, useTypes: true}) YIELD data RETURN data".to_owned(),
            ),
            (
                "all.cypher",
                script.replace("OPTIONS", "useOptimizations: {unwindBatchSize: 2}"),
            ),
            (
                "merging.cypher",
                script.replace(
                    "OPTIONS",
                    "format: 'plain', cypherFormat: 'updateAll', ifNotExists: true",
                ),
            ),
        ];
        for (file, statement) in exports {
            let command = match file {
                "all.json" => vec!["load", file],
                "all.graphml" => vec!["load", file, "--json-lists"],
                _ => vec!["query", "--file", file],
            };
            if file == "all.cypher" {
                texts(TEMPORAL);
            }
            std::fs::write(folder.path().join(file), texts(&statement)).unwrap();
            let target = Cluster::of(1).await;
            let output = ended(kotoba(&target, folder.path(), command)).await;
            assert!(output.status.success(), "{file}: {}", stderr(&output));
            assert_eq!(
                content(&target.client()).await,
                content(&source.client()).await,
                "{file}"
            );
            if file.ends_with(".cypher") {
                let indexes = Bolt::connect(target.bolt(1)).query("SHOW INDEXES YIELD name ORDER BY name");
                assert_eq!(indexes, "'keyed'; 'words'");
            }
        }
    });
}

#[test]
fn a_script_of_apoc_runs_and_the_exported_schema_creates_its_constraint_again() {
    run(async {
        let (cluster, other, folder) = (Cluster::of(1).await, Cluster::of(1).await, tempfile::tempdir().unwrap());
        let printed = async |cluster: &Cluster, arguments: &[&str]| {
            let output = ended(kotoba(cluster, folder.path(), arguments)).await;
            assert!(output.status.success(), "{}", stderr(&output));
            String::from_utf8_lossy(&output.stdout).into_owned() + &stderr(&output)
        };
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/transfer/tests/files/apoc.cypher");
        printed(&cluster, &["query", "--file", script]).await;
        printed(
            &cluster,
            &["query", "CREATE TEXT INDEX names FOR (p:Person) ON (p.name)"],
        )
        .await;
        assert_eq!(export(&cluster, folder.path(), &[]).await.0["nodes"], 3);
        assert!(
            printed(&other, &["load", "out"])
                .await
                .contains("kotoba query --file out/schema.cypher")
        );
        printed(&other, &["query", "--file", "out/schema.cypher"]).await;
        let indexes = printed(&other, &["query", "--csv", "SHOW INDEXES YIELD name, type"]).await;
        assert_eq!(indexes, "name,type\nnames,TEXT\nperson_id,RANGE\n");
        assert_eq!(content(&other.client()).await, content(&cluster.client()).await);
    });
}

#[test]
fn the_scripts_create_expiry_jobs_and_triggers_in_another_database_and_leave_its_jobs_off() {
    run(async {
        let cluster = Cluster::of(1).await;
        let folder = tempfile::tempdir().unwrap();
        create(&cluster, "copy").await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        run_in(
            bolt,
            "neo4j",
            &[
                "CREATE INDEX sessions FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: 'PT1H'}",
                "CALL apoc.periodic.repeat('it\\'s', 'RETURN $day,\n\\';\\'', 90000, {params: {day: date('2020-01-02')}, cancelOnError: false})",
                "CALL apoc.trigger.install('neo4j', 'stamp', 'RETURN $sizes', {phase: 'after'}, {params: {sizes: [1.0]}})",
                "CALL apoc.trigger.install('neo4j', 'paused', 'RETURN 1', {})",
                "CALL apoc.trigger.stop('neo4j', 'paused')",
            ],
        );
        let (_, said) = export(&cluster, folder.path(), &[]).await;
        assert!(said.contains("SET OPTION jobs 'on'"), "{said}");
        for script in ["out/schema.cypher", "out/automation.cypher"] {
            run_in(bolt, "system", &["ALTER DATABASE copy SET OPTION jobs 'on'"]);
            let output = ended(kotoba(
                &cluster,
                folder.path(),
                ["query", "--database", "copy", "--file", script],
            ))
            .await;
            assert!(output.status.success(), "{}", stderr(&output));
            let switched_off = "SHOW DATABASES YIELD name, options WHERE options.jobs = 'off' RETURN name";
            assert_eq!(bolt.query(switched_off), "'copy'", "{script}");
        }
        for listing in [
            "SHOW JOBS YIELD name, period, statement, config",
            "CALL apoc.trigger.list()",
        ] {
            let original = query_in(bolt, "neo4j", listing);
            assert!(
                original.contains("2020-01-02") || original.contains("[1.0]"),
                "{original}"
            );
            assert_eq!(query_in(bolt, "copy", listing), original);
        }
    });
}

#[test]
fn what_csv_cannot_hold_is_told_and_no_file_is_left_or_overwritten() {
    run(async {
        let (cluster, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let (client, out) = (cluster.client(), folder.path().join("out"));
        let refusal = async || {
            let output = ended(kotoba(&cluster, folder.path(), ["export", "out"])).await;
            assert!(!output.status.success());
            stderr(&output)
        };
        for (odd, words) in [
            (create_node("A;B", []), "the label \"A;B\""),
            (create_node("A", [(" key", 1.into())]), "the property \" key\""),
            (create_node("A", [("a:b{c", 1.into())]), "the property \"a:b{c\""),
            (create_node("A", [("x:END_ID", 1.into())]), "the property \"x:END_ID\""),
        ] {
            let id = client.execute_operation(odd).await.unwrap().id;
            let said = refusal().await;
            assert!(said.contains(words) && said.contains("--format jsonl"), "{said}");
            assert_eq!(std::fs::read_dir(&out).unwrap().count(), 0);
            client
                .execute_operation(kotoba_harness::graph::delete_node(id, false))
                .await
                .unwrap();
        }
        // A client can store a few more years than a text can name.
        let dated = Kind::Date(kotoba_graph::value::MAX_DAYS).into();
        client
            .execute_operation(create_node("A", [("n", 1.into()), ("when", dated)]))
            .await
            .unwrap();
        let (_, said) = export(&cluster, folder.path(), &[]).await;
        assert!(
            said.contains("loaded again: 1, such as the property \"when\""),
            "{said}"
        );
        let written = std::fs::read_to_string(out.join("nodes-1-A.csv")).unwrap();
        assert!(written.starts_with(":ID,:LABEL,n:long,when:json\n"), "{written}");
        assert!(refusal().await.contains("already contains nodes-1-A.csv"));
    });
}

/// The first page is larger than a connection holds, so it is under way when the members crash.
#[test]
fn an_export_outlives_the_member_that_answers_it_and_has_each_node_once() {
    run(async {
        let (mut cluster, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let client = cluster.client();
        let mut ids = BTreeSet::new();
        for _ in 0..11 {
            let batch = (0..1_000).map(|_| create_node("N", [("text", "x".repeat(1_000).into())]));
            ids.extend(
                client
                    .execute_operations(batch.collect())
                    .await
                    .unwrap()
                    .iter()
                    .map(|made| made.id),
            );
        }
        let out = folder.path().join("out");
        let mut child = kotoba(&cluster, folder.path(), ["export", "out", "--format", "jsonl"])
            .spawn()
            .unwrap();
        let has_begun = || {
            let mut hidden = std::fs::read_dir(&out).into_iter().flatten().flatten();
            hidden.any(|hidden| {
                hidden
                    .path()
                    .join("nodes.jsonl")
                    .metadata()
                    .is_ok_and(|file| file.len() > 0)
            })
        };
        assert!(becomes(has_begun, PATIENCE).await);
        kill_process(Pid::from_child(&child), Signal::STOP).unwrap();
        assert!(
            !out.join("nodes.jsonl").exists() && child.try_wait().unwrap().is_none(),
            "it has ended"
        );
        client.execute_operation(create_node("Late", [])).await.unwrap();
        cluster.crash(1).await;
        cluster.start(1).await;
        kill_process(Pid::from_child(&child), Signal::CONT).unwrap();
        let output = end_of(child).await;
        assert!(output.status.success(), "{}", stderr(&output));
        let text = std::fs::read_to_string(out.join("nodes.jsonl")).unwrap();
        let lines: Vec<serde_json::Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let distinct: BTreeSet<u64> = lines.iter().map(|line| line["id"].as_u64().unwrap()).collect();
        assert_eq!((lines.len(), distinct.len()), (ids.len(), ids.len()));
        assert!(lines.iter().all(|line| line["labels"] == json!(["N"])));
    });
}

#[test]
fn an_export_holds_its_snapshot_while_it_reads_and_leaves_room_for_backups() {
    run(async {
        let (cluster, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let client = cluster.client();
        for _ in 0..5 {
            let batch = (0..1_000).map(|_| create_node("N", [("text", "x".repeat(1_000).into())]));
            client.execute_operations(batch.collect()).await.unwrap();
        }
        let oldest_hold = || cluster.running(1).catalogue.get().oldest_hold(0);
        let mut command = kotoba(&cluster, folder.path(), ["export", "out", "-o", "json"]);
        let child = command.spawn().unwrap();
        let held = until("a hold", || async { oldest_hold().ok_or("there is none") }).await;
        let summary: serde_json::Value = serde_json::from_slice(&end_of(child).await.stdout).unwrap();
        assert_eq!(
            (&summary["snapshot"], &summary["nodes"]),
            (&held.0.into(), &5_000.into())
        );
        assert!(becomes(|| oldest_hold().is_none(), PATIENCE).await);

        let calls = BackupCalls(client);
        for number in 0..16 {
            calls.hold_export(&number.to_string(), Some(held.0)).await.unwrap();
        }
        assert!(becomes(|| cluster.running(1).catalogue.get().holds.len() == 16, PATIENCE).await);
        let output = ended(kotoba(&cluster, folder.path(), ["export", "again"])).await;
        assert!(
            output.status.success() && stderr(&output).contains("16 other exports"),
            "{output:?}"
        );
        calls.open("backup".to_owned()).await.unwrap();
    });
}

#[test]
fn a_label_that_looks_like_a_list_of_labels_returns_unchanged() {
    run(async {
        let source = Cluster::of(1).await;
        Bolt::connect(source.bolt(1)).query("CREATE (:`:A:B`), (:`[C, D]`), (:`{E,F}`)-[:`:G`]->(:`['H']`:I)");
        let folder = tempfile::tempdir().unwrap();
        for format in ["csv", "parquet"] {
            let target = Cluster::of(1).await;
            let export = ended(kotoba(&source, folder.path(), ["export", format, "--format", format])).await;
            let load = ended(kotoba(&target, folder.path(), ["load", format])).await;
            assert!(load.status.success(), "{}{}", stderr(&export), stderr(&load));
            assert_eq!(
                content(&target.client()).await,
                content(&source.client()).await,
                "{format}"
            );
        }
    });
}

/// Returns whether GraphML has a type for a value of [`awkward_values`].
fn has_type_in_graphml(value: &Value) -> bool {
    match value.kind.as_ref().unwrap() {
        Kind::List(list) => list.values.iter().all(has_type_in_graphml),
        Kind::Boolean(_) | Kind::Integer(_) | Kind::Float(_) | Kind::String(_) | Kind::Bytes(_) => true,
        _ => false,
    }
}

#[test]
fn graphml_loads_back_as_the_same_graph() {
    run(async {
        let source = Cluster::of(1).await;
        let folder = tempfile::tempdir().unwrap();
        let client = source.client();
        let bare = client.execute_operation(node(&[], Properties::new())).await.unwrap().id;
        let mut values = awkward_values();
        values.retain(|value| has_type_in_graphml(value) && value.as_str() != Some("a\u{0}b"));
        values.extend(["<a>&amp;]]>", ":A <&>:B", "IS \"ODD\"\n"].map(Value::from));
        values.push(Value::list([f64::INFINITY.into(), (-0.0).into()]));
        for value in values {
            // Most of these names have a meaning of their own in APOC's or TinkerPop's files.
            let names = ["id", "label", "labels", "labelV", "labelE", "TYPE", "a\t\"<b>\""];
            let properties = Properties::from(names.map(|name| (name.to_owned(), value.clone())));
            let made = client
                .execute_operation(node(&["A <&>", "B"], properties.clone()))
                .await;
            let edge = CreateEdge {
                r#type: "IS \"ODD\"\n".to_owned(),
                source: Some(NodeRef::id(made.unwrap().id)),
                target: Some(NodeRef::id(bare)),
                properties,
            };
            client.execute_operation(edge).await.unwrap();
        }
        let (_, said) = export(&source, folder.path(), &["--format", "graphml"]).await;
        assert!(!said.contains("written as strings"), "{said}");

        let target = Cluster::of(1).await;
        let loaded = ended(kotoba(&target, folder.path(), ["load", "out/graph.graphml"])).await;
        assert!(loaded.status.success(), "{}", stderr(&loaded));
        assert_eq!(content(&target.client()).await, content(&client).await);
    });
}

#[test]
fn only_an_edge_with_the_property_key_has_an_id_in_graphml() {
    run(async {
        let source = Cluster::of(1).await;
        let folder = tempfile::tempdir().unwrap();
        let client = source.client();
        let end = client.execute_operation(node(&[], Properties::new())).await.unwrap().id;
        for name in ["key", "key", "id"] {
            let edge = CreateEdge {
                r#type: "R".to_owned(),
                source: Some(NodeRef::id(end)),
                target: Some(NodeRef::id(end)),
                properties: Properties::from([(name.to_owned(), Value::from("same"))]),
            };
            client.execute_operation(edge).await.unwrap();
        }
        export(&source, folder.path(), &["--format", "graphml"]).await;
        let written = std::fs::read_to_string(folder.path().join("out/graph.graphml")).unwrap();
        assert_eq!(written.matches("<edge id=").count(), 2, "{written}");

        let target = Cluster::of(1).await;
        let loaded = ended(kotoba(&target, folder.path(), ["load", "out/graph.graphml"])).await;
        assert!(loaded.status.success(), "{}", stderr(&loaded));
        assert_eq!(content(&target.client()).await, content(&client).await);
    });
}

#[test]
fn what_graphml_cannot_hold_is_refused_or_reported() {
    run(async {
        let cluster = Cluster::of(1).await;
        let folder = tempfile::tempdir().unwrap();
        let client = cluster.client();
        let out = folder.path().join("out");
        for (odd, place, cause) in [
            (create_node("A:B", []), "the label \"A:B\"", "colons"),
            (
                create_node("A", [("text", "a\u{0}b".into())]),
                "the property \"text\"",
                "U+0000",
            ),
            (
                create_node("A", [("a\u{ffff}", 1.into())]),
                "the name of the property",
                "U+FFFF",
            ),
        ] {
            let id = client.execute_operation(odd).await.unwrap().id;
            let output = ended(kotoba(
                &cluster,
                folder.path(),
                ["export", "out", "--format", "graphml"],
            ))
            .await;
            let said = stderr(&output);
            assert!(
                !output.status.success() && said.contains(place) && said.contains(cause),
                "{said}"
            );
            assert_eq!(std::fs::read_dir(&out).unwrap().count(), 0);
            let deletion = kotoba_harness::graph::delete_node(id, false);
            client.execute_operation(deletion).await.unwrap();
        }
        let dated = create_node("A", [("when", Kind::Date(0).into())]);
        client.execute_operation(dated).await.unwrap();
        let (_, said) = export(&cluster, folder.path(), &["--format", "graphml"]).await;
        assert!(
            said.contains("lacks their types: 1, such as the property \"when\""),
            "{said}"
        );
        let written = std::fs::read_to_string(out.join("graph.graphml")).unwrap();
        assert!(written.contains(">1970-01-01</data>"), "{written}");
    });
}
