//! `kotoba bootstrap`: founds a cluster of processes whose disks are empty. Under Kubernetes the operator does this.

use std::io::Write;

use clap::Args;
use kotoba_proto::v1::{Assignment, BootstrapRequest, FirstMember, WhoAmIResponse};
use uuid::Uuid;

use crate::admin::Admin;
use kotoba_terminal::output::{Output, Record, note};
use kotoba_terminal::{CliError, ClientArgs};

/// Initialize a new cluster from running members; this is needed once per cluster
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  kotoba bootstrap 127.0.0.1:7600 127.0.0.1:7601 127.0.0.1:7602
  kotoba bootstrap a:7600 b:7600 c:7600 --cluster-id prod --partitions 64

If other machines can reach the members, they need certificates (see `kotoba cert`), and clients must log in. Members that
were started with --open form a cluster without both. If the command fails partway, it is safe to run it again with the same --cluster-id.")]
pub struct BootstrapArgs {
    /// Peer addresses of all initial members; the request is sent to the first one
    #[arg(required = true, value_name = "PEER_ADDR")]
    addresses: Vec<String>,
    /// Name of the new cluster; default: a random one
    #[arg(long)]
    cluster_id: Option<String>,
    /// Number of replicas of each partition; by default it follows the number of members, up to 3
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    replication_factor: u32,
    /// Number of partitions; by default it starts at 1 if every member holds a copy of everything, and doubles as needed
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    partitions: u32,
}

pub(super) async fn run(
    args: BootstrapArgs,
    client: &ClientArgs,
    output: &mut Output<impl Write>,
) -> Result<(), CliError> {
    let mut members = Vec::new();
    for address in &args.addresses {
        let answer = Admin::new(address, client)?.who_am_i().await?;
        members.push((address.as_str(), answer));
    }
    let cluster_id = args.cluster_id.unwrap_or_else(|| Uuid::new_v4().to_string());
    let request = BootstrapRequest {
        members: first_members(&members, &cluster_id)?,
        cluster_id,
        replication_factor: args.replication_factor,
        partition_count: args.partitions,
    };
    let answer = Admin::new(&args.addresses[0], client)?.bootstrap(request).await?;
    if !answer.password_file.is_empty() {
        note(format!(
            "clients must log in; the password of the user admin is in {} on the machine of {}",
            answer.password_file, args.addresses[0]
        ));
    }
    let record = Record::new()
        .field("cluster_id", answer.cluster_id)
        .field("member_id", answer.member_id);
    Ok(output.record(record)?)
}

/// Refuses what cannot become one cluster: a disk named twice, or one that belongs to another cluster.
fn first_members(members: &[(&str, WhoAmIResponse)], cluster_id: &str) -> Result<Vec<FirstMember>, CliError> {
    for (index, (address, answer)) in members.iter().enumerate() {
        if answer.assignment() == Assignment::Assigned && answer.cluster_id != cluster_id {
            let message = format!(
                "{address} already belongs to cluster {}; its disk is not empty",
                answer.cluster_id
            );
            return Err(CliError::Refused(message));
        }
        if answer.read_replica {
            return Err(CliError::Usage(format!(
                "{address} is a read replica, which cannot found a cluster: name only voting members, and give the read \
                 replica their addresses with --peers"
            )));
        }
        if let Some((first, _)) = members[..index]
            .iter()
            .find(|(_, other)| other.disk_id == answer.disk_id)
        {
            return Err(CliError::Usage(format!("{first} and {address} are the same process")));
        }
    }
    let first_member = |(_, answer): &(&str, WhoAmIResponse)| FirstMember {
        peer_address: answer.peer_address.clone(),
        client_address: answer.client_address.clone(),
        zone: answer.zone.clone(),
        disk_id: answer.disk_id.clone(),
        name: answer.name.clone(),
    };
    Ok(members.iter().map(first_member).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn process(disk_id: &str, assignment: Assignment) -> WhoAmIResponse {
        WhoAmIResponse {
            assignment: assignment.into(),
            disk_id: disk_id.into(),
            cluster_id: if assignment == Assignment::Assigned {
                "old".into()
            } else {
                String::new()
            },
            peer_address: format!("{disk_id}:7600"),
            ..WhoAmIResponse::default()
        }
    }

    #[test]
    fn empty_disks_become_first_members_under_their_advertised_addresses() {
        let members = [("127.0.0.1:1", process("a", Assignment::Unassigned))];
        let first = first_members(&members, "new").unwrap();
        assert_eq!(first[0].peer_address, "a:7600");
    }

    #[test]
    fn a_disk_of_another_cluster_is_refused() {
        let members = [("x:1", process("a", Assignment::Assigned))];
        assert!(matches!(first_members(&members, "new"), Err(CliError::Refused(_))));
        assert!(first_members(&members, "old").is_ok());
    }

    #[test]
    fn the_same_process_twice_is_a_usage_error() {
        let members = [
            ("x:1", process("a", Assignment::Unassigned)),
            ("y:1", process("a", Assignment::Unassigned)),
        ];
        let text = first_members(&members, "new").unwrap_err().to_string();
        assert_eq!(text, "x:1 and y:1 are the same process");
    }
}
