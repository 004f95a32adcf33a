//! Why a statement or a commit failed, by Neo4j's status codes.
//!
//! Drivers repeat a transaction after a `TransientError`, so that class is for failures that have certainly applied nothing.

use kotoba_cypher::ErrorKind;
use kotoba_graph::operation::Error as GraphError;
use kotoba_graph::schema::Refusal;
use kotoba_transaction::lock::LockError;
use kotoba_transaction::{CommitError, ReadError};

use crate::QueryError;
use crate::admission::Busy;

/// The codes beside those of the language.
pub mod code {
    pub const OUTDATED: &str = "Neo.TransientError.Transaction.Outdated";
    pub const DEADLOCK: &str = "Neo.TransientError.Transaction.DeadlockDetected";
    pub const LOCK_TIMED_OUT: &str = "Neo.TransientError.Transaction.LockAcquisitionTimeout";
    pub const LOCK_LOST: &str = "Neo.TransientError.Transaction.LeaseExpired";
    pub const UNAVAILABLE: &str = "Neo.TransientError.General.DatabaseUnavailable";
    pub const BUSY: &str = "Neo.TransientError.General.MemoryPoolOutOfMemoryError";
    pub const TOO_MANY_TRANSACTIONS: &str = "Neo.TransientError.Transaction.MaximumTransactionLimitReached";
    pub const DISK_FULL: &str = "Neo.TransientError.General.DiskFull";
    pub const UNKNOWN_OUTCOME: &str = "Neo.DatabaseError.Transaction.TransactionCommitFailed";
    pub const BROKEN: &str = "Neo.DatabaseError.General.UnknownError";
    pub const TOO_LARGE: &str = "Neo.ClientError.General.TransactionOutOfMemoryError";
    pub const TIMED_OUT: &str = "Neo.ClientError.Transaction.TransactionTimedOut";
    pub const CLIENT_TIMED_OUT: &str = "Neo.ClientError.Transaction.TransactionTimedOutClientConfiguration";
    pub const TRIGGER_FAILED: &str = "Neo.ClientError.Transaction.TransactionHookFailed";
    pub const TERMINATED: &str = "Neo.ClientError.Transaction.Terminated";
    pub const INVALID_BOOKMARK: &str = "Neo.ClientError.Transaction.InvalidBookmark";
    pub const ACCESS_MODE: &str = "Neo.ClientError.Statement.AccessMode";
    pub const INVALID_ARGUMENTS: &str = "Neo.ClientError.General.InvalidArguments";
    pub const INVALID_REQUEST: &str = "Neo.ClientError.Request.Invalid";
    pub const IMPLICIT_ONLY: &str = "Neo.DatabaseError.Transaction.TransactionStartFailed";
    pub const PARTLY_COMMITTED: &str = "Neo.DatabaseError.Statement.ExecutionFailed";
    pub const SCHEMA_BEHIND_WRITE: &str = "Neo.ClientError.Transaction.ForbiddenDueToTransactionType";
    pub const LEVEL_TOO_LOW: &str = "Neo.ClientError.Statement.UnsupportedOperationError";
    pub const EQUIVALENT_RULE: &str = "Neo.ClientError.Schema.EquivalentSchemaRuleAlreadyExists";
    pub const INDEX_EXISTS: &str = "Neo.ClientError.Schema.IndexAlreadyExists";
    pub const CONSTRAINT_EXISTS: &str = "Neo.ClientError.Schema.ConstraintAlreadyExists";
    pub const INDEX_NAME_TAKEN: &str = "Neo.ClientError.Schema.IndexWithNameAlreadyExists";
    pub const CONSTRAINT_NAME_TAKEN: &str = "Neo.ClientError.Schema.ConstraintWithNameAlreadyExists";
    pub const INDEX_NOT_FOUND: &str = "Neo.ClientError.Schema.IndexNotFound";
    pub const INDEX_DROP_FAILED: &str = "Neo.DatabaseError.Schema.IndexDropFailed";
    pub const CONSTRAINT_DROP_FAILED: &str = "Neo.DatabaseError.Schema.ConstraintDropFailed";
    pub const CONSTRAINT_CREATION_FAILED: &str = "Neo.DatabaseError.Schema.ConstraintCreationFailed";
    pub const UNAUTHORIZED: &str = "Neo.ClientError.Security.Unauthorized";
    pub const TOKEN_EXPIRED: &str = "Neo.ClientError.Security.TokenExpired";
    pub const KEYS_PENDING: &str = "Neo.TransientError.Security.AuthProviderTimeout";
    pub const FORBIDDEN: &str = "Neo.ClientError.Security.Forbidden";
    pub const RATE_LIMIT: &str = "Neo.ClientError.Security.AuthenticationRateLimit";
    pub const EXTERNAL_RESOURCE: &str = "Neo.ClientError.Statement.ExternalResourceFailed";
    pub const CHANGES_DISABLED: &str = "Neo.DatabaseError.ChangeDataCapture.Disabled";
    pub const CHANGES_GONE: &str = "Neo.DatabaseError.ChangeDataCapture.ScanFailure";
    pub const INVALID_POSITION: &str = "Neo.ClientError.ChangeDataCapture.InvalidIdentifier";
    pub const DATABASE_NOT_FOUND: &str = "Neo.ClientError.Database.DatabaseNotFound";
    pub const DATABASE_EXISTS: &str = "Neo.ClientError.Database.ExistingDatabaseFound";
    pub const TOO_MANY_DATABASES: &str = "Neo.ClientError.Database.DatabaseLimitReached";
    pub const DATABASE_FULL: &str = "Neo.ClientError.Database.EntityLimitReached";
    pub const UNSUPPORTED_COMMAND: &str = "Neo.ClientError.Statement.UnsupportedAdministrationCommand";
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{code}: {message}")]
pub struct Failure {
    pub code: &'static str,
    pub message: String,
}

impl Failure {
    pub fn new(code: &'static str, message: impl ToString) -> Self {
        let message = message.to_string();
        Failure { code, message }
    }

    /// Returns whether a driver runs its transaction again after this failure. A driver that can renew its login does so after
    /// a refused login too.
    pub fn is_retried(&self) -> bool {
        self.code.starts_with("Neo.TransientError.") || [code::TOKEN_EXPIRED, code::UNAUTHORIZED].contains(&self.code)
    }
}

impl From<kotoba_cypher::Error> for Failure {
    fn from(error: kotoba_cypher::Error) -> Self {
        Failure::new(error.code(), error)
    }
}

/// Of keeping indexes and constraints.
impl From<GraphError> for Failure {
    fn from(error: GraphError) -> Self {
        match error {
            GraphError::Constraint(violation) => Failure::new(ErrorKind::Constraint.code(), violation),
            other => Failure::new(code::BROKEN, other),
        }
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        let code = match refusal {
            Refusal::Equivalent { .. } => code::EQUIVALENT_RULE,
            Refusal::OtherName {
                is_constraint: true, ..
            } => code::CONSTRAINT_EXISTS,
            Refusal::OtherName { .. } => code::INDEX_EXISTS,
            Refusal::NameTaken {
                is_constraint: true, ..
            } => code::CONSTRAINT_NAME_TAKEN,
            Refusal::NameTaken { .. } => code::INDEX_NAME_TAKEN,
            Refusal::Missing {
                is_constraint: true, ..
            } => code::CONSTRAINT_DROP_FAILED,
            Refusal::Missing { .. } => code::INDEX_DROP_FAILED,
            Refusal::Invalid | Refusal::TooMany => ErrorKind::Argument.code(),
        };
        Failure::new(code, refusal)
    }
}

impl From<LockError> for Failure {
    fn from(error: LockError) -> Self {
        let code = match error {
            LockError::Deadlock => code::DEADLOCK,
            LockError::Lost => code::LOCK_LOST,
            LockError::Unavailable(_) => code::OUTDATED,
        };
        Failure::new(code, error)
    }
}

impl From<Busy> for Failure {
    fn from(busy: Busy) -> Self {
        match busy {
            Busy::DatabaseTransactions(_) => Failure::new(code::TOO_MANY_TRANSACTIONS, busy),
            Busy::Member(_) | Busy::Share(_) | Busy::DatabaseMemory(_) => Failure::new(code::BUSY, busy),
        }
    }
}

impl From<ReadError> for Failure {
    fn from(error: ReadError) -> Self {
        let code = match error {
            ReadError::Unavailable(_) | ReadError::TooOld | ReadError::Changed => code::OUTDATED,
            ReadError::Dropped => code::DATABASE_NOT_FOUND,
            ReadError::TooMuch { .. } => code::TOO_LARGE,
            ReadError::Lost(_) | ReadError::Broken(_) => code::BROKEN,
        };
        Failure::new(code, error)
    }
}

/// Of taking a snapshot.
impl From<QueryError> for Failure {
    fn from(error: QueryError) -> Self {
        match error {
            QueryError::Read(error) => error.into(),
            QueryError::Bookmark(_) | QueryError::TooFarBack(_) | QueryError::BeforeRestore(_) => {
                Failure::new(code::INVALID_BOOKMARK, error)
            }
            other => Failure::new(code::BROKEN, other),
        }
    }
}

impl From<CommitError> for Failure {
    fn from(error: CommitError) -> Self {
        match error {
            CommitError::Conflict(_) | CommitError::Locked | CommitError::Unavailable(_) => {
                Failure::new(code::OUTDATED, error)
            }
            CommitError::ConditionFailed(_) => Failure::new(
                code::OUTDATED,
                "another transaction has deleted the start or end node of a relationship that this transaction creates",
            ),
            CommitError::TooLarge(_) => {
                Failure::new(code::TOO_LARGE, format!("{error}, or use CALL {{ }} IN TRANSACTIONS"))
            }
            CommitError::Dropped => ReadError::Dropped.into(),
            CommitError::DiskFull(_) => Failure::new(code::DISK_FULL, error),
            CommitError::UnknownOutcome(_) | CommitError::Broken(_) => Failure::new(code::UNKNOWN_OUTCOME, error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_commit_that_may_have_been_applied_is_never_transient() {
        for make in [
            CommitError::Conflict,
            CommitError::Unavailable,
            CommitError::DiskFull,
            CommitError::UnknownOutcome,
            CommitError::Broken,
        ] {
            let error = make(String::new());
            assert_eq!(
                Failure::from(error.clone()).code.contains("Transient"),
                error.applied_nothing(),
                "{error:?}"
            );
        }
    }
}
