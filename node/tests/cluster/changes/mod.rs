//! The change stream, as a consumer reads it over Bolt.

mod authors;
mod events;
mod faults;
mod past;
mod positions;
pub mod workload;

use std::collections::BTreeMap;

use kotoba_conformance::tck::Failure;
use kotoba_graph::value::Value;
use kotoba_harness::bolt::Bolt;
use kotoba_harness::cluster::{Cluster, PARTITIONS};
use kotoba_harness::settings::Pace;
use kotoba_proto::cluster::ChangeCalls;

pub const HOUR_S: u32 = 3_600;
const QUERY: &str = "CALL db.cdc.query($from)";

/// One row of `db.cdc.query`.
#[derive(Clone, Debug, PartialEq)]
struct Change {
    id: String,
    tx_id: i64,
    seq: i64,
    event: Value,
}

/// Returns a cluster that records its changes.
pub async fn recording(members: u64) -> Cluster {
    let cluster = Cluster::with(Pace::with_short_log(), members, PARTITIONS).await;
    enable(&cluster, HOUR_S).await;
    cluster
}

/// A new cluster gets its format level a moment after its founding.
pub async fn enable(cluster: &Cluster, retention_s: u32) {
    for number in 1..=cluster
        .status_where("level 2", |status| status.changes.is_some())
        .await
        .members
        .len() as u64
    {
        let mut catalogue = cluster.running(number).catalogue.watch();
        catalogue.wait_for(|catalogue| catalogue.level >= 2).await.unwrap();
    }
    ChangeCalls(cluster.client()).set_changes(retention_s).await.unwrap();
}

fn field<'a>(value: &'a Value, path: &str) -> &'a Value {
    path.split('.').fold(value, |value, name| match value {
        Value::Map(entries) => &entries[name],
        _ => &Value::Null,
    })
}

fn text(value: &Value) -> String {
    let Value::String(text) = value else {
        panic!("{value:?}")
    };
    text.clone()
}

fn position(bolt: &mut Bolt, procedure: &str) -> String {
    bolt.query(&format!("CALL db.cdc.{procedure}()"))
        .trim_matches('\'')
        .to_owned()
}

fn after(from: &str) -> BTreeMap<String, Value> {
    [("from".to_owned(), from.into())].into()
}

fn changes_of(rows: Vec<Vec<kotoba_cypher::Cell>>) -> Vec<Change> {
    let change = |row: Vec<kotoba_cypher::Cell>| {
        let values = Vec::from_iter(row.into_iter().map(|cell| cell.into_value().unwrap()));
        let [id, Value::Integer(tx_id), Value::Integer(seq), _, event] = <[Value; 5]>::try_from(values).unwrap() else {
            panic!("not a change")
        };
        let id = text(&id);
        Change { id, tx_id, seq, event }
    };
    rows.into_iter().map(change).collect()
}

fn changes(bolt: &mut Bolt, from: &str) -> Result<Vec<Change>, Failure> {
    Ok(changes_of(bolt.table(QUERY, &after(from))?.1))
}
