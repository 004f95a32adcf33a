//! The shape of events, their order within a transaction, and selectors.

use kotoba_harness::bolt::{Bolt, last_word, rows_text};
use kotoba_harness::wait::run;

use super::{after, changes, field, position, recording, text};

fn shown(bolt: &mut Bolt, from: &str, selectors: &str, returned: &str) -> String {
    let statement =
        format!("CALL db.cdc.query($from, {selectors}) YIELD seq, event AS e, metadata AS m RETURN {returned}");
    let rows = bolt.table(&statement, &after(from));
    rows.map_or_else(
        |failure| format!("{}: {}", last_word(&failure), failure.message),
        |(_, rows)| rows_text(&rows),
    )
}

#[test]
fn events_have_neo4js_shape_and_an_order_in_which_they_can_be_replayed() {
    run(async {
        let cluster = recording(1).await;
        let bolt = &mut Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE CONSTRAINT FOR (n:Person) REQUIRE n.name IS NODE KEY");
        bolt.query("CREATE CONSTRAINT FOR (n:Person) REQUIRE n.age IS UNIQUE");
        bolt.query("CREATE CONSTRAINT FOR ()-[r:KNOWS]-() REQUIRE r.since IS RELATIONSHIP KEY");
        let start = position(bolt, "current");
        bolt.query("CREATE (:Person {name: 'Ada', age: 36})-[:KNOWS {since: 1833}]->(:Engine)");
        assert_eq!(
            shown(bolt, &start, "[]", "seq, e.eventType, e.operation"),
            "0, 'n', 'c'; 1, 'n', 'c'; 2, 'r', 'c'"
        );
        assert_eq!(
            shown(
                bolt,
                &start,
                "[{select: 'r'}]",
                "e.type, e.keys, e.start.keys, e.end.labels, e.state.before, e.state.after.properties"
            ),
            "'KNOWS', [{since: 1833}], {Person: [{name: 'Ada'}]}, ['Engine'], null, {since: 1833}"
        );
        assert_eq!(
            shown(
                bolt,
                &start,
                "[{select: 'r'}]",
                "m.captureMode, m.serverId, abs(duration.inSeconds(m.txCommitTime, datetime()).seconds) < 60"
            ),
            "'FULL', 'test-cluster', true"
        );

        let created = position(bolt, "current");
        bolt.query("MATCH (n:Person) SET n.age = 36");
        bolt.query("CREATE INDEX FOR (n:Person) ON (n.town)");
        assert_eq!(changes(bolt, &created).unwrap(), []);
        bolt.query("MATCH (n:Person) SET n:Countess, n.name = 'Lovelace'");
        assert_eq!(
            shown(
                bolt,
                &created,
                "[]",
                "e.operation, e.labels, e.keys, e.state.after.labels, e.state.after.properties.name"
            ),
            "'u', ['Person'], {Person: [{name: 'Ada'}]}, ['Countess', 'Person'], 'Lovelace'"
        );
        let [update] = changes(bolt, &created).unwrap().try_into().unwrap();
        let [id, cid] = ["elementId", "state.after.cid"].map(|path| text(field(&update.event, path)));
        assert_eq!(
            bolt.query("MATCH (n:Person) RETURN elementId(n), cid(n)"),
            format!("'{id}', '{cid}'")
        );

        bolt.query("MATCH (a:Person)-->(e) DETACH DELETE a CREATE (e)-[:USED]->(:Card)");
        assert_eq!(
            shown(bolt, &update.id, "[]", "e.eventType + e.operation, e.start.labels"),
            "'rd', ['Countess', 'Person']; 'nd', null; 'nc', null; 'rc', ['Engine']"
        );

        for (selectors, expected) in [
            ("[{select: 'n', labels: ['Person', 'Countess']}]", "'nu'; 'nd'"),
            (
                "[{select: 'e', operation: 'd'}, {select: 'n', labels: ['Card']}]",
                "'rd'; 'nd'; 'nc'",
            ),
            ("[{select: 'n', operation: 'u', changesTo: ['name']}]", "'nu'"),
            ("[{select: 'n', operation: 'u', changesTo: ['name', 'age']}]", ""),
            ("[{select: 'n', key: {name: 'Ada'}}]", "'nc'; 'nu'"),
            ("[{select: 'n', key: {age: 36}}]", ""),
            ("[{select: 'r', type: 'KNOWS', key: {since: 1833}}]", "'rc'; 'rd'"),
            (
                "[{select: 'r', start: {key: {name: 'Lovelace'}}, end: {labels: ['Engine']}}]",
                "'rd'",
            ),
            (
                &format!("[{{select: 'e', elementId: '{id}', txMetadata: {{}}}}]"),
                "'nc'; 'nu'; 'nd'",
            ),
        ] {
            assert_eq!(
                shown(bolt, &start, selectors, "e.eventType + e.operation"),
                expected,
                "{selectors}"
            );
        }
        for (selectors, words) in [
            ("[{labels: ['Person']}]", "`select` must be"),
            (
                "[{select: 'n'}, {select: 'n', lables: ['Person']}]",
                "selector 2 is invalid: this kind of selector has no field `lables`",
            ),
            ("[{select: 'n', executingUser: 7}]", "must be a string"),
            ("[{select: 'n', txMetadata: 'shop'}]", "must be a map"),
            ("[{select: 'n', labels: 'Person'}]", "list of strings"),
            ("[7]", "must be a map"),
        ] {
            let refusal = shown(bolt, &start, selectors, "seq");
            assert!(
                refusal.starts_with("ProcedureCallFailed") && refusal.contains(words),
                "{refusal}"
            );
        }
    });
}
