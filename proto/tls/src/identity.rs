//! The owner of a certificate, which stands in it as a URI name.

use std::fmt;

use rustls::pki_types::CertificateDer;

const PREFIX: &str = "kotoba://";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Identity {
    Member,
    Operator,
    /// The jobs of backups and restores.
    Backup,
    User(String),
    /// The program that fetches the keys of this issuer of tokens.
    Issuer(String),
}

impl Identity {
    /// Says nothing of whether the certificate is trusted.
    pub(crate) fn of(certificate: &CertificateDer<'_>) -> Option<Self> {
        let parsed = webpki::EndEntityCert::try_from(certificate).ok()?;
        let mut names = parsed.valid_uri_names();
        names.find_map(|name| match name.strip_prefix(PREFIX)? {
            "member" => Some(Identity::Member),
            "operator" => Some(Identity::Operator),
            "backup" => Some(Identity::Backup),
            other => match other.split_once('/')? {
                ("user", name) => Some(Identity::User(name.to_owned())),
                ("issuer", name) => Some(Identity::Issuer(name.to_owned())),
                _ => None,
            },
        })
    }

    /// Of the first certificate in a text.
    pub fn in_pem(pem: &str) -> Option<Self> {
        Identity::of(&crate::pem::chain(pem, "").ok()?[0])
    }

    /// A part of the cluster: its certificate never expires, and it knows members by theirs.
    pub(crate) fn is_internal(&self) -> bool {
        !matches!(self, Identity::User(_))
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Identity::Member => write!(f, "{PREFIX}member"),
            Identity::Operator => write!(f, "{PREFIX}operator"),
            Identity::Backup => write!(f, "{PREFIX}backup"),
            Identity::User(name) => write!(f, "{PREFIX}user/{name}"),
            Identity::Issuer(name) => write!(f, "{PREFIX}issuer/{name}"),
        }
    }
}
