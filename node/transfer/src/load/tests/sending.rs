//! Batches, bad rows, and sinks that fail or answer late.

use std::collections::BTreeMap;
use std::time::Duration;

use kotoba_terminal::pace::Pace;

use super::*;

fn pipeline<S>(sink: S, batch: usize) -> Pipeline<S> {
    let mut pipeline = Pipeline::new(sink, 4, None, Progress::silent());
    pipeline.sender.pace = Pace::new(4, Duration::ZERO);
    pipeline.batch = batch;
    pipeline
}

fn plan_of(folder: &TempDir) -> Plan {
    plan_in(folder.path(), "@").unwrap()
}

/// Makes a folder with a file of nodes that have only their numbers.
fn numbered_nodes(count: usize) -> TempDir {
    let rows = String::from_iter((0..count).map(|id| format!("{id}\n")));
    files(&[("n.csv", &format!("id:ID\n{rows}"))])
}

#[tokio::test]
async fn a_batch_has_the_size_asked_for_unless_its_texts_are_long() {
    let row = "x".repeat(600_000);
    let long = files(&[("n.csv", &format!(":ID,text\n1,{row}\n2,{row}\n3,{row}\n"))]);
    for (folder, expected) in [(numbered_nodes(405), vec![5, 200, 200]), (long, vec![1, 2])] {
        let memory = Memory::default();
        pipeline(&memory, 200).run(plan_of(&folder)).await.unwrap();
        let mut batches = memory.batches.into_inner().unwrap();
        batches.sort_unstable();
        assert_eq!(batches, expected);
    }
}

#[tokio::test]
async fn relationships_are_sent_in_the_order_of_their_slots() {
    let rows: String = (0..64).map(|row| format!("{0},{0},T\n", row * 37 % 64)).collect();
    let dir = files(&[("r.csv", &format!(":START_ID,:END_ID,:TYPE\n{rows}"))]);
    let known = |node: u64| Known {
        space: String::new(),
        id: node.to_string(),
        entity: (node * 16) << 51,
    };
    let memory = Memory::default();
    let mut load = pipeline(&memory, 64);
    load.existing = (0..64).map(known).collect();
    load.run(plan_of(&dir)).await.unwrap();
    let edges = memory.edges.lock().unwrap();
    let sources: Vec<u64> = edges.iter().map(|edge| reader::node_id(&edge.source)).collect();
    assert!(sources.len() == 64 && sources.is_sorted(), "{sources:?}");
}

#[test]
fn bad_rows_are_left_out_up_to_the_limit() {
    let dir = files(&[("r.csv", ":START_ID,:END_ID,:TYPE\na,e,T\na,b,T\n")]);
    let nodes = b":ID,age:int\na,1\nb,x\na,2\n\xff,3\nd,4,5\n,6\ne,7\n";
    fs::write(dir.path().join("n.csv"), nodes).unwrap();
    let load = |limit| load_in(dir.path(), &format!("@ --skip-bad-rows --max-bad-rows {limit}"));
    let loaded = load(6).unwrap();
    assert_eq!(loaded.graph, ["age=1", "age=7", "-T->"]);
    assert_eq!(loaded.summary.skipped, 6);
    assert_has(&load(5).unwrap_err(), "r.csv:3: no node has id \"b\"");
}

#[tokio::test]
async fn an_unknown_outcome_aborts_and_names_the_rows() {
    let dir = numbered_nodes(10_000);
    let memory = Memory {
        fails_at: Some(3),
        ..Memory::default()
    };
    let mut pipeline = pipeline(&memory, 10);
    let error = pipeline.run(plan_of(&dir)).await.unwrap_err();
    assert_has(&error.to_string(), "n.csv:22-31: the outcome of the write is unknown");
    let sent = memory.batches.lock().unwrap().len();
    assert!(sent < 20, "{sent} batches were sent after a failure");
    assert_eq!(pipeline.summary.node_count(), memory.nodes.lock().unwrap().len() as u64);
}

/// Answers each batch only when it comes for the third time; the others may have been applied.
#[derive(Default)]
struct Slow(Mutex<BTreeMap<u64, Vec<Option<u64>>>>);

impl Sink for &Slow {
    async fn send(&self, number: RequestNumber, operations: Vec<Operation>) -> Result<Answer, ClusterError> {
        let mut sent = self.0.lock().unwrap();
        let attempts = sent.entry(number.sequence).or_default();
        attempts.push(number.sent_after);
        match attempts.len() {
            3 => Ok(Answer {
                ids: vec![number.sequence; operations.len()],
                bookmark: 9,
            }),
            _ => Err(ClusterError::UnknownOutcome("no answer".into())),
        }
    }

    async fn partitions(&self) -> Result<Option<u32>, ClusterError> {
        Ok(Some(1))
    }
}

#[tokio::test(start_paused = true)]
async fn an_open_outcome_is_asked_for_again_under_the_same_number() {
    let dir = numbered_nodes(60);
    let slow = Slow::default();
    let mut load = pipeline(&slow, 10);
    load.sender.pace = Pace::new(4, Duration::from_secs(60));
    load.run(plan_of(&dir)).await.unwrap();
    assert_eq!(load.summary.totals(), "60 nodes, 0 relationships");
    let sent = slow.0.lock().unwrap();
    assert_eq!(sent.keys().copied().collect::<Vec<_>>(), [1, 2, 3, 4, 5, 6]);
    for attempts in sent.values() {
        assert!(
            attempts[0].is_none() && attempts[1].is_some() && attempts[1] == attempts[2],
            "{attempts:?}"
        );
    }
}
