//! The small social network of `../shared/ldbc-mini`, loaded through Cypher and asked before and after its updates.
//! These are not LDBC Benchmark Results.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use kotoba_cypher::Cell;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::Bolt;
use serde_json::{Value as Json, json};

use super::with_cluster;

const ROWS_AT_ONCE: usize = 1_000;
const INTEGERS: [&str; 7] = [
    "id",
    "creationDate",
    "birthday",
    "length",
    "joinDate",
    "classYear",
    "workFrom",
];

#[test]
#[ignore = "takes minutes: make soak runs it"]
fn a_social_network_is_loaded_and_answers_as_stored_before_and_after_its_updates() {
    let Some(folder) = kotoba_testing::shared("ldbc-mini") else {
        return;
    };
    let statements = include_str!("ldbc.cypher").split("\n// ").skip(1);
    let statements = BTreeMap::from_iter(statements.map(|part| part.split_once('\n').unwrap()));
    with_cluster(3, "16", |address, _| {
        let mut bolt = Bolt::connect(address);
        let size = "RETURN COUNT { () }, COUNT { ()-->() }";
        load(&mut bolt, &folder);
        assert_eq!(bolt.query(size), "34735, 70842");
        ask(&mut bolt, &folder.join("answers"), &statements);
        update(&mut bolt, &folder, &statements);
        assert_eq!(bolt.query(size), "37485, 85660");
        ask(&mut bolt, &folder.join("answers_after_updates"), &statements);
        assert_eq!(
            bolt.query("CALL kotoba.checkIndexes() YIELD missing, surplus RETURN sum(missing + surplus)"),
            "0"
        );
    });
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::from_iter(fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()));
    files.sort();
    files
}

fn run(bolt: &mut Bolt, text: &str, parameters: BTreeMap<String, Value>) -> Vec<Vec<Cell>> {
    bolt.table(text, &parameters)
        .unwrap_or_else(|failure| panic!("{text}: {}", failure.message))
        .1
}

/// The one that has the constraint.
fn label(kind: &str) -> String {
    match kind {
        "post" | "comment" => "Message".to_owned(),
        other => other[..1].to_uppercase() + &other[1..],
    }
}

fn load(bolt: &mut Bolt, folder: &Path) {
    for kind in ["post", "person", "forum", "tag", "tagclass", "place", "organisation"] {
        assert_eq!(
            bolt.query(&format!(
                "CREATE CONSTRAINT FOR (n:{}) REQUIRE n.id IS UNIQUE",
                label(kind)
            )),
            ""
        );
    }
    let files = [files(&folder.join("data/static")), files(&folder.join("data/dynamic"))].concat();
    for (what, ends) in [("nodes", 1), ("relationships", 2)] {
        let (began, mut count) = (Instant::now(), 0);
        for file in &files {
            let text = match Vec::from_iter(file.file_stem().unwrap().to_str().unwrap().split('_'))[..] {
                [kind, _, _] if ends == 1 => {
                    format!("MERGE (n:{} {{id: row[0]}}) SET n += row[1], n:{kind}", label(kind))
                }
                [from, verb, to, _, _] if ends == 2 => format!(
                    "MATCH (a:{} {{id: row[0]}}), (b:{} {{id: row[1]}}) MERGE (a)-[r:{verb}]->(b) SET r = row[2]",
                    label(from),
                    label(to)
                ),
                _ => continue,
            };
            for rows in rows_of(file, ends).chunks(ROWS_AT_ONCE) {
                run(
                    bolt,
                    &format!("UNWIND $rows AS row {text}"),
                    [("rows".to_owned(), Value::List(rows.to_vec()))].into(),
                );
                count += rows.len();
            }
        }
        eprintln!(
            "{count} {what}: {:.0} a second",
            count as f64 / began.elapsed().as_secs_f64()
        );
    }
}

/// Of each line so many ids, and a map of the rest.
fn rows_of(file: &Path, ids: usize) -> Vec<Value> {
    let text = fs::read_to_string(file).unwrap();
    let (header, lines) = text.split_once('\n').unwrap();
    let integer = |field: &str| Value::Integer(field.parse().unwrap());
    let row = |line: &str| {
        let fields = header
            .split('|')
            .zip(line.split('|'))
            .skip(ids)
            .filter(|(_, field)| !field.is_empty());
        let property = |(name, field): (&str, &str)| {
            (
                name.to_owned(),
                if INTEGERS.contains(&name) {
                    integer(field)
                } else {
                    field.into()
                },
            )
        };
        Value::List(
            line.split('|')
                .take(ids)
                .map(integer)
                .chain([Value::Map(fields.map(property).collect())])
                .collect(),
        )
    };
    lines.lines().map(row).collect()
}

fn update(bolt: &mut Bolt, folder: &Path, statements: &BTreeMap<&str, &str>) {
    let streams = ["person", "forum"]
        .map(|name| fs::read_to_string(folder.join(format!("updates/updateStream_0_0_{name}.csv"))).unwrap());
    let mut lines = Vec::from_iter(
        streams
            .iter()
            .flat_map(|stream| stream.lines())
            .map(|line| Vec::from_iter(line.split('|'))),
    );
    lines.sort_by_key(|fields| fields[0].parse::<i64>().unwrap());
    for fields in lines {
        let values = fields[3..]
            .iter()
            .map(|field| if field.is_empty() { Value::Null } else { (*field).into() });
        let kind = if fields[2] == "3" { "2" } else { fields[2] };
        run(
            bolt,
            statements[format!("U{kind}").as_str()],
            [("f".to_owned(), Value::List(values.collect()))].into(),
        );
    }
}

fn ask(bolt: &mut Bolt, folder: &Path, statements: &BTreeMap<&str, &str>) {
    for (name, text) in statements.iter().filter(|(name, _)| name.starts_with('I')) {
        let stored: Json =
            serde_json::from_str(&fs::read_to_string(folder.join(format!("{name}.json"))).unwrap()).unwrap();
        let (began, bindings) = (Instant::now(), stored["bindings"].as_array().unwrap());
        let sorted = |mut rows: Json| {
            for row in rows.as_array_mut().unwrap() {
                for (column, cell) in stored["columns"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .zip(row.as_array_mut().unwrap())
                {
                    if stored["unordered_lists"].as_array().unwrap().contains(&column["name"]) {
                        cell.as_array_mut().unwrap().sort_by_key(Json::to_string);
                    }
                }
            }
            rows
        };
        for binding in bindings {
            let value = |json: &Json| {
                json.as_i64()
                    .map_or_else(|| json.as_str().unwrap().into(), Value::Integer)
            };
            let parameters = binding["params"]
                .as_object()
                .unwrap()
                .iter()
                .map(|(name, json)| (name.clone(), value(json)));
            let rows = run(bolt, text, parameters.collect())
                .into_iter()
                .map(|row| to_json(&Cell::List(row)));
            assert_eq!(
                sorted(rows.collect()),
                sorted(binding["rows"].clone()),
                "{name} {}",
                binding["params"]
            );
        }
        eprintln!("{name}: {:.1?}", began.elapsed() / bindings.len() as u32);
    }
}

fn to_json(cell: &Cell) -> Json {
    match cell {
        Cell::List(cells) => cells.iter().map(to_json).collect(),
        Cell::Value(Value::Null) => Json::Null,
        Cell::Value(Value::Boolean(boolean)) => json!(boolean),
        Cell::Value(Value::Integer(integer)) => json!(integer),
        Cell::Value(Value::Float(float)) => json!(float),
        Cell::Value(Value::String(text)) => json!(text),
        other => panic!("{other:?}"),
    }
}
