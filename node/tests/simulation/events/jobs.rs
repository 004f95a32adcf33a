//! Work on the data beside that of the clients: changes of the schema, large writes, other databases, and garbage collection.

use std::time::Duration;

use kotoba_gateway::cypher::code;
use kotoba_graph::value::Value;
use kotoba_simulator::{elapsed, trace};
use kotoba_state::ids::Timestamp;
use kotoba_state::kv::{Answer, Command};

use super::{Effect, Events, any, up_to};
use crate::clients::session::Session;
use crate::clients::tag_constraint;
use crate::model::{Step, TAG_KEYS};

const CLIENTS_OF_BURST: usize = 24;
const WRITES_IN_BURST: usize = 2;
const WRITES_WITHOUT_CONSTRAINT: usize = 12;
/// A creation fails if two tags have one key, or if an earlier request with an unknown outcome has taken effect late.
const FAILED_CREATIONS: &[&str] = &[
    code::CONSTRAINT_CREATION_FAILED,
    code::CONSTRAINT_EXISTS,
    code::EQUIVALENT_RULE,
];

impl Events {
    pub(super) fn build_index(&mut self) {
        let label = any(&["User", "Done"]);
        let mut session = Session::new(&self.clients, "strong");
        self.requests.spawn_blocking(move || {
            let statements = [
                format!("DROP INDEX by{label} IF EXISTS"),
                format!("CREATE INDEX by{label} IF NOT EXISTS FOR (n:{label}) ON (n.number)"),
                "CALL db.awaitIndexes()".to_owned(),
            ];
            let is_built = statements
                .iter()
                .all(|statement| session.run(statement, Value::Null).is_ok());
            is_built.then_some(Effect::IndexBuild)
        });
    }

    /// A few of these transactions fill a segment of the log, and make snapshots and splits take several steps.
    pub(super) fn write_large_values(&mut self) {
        const STATEMENT: &str = "UNWIND range(1, 8) AS i CREATE (:Large {text: apoc.text.repeat(randomUUID(), 6000)})";
        let mut session = Session::new(&self.clients, "strong");
        let write = move || session.run(STATEMENT, Value::Null).ok().map(|_| Effect::LargeWrite);
        self.requests.spawn_blocking(write);
    }

    /// Creates, replaces and drops a database, each step at any member. Its nodes have a label that the checks of the default
    /// database count.
    pub(super) fn replace_database(&mut self) {
        let (clients, name) = (self.clients.clone(), format!("tenant{}", rand::random::<u32>()));
        self.requests.spawn_blocking(move || {
            let run = |statement: String| Session::new(&clients, "strong").run(&statement, Value::Null);
            let count = || run(format!("USE {name} MATCH (n:Done) RETURN count(n)"));
            for (command, placement) in [("CREATE", "spread"), ("CREATE OR REPLACE", "together")] {
                run(format!(
                    "{command} DATABASE {name} OPTIONS {{placement: '{placement}'}}"
                ))
                .ok()?;
                assert_eq!(count().ok()?, [[Value::from(0)]], "{name} is not empty");
                run(format!(
                    "USE {name} UNWIND range(1, 20) AS i CREATE (:Done {{number: i}})"
                ))
                .ok()?;
                assert_eq!(count().ok()?, [[Value::from(20)]], "{name} has lost a write");
            }
            run(format!("DROP DATABASE {name}")).ok()?;
            assert!(
                !Session::new(&clients, "strong").can_read(&name),
                "{name} is served after its drop"
            );
            Some(Effect::DatabaseReplacement)
        });
    }

    /// Fills a database to its limit, makes it read-only and copies it with any placement, each step at any member.
    pub(super) fn copy_database(&mut self) {
        // A collection of garbage can take the snapshot of a copy, which is then dropped.
        const TOLERATED: &[&str] = &[code::DATABASE_FULL, code::ACCESS_MODE, code::DATABASE_NOT_FOUND];
        const PAIRS: &str = "UNWIND range(1, 20) AS i CREATE (:Done {number: i})-[:NEXT]->(:Done {number: -i})";
        let [first, second] =
            rand::random::<[bool; 2]>().map(|is_placed| if is_placed { "together" } else { "spread" });
        let ids = if first == second { ", id(n), id(r), id(m)" } else { "" };
        let contents =
            format!("MATCH (n) OPTIONAL MATCH (n)-[r]->(m) RETURN n.number, m.number{ids} ORDER BY n.number");
        let (clients, name) = (self.clients.clone(), format!("tenant{}", rand::random::<u32>()));
        self.requests.spawn_blocking(move || {
            let session = || Session::new(&clients, "strong").tolerating(TOLERATED);
            let run = |statement: String| session().run(&statement, Value::Null);
            let limits = "maxEntities: 60, maxTransactions: 4, maxMemoryMib: 16";
            run(format!(
                "CREATE DATABASE {name} OPTIONS {{{limits}, placement: '{first}'}}"
            ))
            .ok()?;
            run(format!("USE {name} {PAIRS}")).ok()?;
            // Every member has counted again after this time.
            std::thread::sleep(Duration::from_secs(2));
            assert!(
                run(format!("USE {name} CREATE ()")).is_err(),
                "{name} exceeds its limit"
            );
            run(format!("ALTER DATABASE {name} SET ACCESS READ ONLY")).ok()?;
            let deletion = run(format!("USE {name} MATCH (n) DETACH DELETE n"));
            assert!(deletion.is_err(), "{name} is read-only, and has taken a write");
            run(format!(
                "CREATE DATABASE copy{name} AS COPY OF {name} OPTIONS {{placement: '{second}'}}"
            ))
            .ok()?;
            let copied = run(format!("USE copy{name} {contents}")).ok()?;
            assert_eq!(copied.len(), 40, "the copy of {name} is not whole");
            assert_eq!(copied, run(format!("USE {name} {contents}")).ok()?);
            run(format!("DROP DATABASE {name}")).ok()?;
            run(format!("DROP DATABASE copy{name}")).ok()?;
            Some(Effect::DatabaseCopy)
        });
    }

    /// The transaction also has ordinary steps, so the history shows whether its pieces are atomic and its reads are checked.
    pub(super) fn commit_in_pieces(&mut self) {
        let mut session = Session::new(&self.clients, "strong");
        let steps = vec![
            Step::random_read(),
            Step::random(),
            Step::WriteLargeValues,
            Step::random(),
        ];
        self.requests
            .spawn_blocking(move || session.write_in_statement(steps).ok().map(|_| Effect::CommitInPieces));
    }

    /// A leader batches commands only while several are in flight, which the usual clients rarely achieve.
    pub(super) fn write_in_burst(&mut self) {
        for _ in 0..CLIENTS_OF_BURST {
            let mut session = Session::new(&self.clients, "strong");
            self.requests.spawn_blocking(move || {
                for _ in 0..WRITES_IN_BURST {
                    let _ = session.write_in_statement(vec![Step::random()]);
                }
                None
            });
        }
    }

    /// Drops the constraint on tags, changes tags beside the other clients, and creates the constraint again.
    pub(super) fn change_constraint(&mut self) {
        let Ok(mut generation) = self.tag_constraint.clone().try_lock_owned() else {
            return trace("== nothing happens, because the constraint is being changed");
        };
        let clients = self.clients.clone();
        self.requests.spawn_blocking(move || {
            let mut session = Session::new(&clients, "strong").tolerating(FAILED_CREATIONS);
            for period in &mut clients.history.lock().unwrap().unique_tags {
                period.end = period.end.min(elapsed());
            }
            session
                .run(&format!("DROP CONSTRAINT tags{generation} IF EXISTS"), Value::Null)
                .ok()?;
            for _ in 0..WRITES_WITHOUT_CONSTRAINT {
                let _ = session.write_in_statement(vec![Step::random_change_of_tags()]);
                std::thread::sleep(up_to(Duration::from_millis(200)));
            }
            let _ = session.write_in_statement((1..TAG_KEYS).map(|key| Step::DeleteTags { key }).collect());
            clients.keep_busy(Duration::from_millis(100));
            *generation += 1;
            session.run(&tag_constraint(*generation), Value::Null).ok()?;
            clients
                .history
                .lock()
                .unwrap()
                .unique_tags
                .push(elapsed()..Duration::MAX);
            Some(Effect::ConstraintChange)
        });
    }

    /// Raises the floors of all partitions to a timestamp of the last seconds. The leaders would wait for minutes, but only
    /// progress may depend on that. These floors meet open transactions, caches, splits and snapshots.
    pub(super) fn collect_garbage(&mut self) {
        let Some(timestamp) = self.clients.timestamp_in_stream(any(&[1, 30])) else {
            return;
        };
        let floor = Timestamp(timestamp as u64);
        let max = any(&[8, 2_048]);
        for member in self.cluster.started() {
            let Some(running) = self.cluster.host(member).process.started() else {
                continue;
            };
            let clients = self.clients.clone();
            let collection = self.cluster.host(member).spawn(async move {
                let mut effect = None;
                for (partition, local) in running.partitions.all() {
                    // No leader raises the floors of a child that is not open yet.
                    let is_open = running.catalogue.get().layout().all().contains(&partition);
                    if !local.group.leadership().leading || !is_open {
                        continue;
                    }
                    // These entries bypass the leader's gate, so they can undo an Eventual write.
                    clients.history.lock().unwrap().last_disturbance = elapsed() + Duration::from_secs(1);
                    let records = Command::RecordFloor { floor, max_records: max };
                    local.group.propose(records.encode()).await?;
                    let versions = Command::VersionFloor { floor, max_versions: max };
                    let answer = local.group.propose(versions.encode()).await?.answer;
                    if matches!(Answer::decode(&answer)?, Answer::VersionFloor { floor: reached, .. } if reached == floor) {
                        effect = Some(Effect::Collection);
                    }
                }
                anyhow::Ok(effect)
            });
            self.request("collection", async move { collection.await? });
        }
    }
}
