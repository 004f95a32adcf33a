//! Twenty tenants with limits and the placement Together share a cluster. One of them misbehaves, and another is copied.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use kotoba_proto::v1::{Cell, cell};
use kotoba_proto::{KotobaCluster, Options};
use serde_json::{Value, json};

use super::disasters::rows;
use super::{LIMIT, create, finish};
use crate::kubectl::Kubectl;
use crate::say::say;
use crate::trial::Trial;

const TENANTS: usize = 20;
const MEMBERS: usize = 5;
const SLOTS: usize = 4_096;
const MAX_TRANSACTIONS: usize = 4;
/// The client repeats a refused statement for this time.
const PATIENCE: Duration = Duration::from_secs(5);
const BOOKS: &str = "MATCH (b:Book) RETURN count(b), sum(b.number)";

pub async fn twenty_tenants(trial: &mut Trial) -> Result<()> {
    let cluster = create(trial, json!({"replicas": 3, "partitions": null})).await?;
    let limits = json!({"maxTransactions": MAX_TRANSACTIONS, "maxMemoryMib": 16, "maxEntities": 1000});
    let tenants = (1..=TENANTS).map(|number| {
        (
            format!("tenant{number}"),
            json!({"limits": limits, "placement": "Together"}),
        )
    });
    apply_databases(trial, tenants).await?;
    let address = trial.address().await?;
    let client = KotobaCluster::connect(&address)?;
    for number in 1..=TENANTS {
        let creation = format!("USE tenant{number} UNWIND range(1, 500) AS n CREATE (:Book {{number: n * {number}}})");
        rows(&client, &creation).await?;
    }

    let writer = trial.writer().await?;
    cluster.edit(&json!({"spec": {"replicas": MEMBERS}})).await?;
    trial.wait_until_whole(MEMBERS, LIMIT).await?;
    check_spread(&client).await?;
    for (statement, limit) in [
        ("RETURN size(apoc.text.repeat('x', 20000000))", "maxMemoryMib"),
        ("UNWIND range(1, 501) AS n CREATE ()", "maxEntities"),
    ] {
        let outcome = rows(&client, &format!("USE tenant1 {statement}")).await;
        let is_refused = outcome.as_ref().is_err_and(|error| error.to_string().contains(limit));
        ensure!(is_refused, "{limit} has not refused {statement}: {outcome:?}");
    }
    let leaked = leak_transactions(&address).await?;
    for number in 2..=TENANTS {
        rows(&client, &format!("USE tenant{number} CREATE (:Visit)")).await?;
    }

    apply_databases(
        trial,
        [(
            "staging".to_owned(),
            json!({"copyOf": {"database": "tenant2"}, "placement": "Spread"}),
        )],
    )
    .await?;
    let source = rows(&client, &format!("USE tenant2 {BOOKS}")).await?;
    let copy = rows(&client, &format!("USE staging {BOOKS}")).await?;
    ensure!(copy == source, "the copy has {copy:?}, and its source {source:?}");
    drop(leaked);
    finish(trial, writer).await?;
    Kubectl::find(trial).await?.run("delete kdb --all").await.map(drop)
}

/// Each tenant must lie in one partition, and every member must lead the partition of some tenant.
async fn check_spread(client: &KotobaCluster) -> Result<()> {
    let mut tenants = BTreeMap::<u64, usize>::new();
    let status = client.get_status().await?;
    let slots_of_a_partition = SLOTS / status.partitions.len();
    for number in 1..=TENANTS {
        // An id ends with its slot.
        let partition = format!("id(b) % {SLOTS} / {slots_of_a_partition}");
        let found = rows(
            client,
            &format!("USE tenant{number} MATCH (b:Book) RETURN DISTINCT {partition}"),
        )
        .await?;
        let is_only = |position: &usize| {
            let kind = Some(cell::Kind::Value((*position as i64).into()));
            found == [[Cell { kind }]]
        };
        let Some(position) = (0..status.partitions.len()).find(is_only) else {
            bail!("tenant{number} lies in the partitions {found:?}");
        };
        *tenants.entry(status.partitions[position].leader_member_id).or_default() += 1;
    }
    say(format!(
        "the members lead the partitions of so many tenants: {tenants:?}"
    ));
    ensure!(tenants.len() == MEMBERS, "some member leads no tenant: {tenants:?}");
    Ok(())
}

/// Applies one file with all the databases, and waits until they are ready.
async fn apply_databases(trial: &Trial, databases: impl IntoIterator<Item = (String, Value)>) -> Result<()> {
    let items = Vec::from_iter(databases.into_iter().map(|(name, mut spec)| {
        spec["cluster"] = json!(trial.installation.cluster);
        json!({"apiVersion": "kotoba.dev/v1alpha1", "kind": "KotobaDatabase", "metadata": {"name": name}, "spec": spec})
    }));
    let file = trial.scratch("databases.json")?;
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(&file, list.to_string())?;
    let kubectl = Kubectl::find(trial).await?;
    kubectl.run(&format!("apply -f {}", file.display())).await?;
    let wait = "wait kdb --all --for=condition=Ready --timeout=50s";
    kubectl.run(wait).await.map(drop)
}

/// Leaves results unread until the first tenant is refused. They stay open until the returned value is dropped.
async fn leak_transactions(address: &str) -> Result<impl Sized + use<>> {
    let options = Options {
        deadline: PATIENCE,
        ..Options::default()
    };
    let mut unread = Vec::new();
    while unread.len() <= MEMBERS * MAX_TRANSACTIONS {
        let client = KotobaCluster::connect_with(address, options.clone())?;
        let endless = "USE tenant1 UNWIND range(1, 1000000000) AS n RETURN n";
        match client.run(endless, Default::default()).await {
            Ok(records) => unread.push((client, records)),
            Err(error) => {
                ensure!(error.to_string().contains("maxTransactions"), "{error}");
                say(format!("after {} unread results: {error}", unread.len()));
                return Ok(unread);
            }
        }
    }
    bail!("the tenant has {} open transactions", unread.len())
}
