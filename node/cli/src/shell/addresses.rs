//! Finds the Bolt addresses of the members that `--cluster` names by their client ports.

use std::time::Duration;

use futures::future::join_all;
use kotoba_proto::v1::cluster_service_client::ClusterServiceClient;
use kotoba_proto::v1::{GetStatusRequest, MemberStatus};

use kotoba_terminal::{CliError, ClientArgs};

/// The default distance from a member's Bolt port to its client port.
const BOLT_BELOW_CLIENT: u16 = 13;
/// The Bolt port of a member that has not answered by then is derived from its client port.
const ASK_WITHIN: Duration = Duration::from_secs(2);

/// Returns the addresses of `--bolt`, or else those of the members that `--cluster` names.
pub async fn find(typed: &[String], client: &ClientArgs) -> Result<Vec<String>, CliError> {
    if !typed.is_empty() {
        return Ok(typed.iter().map(|address| bare(address).to_owned()).collect());
    }
    let found = client.cluster.split(',').map(|address| async move {
        let member = ask(address.trim(), client).await;
        let announced = member.and_then(|member| announced(bare(address), &member));
        announced.or_else(|| derived(bare(address)))
    });
    let found: Option<Vec<String>> = join_all(found).await.into_iter().collect();
    found.ok_or_else(|| CliError::Usage("name the Bolt port with --bolt HOST:PORT".to_owned()))
}

/// Returns the status of the member that answers at this address.
async fn ask(address: &str, client: &ClientArgs) -> Option<MemberStatus> {
    let mut service = ClusterServiceClient::new(client.credentials.channel(address).ok()?);
    let answer = tokio::time::timeout(ASK_WITHIN, service.get_status(GetStatusRequest {})).await;
    let status = answer.ok()?.ok()?.into_inner();
    status.members.into_iter().find(|member| member.id == status.member_id)
}

/// A member that was reached on another port than it advertises is behind a port-forward, so its own addresses are of no use.
fn announced(dialled: &str, member: &MemberStatus) -> Option<String> {
    let (dialled_host, dialled_port) = dialled.rsplit_once(':')?;
    let (client_host, client_port) = member.client_address.rsplit_once(':')?;
    let (bolt_host, bolt_port) = member.bolt_address.rsplit_once(':')?;
    let host = if bolt_host == client_host {
        dialled_host
    } else {
        bolt_host
    };
    (dialled_port == client_port).then(|| format!("{host}:{bolt_port}"))
}

fn derived(dialled: &str) -> Option<String> {
    let (host, port) = dialled.rsplit_once(':')?;
    let port = port.parse::<u16>().ok()?.checked_sub(BOLT_BELOW_CLIENT)?;
    Some(format!("{host}:{port}"))
}

fn bare(address: &str) -> &str {
    let without_scheme = address.trim().rsplit("://").next().unwrap_or_default();
    without_scheme.trim_end_matches('/')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_announced_port_is_used_unless_the_client_port_is_forwarded() {
        for (dialled, bolt_address, expected) in [
            ("db1:8000", "db1:9000", Some("db1:9000")),
            ("localhost:8000", "db1:9000", Some("localhost:9000")),
            ("db1:8000", "10.0.1.1:9000", Some("10.0.1.1:9000")),
            ("localhost:7700", "db1:9000", None),
            ("db1:8000", "", None),
        ] {
            let member = MemberStatus {
                client_address: "db1:8000".to_owned(),
                bolt_address: bolt_address.to_owned(),
                ..MemberStatus::default()
            };
            assert_eq!(announced(dialled, &member).as_deref(), expected);
        }
    }
}
