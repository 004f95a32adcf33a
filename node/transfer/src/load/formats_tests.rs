//! Parquet, GraphML and APOC's exports, as other programs have written them into `tests/files`.

use std::path::{Path, PathBuf};

use kotoba_proto::v1::Value;
use kotoba_proto::v1::value::Kind;
use kotoba_proto::value::{Properties, to_json};

use super::tests::{Memory, files, pipeline};
use super::*;

const APOC_GRAPH: [&str; 4] = [
    " id=3",
    r#"Person id=2 name="""#,
    r#"Person:Writer born="1815-12-10" height=1.0 home=point(4326 -0.1 51.5) id=1 name="Ada \"A\" <&>\n}L" tags=["a;b"] vector=[0.5,1.0]"#,
    "1 -KNOWS-> 2 since=1833",
];

pub(super) fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/files").join(name)
}

fn with_json_lists() -> Dialect {
    Dialect {
        json_lists: true,
        ..Dialect::default()
    }
}

/// Values that JSON shows as strings get the name of their type.
pub(super) fn shown(value: &Value) -> String {
    match value.kind.as_ref().unwrap() {
        Kind::Point(point) => format!("point({} {} {})", point.srid, point.x, point.y),
        Kind::Float(float) => format!("{float:?}"),
        Kind::Boolean(_) | Kind::Integer(_) | Kind::String(_) | Kind::List(_) | Kind::Map(_) => {
            to_json(value).to_string()
        }
        other => {
            let debug = format!("{other:?}");
            format!(
                "{}({})",
                debug.split('(').next().unwrap(),
                to_json(value).as_str().unwrap()
            )
        }
    }
}

/// Returns a line for each node and relationship, or the error.
async fn graph_of(plan: Result<Plan, LoadError>) -> Result<Vec<String>, String> {
    let memory = Memory::default();
    let loaded = async { pipeline(&memory, 100, 0).run(plan?).await };
    loaded.await.map_err(|error| error.to_string())?;
    let text = |properties: &Properties| {
        String::from_iter(properties.iter().map(|(key, value)| format!(" {key}={}", shown(value))))
    };
    let mut lines = Vec::from_iter(
        memory
            .nodes()
            .iter()
            .map(|node| node.labels.join(":") + &text(&node.properties)),
    );
    lines.sort();
    let id = |end: &_| shown(&memory.node(end).properties["id"]);
    for edge in memory.edges() {
        lines.push(format!(
            "{} -{}-> {}{}",
            id(&edge.source),
            edge.r#type,
            id(&edge.target),
            text(&edge.properties)
        ));
    }
    Ok(lines)
}

fn plan_of(path: &Path, dialect: &Dialect) -> Result<Plan, LoadError> {
    Plan::of_headers(&[], &[], Some(path), dialect)
}

async fn loaded(path: &Path) -> Result<Vec<String>, String> {
    graph_of(plan_of(path, &Dialect::default())).await
}

async fn loaded_bytes(name: &str, bytes: impl AsRef<[u8]>) -> Result<Vec<String>, String> {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(name), bytes).unwrap();
    loaded(&folder.path().join(name)).await
}

#[tokio::test]
async fn each_json_format_of_apoc_gives_the_graph_also_when_it_is_indented() {
    for name in ["apoc.json", "apoc-array.json", "apoc-object.json", "apoc-keys.json"] {
        assert_eq!(loaded(&sample(name)).await.unwrap(), APOC_GRAPH, "{name}");
        let text = std::fs::read_to_string(sample(name)).unwrap();
        let indented = text.replace("{\"", "{\r\n  \"").replace(",\"", ",\r\n  \"");
        assert_eq!(loaded_bytes(name, indented).await.unwrap(), APOC_GRAPH, "{name}");
    }
}

#[tokio::test]
async fn the_graphml_of_apoc_gives_the_graph() {
    for name in ["apoc.graphml", "apoc-tinkerpop.graphml"] {
        let graph = graph_of(plan_of(&sample(name), &with_json_lists())).await;
        assert_eq!(graph.unwrap(), APOC_GRAPH, "{name}");
    }
    let graph = loaded(&sample("apoc-gephi.graphml")).await.unwrap();
    assert!(
        graph[2].starts_with("Person:Writer born") && graph[2].contains(r#"home="{\"crs\""#),
        "{graph:?}"
    );
    assert_eq!(graph[3], APOC_GRAPH[3]);
}

#[tokio::test]
async fn graphml_has_defaults_a_declared_encoding_and_edges_without_a_type() {
    let expected = [
        r#" colour="red" graphml_id="a" id=1 seen=true weight=inf"#,
        r#" colour="é" graphml_id="b" id=2"#,
        "1 -RELATED-> 2 weight=2",
    ];
    assert_eq!(loaded(&sample("networkx.graphml")).await.unwrap(), expected);
}

#[tokio::test]
async fn graphml_may_have_edges_first_nested_graphs_and_drawings() {
    let text = r#"<!-- drawn by hand --><graphml xmlns:y="y"><key id="d0" attr.name="id" attr.type="int"/><graph>
        <edge source="a" target="a::b"/>
        <node id="a"><data key="d1"><y:Shape><y:Label>A</y:Label></y:Shape></data>
          <graph><node id="a::b"><data key="d0"> 2 </data><data key="note"><![CDATA[<x>]]>&#10;&apos;</data></node></graph>
          <data key="d0">1</data></node></graph></graphml>"#;
    let expected = [
        r#" graphml_id="a" id=1 label="A""#,
        r#" graphml_id="a::b" id=2 note="<x>\n'""#,
        "1 -RELATED-> 2",
    ];
    assert_eq!(loaded_bytes("graph.xml", text).await.unwrap(), expected);
}

#[tokio::test]
async fn the_csv_of_apoc_gives_strings_and_offers_to_convert_lists() {
    let notes = plan_of(&sample("apoc.csv"), &Dialect::default())
        .unwrap()
        .notes
        .join("\n");
    assert!(
        notes.contains("loaded as strings") && notes.contains("--json-lists: home, tags, vector"),
        "{notes}"
    );
    let graph = graph_of(plan_of(&sample("apoc.csv"), &with_json_lists()))
        .await
        .unwrap();
    let ada = APOC_GRAPH[2]
        .replace("height=1.0", r#"height="1.0""#)
        .replace("id=1", r#"id="1""#);
    assert_eq!(
        graph,
        [
            r#" id="3""#,
            r#"Person id="2""#,
            &ada,
            r#""1" -KNOWS-> "2" since="1833""#
        ]
    );

    let graph = graph_of(plan_of(&sample("apoc-bulk"), &with_json_lists()))
        .await
        .unwrap();
    let ada = APOC_GRAPH[2].replace(r#""1815-12-10""#, "Date(1815-12-10)");
    assert_eq!(graph, [APOC_GRAPH[0], "Person id=2", &ada, APOC_GRAPH[3]]);
}

#[tokio::test]
async fn parquet_gives_its_own_types() {
    let properties = [
        "bytes=Bytes(00ff)",
        "count=7",
        "day=Date(1969-12-31)",
        r#"empty="""#,
        "id=1",
        "instant=DateTime(1969-12-31T23:59:59.123456Z)",
        r#"list=["a;b",null,""]"#,
        "local=LocalDateTime(1969-12-31T23:59:59.123456)",
        r#"map={"1":"one","2":null}"#,
        "nested=[[1,2],[],null,[3]]",
        "none=[]",
        "price=-19.9",
        "single=0.5",
        r#"structs=[{"a":1,"b":["x","y"]},null,{"a":null,"b":[]}]"#,
        r#"text=" x ""#,
        "time=LocalTime(23:59:59.123456)",
        "truth=true",
        "unsigned=4294967295",
        r#"uuid="00000000-0000-0000-0000-000000000001""#,
        "whole=2.0",
        "written=Date(2024-02-29)",
    ];
    let expected = [" id=2".to_owned(), format!("A:B {}", properties.join(" "))];
    assert_eq!(loaded(&sample("types.parquet")).await.unwrap(), expected);
}

#[tokio::test]
async fn a_mapping_gives_the_roles_of_parquet_columns_and_a_folder_of_parts_is_one_table() {
    let mapping = r#"
        [[nodes]]
        file = "spark.parquet"
        header = ["id", "at"]
        labels = ["P"]
        id = "id"
        [[relationships]]
        file = "duckdb.parquet"
        type = "TO"
        start = "P"
        end = "P""#;
    let folder = files(&[("mapping.toml", mapping)]);
    let plan = Plan::of_mapping(
        &folder.path().join("mapping.toml"),
        Some(&sample("")),
        &Dialect::default(),
    );
    let graph = graph_of(plan).await.unwrap();
    assert_eq!(graph.len(), 9);
    assert_eq!(graph[3], "P at=DateTime(1969-12-31T23:59:59.123456Z) id=6");
    assert_eq!(graph[8], "1 -TO-> 2 took=Duration(P1M2DT3.5S)");

    let named = [format!("P={}", sample("spark.parquet").display())];
    let nodes = graph_of(Plan::of_headers(&named, &[], None, &Dialect::default())).await;
    assert_eq!(nodes.unwrap(), graph[..8]);
}

#[tokio::test]
async fn a_file_that_cannot_be_loaded_is_named_by_its_format_with_the_way_forward() {
    for (name, expected) in [
        ("apoc.cypher", "a Cypher script: run it with kotoba query --file"),
        ("brotli.parquet", "write it again, with Snappy"),
        (
            "too-large.parquet",
            "too-large.parquet:2: column \"n\": 9223372036854775808 does not fit",
        ),
    ] {
        let error = loaded(&sample(name)).await.unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
    let graphml = |content: &str| format!("<graphml>\n<graph>{content}</graph></graphml>").into_bytes();
    let outside = b"<!DOCTYPE g [<!ENTITY x SYSTEM 'secret.txt'>]>".to_vec();
    let deep = "[".repeat(200) + &"]".repeat(200);
    for (bytes, expected) in [
        (b"DZV1\x28\xb5\x2f\xfd".to_vec(), "run kotoba migrate"),
        (b"<?xml version='1.0'?><gexf/>".to_vec(), "XML, but not GraphML"),
        (
            b"{\n\"name\": \"Ada\"\n}".to_vec(),
            "JSON, but neither objects in lines",
        ),
        (
            [outside, graphml("<node id='a'><data key='k'>&x;</data></node>")].concat(),
            "the entity &x; is not expanded",
        ),
        (
            graphml(&"<a>".repeat(100)),
            "line 2 is not valid GraphML: elements nest deeper",
        ),
        (
            graphml(&format!("<node id='{}'/>", "x".repeat(17 << 20))),
            "more than 16777216 bytes of text",
        ),
        (graphml("<hyperedge/>"), "graph:2: a hyperedge cannot be loaded"),
        (
            graphml("<edge source='a' target='b'/>"),
            "graph:2: no node has id \"a\"",
        ),
        (
            format!(r#"{{"type":"node","id":"1","properties":{{"a":{deep}}}}}"#).into_bytes(),
            "recursion limit",
        ),
        (
            b"{\"type\":\"node\",\"id\":\"1\"}\n{\"n\":1}".to_vec(),
            "graph:2: this JSON is neither",
        ),
    ] {
        let error = loaded_bytes("graph", bytes).await.unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
    let as_nodes = Plan::of_headers(
        &[sample("apoc.json").display().to_string()],
        &[],
        None,
        &Dialect::default(),
    );
    assert!(
        graph_of(as_nodes)
            .await
            .unwrap_err()
            .contains("JSON, which holds a whole graph")
    );
}

#[tokio::test]
async fn a_file_that_is_cut_short_is_refused() {
    for name in ["apoc-array.json", "apoc-keys.json", "apoc.graphml", "types.parquet"] {
        let whole = std::fs::read(sample(name)).unwrap();
        for length in (1..20).map(|part| whole.len() * part / 20) {
            assert!(
                loaded_bytes(name, &whole[..length]).await.is_err(),
                "{name} with {length} bytes"
            );
        }
    }
}

#[tokio::test]
async fn a_damaged_parquet_file_never_stops_the_reader_unexpectedly() {
    let whole = std::fs::read(sample("types.parquet")).unwrap();
    for position in (0..whole.len()).step_by(7) {
        let mut damaged = whole.clone();
        damaged[position] ^= 0x55;
        let error = loaded_bytes("types.parquet", damaged).await.err().unwrap_or_default();
        assert!(!error.contains("unexpectedly"), "byte {position}: {error}");
    }
}
