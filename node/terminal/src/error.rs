//! What a command can fail with, what to tell the person, and the exit code for the script.

use std::io::{self, Write};
use std::process::ExitCode;

use kotoba_proto::ClusterError;
use kotoba_proto::terminal::printable_lines;

use crate::id;

/// The exit code of a command that has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    Refused = 1,
    Usage = 2,
    Unreachable = 3,
}

/// An error that only one command has.
pub trait CommandError: std::error::Error + Send + Sync + 'static {
    /// Returns the name of the command.
    fn command(&self) -> &'static str;

    fn exit_code(&self) -> Exit;

    /// Returns what the user can do about the error, unless its message says so.
    fn advice(&self) -> Option<&'static str>;
}

#[derive(Debug, thiserror::Error)]
pub enum CliError {
    #[error("{}", id::shorten_in(.0))]
    Cluster(#[from] ClusterError),
    #[error("{0}")]
    Usage(String),
    #[error("{what} not found")]
    NotFound { what: String },
    #[error("{0}")]
    Refused(String),
    #[error("no member answers Bolt at {addresses}: {reason}")]
    NoBolt { addresses: String, reason: String },
    #[error("Neo4j does not answer at {address}: {reason}")]
    NoNeo4j { address: String, reason: String },
    /// The client cannot tell whether the statement writes.
    #[error("the outcome of the statement is unknown: {0}")]
    Unanswered(String),
    /// Details were printed already.
    #[error("the cluster is not healthy")]
    Unhealthy,
    #[error("{}: {}", .0.command(), .0)]
    Command(Box<dyn CommandError>),
    /// A backup, a restore or a migration has stopped, and can be resumed.
    #[error("{0}")]
    Interrupted(Box<CliError>),
    #[error("cannot write the output: {0}")]
    Write(#[from] io::Error),
}

impl From<kotoba_backup::Error> for CliError {
    fn from(error: kotoba_backup::Error) -> Self {
        match error {
            kotoba_backup::Error::Cluster(error) => CliError::Cluster(error),
            kotoba_backup::Error::Usage(text) => CliError::Usage(text),
            other => CliError::Refused(other.to_string()),
        }
    }
}

impl<E: CommandError> From<E> for CliError {
    fn from(error: E) -> Self {
        CliError::Command(Box::new(error))
    }
}

impl CliError {
    /// Returns the error for a Cypher statement, which need not be a write.
    pub fn of_statement(self) -> Self {
        match self {
            CliError::Cluster(ClusterError::UnknownOutcome(reason)) => CliError::Unanswered(reason),
            other => other,
        }
    }

    /// Returns the command's own error, if this is one of that type.
    pub fn downcast_ref<E: CommandError>(&self) -> Option<&E> {
        let CliError::Command(error) = self else {
            return None;
        };
        let error: &dyn std::error::Error = error.as_ref();
        error.downcast_ref()
    }

    /// Prints the error and what to do, and says what to exit with.
    pub fn report(&self, stderr: &mut impl Write) -> ExitCode {
        // The reader of our pipe went away (`kotoba … | head`): it has what it wanted.
        if matches!(self, CliError::Write(error) if error.kind() == io::ErrorKind::BrokenPipe) {
            return ExitCode::SUCCESS;
        }
        // No reader is left to tell if stderr is closed too.
        let _ = writeln!(stderr, "kotoba: {}", printable_lines(self));
        if let Some(advice) = self.advice() {
            let _ = writeln!(stderr, "  {advice}");
        }
        ExitCode::from(self.exit_code() as u8)
    }

    fn exit_code(&self) -> Exit {
        match self {
            CliError::Cluster(error) => exit_code_of(error),
            CliError::Command(error) => error.exit_code(),
            CliError::Interrupted(cause) => cause.exit_code(),
            CliError::NoBolt { .. } | CliError::NoNeo4j { .. } => Exit::Unreachable,
            CliError::Usage(_) => Exit::Usage,
            CliError::NotFound { .. }
            | CliError::Refused(_)
            | CliError::Unanswered(_)
            | CliError::Unhealthy
            | CliError::Write(_) => Exit::Refused,
        }
    }

    fn advice(&self) -> Option<&'static str> {
        match self {
            CliError::Cluster(error) => advice_for(error),
            CliError::Command(error) => error.advice(),
            CliError::Interrupted(_) => Some("fix the cause and run the command again: it resumes where it stopped"),
            CliError::Unanswered(_) => Some(
                "if the statement writes, read the data to check before you repeat it. A long statement needs a higher \
                 --timeout-s, up to the member's request_timeout_ms",
            ),
            CliError::NoBolt { .. } => {
                Some("give a member's Bolt address with --bolt HOST:PORT, or start a local cluster with `kotoba dev`")
            }
            CliError::NoNeo4j { .. } => {
                Some("--from needs Neo4j's Bolt port, and a scheme with +s if and only if that port has TLS")
            }
            CliError::Usage(_)
            | CliError::NotFound { .. }
            | CliError::Refused(_)
            | CliError::Unhealthy
            | CliError::Write(_) => None,
        }
    }
}

/// Returns the exit code for an error of the cluster.
pub fn exit_code_of(error: &ClusterError) -> Exit {
    match error {
        ClusterError::NetworkError { .. }
        | ClusterError::Timeout { .. }
        | ClusterError::NoLeader(_)
        | ClusterError::NotLeader { .. }
        | ClusterError::Unassigned(_)
        | ClusterError::Unsupported { .. } => Exit::Unreachable,
        ClusterError::Invalid(_) | ClusterError::Address { .. } => Exit::Usage,
        ClusterError::Transient(_)
        | ClusterError::UnknownOutcome(_)
        | ClusterError::NotFound(_)
        | ClusterError::Refused(_)
        | ClusterError::OtherVersion(_)
        | ClusterError::EventsLost { .. }
        | ClusterError::DiskFull(_)
        | ClusterError::ReceiptExpired(_)
        | ClusterError::Protocol(_) => Exit::Refused,
    }
}

/// Returns what the user can do about an error of the cluster.
pub fn advice_for(error: &ClusterError) -> Option<&'static str> {
    match error {
        ClusterError::NetworkError { .. } => Some(
            "is a member running there? Give other addresses with --cluster HOST:PORT,HOST:PORT, or start a local \
             cluster with `kotoba dev`",
        ),
        ClusterError::Timeout { .. } => Some(
            "the member is reachable, but it is slow or has no majority: see `kotoba health`. To wait longer, \
             raise --timeout-s, up to the member's request_timeout_ms",
        ),
        ClusterError::NoLeader(_) | ClusterError::NotLeader { .. } => Some(
            "a majority of the members must be up; see `kotoba health`. If the majority is permanently lost, save \
             the remaining data with `kotoba backup create --from-disk`",
        ),
        ClusterError::Transient(_) => Some("try again; if the error persists, see `kotoba health`"),
        ClusterError::UnknownOutcome(_) | ClusterError::ReceiptExpired(_) => {
            Some("the write may or may not have been applied: read the data to check before you repeat it")
        }
        ClusterError::Unassigned(_) => Some(
            "initialize the cluster with `kotoba bootstrap PEER_ADDR...`, or give the address of one of its \
             members with --cluster",
        ),
        ClusterError::DiskFull(_) => {
            Some("reads still work; `kotoba status` shows which members are out of disk space")
        }
        ClusterError::Unsupported { .. } => Some(
            "clients use the client port (default 7700), but bootstrap and who-am-i use the peer port (default \
             7600)",
        ),
        ClusterError::Invalid(_)
        | ClusterError::NotFound(_)
        | ClusterError::Refused(_)
        | ClusterError::OtherVersion(_)
        | ClusterError::EventsLost { .. }
        | ClusterError::Address { .. }
        | ClusterError::Protocol(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reported(error: &CliError) -> String {
        let mut text = Vec::new();
        error.report(&mut text);
        String::from_utf8(text).unwrap()
    }

    #[test]
    fn the_four_ways_to_end_have_their_exit_codes() {
        let unreachable = ClusterError::NetworkError {
            address: "a:1".into(),
            reason: "refused".into(),
        };
        assert_eq!(CliError::from(unreachable).exit_code(), Exit::Unreachable);
        assert_eq!(
            CliError::from(ClusterError::NotFound("n".into())).exit_code(),
            Exit::Refused
        );
        assert_eq!(
            CliError::from(ClusterError::Invalid("n".into())).exit_code(),
            Exit::Usage
        );
        assert_eq!(CliError::Unhealthy.exit_code(), Exit::Refused);
    }

    #[test]
    fn an_unreachable_cluster_is_named_with_what_to_do() {
        let text = reported(&CliError::from(ClusterError::NetworkError {
            address: "a:1".into(),
            reason: "connection refused".into(),
        }));
        assert_eq!(text.lines().count(), 2);
        assert!(text.contains("a:1") && text.contains("kotoba dev"), "{text}");
    }

    #[test]
    fn a_reader_that_has_enough_is_no_error() {
        let text = reported(&CliError::Write(io::ErrorKind::BrokenPipe.into()));
        assert_eq!(text, "");
    }
}
