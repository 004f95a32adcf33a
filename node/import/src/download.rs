//! Reads the body of an HTTP response as a stream, on a blocking thread.

use std::io::{self, Read};
use std::time::Duration;

use bytes::{Buf, Bytes};
use reqwest::redirect::Policy;
use reqwest::{Certificate, Client, Method, Response, Url};
use tokio::runtime::Handle;

use crate::sources::{Error, Sources};

/// A server may be silent for so long.
const PATIENCE: Duration = Duration::from_secs(20);
const MAX_REDIRECTS: usize = 10;

/// What a request has beside its URL.
#[derive(Default)]
pub struct Download {
    /// The entry `method` names the method, as it does in APOC.
    pub headers: Vec<(String, String)>,
    pub payload: Option<String>,
}

pub struct Body {
    runtime: Handle,
    response: Response,
    unread: Bytes,
}

impl Download {
    /// The URL must be allowed. Each redirect is checked here.
    pub(crate) async fn begin(self, sources: &Sources, url: Url) -> Result<Body, Error> {
        let client = client(sources.clone()).map_err(failure)?;
        let mut method = if self.payload.is_some() {
            Method::POST
        } else {
            Method::GET
        };
        let (methods, headers): (Vec<_>, Vec<_>) = self.headers.into_iter().partition(|(name, _)| name == "method");
        for (_, name) in methods {
            method = name
                .to_uppercase()
                .parse()
                .map_err(|_| Error::Request("the method is not valid".to_owned()))?;
        }
        let mut request = client.request(method, url);
        for (name, value) in headers {
            // Such a header could reach another server behind the allowed address.
            if name.eq_ignore_ascii_case("host") {
                return Err(Error::Request("the header Host cannot be set".to_owned()));
            }
            request = request.header(name, value);
        }
        if let Some(payload) = self.payload {
            request = request.body(payload);
        }
        let response = request.send().await.map_err(failure)?;
        if !response.status().is_success() {
            return Err(Error::Request(format!("the server has answered {}", response.status())));
        }
        Ok(Body {
            runtime: Handle::current(),
            response,
            unread: Bytes::new(),
        })
    }
}

fn client(sources: Sources) -> reqwest::Result<Client> {
    // This fails if the program has installed a provider already.
    #[allow(
        deprecated,
        reason = "ring has no post-quantum key exchange, but is the one provider of the workspace"
    )]
    let _ = rustls::crypto::ring::default_provider().install_default();
    let authorities = kotoba_tls::trusted_authorities().into_iter();
    let redirects = Policy::custom(move |attempt| match sources.check_url(attempt.url()) {
        Err(refusal) => attempt.error(format!("after a redirect, {refusal}")),
        Ok(()) if attempt.previous().len() > MAX_REDIRECTS => attempt.error("it redirects too often"),
        Ok(()) => attempt.follow(),
    });
    Client::builder()
        .tls_certs_only(authorities.filter_map(|root| Certificate::from_der(&root).ok()))
        .redirect(redirects)
        .referer(false)
        .user_agent(concat!("KotobaDB/", env!("CARGO_PKG_VERSION")))
        .connect_timeout(PATIENCE)
        .read_timeout(PATIENCE)
        .build()
}

/// The innermost cause says what has happened. The others repeat the URL, which may contain a password.
fn cause_of(error: &reqwest::Error) -> String {
    let causes = std::iter::successors(std::error::Error::source(error), |cause| cause.source());
    causes
        .last()
        .map_or("the request has failed".to_owned(), ToString::to_string)
}

fn failure(error: reqwest::Error) -> Error {
    Error::Request(cause_of(&error))
}

impl Read for Body {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.unread.is_empty() {
            match self.runtime.block_on(self.response.chunk()) {
                Ok(Some(chunk)) => self.unread = chunk,
                Ok(None) => return Ok(0),
                Err(error) => return Err(io::Error::other(cause_of(&error))),
            }
        }
        let length = buffer.len().min(self.unread.len());
        self.unread.copy_to_slice(&mut buffer[..length]);
        Ok(length)
    }
}
