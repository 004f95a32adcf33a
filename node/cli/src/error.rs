//! What a command can fail with, what to tell the person, and the exit code for the script.

use std::io::{self, Write};
use std::process::ExitCode;

use kotoba_proto::ClusterError;
use kotoba_proto::terminal::printable_lines;

use crate::id;
use crate::load::LoadError;

const REFUSED: u8 = 1;
const USAGE: u8 = 2;
const UNREACHABLE: u8 = 3;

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
    /// Details were printed already.
    #[error("the cluster is not healthy")]
    Unhealthy,
    #[error("load: {0}")]
    Load(#[from] LoadError),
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

impl CliError {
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
        ExitCode::from(self.exit_code())
    }

    fn exit_code(&self) -> u8 {
        match self {
            CliError::Cluster(error)
            | CliError::Load(LoadError::Send { source: error, .. } | LoadError::Cluster(error)) => exit_code_of(error),
            CliError::Interrupted(cause) => cause.exit_code(),
            CliError::NoBolt { .. } | CliError::NoNeo4j { .. } => UNREACHABLE,
            CliError::Usage(_)
            | CliError::Load(LoadError::Open { .. } | LoadError::Layout { .. } | LoadError::Mapping { .. }) => USAGE,
            CliError::NotFound { .. }
            | CliError::Refused(_)
            | CliError::Unhealthy
            | CliError::Load(_)
            | CliError::Write(_) => REFUSED,
        }
    }

    fn advice(&self) -> Option<&'static str> {
        match self {
            // The load has said how to go on.
            CliError::Load(LoadError::Send {
                source: ClusterError::UnknownOutcome(_),
                ..
            }) => None,
            CliError::Cluster(error)
            | CliError::Load(LoadError::Send { source: error, .. } | LoadError::Cluster(error)) => advice_for(error),
            CliError::Interrupted(_) => Some("fix the cause and run the command again: it resumes where it stopped"),
            CliError::NoBolt { .. } => {
                Some("give a member's Bolt address with --bolt HOST:PORT, or start a local cluster with `kotoba dev`")
            }
            CliError::NoNeo4j { .. } => {
                Some("--from needs Neo4j's Bolt port, and a scheme with +s if and only if that port has TLS")
            }
            CliError::Load(LoadError::InDoubt { .. }) => Some(
                "look for these rows in the graph and delete those that this load created; then run the command \
                 again with --resend-in-doubt, which creates all of them again",
            ),
            CliError::Usage(_)
            | CliError::NotFound { .. }
            | CliError::Refused(_)
            | CliError::Unhealthy
            | CliError::Load(_)
            | CliError::Write(_) => None,
        }
    }
}

fn exit_code_of(error: &ClusterError) -> u8 {
    match error {
        ClusterError::NetworkError { .. }
        | ClusterError::Timeout { .. }
        | ClusterError::NoLeader(_)
        | ClusterError::NotLeader { .. }
        | ClusterError::Unassigned(_)
        | ClusterError::Unsupported { .. } => UNREACHABLE,
        ClusterError::Invalid(_) | ClusterError::Address { .. } => USAGE,
        ClusterError::Transient(_)
        | ClusterError::UnknownOutcome(_)
        | ClusterError::NotFound(_)
        | ClusterError::Refused(_)
        | ClusterError::OtherVersion(_)
        | ClusterError::EventsLost { .. }
        | ClusterError::DiskFull(_)
        | ClusterError::ReceiptExpired(_)
        | ClusterError::Protocol(_) => REFUSED,
    }
}

fn advice_for(error: &ClusterError) -> Option<&'static str> {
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
        assert_eq!(CliError::from(unreachable).exit_code(), UNREACHABLE);
        assert_eq!(CliError::from(ClusterError::NotFound("n".into())).exit_code(), REFUSED);
        assert_eq!(CliError::from(ClusterError::Invalid("n".into())).exit_code(), USAGE);
        assert_eq!(CliError::Unhealthy.exit_code(), REFUSED);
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
