//! A follower or a recovered cluster has the indexes and constraints that its source had at the same timestamp.

use std::path::Path;

use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::Cluster;
use kotoba_harness::command::{kill, outcome_of};
use kotoba_harness::wait::run;
use kotoba_proto::cluster::ChangeCalls;

use super::archive::{archived, archiver};
use super::follower::{Pair, batch_after, first_batch};
use super::{command, done};
use crate::changes::recording;
use crate::changes::workload::execute;

const UNIQUE_MAIL: &str = "CREATE CONSTRAINT mail FOR (u:User) REQUIRE u.mail IS UNIQUE";
const LAST_STEP: &str = "MATCH (s:Step) RETURN max(s.number)";

/// Each step changes the schema, and then writes at once.
const MIGRATION: [(&str, &str); 6] = [
    (UNIQUE_MAIL, "CREATE (:User {mail: 'a'})"),
    ("CREATE FULLTEXT INDEX words FOR (u:User) ON EACH [u.mail]", ""),
    ("DROP CONSTRAINT mail", "CREATE (:User:Twin {mail: 'a'})"),
    ("DROP INDEX words", "MATCH (twin:Twin) DELETE twin"),
    (UNIQUE_MAIL, ""),
    ("CREATE CONSTRAINT given FOR (u:User) REQUIRE u.mail IS NOT NULL", ""),
];

fn rules(cluster: &Cluster) -> String {
    let mut bolt = Bolt::connect(cluster.bolt(1));
    let of_kind = |kind| bolt.query(&format!("SHOW {kind} YIELD createStatement AS s RETURN s ORDER BY s"));
    ["INDEXES", "CONSTRAINTS"].map(of_kind).join("\n")
}

/// Returns the timestamp of each step's write, with the rules of that moment. The history then has to survive a split.
async fn migrate(source: &Cluster) -> Vec<(u64, String)> {
    let client = source.client();
    let mut steps = Vec::new();
    for (number, (change, write)) in MIGRATION.iter().enumerate() {
        execute(&client, change, [0, 0]).await.expect(change);
        let write = format!("{write} CREATE (:Step {{number: {number}}})");
        let written = execute(&client, &write, [0, 0]).await.expect(&write);
        steps.push((written, rules(source)));
    }
    crate::splits::scale(source, 8).await;
    steps
}

/// Carries one batch at a time until the follower has caught up.
async fn carry(pair: &Pair, mut after_each_batch: impl FnMut()) {
    let mut batch = first_batch(pair).await;
    loop {
        let applied = ChangeCalls(pair.follower.client()).apply(batch.encode().into()).await;
        let after = applied.expect("the follower takes the batch");
        after_each_batch();
        if batch.is_current {
            return;
        }
        batch = batch_after(pair, after).await;
    }
}

#[test]
fn a_follower_that_lags_has_the_rules_of_its_position() {
    run(async {
        let pair = Pair::new(recording(1).await, 1).await;
        let steps = migrate(&pair.source).await;
        let mut seen = Vec::new();
        carry(&pair, || {
            if let Ok(step) = Bolt::connect(pair.follower.bolt(1)).query(LAST_STEP).parse::<usize>() {
                assert_eq!(rules(&pair.follower), steps[step].1, "step {step}");
                seen.push(step);
            }
        })
        .await;
        assert_eq!(seen, [0, 1, 2, 3, 4, 5]);
    });
}

#[test]
fn a_recovery_has_the_rules_of_its_timestamp_although_the_archiver_came_later() {
    run(async {
        let source = recording(1).await;
        let folder = tempfile::tempdir().unwrap();
        done(command(&source, folder.path(), "backup create store")).await;
        let steps = migrate(&source).await;
        let late_archiver = archiver(&source, folder.path());
        archived(&source, folder.path(), "CREATE (:Last)").await;
        kill(late_archiver);
        for (step, before_its_write) in [(1, 1), (2, 0), (5, 1)] {
            let (written, expected) = &steps[step];
            let recovered = Cluster::with(Default::default(), 1, 1).await;
            let line = format!("restore store --to {}", written - before_its_write);
            done(command(&recovered, folder.path(), &line)).await;
            assert_eq!(rules(&recovered), *expected, "step {step}");
            let last_step = Bolt::connect(recovered.bolt(1)).query(LAST_STEP);
            assert_eq!(last_step, (step as u64 - before_its_write).to_string());
            outcome_of(&recovered, "index check").await.unwrap();
        }
    });
}

/// The follower has the users, and has not heard of their constraint.
async fn pair_before_a_long_build() -> Pair {
    let source = recording(1).await;
    let mut bolt = Bolt::connect(source.bolt(1));
    assert_eq!(bolt.query("UNWIND range(1, 3000) AS i CREATE (:User {mail: i})"), "");
    let pair = Pair::new(source, 1).await;
    assert_eq!(bolt.query(UNIQUE_MAIL), "");
    pair
}

fn assert_enforces_the_constraint(promoted: &Cluster) {
    let mut bolt = Bolt::connect(promoted.bolt(1));
    assert_eq!(bolt.query("SHOW RANGE INDEXES YIELD name, state"), "'mail', 'ONLINE'");
    assert_eq!(bolt.query("CREATE (:User {mail: 3000})"), "ConstraintValidationFailed");
    assert_eq!(bolt.query("CREATE (:User {mail: 3001})"), "");
}

#[test]
fn a_switchover_builds_the_constraints_while_the_source_still_takes_writes() {
    run(async {
        let pair = pair_before_a_long_build().await;
        let (_, said) = done(pair.follow("promote")).await;
        assert_enforces_the_constraint(&pair.follower);
        let (_, while_read_only) = said.split_once("is read-only").unwrap();
        assert!(!while_read_only.contains("building"), "{said}");
    });
}

#[test]
fn a_failover_builds_the_constraints_before_the_first_write() {
    run(async {
        let pair = pair_before_a_long_build().await;
        carry(&pair, || ()).await;
        done(command(
            &pair.follower,
            Path::new("."),
            "follow promote --failover --yes",
        ))
        .await;
        assert_enforces_the_constraint(&pair.follower);
    });
}

/// A follower applies changes without checking them, so a wrong batch can break its constraints, as those of 0.3.0 did.
#[test]
fn a_check_reports_the_data_that_break_a_constraint() {
    run(async {
        let source = recording(1).await;
        let mut bolt = Bolt::connect(source.bolt(1));
        let rules = [("given", "NOT NULL"), ("once", "UNIQUE"), ("whole", ":: INTEGER")];
        for (name, rule) in rules {
            let create = format!("CREATE CONSTRAINT {name} FOR (u:User) REQUIRE u.k IS {rule}");
            assert_eq!(bolt.query(&create), "");
        }
        bolt.query("CREATE (:User {k: 1}), (:User {k: 2})");
        let pair = Pair::new(source, 1).await;
        outcome_of(&pair.follower, "index check").await.unwrap();
        let mut batch = first_batch(&pair).await;
        for (name, _) in rules {
            bolt.query(&format!("DROP CONSTRAINT {name}"));
        }
        let write = "CREATE (:User {k: 1}), (:User), (:User {k: 'text'})";
        let written = execute(&pair.source.client(), write, [0, 0]).await.unwrap();
        batch.changes = batch_after(&pair, written - 1).await.changes;
        batch.through = written;
        let follower = ChangeCalls(pair.follower.client());
        follower.apply(batch.encode().into()).await.unwrap();

        let refusal = outcome_of(&pair.follower, "index check").await.unwrap_err();
        for words in ["must have the property", "both Node(", "of a wrong type"] {
            assert!(refusal.contains(words), "{refusal}");
        }
        let counts =
            Bolt::connect(pair.follower.bolt(1)).query("CALL kotoba.checkConstraints() YIELD name, violations");
        assert_eq!(counts, "'given', 1; 'once', 2; 'whole', 1");
    });
}
