//! Files that a mapping describes.

use super::*;

#[test]
fn a_mapping_gives_the_columns_of_nodes_their_meaning() {
    let labelled = "labels = ['P']\nlabel_column = 'kind'\nlabel_names = { w = 'W' }";
    for (keys, expected) in [
        (labelled, r#"P+W id="1" kind="w;P" n=2"#),
        ("columns = { id = 'int', kind = 'ignore', n = 'float' }", "id=1 n=2.0"),
        ("columns = { 'n:int' = 'string' }", r#"id="1" kind="w;P" n:int="2""#),
    ] {
        assert_eq!(mapped_nodes(keys, "").unwrap().graph, [expected]);
    }
    let typed = mapped_nodes("", "--id-type int");
    assert_eq!(typed.unwrap().graph, [r#"id=1 kind="w;P" n=2"#]);
    let misspelt = mapped_nodes("columns = { nmae = 'int' }", "").unwrap_err();
    assert_has(&misspelt, r#"no column "nmae"; the columns are id, kind, n:int"#);
    assert_has(&mapped_nodes("lable = 'x'", "").unwrap_err(), "unknown field");
}

fn mapped_nodes(keys: &str, options: &str) -> Result<Loaded, String> {
    let mapping = format!("[[nodes]]\nfile = 'n'\nid = 'id'\n{keys}");
    let contents = [("n", "id,kind,n:int\n1,w;P,2\n"), ("m", &mapping)];
    of_files(&contents, &format!("--mapping @m @ {options}"))
}

/// Loads a file of relationships between the nodes `a` and `b`.
fn mapped_edges(keys: &str, content: &str) -> Result<Loaded, String> {
    let mapping = format!(
        "nodes = [{{ file = 'n', labels = ['A'], id = 'id' }}]\n\
         [[relationships]]\nfile = 'r'\ntype = 'K'\nstart = 'A'\nend = 'A'\n{keys}"
    );
    let contents = [("n", "id\na\nb\n"), ("r", content), ("m", &mapping)];
    of_files(&contents, "--mapping @m @")
}

#[test]
fn a_mapping_gives_the_columns_of_relationships_their_meaning() {
    let named = "start_column = 'x'\nend_column = 3";
    for (keys, content, expected) in [
        ("", "A.id,A.id,since\nb,a,1\n", r#"-K-> since="1""#),
        ("", "~id,~from,~to,km:Int\n7,b,a,0\n", r#"-K-> km=0 ~id="7""#),
        (named, "edge_id,x,y\n1,b,a\n", r#"-K-> edge_id="1""#),
        ("type_column = 'kind'", "x,y,kind\nb,a,L\n", "-L->"),
        ("header = ['from', 'to']", "b,a\n", "-K->"),
        ("end_prefix = 'people/'", "_from,_to\nb,people/a\n", "-K->"),
    ] {
        let loaded = mapped_edges(keys, content).unwrap();
        assert_eq!(loaded.graph[2..], [expected]);
        assert_eq!(loaded.ends, ["b>a"]);
    }
}

#[test]
fn columns_that_may_not_be_the_ends_are_refused() {
    for (keys, content, expected) in [
        ("start_column = 1\nend_column = 4", "x,y\n", "number 4"),
        ("", "edge_id,x,y\n", "set start_column and end_column"),
        ("", ",source,target\n", "set start_column and end_column"),
        ("", "a,b\nb,a\n", "header = "),
    ] {
        assert_has(&mapped_edges(keys, content).unwrap_err(), expected);
    }
}

#[test]
fn the_ldbc_data_has_its_types_and_the_counts_of_its_readme() {
    let Some(data) = kotoba_testing::shared("ldbc-mini/data") else {
        return;
    };
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/examples");
    let command = format!("--mapping @ldbc-mini.toml {}", data.display());
    let Loaded { nodes, summary, .. } = load_in(&examples, &command).unwrap();
    assert_eq!(summary.totals(), "34,735 nodes, 70,842 relationships");
    let json = summary.counts_json();
    for (labels, count) in [
        ("Person", 222),
        ("Forum", 805),
        ("Message:Post", 5_924),
        ("Message:Comment", 2_218),
        ("Tag", 16_080),
        ("TagClass", 71),
    ] {
        assert_eq!(json["labels"][labels], count, "{labels}");
    }
    for (name, count) in [("KNOWS", 825), ("LIKES", 1_383), ("HAS_MEMBER", 3_584)] {
        assert_eq!(json["types"][name], count, "{name}");
    }

    let is_jose = |node: &&CreateNode| node.properties["id"] == 8_796_093_022_220i64.into();
    let jose = nodes.iter().find(is_jose).unwrap();
    assert_eq!(jose.properties["birthday"], 558_921_600_000i64.into());
    assert_eq!(jose.properties["language"], vec!["es", "en"].into());
    for post in nodes.iter().filter(|node| node.labels == ["Message", "Post"]) {
        assert!(post.properties.contains_key("content") || post.properties.contains_key("imageFile"));
    }
    assert!(nodes.iter().any(|node| node.labels == ["Place", "City"]));
}
