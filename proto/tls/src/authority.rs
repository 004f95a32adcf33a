//! The CA of a cluster, and the certificates that it issues.

use std::time::{Duration, SystemTime};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, SanType, date_time_ymd,
};
use rustls::pki_types::ServerName;

use crate::{Error, Identity, MEMBER_NAME, Pair, is_issued_by};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// The life of the certificate that clients see, and of those of users.
pub const YEAR: Duration = Duration::from_secs(365 * DAY.as_secs());
const NAME_FOR_CLIENTS: &str = "KotobaDB";
const WHAT: &str = "the CA";

pub struct Authority {
    key: KeyPair,
    /// Its own certificate; where it follows another CA, behind that the one which the other has signed for it.
    certificates: Vec<String>,
}

impl std::fmt::Debug for Authority {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Authority").finish_non_exhaustive()
    }
}

impl Authority {
    /// Clients that trust only the predecessor go on trusting the servers of this CA.
    pub fn generate(predecessor: Option<&Authority>) -> Result<Self, Error> {
        let key = new_key()?;
        let mut params = params_of_authority(&key);
        let mut certificates = vec![params.self_signed(&key)?.pem()];
        if let Some(predecessor) = predecessor {
            params.use_authority_key_identifier_extension = true;
            certificates.push(params.signed_by(&key, &predecessor.issuer())?.pem());
        }
        Ok(Authority { key, certificates })
    }

    /// Takes what [`Authority::to_pair`] gave, and no CA that was made elsewhere.
    pub fn from_pair(pair: &Pair) -> Result<Self, Error> {
        pair.check(WHAT)?;
        let authority = Authority {
            key: KeyPair::from_pem(pair.key.trim_start_matches('\u{feff}')).map_err(|_| Error::NoKey(WHAT))?,
            certificates: crate::certificates_in(&pair.certificate),
        };
        let sample = authority.issue(&Identity::Member, SystemTime::UNIX_EPOCH)?;
        match is_issued_by(&sample.certificate, &pair.certificate) {
            true => Ok(authority),
            false => Err(crate::unusable(WHAT)(
                "it was not made by `kotoba cert ca` or the operator",
            )),
        }
    }

    pub fn to_pair(&self) -> Pair {
        Pair {
            certificate: self.certificates.concat(),
            key: self.key.serialize_pem(),
        }
    }

    /// What members and clients trust.
    pub fn certificate(&self) -> &str {
        &self.certificates[0]
    }

    /// A user's certificate lasts a year; the others never expire.
    pub fn issue(&self, identity: &Identity, now: SystemTime) -> Result<Pair, Error> {
        let mut params = match identity.is_internal() {
            true => params(&identity.to_string()),
            false => for_a_year(params(&identity.to_string()), now),
        };
        params.subject_alt_names = vec![SanType::URI(identity.to_string().try_into()?)];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        if *identity == Identity::Member {
            params.subject_alt_names.push(name(MEMBER_NAME)?);
            params.extended_key_usages.push(ExtendedKeyUsagePurpose::ServerAuth);
        }
        self.sign(params)
    }

    /// The certificate that clients see, for a year.
    pub fn issue_for_hosts(&self, hosts: &[String], now: SystemTime) -> Result<Pair, Error> {
        let mut params = for_a_year(params(NAME_FOR_CLIENTS), now);
        params.subject_alt_names = hosts.iter().map(|host| name(host)).collect::<Result<_, _>>()?;
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        let mut pair = self.sign(params)?;
        pair.certificate.extend(self.certificates[1..].iter().cloned());
        Ok(pair)
    }

    fn sign(&self, mut params: CertificateParams) -> Result<Pair, Error> {
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        // Python refuses a certificate without it.
        params.use_authority_key_identifier_extension = true;
        let key = new_key()?;
        Ok(Pair {
            certificate: params.signed_by(&key, &self.issuer())?.pem(),
            key: key.serialize_pem(),
        })
    }

    fn issuer(&self) -> Issuer<'_, &KeyPair> {
        Issuer::new(params_of_authority(&self.key), &self.key)
    }
}

/// P-256: every client takes it, and a handshake costs a fraction of one with P-384, which is rcgen's default.
fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

/// They follow from the key, so that signing needs no parser of certificates.
fn params_of_authority(key: &KeyPair) -> CertificateParams {
    let hash = blake3::hash(key.public_key_raw()).to_hex();
    let mut params = params(&format!("KotobaDB CA {}", &hash[..16]));
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

/// Valid until 4096, and from 1970: a machine that has lost its clock wakes up then.
/// Returns the hosts of a certificate that [`Authority::issue_for_hosts`] has made, and none for any other.
pub fn hosts_of_own_certificate(pem: &str) -> Option<Vec<String>> {
    let chain = crate::pem::chain(pem, WHAT).ok()?;
    let certificate = webpki::EndEntityCert::try_from(&chain[0]).ok()?;
    let has_own_name = |name: &[u8]| {
        name.windows(NAME_FOR_CLIENTS.len())
            .any(|part| part == NAME_FOR_CLIENTS.as_bytes())
    };
    if !has_own_name(certificate.subject()) || !has_own_name(certificate.issuer()) {
        return None;
    }
    let mut hosts = Vec::from_iter(certificate.valid_dns_names().map(str::to_owned));
    // The library lists IP addresses only in the error for an address that does not match.
    let nowhere = ServerName::from(std::net::Ipv4Addr::BROADCAST);
    if let Err(webpki::Error::CertNotValidForName(names)) = certificate.verify_is_valid_for_subject_name(&nowhere) {
        let address = |name: &String| {
            name.strip_prefix("IpAddress(")?
                .strip_suffix(')')?
                .parse::<std::net::IpAddr>()
                .ok()
        };
        hosts.extend(
            names
                .presented
                .iter()
                .filter_map(address)
                .map(|address| address.to_string()),
        );
    }
    Some(hosts)
}

fn params(common_name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.not_before = date_time_ymd(1970, 1, 1);
    params.distinguished_name = DistinguishedName::new();
    // X.509 allows no more. Nothing reads it but people.
    let shortened = String::from_iter(common_name.chars().take(64));
    params.distinguished_name.push(DnType::CommonName, shortened);
    params
}

/// From a day ago, for clocks that are behind.
fn for_a_year(mut params: CertificateParams, now: SystemTime) -> CertificateParams {
    params.not_before = (now - DAY).into();
    params.not_after = (now + YEAR).into();
    params
}

/// Whether a certificate can be issued for it.
pub fn check_host(host: &str) -> Result<(), Error> {
    name(host).map(drop)
}

fn name(host: &str) -> Result<SanType, Error> {
    match (
        host.parse(),
        ServerName::try_from(host.strip_prefix("*.").unwrap_or(host)),
    ) {
        (Ok(address), _) => Ok(SanType::IpAddress(address)),
        (_, Ok(ServerName::DnsName(_))) if !host.ends_with('.') => Ok(SanType::DnsName(host.try_into()?)),
        _ => Err(Error::Name(host.to_owned())),
    }
}
