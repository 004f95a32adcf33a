//! Files as programs and people save them: each gives what a clean one gives, or a message that names the cause and the line.

use std::fmt::Write as _;
use std::io::Write as _;
use std::path::Path;

use kotoba_proto::value::to_json;
use tempfile::TempDir;

use super::tests::{Memory, files, pipeline};
use super::*;

/// Loads files by the arguments of the command line; gives all nodes and relationships, or what went wrong.
async fn loaded(dir: &TempDir, nodes: &[&str], relationships: &[&str], dialect: Dialect) -> Result<String, String> {
    let at = |argument: &&str| dir.path().join(argument).display().to_string();
    let (nodes, relationships): (Vec<_>, Vec<_>) =
        (nodes.iter().map(at).collect(), relationships.iter().map(at).collect());
    let plan = Plan::of_headers(&nodes, &relationships, None, &dialect).map_err(|error| error.to_string())?;
    graph_of(plan).await
}

async fn graph_of(plan: Plan) -> Result<String, String> {
    let memory = Memory::default();
    let loaded = pipeline(&memory, 100, 0).run(plan).await;
    loaded.map_err(|error| error.to_string())?;
    let mut text = String::new();
    let mut nodes = memory.nodes();
    // Batches come in any order.
    nodes.sort_by_key(|node| node.properties.get("id").map(|id| to_json(id).to_string()));
    for node in nodes {
        let properties = node
            .properties
            .iter()
            .map(|(key, value)| format!("{key}={}", to_json(value)));
        writeln!(
            text,
            "{} {}",
            node.labels.join(":"),
            properties.collect::<Vec<_>>().join(" ")
        )
        .unwrap();
    }
    for (source, target) in memory.ends() {
        writeln!(text, "{source} -> {target}").unwrap();
    }
    Ok(text)
}

async fn one_file(text: &str) -> Result<String, String> {
    loaded(&files(&[("f.csv", text)]), &["f.csv=P"], &[], Dialect::default()).await
}

#[tokio::test]
async fn a_list_is_one_whatever_divides_columns() {
    for text in ["id:ID,l:string[]\n1,a;b\n", "id:ID;l:string[]\n1;\"a;b\"\n"] {
        assert_eq!(
            one_file(text).await.as_deref(),
            Ok("P id=\"1\" l=[\"a\",\"b\"]\n"),
            "{text}"
        );
    }
}

const CLEAN: &str = "P id=\"1\" name=\"Mira\"\nP id=\"2\" name=\"Otto\"\n";

#[tokio::test]
async fn ordinary_forms_of_a_file_give_the_same_graph() {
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
        assert_eq!(one_file(text).await.as_deref(), Ok(CLEAN), "{form}");
    }
}

#[tokio::test]
async fn what_cannot_be_meant_is_told_with_its_cause_and_its_line() {
    for (text, told) in [
        (
            "id:ID,note\n1,ok\n2,\"5 o'clock\n3,tea\n",
            "f.csv:3: a quote opens before \"5 o'clock\"",
        ),
        ("id:ID,text\n1,\"3\" pipe\"\n", "f.csv:2: \"pipe"),
        ("1,Mira,T\n2,Otto,T\n", "holds values instead of column names"),
        (
            "id:ID,name\n1,Mira\nid:ID,name\n2,Otto\n",
            "f.csv:3: this line repeats the header",
        ),
        (
            "id:ID,name,name\n1,Mira,Maria\n",
            "two columns set the property \"name\"",
        ),
        ("id:ID,name\n1,Mira,T\n", "f.csv:2: 3 fields where the header has 2"),
        (",name\n0,Mira\n", "f.csv:2: column 1 has no name, and holds \"0\""),
        ("", "the file is empty"),
    ] {
        let error = one_file(text).await.unwrap_err();
        assert!(error.contains(told), "{text:?}: {error}");
    }
    let long = one_file(&format!("id:ID,text\n1,a\n2,{}\n", "x".repeat(1_100_000))).await;
    assert!(long.unwrap_err().contains("f.csv:3: property text holds"));
}

#[tokio::test]
async fn one_header_may_stand_for_many_files() {
    let dir = files(&[
        ("h.csv", "id:ID,name\n"),
        ("part-1.csv", "1,Mira\n"),
        ("part-2.csv", "id:ID,name\n2,Otto\n"),
    ]);
    let parts = format!("h.csv,{}/part-*.csv=P", dir.path().display());
    assert_eq!(
        loaded(&dir, &[&parts], &[], Dialect::default()).await.as_deref(),
        Ok(CLEAN)
    );
}

#[tokio::test]
async fn a_pipe_is_read_once_and_to_its_end() {
    let dir = tempfile::tempdir().unwrap();
    let pipe = dir.path().join("f.csv");
    rustix::fs::mkfifoat(rustix::fs::CWD, &pipe, rustix::fs::Mode::RWXU).unwrap();
    let writer = std::thread::spawn(move || {
        let mut pipe = std::fs::File::create(pipe).unwrap();
        let rows: String = (0..30_000).map(|id| format!("{id}\n")).collect();
        pipe.write_all(format!(":ID\n{rows}").as_bytes()).unwrap();
    });
    let graph = loaded(&dir, &["f.csv=P"], &[], Dialect::default()).await.unwrap();
    writer.join().unwrap();
    assert_eq!(graph.lines().count(), 30_000);
}

#[tokio::test]
async fn files_in_other_encodings_are_read_or_say_what_to_do() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("f.csv"), b"id:ID,name\n1,M\xfcller\n").unwrap();
    let error = loaded(&dir, &["f.csv=P"], &[], Dialect::default()).await.unwrap_err();
    assert!(error.contains("f.csv:2:") && error.contains("--encoding"), "{error}");
    let windows = Dialect {
        encoding: Some(encoding_rs::WINDOWS_1252),
        ..Dialect::default()
    };
    assert_eq!(
        loaded(&dir, &["f.csv=P"], &[], windows).await.as_deref(),
        Ok("P id=\"1\" name=\"Müller\"\n")
    );
    let wrong = Dialect {
        encoding: Some(encoding_rs::GBK),
        ..Dialect::default()
    };
    std::fs::write(dir.path().join("f.csv"), b"id:ID,name\n1,a\xff\xff\n").unwrap();
    let error = loaded(&dir, &["f.csv=P"], &[], wrong).await.unwrap_err();
    assert!(error.contains("f.csv:2: the text is not in the encoding"), "{error}");
}

#[tokio::test]
async fn utf_16_without_a_byte_order_mark_needs_its_encoding() {
    let dir = files(&[("h.csv", "id:ID\n")]);
    let second_file = format!("h.csv,{}/f.csv=P", dir.path().display());
    for (text, argument) in [("id:ID\n1\n", "f.csv=P"), ("1\n", &second_file)] {
        for encoding in [encoding_rs::UTF_16LE, encoding_rs::UTF_16BE] {
            let is_little_endian = encoding == encoding_rs::UTF_16LE;
            let unit = |byte| if is_little_endian { [byte, 0] } else { [0, byte] };
            std::fs::write(dir.path().join("f.csv"), Vec::from_iter(text.bytes().flat_map(unit))).unwrap();
            let error = loaded(&dir, &[argument], &[], Dialect::default()).await.unwrap_err();
            assert!(error.contains("--encoding utf-16le"), "{error}");
            let named = Dialect {
                encoding: Some(encoding),
                ..Dialect::default()
            };
            if argument == "f.csv=P" {
                assert_eq!(loaded(&dir, &[argument], &[], named).await.unwrap(), "P id=\"1\"\n");
            }
        }
    }
}

#[tokio::test]
async fn a_mapping_gives_files_without_a_header_their_columns() {
    let mapping = r#"
        [[nodes]]
        file = "n.csv"
        labels = ["A"]
        id = "id"

        [[relationships]]
        file = "r.csv"
        header = ["from", "to"]
        type = "K"
        start = "A"
        end = "A"
    "#;
    let dir = files(&[
        ("m.toml", mapping),
        ("n.csv", "id\n1\n2\n3\n"),
        ("r.csv", "1,2\n2,3\n3,1\n"),
    ]);
    let plan = Plan::of_mapping(&dir.path().join("m.toml"), Some(dir.path()), &Dialect::default()).unwrap();
    let graph = graph_of(plan).await.unwrap();
    assert!(graph.ends_with("1 -> 2\n2 -> 3\n3 -> 1\n"), "{graph}");
}

/// The value of a file's only field, as JSON.
async fn value(column_type: &str, text: &str, dialect: Dialect) -> Result<String, String> {
    let dir = files(&[("f.csv", &format!(":ID;v:{column_type}\n1;\"{text}\"\n"))]);
    let graph = loaded(&dir, &["f.csv=P"], &[], dialect).await?;
    Ok(graph.trim_start_matches("P v=").trim().replace('"', ""))
}

#[tokio::test]
async fn a_spelling_with_one_meaning_is_read() {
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
            assert_eq!(
                value(column_type, text, Dialect::default()).await.as_deref(),
                Ok(read),
                "{text}"
            );
        }
    }
}

#[tokio::test]
async fn a_spelling_with_two_meanings_names_the_setting_that_reads_it() {
    let german = Dialect {
        decimal: "comma".parse().ok(),
        date_format: field::parse_date_format("%d/%m/%y").ok(),
        nulls: vec!["N/A".to_owned()],
        ..Dialect::default()
    };
    for (column_type, text, setting, read) in [
        ("float", "1.250", "--decimal", "1250.0"),
        ("float", "1,250", "--decimal", "1.25"),
        ("int", "1.000", "--decimal", "1000"),
        ("date", "01/02/03", "--date-format", "2003-02-01"),
        ("localdatetime", "1/2/03 4:05", "--date-format", "2003-02-01T04:05:00"),
        ("int", "N/A", "--null 'N/A'", "P"),
    ] {
        let error = value(column_type, text, Dialect::default()).await.unwrap_err();
        assert!(error.contains("f.csv:2:") && error.contains(setting), "{error}");
        assert_eq!(value(column_type, text, german.clone()).await.as_deref(), Ok(read));
    }
}

#[tokio::test]
async fn nothing_of_a_value_is_dropped_to_make_it_fit() {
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
        let read = value(column_type, text, Dialect::default()).await;
        assert!(
            read.as_ref().is_err_and(|error| error.len() < 500),
            "{text:.40}: {read:?}"
        );
    }
}

#[tokio::test]
async fn one_number_shows_the_decimal_mark_of_its_file() {
    let prices = async |other| one_file(&format!(":ID;p:float\n1;1.250\n2;{other}\n")).await;
    assert_eq!(prices("0,5").await.as_deref(), Ok("P p=1250.0\nP p=0.5\n"));
    assert_eq!(prices("0.5").await.as_deref(), Ok("P p=1.25\nP p=0.5\n"));
    assert!(prices("0,5\n3;0.5").await.unwrap_err().contains("f.csv:4:"));
    assert_eq!(one_file(":ID,p:float\n1,1.250\n").await.as_deref(), Ok("P p=1.25\n"));
}

#[tokio::test]
async fn one_date_shows_whether_day_or_month_comes_first() {
    let dates = async |other| one_file(&format!(":ID,d:date\n1,01/02/2024\n2,{other}\n")).await;
    assert!(dates("13/02/2024").await.unwrap().starts_with("P d=\"2024-02-01\""));
    assert!(dates("2/13/2024").await.unwrap().starts_with("P d=\"2024-01-02\""));
    assert!(dates("02/02/2024").await.unwrap_err().contains("--date-format"));
    assert!(
        dates("13/02/2024\n3,02/13/2024")
            .await
            .unwrap_err()
            .contains("f.csv:4:")
    );
}

#[tokio::test]
async fn arguments_and_ids_of_several_columns_are_those_of_neo4j_admin() {
    let dir = files(&[
        ("n.csv", "id:ID,:ID,:LABEL\naa,11,A; B\nbb,22,\n"),
        ("r.csv", ":START_ID:string,:END_ID,:END_ID\naa11,bb,22\n"),
    ]);
    let named = |name, file| [format!("{name}={}/{file}", dir.path().display())];
    let plan = Plan::of_headers(&named("P", "n.csv"), &named("T", "r.*"), None, &Dialect::default());
    assert_eq!(
        graph_of(plan.unwrap()).await.as_deref(),
        Ok("P:A:B id=\"aa\"\nP id=\"bb\"\naa -> bb\n")
    );
}

#[tokio::test]
async fn a_relationship_in_the_first_line_is_not_taken_for_a_header() {
    let load = async |relationships| {
        let mapping = "nodes = [{ file = 'n.csv', labels = ['A'], id = 'id' }]\n\
                       relationships = [{ file = 'r.csv', type = 'K', start = 'A', end = 'A', end_prefix = 'people/' }]";
        let dir = files(&[("m.toml", mapping), ("n.csv", "id\na\nb\n"), ("r.csv", relationships)]);
        graph_of(Plan::of_mapping(&dir.path().join("m.toml"), Some(dir.path()), &Dialect::default()).unwrap()).await
    };
    assert!(load("a,b\nb,a\n").await.unwrap_err().contains("header = "));
    assert!(load("_from,_to\nb,people/a\n").await.unwrap().ends_with("b -> a\n"));
}

#[test]
fn a_folder_says_what_it_leaves_out() {
    let dir = files(&[("A.CSV", ":ID\n1\n"), ("notes.txt", "x")]);
    let plan = Plan::of_headers(&[], &[], Some(dir.path()), &Dialect::default()).unwrap();
    assert_eq!(plan.nodes.len(), 1);
    assert!(plan.notes[0].contains("notes.txt"), "{:?}", plan.notes);
}

/// The blocks of a page whose first line begins so, each with the rest of that line.
fn blocks<'a>(page: &'a str, kind: &str) -> Vec<(&'a str, &'a str)> {
    let parts = page.split("\n```").collect::<Vec<_>>();
    let of_kind = parts
        .iter()
        .filter_map(|part| part.strip_prefix(kind)?.split_once('\n'));
    of_kind.map(|(name, text)| (name.trim(), text)).collect()
}

#[tokio::test]
async fn the_examples_of_the_manual_load() {
    #[derive(clap::Parser)]
    struct Typed {
        #[command(flatten)]
        load: LoadArgs,
    }
    let manual = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/load.md");
    let manual = std::fs::read_to_string(manual).unwrap();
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
            let is_file = |word: &&str| word.contains('.') && !word.starts_with('-');
            let words = command
                .strip_prefix("$ kotoba ")
                .unwrap()
                .split(' ')
                .map(|word| match is_file(&word) {
                    true => {
                        let at = |name: &str| dir.path().join(name).display().to_string();
                        word.split(',').map(at).collect::<Vec<_>>().join(",")
                    }
                    false => word.to_owned(),
                });
            let args =
                <Typed as clap::Parser>::try_parse_from(words).unwrap_or_else(|error| panic!("{command}: {error}"));
            let plan = args.load.plan().unwrap_or_else(|error| panic!("{command}: {error}"));
            let mut pipeline = pipeline(DryRun::default(), 100, 0);
            pipeline
                .run(plan)
                .await
                .unwrap_or_else(|error| panic!("{command}: {error}"));
            loaded.push(pipeline.summary.totals());
        }
    }
    let graph = "2 nodes, 1 relationships";
    assert_eq!(
        loaded,
        [
            "3 nodes, 2 relationships",
            "3 nodes, 2 relationships",
            graph,
            graph,
            graph,
            graph,
            graph,
            "3 nodes, 0 relationships",
            "3 nodes, 0 relationships",
            "2 nodes, 0 relationships",
            graph
        ]
    );
}
