//! The public keys of issuers: how they are read from a JSON Web Key Set, and how ring checks signatures with them.

use data_encoding::BASE64URL_NOPAD;
use jsonwebtoken::crypto::{CryptoProvider, JwtVerifier, KeyUtils};
use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::signature::{self, Verifier};
use jsonwebtoken::{Algorithm, DecodingKey, DecodingKeyKind};
use kotoba_state::meta::{KeyMaterial, SigningKey};
use ring::signature::{ECDSA_P256_SHA256_FIXED, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents, UnparsedPublicKey};
use serde::Deserialize;

const MAX_KEYS: usize = 32;
const MAX_ID_BYTES: usize = 256;
/// These are 2,048 to 8,192 bits, and a leading zero that some issuers write.
const MODULUS_BYTES: std::ops::RangeInclusive<usize> = 256..=1_025;
const COORDINATE_BYTES: usize = 32;
const UNCOMPRESSED_POINT: u8 = 4;

static RING: CryptoProvider = CryptoProvider {
    signer_factory: |_, _| Err(ErrorKind::UnsupportedAlgorithm.into()),
    verifier_factory: |algorithm, key| Ok(Box::new(RingVerifier(*algorithm, key.clone()))),
    key_utils: KeyUtils::new_unimplemented(),
};

struct RingVerifier(Algorithm, DecodingKey);

impl Verifier<Vec<u8>> for RingVerifier {
    fn verify(&self, message: &[u8], signature: &Vec<u8>) -> Result<(), signature::Error> {
        let verified = match (self.0, self.1.kind()) {
            (Algorithm::RS256, DecodingKeyKind::RsaModulusExponent { n, e }) => {
                RsaPublicKeyComponents { n, e }.verify(&RSA_PKCS1_2048_8192_SHA256, message, signature)
            }
            (Algorithm::ES256, DecodingKeyKind::SecretOrDer(point)) => {
                UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, point).verify(message, signature)
            }
            _ => Err(ring::error::Unspecified),
        };
        verified.map_err(|_| signature::Error::new())
    }
}

impl JwtVerifier for RingVerifier {
    fn algorithm(&self) -> Algorithm {
        self.0
    }
}

/// Returns the only algorithm of a key, and the key as the library takes it.
pub fn for_decoding(key: &SigningKey) -> (Algorithm, DecodingKey) {
    // This fails after the first call.
    let _ = RING.install_default();
    match &key.material {
        KeyMaterial::Rsa { modulus, exponent } => (
            Algorithm::RS256,
            DecodingKey::from_rsa_raw_components(modulus, exponent),
        ),
        KeyMaterial::P256(point) => (Algorithm::ES256, DecodingKey::from_ec_der(point)),
    }
}

#[derive(Deserialize)]
struct KeySet {
    keys: Vec<WebKey>,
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

/// Keys for encryption and for other algorithms are left out. No error repeats the text.
pub fn read_key_set(text: &str) -> Result<Vec<SigningKey>, String> {
    let set: KeySet = serde_json::from_str(text).map_err(|error| {
        format!(
            "the keys are not a JSON Web Key Set, such as {{\"keys\": [...]}}: see line {}, column {}",
            error.line(),
            error.column()
        )
    })?;
    if set.keys.iter().any(|key| key.d.is_some()) {
        return Err("the key set holds a private key: give only the public keys".to_owned());
    }
    let keys = Vec::from_iter(set.keys.iter().filter_map(WebKey::for_signatures));
    match keys.len() {
        0 => Err("the key set has no key for RS256 with at least 2,048 bits, and none for ES256".to_owned()),
        1..=MAX_KEYS => Ok(keys),
        _ => Err(format!("an issuer has at most {MAX_KEYS} keys")),
    }
}

impl WebKey {
    fn for_signatures(&self) -> Option<SigningKey> {
        let bytes = |text: &str| BASE64URL_NOPAD.decode(text.trim_end_matches('=').as_bytes()).ok();
        let coordinate = |text: &str| bytes(text).filter(|number| number.len() == COORDINATE_BYTES);
        let material = match (self.kty.as_str(), self.alg.as_deref()) {
            ("RSA", None | Some("RS256")) => {
                let modulus = bytes(&self.n).filter(|modulus| MODULUS_BYTES.contains(&modulus.len()))?;
                KeyMaterial::Rsa {
                    modulus: modulus.into_iter().skip_while(|byte| *byte == 0).collect(),
                    exponent: bytes(&self.e).filter(|exponent| (1..=8).contains(&exponent.len()))?,
                }
            }
            ("EC", None | Some("ES256")) if self.crv == "P-256" => {
                KeyMaterial::P256([vec![UNCOMPRESSED_POINT], coordinate(&self.x)?, coordinate(&self.y)?].concat())
            }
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
