//! Why a backup was not made, read or restored.

use kotoba_proto::ClusterError;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    /// What was asked for cannot be right.
    #[error("{0}")]
    Usage(String),
    #[error("cannot {action} {place}: {cause}")]
    Store {
        action: &'static str,
        place: String,
        cause: String,
    },
    #[error("{place} is damaged: {what}; `kotoba backup list` shows the other backups")]
    Damaged { place: String, what: String },
    #[error(
        "the cluster no longer has the snapshot of this backup, because the backup was idle for an hour, a disk was \
         full, or an upgrade is not finished; run the command again to start a new backup"
    )]
    SnapshotGone,
    /// The source no longer has the changes that are needed next.
    #[error("{0}")]
    ChangesGone(String),
    #[error("{0}")]
    Refused(String),
}

impl Error {
    /// Whether the same command goes on where it stopped, once the cause is gone.
    pub fn is_resumable(&self) -> bool {
        match self {
            Error::Cluster(ClusterError::Invalid(_) | ClusterError::Refused(_) | ClusterError::Address { .. })
            | Error::Usage(_)
            | Error::Damaged { .. }
            | Error::SnapshotGone
            | Error::ChangesGone(_)
            | Error::Refused(_) => false,
            Error::Cluster(_) | Error::Store { .. } => true,
        }
    }
}
