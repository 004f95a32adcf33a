//! `kotoba health`: is anything wrong, and what to do about it. Exits with 1 when something is.

use std::io::Write;
use std::time::Duration;

use clap::Args;
use futures::future::join_all;
use kotoba_proto::v1::cluster_service_client::ClusterServiceClient;
use kotoba_proto::v1::{CheckHealthRequest, CheckHealthResponse, GetStatusRequest, MemberState, MemberStatus};
use serde_json::json;
use tokio::time::timeout;

use kotoba_terminal::output::Output;
use kotoba_terminal::{CliError, ClientArgs};

const ANSWER_WITHIN: Duration = Duration::from_secs(1);

/// Check whether the cluster is healthy; the exit code is 1 if it is not
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba health
  kotoba health -o json")]
pub struct HealthArgs {}

pub(super) async fn run(
    HealthArgs {}: HealthArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let (cluster, status) = crate::majority::member(client).await?;
    let mut health = cluster.check_health().await?;
    if health.is_healthy {
        let others = status
            .all_members()
            .filter(|member| member.state() != MemberState::Removed);
        health.findings.extend(
            join_all(others.map(|member| warnings_of(member, &status.cluster_id, client)))
                .await
                .into_iter()
                .flatten()
                .flatten(),
        );
        health.findings.sort();
        health.findings.dedup();
    }
    print(&health, output)
}

/// Only a member itself knows that it refuses requests. Behind a forwarded port the others cannot be asked, and their addresses
/// can belong to another cluster.
async fn warnings_of(member: &MemberStatus, cluster_id: &str, client: &ClientArgs) -> Option<Vec<String>> {
    let mut client = ClusterServiceClient::new(client.credentials.channel(&member.client_address).ok()?);
    let answer = timeout(ANSWER_WITHIN, client.check_health(CheckHealthRequest {})).await;
    let health = answer.ok()?.ok()?.into_inner();
    if !health.is_healthy || health.findings.is_empty() {
        return None;
    }
    let status = timeout(ANSWER_WITHIN, client.get_status(GetStatusRequest {})).await;
    (status.ok()?.ok()?.into_inner().cluster_id == cluster_id).then_some(health.findings)
}

fn print(health: &CheckHealthResponse, output: &mut Output<impl Write>) -> Result<(), CliError> {
    let json = json!({
        "is_healthy": health.is_healthy,
        "failed_nodes_count": health.failed_nodes_count,
        "findings": health.findings,
    });
    output.either(&json, &text(health))?;
    match health.is_healthy {
        true => Ok(()),
        false => {
            output.flush()?;
            Err(CliError::Unhealthy)
        }
    }
}

fn text(health: &CheckHealthResponse) -> String {
    let mut lines: Vec<_> = health.findings.iter().map(|finding| format!("- {finding}\n")).collect();
    if health.is_healthy {
        lines.insert(0, "healthy\n".to_owned());
    }
    match health.failed_nodes_count {
        0 => {}
        1 => lines.insert(0, "1 member failed\n".to_owned()),
        count => lines.insert(0, format!("{count} members failed\n")),
    }
    lines.concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use kotoba_terminal::output::Format;

    fn shown(health: &CheckHealthResponse) -> (String, bool) {
        let mut text = Vec::new();
        let done = print(health, &mut Output::new(Format::Table, &mut text));
        (String::from_utf8(text).unwrap(), done.is_ok())
    }

    #[test]
    fn a_healthy_cluster_says_so_and_succeeds() {
        let health = CheckHealthResponse {
            is_healthy: true,
            ..Default::default()
        };
        assert_eq!(shown(&health), ("healthy\n".to_owned(), true));
    }

    #[test]
    fn findings_are_listed_and_fail_the_command() {
        let health = CheckHealthResponse {
            is_healthy: false,
            failed_nodes_count: 1,
            findings: vec!["member 2 is down: start it".into()],
        };
        assert_eq!(
            shown(&health),
            ("1 member failed\n- member 2 is down: start it\n".to_owned(), false)
        );
    }
}
