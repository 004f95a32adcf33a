//! The certificates of a cluster, and both ends of its TLS connections. docs/design/security.md says why they are as they are.
//!
//! A cluster has one CA. Members, the operator and backups get certificates that outlast any clock; clients see another one.

mod authority;
mod client;
mod connector;
pub mod files;
mod identity;
mod pem;
mod pinning;
mod server;
#[cfg(test)]
mod tests;

use std::path::PathBuf;
use std::sync::Arc;

pub use authority::{Authority, YEAR, check_host, hosts_of_own_certificate};
pub use client::{Client, explain, is_refused_certificate, trusted_authorities};
pub use connector::Connector;
pub use files::Files;
pub use identity::Identity;
pub use pem::{Pair, certificates_in, covers, expires, is_issued_by};
pub use server::{Chain, Clock, Protocol, Server};

/// The first byte of a TLS connection; no other protocol of ours begins with it.
pub const FIRST_BYTE: u8 = 0x16;
/// Members answer to this name whatever their addresses are. No resolver is ever asked for it.
const MEMBER_NAME: &str = "member.kotoba.internal";

/// A connection without TLS, or with it.
pub type Stream =
    tokio_util::either::Either<tokio::net::TcpStream, Box<tokio_rustls::TlsStream<tokio::net::TcpStream>>>;

/// Why certificates cannot be made or used. It never holds a key.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("read {path}")]
    Read {
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    #[error("{0} holds no certificate in PEM")]
    NoCertificate(&'static str),
    #[error("{0} has no private key in PEM: it has to be RSA, ECDSA or Ed25519, and without a password")]
    NoKey(&'static str),
    #[error("{0} does not belong to its key")]
    OtherKey(&'static str),
    #[error("{what} cannot be used: {reason}")]
    Unusable { what: &'static str, reason: String },
    #[error("{0:?} is neither a host name nor an IP address")]
    Name(String),
    #[error("make a certificate")]
    Make(#[from] rcgen::Error),
}

fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    #[allow(
        deprecated,
        reason = "ring has no post-quantum key exchange, but is the one provider of the workspace"
    )]
    Arc::new(rustls::crypto::ring::default_provider())
}

fn unusable<E: ToString>(what: &'static str) -> impl Fn(E) -> Error {
    move |reason| Error::Unusable {
        what,
        reason: reason.to_string(),
    }
}
