//! The wire of KotobaDB: messages and services of `kotoba.v1`, and `KotobaCluster`, the thin client.
//!
//! No logic lives here beyond redirect and retry: what a message means is decided by the member that gets it.

pub mod calls;
pub mod channel;
pub mod cid;
pub mod cluster;
mod credentials;
pub mod encoded;
pub mod error;
pub mod pulse;
mod request;
mod status;
pub mod terminal;
pub mod value;

pub use cid::ContentId;
pub use cluster::{KotobaCluster, Options, RequestNumber};
pub use credentials::Credentials;
pub use error::ClusterError;
pub use kotoba_tls as tls;

/// Messages, clients and servers of the package `kotoba.v1`.
#[allow(clippy::all, missing_docs)]
pub mod v1 {
    tonic::include_proto!("kotoba.v1");
}

impl std::fmt::Debug for v1::SetUserRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut fields = f.debug_struct("SetUserRequest");
        fields.field("name", &self.name).finish_non_exhaustive()
    }
}

impl std::fmt::Debug for v1::SetManagedUserRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut fields = f.debug_struct("SetManagedUserRequest");
        fields.field("user", &self.user).finish_non_exhaustive()
    }
}

/// The encoded file descriptors, for server reflection.
pub const FILE_DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));

/// Largest message that members and clients accept on the client port. One partition takes at most 4 MiB of a request.
pub const MAX_MESSAGE_BYTES: usize = 16 << 20;

/// The name of the issuer whose tokens belong to the service accounts of Kubernetes.
pub const SERVICE_ACCOUNT_ISSUER: &str = "kubernetes";
/// The role of a managed user's grant has this ending if the user may not read files and URLs.
pub const WITHOUT_LOAD: &str = "_without_load";
