//! A client's end: which servers it trusts, which certificate it shows, and why a handshake has failed.

use std::io;
use std::sync::Arc;

use rustls::client::{Resumption, WebPkiServerVerifier};
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::sign::SingleCertAndKey;
use rustls::{AlertDescription, CertificateError, ClientConfig, RootCertStore};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::pinning::PinningVerifier;
use crate::{Clock, Error, Identity, MEMBER_NAME, Pair, Protocol, pem, provider};

const NO_TLS: &str = "it does not use TLS: it has no certificate (tls.dir), or runs an older release";
const OTHER_CA: &str = "its certificate is from a CA that is not trusted here: give the ca.crt of its cluster (--ca)";
const REFUSED: &str = "it does not accept the client's certificate, which is from another cluster, or from a CA that was replaced: get a new certificate";
const EXPIRED: &str = "the client's certificate has expired, or the clock of the member is wrong: get a new one";

#[derive(Clone)]
pub struct Client {
    grpc: TlsConnector,
    bolt: TlsConnector,
    has_certificate: bool,
    is_internal: bool,
}

impl Client {
    /// Without a CA the public ones are trusted, and those of the machine.
    pub fn new(ca: Option<&str>, own: Option<&Pair>) -> Result<Self, Error> {
        Self::with_clock(ca, own, Clock::default())
    }

    pub(crate) fn with_clock(ca: Option<&str>, own: Option<&Pair>, clock: Clock) -> Result<Self, Error> {
        let roots = ca.map_or_else(|| Ok(public_roots()), |ca| pem::roots(ca, "the CA's file"))?;
        let usual = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider());
        let verifier = PinningVerifier {
            usual: usual.build().expect("there is a root"),
            trusted: ca.map_or(Ok(Vec::new()), |ca| pem::chain(ca, "the CA's file"))?,
        };
        let own = own.map(|own| own.load("the client's certificate")).transpose()?;
        let builder = ClientConfig::builder_with_details(provider(), Arc::new(clock))
            .with_safe_default_protocol_versions()
            .expect("ring has both versions")
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));
        let mut config = match own.clone() {
            Some(own) => builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own))),
            None => builder.with_no_client_auth(),
        };
        config.resumption = Resumption::disabled();
        let bolt = TlsConnector::from(Arc::new(config.clone()));
        config.alpn_protocols = vec![b"h2".to_vec()];
        let identity = own.as_ref().and_then(|own| Identity::of(&own.cert[0]));
        Ok(Client {
            grpc: TlsConnector::from(Arc::new(config)),
            bolt,
            has_certificate: own.is_some(),
            is_internal: identity.is_some_and(|identity| identity.is_internal()),
        })
    }

    /// Fails with [`io::ErrorKind::Unsupported`] where the other end speaks no TLS. The caller bounds the time.
    pub async fn connect<S>(&self, host: &str, stream: S, protocol: Protocol) -> io::Result<TlsStream<S>>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let host = if self.is_internal { MEMBER_NAME } else { host };
        let name = ServerName::try_from(host.trim_matches(['[', ']']).to_owned()).map_err(io::Error::other)?;
        let connector = match protocol {
            Protocol::Grpc => &self.grpc,
            Protocol::Http1 => &self.bolt,
        };
        let mut stream = connector
            .connect(name, stream)
            .await
            .map_err(|error| match cause(&error) {
                None | Some(rustls::Error::InvalidMessage(_)) => io::Error::new(io::ErrorKind::Unsupported, NO_TLS),
                Some(_) => explain(error),
            })?;
        // In TLS 1.3 a server refuses a certificate behind the handshake. Else one of HTTP/2 now sends its settings.
        if self.has_certificate && matches!(protocol, Protocol::Grpc) {
            stream.fill_buf().await.map_err(explain)?;
        }
        Ok(stream)
    }
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").finish_non_exhaustive()
    }
}

/// Returns the built-in authorities and those of the machine's trust store, which `SSL_CERT_FILE` and `SSL_CERT_DIR` may name.
pub fn trusted_authorities() -> Vec<CertificateDer<'static>> {
    let mut authorities = rustls_native_certs::load_native_certs().certs;
    authorities.extend_from_slice(webpki_root_certs::TLS_SERVER_ROOT_CERTS);
    authorities.retain(|authority| webpki::anchor_from_trusted_cert(authority).is_ok());
    authorities
}

fn public_roots() -> RootCertStore {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(trusted_authorities());
    roots
}

fn cause(error: &io::Error) -> Option<&rustls::Error> {
    error.get_ref()?.downcast_ref()
}

/// Returns whether a handshake has failed because this end did not accept the certificate of the other.
pub fn is_refused_certificate(error: &io::Error) -> bool {
    matches!(cause(error), Some(rustls::Error::InvalidCertificate(_)))
}

/// Adds what to do to an error of TLS; others stay as they are.
pub fn explain(error: io::Error) -> io::Error {
    use AlertDescription::{BadCertificate, CertificateExpired, CertificateUnknown, DecryptError, UnknownCA};
    let advice = match cause(&error) {
        Some(rustls::Error::AlertReceived(CertificateExpired)) => EXPIRED.to_owned(),
        Some(rustls::Error::AlertReceived(UnknownCA | BadCertificate | CertificateUnknown | DecryptError)) => {
            REFUSED.to_owned()
        }
        Some(rustls::Error::InvalidCertificate(fault)) => match fault {
            CertificateError::UnknownIssuer | CertificateError::BadSignature => OTHER_CA.to_owned(),
            CertificateError::NotValidForNameContext { .. } => {
                format!(
                    "{fault}: connect to one of those names, or add the name to the certificate (spec.tls.clients.names, `kotoba cert member`)"
                )
            }
            CertificateError::Other(other)
                if matches!(other.0.downcast_ref(), Some(webpki::Error::CaUsedAsEndEntity)) =>
            {
                "its certificate is self-signed, and is not trusted here: give that certificate as the CA".to_owned()
            }
            _ => format!("its certificate is not valid ({fault}): check the clock here, or renew the certificate"),
        },
        _ => return error,
    };
    io::Error::new(io::ErrorKind::PermissionDenied, advice)
}
