//! Edge lists, plain tables, folders of parts and JSON Lines.

use super::*;

#[test]
fn an_edge_list_creates_its_nodes() {
    for (content, expected) in [
        ("# a, \"b\n% c\n1 2\n", "Node id=1; Node id=2; -RELATED->"),
        (" 1 \t 2  0.5 \r\n", "Node id=1; Node id=2; -RELATED-> weight=0.5"),
        ("1 1\n# late\n1 1 7\n", "Node id=1; -RELATED->; -RELATED-> weight=7"),
        ("1\t1\n1 1\n", "Node id=1; -RELATED->; -RELATED->"),
        ("7 007\n", r#"Node id="007"; Node id="7"; -RELATED->"#),
        ("New York\tOslo\n", r#"Node id="New York"; Node id="Oslo"; -RELATED->"#),
        ("\"a b\" c\n", r#"Node id="a b"; Node id="c"; -RELATED->"#),
        ("a b km\n1 2 3\n", "Node id=1; Node id=2; -RELATED-> km=3"),
        (",source,target\n0,1,2\n", "Node id=1; Node id=2; -RELATED->"),
        (
            "1 2 {'n': \"it's\", 'ok': True}\n",
            r#"Node id=1; Node id=2; -RELATED-> n="it's" ok=true"#,
        ),
    ] {
        assert_eq!(outcome(content, "--edge-list @f"), expected, "{content:?}");
    }
    let named = outcome("1 2\n", "--edge-list @f=KNOWS --node-label Person");
    assert_eq!(named, "Person id=1; Person id=2; -KNOWS->");
}

#[test]
fn the_dictionaries_of_networkx_may_follow_any_delimiter_and_hold_numbers_of_numpy() {
    let expected = r#"Node id="a b"; Node id="c"; -RELATED-> w=1"#;
    for line in ["a b\tc\t{'w': 1}", "a b,c,{'w': 1}", "a b, c, {'w': np.int64(1)}"] {
        assert_eq!(outcome(line, "--edge-list @f"), expected, "{line:?}");
    }
    let line = "1 1 {'ok': np.True_, 'p': (1, 2), 's': '(x)', 'w': np.float64(0.5)}";
    assert_eq!(
        outcome(line, "--edge-list @f"),
        r#"Node id=1; -RELATED-> ok=true p=[1,2] s="(x)" w=0.5"#
    );
}

#[test]
fn an_edge_list_that_begins_with_a_header_has_no_comments() {
    assert_eq!(
        outcome("source,target,text\n#a,#b\n#b,#a,\"x\n#y\"\n", "--edge-list @f"),
        r##"Node id="#a"; Node id="#b"; -RELATED->; -RELATED-> text="x\n#y""##
    );
    assert_eq!(
        outcome("# a\ncaller,callee\n# b\nx,x\n", "--edge-list @f"),
        r#"Node id="x"; -RELATED->"#
    );
}

#[test]
fn a_spreadsheet_with_semicolons_shows_its_decimal_separator() {
    let commas = "\u{feff}source;target;km;version\r\n1;1;1,250;1.2\r\n1;1;0,5;1.3\r\n";
    let commas = text(commas, "--edge-list @f").unwrap();
    assert_eq!(commas.graph[1], r#"-RELATED-> km=1.25 version="1.2""#);
    commas.assert_says(&["decimal commas"]);
    let points = outcome("id;km\n1;1.125\n2;0.5\n", "@f");
    assert_eq!(points, "Node id=1 km=1.125; Node id=2 km=0.5");
    let unclear = text("id;km\n1;1.250\n", "@f").unwrap();
    assert_eq!(unclear.graph, [r#"Node id=1 km="1.250""#]);
    unclear.assert_says(&["--decimal"]);
}

#[test]
fn a_word_for_a_missing_value_is_named_if_it_prevents_a_type() {
    let table = "id,age\n1,NA\n2,30\n";
    text(table, "@f").unwrap().assert_says(&["--null 'NA'"]);
    assert_eq!(outcome(table, "@f --null NA"), "Node age=30 id=2; Node id=1");
}

#[test]
fn a_value_that_turns_numbers_or_dates_into_strings_is_named() {
    for (values, expected) in [
        (
            ["5", "1,234.50"],
            r#"the value "1,234.50"; to convert it, write v:float"#,
        ),
        (
            ["15.07.2022", "16.07.2022"],
            "write v:date in the header, and see --date-format",
        ),
        (["7/15/22", "7/16/22"], "--date-format"),
        (["#DIV/0!", "5"], "--null '#DIV/0!'"),
        (["2024-01-02", "2024-01-02T10:00"], r#"the value "2024-01-02T10:00""#),
    ] {
        column("v", &values, "--guess-types").unwrap().assert_says(&[expected]);
    }
    let titles = column("v", &["1984", "Emma", "Ulysses"], "--guess-types");
    assert_eq!(titles.unwrap().said, "");
    let without_id = text("n\n1\n", "--nodes @f --guess-types").unwrap();
    without_id.assert_says(&["(see --id-column)"]);
}

#[test]
fn short_rows_are_filled_on_request() {
    let table = "id,name,taxon\n1,a,9\n2,b\n";
    assert_has(
        &outcome(table, "@f"),
        "f:3: 2 fields where the header has 3 (--fill-short-rows",
    );
    assert_has(&outcome("id,s\n1, \"a, b\"\n", "@f"), "use --trim-strings");
    let filled = outcome(table, "@f --fill-short-rows");
    assert_eq!(filled, r#"Node id=1 name="a" taxon=9; Node id=2 name="b""#);
}

#[test]
fn each_end_may_have_its_own_table_of_nodes() {
    let tables = [
        ("p", "id,name\n1,Ada\n"),
        ("m", "key,film\n1,Up\n"),
        ("r", "source,target\n1,1\n"),
    ];
    let command = "--nodes @p=Person --nodes @m=Movie --relationships @r=SAW --start-label Person --end-label";
    let loaded = of_files(&tables, &format!("{command} Movie"));
    assert_eq!(loaded.unwrap().ends, ["1>Up"]);
    let refused = of_files(&tables, &format!("{command} Film")).unwrap_err();
    assert_has(&refused, "m: the table has neither the label");
    let tables = [("p", "id:ID\n1\n"), ("r", "1 1\n")];
    let refused = of_files(&tables, "--nodes @p=A --edge-list @r --start-label A --end-label B");
    assert!(refused.unwrap_err().contains(":ID(Label)"));
}

#[test]
fn ids_that_are_written_as_floats_are_integers_if_all_are_whole() {
    for (content, options, expected) in [
        ("source,target\n1,1.0\n", "", "Node id=1; -RELATED->"),
        ("1.200000000000000000e+01 12\n", "", "Node id=12; -RELATED->"),
        ("1.0 1.1\n", "", r#"Node id="1.0"; Node id="1.1"; -RELATED->"#),
        ("1.0 1.0\n", " --id-type string", r#"Node id="1.0"; -RELATED->"#),
    ] {
        let command = format!("--edge-list @f{options}");
        assert_eq!(outcome(content, &command), expected, "{content:?}");
    }
    let tables = [("n", "id,x\n1.0,1.0\n"), ("r", "source,target\n1,1.0\n")];
    let loaded = of_files(&tables, "--nodes @n=P --relationships @r=R").unwrap();
    assert_eq!(loaded.graph, ["P id=1 x=1.0", "-R->"]);
    loaded.assert_says(&["are read as integers"]);
}

#[test]
fn the_index_of_pandas_is_the_id_if_the_relationships_name_it() {
    let tables = [
        ("n", ",name\n0,Ada\n"),
        ("by_index", ",source,target\n0,0,0\n"),
        ("by_name", ",source,target\n0,Ada,Ada\n"),
    ];
    let by_index = of_files(&tables, "--nodes @n=P --relationships @by_index=R");
    assert_eq!(by_index.unwrap().graph, [r#"P id=0 name="Ada""#, "-R->"]);
    let by_name = of_files(&tables, "--nodes @n=P --relationships @by_name=R");
    assert_eq!(by_name.unwrap().graph, [r#"P name="Ada""#, "-R->"]);
}

#[test]
fn the_partitions_of_a_text_table_are_its_columns() {
    let parts = [
        ("c/_SUCCESS", ""),
        ("c/year=2024/part-0.csv", "id,s\n1,a\n"),
        ("c/year=__HIVE_DEFAULT_PARTITION__/part-0.csv", "id,s\n2,b\n"),
        ("j/year=2024/part-0.json", "{\"id\":1,\"s\":\"a\"}\n"),
        (
            "j/year=__HIVE_DEFAULT_PARTITION__/part-0.json",
            "{\"id\":2,\"s\":\"b\"}\n",
        ),
        ("r/type=A%2FB/part-0.csv", "src,dst\n1,2\n"),
        ("long/year=__HIVE_DEFAULT_PARTITION__/part-0.csv", "id\n1,2\n"),
    ];
    for nodes in ["c", "j"] {
        for option in ["--relationships", "--edge-list"] {
            let loaded = of_files(&parts, &format!("--nodes @{nodes}=P {option} @r"));
            let expected = [r#"P id=1 s="a" year=2024"#, r#"P id=2 s="b""#, "-A/B->"];
            assert_eq!(loaded.unwrap().graph, expected, "{nodes} {option}");
        }
    }
    assert_eq!(of_files(&parts, "@c").unwrap().graph.len(), 2);
    let refused = of_files(&parts, "--nodes @long=P").unwrap_err();
    assert_has(&refused, "fields where the header has");
}

#[test]
fn different_tables_of_nodes_must_not_share_an_id() {
    let tables = [("p", "id\n1\n"), ("m", "id\n2\n"), ("r", "source,target\n1,2\n")];
    let command = "--nodes @p=Person --nodes @m=Movie --relationships @r";
    assert_eq!(of_files(&tables, command).unwrap().ends, ["1>2"]);
    let refused = of_files(&tables, &format!("{command} --nodes @m=Book")).unwrap_err();
    assert_has(&refused, r#"m: the id "2" is also in"#);
}

#[test]
fn missing_nodes_have_integer_ids_even_if_the_first_part_has_no_id() {
    let parts = [
        ("n/part-0.json", "{\"id\":null}\n"),
        ("n/part-1.json", "{\"id\":1}\n"),
        ("r", "1 2\n"),
    ];
    let plan = plan_in(files(&parts).path(), "--nodes @n=P --edge-list @r").unwrap();
    assert_eq!(plan.missing_nodes.templates[""].value_type.to_string(), "int");
}

#[test]
fn a_skipped_row_of_an_edge_list_creates_no_nodes() {
    let graph = outcome("1 2\n3 4 far\n5\n", "--edge-list @f --skip-bad-rows");
    assert_eq!(graph, "Node id=1; Node id=2; -RELATED->");
}

#[test]
fn missing_nodes_are_like_those_of_the_table() {
    let tables = [
        ("n", "key:ID{id-type:int}\n1\n"),
        ("r", ":START_ID,:END_ID\n1,2\n"),
        ("x", ":START_ID,:END_ID\n1,02\n"),
    ];
    let loaded = of_files(&tables, "--nodes @n=P --relationships @r=R --create-missing-nodes");
    assert_eq!(loaded.unwrap().graph, ["P key=1", "P key=2", "-R->"]);
    let refused = of_files(&tables, "--nodes @n=P --relationships @x=R --create-missing-nodes");
    assert!(refused.unwrap_err().contains("cannot create the node \"02\""));
}

#[test]
fn the_roles_of_plain_tables_are_guessed_or_given() {
    let tables = [
        ("n.csv", "name,Id\nAda,1\n"),
        ("r.csv", "Source,Target,Type,weight\n1,1,Directed,2\n"),
        ("named", "kind,a,b\nLIKES,Ada,Ada\n"),
    ];
    let guessed = of_files(&tables, "@").unwrap();
    assert_eq!(
        guessed.graph,
        [r#"Node Id=1 name="Ada""#, r#"-RELATED-> Type="Directed" weight=2"#]
    );
    guessed.assert_says(&[r#""Id" is the id"#, r#""Source" is the start"#]);
    let roles = "--id-column name --start-column a --end-column 3 --type-column kind";
    let given = of_files(&tables, &format!("--nodes @n.csv=P --relationships @named {roles}"));
    assert_eq!(given.unwrap().graph, [r#"P Id=1 name="Ada""#, "-LIKES->"]);
    let alone = of_files(&tables, "--nodes @n.csv=P");
    assert_eq!(alone.unwrap().graph, [r#"P Id="1" name="Ada""#]);
}

#[test]
fn a_guessed_type_fits_every_value() {
    let late = "1\n".repeat(20_000) + "x";
    for (values, expected) in [
        ("1\n-2", "int"),
        ("1\n2.5\n1e-05", "float"),
        ("True\nfalse", "bool"),
        ("2024-02-29", "date"),
        ("2024-02-29 10:00:00", "localdatetime"),
        ("2024-02-29T10:00:00Z", "datetime"),
        ("1\ninf\nNaN\n3.2e-120", "float"),
        ("1e-300\n0.123456789012345678\n1.7976931348623157e+308", "float"),
        ("1e+999", "string"),
        ("inf\nNaN", "string"),
        ("1\nNA", "string"),
        ("2023-02-29", "string"),
        ("1\n01067", "string"),
        ("+49", "string"),
        ("12E3", "string"),
        ("99999999999999999999", "string"),
        ("9007199254740993\n0.5", "string"),
        (&late, "string"),
    ] {
        let folder = files(&[("f", &format!("v\n{values}\n"))]);
        let plan = plan_in(folder.path(), "--nodes @f --guess-types").unwrap();
        assert_eq!(preview::records(&plan)[0].to_json()["type"], expected, "{values:.30}");
    }
}

#[test]
fn a_folder_of_spark_is_one_table() {
    let mut parts = vec![
        ("_SUCCESS", ""),
        ("part-0.csv", ""),
        ("part-1.csv", "id,s\n1,\"a \\\"b\\\"\"\n"),
        ("part-2.csv", "id,s\nx,c\n"),
    ];
    let loaded = of_files(&parts, "@ --backslash-escapes").unwrap();
    assert_eq!(loaded.graph, [r#"Node id="1" s="a \"b\"""#, r#"Node id="x" s="c""#]);
    assert_has(&of_files(&parts, "--nodes @=P").unwrap_err(), "--backslash-escapes");
    parts.push(("part-3.csv", "other,columns\n"));
    assert_has(&of_files(&parts, "--nodes @=P").unwrap_err(), "the same header");
}

#[test]
fn json_lines_keep_their_types_and_their_late_keys() {
    let lines = "{\"id\":1,\"zip\":\"7\"}\n{\"id\":2,\"at\":{\"x\":0.5},\"l\":[\"A\",\"B\"]}\n";
    let flat = outcome(lines, "@f --flatten --label-column l");
    assert_eq!(flat, r#"A+B at.x=0.5 id=2; id=1 zip="7""#);
    text(lines, "@f").unwrap().assert_says(&["--flatten"]);
    let tables = [("n", "{\"name\":\"a\",\"age\":1}\n"), ("r", "a a\n")];
    let loaded = of_files(&tables, "--nodes @n=P --edge-list @r").unwrap();
    loaded.assert_says(&[r#""name" is the id"#]);
}

#[test]
fn an_option_without_an_effect_is_refused() {
    for (option, expected) in [
        ("--id-column a", "apply only to tables of nodes"),
        ("--node-label A", "applies to none"),
        ("--create-missing-nodes", "applies only to tables of relationships"),
        ("--start-label A --end-label B", "apply only to tables of relationships"),
        ("--flatten", "applies only to Parquet"),
        ("--id-property name", "applies only to GraphML"),
    ] {
        assert_has(&outcome(":ID\n1\n", &format!("@f {option}")), expected);
    }
}

#[test]
fn a_refusal_names_its_cause() {
    let tar = format!("{:\0<257}ustar\0", "edges.txt");
    for (content, command, expected) in [
        ("a b\nNew York c\n", "--edge-list @f", "f:2: column \"weight\""),
        ("1\t2\t3\n1\t\t3\n", "--edge-list @f", "f:2: the id is empty"),
        ("New York Oslo {}\n", "--edge-list @f", "f:1: the line is not two ids"),
        ("a,b\n1,2\n", "--relationships @f", "--start-column"),
        ("age,name\n1,a\n", "@f", "neither :ID nor :START_ID"),
        (":ID,schema:name\n", "@f", "write schema:name:string"),
        ("{\"id\":1}\n[]\n", "@f", "f:2: the record is not a JSON object"),
        ("{\"id\":true}\n", "@f", "neither a string nor an integer"),
        ("{\"id\":1,\"a.b\":1,\"a\":{\"b\":2}}\n", "@f --flatten", "two values"),
        ("// movies\nCREATE (:A)\n", "@f", "a Cypher script"),
        ("graph [\n", "@f", "is GML"),
        ("*Vertices 3\n", "@f", "Pajek"),
        (&tar, "--nodes @f", "a tar archive"),
        (
            "SQLite format 3\0\x10\0\x01\x01\0@  \0",
            "--edge-list @f",
            "the file is binary",
        ),
        ("{\"id\":1}\n", "@f --trim-strings", "apply only to CSV"),
        ("# Exported: 2024\nid,name\n", "--nodes @f", "use --skip-lines"),
        ("Towns\nid,name\n", "--nodes @f", "use --skip-lines"),
        ("ARROW1\0\0", "@f", "Arrow"),
        ("", "s3://bucket/x.parquet", "only local files"),
    ] {
        assert_has(&outcome(content, command), expected);
    }
}
