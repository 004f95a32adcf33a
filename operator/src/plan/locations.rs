//! Keeps the database informed of the zone and the Kubernetes node of each member, so that it can keep copies apart.

use kotoba_proto::v1::SetLocationRequest;

use super::{seen_in, sure_catalogue};
use crate::crd::MemberState;
use crate::observe::{HostState, Member, Observed};
use crate::validate::ValidatedCluster;

/// The database stores the hosts of its members from this format level on.
const LEVEL_OF_HOSTS: i64 = 4;

/// Returns the locations that differ from what the database knows.
pub(super) fn changes(cluster: &ValidatedCluster, observed: &Observed) -> Vec<SetLocationRequest> {
    let catalogue = sure_catalogue(cluster, observed).filter(|catalogue| {
        catalogue
            .upgrade
            .as_ref()
            .is_some_and(|upgrade| upgrade.level >= LEVEL_OF_HOSTS)
    });
    let Some(catalogue) = catalogue else {
        return Vec::new();
    };
    let change = |member: &Member| {
        let pod = observed.pod(seen_in(observed, &catalogue.cluster_id, member)?)?;
        let host = pod.host.as_ref().filter(|host| host.state == HostState::Ready)?;
        // A node may lack its label for a moment, and the region of a member is fixed.
        let has_label = !host.zone.is_empty() && !host.zone.ends_with('/');
        let is_known = has_label && host.zone.split_once('/').map(|(region, _)| region) == member.region();
        let zone = if is_known { &host.zone } else { &member.zone };
        (*zone != member.zone || host.name != member.host).then(|| SetLocationRequest {
            member_id: member.id,
            zone: zone.clone(),
            host: host.name.clone(),
        })
    };
    let active = catalogue
        .members
        .iter()
        .filter(|member| member.state == MemberState::Active);
    active.filter_map(change).collect()
}
