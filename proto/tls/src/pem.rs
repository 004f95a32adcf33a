//! Certificates and keys as text, and what can be asked of them.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, TrustAnchor, UnixTime};
use rustls::sign::CertifiedKey;
use webpki::{EndEntityCert, KeyUsage};

use crate::{Error, provider, unusable};

const BEGIN: &str = "-----BEGIN CERTIFICATE-----";
const END: &str = "-----END CERTIFICATE-----";

/// A certificate with its intermediates behind it, and its key.
#[derive(Clone, PartialEq, Eq)]
pub struct Pair {
    pub certificate: String,
    pub key: String,
}

impl std::fmt::Debug for Pair {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Pair").finish_non_exhaustive()
    }
}

impl Pair {
    /// Refuses what a member could not load; `what` names the certificate in the error.
    pub fn check(&self, what: &'static str) -> Result<(), Error> {
        self.load(what).map(drop)
    }

    pub(crate) fn load(&self, what: &'static str) -> Result<Arc<CertifiedKey>, Error> {
        let chain = chain(&self.certificate, what)?;
        let key = PrivateKeyDer::from_pem_slice(without_mark(&self.key)).map_err(|_| Error::NoKey(what))?;
        match CertifiedKey::from_der(chain, key, &provider()) {
            Ok(loaded) => Ok(Arc::new(loaded)),
            Err(rustls::Error::InconsistentKeys(_)) => Err(Error::OtherKey(what)),
            Err(other) => Err(unusable(what)(other)),
        }
    }
}

/// Editors on Windows put a byte order mark first.
fn without_mark(pem: &str) -> &[u8] {
    pem.trim_start_matches('\u{feff}').as_bytes()
}

pub(crate) fn chain(pem: &str, what: &'static str) -> Result<Vec<CertificateDer<'static>>, Error> {
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(without_mark(pem)).collect();
    all.ok().filter(|all| !all.is_empty()).ok_or(Error::NoCertificate(what))
}

pub(crate) fn roots(pem: &str, what: &'static str) -> Result<RootCertStore, Error> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(chain(pem, what)?);
    match roots.is_empty() {
        true => Err(Error::NoCertificate(what)),
        false => Ok(roots),
    }
}

/// Each certificate of a bundle, as a text of its own.
pub fn certificates_in(bundle: &str) -> Vec<String> {
    let bodies = bundle.split(BEGIN).skip(1).filter_map(|rest| rest.split_once(END));
    bodies.map(|(body, _)| format!("{BEGIN}{body}{END}\n")).collect()
}

/// Of the first certificate.
pub fn expires(pem: &str) -> Option<SystemTime> {
    // webpki tells the date only where it is past, and judges it before it looks for an issuer.
    match verify(pem, &[], UnixTime::since_unix_epoch(Duration::from_secs(u64::MAX)))? {
        Err(webpki::Error::CertExpired { not_after, .. }) => {
            Some(SystemTime::UNIX_EPOCH + Duration::from_secs(not_after.as_secs()))
        }
        _ => None,
    }
}

/// Whether one of these authorities has signed the first certificate itself, expired or not.
pub fn is_issued_by(pem: &str, authorities: &str) -> bool {
    let last_moment = expires(pem).and_then(|end| end.duration_since(SystemTime::UNIX_EPOCH).ok());
    let (Some(at), Ok(roots)) = (last_moment, roots(authorities, "the CA")) else {
        return false;
    };
    verify(pem, &roots.roots, UnixTime::since_unix_epoch(at)).is_some_and(|verdict| verdict.is_ok())
}

/// Whether the first certificate is valid for a host; `*.NAME` stands for any host below that name.
pub fn covers(pem: &str, host: &str) -> bool {
    let (Ok(chain), Ok(name)) = (chain(pem, ""), ServerName::try_from(host.replacen("*.", "any.", 1))) else {
        return false;
    };
    EndEntityCert::try_from(&chain[0]).is_ok_and(|first| first.verify_is_valid_for_subject_name(&name).is_ok())
}

fn verify(pem: &str, anchors: &[TrustAnchor<'_>], at: UnixTime) -> Option<Result<(), webpki::Error>> {
    let (chain, algorithms) = (chain(pem, "").ok()?, provider().signature_verification_algorithms.all);
    let first = EndEntityCert::try_from(&chain[0]).ok()?;
    let used_as = |usage| {
        first
            .verify_for_usage(algorithms, anchors, &[], at, usage, None, None)
            .map(drop)
    };
    Some(used_as(KeyUsage::server_auth()).or_else(|_| used_as(KeyUsage::client_auth())))
}
