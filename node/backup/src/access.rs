//! Keeps data that needed a login out of a cluster that needs none, unless the owner of that cluster has asked for it.

use kotoba_proto::v1::{self, GetStatusResponse};
use kotoba_state::meta::{Access, Role};

use crate::{Error, Head};

/// The releases that write this format level record in a backup that its cluster required a login.
const FIRST_RECORDING_LEVEL: u32 = 3;

/// Fails if a cluster gives every client all rights only because nobody has chosen otherwise.
///
/// `protection` is the beginning of the message, and says that the data needed a login.
pub fn refuse_open_target(target: &GetStatusResponse, protection: &str) -> Result<(), Error> {
    let has_policy = target
        .security
        .as_ref()
        .is_some_and(|security| security.is_anonymous_set);
    if has_policy || is_restricted(target) {
        return Ok(());
    }
    Err(Error::Usage(format!(
        "{protection}, but this cluster gives every client all rights, so nothing is copied. Require a login here first \
         (see docs/security.md, or set spec.access on Kubernetes). To open the data to every client instead, add \
         --allow-anonymous, or set spec.access.anonymous to Admin"
    )))
}

/// Returns whether a client without a login lacks some rights. A release without users restricts nothing.
pub(crate) fn is_restricted(status: &GetStatusResponse) -> bool {
    let security = status.security.as_ref();
    security.is_some_and(|security| security.anonymous() != v1::Role::Admin)
}

/// Returns whether the cluster of a stored catalogue may have required a login.
///
/// Without a stored policy, the members went by their settings, which are not on their disks.
pub(crate) fn may_be_restricted(access: &Access) -> bool {
    let has_logins = !access.users.is_empty() || !access.issuers.is_empty();
    access.anonymous.map_or(has_logins, |role| role != Role::Admin)
}

/// Returns whether a backup leaves open if its cluster required a login. An earlier rescue has overlooked the members' settings.
pub(crate) fn is_unrecorded(head: &Head) -> bool {
    head.is_access_restricted.is_none() && (head.level < FIRST_RECORDING_LEVEL || head.is_rescue())
}
