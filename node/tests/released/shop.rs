//! A second database that uses the formats of level 3: vectors, UUIDs, a text index for substrings, and roles.

use kotoba_proto::Credentials;
use serde_json::{Value, json};

use crate::cluster::Cluster;

pub const DATABASE: &str = "shop";
const BATCH: u64 = 10;
const SCHEMA: [&str; 5] = [
    "CREATE DATABASE shop",
    "USE shop CREATE CONSTRAINT FOR (p:Product) REQUIRE p.id IS UNIQUE",
    "USE shop CREATE TEXT INDEX FOR (p:Product) ON p.name",
    "USE shop CREATE VECTOR INDEX similar FOR (p:Product) ON p.embedding OPTIONS {indexConfig: \
     {`vector.dimensions`: 2, `vector.similarity_function`: 'euclidean', `vector.quantization.type`: 'none'}}",
    "USE shop CALL db.awaitIndexes()",
];
pub const PASSWORD: &str = "a password for tests";

pub async fn create_schema(cluster: &Cluster) {
    for statement in SCHEMA {
        cluster.rows(statement).await.unwrap();
    }
}

/// Adds the batch with this number, counted from 1.
pub async fn add_batch(cluster: &Cluster, batch: u64) {
    let create = format!(
        "USE shop UNWIND range({}, {}) AS number \
         CREATE (:Product {{number: number, name: 'green tea ' + toString(number), id: uuid(), \
                            embedding: vector([number, 1], 2, INTEGER16)}})",
        (batch - 1) * BATCH + 1,
        batch * BATCH
    );
    cluster.rows(&create).await.unwrap();
}

/// Checks that the types and all indexes find exactly the products of so many batches, and that they are only in this database.
pub async fn assert_batches(cluster: &Cluster, batches: u64) {
    cluster.rows("USE shop CALL db.awaitIndexes()").await.unwrap();
    let expected: Vec<Value> = (1..=batches * BATCH).map(|number| json!({"number": number})).collect();
    for search in [
        "MATCH (node:Product) WHERE node.embedding = vector([node.number, 1], 2, INTEGER16) AND node.id IS :: UUID",
        "MATCH (node:Product) WHERE node.name CONTAINS 'en tea'",
        "MATCH (p:Product) WITH p.id AS id MATCH (node:Product {id: id})",
        "MATCH (p:Product) CALL db.index.vector.queryNodes('similar', 1, p.embedding) YIELD node",
    ] {
        let statement = format!("USE shop {search} RETURN node.number AS number ORDER BY number");
        assert_eq!(cluster.rows(&statement).await.unwrap(), expected, "{search}");
    }
    let elsewhere = cluster.rows("MATCH (p:Product) RETURN p").await.unwrap();
    assert!(elsewhere.is_empty(), "{elsewhere:?}");
    let twin = "USE shop MATCH (p:Product {number: 1}) CREATE (:Product {id: p.id})";
    let refusal = cluster.rows(twin).await.unwrap_err();
    assert!(refusal.contains("ConstraintValidationFailed"), "{refusal}");
}

/// Creates a user with a role of the same name, which may read and write one database.
pub async fn create_owner(cluster: &Cluster, user: &str, database: &str) {
    let script = format!(
        "CREATE ROLE {user};
         GRANT ACCESS ON DATABASE {database} TO {user};
         GRANT ALL ON GRAPH {database} TO {user};
         CREATE USER {user} SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED SET HOME DATABASE {database};
         GRANT ROLE {user} TO {user}"
    );
    cluster.rows(&script).await.unwrap();
}

/// Returns the login of a user of [`create_owner`]. It names no database, so it reaches the user's home database.
pub fn login(user: &str) -> Credentials {
    Credentials::default().with_password(user, PASSWORD)
}
