//! What is stored in the data of each release: a graph that has changed, and transfers that its members were killed in.

use kotoba_harness::graph::{
    create_edge, create_edge_between, create_node, delete_edge, delete_node, properties, update_edge, update_node,
};
use kotoba_proto::v1::value::Kind;
use kotoba_proto::v1::{
    Duration, LocalDateTime, NodeRef, Operation, Point, UpdateNode, Value, ZonedDateTime, ZonedTime,
};
use kotoba_proto::{KotobaCluster, RequestNumber};
use serde::{Deserialize, Serialize};

const PEOPLE: usize = 24;
const PAIRS: usize = 16;
const DATABASE: &str = "shop";
/// These statements put the commands and values of the format levels 3 and 4 into the logs.
const DATABASES_AND_ROLES: [&str; 18] = [
    "CREATE DATABASE shop",
    "CREATE DATABASE former",
    "USE former CREATE (:Product)-[:LIKE]->(:Product)",
    "USE shop CREATE CONSTRAINT FOR (p:Product) REQUIRE p.id IS UNIQUE",
    "USE shop CREATE TEXT INDEX FOR (p:Product) ON p.name",
    "USE shop UNWIND range(1, 12) AS n \
     CREATE (:Product {name: 'tea ' + toString(n), id: uuid(), embedding: vector([n, -n], 2, INTEGER8)}) \
            -[:LIKE {embedding: vector([n / 3.0], 1, FLOAT32)}]->(:Other {ids: [uuid(), uuid()]})",
    "USE shop MATCH (p:Product {name: 'tea 1'}) SET p.embedding = vector([0.1, 1e300], 2, FLOAT64)",
    "CREATE ROLE clerk",
    "GRANT ACCESS ON DATABASE shop TO clerk",
    "GRANT ALL ON GRAPH * TO clerk",
    "GRANT ACCESS ON DATABASE former TO clerk",
    "DENY WRITE ON GRAPH shop TO clerk",
    "DROP DATABASE former",
    "GRANT IMPERSONATE (*) ON DBMS TO clerk",
    "USE shop CREATE (:Leaflet {text: reduce(text = '', n IN range(1, 1000) | text + toString(n))})",
    "USE shop CREATE INDEX FOR (o:Offer) ON (o.end) OPTIONS {expireAfter: 'P1D'}",
    "USE shop CALL apoc.periodic.repeat('tidy', 'MATCH (o:Offer) DELETE o', 86400)",
    "USE shop CALL apoc.trigger.install('shop', 'stamp', 'UNWIND $assignedLabels.Offer AS o SET o.isNew = true', {phase: 'before'})",
];

/// What has to be known to ask for it again.
#[derive(Default, Serialize, Deserialize)]
pub struct Story {
    /// The last commit of each chapter.
    pub bookmarks: Vec<u64>,
    /// Requests with numbers, from 0 on.
    pub receipts: u64,
    pub pairs: Vec<Pair>,
    /// The database beside the default one. The releases before 0.4.0 have neither databases nor roles.
    pub database: Option<String>,
}

/// Two nodes that only ever change together, mostly in two partitions.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Pair {
    pub left: u64,
    pub right: u64,
    /// The last step that was acknowledged; the next one was under way.
    pub acknowledged: i64,
}

/// The number of a request in the story.
pub fn receipt_of(sequence: u64, sent_after: Option<u64>) -> RequestNumber {
    RequestNumber {
        client_id: *b"a released build",
        sequence,
        sent_after,
    }
}

/// What was asked for under it.
pub fn numbered(sequence: u64) -> Vec<Operation> {
    let node = |number: u64| create_node("Numbered", [("number", i64::try_from(number).unwrap().into())]);
    match sequence % 2 {
        0 => vec![node(sequence)],
        _ => vec![
            node(sequence),
            node(sequence + 100),
            create_edge_between("WITH", NodeRef::operation(0), NodeRef::operation(1)),
        ],
    }
}

/// The nodes and edges that later chapters change.
pub struct Cast {
    people: Vec<u64>,
    knows: Vec<u64>,
}

impl Story {
    /// People who know each other, a value of each type, and the first requests with numbers.
    pub async fn begin(&mut self, client: &KotobaCluster) -> Cast {
        let person = |number: usize| {
            let name = format!("P{number}");
            create_node("Person", [("name", name.into()), ("number", (number as i64).into())])
        };
        let made = client
            .execute_operations((0..PEOPLE).map(person).collect())
            .await
            .unwrap();
        let people: Vec<u64> = made.iter().map(|made| made.id).collect();
        let mut knows = Vec::new();
        for (at, id) in people.iter().enumerate() {
            let edge = create_edge("KNOWS", *id, people[(at * 5 + 1) % PEOPLE]);
            knows.push(client.execute_operation(edge).await.unwrap().id);
        }
        for value in values() {
            let holder = create_node("Value", [("value", value)]);
            client.execute_operation(holder).await.unwrap();
        }
        self.send_numbered(client, 3).await;
        self.bookmarks.push(client.bookmark());
        Cast { people, knows }
    }

    /// Changes, deletions, more requests with numbers, databases and roles.
    pub async fn go_on(&mut self, client: &KotobaCluster, cast: &Cast) {
        let Cast { people, knows } = cast;
        for round in 1..=3 {
            for (at, id) in people.iter().enumerate().filter(|(at, _)| at % 3 == 0) {
                let number = (at as i64) + 100 * round;
                let update = update_node(*id, [("number", number.into()), ("round", round.into())]);
                client.execute_operation(update).await.unwrap();
            }
            self.bookmarks.push(client.bookmark());
        }
        for (at, id) in knows.iter().enumerate().filter(|(at, _)| at % 2 == 0) {
            let since = update_edge(*id, [("since", (2000 + at as i64).into())]);
            client.execute_operation(since).await.unwrap();
        }
        let relabelled = UpdateNode {
            id: people[1],
            set_properties: properties([("name", Value::null()), ("born", Kind::Date(-56_000).into())]),
            add_labels: vec!["Author".into()],
            remove_labels: vec!["Person".into()],
            ..UpdateNode::default()
        };
        client.execute_operation(relabelled).await.unwrap();
        client.execute_operation(delete_edge(knows[2])).await.unwrap();
        client.execute_operation(delete_node(people[5], true)).await.unwrap();
        self.send_numbered(client, 3).await;
        self.make_pairs(client).await;
        for statement in DATABASES_AND_ROLES {
            client.run(statement, Default::default()).await.expect(statement);
        }
        self.database = Some(DATABASE.to_owned());
        self.bookmarks.push(client.bookmark());
    }

    async fn send_numbered(&mut self, client: &KotobaCluster, count: u64) {
        for sequence in self.receipts..self.receipts + count {
            let number = receipt_of(sequence, None);
            client.execute_numbered(number, numbered(sequence)).await.unwrap();
        }
        self.receipts += count;
    }

    async fn make_pairs(&mut self, client: &KotobaCluster) {
        for _ in 0..PAIRS {
            let left = client.execute_operation(create_node("Pair", [])).await.unwrap().id;
            let right = client.execute_operation(create_node("Pair", [])).await.unwrap().id;
            self.pairs.push(Pair {
                left,
                right,
                acknowledged: 0,
            });
        }
    }
}

impl Pair {
    /// Changes both nodes, step by step, until no member answers any more.
    pub async fn walk(mut self, client: KotobaCluster) -> Self {
        loop {
            let step = self.acknowledged + 1;
            let both = [self.left, self.right].map(|id| update_node(id, [("step", step.into())]));
            match client.execute_operations(both.to_vec()).await {
                Ok(_) => self.acknowledged = step,
                Err(_) => return self,
            }
        }
    }
}

/// One of each type, with those at its edges.
fn values() -> Vec<Value> {
    let text = |text: &str| Value::from(text);
    let point = |z| {
        Kind::Point(Point {
            srid: 7203,
            x: 1.5,
            y: -0.25,
            z,
        })
    };
    let zoned = |zone: &str| {
        Kind::DateTime(ZonedDateTime {
            seconds: 1_700_000_000,
            nanoseconds: 999_999_999,
            offset_seconds: 3600,
            zone: zone.into(),
        })
    };
    let nested = Value::map([
        ("empty".to_owned(), Value::map([])),
        (
            "list".to_owned(),
            Value::list([1.into(), 1.0.into(), text("1"), Value::null()]),
        ),
    ]);
    let kinds = [
        Kind::Boolean(true),
        Kind::Integer(i64::MIN),
        Kind::Integer((1 << 53) + 1),
        Kind::Integer(i64::MAX),
        Kind::Float(f64::NAN),
        Kind::Float(-0.0),
        Kind::Float(f64::NEG_INFINITY),
        Kind::Float(f64::MIN_POSITIVE / 2.0),
        Kind::Bytes(vec![0, 255, 10].into()),
        Kind::Date(-719_528),
        Kind::LocalTime(86_399_999_999_999),
        Kind::Time(ZonedTime {
            nanoseconds: 1,
            offset_seconds: -12_600,
        }),
        Kind::LocalDateTime(LocalDateTime {
            seconds: -1,
            nanoseconds: 500_000_000,
        }),
        zoned(""),
        zoned("Europe/Paris"),
        Kind::Duration(Duration {
            months: 14,
            days: -3,
            seconds: -1,
            nanoseconds: 500_000_000,
        }),
        point(None),
        point(Some(9.75)),
    ];
    let mut values: Vec<Value> = kinds.into_iter().map(Value::from).collect();
    values.extend([text(""), text("\u{0}é漢🦀\n"), Value::list([]), nested]);
    values
}
