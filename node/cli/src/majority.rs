//! Finds a member that has a majority. The one that is asked first may be cut off from a cluster that works.

use std::time::Duration;

use futures::future::join_all;
use kotoba_proto::KotobaCluster;
use kotoba_proto::v1::{GetStatusResponse, MemberState};
use kotoba_terminal::{CliError, ClientArgs};

/// A member without a majority may need longer to say so, but its answer is not needed.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);

/// Returns the status of the cluster, and a client of the member that gave it.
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
    let mut addresses = Vec::from_iter(client.cluster.split(',').chain(listed));
    addresses.sort_unstable();
    addresses.dedup();
    let answers = join_all(addresses.into_iter().map(|address| ask(client, address))).await;
    // Behind a forwarded port, a listed address can belong to another cluster.
    let mut confirmed = answers.into_iter().flatten();
    let confirmed = confirmed.find(|(_, status)| status.linearizable && status.cluster_id == first.cluster_id);
    Ok(confirmed.unwrap_or((cluster, first)))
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
