//! What a client presents beside its certificate.

use std::sync::Arc;

use tonic::codegen::http::{HeaderMap, header};

use super::tokens::Token;

/// It has no `Debug`.
#[derive(Clone, Default)]
pub enum Login {
    #[default]
    None,
    Password(Arc<(String, String)>),
    Token(Arc<Token>),
    /// Of a scheme that is not supported, or malformed.
    Unreadable,
}

impl Login {
    pub fn password(user: &str, password: &str) -> Self {
        // Programs send this where their settings have no user.
        if user.is_empty() && password.is_empty() {
            return Login::None;
        }
        Login::Password(Arc::new((user.to_owned(), password.to_owned())))
    }

    pub fn token(text: &str) -> Self {
        Login::Token(Arc::new(Token::new(text)))
    }

    pub fn of(headers: &HeaderMap) -> Self {
        let basic = |encoded: &str| {
            let text = String::from_utf8(data_encoding::BASE64.decode(encoded.trim().as_bytes()).ok()?).ok()?;
            text.split_once(':')
                .map(|(user, password)| Login::password(user, password))
        };
        let by_scheme = |value: &str| match value.split_once(' ')? {
            (scheme, encoded) if scheme.eq_ignore_ascii_case("basic") => basic(encoded),
            (scheme, token) if scheme.eq_ignore_ascii_case("bearer") => Some(Login::token(token)),
            _ => None,
        };
        match headers.get(header::AUTHORIZATION) {
            None => Login::None,
            Some(value) => value.to_str().ok().and_then(by_scheme).unwrap_or(Login::Unreadable),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_is_read_as_rfc_7617_writes_it() {
        let read =
            |value: &str| match Login::of(&HeaderMap::from_iter([(header::AUTHORIZATION, value.parse().unwrap())])) {
                Login::Password(pair) => Some(format!("{} {}", pair.0, pair.1)),
                Login::Unreadable => None,
                Login::None | Login::Token(_) => panic!("{value}"),
            };
        assert_eq!(read("Basic YWRhOmE6w6Q=").as_deref(), Some("ada a:ä"));
        assert_eq!(read("basic  YWRhOg==").as_deref(), Some("ada "));
        for wrong in ["", "Basic", "Basic YWRh", "Basic ?", "Basic /zr/", "Digest YWRhOg=="] {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }
}
