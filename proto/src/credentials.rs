//! How a client proves its identity and that of the cluster, and so which connections have TLS.

use std::net::IpAddr;
use std::sync::LazyLock;

use http::HeaderValue;
use kotoba_tls::{Client, Connector, Pair};

use crate::ClusterError;
use crate::calls::CallChannel;
use crate::channel::connect_lazily;
use crate::cluster::{CONNECT_TIMEOUT, endpoint_behind_scheme, host_and_port};

static PUBLIC: LazyLock<Client> = LazyLock::new(|| Client::new(None, None).expect("nothing is parsed"));

/// By default a client is anonymous, and uses TLS for `https://` addresses.
///
/// An address without a scheme gets TLS where there are certificates, or where a password or a token would leave the machine.
#[derive(Clone, Default)]
pub struct Credentials {
    password: Option<(String, String)>,
    token: Option<String>,
    database: Option<HeaderValue>,
    wants_tags: bool,
    tls: Option<Client>,
    /// Of addresses that name none.
    is_https: Option<bool>,
}

impl Credentials {
    pub fn with_password(self, user: impl Into<String>, password: impl Into<String>) -> Self {
        let password = Some((user.into(), password.into()));
        Credentials { password, ..self }
    }

    /// Logs in with a JSON Web Token instead of a password. After it has expired, connect again with a new one.
    ///
    /// # Errors
    /// `Invalid` where the text has characters that no token has.
    pub fn with_token(self, token: &str) -> Result<Self, ClusterError> {
        if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(ClusterError::Invalid(
                "the token is empty, or is not one line of ASCII without spaces".to_owned(),
            ));
        }
        Ok(Credentials {
            token: Some(token.to_owned()),
            ..self
        })
    }

    /// Chooses the database of operations, queries and statements. Otherwise they reach the user's home database.
    ///
    /// A member of a release before format level 3 ignores this. [`DatabaseCalls::get`](crate::cluster::DatabaseCalls::get)
    /// fails there.
    ///
    /// # Errors
    /// `Invalid` where the name has characters that no name of a database has.
    pub fn with_database(self, name: &str) -> Result<Self, ClusterError> {
        let value = HeaderValue::from_str(name)
            .ok()
            .filter(|_| name.is_ascii() && !name.is_empty());
        let database =
            Some(value.ok_or_else(|| ClusterError::Invalid(format!("{name:?} is not the name of a database")))?);
        Ok(Credentials { database, ..self })
    }

    /// Asks for vectors and UUIDs as tagged maps, which keep their types, instead of lists and strings.
    #[must_use]
    pub fn with_tagged_values(self) -> Self {
        Credentials {
            wants_tags: true,
            ..self
        }
    }

    /// Trusts the CA, in PEM, instead of the public ones; and shows a certificate, where there is one.
    ///
    /// # Errors
    /// Where a text is no PEM, or the key is not that of the certificate.
    pub fn with_tls(self, ca: Option<&str>, certificate: Option<&Pair>) -> Result<Self, kotoba_tls::Error> {
        let tls = Some(Client::new(ca, certificate)?);
        Ok(Credentials { tls, ..self })
    }

    /// Addresses that members name have no scheme: they get that of the addresses that the user has typed.
    pub fn like(self, addresses: &str) -> Self {
        let typed = addresses
            .split(',')
            .filter_map(|address| is_https(address.trim()))
            .max();
        let is_https = typed.or(self.is_https);
        Credentials { is_https, ..self }
    }

    /// The user and the password.
    pub fn password(&self) -> Option<(&str, &str)> {
        self.password.as_ref().map(|(user, password)| (&**user, &**password))
    }

    pub fn token(&self) -> Option<&str> {
        self.token.as_deref()
    }

    /// None where the address is dialled without TLS.
    pub fn tls_for(&self, address: &str) -> Option<&Client> {
        let has_secret = self.password.is_some() || self.token.is_some();
        let by_default = self.tls.is_some() || (has_secret && !is_loopback(address));
        let has_tls = is_https(address).or(self.is_https).unwrap_or(by_default);
        has_tls.then(|| self.tls.as_ref().unwrap_or_else(|| &PUBLIC))
    }

    /// A channel for any generated client; it connects at its first call. Must be called inside a tokio runtime.
    ///
    /// # Errors
    /// `Address` where that is not `HOST:PORT`.
    pub fn channel(&self, address: &str) -> Result<CallChannel, ClusterError> {
        self.shared_channel(address).map(CallChannel::without_stream)
    }

    /// Adds the password to the calls of a connection that was made otherwise.
    pub fn over(&self, channel: tonic::transport::Channel) -> CallChannel {
        CallChannel::new(channel, None)
            .with_authorization(self.authorization())
            .with_database(self.database.clone())
            .with_tagged_values(self.wants_tags)
            .without_stream()
    }

    pub(crate) fn shared_channel(&self, address: &str) -> Result<CallChannel, ClusterError> {
        let endpoint = endpoint_behind_scheme(address)?;
        let channel = match self.tls_for(address) {
            // The connector's own limit comes first: only its error proves that nothing was sent.
            Some(client) => connect_lazily(
                endpoint.connect_timeout(2 * CONNECT_TIMEOUT),
                Connector::new(Some(client.clone()), true).within(CONNECT_TIMEOUT),
            ),
            None => endpoint.connect_lazy(),
        };
        Ok(CallChannel::new(channel, None)
            .with_authorization(self.authorization())
            .with_database(self.database.clone())
            .with_tagged_values(self.wants_tags))
    }

    fn authorization(&self) -> Option<HeaderValue> {
        let basic = |(user, password)| {
            format!(
                "Basic {}",
                data_encoding::BASE64.encode(format!("{user}:{password}").as_bytes())
            )
        };
        let bearer = self.token().map(|token| format!("Bearer {token}"));
        let text = bearer.or_else(|| self.password().map(basic))?;
        let mut value = HeaderValue::try_from(text).expect("visible ASCII fits a header");
        value.set_sensitive(true);
        Some(value)
    }
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let user = self.password().map(|(user, _)| user);
        f.debug_struct("Credentials")
            .field("user", &user)
            .finish_non_exhaustive()
    }
}

fn is_https(address: &str) -> Option<bool> {
    address.split_once("://").map(|(scheme, _)| scheme == "https")
}

fn is_loopback(address: &str) -> bool {
    let host = host_and_port(address).rsplit_once(':').map_or("", |(host, _)| host);
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || ip.is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_leaves_the_machine_without_tls_only_for_an_http_address() {
        let password = Credentials::default().with_password("ada", "secret");
        for (typed, dialled, without, with) in [
            ("db:7700", "db:7700", false, true),
            ("127.0.0.1:7700", "127.0.0.1:7700", false, false),
            ("[::1]:7700", "localhost:7600", false, false),
            ("127.0.0.1:7700", "leader:7700", false, true),
            ("https://localhost:7700", "127.0.0.1:7600", true, true),
            ("http://db:7700", "leader:7700", false, false),
            ("http://a:7700, https://b:7700", "leader:7700", true, true),
        ] {
            let has_tls = |credentials: &Credentials| credentials.clone().like(typed).tls_for(dialled).is_some();
            assert_eq!(
                (has_tls(&Credentials::default()), has_tls(&password)),
                (without, with),
                "{typed} {dialled}"
            );
        }
        assert!(!format!("{password:?} {:?}", password.authorization()).contains("secret"));
    }
}
