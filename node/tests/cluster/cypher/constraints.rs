//! When a violated constraint is reported, and what a constraint that cannot be created leaves behind.

use kotoba_graph::schema::{Schema, State};
use kotoba_harness::bolt::{Bolt, COMMIT, PULL, RUN, last_word, map};
use kotoba_harness::cluster::Cluster;
use kotoba_harness::wait::{ensure, run, until};
use kotoba_state::ids::MemberId;

use super::indexes::CHECK;

const UNIQUE: &str = "CREATE CONSTRAINT u IF NOT EXISTS FOR (n:U) REQUIRE n.k IS UNIQUE";
const VIOLATED: &str = "ConstraintValidationFailed";

fn states_of_rules(cluster: &Cluster) -> Vec<State> {
    let catalogue = cluster.running(1).catalogue.get();
    let schema = Schema::decode(&catalogue.schema.bytes, &[]).unwrap();
    schema.rules.into_iter().map(|rule| rule.state).collect()
}

/// Runs the statements in one transaction. Returns the position and the code of the first failure.
fn in_transaction(bolt: &mut Bolt, statements: &[&str]) -> Result<(), (usize, String)> {
    bolt.begin();
    for (position, text) in statements.iter().enumerate() {
        let table = bolt.table(text, &Default::default());
        table.map_err(|failure| (position, last_word(&failure)))?;
    }
    match bolt.ask(COMMIT, &[]) {
        Ok(_) => Ok(()),
        Err(failure) => Err((statements.len(), last_word(&failure))),
    }
}

/// Starts to create a constraint that the data violates, and waits until it has failed without a client.
async fn abandon_failing_constraint(cluster: &Cluster, bolt: &mut Bolt) {
    let impatient = map([("tx_timeout", 1.into())]);
    until("a constraint that fails after its client has left", || {
        if states_of_rules(cluster).is_empty() {
            bolt.ask(RUN, &[UNIQUE.into(), map([]), impatient.clone()]).unwrap();
            bolt.ask(PULL, &[map([("n", (-1).into())])]).unwrap_err();
        }
        let states = states_of_rules(cluster);
        let has_failed = states.iter().any(|state| matches!(state, State::Failed(_)));
        std::future::ready(ensure(has_failed, || format!("{states:?}")))
    })
    .await;
}

#[test]
fn a_constraint_that_fails_after_its_client_has_left_leaves_nothing_behind() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("UNWIND range(1, 300) AS i CREATE (:U {i: i, k: i % 299})");
        abandon_failing_constraint(&cluster, &mut bolt).await;
        assert_eq!(bolt.query("SHOW CONSTRAINTS YIELD name"), "");
        assert_eq!(bolt.query("SHOW INDEXES YIELD name"), "");
        assert_eq!(bolt.query("CALL db.awaitIndexes()"), "");

        bolt.query("MATCH (n:U {i: 300}) DELETE n");
        assert_eq!(bolt.query(UNIQUE), "");
        assert_eq!(bolt.query("CREATE (:U {k: 1})"), VIOLATED);
        until("the failed constraint is removed", || async {
            let states = states_of_rules(&cluster);
            ensure(states == [State::Online], || format!("{states:?}"))
        })
        .await;
        assert_eq!(bolt.query(CHECK), "1, 0, 0");
    });
}

#[test]
fn the_statement_that_takes_a_unique_value_twice_fails() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query(UNIQUE);
        bolt.query("CREATE CONSTRAINT FOR ()-[r:T]-() REQUIRE r.k IS UNIQUE");
        bolt.query("CREATE (:U {k: 1})-[:T {k: 1}]->(:U {k: 2}), (:Other {k: 1})");
        for statements in [
            &["CREATE (:U {k: 1})"][..],
            &["CREATE (:U {k: 3}), (:U {k: 3.0})"],
            &["CREATE (:U {k: 3})", "CREATE (:U {k: 3})"],
            &["MATCH (n:U {k: 2}) SET n.k = 1"],
            &["MATCH (n:Other) SET n:U"],
            &["MATCH (n:U {k: 1}) SET n.other = 1", "CREATE (:U {k: 1})"],
            &[
                "MATCH (n:U {k: 1}) SET n.k = 3",
                "CREATE (:U {k: 1})",
                "MATCH (n:U {k: 3}) SET n.k = 1",
            ],
            &["CREATE ()-[:T {k: 1}]->()"],
        ] {
            let expected = Err((statements.len() - 1, VIOLATED.to_owned()));
            assert_eq!(in_transaction(&mut bolt, statements), expected, "{statements:?}");
        }
    });
}

#[test]
fn a_transaction_may_take_a_value_that_it_has_freed_and_may_add_a_required_property_later() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        bolt.query("CREATE CONSTRAINT FOR (n:U) REQUIRE n.k IS KEY");
        bolt.query("CREATE (:U {k: 1}), (:U {k: 2})");
        for statements in [
            &["MATCH (n:U {k: 1}) DELETE n", "CREATE (:U {k: 1})"][..],
            &["MATCH (n:U) SET n.k = 3 - n.k"],
            &["MATCH (n:U {k: 1}) SET n.k = 3", "MATCH (n:U {k: 2}) SET n.k = 1"],
            &[
                "CREATE (:U {k: 4})",
                "MATCH (n:U {k: 4}) DELETE n",
                "CREATE (:U {k: 4})",
            ],
            &["CREATE (:U)", "MATCH (n:U) WHERE n.k IS NULL SET n.k = 5"],
        ] {
            assert_eq!(in_transaction(&mut bolt, statements), Ok(()), "{statements:?}");
        }
        assert_eq!(
            in_transaction(&mut bolt, &["CREATE (:U)"]),
            Err((1, VIOLATED.to_owned()))
        );
        assert_eq!(bolt.query("MATCH (n:U) RETURN n.k ORDER BY n.k"), "1; 3; 4; 5");
        assert_eq!(bolt.query(CHECK), "1, 0, 0");
    });
}

#[test]
fn a_value_that_was_freed_or_taken_after_the_snapshot_gives_a_transient_error() {
    run(async {
        let cluster = Cluster::of(1).await;
        let [mut one, mut other] = [1, 1].map(|member| Bolt::connect(cluster.bolt(member)));
        other.query(UNIQUE);
        for frees in ["DELETE n", "SET n.k = 2", "REMOVE n:U"] {
            other.query("MERGE (:U {k: 1})");
            one.begin();
            one.query("MATCH (n:Unrelated) RETURN n");
            assert_eq!(other.query(&format!("MATCH (n:U {{k: 1}}) {frees}")), "");
            assert_eq!(one.query("CREATE (:U {k: 1})"), "Outdated", "{frees}");
            assert_eq!(in_transaction(&mut one, &["CREATE (:U {k: 1})"]), Ok(()));
        }

        one.begin();
        assert_eq!(one.query("CREATE (:U {k: 7})"), "");
        assert_eq!(other.query("CREATE (:U {k: 7})"), "");
        assert_eq!(last_word(&one.ask(COMMIT, &[]).unwrap_err()), "Outdated");
    });
}

/// Neo4j Community has no such constraints, so the oracle cannot judge them.
#[test]
fn a_constraint_on_a_type_holds_for_old_and_new_values() {
    run(async {
        let cluster = Cluster::of(1).await;
        let mut bolt = Bolt::connect(cluster.bolt(1));
        let create = "CREATE CONSTRAINT typed FOR (n:T) REQUIRE n.v IS :: INTEGER | LIST<STRING NOT NULL>";
        bolt.query("CREATE (:T {v: 1.5}), (:Other {v: 1.5})");
        assert_eq!(bolt.query(create), "ConstraintCreationFailed");
        bolt.query("MATCH (n:T) SET n.v = 1");
        assert_eq!(bolt.query(create), "");
        assert_eq!(
            bolt.query("SHOW CONSTRAINTS YIELD type, propertyType"),
            "'NODE_PROPERTY_TYPE', 'INTEGER | LIST<STRING NOT NULL>'"
        );
        for allowed in [
            "CREATE (:T)",
            "CREATE (:T {v: 2})",
            "CREATE (:T {v: ['a']})",
            "CREATE (:T {v: []})",
        ] {
            assert_eq!(bolt.query(allowed), "", "{allowed}");
        }
        for refused in [
            "CREATE (:T {v: 'a'})",
            "CREATE (:T {v: [1]})",
            "MATCH (n:T {v: 1}) SET n.v = 1.0",
            "MATCH (n:Other) SET n:T",
        ] {
            assert_eq!(bolt.query(refused), VIOLATED, "{refused}");
        }
        assert_eq!(
            bolt.query("CREATE CONSTRAINT FOR ()-[r:R]-() REQUIRE r.on IS :: DATE"),
            ""
        );
        assert_eq!(bolt.query("CREATE ()-[:R {on: '2020-01-01'}]->()"), VIOLATED);
        assert_eq!(bolt.query("CREATE ()-[:R {on: date('2020-01-01')}]->()"), "");
        assert_eq!(bolt.query("DROP CONSTRAINT typed"), "");
        assert_eq!(bolt.query("CREATE (:T {v: 'a'})"), "");
    });
}

#[test]
fn a_member_whose_schema_lags_reports_no_violation_of_a_dropped_constraint() {
    run(async {
        let cluster = Cluster::of(3).await;
        let leader = cluster.meta_leader().await;
        let lagging = leader % 3 + 1;
        let bolt = &mut Bolt::connect(cluster.bolt(lagging));
        assert_eq!(bolt.query(UNIQUE), "");
        let duplicates = ["CREATE (:U {k: 1}), (:U {k: 1})"];
        assert_eq!(in_transaction(bolt, &duplicates), Err((0, VIOLATED.to_owned())));
        cluster.lead_all_from(leader).await;
        cluster.links.cut(MemberId(leader), MemberId(lagging));
        assert_eq!(Bolt::connect(cluster.bolt(leader)).query("DROP CONSTRAINT u"), "");
        let outcome = in_transaction(bolt, &duplicates);
        assert!(!outcome.is_err_and(|(_, code)| code == VIOLATED));
    });
}
