//! The public keys of issuers: how they are read from a JSON Web Key Set, and how ring checks signatures with them.

use data_encoding::BASE64URL_NOPAD;
use jsonwebtoken::crypto::{CryptoProvider, JwtVerifier, KeyUtils};
use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::signature::{self, Verifier};
use jsonwebtoken::{Algorithm, DecodingKey, DecodingKeyKind};
use kotoba_state::meta::{KeyMaterial, LEVEL_OF_TENANTS, SigningKey};
use ring::signature::{
    self as algorithms, RsaParameters, RsaPublicKeyComponents, UnparsedPublicKey, VerificationAlgorithm,
};
use serde::Deserialize;

const MAX_KEYS: usize = 64;
const MAX_ID_BYTES: usize = 256;
/// These are 2,048 to 8,192 bits, and a leading zero that some issuers write.
const MODULUS_BYTES: std::ops::RangeInclusive<usize> = 256..=1_025;
const UNCOMPRESSED_POINT: u8 = 4;

static RING: CryptoProvider = CryptoProvider {
    signer_factory: |_, _| Err(ErrorKind::UnsupportedAlgorithm.into()),
    verifier_factory: |algorithm, key| Ok(Box::new(RingVerifier(*algorithm, key.clone()))),
    key_utils: KeyUtils::new_unimplemented(),
};

struct RingVerifier(Algorithm, DecodingKey);

impl Verifier<Vec<u8>> for RingVerifier {
    fn verify(&self, message: &[u8], signature: &Vec<u8>) -> Result<(), signature::Error> {
        let verified = match (self.1.kind(), of_rsa(self.0), of_curve(self.0)) {
            (DecodingKeyKind::RsaModulusExponent { n, e }, Some(parameters), _) => {
                RsaPublicKeyComponents { n, e }.verify(parameters, message, signature)
            }
            (DecodingKeyKind::SecretOrDer(point), _, Some(algorithm)) => {
                UnparsedPublicKey::new(algorithm, point).verify(message, signature)
            }
            _ => Err(ring::error::Unspecified),
        };
        verified.map_err(|_| signature::Error::new())
    }
}

fn of_rsa(algorithm: Algorithm) -> Option<&'static RsaParameters> {
    match algorithm {
        Algorithm::RS256 => Some(&algorithms::RSA_PKCS1_2048_8192_SHA256),
        Algorithm::RS384 => Some(&algorithms::RSA_PKCS1_2048_8192_SHA384),
        Algorithm::RS512 => Some(&algorithms::RSA_PKCS1_2048_8192_SHA512),
        Algorithm::PS256 => Some(&algorithms::RSA_PSS_2048_8192_SHA256),
        Algorithm::PS384 => Some(&algorithms::RSA_PSS_2048_8192_SHA384),
        Algorithm::PS512 => Some(&algorithms::RSA_PSS_2048_8192_SHA512),
        _ => None,
    }
}

fn of_curve(algorithm: Algorithm) -> Option<&'static dyn VerificationAlgorithm> {
    match algorithm {
        Algorithm::ES256 => Some(&algorithms::ECDSA_P256_SHA256_FIXED),
        Algorithm::ES384 => Some(&algorithms::ECDSA_P384_SHA384_FIXED),
        Algorithm::EdDSA => Some(&algorithms::ED25519),
        _ => None,
    }
}

impl JwtVerifier for RingVerifier {
    fn algorithm(&self) -> Algorithm {
        self.0
    }
}

/// Returns a key as the library takes it, if it is one for the algorithm that a token names.
pub fn for_decoding(key: &SigningKey, algorithm: Algorithm) -> Option<DecodingKey> {
    // This fails after the first call.
    let _ = RING.install_default();
    match &key.material {
        KeyMaterial::Rsa { modulus, exponent } => {
            of_rsa(algorithm).map(|_| DecodingKey::from_rsa_raw_components(modulus, exponent))
        }
        KeyMaterial::P256(point) => (algorithm == Algorithm::ES256).then(|| DecodingKey::from_ec_der(point)),
        KeyMaterial::P384(point) => (algorithm == Algorithm::ES384).then(|| DecodingKey::from_ec_der(point)),
        KeyMaterial::Ed25519(point) => (algorithm == Algorithm::EdDSA).then(|| DecodingKey::from_ed_der(point)),
    }
}

#[derive(Deserialize)]
struct KeySet {
    keys: Vec<serde_json::Value>,
}

/// The fields have the names of RFC 7517 and RFC 7518.
#[derive(Default, Deserialize)]
#[serde(default)]
struct WebKey {
    kty: String,
    kid: Option<String>,
    r#use: Option<String>,
    alg: Option<String>,
    crv: String,
    n: String,
    e: String,
    x: String,
    y: String,
    d: Option<String>,
}

/// Reads the keys that an admin gives. Keys for encryption and for other algorithms are left out. No error repeats the text.
pub fn read_key_set(text: &str, level: u32) -> Result<Vec<SigningKey>, String> {
    let all = web_keys(text)?;
    if all.iter().any(|key| key.d.is_some()) {
        return Err("the key set holds a private key: give only the public keys".to_owned());
    }
    let keys = Vec::from_iter(all.iter().filter_map(|key| key.for_signatures(level)));
    match keys.len() {
        0 => Err(
            "the key set has no key for signatures: RSA with at least 2,048 bits, P-256, P-384 or Ed25519".to_owned(),
        ),
        1..=MAX_KEYS => Ok(keys),
        _ => Err(format!("an issuer has at most {MAX_KEYS} keys")),
    }
}

/// Reads the keys that an issuer publishes. Whatever cannot be used is left out, so that a withdrawn key always ends.
pub fn read_fetched_key_set(text: &str, level: u32) -> Result<Vec<SigningKey>, String> {
    let all = web_keys(text)?;
    let public = all.iter().filter(|key| key.d.is_none());
    Ok(public
        .filter_map(|key| key.for_signatures(level))
        .take(MAX_KEYS)
        .collect())
}

fn web_keys(text: &str) -> Result<Vec<WebKey>, String> {
    let set: KeySet = serde_json::from_str(text).map_err(|error| {
        format!(
            "the keys are not a JSON Web Key Set, such as {{\"keys\": [...]}}: see line {}, column {}",
            error.line(),
            error.column()
        )
    })?;
    let readable = set.keys.into_iter().filter_map(|key| serde_json::from_value(key).ok());
    Ok(readable.collect())
}

impl WebKey {
    fn for_signatures(&self, level: u32) -> Option<SigningKey> {
        let bytes = |text: &str| BASE64URL_NOPAD.decode(text.trim_end_matches('=').as_bytes()).ok();
        let number = |text: &str, length| bytes(text).filter(|number| number.len() == length);
        let point = |length| {
            Some(
                [
                    vec![UNCOMPRESSED_POINT],
                    number(&self.x, length)?,
                    number(&self.y, length)?,
                ]
                .concat(),
            )
        };
        let has_all_curves = level >= LEVEL_OF_TENANTS;
        let material = match (self.kty.as_str(), self.crv.as_str(), self.alg.as_deref()) {
            ("RSA", _, name) if name.is_none_or(|name| name.parse().ok().and_then(of_rsa).is_some()) => {
                let modulus = bytes(&self.n).filter(|modulus| MODULUS_BYTES.contains(&modulus.len()))?;
                KeyMaterial::Rsa {
                    modulus: modulus.into_iter().skip_while(|byte| *byte == 0).collect(),
                    exponent: bytes(&self.e).filter(|exponent| (1..=8).contains(&exponent.len()))?,
                }
            }
            ("EC", "P-256", None | Some("ES256")) => KeyMaterial::P256(point(32)?),
            ("EC", "P-384", None | Some("ES384")) if has_all_curves => KeyMaterial::P384(point(48)?),
            ("OKP", "Ed25519", None | Some("EdDSA")) if has_all_curves => KeyMaterial::Ed25519(number(&self.x, 32)?),
            _ => return None,
        };
        let is_usable = self.r#use.as_ref().is_none_or(|purpose| purpose == "sig")
            && self.kid.as_ref().is_none_or(|id| id.len() <= MAX_ID_BYTES);
        is_usable.then(|| SigningKey {
            id: self.kid.clone(),
            material,
        })
    }
}
