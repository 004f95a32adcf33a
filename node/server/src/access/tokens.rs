//! Verifies JSON Web Tokens with the keys in the catalogue. A member never calls an issuer, and ignores keys and URLs in a token.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::{Algorithm, Validation};
use kotoba_state::meta::{Claims, Issuer, SigningKey};
use serde_json::Value;

use super::key_requests::UnknownKey;
use super::signatures::for_decoding;

const MAX_TOKEN_BYTES: usize = 32 << 10;
/// OpenID Connect has this limit.
const MAX_SUBJECT_BYTES: usize = 255;
/// The clocks of an issuer and a member may differ by so many seconds.
const LEEWAY_S: u64 = 60;

/// Each reason is shown to the client, so none says more than the client's own token does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenFault {
    #[error("it is not a JSON Web Token of at most 32 KiB that is signed with a supported algorithm")]
    Malformed,
    #[error("no key of a known issuer has signed it: see `kotoba issuer list`")]
    Signature,
    #[error("its audience is not that of this cluster: see `kotoba issuer list`")]
    Audience,
    #[error("it is not valid yet, or lacks one of the claims iss, sub, aud and exp")]
    Claims,
    #[error(
        "it lacks the claim that names its user, or that claim is no text of 1 to 255 bytes: see `kotoba issuer list`"
    )]
    UserClaim,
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
    /// The name of the claim for the groups, if the token lacks it.
    pub missing_groups_claim: Option<String>,
    expires_s: u64,
    /// The token stays valid while its issuer has these.
    verified_by: (Claims, Option<String>, SigningKey),
}

impl Token {
    pub fn new(text: &str) -> Self {
        let text = text.trim();
        // Neo4j's manual of the Query API tells clients to encode the token. The dots of a plain one are not base64.
        let decoded = data_encoding::BASE64.decode(text.as_bytes()).ok();
        let decoded = decoded.and_then(|bytes| String::from_utf8(bytes).ok());
        Token {
            text: decoded.as_deref().unwrap_or(text).trim().to_owned(),
            verified: Mutex::default(),
        }
    }

    /// Checks everything but the expiry, which does not end a transaction that has begun.
    pub fn verify(&self, issuers: &BTreeMap<String, Issuer>) -> Result<Arc<Bearer>, TokenFault> {
        let mut verified = self.verified.lock().unwrap_or_else(PoisonError::into_inner);
        let is_still_valid = |bearer: &Arc<Bearer>| {
            let ((claims, user_claim, key), issuer) = (&bearer.verified_by, issuers.get(&bearer.issuer));
            issuer.is_some_and(|issuer| {
                issuer.claims == *claims && issuer.options.user_claim == *user_claim && issuer.keys.all.contains(key)
            })
        };
        match verified.clone().filter(is_still_valid) {
            Some(bearer) => Ok(bearer),
            None => Ok(verified.insert(Arc::new(self.decode(issuers)?)).clone()),
        }
    }

    /// Returns the key of a token that was never valid, if its issuer's keys are fetched and lack that one.
    pub fn unknown_key(&self, issuers: &BTreeMap<String, Issuer>) -> Option<UnknownKey> {
        let was_valid = self.verified.lock().unwrap_or_else(PoisonError::into_inner).is_some();
        if was_valid || self.text.len() > MAX_TOKEN_BYTES {
            return None;
        }
        let unverified = jsonwebtoken::dangerous::insecure_decode::<Value>(&self.text).ok()?;
        let id = unverified.header.kid?;
        let (name, _) = issuers.iter().find(|(_, issuer)| {
            unverified.claims["iss"] == *issuer.claims.url
                && issuer.keys.fetched_ms.is_some()
                && issuer.keys.all.iter().all(|key| key.id.as_ref() != Some(&id))
        })?;
        Some(UnknownKey {
            issuer: name.clone(),
            id: blake3::hash(id.as_bytes()),
        })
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
                match self.decode_with(name, issuer, key, unverified.header.alg) {
                    Ok(bearer) => return Ok(bearer),
                    Err(TokenFault::Signature) => {}
                    Err(other) => fault = other,
                }
            }
        }
        Err(fault)
    }

    fn decode_with(
        &self,
        name: &str,
        issuer: &Issuer,
        key: &SigningKey,
        algorithm: Algorithm,
    ) -> Result<Bearer, TokenFault> {
        let expected = &issuer.claims;
        let decoding_key = for_decoding(key, algorithm).ok_or(TokenFault::Signature)?;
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
        let user_claim = &issuer.options.user_claim;
        let subject = match user_claim {
            None => claims["sub"].as_str().filter(is_name).ok_or(TokenFault::Claims)?,
            Some(claim) => {
                let user = claim_in(&claims, claim).and_then(Value::as_str);
                user.filter(is_name).ok_or(TokenFault::UserClaim)?
            }
        };
        let groups = groups_in(&claims, &expected.groups);
        Ok(Bearer {
            issuer: name.to_owned(),
            subject: subject.to_owned(),
            name: format!("{name}:{subject}"),
            missing_groups_claim: groups.is_none().then(|| expected.groups.clone()),
            groups: groups.unwrap_or_default(),
            expires_s: claims["exp"].as_f64().ok_or(TokenFault::Claims)? as u64,
            verified_by: (expected.clone(), user_claim.clone(), key.clone()),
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

/// A dot in the path is either part of a name, or leads into a nested object. The whole name is tried first.
fn claim_in<'a>(object: &'a Value, path: &str) -> Option<&'a Value> {
    let nested = |(at, _)| claim_in(object.get(&path[..at])?, &path[at + 1..]);
    object.get(path).or_else(|| path.match_indices('.').find_map(nested))
}

/// Returns none if the token lacks the claim. OAuth separates the scopes by blanks.
fn groups_in(claims: &Value, name: &str) -> Option<Vec<String>> {
    Some(match claim_in(claims, name)? {
        Value::Array(groups) => groups.iter().filter_map(Value::as_str).map(str::to_owned).collect(),
        Value::String(scopes) if ["scope", "scp"].contains(&name) => {
            // A mapping of an earlier release may name the whole text.
            let whole = scopes.contains(' ').then_some(scopes.as_str());
            scopes.split(' ').chain(whole).map(str::to_owned).collect()
        }
        single => Vec::from_iter(single.as_str().map(str::to_owned)),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn groups_are_found_under_names_with_dots_and_in_scopes() {
        let claims = json!({
            "kubernetes.io": {"namespace": "shop", "a.b": {"c": ["x", "y"]}},
            "scope": "read write",
            "team": "data science",
        });
        let groups = |name| groups_in(&claims, name).map(|groups| groups.join("|"));
        assert_eq!(groups("kubernetes.io.namespace").unwrap(), "shop");
        assert_eq!(groups("kubernetes.io.a.b.c").unwrap(), "x|y");
        assert_eq!(groups("scope").unwrap(), "read|write|read write");
        assert_eq!(groups("team").unwrap(), "data science");
        assert_eq!(groups("kubernetes.io.pod"), None);
    }
}
