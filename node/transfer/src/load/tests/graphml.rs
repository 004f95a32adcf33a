//! GraphML and APOC's JSON.

use super::*;

const ISLANDS: [&str; 2] = [r#"id="Port Ambry""#, r#"id="Skerrow""#];

#[test]
fn the_ids_of_networkx_become_properties() {
    let loaded = written("@islands.graphml");
    assert_eq!(loaded.graph[..2], ISLANDS);
    assert_eq!(loaded.graph[2], r#"-sails, since 2020-> id="ferry""#);
    loaded.assert_says(&[
        r#"property "id": it holds the ids of the file"#,
        r#"data "name": they belong to a whole graph"#,
        "each undirected edge becomes one relationship",
        "use --relationships FILE=TYPE",
    ]);
}

#[test]
fn options_give_labels_a_type_and_the_name_of_the_id() {
    let command = "--nodes @islands.graphml=Town --relationships SEA=@islands.graphml --id-property name";
    let expected = [
        r#"Town name="Port Ambry""#,
        r#"Town name="Skerrow""#,
        r#"-SEA-> label="sails, since 2020" name="ferry""#,
    ];
    assert_eq!(written(command).graph, expected);
    let without_ids = written("--nodes @islands.graphml=Town --id-property none");
    assert_eq!(without_ids.graph, ["Town", "Town", "-sails, since 2020->"]);

    let numbered = "<graphml><graph><node id='7'><data key='name'>x</data></node></graph></graphml>";
    assert_eq!(text(numbered, "@f --id-type int").unwrap().graph, [r#"id=7 name="x""#]);
    let error = text(numbered, "@f --id-property name").unwrap_err();
    assert_has(&error, r#"would replace the data "name""#);
}

#[test]
fn the_ids_of_apoc_are_kept_only_if_asked_for() {
    let loaded = load_in(&sample(""), "@apoc.graphml").unwrap();
    assert_eq!(loaded.graph[3], "-KNOWS-> since=1833");
    loaded.assert_says(&["the ids are left out"]);
    let loaded = load_in(&sample(""), "--relationships @apoc.graphml=OTHER --id-property old");
    assert_eq!(loaded.unwrap().graph[3], r#"-KNOWS-> old="e2" since=1833"#);
}

#[test]
fn the_texts_of_a_drawing_become_properties() {
    let drawing = r#"<graphml xmlns:y="y"><key for="node" id="d6"/><key for="edge" id="d10"/><graph id="G">
        <node id="n0"><data key="d6"><y:ShapeNode>
          <y:NodeLabel>Billing<y:LabelModel/></y:NodeLabel><y:NodeLabel> </y:NodeLabel><y:NodeLabel>v2</y:NodeLabel>
        </y:ShapeNode></data></node>
        <node id="n1"><data key="d6"><y:Label><y:Label.Text>Ledger</y:Label.Text></y:Label></data></node>
        <edge id="e0" source="n0" target="n1"><data key="d10"><y:Arc><y:EdgeLabel>calls</y:EdgeLabel></y:Arc></data></edge>
        </graph></graphml>"#;
    let loaded = text(drawing, "@f").unwrap();
    let expected = [
        r#"id="n0" label="Billing" label_2="v2""#,
        r#"id="n1" label="Ledger""#,
        r#"-RELATED-> id="e0" label="calls""#,
    ];
    assert_eq!(loaded.graph, expected);
    loaded.assert_says(&[r#"data "d6": they consist of XML elements"#]);
}

#[test]
fn keys_may_stand_inside_the_graph_and_data_without_one_are_named() {
    let graph = r#"<graphml><graph><key id="d0" for="node" attr.name="age" attr.type="int"/>
        <node id="n0" labels=":Pet"><data key="d0">3</data><data key="labels">:x</data></node></graph></graphml>"#;
    let loaded = text(graph, "@f").unwrap();
    assert_eq!(loaded.graph, [r#"Pet age=3 labels=":x""#]);
    loaded.assert_says(&[r#"data "labels": no key"#]);
}

#[test]
fn all_that_graphml_has_and_a_graph_has_not_is_named() {
    let graph = r#"<graphml><key id="k"/><graph edgedefault="directed">
        <node id="a" colour="red"><desc>first</desc><port name="p"/><data key="k">1</data><data key="k">2</data>
          <graph><node id="b"/></graph></node>
        <edge source="a" target="b" sourceport="p" directed="false"/></graph><graph/></graphml>"#;
    text(graph, "@f").unwrap().assert_says(&[
        r#"attribute "colour""#,
        r#"attribute "sourceport""#,
        r#"element "desc""#,
        r#"element "port""#,
        r#"data "k": an element has several values"#,
        "nested graphs are flattened",
        "each undirected edge",
        "are loaded as one",
    ]);
}

#[test]
fn json_names_other_keys_and_rounded_integers() {
    let node = r#"{"type":"node","id":"1","name":"x","properties":{"n":18446744073709551615,
        "p":{"crs":"cartesian","x":1,"y":2,"name":"y"}}}"#;
    let loaded = text(node, "@f").unwrap();
    let expected = r#"n=1.8446744073709552e19 p={"crs":"cartesian","name":"y","x":1,"y":2}"#;
    assert_eq!(loaded.graph, [expected]);
    loaded.assert_says(&[r#"key "name": it is left out"#, "more than 64 bits"]);
    let said = load_in(&sample(""), "@apoc.json").unwrap().said;
    assert!(!said.contains("left out"), "{said}");
}
