//! Remembers on the claims that `spec.bootstrap` has finished.
//!
//! A restored or migrated cluster keeps that field in Git. If its resource is created again, only the claims can tell that the
//! disks hold the result of the same source.

use super::{founding, migration_state, recovery_status};
use crate::crd::{MigrationState, RecoveryState};
use crate::observe::Observed;
use crate::validate::ValidatedCluster;

/// Returns whether the disks hold the finished result of the source that the spec names.
pub(super) fn is_on_disks(cluster: &ValidatedCluster, observed: &Observed) -> bool {
    let Some(source) = source_digest(cluster) else {
        return false;
    };
    let latched = observed.recorded.cluster_id.as_deref();
    if latched.is_none() && founding::founding_began(cluster, observed) {
        return false;
    }
    (0..cluster.replicas).any(|slot| {
        let note = observed
            .claim(slot)
            .and_then(|claim| claim.bootstrapped.as_ref()?.split_once('/'));
        note.is_some_and(|(cluster_id, digest)| {
            let is_disk_as_noted = observed
                .process(slot)
                .identity()
                .is_none_or(|disk| disk.belongs_to(cluster_id));
            digest == source && latched.is_none_or(|latched| latched == cluster_id) && is_disk_as_noted
        })
    })
}

/// Returns the note that all claims of members are to have. A later edit of `spec.bootstrap` does not change it.
pub(super) fn note(cluster: &ValidatedCluster, observed: &Observed) -> Option<String> {
    let prefix = format!("{}/", observed.recorded.cluster_id.as_ref()?);
    let mut notes = observed
        .slots
        .values()
        .filter_map(|slot| slot.claim.as_ref()?.bootstrapped.as_ref());
    if let Some(note) = notes.find(|note| note.starts_with(&prefix)) {
        return Some(note.clone());
    }
    let has_finished = if cluster.neo4j.is_some() {
        migration_state(cluster, observed) != Some(MigrationState::Copying)
    } else {
        recovery_status(cluster, observed).is_some_and(|status| status.state == RecoveryState::Done)
    };
    source_digest(cluster)
        .filter(|_| has_finished)
        .map(|digest| prefix + &digest)
}

/// Credentials and the options of the job do not count, because they do not change the data.
fn source_digest(cluster: &ValidatedCluster) -> Option<String> {
    let source = match (&cluster.recovery, &cluster.neo4j) {
        (Some(recovery), _) => {
            let store = &recovery.store;
            serde_json::json!([
                store.url,
                store.claim_name,
                recovery.backup,
                recovery.cluster_id,
                recovery.to
            ])
        }
        (None, Some(neo4j)) => serde_json::json!([neo4j.address, neo4j.database]),
        (None, None) => return None,
    };
    Some(blake3::hash(source.to_string().as_bytes()).to_hex()[..16].to_owned())
}
