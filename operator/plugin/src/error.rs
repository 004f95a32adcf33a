//! What a command can fail with, and the exit code for the script.

use std::io::{self, Write};
use std::process::ExitCode;

use kotoba_proto::terminal::printable_lines;

/// Why a command did not do what it was asked to.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot read the kubeconfig")]
    Kubeconfig(#[source] Box<kube::config::KubeconfigError>),
    #[error("cannot create a client for the Kubernetes API")]
    Client(#[source] Box<kube::Error>),
    #[error("cannot read kotobacluster {name}")]
    Read {
        name: String,
        #[source]
        source: Box<kube::Error>,
    },
    #[error("there is no kotobacluster {name} in namespace {namespace}")]
    NotFound { namespace: String, name: String },
    #[error("cannot {action}")]
    Api {
        action: String,
        #[source]
        source: Box<kube::Error>,
    },
    #[error("cannot read the state of Kubernetes")]
    Observe(#[from] Box<kotoba_operator::observe::Error>),
    #[error("cannot run kubectl, which must be on the PATH")]
    Kubectl(#[source] io::Error),
    #[error("failed: {0}")]
    Failed(String),
    #[error("the time of --timeout-s is over; the last state was: {0}")]
    StillWaiting(String),
    #[error("kotobacluster {cluster} has no member {member}; its members are {known}")]
    NoMember {
        cluster: String,
        member: String,
        known: String,
    },
    #[error(
        "no pod of kotobacluster {0} is known to run a member that could be asked; see `kubectl kotoba explain {0}`"
    )]
    NobodyToAsk(String),
    #[error("cannot read the password of admin from the Secret {name}")]
    Password {
        name: String,
        #[source]
        source: Box<kube::Error>,
    },
    #[error("cannot forward a port to pod {pod}")]
    Forward {
        pod: String,
        #[source]
        source: Box<kube::Error>,
    },
    #[error("cannot listen on port {port} of this machine (choose another with --port)")]
    Listen {
        port: u16,
        #[source]
        source: io::Error,
    },
    #[error("cannot list the pods of kotobacluster {name}")]
    Pods {
        name: String,
        #[source]
        source: Box<kube::Error>,
    },
    #[error("cannot connect to the member in pod {pod}")]
    Connect {
        pod: String,
        #[source]
        source: tonic::transport::Error,
    },
    #[error("{pod} did not answer in time")]
    Deadline { pod: String },
    #[error("refused: {0}")]
    Refused(String),
    #[error("cannot write the output")]
    Write(#[from] io::Error),
}

impl Error {
    /// Returns what turns a failed request about objects of one kind into an error.
    pub(crate) fn api<K: kube::Resource<DynamicType = ()>>(verb: &str) -> impl FnOnce(kube::Error) -> Error {
        move |source| Error::Api {
            action: format!("{verb} {}", K::plural(&())),
            source: Box::new(source),
        }
    }

    /// Prints the error with its causes, and says what to exit with.
    pub fn report(&self, stderr: &mut impl Write) -> ExitCode {
        // The reader of our pipe went away (`kubectl kotoba … | head`): it has what it wanted.
        if matches!(self, Error::Write(error) if error.kind() == io::ErrorKind::BrokenPipe) {
            return ExitCode::SUCCESS;
        }
        // No reader is left to tell if stderr is closed too.
        let _ = writeln!(stderr, "kubectl kotoba: {}", printable_lines(self.with_causes()));
        ExitCode::FAILURE
    }

    /// Errors of kube repeat their causes in their own text; here each is told once.
    pub(crate) fn with_causes(&self) -> String {
        let chain = std::iter::successors(Some(self as &dyn std::error::Error), |error| error.source());
        chain.map(ToString::to_string).fold(String::new(), |text, cause| {
            match (text.is_empty(), text.contains(&cause)) {
                (true, _) => cause,
                (false, true) => text,
                (false, false) => format!("{text}: {cause}"),
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cause_is_told_once() {
        let source = Box::new(kube::Error::Service("no route".into()));
        let name = "g".to_owned();
        let told = Error::Read { name, source }.with_causes();
        assert!(told.starts_with("cannot read kotobacluster g: "), "{told}");
        assert_eq!(told.matches("no route").count(), 1, "{told}");
    }
}
