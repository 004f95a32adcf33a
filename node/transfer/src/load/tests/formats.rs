//! Parquet, GraphML and APOC's exports, as other programs have written them into `tests/files`.

use super::*;

const APOC_GRAPH: [&str; 4] = [
    r#"Person id=2 name="""#,
    r#"Person+Writer born="1815-12-10" height=1.0 home=point(4326 -0.1 51.5) id=1 name="Ada \"A\" <&>\n}L" tags=["a;b"] vector=[0.5,1.0]"#,
    "id=3",
    "-KNOWS-> since=1833",
];

/// Loads samples. A relationship in them must go from the id 1 to the id 2.
fn graph_of(command: &str) -> Vec<String> {
    let loaded = load_in(&sample(""), command).unwrap();
    assert!(loaded.ends.iter().all(|ends| ends == "1>2"), "{loaded:?}");
    loaded.graph
}

#[test]
fn each_json_format_of_apoc_gives_the_graph_also_when_it_is_indented() {
    for name in ["apoc.json", "apoc-array.json", "apoc-object.json", "apoc-keys.json"] {
        assert_eq!(graph_of(&format!("@{name}")), APOC_GRAPH, "{name}");
        let content = fs::read_to_string(sample(name)).unwrap();
        let indented = content.replace("{\"", "{\r\n  \"").replace(",\"", ",\r\n  \"");
        assert_eq!(text(indented, "@f").unwrap().graph, APOC_GRAPH, "{name}");
    }
}

#[test]
fn the_graphml_of_apoc_gives_the_graph() {
    assert_eq!(graph_of("@apoc.graphml --json-lists"), APOC_GRAPH);
    assert_eq!(graph_of("@apoc-tinkerpop.graphml --json-lists"), APOC_GRAPH);
    let graph = graph_of("@apoc-gephi.graphml");
    assert_has(&graph[1], "Person+Writer born");
    assert_has(&graph[1], r#"home="{\"crs\""#);
    assert_eq!(graph[3], APOC_GRAPH[3]);
}

#[test]
fn graphml_has_defaults_a_declared_encoding_and_edges_without_a_type() {
    let expected = [
        r#"colour="red" graphml_id="a" id=1 seen=true weight=inf"#,
        r#"colour="é" graphml_id="b" id=2"#,
        "-RELATED-> weight=2",
    ];
    assert_eq!(graph_of("@networkx.graphml"), expected);
}

#[test]
fn graphml_may_have_edges_first_nested_graphs_and_drawings() {
    let content = r#"<!-- drawn by hand --><graphml xmlns:y="y"><key id="d0" attr.name="id" attr.type="int"/><graph>
        <edge source="a" target="a::b"/>
        <node id="a"><data key="d1"><y:Shape><y:Label>A</y:Label></y:Shape></data>
          <graph><node id="a::b"><data key="d0"> 2 </data><data key="note"><![CDATA[<x>]]>&#10;&apos;</data></node></graph>
          <data key="d0">1</data></node></graph></graphml>"#;
    let expected = [
        r#"graphml_id="a" id=1 label="A""#,
        r#"graphml_id="a::b" id=2 note="<x>\n'""#,
        "-RELATED->",
    ];
    let loaded = text(content, "@f").unwrap();
    assert_eq!(loaded.graph, expected);
    assert_eq!(loaded.ends, ["1>2"]);
}

#[test]
fn the_csv_of_apoc_gives_strings_and_offers_to_convert_lists() {
    let plain = load_in(&sample(""), "@apoc.csv").unwrap();
    plain.assert_says(&["loaded as strings", "--json-lists: home, tags, vector"]);
    let ada = APOC_GRAPH[1].replace("height=1.0", r#"height="1.0""#);
    let ada = ada.replace("id=1", r#"id="1""#);
    let expected = [r#"Person id="2""#, &ada, r#"id="3""#, r#"-KNOWS-> since="1833""#];
    assert_eq!(graph_of("@apoc.csv --json-lists"), expected);

    let ada = APOC_GRAPH[1].replace(r#""1815-12-10""#, "Date(1815-12-10)");
    let expected = ["Person id=2", &ada, "id=3", APOC_GRAPH[3]];
    assert_eq!(graph_of("@apoc-bulk --json-lists"), expected);
}

#[test]
fn parquet_gives_its_own_types() {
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
    let expected = [format!("A+B {}", properties.join(" ")), "id=2".to_owned()];
    assert_eq!(graph_of("@types.parquet"), expected);
}

#[test]
fn a_mapping_gives_the_roles_of_parquet_columns_and_a_folder_of_parts_is_one_table() {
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
    let command = format!("--mapping @f {}", sample("").display());
    let Loaded { graph, ends, .. } = text(mapping, &command).unwrap();
    assert_eq!(graph[3], "P at=DateTime(1969-12-31T23:59:59.123456Z) id=6");
    assert_eq!(graph[8..], ["-TO-> took=Duration(P1M2DT3.5S)"]);
    assert_eq!(ends, ["1>2"]);
    assert_eq!(graph_of("--nodes P=@spark.parquet"), graph[..8]);
}

#[test]
fn a_file_that_cannot_be_loaded_is_named_by_its_format_with_the_way_forward() {
    for (command, expected) in [
        ("@apoc.cypher", "a Cypher script: run it with kotoba query --file"),
        ("@brotli.parquet", "write it again, with Snappy"),
        ("@too-large.parquet", ":2: column \"n\": 9223372036854775808 does not"),
        ("--nodes @apoc.json", "JSON, which holds a whole graph"),
        ("--nodes @nowhere.csv", "nowhere.csv"),
    ] {
        assert_has(&load_in(&sample(""), command).unwrap_err(), expected);
    }
    assert_has(&outcome(b"DZV1\x28\xb5\x2f\xfd", "@f"), "run kotoba migrate");
    assert_has(&outcome("<?xml version='1.0'?><gexf/>", "@f"), "XML, but not GraphML");
}

#[test]
fn a_wrong_or_excessive_part_of_a_document_is_refused() {
    let long_id = format!("<node id='{}'/>", "x".repeat(17 << 20));
    for (content, expected) in [
        ("<node id='a'><data key='k'>&x;</data></node>", "&x; is not expanded"),
        (&"<a>".repeat(100), "line 2 is not valid GraphML: elements nest deeper"),
        (&long_id, "more than 16777216 bytes of text"),
        ("<hyperedge/>", "f:2: a hyperedge cannot be loaded"),
        ("<edge source='a' target='b'/>", "f:2: no node has id \"a\""),
    ] {
        let graphml = format!("<!DOCTYPE g [<!ENTITY x SYSTEM 'f'>]><graphml>\n<graph>{content}</graph></graphml>");
        assert_has(&outcome(graphml, "@f"), expected);
    }
    let deep = "[".repeat(200) + &"]".repeat(200);
    let deep = format!(r#"{{"type":"node","id":"1","properties":{{"a":{deep}}}}}"#);
    assert_has(&outcome(deep, "@f"), "recursion limit");
    let other = "{\"type\":\"node\",\"id\":\"1\"}\n{\"n\":1}";
    assert_has(&outcome(other, "@f"), "f:2: this JSON is neither");
}

#[test]
fn a_file_that_is_cut_short_is_refused() {
    for name in ["apoc-array.json", "apoc-keys.json", "apoc.graphml", "types.parquet"] {
        let whole = fs::read(sample(name)).unwrap();
        for length in (1..20).map(|part| whole.len() * part / 20) {
            assert!(text(&whole[..length], "@f").is_err(), "{name} with {length} bytes");
        }
    }
}

#[test]
fn a_damaged_parquet_file_never_stops_the_reader_unexpectedly() {
    let whole = fs::read(sample("types.parquet")).unwrap();
    for position in (0..whole.len()).step_by(7) {
        let mut damaged = whole.clone();
        damaged[position] ^= 0x55;
        let error = text(damaged, "@f").err().unwrap_or_default();
        assert!(!error.contains("unexpectedly"), "byte {position}: {error}");
    }
}
