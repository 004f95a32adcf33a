//! A client of the typed API. The client library repeats its requests, so they test that a write is applied only once.

use std::ops::Range;
use std::sync::Arc;

use kotoba_harness::cluster::Cluster;
use kotoba_harness::graph::{create_node, get_nodes, nodes, properties};
use kotoba_proto::v1::{Consistency, Node, UpdateNode, Value};
use kotoba_proto::{ClusterError, KotobaCluster, Options};
use kotoba_simulator::elapsed;
use rand::seq::index::sample;

use super::{Clients, TIMEOUT};
use crate::history::{Level, Outcome};
use crate::model::{LISTS, Step, Values};

/// Each list is created by a new client, which gives it a random slot.
pub async fn create_lists(cluster: &Cluster, keys: Range<usize>) -> Vec<u64> {
    let mut ids = Vec::new();
    for key in keys {
        let key = key as i64;
        let list = create_node("List", [("key", key.into()), ("values", Value::list([]))]);
        ids.push(cluster.client().execute_operation(list).await.unwrap().id);
    }
    ids
}

pub async fn run_client(clients: Arc<Clients>, client: KotobaCluster, list_ids: Vec<u64>) {
    let [client, eventual] = [Consistency::Strong, Consistency::Eventual].map(|consistency| {
        client.with_options(Options {
            deadline: TIMEOUT,
            unreachable_after: TIMEOUT,
            consistency,
            ..Options::default()
        })
    });
    while !clients.must_stop() {
        tokio::time::sleep(clients.pause()).await;
        let (writer, success) = if rand::random_ratio(1, 4) {
            (&eventual, Outcome::AcknowledgedByLeader)
        } else {
            (&client, Outcome::Acknowledged)
        };
        if rand::random_ratio(1, 3) {
            append(&clients, writer, &[], success).await;
            continue;
        }
        let lists = sample(&mut rand::rng(), LISTS, rand::random_range(1..=3)).into_vec();
        let began = elapsed();
        let Ok(rows) = client
            .fetch_rows(get_nodes(lists.iter().map(|list| list_ids[*list])))
            .await
        else {
            continue;
        };
        let nodes = nodes(rows);
        let found = Vec::from_iter(lists.iter().map(|list| (*list, &nodes[&list_ids[*list]])));
        let (steps, results) = reads_of(&found);
        clients.note_read(began, steps, results, Level::Strong);
        if rand::random() {
            append(&clients, writer, &found, success).await;
        }
    }
}

/// Appends to the lists on the condition that they have not changed, which is the same as reading them in the transaction.
async fn append(clients: &Clients, client: &KotobaCluster, found: &[(usize, &Node)], success: Outcome) {
    let (mut steps, results) = reads_of(found);
    steps.extend(found.iter().map(|&(list, _)| Step::Append { list }));
    let (number, mut write) = clients.begin_write(steps);
    write.results = results;
    let mut operations = vec![create_node("Done", [("number", number.into())])];
    for (_, node) in found {
        let mut values = values_of(node);
        values.push(number);
        let update = UpdateNode {
            id: node.id,
            set_properties: properties([("values", values.into())]),
            expected_cid: node.cid.clone(),
            ..UpdateNode::default()
        };
        operations.push(update.into());
    }
    match client.execute_operations(operations).await {
        Ok(_) => clients.end_write(number, write, success, "(typed)"),
        Err(error) => clients.end_write(number, write, outcome_of(&error), &format!("(typed) {error}")),
    }
}

fn reads_of(found: &[(usize, &Node)]) -> (Vec<Step>, Vec<Values>) {
    let reads = found
        .iter()
        .map(|&(list, node)| (Step::ReadList { list }, values_of(node)));
    reads.unzip()
}

fn values_of(list: &Node) -> Values {
    let values = list.properties["values"].as_list().unwrap();
    values.iter().map(|value| value.as_integer().unwrap()).collect()
}

fn outcome_of(error: &ClusterError) -> Outcome {
    match error {
        ClusterError::UnknownOutcome(_) | ClusterError::ReceiptExpired(_) => Outcome::Unknown,
        ClusterError::OtherVersion(_)
        | ClusterError::Transient(_)
        | ClusterError::NoLeader(_)
        | ClusterError::NetworkError { .. }
        | ClusterError::DiskFull(_)
        | ClusterError::Unassigned(_) => Outcome::Refused,
        other => panic!("no fault explains this answer to a write: {other:?}"),
    }
}
