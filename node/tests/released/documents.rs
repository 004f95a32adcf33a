//! A small graph that uses the formats of level 2: packed lists, vector and full-text indexes, and a constraint on a type.

use serde_json::{Value, json};

use crate::cluster::Cluster;

const BATCH: u64 = 20;
const SCHEMA: [&str; 5] = [
    "CREATE CONSTRAINT FOR (d:Document) REQUIRE d.number IS UNIQUE",
    "CREATE CONSTRAINT FOR (d:Document) REQUIRE d.text IS :: STRING",
    "CREATE FULLTEXT INDEX words FOR (d:Document) ON EACH [d.text]",
    "CREATE VECTOR INDEX near FOR (d:Document) ON d.embedding \
     OPTIONS {indexConfig: {`vector.dimensions`: 32, `vector.similarity_function`: 'euclidean'}}",
    "CALL db.awaitIndexes()",
];

pub async fn create_schema(cluster: &Cluster) {
    for statement in SCHEMA {
        cluster.rows(statement).await.unwrap();
    }
}

/// Adds the batch with this number, counted from 1. The documents are updated and their drafts deleted in a second transaction.
pub async fn add_batch(cluster: &Cluster, batch: u64) {
    let create = format!(
        "UNWIND range({}, {}) AS number \
         CREATE (:Draft)-[:OF]->(:Document {{number: number, text: 'draft'}})-[:BY]->(:Author)",
        (batch - 1) * BATCH + 1,
        batch * BATCH
    );
    let publish = "MATCH (draft:Draft)-[:OF]->(d) \
                   SET d.text = 'published', d.embedding = [i IN range(1, 32) | sin(i * d.number)] \
                   DETACH DELETE draft";
    cluster.rows(&create).await.unwrap();
    cluster.rows(publish).await.unwrap();
}

/// Checks that a traversal and both search indexes find exactly the documents of so many batches.
pub async fn assert_batches(cluster: &Cluster, batches: u64) {
    cluster.rows("CALL db.awaitIndexes()").await.unwrap();
    let expected: Vec<Value> = (1..=batches * BATCH).map(|number| json!({"number": number})).collect();
    for search in [
        "MATCH (node:Document)--()",
        "CALL db.index.fulltext.queryNodes('words', 'published') YIELD node",
        "MATCH (d:Document) CALL db.index.vector.queryNodes('near', 1, d.embedding) YIELD node",
    ] {
        let statement = format!("{search} RETURN node.number AS number ORDER BY number");
        assert_eq!(cluster.rows(&statement).await.unwrap(), expected, "{search}");
    }
}

pub async fn assert_constraints(cluster: &Cluster) {
    for statement in ["CREATE (:Document {number: 1})", "CREATE (:Document {text: 1})"] {
        let refusal = cluster.rows(statement).await.unwrap_err();
        assert!(refusal.contains("ConstraintValidationFailed"), "{refusal}");
    }
}
