//! A client with a job queue and with documents that have large values. Each of its answers can be checked by itself.
//!
//! The queue leaves runs of deleted index entries, which scans and the checks of commits pass over.

use std::sync::Arc;

use kotoba_gateway::cypher::code;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::{RUN, map};

use super::Clients;
use super::session::Session;

const DOCUMENTS: i64 = 4;

pub const SETUP: [&str; 4] = [
    "CREATE INDEX FOR (j:Job) ON (j.seq)",
    "CREATE CONSTRAINT FOR (d:Document) REQUIRE d.key IS UNIQUE",
    "CREATE FULLTEXT INDEX texts FOR (d:Document) ON EACH [d.text]",
    "CREATE (:Document {key: -1, added: 0, taken: 0})",
];

/// Each statement returns only rows that are true.
const WRITES: [&str; 8] = [
    "MATCH (q:Document {key: -1}) WHERE q.added - q.taken < 50 \
     FOREACH (seq IN range(q.added + 1, q.added + 40) | CREATE (:Job {seq: seq})) SET q.added = q.added + 40 RETURN true",
    "MATCH (j:Job) WHERE j.seq IS NOT NULL WITH j ORDER BY j.seq LIMIT 35 WITH j, j.seq AS seq DELETE j \
     WITH collect(seq) AS taken MATCH (q:Document {key: -1}) WITH q, taken, q.taken AS before SET q.taken = before + size(taken) \
     RETURN taken = range(before + 1, before + CASE WHEN q.added - before < 35 THEN q.added - before ELSE 35 END)",
    "MERGE (d:Document {key: $n}) WITH d, coalesce(d.version, 0) + 1 AS version \
     SET d.version = version, d.text = apoc.text.repeat('word' + version + ' ', CASE version % 4 WHEN 0 THEN 1 ELSE 300 END), \
     d.embedding = CASE WHEN version % 3 > 0 THEN [x IN range(1, 200) | version + 0.1] END RETURN true",
    "MATCH (d:Document {key: $n}) SET d.hits = coalesce(d.hits, 0) + 1 RETURN d.text STARTS WITH 'word' + d.version + ' '",
    "MATCH (d:Document {key: $n}) WHERE d.version > 5 DETACH DELETE d RETURN true",
    "MATCH (d:Document {key: $n}), (q:Document {key: -1}) MERGE (d)-[r:CITES]->(q) WITH r, coalesce(r.version, 0) + 1 AS version \
     SET r.version = version, r.text = apoc.text.repeat('word' + version + ' ', CASE version % 3 WHEN 0 THEN 1 ELSE 300 END), \
     r.embedding = coalesce(r.embedding, [x IN range(1, 200) | 0.1]) RETURN true",
    "MATCH (:Document {key: $n})-[r:CITES]->() SET r.hits = coalesce(r.hits, 0) + 1 \
     RETURN r.text STARTS WITH 'word' + r.version + ' '",
    "MATCH (j:Job) WHERE j.seq IS NOT NULL WITH j ORDER BY j.seq DESC LIMIT 1 MATCH (q:Document {key: -1}) \
     SET q.looks = coalesce(q.looks, 0) + 1 RETURN j.seq = q.added",
];

pub const READS: [&str; 5] = [
    "MATCH (:Document {key: -1})<-[r:CITES]-() RETURN r.text STARTS WITH 'word' + r.version + ' ' AND size(r.embedding) = 200",
    "MATCH (q:Document {key: -1}) CALL () { MATCH (j:Job) WHERE j.seq IS NOT NULL RETURN min(j.seq) AS first, count(j) AS jobs } \
     RETURN jobs = q.added - q.taken AND coalesce(first, q.taken + 1) = q.taken + 1",
    "MATCH (d:Document {key: $n}) \
     RETURN d.text STARTS WITH 'word' + d.version + ' ' AND (d.embedding IS NULL) = (d.version % 3 = 0)",
    "MATCH (d:Document) WHERE d.key >= 0 WITH properties(d) AS d \
     RETURN d.text STARTS WITH 'word' + d.version + ' ' AND coalesce(d.embedding[199] = d.version + 0.1, d.version % 3 = 0)",
    "CALL db.index.fulltext.queryNodes('texts', 'word1 word4') YIELD node RETURN node.version IN [1, 4]",
];

pub fn run_client(clients: &Arc<Clients>) {
    let mut strong = Session::new(clients, "strong");
    let mut eventual = Session::new(clients, "eventual");
    let mut past = Session::new(clients, "strong").tolerating(&[code::INVALID_BOOKMARK]);
    while !clients.must_stop() {
        std::thread::sleep(clients.pause());
        let read = READS[rand::random_range(0..READS.len())];
        match rand::random_range(0..12) {
            0 => strong.disconnect(),
            1 => eventual.check(read, map([("mode", "r".into())])),
            2 => {
                if let Some(timestamp) = clients.timestamp_in_stream(50) {
                    let as_of = map([("kotoba.asOf", timestamp.into())]);
                    past.check(read, map([("mode", "r".into()), ("tx_metadata", as_of)]));
                }
            }
            3..5 => strong.check(read, map([])),
            _ => strong.check(WRITES[rand::random_range(0..WRITES.len())], map([])),
        }
    }
}

impl Session {
    /// A failure that a fault explains is ignored.
    fn check(&mut self, statement: &str, options: Value) {
        let parameters = map([("n", rand::random_range(0..DOCUMENTS).into())]);
        let answer = self.ask(RUN, &[statement.into(), parameters, options]);
        for row in answer.and_then(|_| self.pull()).unwrap_or_default() {
            assert_eq!(row, [Value::Boolean(true)], "{statement}");
        }
    }
}
