//! Edge lists that declare their format, or that have more than one possible meaning.

use super::*;

fn edge_list(content: &str, options: &str) -> Result<Loaded, String> {
    text(content, &format!("--edge-list @f {options}"))
}

#[test]
fn two_kinds_of_nodes_have_their_own_ids() {
    let konect = "% bip unweighted\n% 3 2 2\n1 1\n1 2\n2 1\n";
    let matrix = "%%MatrixMarket matrix coordinate pattern general\n2 3 3\n1 1\n1 2\n2 1\n";
    let labels = "--start-label Crime --end-label Person";
    for (content, options, [one, other]) in [
        (konect, "", ["Left", "Right"]),
        (matrix, "", ["Column", "Row"]),
        (konect, labels, ["Crime", "Person"]),
        ("1 1\n1 2\n2 1\n", labels, ["Crime", "Person"]),
    ] {
        let loaded = edge_list(content, options).unwrap();
        let nodes = [(one, 1), (one, 2), (other, 1), (other, 2)].map(|(label, id)| format!("{label} id={id}"));
        assert_eq!(loaded.graph[..4], nodes);
        assert_eq!(loaded.ends, ["1>1", "1>2", "2>1"]);
    }
    let refused = edge_list(konect, "--node-label A").unwrap_err();
    assert_has(&refused, "--start-label");
}

#[test]
fn an_id_at_both_ends_needs_a_label_if_the_header_may_name_two_kinds() {
    for header in "userId,movieId user_id,friend_id #user,item USER,TAG u,i u_id,m_id".split(' ') {
        let content = format!("{header}\n1,2\n2,3\n");
        let refused = edge_list(&content, "").unwrap_err();
        let options = "add --start-label and --end-label; if they are one kind, add --node-label";
        assert_has(&refused, options);
        for (options, nodes) in [("--node-label A", 3), ("--start-label A --end-label B", 4)] {
            assert_eq!(edge_list(&content, options).unwrap().graph.len(), nodes + 2);
        }
    }
    for header in ["u,v", "user1,user2", "pageA,pageB", "src_ip,dst_ip", "fromid,toid"] {
        assert_eq!(edge_list(&format!("{header}\n1,1\n"), "").unwrap().ends, ["1>1"]);
    }
    assert_eq!(edge_list("user,movie\n1,2\n1,3\n", "").unwrap().graph.len(), 5);
    let parts = [("n", "id\n1\n"), ("a", "user,movie\n1,2\n"), ("b", "2,3\n")];
    for command in [
        "--nodes @n=Movie --edge-list @a,@b",
        "--relationships @a,@b --start-column user --end-column movie --create-missing-nodes",
    ] {
        let refused = of_files(&parts, command).unwrap_err();
        assert_has(&refused, r#"b: the id "2" occurs in both"#);
    }
}

#[test]
fn the_predicate_of_a_triple_is_its_type() {
    let rows = "cat\tisa\tanimal\ndog\tisa\tanimal\ncat\teats\tfish\n";
    let options = "--start-column 1 --type-column 2 --end-column 3";
    let refused = edge_list(rows, "").unwrap_err();
    assert_has(&refused, options);
    assert_has(&refused, "--end-column 2");
    for (content, options) in [(rows, options), (&format!("subject\tpredicate\tobject\n{rows}"), "")] {
        let mut loaded = edge_list(content, options).unwrap();
        assert_eq!(loaded.ends, ["cat>animal", "cat>fish", "dog>animal"]);
        loaded.graph[4..].sort();
        assert_eq!(loaded.graph[4..], ["-eats->", "-isa->", "-isa->"]);
    }
    let kgx = [
        ("n", "id\nA:1\n"),
        ("r", "id,subject,predicate,object,relation\ne,A:1,treats,A:1,RO:2\n"),
    ];
    let loaded = of_files(&kgx, "--nodes @n --relationships @r").unwrap();
    assert_eq!(loaded.graph[1], r#"-treats-> id="e" relation="RO:2""#);
}

#[test]
fn the_ends_are_the_columns_that_leave_no_doubt() {
    for (content, expected) in [
        ("caller,callee,start,end\na,b,10:00,10:05\n", "a>b"),
        ("start,end,caller,callee\n1700000000,1700000009,a,b\n", "a>b"),
        ("u,v,from,to,n\na,b,2020-01-01,2021-01-01,1\n", "a>b"),
        ("id,follower,followee\n1,7,8\n", "7>8"),
        ("hash,from_address,to_address,value\nx,a,b,1\n", "a>b"),
        ("user,friend,since\n1,2,2020\n", "1>2"),
        ("type,kind\n1,2\n", "1>2"),
        ("airline,origin,destination\nUA,a,b\n", "a>b"),
        ("gene_a,gene_b,type_a,n\n1,2,3,4\n", "1>2"),
        ("user1,user2\nuser2,user3\n", "user1>user2 user2>user3"),
        ("# Format: source target\n1 2 5\n", "1>2"),
        ("% from -> to\n1 2 5\n", "1>2"),
        ("# target source\n1 2\n", "1>2"),
        ("a b knows\nc d knows\n", "a>b c>d"),
    ] {
        assert_eq!(edge_list(content, "").unwrap().ends.join(" "), expected, "{content:?}");
    }
    let numbered = String::from_iter((0..10).map(|row| format!("{row},50,60\n")));
    for content in [
        "id,fan,idol\n1,7,8\n",
        &format!("n,fan,idol\n{numbered}"),
        "tx,buyer,seller,sum\nt1,a,b,5\n",
        "drug,relation,gene\n1,treats,2\n",
        "src_ip,src_port,dst_ip,dst_port\na,1,b,2\n",
        "user_id,user_name,friend_id,friend_name\n1,a,2,b\n",
        "type,u,v\nknows,1,2\n",
        "day,u,v\n2020-01-01,1,2\n",
        "u,v,start,end\n1,2,1700000000,1700000009\n",
        "source,target,sender,receiver\n1,2,3,4\n",
        "step,type,amount,nameOrig,nameDest\n1,PAYMENT,9.5,C1,M1\n",
    ] {
        let refused = edge_list(content, "").unwrap_err();
        assert_has(&refused, "cannot tell which of the columns");
    }
}

#[test]
fn a_comment_that_names_the_columns_is_the_header() {
    let string = "#node1\tnode2\tgene_fusion\tcombined_score\nA\tB\t0\t0.769\n";
    let scores = "-RELATED-> combined_score=0.769 gene_fusion=0";
    for (content, options, expected) in [
        (string, "", scores),
        (string, "--start-column #node1 --end-column node2", scores),
        ("# Calls\n# src dst time\n1 2 5\n", "", "-RELATED-> time=5"),
        (
            "# u v time\n1 2 5\n",
            "--start-column u --end-column v",
            "-RELATED-> time=5",
        ),
        ("# Who knows whom\n1 2 5\n", "", "-RELATED-> weight=5"),
        ("# a,b,c\nsource,target,n\n1,2,5\n", "", "-RELATED-> n=5"),
    ] {
        assert_eq!(edge_list(content, options).unwrap().graph[2], expected, "{content:?}");
    }
    assert_eq!(edge_list("#target,source\n1,2\n", "").unwrap().ends, ["2>1"]);
    let unclear = edge_list("# u v time\n1 2 5\n", "").unwrap();
    unclear.assert_says(&["columns 1 and 2, add --start-column 'u' --end-column 'v'"]);
}

#[test]
fn a_line_of_sizes_is_skipped_if_the_format_has_one_and_is_otherwise_named() {
    let part = "%MatrixMarket matrix coordinate pattern symmetric\n3 3 1\n2 1\n";
    let parts = of_files(&[("a", part), ("b", part)], "--edge-list @a,@b");
    let graph = parts.unwrap().graph;
    assert_eq!(graph, ["Node id=1", "Node id=2", "-RELATED->", "-RELATED->"]);
    for content in [
        "379 914\n1 2 0.5\n",
        "3 2\n1 2\n2 3\n",
        "3 3 2\n1 2\n2 3\n",
        "0,1\n5,6\n",
    ] {
        edge_list(content, "").unwrap().assert_says(&["add --skip-lines 1"]);
    }
    let numbered = edge_list("0,5,6\n1,5,7\n2,6,7\n", "").unwrap();
    numbered.assert_says(&["numbers the rows"]);
    assert_eq!(edge_list("1 2\n2 3\n3 1\n", "").unwrap().said, "");
}

#[test]
fn a_line_with_two_meanings_is_refused_with_the_option_for_each() {
    for (content, expected) in [
        ("1 2 0,5\n2 3 1,5\n", ["--delimiter ' '", "--delimiter ','"]),
        ("a b 0,5\n", ["--delimiter ' '", "--delimiter ','"]),
        ("1 isa 2\n3 isa 4\n", ["--type-column 2", "--end-column 2"]),
        ("cat isa pet\ndog eats meat\n", ["--type-column 2", "--end-column 2"]),
        (&"0 1 0 1\n".repeat(4), ["it is a matrix", "--end-column 2"]),
        (&"0 1 2 3 4 5 6 7 8\n".repeat(2), ["each column", "--end-column 2"]),
        ("1 2 3 4 5\n2 3 4 5\n3 4 5\n4 5\n", ["neighbours", "--end-column 2"]),
        ("hero1,hero2\na,b\n", ["--end-column 'hero2'", "--end-column 2"]),
        (",0,1\n0,5,6\n", ["--skip-lines 1 --start-column 2", "--end-column 2"]),
        (
            ",a,b\n0,x,y\n1,y,z\n",
            ["pandas", "--start-column 'a' --end-column 'b'"],
        ),
        ("c x\np edge 2 1\ne 1 2\n", ["--skip-lines 2", "--end-column 2"]),
        (",a,b\na,0,1\nb,1,0\n", ["adjacency matrix", "an edge list"]),
        ("(1, 2)\n", ["without brackets", "--delimiter"]),
        ("source,target\n1,NULL\n3,NULL\n", ["--null 'NULL'", "--id-type string"]),
        (
            "Roads,,\n\nsource,target,km\n1,2,3\n",
            ["--skip-lines 2", "--start-column 1"],
        ),
        (
            "%%MatrixMarket matrix coordinate\n3 3 2\n2 1\n",
            ["declares 2 entries", "--skip-lines 2, and also with --start-label"],
        ),
        (
            "%%MatrixMarket matrix array real general\n1 1\n5\n",
            ["dense", "coordinate"],
        ),
    ] {
        let refused = edge_list(content, "").unwrap_err();
        assert!(expected.iter().all(|text| refused.contains(text)), "{refused}");
    }
    for (content, options) in [("1 2 0,5\n", "--delimiter U+0020 --decimal comma"), ("1;2;0,5\n", "")] {
        let graph = edge_list(content, options).unwrap().graph;
        assert_eq!(graph, ["Node id=1", "Node id=2", "-RELATED-> weight=0.5"]);
    }
    let named = edge_list(",a,b\n0,x,y\n1,y,z\n", "--start-column a --end-column b");
    assert_eq!(named.unwrap().ends, ["x>y", "y>z"]);
    let titled = plan_in(files(&[("f", "Roads,,\n1,2,3\n")]).path(), "--edge-list @f").unwrap();
    assert!(titled.notes[0].contains("if it is a title, add --skip-lines 1"));
}

#[test]
fn an_id_that_may_not_be_meant_is_named() {
    let words = edge_list("source,target\na,NULL\n", "").unwrap();
    words.assert_says(&[r#"f:2: id "NULL": it becomes a node"#]);
    let total = edge_list("1,2\n2,3\nSum,all\n", "").unwrap();
    total.assert_says(&[r#"strings because of the id "Sum""#]);
    let skipped = edge_list("1,2\n3,NULL\n", "--null NULL --skip-bad-rows").unwrap();
    assert_eq!(skipped.graph, ["Node id=1", "Node id=2", "-RELATED->"]);
    assert_eq!(edge_list("1,2,3\n,0,1\n", "--skip-bad-rows").unwrap().ends, ["1>2"]);
    let tables = [("n", "id\n1\n"), ("r", "source,target\n1,NULL\n")];
    let refused = of_files(&tables, "--nodes @n --relationships @r --null NULL").unwrap_err();
    assert_has(&refused, "r:2: the id is empty or stands for a missing value");
}

#[test]
fn columns_without_a_role_are_named_by_their_numbers() {
    let routes = edge_list("2B,410,AER,2965,KZN\n", "--start-column 3 --end-column 5").unwrap();
    assert_eq!(
        routes.graph[2],
        r#"-RELATED-> column_1="2B" column_2=410 column_4=2965"#
    );
    assert_eq!(routes.ends, ["AER>KZN"]);
    let years = edge_list("1,2,1999,3\n", "--start-column 1 --end-column 4").unwrap();
    assert_eq!(years.graph[2], "-RELATED-> column_2=2 column_3=1999");
}

#[test]
fn lines_may_end_as_on_any_system() {
    for end in ["\n", "\r\n", "\r"] {
        for separator in [" ", ",", ", "] {
            let content = "# a\n1 2\n# b\n2 3\n".replace('\n', end).replace(' ', separator);
            assert_eq!(edge_list(&content, "").unwrap().ends, ["1>2", "2>3"], "{content:?}");
        }
    }
}
