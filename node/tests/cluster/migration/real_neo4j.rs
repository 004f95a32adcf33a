//! Follows `docs/from-neo4j.md` in both directions with real servers. `make soak PARTS=migration` runs these tests.

use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{ended, kotoba, stderr};
use kotoba_harness::wait::run;

use super::{add_many, assert_same_content, assert_says, fill, migrate, rows, survives_kills};
use crate::neo4j::Neo4j;

#[test]
#[ignore = "starts Neo4j"]
fn a_graph_moves_from_neo4j_5_and_back() {
    moves_in_both_directions("5.26.30");
}

#[test]
#[ignore = "starts Neo4j"]
fn a_graph_moves_from_neo4j_2026_and_back() {
    moves_in_both_directions("2026.08.1");
}

#[test]
#[ignore = "starts Neo4j"]
fn the_printed_statements_install_the_triggers_of_apoc() {
    let home = tempfile::tempdir().unwrap();
    let settings = "apoc.trigger.enabled=true\napoc.trigger.refresh=100\n";
    std::fs::create_dir(home.path().join("conf")).unwrap();
    std::fs::write(home.path().join("conf/apoc.conf"), settings).unwrap();
    if let Some(source) = Neo4j::start("5.26.30", home.path()) {
        run(super::prints_triggers_and_jobs(source.bolt, "USE system "));
    }
}

fn moves_in_both_directions(version: &str) {
    let folder = tempfile::tempdir().unwrap();
    let Some(source) = Neo4j::start(version, &folder.path().join("source")) else {
        return;
    };
    fill(source.bolt);
    run(the_shell_does_not_take_neo4j_for_a_member(&source));
    let mut import = Neo4j::admin(version, &folder.path().join("back"));
    run(async {
        let copy = super::moves_every_value_and_finds_later_differences(source.bolt).await;
        let exported = ended(kotoba(&copy, folder.path(), ["export", "graph"])).await;
        let said = stderr(&exported);
        assert_says(&said, &["empty lists, which neo4j-admin leaves out: 2"]);
        let (_, arguments) = said.split_once("\n  neo4j-admin ").unwrap();
        import
            .args(arguments.split_whitespace())
            .current_dir(folder.path().join("graph"));
    });
    let imported = import.output().unwrap();
    assert!(imported.status.success(), "{imported:?}");
    let back = Neo4j::start(version, &folder.path().join("back")).unwrap();
    let schema = std::fs::read_to_string(folder.path().join("graph/schema.cypher")).unwrap();
    for statement in schema.lines().chain(["CALL db.awaitIndexes()"]) {
        rows(back.bolt, statement);
    }
    rows(back.bolt, "MATCH (a:Value {n: 43})-[r]->() SET a.v = [], r.v = []");
    assert_same_content(source.bolt, back.bolt);
    drop(back);

    add_many(source.bolt);
    run(survives_kills(source.bolt, false));
    run(survives_kills(source.bolt, true));
    run(names_what_cannot_move(&source));
}

/// Neo4j has the port that the shell derives from the client port of a member.
async fn the_shell_does_not_take_neo4j_for_a_member(neo4j: &Neo4j) {
    let cluster = Cluster::of(1).await;
    let absent_member = format!("{}:7700", neo4j.bolt.ip());
    let output = ended(kotoba(&cluster, ".".as_ref(), ["shell", "--cluster", &absent_member])).await;
    assert_says(&stderr(&output), &["is not KotobaDB"]);
}

async fn names_what_cannot_move(source: &Neo4j) {
    let text = "reduce(text = 'x', i IN range(1, 21) | text + text)";
    rows(
        source.bolt,
        &format!("CREATE (:Large {{n: 0, text: {text}, list: range(1, 70000)}})"),
    );
    let options = "OPTIONS {indexConfig: {`fulltext.analyzer`: 'sorani'}}";
    rows(
        source.bolt,
        &format!("CREATE FULLTEXT INDEX sorani FOR (a:Large) ON EACH [a.title] {options}"),
    );
    let target = Cluster::of(1).await;
    let problems = [
        "(Large): property text holds 2097152 bytes",
        "(Large): property list has a list or map of 70000",
        "lacks the analyzer sorani",
        "these users of Neo4j are not moved: neo4j",
    ];
    assert_says(&migrate(source.bolt, &target, &[]).await.unwrap_err(), &problems);
    assert_says(
        &migrate(source.bolt, &target, &["--skip-unsupported"]).await.unwrap(),
        &problems,
    );
    assert_eq!(
        rows(target.bolt(1), "MATCH (a:Large) RETURN keys(a)"),
        rows(source.bolt, "RETURN ['n']")
    );
    migrate(source.bolt, &target, &["--verify-only"]).await.unwrap_err();
}
