//! Members that join: the process is given its identity, then learns the catalogue, then is active.

use std::sync::Arc;
use std::time::Duration;

use kotoba_proto::v1::{AssignRequest, PeerAddress};
use kotoba_state::meta::{Catalogue, Member, MemberState};
use kotoba_tls::Connector;
use tracing::{info, warn};

use super::{Driver, Observation};
use crate::peers::clients::client_at;
use crate::peers::level::{check_level, readable_level};

/// A process that does not answer is asked again in the next pass.
const ASSIGN_TIMEOUT: Duration = Duration::from_secs(2);

impl Driver {
    /// Tells every joining process its identity; saying it again does no harm.
    pub(super) async fn assign_joiners(&self, catalogue: &Arc<Catalogue>, observation: &Observation) {
        for member in catalogue
            .members
            .values()
            .filter(|member| member.state == MemberState::Joining)
        {
            let assigning = assign_and_log(self.peers.connector().clone(), catalogue.clone(), member.clone());
            if !member.is_read_replica {
                assigning.await;
            } else if !observation.members.contains_key(&member.id) {
                // A read replica joins for as long as it copies the graph. The driver does not wait for it.
                tokio::spawn(assigning);
            }
        }
    }
}

async fn assign_and_log(connector: Connector, catalogue: Arc<Catalogue>, member: Member) {
    match assign(&connector, &catalogue, &member).await {
        Ok(()) => info!(member = %member.id, address = member.peer_address, "joining member has its identity"),
        Err(reason) => {
            warn!(member = %member.id, address = member.peer_address, reason, "joining member cannot be told its identity")
        }
    }
}

async fn assign(connector: &Connector, catalogue: &Catalogue, member: &Member) -> Result<(), String> {
    let settings = catalogue.settings.as_ref().ok_or("the cluster is not founded")?;
    // The first release would ignore the fence, and then the catalogue's rows that it does not know.
    if catalogue.level > 0 {
        let readable = readable_level(connector, &member.peer_address, ASSIGN_TIMEOUT).await?;
        check_level(&member.peer_address, readable, catalogue.level)?;
    }
    let request = AssignRequest {
        fence: catalogue.level,
        cluster_id: settings.cluster_id.clone(),
        member_id: member.id.0,
        disk_id: member.disk_id.clone(),
        meta_replica_id: member.meta_replica.0,
        peers: addresses(catalogue),
        read_replica: member.is_read_replica,
    };
    let mut client = client_at(connector, &member.peer_address, ASSIGN_TIMEOUT).map_err(|error| error.to_string())?;
    client
        .assign(request)
        .await
        .map_err(|status| status.message().to_owned())?;
    Ok(())
}

fn addresses(catalogue: &Catalogue) -> Vec<PeerAddress> {
    let current = catalogue
        .members
        .values()
        .filter(|member| member.state != MemberState::Removed);
    current
        .map(|member| PeerAddress {
            member_id: member.id.0,
            address: member.peer_address.clone(),
        })
        .collect()
}
