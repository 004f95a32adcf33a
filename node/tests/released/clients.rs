//! A writer and a reader that keep a cluster under load during an upgrade. Any request that fails ends the test.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use bytes::Bytes;
use kotoba_harness::graph::{
    Properties, create_edge, create_node, find_edges, find_nodes, get_nodes, nodes, properties,
};
use kotoba_harness::wait::until_count;
use kotoba_proto::v1::{UpdateNode, Value};
use kotoba_proto::{ClusterError, KotobaCluster};
use tokio::task::JoinHandle;

/// [`Clients::progress`] waits for this many rows, and for as many reads.
const PROGRESS: u64 = 30;
/// The reader counts all rows after this many requests.
const REQUESTS_PER_COUNT: u64 = 50;

/// The properties that the writer gives its rows.
#[derive(Clone, Copy)]
pub enum Content {
    Number,
    /// This needs format level 3, and a client that asks for tagged values.
    NumberVectorAndUuid,
}

impl Content {
    fn of_row(self, number: u32) -> Properties {
        let tagged = |tag: &str, bytes: Vec<u8>| {
            Value::map([
                (String::new(), tag.into()),
                ("bytes".to_owned(), Bytes::from(bytes).into()),
            ])
        };
        match self {
            Content::Number => properties([("number", i64::from(number).into())]),
            Content::NumberVectorAndUuid => {
                let coordinates = [f64::from(number), 0.5].map(f64::to_be_bytes);
                properties([
                    ("number", i64::from(number).into()),
                    ("embedding", tagged("FLOAT64", coordinates.concat())),
                    ("id", tagged("UUID", u128::from(number).to_be_bytes().into())),
                ])
            }
        }
    }
}

/// The writes that were acknowledged.
#[derive(Clone, Default)]
pub struct Written {
    /// The properties of each row, by its id.
    pub rows: BTreeMap<u64, Properties>,
    last: Option<u64>,
    links: u64,
}

impl Written {
    /// Checks that every acknowledged write is stored as it was acknowledged, and that nothing else is.
    pub async fn assert_stored(&self, client: &KotobaCluster) {
        let stored = nodes(client.fetch_rows(find_nodes("Row", [])).await.unwrap());
        let stored = BTreeMap::from_iter(stored.into_iter().map(|(id, node)| (id, node.properties)));
        assert_eq!(stored, self.rows);
        assert_eq!(client.count(find_edges("NEXT")).await.unwrap(), self.links);
    }
}

pub struct Clients {
    shared: Arc<Shared>,
    writer: JoinHandle<Waits>,
    reader: JoinHandle<Waits>,
}

#[derive(Default)]
struct Shared {
    is_ended: AtomicBool,
    written: Mutex<Written>,
    reads: AtomicU64,
}

impl Clients {
    /// Starts the writer and the reader, each with its own client. They continue from what is `written`.
    pub fn start(connect: impl Fn() -> KotobaCluster, content: Content, written: Written) -> Self {
        let shared = Arc::new(Shared {
            written: Mutex::new(written),
            ..Shared::default()
        });
        Clients {
            writer: tokio::spawn(write(connect(), content, shared.clone())),
            reader: tokio::spawn(read(connect(), shared.clone())),
            shared,
        }
    }

    pub fn rows(&self) -> u64 {
        self.shared.written.lock().unwrap().rows.len() as u64
    }

    /// Waits until the cluster, as it is now, has served both the writer and the reader.
    pub async fn progress(&self) {
        let reads = || self.shared.reads.load(Ordering::Relaxed);
        until_count("written rows", self.rows() + PROGRESS, || async { self.rows() }).await;
        until_count("reads", reads() + PROGRESS, || async { reads() }).await;
    }

    pub async fn end(self) -> Written {
        self.progress().await;
        self.shared.is_ended.store(true, Ordering::Relaxed);
        for (task, does) in [(self.writer, "writes"), (self.reader, "reads")] {
            let Waits { requests, longest } = task.await.unwrap();
            eprintln!("{requests} {does}, the longest took {longest:?}");
        }
        self.shared.written.lock().unwrap().clone()
    }
}

#[derive(Default)]
struct Waits {
    requests: u64,
    longest: Duration,
}

impl Waits {
    /// Gives the answer of a request that must not fail.
    async fn of<T>(&mut self, request: impl Future<Output = Result<T, ClusterError>>) -> T {
        let begun = Instant::now();
        let answer = request.await;
        self.requests += 1;
        self.longest = self.longest.max(begun.elapsed());
        answer.unwrap_or_else(|error| panic!("request {} failed after {:?}: {error}", self.requests, begun.elapsed()))
    }
}

/// Creates rows, changes each once, and links each to the one before.
async fn write(client: KotobaCluster, content: Content, shared: Arc<Shared>) -> Waits {
    let mut waits = Waits::default();
    while !shared.is_ended.load(Ordering::Relaxed) {
        let number = shared.written.lock().unwrap().rows.len() as u32 + 1;
        let before = shared.written.lock().unwrap().last;
        let row = create_node("Row", [("number", (-i64::from(number)).into())]);
        let id = waits.of(client.execute_operation(row)).await.id;
        let update = UpdateNode {
            id,
            set_properties: content.of_row(number),
            ..UpdateNode::default()
        };
        waits.of(client.execute_operation(update)).await;
        if let Some(before) = before {
            let link = create_edge("NEXT", before, id);
            waits.of(client.execute_operation(link)).await;
        }
        let mut written = shared.written.lock().unwrap();
        written.rows.insert(id, content.of_row(number));
        written.links += u64::from(before.is_some());
        written.last = Some(id);
    }
    waits
}

/// Reads the newest row again and again, and now and then counts all rows.
async fn read(client: KotobaCluster, shared: Arc<Shared>) -> Waits {
    let mut waits = Waits::default();
    while !shared.is_ended.load(Ordering::Relaxed) {
        let Some(id) = shared.written.lock().unwrap().last else {
            tokio::task::yield_now().await;
            continue;
        };
        let found = nodes(waits.of(client.fetch_rows(get_nodes([id]))).await);
        let expected = shared.written.lock().unwrap().rows[&id].clone();
        assert_eq!(found.get(&id).map(|node| &node.properties), Some(&expected));
        shared.reads.fetch_add(1, Ordering::Relaxed);
        if waits.requests % REQUESTS_PER_COUNT == 0 {
            let count = shared.written.lock().unwrap().rows.len() as u64;
            let counted = waits.of(client.count(find_nodes("Row", []))).await;
            assert!(counted >= count, "{counted} rows of {count} that were acknowledged");
        }
    }
    waits
}
