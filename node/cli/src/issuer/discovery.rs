//! Fetches the public keys of an issuer by OpenID Connect discovery.
//!
//! A server that supplies false keys could forge tokens. Therefore only verified HTTPS is used, and no redirect is followed.
//! No error repeats the body of a response.

use std::path::Path;
use std::time::Duration;

use kotoba_proto::error::error_chain;
use reqwest::redirect::Policy;
use reqwest::{Certificate, Client};
use serde::Deserialize;

use kotoba_terminal::CliError;

const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_BODY_BYTES: usize = 512 << 10;

pub struct Discovery(Client);

#[derive(Deserialize)]
struct Configuration {
    issuer: String,
    jwks_uri: String,
}

impl Discovery {
    pub fn new(ca_file: Option<&Path>) -> Result<Self, CliError> {
        // This fails if the program has installed a provider already.
        #[allow(
            deprecated,
            reason = "ring has no post-quantum key exchange, but is the one provider of the workspace"
        )]
        let _ = rustls::crypto::ring::default_provider().install_default();
        let authorities = match ca_file {
            None => kotoba_tls::trusted_authorities()
                .iter()
                .filter_map(|root| Certificate::from_der(root).ok())
                .collect(),
            Some(file) => {
                let text = kotoba_tls::files::read(file).map_err(|error| CliError::Usage(error_chain(&error)))?;
                let found = Certificate::from_pem_bundle(text.as_bytes())
                    .ok()
                    .filter(|found| !found.is_empty());
                found.ok_or_else(|| CliError::Usage(format!("{} holds no certificate in PEM", file.display())))?
            }
        };
        let builder = Client::builder()
            .tls_certs_only(authorities)
            .https_only(true)
            .redirect(Policy::none())
            .timeout(TIMEOUT);
        builder
            .build()
            .map(Discovery)
            .map_err(|error| CliError::Usage(error_chain(&error)))
    }

    /// Returns a JSON Web Key Set.
    pub async fn fetch_keys(&self, issuer: &str) -> Result<String, String> {
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let configuration: Configuration = serde_json::from_str(&self.get(&url).await?)
            .map_err(|_| format!("{url} is not a discovery document of OpenID Connect"))?;
        if configuration.issuer != issuer {
            return Err(format!(
                "{url} names another issuer: the URL must equal its field `issuer`, also in a slash at the end"
            ));
        }
        self.get(&configuration.jwks_uri).await
    }

    pub async fn get(&self, url: &str) -> Result<String, String> {
        let failed = |error: reqwest::Error| format!("cannot fetch {url:.200}: {}", error_chain(&error.without_url()));
        let mut response = self.0.get(url).send().await.map_err(failed)?;
        if !response.status().is_success() {
            return Err(format!("{url:.200} answers with the status {}", response.status()));
        }
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(failed)? {
            body.extend(chunk);
            if body.len() > MAX_BODY_BYTES {
                return Err(format!("{url:.200} sends more than {} KiB", MAX_BODY_BYTES >> 10));
            }
        }
        String::from_utf8(body).map_err(|_| format!("{url:.200} sends no text in UTF-8"))
    }
}
