//! A transaction conflicts only with changes of what it has read, and commits if those change none of its results.

use kotoba_harness::wait::run;

use super::locks::with_counters;
use super::transactions::commit;

#[test]
fn a_transaction_commits_at_a_newer_snapshot_with_the_values_that_its_client_saw() {
    run(async {
        let (_cluster, [mut one, mut other, _]) = with_counters().await;
        one.begin();
        let created = one.query("CREATE (e:Event {at: timestamp(), key: randomUUID()}) RETURN id(e), e.at, e.key");
        assert_eq!(one.query("MATCH (c:C {id: 0}) SET c.n = c.n + 1"), "");
        assert_eq!(other.query("MATCH (c:C {id: 0}) SET c.n = 10"), "");
        assert_eq!(commit(&mut one), "committed");
        assert_eq!(other.query("MATCH (c:C {id: 0}) RETURN c.n"), "11");
        assert_eq!(other.query("MATCH (e:Event) RETURN id(e), e.at, e.key"), created);
    });
}

#[test]
fn a_transaction_fails_if_any_part_of_a_result_would_differ() {
    run(async {
        let (_cluster, [mut one, mut other, _]) = with_counters().await;
        other.query("MATCH (c:C {id: 0}) CREATE (c)-[:T {n: 0}]->(c)");
        for ending in [
            "RETURN c.n",
            "RETURN c",
            "RETURN r",
            "RETURN p",
            "RETURN [{n: c.n}]",
            "RETURN duration({days: c.n})",
            "UNWIND range(0, c.n) AS i CREATE ()",
        ] {
            one.begin();
            one.query(&format!("MATCH p = (c:C {{id: 0}})-[r]->() {ending}"));
            assert_eq!(one.query("CREATE (:Seen)"), "");
            assert_eq!(
                other.query("MATCH (c:C {id: 0})-[r]->() SET c.n = c.n + 1, r.n = r.n + 1"),
                ""
            );
            assert_eq!(commit(&mut one), "Outdated", "{ending}");
        }
        assert_eq!(other.query("MATCH (s:Seen) RETURN count(s)"), "0");
    });
}

#[test]
fn only_what_was_read_conflicts() {
    run(async {
        let (cluster, [mut one, mut other, _]) = with_counters().await;
        other.query("MATCH (c:C {id: 0}) UNWIND range(1, 500) AS i CREATE (c)-[:A]->(c)");
        let gateway = cluster.running(1).gateway().unwrap();
        let count = "MATCH (c:C) RETURN count(c)";
        for (read, write, conflicts) in [
            (count, "CREATE (:Other)", false),
            (
                "MATCH (:C {id: 0})-[r]->() RETURN type(r) LIMIT 1",
                "MATCH (c:C {id: 0}) CREATE (c)-[:Z]->(c)",
                false,
            ),
            (count, "CREATE (:C)", true),
        ] {
            let retried = gateway.outcomes().retried.get();
            one.begin();
            one.query(read);
            one.query("CREATE (:Seen)");
            assert_eq!(other.query(write), "");
            assert_eq!(
                commit(&mut one),
                if conflicts { "Outdated" } else { "committed" },
                "{write}"
            );
            assert_eq!(gateway.outcomes().retried.get() > retried, conflicts, "{write}");
        }
    });
}
