//! Any label, type, key or text returns unchanged from a script of `apoc.export.cypher`.

use std::collections::BTreeMap;

use kotoba_graph::cell::Cell;
use kotoba_graph::quoting::quoted;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::wait::run;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

const NODES: i64 = 60;
/// Names and texts are made of these pieces, which mean something to a parser or to a shell.
const PIECES: [&str; 26] = [
    "a",
    "u",
    "0060",
    "é",
    "😀",
    " ",
    "`",
    "\\",
    "\\u",
    "\\u0060",
    "\\u005C",
    "\\U00000060",
    "\\u0027",
    "'",
    "\"",
    ";",
    "\n",
    "\r",
    "\t",
    "//",
    "/*",
    ":commit",
    "$rows",
    "}}] AS row ",
    "FOR",
    "\u{2028}",
];

/// The options of every kind of script. Without the last option, a script that merges joins parallel relationships.
const OPTIONS: [&str; 5] = [
    "",
    "format: 'plain',",
    "useOptimizations: {type: 'NONE'},",
    "useOptimizations: {type: 'UNWIND_BATCH_PARAMS'},",
    "cypherFormat: 'updateAll', multipleRelationshipsWithType: true,",
];

#[test]
fn random_names_and_texts_return_unchanged_from_every_kind_of_script() {
    run(async {
        let source = Cluster::of(1).await;
        let bolt = &mut Bolt::connect(source.bolt(1));
        create_awkward_graph(bolt);
        let folder = tempfile::tempdir().unwrap();
        for options in OPTIONS {
            std::fs::write(folder.path().join("script.cypher"), script(bolt, options)).unwrap();
            let target = Cluster::of(1).await;
            let output = ended(kotoba(&target, folder.path(), ["query", "--file", "script.cypher"])).await;
            assert!(output.status.success(), "{options}: {}", stderr(&output));
            assert_eq!(facts(&mut Bolt::connect(target.bolt(1))), facts(bolt), "{options}");
        }
    });
}

fn awkward_text(random: &mut StdRng) -> String {
    let pieces = random.random_range(1..=4);
    String::from_iter((0..pieces).map(|_| *PIECES.choose(random).unwrap()))
}

/// Creates nodes, parallel relationships and constraints. Only the constraints have their names in the text of a statement.
pub fn create_awkward_graph(bolt: &mut Bolt) {
    let random = &mut StdRng::seed_from_u64(1);
    let statement = "CREATE (n:$($label) {i: $i}) SET n[$key] = $text
        WITH n UNWIND [1, 2] AS copy CREATE (n)-[r:$($type) {i: 2 * $i + copy}]->(n) SET r[$key] = [$text]";
    for number in 0..NODES {
        let [label, edge_type, key, text, name] = [(); 5].map(|()| awkward_text(random));
        if number % 10 == 0 {
            // Neo4j removes the blanks around the name of a constraint.
            let name = format!("{number}{name}.");
            let [name, label, key] = [&name, &label, &key].map(|name| quoted(name));
            let constraint = format!("CREATE CONSTRAINT {name} FOR (n:{label}) REQUIRE n.{key} IS UNIQUE");
            assert_eq!(bolt.query(&constraint), "");
        }
        let texts = [("label", label), ("type", edge_type), ("key", key), ("text", text)];
        let mut parameters = BTreeMap::from(texts.map(|(name, text)| (name.to_owned(), Value::String(text))));
        parameters.insert("i".to_owned(), Value::Integer(number));
        bolt.table(statement, &parameters).unwrap();
    }
}

pub fn script(bolt: &mut Bolt, options: &str) -> String {
    let call = format!("CALL apoc.export.cypher.all(null, {{{options} stream: true}}) YIELD cypherStatements");
    let (_, rows) = bolt.table(&call, &BTreeMap::new()).unwrap();
    String::from_iter(rows.iter().map(|row| match &row[0] {
        Cell::Value(Value::String(text)) => text.as_str(),
        other => panic!("{other:?} is not a string"),
    }))
}

/// Returns everything that a graph and its constraints consist of, in a form that Neo4j gives too.
pub fn facts(bolt: &mut Bolt) -> Vec<String> {
    let statements = [
        "MATCH (n) RETURN n.i, labels(n), properties(n)",
        "MATCH (a)-[r]->(b) RETURN a.i, type(r), properties(r), b.i",
        "SHOW CONSTRAINTS YIELD name, labelsOrTypes, properties",
    ];
    let rows = statements.map(|statement| bolt.table(statement, &BTreeMap::new()).unwrap().1);
    let mut facts = Vec::from_iter(rows.iter().flatten().map(|row| format!("{row:?}")));
    assert!(facts.len() > 3 * NODES as usize, "{facts:#?}");
    facts.sort();
    facts
}
