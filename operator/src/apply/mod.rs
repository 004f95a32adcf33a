//! Makes it so: the objects by server-side apply, then the one step through the admin API, then the status.
//!
//! Nothing is decided here. Every write can be repeated, and a pass may end after any of them.

mod changes;
mod claims;
mod deletions;
mod issuers;
mod last_resort;
mod locations;
mod migration;
mod objects;
mod outcome;
mod owners;
mod protection;
mod quota;
mod read_replicas;
mod refusals;
mod resize;
mod security;
mod status;
mod step;
mod successor;
mod unchanged;

pub use changes::{keep_job, set_retention};
pub use claims::{grow_claims, label_claim, mark_claims, mark_move};
pub use issuers::{change_issuers, keep_jobs};
pub use last_resort::tell_last_resorts;
pub use locations::tell_locations;
pub use migration::apply_migration;
pub use objects::{apply_objects, apply_or_delete, create, delete_job};
pub use outcome::{Applied, Done, StepOutcome};
pub use owners::disown_claims;
pub use protection::{protect_pod, return_pod};
pub use read_replicas::apply_read_replicas;
pub use refusals::Refusals;
pub use security::{apply_secrets, change_access, set_owners, write_secret};
pub use status::{write_status, write_status_of};
pub use step::perform;
pub use unchanged::{Applier, ApplyHistory};

use crate::refusal::{is_namespace_ending, refusal};

/// Which write failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("apply {kind} {name}")]
    Object {
        kind: String,
        name: String,
        #[source]
        source: kube::Error,
    },
    #[error("write the status of {name}")]
    Status {
        name: String,
        #[source]
        source: kube::Error,
    },
}

impl Error {
    /// The namespace is being deleted, and the cluster in it will be.
    pub fn is_namespace_ending(&self) -> bool {
        match self {
            Error::Object { source, .. } | Error::Status { source, .. } => is_namespace_ending(source),
        }
    }

    /// What the API server said to an object that it does not take; none where it only could not be asked, or where asking again is
    /// all that is needed.
    pub fn refusal(&self) -> Option<String> {
        match self {
            Error::Object { kind, name, source } => refusal(source).map(|told| format!("{kind} {name}: {told}")),
            Error::Status { .. } => None,
        }
    }

    /// Another writer wrote first; looking again is all that is needed.
    pub fn is_conflict(&self) -> bool {
        match self {
            Error::Object { source, .. } | Error::Status { source, .. } => {
                matches!(source, kube::Error::Api(status) if status.is_conflict())
            }
        }
    }
}
