//! Arrays of JSON objects, and node-link JSON.

use super::*;

#[test]
fn an_array_of_objects_is_a_table() {
    let array = r#"[{"id":1,"name":"a]"},{"id":2,"name":"b"}]"#;
    for content in [array.to_owned(), array.replace('{', "\r\n  {\r\n")] {
        assert_eq!(outcome(content, "--nodes @f=P"), r#"P id=1 name="a]"; P id=2 name="b""#);
    }
    let edges = text(r#"[{"source":1,"target":2}]"#, "--edge-list @f");
    assert_eq!(edges.unwrap().ends, ["1>2"]);
}

#[test]
fn an_array_may_be_larger_than_any_one_object() {
    let object = format!(r#"{{"s":"{}"}}"#, "x".repeat(1 << 19));
    let folder = files(&[("f", &format!("[{}]", [object.as_str(); 35].join(",")))]);
    assert_eq!(fuzz::read_file(&folder.path().join("f")), Some(35));
}

#[test]
fn node_link_json_is_a_graph() {
    for links in ["links", "edges"] {
        let content = format!(
            r#"{{"directed": true, "multigraph": false, "graph": {{"name": "nodes", "nodes": [{{"id": 9}}]}},
                "{links}": [{{"w": 0.5, "source": "b", "target": "a"}}], "nodes": [{{"id": "a"}}, {{"id": "b", "n": 1}}]}}"#
        );
        let alone = text(&content, "@f").unwrap();
        assert_eq!(
            alone.graph,
            [r#"Node id="a""#, r#"Node id="b" n=1"#, "-RELATED-> w=0.5"]
        );
        assert_eq!(alone.ends, ["b>a"]);
        let named = outcome(content, "--nodes @f=P --relationships @f=R");
        assert_eq!(named, r#"P id="a"; P id="b" n=1; -R-> w=0.5"#);
    }
    assert_eq!(outcome(r#"{"nodes":[{"id":1}],"links":[]}"#, "@f"), "Node id=1");
}

#[test]
fn a_node_without_an_id_is_named_by_its_position() {
    let content = r#"{"nodes":[{"name":"a"},{"name":"b"}],"links":[{"source":1,"target":0}]}"#;
    let loaded = text(content, "--nodes @f=P").unwrap();
    assert_eq!(loaded.graph, [r#"P id=0 name="a""#, r#"P id=1 name="b""#, "-RELATED->"]);
    assert_eq!(loaded.ends, ["1>0"]);
    loaded.assert_says(&["its position in the list"]);
    let by_name = content.replace(":1", r#":"b""#).replace(":0", r#":"a""#);
    assert_has(&outcome(&by_name, "@f"), "--id-column 'name'");
    assert_eq!(text(by_name, "@f --id-column name").unwrap().ends, ["b>a"]);
    let numbers = content.replace(r#""a""#, "1").replace(r#""b""#, "0");
    assert_has(&outcome(&numbers, "@f"), "--id-column 'name'");
    assert_eq!(text(numbers, "@f --id-column id").unwrap().ends, ["1>0"]);
    assert_has(&outcome(content.replace(":1", r#":"1""#), "@f"), "--id-column 'KEY'");
}

#[test]
fn json_lines_may_have_a_key_named_links() {
    let lines = "{\"id\":1,\"links\":[{\"a\":1}]}\n{\"id\":2}\n";
    assert_eq!(outcome(lines, "@f"), r#"Node id=1 links=[{"a":1}]; Node id=2"#);
    let one_line = of_files(&[("f.jsonl", r#"{"id":1,"nodes":[{"id":2}]}"#)], "@f.jsonl");
    assert_eq!(one_line.unwrap().graph, [r#"Node id=1 nodes=[{"id":2}]"#]);
}

#[test]
fn other_json_is_refused() {
    let (other_form, other_value) = ("the file is JSON, but neither", "neither a node nor a relationship");
    for (content, expected) in [
        ("{\n\"name\": \"Ada\"\n}", other_form),
        (r#"{"elements":{"nodes":[{"id":1}]}}"#, "no list named nodes"),
        (r#"{"nodes":[{"id":1}],"rels":[]}"#, "no list named links or edges"),
        (r#"{"nodes":[{"id":0}],"links":[[0,0]]}"#, "f:1: the record is not"),
        (r#"{"nodes":[{"id":0}],"links":[{"w":-Infinity}]}"#, "f:1: JSON has no"),
        (r#"[{"id":1,"w":NaN}]"#, "allow_nan=False"),
        (r#"[{"id":1},"x"]"#, other_value),
        (r#"{"nodes":["a"],"links":[{"source":0,"target":0}]}"#, other_value),
        (r#"{"nodes":["a","b"],"links":[["a","b"]]}"#, "nodes are plain values"),
        (r#"[{"id":1},{"id":2}"#, "not complete"),
        (r#"[{"id":1},{"id":1}]"#, "f:2: id \"1\" occurs twice"),
    ] {
        assert_has(&outcome(content, "@f"), expected);
    }
    assert_has(&outcome("[[1,2],[2,3]]", "--edge-list @f"), other_form);
    assert_has(&outcome(r#"{"nodes":[{"id":1}]}"#, "--edge-list @f"), "by itself");
}
