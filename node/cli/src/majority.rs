//! Finds a member that has a majority. The one that is asked first may be cut off from a cluster that works.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use kotoba_proto::KotobaCluster;
use kotoba_proto::v1::{GetStatusResponse, MemberState};
use kotoba_terminal::{CliError, ClientArgs};

/// A member without a majority may need longer to say so, but its answer is not needed.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);

/// Returns the status of the cluster, from a member with a majority if there is one.
pub async fn status(client: &ClientArgs) -> Result<(KotobaCluster, GetStatusResponse), CliError> {
    let cluster = client.connect()?;
    let first = cluster.get_status().await?;
    if first.linearizable {
        return Ok((cluster, first));
    }
    let members = first
        .members
        .iter()
        .filter(|member| member.state() != MemberState::Removed);
    let listed = members.map(|member| member.client_address.as_str());
    let addresses = BTreeSet::from_iter(client.cluster.split(',').chain(listed));
    let confirmed = first_with_majority(client, addresses, &first.cluster_id).await;
    Ok(confirmed.unwrap_or((cluster, first)))
}

/// Does the same as [`status`], but returns a client that keeps to that member. A client of several addresses asks them in turn.
pub async fn member(client: &ClientArgs) -> Result<(KotobaCluster, GetStatusResponse), CliError> {
    let (cluster, status) = status(client).await?;
    let addresses = BTreeSet::from_iter(client.cluster.split(','));
    if !status.linearizable || addresses.len() == 1 {
        return Ok((cluster, status));
    }
    let confirmed = first_with_majority(client, addresses, &status.cluster_id).await;
    Ok(confirmed.unwrap_or((cluster, status)))
}

async fn first_with_majority(
    client: &ClientArgs,
    addresses: BTreeSet<&str>,
    cluster_id: &str,
) -> Option<(KotobaCluster, GetStatusResponse)> {
    let mut answers = FuturesUnordered::from_iter(addresses.into_iter().map(|address| ask(client, address)));
    while let Some(answer) = answers.next().await {
        // Behind a forwarded port, a listed address can belong to another cluster.
        let confirmed = answer.filter(|(_, status)| status.linearizable && status.cluster_id == cluster_id);
        if confirmed.is_some() {
            return confirmed;
        }
    }
    None
}

async fn ask(client: &ClientArgs, address: &str) -> Option<(KotobaCluster, GetStatusResponse)> {
    let member = ClientArgs {
        cluster: address.to_owned(),
        ..client.clone()
    };
    let cluster = member.connect().ok()?;
    let status = tokio::time::timeout(ANSWER_WITHIN, cluster.get_status());
    let status = status.await.ok()?.ok()?;
    Some((cluster, status))
}
