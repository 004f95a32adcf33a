//! What scripts use of the program `kotoba` and scrapers of `/metrics`: commands, flags, variables, settings, exit codes, the
//! fields of its JSON. Each release has a list of it, and this build has to have all that is in them.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use kotoba_harness::member::{Ports, program};
use kotoba_harness::wait::run;
use serde_json::Value;

use crate::cluster::{Cluster, MEMBERS};
use crate::facts::{of_help, of_metrics};
use crate::lists::nothing_is_missing;
use crate::releases::{folder, this_build};

#[test]
fn every_command_flag_variable_and_setting_of_released_builds_is_still_there() {
    nothing_is_missing(&folder(), "commands.txt", &commands(&this_build()));
}

#[test]
fn every_json_field_exit_code_and_metric_of_released_builds_is_still_there() {
    run(async {
        nothing_is_missing(&folder(), "outputs.txt", &outputs(&this_build()).await);
    });
}

fn commands(build: &Path) -> BTreeSet<String> {
    let mut facts = of_help(|| program(build), "kotoba");
    let table = program(build).args(["config", "--table"]).output().unwrap();
    let table = String::from_utf8(table.stdout).unwrap();
    for row in table.lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<&str> = row
            .split(" | ")
            .map(|cell| cell.trim_matches(['|', ' ', '`']))
            .collect();
        let [key, flag, variable, default, ..] = cells[..] else {
            panic!("not a setting: {row}");
        };
        facts.insert(format!("setting {key}: {flag}, {variable}, {default} by default"));
    }
    facts
}

/// Commands as scripts give them; a name in braces stands for the id that an earlier one printed.
const SCRIPT: &[(&str, &str)] = &[
    (
        "a",
        "node create -l Person -p name=Ada -p age:int=36 -p f:float=0.5 -p langs:string[]=en;fr -o json",
    ),
    ("b", "node create --label Person --property name=Charles --output json"),
    (
        "e",
        "edge create KNOWS {a} {b} --property since:date=1833-06-05 -o json",
    ),
    ("", "node get {a} {b} -o json"),
    ("", "node get {a}"),
    (
        "",
        "node update {a} -p age:int=37 --add-label Author --remove-property f -o json",
    ),
    ("", "node history {a} -o json"),
    ("", "node find --label Person --where name=Ada -o json"),
    ("", "node find -l Person --order-by name --limit 1 -o json"),
    ("", "node find -l Person --count -o json"),
    ("", "node find --all -o json"),
    ("", "edge get {e} -o json"),
    ("", "edge update {e} -p since:int=1834 -o json"),
    ("", "edge history {e} -o json"),
    ("", "edge list {a} --direction out --type KNOWS -o json"),
    ("", "edge list --count -o json"),
    ("", "traverse {a} --type KNOWS --max-depth 2 -o json"),
    ("", "path {a} {b} -o json"),
    ("", "node delete {a} -o json"),
    ("", "edge delete {e} -o json"),
    ("", "node delete {a} --detach -o json"),
    ("", "node get {a} -o json"),
    ("", "node get"),
    ("", "node get word"),
    (
        "",
        "load --nodes people.csv=Person --relationships knows.csv=KNOWS --not-resumable -o json",
    ),
    ("", "load --nodes people.csv=Person --dry-run -o json"),
    ("", "load --nodes missing.csv=Person"),
    ("", "bench mixed --clients 2 --duration-s 1 --nodes 20 -o json"),
    ("", "status -o json"),
    ("", "status --partitions -o json"),
    ("", "health -o json"),
    ("", "member list -o json"),
    ("", "member cancel-drain 1 -o json"),
    ("", "rebalance --dry-run -o json"),
    ("", "rebalance --wait -o json"),
    ("", "events --after 0 --limit 3 -o json"),
    ("", "who-am-i {peer} -o json"),
    ("", "query --file index.cypher -o json"),
    ("", "query --file await.cypher"),
    ("", "query --file people.cypher --param least=1 -o json"),
    ("", "query --file people.cypher --param least=1 --csv"),
    ("", "query nonsense"),
    ("", "index list -o json"),
    ("", "index check -o json"),
    ("", "export exported -o json"),
    ("", "backup create store --verify -o json"),
    ("", "backup list store -o json"),
    ("", "backup verify store -o json"),
    ("", "backup drill store -o json"),
    ("", "backup prune store --keep 1 --dry-run -o json"),
    ("", "restore store"),
    ("", "upgrade status -o json"),
    ("", "upgrade finish -o json"),
    ("", "index repair -o json"),
    ("", "region list -o json"),
    ("", "scale --replication-factor 3 --wait -o json"),
    ("", "scale --partitions 16 --wait -o json"),
    ("", "changes enable -o json"),
    ("", "node update {b} -p age:int=41"),
    ("", "edge create KNOWS {b} {b}"),
    ("", "changes --after earliest --no-wait -o json"),
    ("", "changes disable -o json"),
    ("", "read-only on -o json"),
    ("", "read-only off -o json"),
    ("", "follow status -o json"),
    ("", "access -o json"),
    ("", "query --file shop.cypher"),
    ("", "query --file product.cypher --database shop -o json"),
    ("", "node find --all --database shop -o json"),
    ("", "node find --all --database missing"),
    ("", "export tables --database shop --format parquet -o json"),
    ("", "backup create shop-store --database shop -o json"),
    ("", "restore shop-store --database shop --as copy -o json"),
    ("", "user set ada --role reader -o json"),
    ("", "user list -o json"),
    (
        "",
        "issuer set corp --url https://login.example --audience graph --map staff=reader --bind a=ada -o json",
    ),
    ("", "issuer list -o json"),
    ("", "issuer remove corp -o json"),
    ("", "user remove ada -o json"),
    ("", "cert ca authority"),
    ("", "cert member authority tls"),
    ("", "cert user authority job job"),
    ("", "cert issuer authority sync corp"),
    ("", "config"),
    ("", "completion bash"),
    ("", "status --cluster {nobody} --timeout-s 1"),
];

/// The files that the script reads.
const FILES: &[(&str, &str)] = &[
    ("people.csv", "id:ID,name\n1,Mira\n2,Otto\n"),
    ("knows.csv", ":START_ID,:END_ID,since:int\n1,2,2020\n"),
    ("index.cypher", "CREATE INDEX FOR (p:Person) ON (p.name)"),
    ("await.cypher", "CALL db.awaitIndexes()"),
    ("shop.cypher", "CREATE DATABASE shop"),
    (
        "product.cypher",
        "CREATE (p:Product {id: uuid(), embedding: vector([1], 1, INTEGER8)}) RETURN p",
    ),
    (
        "people.cypher",
        "MATCH path = (p:Person)-[k:KNOWS]->() WHERE k.since >= $least RETURN p, k, path",
    ),
];

/// Runs the script, then scrapes all members.
async fn outputs(build: &Path) -> BTreeSet<String> {
    let cluster = Cluster::of(build).await;
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in FILES {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let mut names = vec![
        ("peer", cluster.ports[0].peer.to_string()),
        ("nobody", Ports::free().client.to_string()),
    ];
    let mut facts = BTreeSet::new();
    for (name, line) in SCRIPT {
        let filled = names.iter().fold((*line).to_owned(), |line, (name, value)| {
            line.replace(&format!("{{{name}}}"), value)
        });
        let mut command = program(build);
        command
            .current_dir(folder.path())
            .env("KOTOBA_CLUSTER", cluster.addresses());
        let said = command.args(filled.split(' ')).output().unwrap();
        facts.insert(format!("kotoba {line}: exits with {}", said.status.code().unwrap()));
        let text = String::from_utf8(said.stdout).unwrap();
        for object in text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()) {
            fields(&format!("kotoba {line}: "), &object, &mut facts);
            if !name.is_empty() {
                names.push((name, object["id"].to_string()));
            }
        }
    }
    for at in 0..MEMBERS {
        facts.extend(of_metrics(&cluster.member(at).probe("/metrics").await));
    }
    facts
}

/// The type of each field, `.a.b[].c number`.
pub fn fields(path: &str, value: &Value, facts: &mut BTreeSet<String>) {
    let kind = match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(values) => {
            for value in values {
                fields(&format!("{path}[]"), value, facts);
            }
            "array"
        }
        Value::Object(entries) => {
            for (key, value) in entries {
                fields(&format!("{path}.{key}"), value, facts);
            }
            "object"
        }
    };
    facts.insert(format!("{path} {kind}"));
}
