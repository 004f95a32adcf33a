//! `kotoba query`, and with it Cypher over gRPC.

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::wait::run;

#[test]
fn statements_from_arguments_and_files_print_tables_json_and_csv() {
    run(async {
        let (cluster, folder) = (Cluster::of(1).await, tempfile::tempdir().unwrap());
        let query = async |arguments: &[&str]| {
            let output = ended(kotoba(&cluster, folder.path(), [&["query"], arguments].concat())).await;
            (
                String::from_utf8(output.stdout.clone()).unwrap(),
                stderr(&output),
                output.status.code().unwrap(),
            )
        };
        let name = "name=A\"da'}) DETACH DELETE n //\u{1b}";
        let (_, said, _) = query(&[
            "CREATE (:Person {name: $name, born: $born})-[:KNOWS]->(:Person)",
            "-p",
            name,
            "-p",
            "born:int=1815",
        ])
        .await;
        assert!(
            said.contains("nodes created 2, properties set 2, relationships created 1"),
            "{said}"
        );
        let table = query(&["MATCH p = (a)-->() SET a.name = left(a.name, 4) RETURN a.born, p"])
            .await
            .0;
        assert_eq!(
            table,
            "a.born  p\n1815    (:Person {born: 1815, name: \"A\\\"da\"})-[:KNOWS]->(:Person)\n"
        );
        let people = "MATCH (p:Person) RETURN p.name AS name, [p.born] AS born ORDER BY name";
        assert_eq!(
            query(&[people, "--csv"]).await.0,
            "name,born\n\"A\"\"da\",[1815]\n,[null]\n"
        );
        let json = query(&[
            "MATCH (p {born: 1815}) RETURN p, id(p) AS id, cid(p) AS cid",
            "-o",
            "json",
        ])
        .await
        .0;
        let json: serde_json::Value = serde_json::from_str(&json).unwrap();
        assert_eq!((&json["p"]["id"], &json["p"]["cid"]), (&json["id"], &json["cid"]));

        std::fs::write(
            folder.path().join("script.cypher"),
            "\u{feff}CREATE (:A {s: ';'});\r\n// 2\r\nRETURN m;\r\nCREATE (:B);",
        )
        .unwrap();
        let (_, said, code) = query(&["--file", "script.cypher"]).await;
        assert!(
            code == 2 && said.contains("line 3 has failed; the 1 before") && said.contains("UndefinedVariable"),
            "{said}"
        );
        assert_eq!(query(&["MATCH (n:A|B) RETURN n.s AS s", "--csv"]).await.0, "s\n;\n");
        assert_eq!(
            query(&["UNWIND range(1, 3000) AS i RETURN i", "--csv"])
                .await
                .0
                .lines()
                .count(),
            3_001
        );
        assert_eq!(query(&["CREATE ()", "--as-of", "1"]).await.2, 1);
    });
}
