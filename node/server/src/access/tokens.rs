//! Verifies JSON Web Tokens with the keys in the catalogue. A member never calls an issuer, and ignores keys and URLs in a token.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use jsonwebtoken::Validation;
use jsonwebtoken::errors::ErrorKind;
use kotoba_state::meta::{Claims, Issuer, SigningKey};
use serde_json::Value;

use super::signatures::for_decoding;

const MAX_TOKEN_BYTES: usize = 32 << 10;
/// OpenID Connect has this limit.
const MAX_SUBJECT_BYTES: usize = 255;
/// The clocks of an issuer and a member may differ by so many seconds.
const LEEWAY_S: u64 = 60;

/// Each reason is shown to the client, so none says more than the client's own token does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenFault {
    #[error("it is not a JSON Web Token that is signed with RS256 or ES256")]
    Malformed,
    #[error("no key of a known issuer has signed it: see `kotoba issuer list`")]
    Signature,
    #[error("its audience is not that of this cluster: see `kotoba issuer list`")]
    Audience,
    #[error("it is not valid yet, or lacks one of the claims iss, sub, aud and exp")]
    Claims,
}

/// It has no `Debug`.
pub struct Token {
    text: String,
    /// A connection presents the same token with each statement, and a signature takes as long as a short read.
    verified: Mutex<Option<Arc<Bearer>>>,
}

/// What a valid token says.
pub struct Bearer {
    /// The name of the issuer in the catalogue.
    pub issuer: String,
    pub subject: String,
    /// The name in logs and in lists of transactions. No user of the catalogue has a colon.
    pub name: String,
    pub groups: Vec<String>,
    expires_s: u64,
    /// The token stays valid while its issuer has these.
    verified_by: (Claims, SigningKey),
}

impl Token {
    pub fn new(text: &str) -> Self {
        Token {
            text: text.trim().to_owned(),
            verified: Mutex::default(),
        }
    }

    /// Checks everything but the expiry, which does not end a transaction that has begun.
    pub fn verify(&self, issuers: &BTreeMap<String, Issuer>) -> Result<Arc<Bearer>, TokenFault> {
        let mut verified = self.verified.lock().unwrap_or_else(PoisonError::into_inner);
        let is_still_valid = |bearer: &Arc<Bearer>| {
            let ((claims, key), issuer) = (&bearer.verified_by, issuers.get(&bearer.issuer));
            issuer.is_some_and(|issuer| issuer.claims == *claims && issuer.keys.all.contains(key))
        };
        match verified.clone().filter(is_still_valid) {
            Some(bearer) => Ok(bearer),
            None => Ok(verified.insert(Arc::new(self.decode(issuers)?)).clone()),
        }
    }

    fn decode(&self, issuers: &BTreeMap<String, Issuer>) -> Result<Bearer, TokenFault> {
        if self.text.len() > MAX_TOKEN_BYTES {
            return Err(TokenFault::Malformed);
        }
        // What is not verified yet only chooses the keys to try.
        let unverified =
            jsonwebtoken::dangerous::insecure_decode::<Value>(&self.text).map_err(|_| TokenFault::Malformed)?;
        let mut fault = TokenFault::Signature;
        for (name, issuer) in issuers
            .iter()
            .filter(|(_, issuer)| unverified.claims["iss"] == *issuer.claims.url)
        {
            let may_fit = |key: &&SigningKey| {
                key.id.is_none() || unverified.header.kid.is_none() || key.id == unverified.header.kid
            };
            for key in issuer.keys.all.iter().filter(may_fit) {
                match self.decode_with(name, &issuer.claims, key) {
                    Ok(bearer) => return Ok(bearer),
                    Err(TokenFault::Signature) => {}
                    Err(other) => fault = other,
                }
            }
        }
        Err(fault)
    }

    fn decode_with(&self, issuer: &str, expected: &Claims, key: &SigningKey) -> Result<Bearer, TokenFault> {
        let (algorithm, decoding_key) = for_decoding(key);
        let mut validation = Validation::new(algorithm);
        validation.set_required_spec_claims(&["iss", "sub", "aud", "exp"]);
        validation.set_issuer(&[&expected.url]);
        validation.set_audience(&[&expected.audience]);
        validation.validate_exp = false;
        validation.validate_nbf = true;
        validation.leeway = LEEWAY_S;
        let decoded = jsonwebtoken::decode::<Value>(&self.text, &decoding_key, &validation);
        let claims = decoded.map_err(|error| fault_of(error.kind()))?.claims;
        let is_name =
            |text: &&str| (1..=MAX_SUBJECT_BYTES).contains(&text.len()) && !text.chars().any(char::is_control);
        let subject = claims["sub"].as_str().filter(is_name).ok_or(TokenFault::Claims)?;
        Ok(Bearer {
            issuer: issuer.to_owned(),
            subject: subject.to_owned(),
            name: format!("{issuer}:{subject}"),
            groups: groups_in(&claims, &expected.groups),
            expires_s: claims["exp"].as_f64().ok_or(TokenFault::Claims)? as u64,
            verified_by: (expected.clone(), key.clone()),
        })
    }
}

impl Bearer {
    pub fn has_expired(&self) -> bool {
        jsonwebtoken::get_current_timestamp() > self.expires_s.saturating_add(LEEWAY_S)
    }
}

fn fault_of(error: &ErrorKind) -> TokenFault {
    match error {
        ErrorKind::InvalidAudience => TokenFault::Audience,
        ErrorKind::ImmatureSignature | ErrorKind::MissingRequiredClaim(_) | ErrorKind::InvalidClaimFormat(_) => {
            TokenFault::Claims
        }
        _ => TokenFault::Signature,
    }
}

/// If no claim has the whole name, its dots lead into nested objects.
fn groups_in(claims: &Value, name: &str) -> Vec<String> {
    let nested = || name.split('.').fold(claims, |object, part| &object[part]);
    let groups = match claims.get(name).unwrap_or_else(nested) {
        Value::Array(groups) => groups.as_slice(),
        single => std::slice::from_ref(single),
    };
    groups.iter().filter_map(Value::as_str).map(str::to_owned).collect()
}
