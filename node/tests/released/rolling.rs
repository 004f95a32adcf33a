//! An upgrade and the way back: members change their build one after the other, while clients write and read.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use kotoba_harness::graph::{create_edge, create_node, find_edges, find_nodes, get_nodes, nodes, update_node};
use kotoba_harness::member::program;
use kotoba_harness::wait::{ensure, run, until};
use kotoba_proto::KotobaCluster;
use kotoba_proto::v1::{Node, Row, Value};

use crate::archive::released_program;
use crate::cluster::{Cluster, MEMBERS, healthy};
use crate::documents::{add_batch, assert_batches, assert_constraints, create_schema};
use crate::releases::this_build;

const INDEX: &str = "CREATE INDEX IF NOT EXISTS FOR (n:Row) ON (n.number)";

#[test]
fn members_of_level_0_are_rolled_to_this_build_and_back_and_finished_under_a_writer() {
    let Some(released) = released_program("f78aa4f") else {
        return;
    };
    run(async {
        let mut cluster = Cluster::of(&released.path).await;
        let clients = Clients::start(&cluster.addresses());
        roll(&mut cluster, &this_build()).await;
        upgrade(&cluster, "status", "\"can_go_back\":true").await;
        upgrade(&cluster, "status", "\"level\":0").await;
        let refusal = cypher(&cluster, INDEX).await.unwrap_err();
        assert!(refusal.contains("kotoba upgrade status"), "{refusal}");
        // The backup stores nothing in the cluster that the released build cannot read.
        let said = back_up(&cluster, tempfile::tempdir().unwrap().path());
        assert!(said.contains("holds no snapshot"), "{said}");
        roll(&mut cluster, &released.path).await;

        finish(&mut cluster, clients).await;
        let said = cluster.refused(0, &released.path).await;
        assert!(said.contains("start a newer build"), "{said}");
    });
}

#[test]
fn members_of_level_1_are_rolled_to_this_build_and_back_and_finished_under_a_writer() {
    let Some(released) = released_program("fb0dd75") else {
        return;
    };
    run(async {
        let mut cluster = Cluster::of(&released.path).await;
        // A member of this release may write index entries into the wrong partition until its first restart.
        roll(&mut cluster, &released.path).await;
        // Members of both builds have to maintain this index. `finish` checks its entries.
        cypher(&cluster, INDEX).await.unwrap();
        let clients = Clients::start(&cluster.addresses());
        roll(&mut cluster, &this_build()).await;
        upgrade(&cluster, "status", "\"can_go_back\":true").await;
        upgrade(&cluster, "status", "\"level\":1").await;
        let refusal = cypher(&cluster, "CREATE VECTOR INDEX FOR (n:Chunk) ON n.e")
            .await
            .unwrap_err();
        assert!(refusal.contains("kotoba upgrade status"), "{refusal}");
        for command in [["changes", "enable"], ["read-only", "on"]] {
            let mut asked = program(&this_build());
            let output = asked
                .args(command)
                .args(["--cluster", &cluster.addresses()])
                .output()
                .unwrap();
            let refusal = String::from_utf8_lossy(&output.stderr);
            assert!(
                !output.status.success() && refusal.contains("kotoba upgrade"),
                "{refusal}"
            );
        }
        // The released build could neither read nor restore this list if it were packed.
        cypher(&cluster, "CREATE (:Chunk {e: [i IN range(1, 99) | i / 2.0]})")
            .await
            .unwrap();
        let store = tempfile::tempdir().unwrap();
        let rows_before_backup = clients.written.lock().unwrap().rows.len() as u64;
        back_up(&cluster, store.path());
        roll(&mut cluster, &released.path).await;
        cypher(&cluster, "MATCH (n:Chunk) RETURN n.e").await.unwrap();

        finish(&mut cluster, clients).await;
        let said = cluster.refused(0, &released.path).await;
        assert!(said.contains("have format level 3"), "{said}");
        drop(cluster);

        // After a rollback, the released build has to restore a backup that was taken during the upgrade.
        let restored = Cluster::of(&released.path).await;
        let mut restore = program(&released.path);
        restore.args(["restore", "--cluster", &restored.addresses()]);
        let output = restore.arg(store.path()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let rows = restored.client().count(find_nodes("Row", [])).await.unwrap();
        assert!(rows >= rows_before_backup, "{rows} rows of {rows_before_backup}");
    });
}

#[test]
fn members_of_level_2_are_rolled_to_this_build_and_back_and_finished_under_a_writer_and_splits() {
    let Some(released) = released_program("8aa8fc0d") else {
        return;
    };
    run(async {
        let mut cluster = Cluster::recording(&released.path).await;
        cypher(&cluster, INDEX).await.unwrap();
        create_schema(&cluster).await;
        add_batch(&cluster, 1).await;
        let clients = Clients::start(&cluster.addresses());
        // The partitions are split while the release has the majority, and again while this build has it.
        for (at, partitions, batch) in [(0, "4", 2), (1, "8", 3)] {
            cluster.replace(at, &this_build()).await;
            cluster
                .ask(&this_build(), &["scale", "--partitions", partitions, "--wait"])
                .await;
            healthy(&cluster.client()).await;
            add_batch(&cluster, batch).await;
            assert_batches(&cluster, batch).await;
        }
        cluster.replace(2, &this_build()).await;
        upgrade(&cluster, "status", "\"can_go_back\":true").await;
        upgrade(&cluster, "status", "\"level\":2").await;
        add_batch(&cluster, 4).await;
        let german = "CREATE FULLTEXT INDEX german FOR (d:Document) ON EACH [d.title] \
                      OPTIONS {indexConfig: {`fulltext.analyzer`: 'german'}}";
        let of_level_3 = [
            german,
            "CREATE VECTOR INDEX FOR (t:Typed) ON t.e OPTIONS {indexConfig: {`vector.quantization.type`: 'none'}}",
            "CREATE DATABASE shop",
            "CREATE ROLE clerk",
            "CREATE (:Typed {e: vector([1], 1, INT8)})",
            "CREATE (:Typed {ids: [uuid()]})",
        ];
        for statement in of_level_3 {
            let refusal = cluster.rows(statement).await.unwrap_err();
            assert!(refusal.contains("until the upgrade is finished"), "{refusal}");
        }
        roll(&mut cluster, &released.path).await;
        assert_batches(&cluster, 4).await;

        finish(&mut cluster, clients).await;
        for statement in of_level_3.into_iter().chain(["USE shop CREATE (:Row)"]) {
            cluster.rows(statement).await.unwrap();
        }
        assert_batches(&cluster, 4).await;
        assert_constraints(&cluster).await;
        let components = format!("{:?}", cluster.rows("CALL dbms.components()").await.unwrap());
        assert!(
            components.contains("5.26.0") && !components.contains("Cypher"),
            "{components}"
        );
        // The change stream has each row once, whichever build has recorded it.
        let recorded = "CALL db.cdc.earliest() YIELD id \
                        CALL db.cdc.query(id, [{select: 'n', operation: 'c', labels: ['Row']}]) YIELD txId \
                        RETURN count(*) AS count";
        let stored = "MATCH (:Row) RETURN count(*) AS count";
        assert_eq!(
            cluster.rows(recorded).await.unwrap(),
            cluster.rows(stored).await.unwrap()
        );
        let said = cluster.refused(0, &released.path).await;
        assert!(said.contains("has format level 3"), "{said}");
    });
}

/// Replaces the members with another build, one at a time.
async fn roll(cluster: &mut Cluster, build: &Path) {
    for at in 0..MEMBERS {
        cluster.replace(at, build).await;
    }
    all_run(cluster, build).await;
}

/// Takes a backup with this build, and returns its messages.
fn back_up(cluster: &Cluster, store: &Path) -> String {
    let arguments = ["backup", "create", "--verify", "--cluster", &cluster.addresses()];
    let made = program(&this_build()).args(arguments).arg(store).output().unwrap();
    assert!(made.status.success(), "{made:?}");
    String::from_utf8_lossy(&made.stderr).into_owned()
}

/// Rolls to this build, finishes the upgrade, and checks the data and the index against what the clients have written.
async fn finish(cluster: &mut Cluster, clients: Clients) {
    roll(cluster, &this_build()).await;
    upgrade(cluster, "status", "\"state\":\"window\"").await;
    upgrade(cluster, "finish", "\"can_go_back\":false").await;
    upgrade(cluster, "status", "\"level\":3").await;
    until("converted state files", || async {
        let said = cluster.client().get_status().await.map_err(|error| error.to_string())?;
        let message = said.upgrade.ok_or("no leader has answered")?.message;
        ensure(!message.contains("not yet converted"), || message.clone())
    })
    .await;
    until("the index is accepted", || cypher(cluster, INDEX)).await;
    cypher(cluster, "CALL db.awaitIndexes()").await.unwrap();
    let written = clients.end().await;
    holds(&cluster.client(), &written).await;
    let checked = program(&this_build())
        .args(["index", "check", "-o", "json", "--cluster", &cluster.addresses()])
        .output()
        .unwrap();
    let entries = format!("\"entries\":{},", written.rows.len());
    assert!(
        checked.status.success() && String::from_utf8_lossy(&checked.stdout).contains(&entries),
        "{checked:?}"
    );
}

async fn cypher(cluster: &Cluster, text: &str) -> Result<(), String> {
    let ran = cluster.client().run(text, Default::default()).await;
    ran.map(drop).map_err(|error| error.to_string())
}

/// Until the command prints this.
pub async fn upgrade(cluster: &Cluster, command: &str, wanted: &str) {
    until(wanted, || async {
        let arguments = ["upgrade", command, "-o", "json", "--cluster", &cluster.addresses()];
        let output = program(&this_build()).args(arguments).output().unwrap();
        ensure(String::from_utf8_lossy(&output.stdout).contains(wanted), || {
            format!("{output:?}")
        })
    })
    .await;
}

/// Each member says by itself which version it is.
async fn all_run(cluster: &Cluster, build: &Path) {
    let said = program(build).arg("--version").output().unwrap();
    let version = String::from_utf8(said.stdout).unwrap().replace("kotoba ", "");
    for ports in &cluster.ports {
        let client = KotobaCluster::connect(&ports.client.to_string()).unwrap();
        assert_eq!(client.get_status().await.unwrap().version, version.trim());
    }
}

/// Every acknowledged write is there as it was acknowledged, and nothing else is.
async fn holds(client: &KotobaCluster, written: &Written) {
    let stored = nodes(client.fetch_rows(find_nodes("Row", [])).await.unwrap());
    let stored: BTreeMap<u64, i64> = stored.iter().map(|(id, node)| (*id, number(node))).collect();
    assert_eq!(stored, written.rows);
    assert_eq!(client.count(find_edges("NEXT")).await.unwrap(), written.links);
}

fn number(node: &Node) -> i64 {
    node.properties.get("number").and_then(Value::as_integer).unwrap()
}

/// What was acknowledged: of each row its number.
#[derive(Clone, Default)]
struct Written {
    rows: BTreeMap<u64, i64>,
    last: Option<u64>,
    links: u64,
}

/// A writer and a reader, each with a client of its own that knows all members. Any request that fails ends the test.
struct Clients {
    ended: Arc<AtomicBool>,
    written: Arc<Mutex<Written>>,
    tasks: Vec<tokio::task::JoinHandle<Waits>>,
}

impl Clients {
    fn start(addresses: &str) -> Self {
        let client = || KotobaCluster::connect(addresses).unwrap();
        let (ended, written) = (Arc::<AtomicBool>::default(), Arc::<Mutex<Written>>::default());
        Clients {
            tasks: vec![
                tokio::spawn(write(client(), ended.clone(), written.clone())),
                tokio::spawn(read(client(), ended.clone(), written.clone())),
            ],
            ended,
            written,
        }
    }

    async fn end(self) -> Written {
        self.ended.store(true, Ordering::Relaxed);
        for (task, does) in self.tasks.into_iter().zip(["writes", "reads"]) {
            let Waits { requests, longest } = task.await.unwrap();
            eprintln!("{requests} {does}, the longest took {longest:?}");
            assert!(requests > 100, "{requests} {does} are hardly under load");
        }
        self.written.lock().unwrap().clone()
    }
}

#[derive(Default)]
struct Waits {
    requests: u64,
    longest: Duration,
}

impl Waits {
    /// Gives the answer of a request that must not fail.
    async fn of<T>(&mut self, request: impl Future<Output = Result<T, kotoba_proto::ClusterError>>) -> T {
        let begun = Instant::now();
        let answer = request.await;
        self.requests += 1;
        self.longest = self.longest.max(begun.elapsed());
        answer.unwrap_or_else(|error| panic!("request {} failed after {:?}: {error}", self.requests, begun.elapsed()))
    }
}

/// Creates rows, links each to the one before, and changes each once.
async fn write(client: KotobaCluster, ended: Arc<AtomicBool>, written: Arc<Mutex<Written>>) -> Waits {
    let mut waits = Waits::default();
    for number in 0.. {
        if ended.load(Ordering::Relaxed) {
            break;
        }
        let row = create_node("Row", [("number", (-number).into())]);
        let id = waits.of(client.execute_operation(row)).await.id;
        waits
            .of(client.execute_operation(update_node(id, [("number", number.into())])))
            .await;
        let before = written.lock().unwrap().last;
        if let Some(before) = before {
            waits
                .of(client.execute_operation(create_edge("NEXT", before, id)))
                .await;
        }
        let mut written = written.lock().unwrap();
        written.rows.insert(id, number);
        written.links += u64::from(before.is_some());
        written.last = Some(id);
    }
    waits
}

/// Reads the newest row again and again, and now and then counts all.
async fn read(client: KotobaCluster, ended: Arc<AtomicBool>, written: Arc<Mutex<Written>>) -> Waits {
    let mut waits = Waits::default();
    while !ended.load(Ordering::Relaxed) {
        let (last, count) = {
            let written = written.lock().unwrap();
            (written.last, written.rows.len() as u64)
        };
        let Some(id) = last else {
            tokio::task::yield_now().await;
            continue;
        };
        let rows: Vec<Row> = waits.of(client.fetch_rows(get_nodes([id]))).await;
        let expected = written.lock().unwrap().rows[&id];
        assert_eq!(nodes(rows).get(&id).map(number), Some(expected));
        if waits.requests % 50 == 0 {
            let counted = waits.of(client.count(find_nodes("Row", []))).await;
            assert!(counted >= count, "{counted} rows of {count} that were acknowledged");
        }
    }
    waits
}
