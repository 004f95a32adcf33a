//! Decides whether a cluster admits a `KotobaUser` of another namespace.

use kube::ResourceExt;

use super::database_name;
use super::kinds::Managed;
use crate::crd::KotobaUser;
use crate::status::Verdict;
use crate::validate::ValidatedCluster;

pub(super) const NOT_ADMITTED: &str = "NotAdmitted";
/// The database refuses longer names of users.
const MAX_NAME_LENGTH: usize = 63;

/// Returns why the cluster does not admit this user. The database then has no such user.
pub(super) fn refusal(cluster: &ValidatedCluster, user: &KotobaUser) -> Option<Verdict> {
    let namespace = user.namespace().filter(|_| user.is_guest())?;
    let field = format!("spec.access.namespaces of the cluster {}", cluster.name.name);
    let mut admitted = cluster.security.admitted_namespaces().iter();
    let Some(admitted) = admitted.find(|admitted| admitted.name == namespace) else {
        return Some(Verdict::no(
            NOT_ADMITTED,
            format!("{field} does not name the namespace {namespace}"),
        ));
    };
    if user.target().len() > MAX_NAME_LENGTH {
        let message = format!(
            "the user name {} has more than {MAX_NAME_LENGTH} characters: create the resource with a shorter spec.name",
            user.target()
        );
        return Some(Verdict::no(NOT_ADMITTED, message));
    }
    let is_admitted = |database: &str| {
        admitted
            .databases
            .iter()
            .any(|name| database_name(name) == database_name(database))
    };
    if let Some(grant) = user.spec.grants.iter().find(|grant| !is_admitted(&grant.database)) {
        let message = format!(
            "{field} does not give the database {} to the namespace {namespace}",
            grant.database
        );
        return Some(Verdict::no(NOT_ADMITTED, message));
    }
    if user.spec.load == Some(true) && !admitted.load {
        let message = format!("{field} does not have load: true for the namespace {namespace}");
        return Some(Verdict::no(NOT_ADMITTED, message));
    }
    let other = user.spec.service_account.as_ref()?.namespace.as_ref()?;
    let message = format!("the service account must be in the namespace {namespace}, like this resource");
    (*other != namespace).then(|| Verdict::no(NOT_ADMITTED, message))
}
