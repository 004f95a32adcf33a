//! Finds the Bolt addresses of the members that `--cluster` names by their client ports.

use std::time::Duration;

use futures::future::join_all;
use kotoba_proto::ClusterError;
use kotoba_proto::v1::cluster_service_client::ClusterServiceClient;
use kotoba_proto::v1::{GetStatusRequest, GetStatusResponse, MemberStatus};
use kotoba_terminal::bolt::Server;
use kotoba_terminal::{CliError, ClientArgs};

/// The default distance from a member's Bolt port to its client port.
const BOLT_BELOW_CLIENT: u16 = 13;
/// The Bolt port of a member that has not answered by then is derived from its client port.
const ASK_WITHIN: Duration = Duration::from_secs(2);

/// Addresses to try, and the server that has to answer there.
pub struct Destination {
    pub addresses: Vec<String>,
    pub server: Server,
}

/// Returns the addresses of `--bolt`, or else those of the members that `--cluster` names.
///
/// An address that the user has not typed may belong to another program, so its server has to prove to be of that cluster.
pub async fn find(typed: &[String], client: &ClientArgs) -> Result<Destination, CliError> {
    if !typed.is_empty() {
        return Ok(Destination {
            addresses: typed.iter().map(|address| bare(address).to_owned()).collect(),
            server: Server::default(),
        });
    }
    let dialled = Vec::from_iter(client.cluster.split(',').map(str::trim));
    let answers = join_all(dialled.iter().map(|address| ask(address, client))).await;
    let mut addresses = Vec::new();
    let mut cluster_id = None;
    let mut refusal = None;
    for (dialled, answer) in dialled.into_iter().zip(answers) {
        let status = match answer {
            Ok(status) => status,
            Err(error) => {
                refusal = Some(error);
                continue;
            }
        };
        for address in candidates(bare(dialled), status.as_ref()) {
            if !addresses.contains(&address) {
                addresses.push(address);
            }
        }
        cluster_id = cluster_id.or(status.map(|status| status.cluster_id));
    }
    // A member exists, but nothing tells which servers belong to its cluster.
    if let Some(refusal) = refusal.filter(|_| cluster_id.is_none()) {
        return Err(refusal.into());
    }
    if addresses.is_empty() {
        return Err(CliError::Usage("name the Bolt port with --bolt HOST:PORT".to_owned()));
    }
    let server = Server {
        is_kotoba: true,
        cluster_id,
    };
    Ok(Destination { addresses, server })
}

/// Returns none if the client port cannot be reached. That is the case if only the Bolt port is forwarded.
async fn ask(address: &str, client: &ClientArgs) -> Result<Option<GetStatusResponse>, ClusterError> {
    let mut service = ClusterServiceClient::new(client.credentials.channel(address)?);
    let Ok(answer) = tokio::time::timeout(ASK_WITHIN, service.get_status(GetStatusRequest {})).await else {
        return Ok(None);
    };
    match answer.map_err(|status| ClusterError::from_status(&status, address)) {
        Ok(status) => Ok(Some(status.into_inner())),
        Err(error) if error.is_unreachable() => Ok(None),
        Err(error) => Err(error),
    }
}

/// Returns the Bolt addresses at which the cluster of one member may answer, the most likely first.
fn candidates(dialled: &str, status: Option<&GetStatusResponse>) -> Vec<String> {
    let members = status.map_or(&[][..], |status| &status.members);
    let is_own = |member: &&MemberStatus| status.is_some_and(|status| member.id == status.member_id);
    let own = members.iter().find(is_own);
    if let Some(address) = own.and_then(|member| announced(dialled, member)) {
        return vec![address];
    }
    // The member serves no Bolt, or is of a release that announces no address, or is behind a port-forward.
    let serves_none = own.is_some_and(|member| member.bolt_address.is_empty());
    let of_others = members.iter().map(|member| member.bolt_address.clone());
    let of_others = of_others.filter(|address| serves_none && !address.is_empty());
    derived(dialled).into_iter().chain(of_others).collect()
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
