//! The values in CSV files.

use super::*;

/// The strings that each writer was given as a list.
const STRINGS: &str = r#"s=["a","b c","it's","q\"x","x,y","a;b","","NULL"," s ","b\\s","[z]"]"#;

#[test]
fn the_csv_of_pandas_gives_its_values() {
    let expected = [
        "at=DateTime(2024-07-01T00:30:00.123456789+02:00)",
        r#"f=[1.0,"NaN"] i=[80,443,null] id="1" n=1"#,
        STRINGS,
        r#"scalars=[1.5,2.0] took=Duration(P0M-1DT81000S) words=["a","b c"]"#,
    ];
    assert_eq!(written("@pandas.csv").graph, [expected.join(" ")]);
}

#[test]
fn the_csv_of_postgresql_gives_its_values() {
    let expected = [
        r#"b=[true,false] by=Bytes(0061ff) e=[] f=[1.5,"NaN","-inf"] i=[80,443] id="1""#,
        r#"iv=Duration(P14M-3DT14706.5S) j={"a":1} l=["2024-01-02T03:04:05"]"#,
        STRINGS,
        "t=true ts=DateTime(2024-07-01T00:30:00.5+02:00) tz=Time(10:00:00+02:00)",
    ];
    assert_eq!(written("@postgres.csv").graph, [expected.join(" ")]);
}

#[test]
fn the_csv_of_duckdb_and_spark_gives_its_values_or_a_warning() {
    let node = |padded| {
        let strings = format!(r#"empty="" i=[80,null] id="1" padded="{padded}" {STRINGS}"#);
        format!(r#"d=["2024-01-02"] {strings} took=Duration(P14M3DT14706.5S)"#)
    };
    let kept = written("@duckdb.csv");
    assert_eq!(kept.graph, [node(" x ")]);
    kept.assert_says(&[r#"column "padded": the spaces around strings are kept unless you add --trim-strings"#]);
    assert_eq!(written("@duckdb.csv --keep-spaces").graph, [node(" x ")]);
    assert_eq!(written("@duckdb.csv --trim-strings").graph, [node("x")]);

    let spark = written("@spark.csv");
    assert_eq!(spark.graph, [r#"id="1" path="a\\\\b,c" s=["a","b c",null]"#]);
    spark.assert_says(&[r#"column "path": doubled backslashes"#]);
}

#[test]
fn a_list_in_brackets_is_read() {
    for (header, field, expected) in [
        ("v:string[]", "['web', 'mail']", r#"v=["web","mail"]"#),
        ("v:string[]", r#"["shell"]"#, r#"v=["shell"]"#),
        ("v:string[]", r#"["\u00e9\ud83d\ude00\n"]"#, r#"v=["é😀\n"]"#),
        ("v:string[]", "('x',)", r#"v=["x"]"#),
        ("v:string[]", "{'x', 'y'}", r#"v=["x","y"]"#),
        ("v:string[]", "{None,nan,NULL}", r#"v=["None","nan",null]"#),
        ("v:string[]", "[]", "v=[]"),
        ("v:string[]{brackets:true}", "{draft}", r#"v=["draft"]"#),
        ("v:float[]", "[0.1, 0.2]", "v=[0.1,0.2]"),
        ("v:float[]", "[ 1.  2.5\n 1.e-03]", "v=[1.0,2.5,0.001]"),
        ("v:int[]", "[1,234]", "v=[1,234]"),
        ("v:int[]", "[1.0, nan]", "v=[1,null]"),
        ("v:boolean[]", "[ True False]", "v=[true,false]"),
        (":LABEL", ":Person:Admin", "Person+Admin"),
        (":LABEL", "['Person', 'Admin']", "Person+Admin"),
        (":LABEL", "{Person,Admin}", "Person+Admin"),
        (":LABEL", ";:Person", ":Person"),
        (":LABEL", "schema:Person", "schema:Person"),
    ] {
        assert_eq!(column(header, &[field], "").unwrap().graph, [expected], "{field}");
    }
    let vector = "v:vector{coordinateType:float,dimensions:2}";
    assert_eq!(
        column(vector, &["[0.5, 2]"], "").unwrap().graph,
        column(vector, &["0.5;2"], "").unwrap().graph
    );
}

#[test]
fn brackets_that_may_be_text_stay_unless_their_column_shows_otherwise() {
    let lists = column("v:string[]", &["[a]", "[a, b]"], "").unwrap();
    assert_eq!(lists.graph, [r#"v=["a","b"]"#, r#"v=["a"]"#]);
    let texts = column("v:string[]", &["[draft]", "[a, b]", "a;b"], "").unwrap();
    assert_eq!(texts.graph, [r#"v=["[a, b]"]"#, r#"v=["[draft]"]"#, r#"v=["a","b"]"#]);
    texts.assert_says(&["f:2: column \"v\": brackets are loaded as part of the text"]);
    let verbatim = column("v:string[]{verbatim:true}", &["['a']"], "").unwrap();
    assert_eq!(verbatim.graph, [r#"v=["['a']"]"#]);
}

#[test]
fn a_list_is_not_taken_for_one_number() {
    for (header, field, expected) in [
        ("v:int[]", "80,443,636", "use --array-delimiter ','"),
        ("v:int[]", "80 443 636", "use --array-delimiter ' '"),
        ("v:float[]", "1,250.5", "--decimal comma"),
        ("v:float[]", "[0. 1. ... 8. 9.]", "NumPy has left out elements"),
        ("v:int[]", "{{1,2},{3,4}}", "not a flat list"),
        (
            "v:string[]{brackets:true}",
            "[datetime.date(2020, 1, 2)]",
            "not a flat list",
        ),
        ("v:string[]{brackets:true}", "[('a', 1), ('b', 2)]", "not a flat list"),
        ("v:int[]", "[1 234, 5]", "is not one number"),
    ] {
        assert_has(&column(header, &[field], "").unwrap_err(), expected);
    }
    for (header, field, options, expected) in [
        ("v:int[]", "80,443,636", "--array-delimiter ,", "v=[80,443,636]"),
        ("v:int[]", "1; 2 ", "", "v=[1,2]"),
        ("v:string[]", "a; b", "", r#"v=["a"," b"]"#),
        ("v:int[]", "1,000,000;2", "", "v=[1000000,2]"),
        ("v:float[]", "1,5", "--decimal comma", "v=[1.5]"),
    ] {
        assert_eq!(column(header, &[field], options).unwrap().graph, [expected]);
    }
}

#[test]
fn a_value_that_may_be_changed_is_named() {
    for (header, field, expected) in [
        ("v", r"\N", "use --null"),
        ("v:json", "[18446744073709551616]", "64 bits"),
    ] {
        column(header, &[field], "").unwrap().assert_says(&[expected]);
    }
    let exact = r#"[-9223372036854775808, " 18446744073709551616", 0.18446744073709551616]"#;
    assert_eq!(column("v:json", &[exact], "").unwrap().said, "");
}

#[test]
fn strings_are_loaded_as_they_are_written() {
    for (content, options, expected) in [
        (
            "id,s,n\n 1 ,  indented , 2 \n , , \n",
            "",
            r#"Node id=1 n=2 s="  indented ""#,
        ),
        (
            "id,s\n1,  indented \n",
            " --trim-strings --quote none",
            r#"Node id=1 s="indented""#,
        ),
        ("id, s\n1, \"a, b\"\n", "", r#"Node id=1 s="a, b""#),
        ("id,s,n:int,t\n1,\"\",\"\",\n", "", r#"Node id=1 s="""#),
        ("id,s\n\"1\",\"\"\n", "", r#"Node id=1 s="""#),
        ("\"id\",\"s\"\n1,\"\"\n", "", r#"Node id=1 s="""#),
        ("\"id\",\"s\"\n\"1\",\"\"\n", "", "Node id=1"),
        ("id,s\n1,\"\"\n", " --null=", "Node id=1"),
    ] {
        assert_eq!(outcome(content, &format!("@f{options}")), expected, "{content:?}");
    }
    let edges = outcome("1,1,  a \n1, 1,\"\"\n", "--edge-list @f");
    assert_eq!(
        edges,
        r#"Node id=1; -RELATED-> column_3="  a "; -RELATED-> column_3="""#
    );
}

#[test]
fn keeping_spaces_changes_nothing_else() {
    let content = "id:ID, a, n:int, b\n1, x\\\\ , 2 ,\"y\\\\\"\" \\\"\n,,,\n \n";
    let expected = r#"a=" x\\\\ " b="y\\\\\" \\" id="1" n=2"#;
    assert_eq!(text(content, "@f --keep-spaces").unwrap().graph, [expected]);
    let trimmed = text(content, "@f").unwrap();
    assert_eq!(trimmed.graph, [expected.replace(r#"" x\\\\ ""#, r#""x\\\\""#)]);
}

#[test]
fn the_csv_of_apoc_names_values_in_the_columns_of_the_other_kind() {
    let content = "_id,_labels,name,_start,_end,_type,since\n1,:A, x ,,,,1833\n";
    let loaded = text(content, "@f --keep-spaces").unwrap();
    assert_eq!(loaded.graph, [r#"A name=" x ""#]);
    loaded.assert_says(&["f:2: a node has values after the column _start"]);
    let said = load_in(&sample(""), "@apoc.csv").unwrap().said;
    assert!(!said.contains("a node has values"), "{said}");
}
