//! A member's end: one set of files, checked against each other and ready for use.

use std::io;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use rustls::ServerConfig;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{ClientHello, NoServerSessionStorage, ResolvesServerCert, WebPkiClientVerifier};
use rustls::sign::CertifiedKey;
use rustls::time_provider::TimeProvider;
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsStream};

use crate::files::{CA, CLIENTS, MEMBER};
use crate::{Client, Error, Files, Identity, MEMBER_NAME, Stream, expires, is_issued_by, pem, provider, unusable};

/// The time since the epoch, by which certificates are judged.
#[derive(Clone)]
pub struct Clock(pub Arc<dyn Fn() -> Duration + Send + Sync>);

/// What a port speaks inside TLS.
#[derive(Clone, Copy, Debug)]
pub enum Protocol {
    Grpc,
    /// Also Bolt, whose drivers name no protocol.
    Http1,
}

/// The certificate that a client has shown, with its intermediates.
#[derive(Clone, Debug)]
pub struct Chain {
    pub identity: Identity,
    certificates: Vec<CertificateDer<'static>>,
}

pub struct Server {
    grpc: TlsAcceptor,
    http1: TlsAcceptor,
    verifier: Arc<dyn ClientCertVerifier>,
    clock: Clock,
    /// For dialling other members.
    pub client: Client,
    pub digest: String,
    /// Of the certificate that clients see.
    pub expires: Option<SystemTime>,
    /// The certificate that clients see, in PEM.
    pub certificate_for_clients: String,
}

#[derive(Debug)]
struct ByName {
    member: Arc<CertifiedKey>,
    clients: Arc<CertifiedKey>,
}

impl Server {
    pub fn new(files: &Files, clock: Clock) -> Result<Self, Error> {
        let by_name = Arc::new(ByName {
            member: files.member.load(MEMBER[0])?,
            clients: files.clients.load(CLIENTS[0])?,
        });
        let roots = Arc::new(pem::roots(&files.ca, CA)?);
        if Identity::of(&by_name.member.cert[0]) != Some(Identity::Member) {
            return Err(unusable(MEMBER[0])(
                "it is not a member certificate: create one with `kotoba cert member`",
            ));
        }
        if !is_issued_by(&files.member.certificate, &files.ca) {
            return Err(unusable(MEMBER[0])("no authority in ca.crt has issued it"));
        }
        let verifier = WebPkiClientVerifier::builder_with_provider(roots, provider());
        let verifier = verifier.allow_unauthenticated().build().map_err(unusable(CA))?;
        let acceptor = |protocol: &[u8]| {
            let mut config = ServerConfig::builder_with_details(provider(), Arc::new(clock.clone()))
                .with_safe_default_protocol_versions()
                .expect("ring has both versions")
                .with_client_cert_verifier(verifier.clone())
                .with_cert_resolver(by_name.clone());
            config.alpn_protocols = vec![protocol.to_vec()];
            // A resumed session would outlive the trust in its CA.
            (config.session_storage, config.send_tls13_tickets) = (Arc::new(NoServerSessionStorage {}), 0);
            TlsAcceptor::from(Arc::new(config))
        };
        Ok(Server {
            grpc: acceptor(b"h2"),
            http1: acceptor(b"http/1.1"),
            client: Client::with_clock(Some(&files.ca), Some(&files.member), clock.clone())?,
            digest: files.digest(),
            expires: expires(&files.clients.certificate),
            certificate_for_clients: files.clients.certificate.clone(),
            verifier,
            clock,
        })
    }

    /// The caller bounds the time.
    pub async fn accept(&self, stream: TcpStream, protocol: Protocol) -> io::Result<(Stream, Option<Chain>)> {
        let acceptor = match protocol {
            Protocol::Grpc => &self.grpc,
            Protocol::Http1 => &self.http1,
        };
        let stream = acceptor.accept(stream).await?;
        let chain = stream.get_ref().1.peer_certificates().and_then(|certificates| {
            Some(Chain {
                identity: Identity::of(certificates.first()?)?,
                certificates: certificates.to_vec(),
            })
        });
        Ok((Stream::Right(Box::new(TlsStream::Server(stream))), chain))
    }

    /// Whether a handshake with it would succeed now.
    pub fn trusts(&self, chain: &Chain) -> bool {
        let (certificates, now) = (&chain.certificates, UnixTime::since_unix_epoch((self.clock.0)()));
        let verdict = self
            .verifier
            .verify_client_cert(&certificates[0], &certificates[1..], now);
        verdict.is_ok()
    }
}

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(match hello.server_name() {
            Some(MEMBER_NAME) => self.member.clone(),
            _ => self.clients.clone(),
        })
    }
}

impl Default for Clock {
    fn default() -> Self {
        Clock(Arc::new(|| SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()))
    }
}

impl TimeProvider for Clock {
    fn current_time(&self) -> Option<UnixTime> {
        Some(UnixTime::since_unix_epoch((self.0)()))
    }
}

impl std::fmt::Debug for Clock {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Clock")
    }
}
