//! `spec.bootstrap.neo4j` copies a database over Bolt. The source is another cluster, because no image of Neo4j is at hand.

use anyhow::{Result, ensure};
use kotoba_proto::KotobaCluster;
use serde_json::{Value, json};

use super::closing::LOGIN_REQUIRED;
use super::disasters::rows;
use super::{LIMIT, apply, create, delete_with_disks, expect, expect_stall, finish, wait_until_ready};
use crate::inventory;
use crate::kubectl::Kubectl;
use crate::trial::Trial;
use crate::wait::{until, when_none};

const GRAPH: &str = "MATCH (a:Person)-[r]->(b) RETURN a.number, r.since, b.number ORDER BY a.number";

pub async fn from_bolt_server(trial: &mut Trial) -> Result<()> {
    let (name, namespace) = (trial.installation.cluster, trial.installation.namespace);
    create(trial, json!({})).await?;
    let source = KotobaCluster::connect(&trial.address().await?)?;
    rows(
        &source,
        "CREATE CONSTRAINT number FOR (p:Person) REQUIRE p.number IS UNIQUE",
    )
    .await?;
    let creation = "UNWIND range(1, 500) AS i CREATE (:Person {number: i})-[:KNOWS {since: i}]->(:Person {number: -i})";
    rows(&source, creation).await?;

    let spec = |database: &str| {
        let neo4j = json!({
            "address": format!("bolt+s://{name}.{namespace}.svc:7687"),
            "secret": format!("{name}-admin"),
            "caConfigMap": format!("{name}-ca"),
            "database": database,
        });
        json!({"replicas": 3, "access": {"anonymous": "Writer"}, "bootstrap": {"neo4j": neo4j}})
    };
    let mut second = trial.neighbour("moved")?;
    let mut closed = spec("misspelt");
    closed["access"] = Value::Null;
    let resource = apply(&second, closed).await?;
    expect(&resource, LOGIN_REQUIRED, &[]).await?;
    expect_stall(
        &resource,
        "MigrationFailed",
        &["misspelt", "Correct spec.bootstrap.neo4j"],
    )
    .await?;
    apply(&second, spec("neo4j")).await?;
    wait_until_ready(&resource).await?;

    let moved = KotobaCluster::connect(&second.address().await?)?;
    for statement in [GRAPH, "SHOW CONSTRAINTS YIELD name"] {
        let expected = rows(&source, statement).await?;
        ensure!(
            !expected.is_empty() && rows(&moved, statement).await? == expected,
            "the clusters differ in {statement}"
        );
    }
    let kubectl = Kubectl::find(trial).await?;
    until("end of the job and its volume", LIMIT, || async {
        let left = kubectl
            .run("get job,pvc moved-migrate --ignore-not-found --output name")
            .await?;
        Ok(when_none((!left.is_empty()).then_some(left)))
    })
    .await?;

    let (before, writer) = (inventory::take(&mut second).await?, second.writer().await?);
    kubectl.run("delete kc moved --cascade=orphan").await?;
    create(&second, spec("neo4j")).await?;
    finish(&mut second, writer).await?;
    let after = inventory::take(&mut second).await?;
    ensure!(before == after, "there was {before:?} and is {after:?}");
    delete_with_disks(&mut second).await
}
