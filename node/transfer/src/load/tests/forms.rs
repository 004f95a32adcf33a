//! Files with the headers of neo4j-admin, as programs and people save them. Each gives what a clean one gives, or a message
//! that names the cause and the line.

use super::*;

const NODES: &str = "--nodes @f=P";
const CLEAN: &str = r#"P id="1" name="Mira"; P id="2" name="Otto""#;

#[test]
fn a_folder_of_files_with_headers_becomes_a_graph() {
    let people = "id:ID(P),name,born:int,langs:string[],:LABEL,x:IGNORE\n\
                  a,\"Ada, L.\",1815,en;fr,Person;Writer,x\n\
                  b,,,,,\n";
    let contents = [
        ("PEOPLE.CSV", people),
        ("towns.csv", "id:ID(T)\nb\n"),
        ("likes.csv", ":START_ID(P),:END_ID(T),on:date,:TYPE\na,b,1833-06-05,R\n"),
        ("notes.txt", "not csv"),
    ];
    let loaded = of_files(&contents, "@").unwrap();
    let ada = r#"Person+Writer born=1815 id="a" langs=["en","fr"] name="Ada, L.""#;
    assert_eq!(
        loaded.graph,
        [ada, r#"id="b""#, r#"id="b""#, "-R-> on=Date(1833-06-05)"]
    );
    assert_eq!(loaded.ends, ["a>b"]);
    loaded.assert_says(&["notes.txt"]);
}

#[test]
fn a_header_gives_roles_and_types_in_any_case() {
    for (content, expected) in [
        (":ID,name\n1,a\n", r#"name="a""#),
        ("id:ID(P){id-type: long}\n1\n", "id=1"),
        (":id(P),s:STRING,n:LONG,:label\n1,a,2,L\n", r#"L n=2 s="a""#),
        (":ID,n:int\n1,\" 1815 \",,,\n", "n=1815"),
        (":ID,l:string[]\n1,a;b\n", r#"l=["a","b"]"#),
        (":ID;l:string[]\n1;\"a;b\"\n", r#"l=["a","b"]"#),
    ] {
        assert_eq!(outcome(content, "@f"), expected);
    }
}

#[test]
fn arguments_give_labels_and_the_type_of_rows_that_have_none() {
    let contents = [
        ("n", ":ID(P)\n1\n"),
        ("r", ":START_ID(P),:END_ID(P),:TYPE\n1,1,\n1,1,OWN\n"),
        ("x", ":START_ID(P),:END_ID(Q)\n1,1\n"),
    ];
    let load = |edges: &str| of_files(&contents, &format!("--nodes @n=A:B --relationships {edges}"));
    assert_eq!(load("@r=R").unwrap().graph, ["A+B", "-R->", "-OWN->"]);
    assert_has(&load("@r").unwrap_err(), "r:2: the type is empty");
    let unknown = r#"x:2: no node has id "1" in id space "Q" (--existing finds"#;
    assert_has(&load("@x=R").unwrap_err(), unknown);
}

#[test]
fn arguments_and_ids_of_several_columns_are_those_of_neo4j_admin() {
    let contents = [
        ("n.csv", "id:ID,:ID,:LABEL\naa,11,A; B\nbb,22,\n"),
        ("r.csv", ":START_ID:string,:END_ID,:END_ID\naa11,bb,22\n"),
    ];
    let loaded = of_files(&contents, "--nodes P=@n.csv --relationships T=@r.*").unwrap();
    assert_eq!(loaded.graph, [r#"P id="bb""#, r#"P+A+B id="aa""#, "-T->"]);
    assert_eq!(loaded.ends, ["aa>bb"]);
}

#[test]
fn ordinary_forms_of_a_file_give_the_same_graph() {
    for (form, text) in [
        ("clean", "id:ID,name\n1,Mira\n2,Otto\n"),
        ("of Windows", "\u{feff}id:ID,name\r\n1,Mira\r\n2,Otto\r\n"),
        ("blanks behind delimiters", "id:ID, name\n1, Mira\n2, Otto\n"),
        ("a delimiter at the end of each line", "id:ID,name,\n1,Mira,\n2,Otto,\n"),
        ("empty rows of a spreadsheet", "id:ID,name\n1,Mira\n,\n2,Otto\n,\n,\n"),
        ("semicolons", "id:ID;name\n1;Mira\n2;Otto\n"),
        ("tabs", "id:ID\tname\n1\tMira\n2\tOtto\n"),
        ("Excel's first line", "sep=;\r\nid:ID;name\r\n1;Mira\r\n2;Otto\r\n"),
        ("types in capitals", "id:id|name:STRING\n1|Mira\n2|Otto\n"),
        ("a delimiter at the end of the header", "id:ID,name,\n1,Mira\n2,Otto\n"),
        (
            "a title and a comment",
            "People;\n;\n# of March, 2024\nid:ID;name\n1;Mira\n2;Otto\n",
        ),
        (
            "options of neo4j-admin",
            "id:ID(G){label:P, id-type: string},name : string\n1,Mira\n2,Otto\n",
        ),
        ("all quoted", "\"id:ID\",\"name\"\n\"1\",\"Mira\"\n\"2\",\"Otto\"\n"),
    ] {
        assert_eq!(outcome(text, NODES), CLEAN, "{form}");
    }
}

#[test]
fn what_cannot_be_meant_is_told_with_its_cause_and_its_line() {
    for (text, told) in [
        (
            "id:ID,note\n1,ok\n2,\"5 o'clock\n3,tea\n",
            "f:3: a quote opens before \"5 o'clock\"",
        ),
        ("id:ID,text\n1,\"3\" pipe\"\n", "f:2: \"pipe"),
        ("1,Mira,T\n2,Otto,T\n", "holds values instead of column names"),
        (
            "id:ID,name\n1,Mira\nid:ID,name\n2,Otto\n",
            "f:3: this line repeats the header",
        ),
        (
            "id:ID,name,name\n1,Mira,Maria\n",
            "two columns set the property \"name\"",
        ),
        ("id:ID,name\n1,Mira,T\n", "f:2: 3 fields where the header has 2"),
        (",name\n0,Mira\n", "f:2: column 1 has no name, and holds \"0\""),
        (":ID,age:int\na,1\nb,x\n", r#"f:3: column "age": "x" is not a 64-bit"#),
        (":ID,name\n,Mira\n", "f:2: the id is empty"),
        ("", "the file is empty"),
    ] {
        assert_has(&outcome(text, NODES), told);
    }
    let long = format!("id:ID,text\n1,a\n2,{}\n", "x".repeat(1_100_000));
    assert_has(&outcome(long, NODES), "f:3: property text holds");
}

#[test]
fn one_header_may_stand_for_many_files() {
    let contents = [
        ("h.csv", "id:ID,name\n"),
        ("part-1.csv", "1,Mira\n"),
        ("part-2.csv", "id:ID,name\n2,Otto\n"),
    ];
    let loaded = of_files(&contents, "--nodes @h.csv,@part-*.csv=P");
    assert_eq!(loaded.unwrap().graph.join("; "), CLEAN);
}

#[test]
fn a_pipe_is_read_once_and_to_its_end() {
    let folder = files(&[]);
    let pipe = folder.path().join("f");
    rustix::fs::mkfifoat(rustix::fs::CWD, &pipe, rustix::fs::Mode::RWXU).unwrap();
    let rows = String::from_iter((0..30_000).map(|id| format!("{id}\n")));
    let writer = std::thread::spawn(move || fs::write(pipe, format!(":ID\n{rows}")));
    assert_eq!(load_in(folder.path(), NODES).unwrap().graph.len(), 30_000);
    writer.join().unwrap().unwrap();
}

#[test]
fn a_file_without_a_byte_order_mark_is_utf_8_unless_its_encoding_is_named() {
    let content = "id:ID\nü\n";
    let units = |bytes: fn(u16) -> [u8; 2]| Vec::from_iter(content.encode_utf16().flat_map(bytes));
    for (bytes, encoding, refusal) in [
        (b"id:ID\n\xfc\n".to_vec(), "windows-1252", "f:2: the text is not UTF-8"),
        (units(u16::to_le_bytes), "utf-16le", "the file is binary"),
        (units(u16::to_be_bytes), "utf-16be", "the file is binary"),
    ] {
        let (option, refused) = (format!("--encoding {encoding}"), outcome(&bytes, "@f"));
        assert!(refused.contains(refusal) && refused.contains(&option), "{refused}");
        assert_eq!(outcome(bytes, &format!("@f {option}")), r#"id="ü""#);
    }
    let wrong = outcome(b"id:ID\na\xff\xff\n", "@f --encoding gbk");
    assert_has(&wrong, "f:2: the text is not in the encoding");
    for command in ["--nodes @header,@later", "--edge-list @first,@later"] {
        let contents = [("header", "id:ID\n"), ("first", "1 2\n"), ("later", "2\0\n\0")];
        assert_has(&of_files(&contents, command).unwrap_err(), "--encoding utf-16le");
    }
}

/// Returns the value of a file's only field as JSON without quotes.
fn value(column_type: &str, field: &str, options: &str) -> Result<String, String> {
    let content = format!(":ID;v:{column_type}\n1;\"{field}\"\n");
    let loaded = text(content, &format!("@f {options}"))?;
    let json = loaded.nodes[0].properties.get("v").map(to_json);
    Ok(json.unwrap_or_default().to_string().replace('"', ""))
}

#[test]
fn a_spelling_with_one_meaning_is_read() {
    for (column_type, texts, read) in [
        (
            "int",
            "1234567|1234567.0|1,234,567|1.234.567|1 234 567|1'234'567,00",
            "1234567",
        ),
        ("float", "-1234.5|-1234,5|-1,234.5|−1.234,50|-1,2345E+03", "-1234.5"),
        ("boolean", "TRUE|t|Yes|1", "true"),
        (
            "date",
            "2024-2-9|2024/02/09|09.02.2024|9 Feb 2024|February 9, 2024|2024-02-09 00:00:00",
            "2024-02-09",
        ),
        (
            "date",
            "20240101|2024-001|2024-W01-1|2024-W01|2024-01|2024",
            "2024-01-01",
        ),
        ("localtime", "13:05|1:05 PM|130500|T13:05:00.000", "13:05:00"),
        ("time{timezone:+02:00}", "10:30|10:30+02", "10:30:00+02:00"),
        (
            "datetime",
            "2018-05-10T10:30|2018-05-10 10:30:00 UTC|20180510T1030+0000",
            "2018-05-10T10:30:00Z",
        ),
        (
            "datetime{timezone:Europe/Oslo}",
            "2018-05-10T10:30",
            "2018-05-10T10:30:00+02:00[Europe/Oslo]",
        ),
        (
            "datetime{timezone:Europe/Oslo}",
            "2018-01-10T10:30[Asia/Tokyo]|2018-01-10T10:30+09:00[Asia/Tokyo]",
            "2018-01-10T10:30:00+09:00[Asia/Tokyo]",
        ),
        (
            "datetime{timezone:Europe/Paris}",
            "1880-01-01|1880-01-01T00:00[Europe/Paris]|1880-01-01T00:00+00:09:21[Europe/Paris]",
            "1880-01-01T00:00:00+00:09:21[Europe/Paris]",
        ),
        (
            "datetime{timezone:Europe/Paris}",
            "2024-03-31 02:30",
            "2024-03-31T03:30:00+02:00[Europe/Paris]",
        ),
        ("duration[]", "P1Y; PT1M", "[P12M0DT0S,P0M0DT60S]"),
        (
            "point{crs:WGS-84}",
            "{x:1, y:2}|{latitude:2, longitude:1}",
            "{srid:4326,x:1.0,y:2.0}",
        ),
        (
            "point{crs:WGS-84}",
            "{x:1, y:2, crs:'cartesian'}",
            "{srid:7203,x:1.0,y:2.0}",
        ),
    ] {
        for text in texts.split('|') {
            assert_eq!(value(column_type, text, "").as_deref(), Ok(read), "{text}");
        }
    }
}

#[test]
fn a_spelling_with_two_meanings_names_the_setting_that_reads_it() {
    let german = "--decimal comma --date-format %d/%m/%y --null N/A";
    for (column_type, text, setting, read) in [
        ("float", "1.250", "--decimal", "1250.0"),
        ("float", "1,250", "--decimal", "1.25"),
        ("int", "1.000", "--decimal", "1000"),
        ("date", "01/02/03", "--date-format", "2003-02-01"),
        ("localdatetime", "1/2/03 4:05", "--date-format", "2003-02-01T04:05:00"),
        ("int", "N/A", "--null 'N/A'", "null"),
    ] {
        let error = value(column_type, text, "").unwrap_err();
        assert!(error.contains("f:2:") && error.contains(setting), "{error}");
        assert_eq!(value(column_type, text, german).as_deref(), Ok(read));
    }
}

#[test]
fn nothing_of_a_value_is_dropped_to_make_it_fit() {
    for (column_type, text) in [
        ("int", "1.5"),
        ("int", "1,2,3"),
        ("int", "1.23457E+15"),
        ("date", "45351"),
        ("date", "2024-02-09 10:30"),
        ("date", "30.02.2024"),
        ("localdatetime", "2024-02-09T10:30+02:00"),
        ("datetime", "2024-02-09 10:30 CET"),
        ("point{crs:WGS-84}", "{x:1, y:200}"),
        ("json", &"[".repeat(100_000)),
        (
            "json{typed:true}",
            r#"{""$type"": ""date"", ""_value"": ""1970-01-01"", ""more"": 1}"#,
        ),
        (
            "json{typed:true}",
            r#"{""$type"": ""date"", ""_value"": ""yesterday""}"#,
        ),
        ("int[]", &"1;".repeat(100_000)),
    ] {
        let read = value(column_type, text, "");
        assert!(
            read.as_ref().is_err_and(|error| error.len() < 500),
            "{text:.40}: {read:?}"
        );
    }
}

#[test]
fn one_number_shows_the_decimal_mark_of_its_file() {
    let prices = |other| outcome(format!(":ID;p:float\n1;1.250\n2;{other}\n"), "@f");
    assert_eq!(prices("0,5"), "p=0.5; p=1250.0");
    assert_eq!(prices("0.5"), "p=0.5; p=1.25");
    assert_has(&prices("0,5\n3;0.5"), "f:4:");
    assert_eq!(outcome(":ID,p:float\n1,1.250\n", "@f"), "p=1.25");
}

#[test]
fn one_date_shows_whether_day_or_month_comes_first() {
    for (other, expected) in [
        ("13/02/2024", "Date(2024-02-01)"),
        ("2/13/2024", "Date(2024-01-02)"),
        ("02/02/2024", "--date-format"),
        ("13/02/2024\n3,02/13/2024", "f:4:"),
    ] {
        let content = format!(":ID,d:date\n1,01/02/2024\n2,{other}\n");
        assert_has(&outcome(content, "@f"), expected);
    }
}

/// The blocks of a page whose first line begins so, each with the rest of that line.
fn blocks<'a>(page: &'a str, kind: &str) -> Vec<(&'a str, &'a str)> {
    let parts = page.split("\n```").collect::<Vec<_>>();
    let of_kind = parts
        .iter()
        .filter_map(|part| part.strip_prefix(kind)?.split_once('\n'));
    of_kind.map(|(name, text)| (name.trim(), text)).collect()
}

#[test]
fn the_examples_of_the_manual_load() {
    let manual = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/load.md");
    let manual = fs::read_to_string(manual).unwrap();
    let named = [
        blocks(&manual, "csv "),
        blocks(&manual, "toml "),
        blocks(&manual, "text "),
    ]
    .concat();
    let mut loaded = Vec::new();
    for (_, commands) in blocks(&manual, "console") {
        for command in commands.lines() {
            // Of a folder all files are loaded, so it has those of the example alone.
            let is_folder = command.ends_with(" .") && !command.contains("--mapping");
            let is_there = |(name, _): &(&str, &str)| !is_folder || ["people.csv", "knows.csv"].contains(name);
            let dir = files(&named.iter().copied().filter(is_there).collect::<Vec<_>>());
            let in_folder = |word: &str| {
                let prefix = if word.contains('.') { "@" } else { "" };
                format!("{prefix}{} ", word.replace(',', ",@"))
            };
            let words = command.strip_prefix("$ kotoba load ").unwrap().split(' ');
            let Loaded { nodes, ends, .. } =
                load_in(dir.path(), &String::from_iter(words.map(in_folder))).expect(command);
            loaded.push((nodes.len(), ends.len()));
        }
    }
    let (nodes, edges): (Vec<_>, Vec<_>) = loaded.into_iter().unzip();
    assert_eq!(nodes, [3, 3, 2, 2, 2, 2, 2, 3, 3, 2, 2]);
    assert_eq!(edges, [2, 2, 1, 1, 1, 1, 1, 0, 0, 0, 1]);
}
