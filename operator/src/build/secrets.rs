//! The Secrets that a pass writes. Unlike the other objects they are never the same twice: keys and passwords are drawn here.
//!
//! They have no owner. A backup outlives the resource and its disks, and applications need the same CA and passwords for the
//! cluster that is restored from it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::SystemTime;

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kotoba_tls::files::{CA, CLIENTS, MEMBER};
use kotoba_tls::{Authority, Error, Identity, Pair, certificates_in, is_issued_by};
use rand::distr::{Alphanumeric, SampleString};

use super::metadata;
use crate::crd::Metadata;
use crate::names::{AUTHORITY_KEYS, BACKUP_KEYS, GENERATED_ANNOTATION, OPERATOR_KEYS, PASSWORD_KEY, ROTATE_ANNOTATION};
use crate::observe::{Observed, Origin, SeenSecret, password_digest};
use crate::plan::{CertificateStep, NewPassword, Plan, hosts, is_due, retired_authorities, users_certificate};
use crate::validate::ValidatedCluster;

/// 190 bits.
const PASSWORD_LENGTH: usize = 32;

pub const TLS_TYPE: &str = "kubernetes.io/tls";

pub type Data = BTreeMap<String, String>;

/// It has no `Debug`.
#[derive(Default)]
pub struct Secrets {
    /// In this order. One that was seen has its resource version, so that a stale pass overwrites no key.
    pub secrets: Vec<Secret>,
    pub ca_map: Option<ConfigMap>,
    /// Secrets whose content stays, and whose owners, labels or annotations change.
    pub owners: Vec<NewOwners>,
}

/// The owners that a Secret gets, if it is still as it was seen.
pub struct NewOwners {
    pub secret: String,
    pub version: String,
    pub owners: Vec<OwnerReference>,
    /// These labels and annotations are added.
    pub metadata: Metadata,
}

struct Builder<'a> {
    cluster: &'a ValidatedCluster,
    observed: &'a Observed,
    now: SystemTime,
    built: Secrets,
}

pub fn build(cluster: &ValidatedCluster, observed: &Observed, plan: &Plan) -> Result<Secrets, Error> {
    let (now, built) = (observed.now.into(), Secrets::default());
    let mut builder = Builder {
        cluster,
        observed,
        now,
        built,
    };
    if let Some((authority, data)) = builder.certificates(&plan.certificates)? {
        let mut trusted = observed.secrets.trusted_by_clients(cluster, &data[CA]);
        let mut retired = retired_authorities(cluster, observed);
        retired.retain(|ca| !trusted.contains(ca));
        trusted.extend(retired);
        // Until then not all members would take its certificates.
        let are_issued = |certificate: &String| is_issued_by(certificate, authority.certificate());
        if data.get(MEMBER[0]).is_some_and(are_issued) {
            builder.certificates_for_logins(&authority, &trusted)?;
        }
        builder.built.ca_map = (!observed.secrets.ca_map_is_taken).then(|| ConfigMap {
            metadata: metadata(cluster, &cluster.name.ca_map()),
            data: Some([(CA.to_owned(), trusted)].into()),
            ..ConfigMap::default()
        });
    }
    for NewPassword { user, secret, .. } in &plan.access.new_passwords {
        let password = new_password();
        let annotation = (GENERATED_ANNOTATION.to_owned(), password_digest(password.as_bytes()));
        let data = [
            ("username".to_owned(), user.clone()),
            (PASSWORD_KEY.to_owned(), password),
        ];
        // The type cannot be changed later, and a Secret that is applied over this one most likely has the default type.
        let metadata = &mut builder.add(secret, "Opaque", data.into()).metadata;
        metadata.annotations.get_or_insert_default().extend([annotation]);
    }
    builder.change_owners();
    Ok(builder.built)
}

impl Builder<'_> {
    /// The CA, and the data of the members' Secret, as they are behind this pass.
    fn certificates(&mut self, step: &CertificateStep) -> Result<Option<(Arc<Authority>, Data)>, Error> {
        let (name, secrets) = (&self.cluster.name, &self.observed.secrets);
        let authority = match (step, secrets.authority.clone()) {
            (CertificateStep::Impossible(..), _) => return Ok(None),
            (CertificateStep::NewAuthority, before) | (_, before @ None) => {
                Arc::new(self.new_authority(before.as_deref())?)
            }
            (_, Some(authority)) => authority,
        };
        let before = secrets
            .own(&name.certificates_secret())
            .map(|secret| secret.data.clone());
        let mut data = before.clone().unwrap_or_default();
        match step {
            CertificateStep::Issue => self.issue(&authority, &mut data)?,
            CertificateStep::NewAuthority if secrets.files.is_none() => self.issue(&authority, &mut data)?,
            CertificateStep::Trust => trust(&authority, &mut data),
            CertificateStep::Distrust => drop(data.insert(CA.to_owned(), authority.certificate().to_owned())),
            CertificateStep::ForClients => put(&mut data, CLIENTS, self.for_clients(&authority)?),
            CertificateStep::NewAuthority
            | CertificateStep::None
            | CertificateStep::Wait(_)
            | CertificateStep::Impossible(..) => {}
        }
        if before.as_ref() != Some(&data) {
            self.add(&name.certificates_secret(), "Opaque", data.clone());
        }
        Ok(Some((authority, data)))
    }

    fn new_authority(&mut self, before: Option<&Authority>) -> Result<Authority, Error> {
        let (authority, mut data) = (Authority::generate(before)?, Data::new());
        put(&mut data, AUTHORITY_KEYS, authority.to_pair());
        let asked = self.cluster.security.rotation.clone();
        let secret = self.add(&self.cluster.name.authority_secret(), "Opaque", data);
        if let Some(asked) = asked {
            let annotations = secret.metadata.annotations.get_or_insert_default();
            annotations.insert(ROTATE_ANNOTATION.to_owned(), asked);
        }
        Ok(authority)
    }

    fn issue(&self, authority: &Authority, data: &mut Data) -> Result<(), Error> {
        trust(authority, data);
        for (keys, identity) in [
            (MEMBER, Identity::Member),
            (OPERATOR_KEYS, Identity::Operator),
            (BACKUP_KEYS, Identity::Backup),
        ] {
            put(data, keys, authority.issue(&identity, self.now)?);
        }
        // While the user's Secret is missing, clients go on seeing its last certificate.
        let files = &self.observed.secrets.files;
        if self.cluster.security.clients.secret_name.is_none() || files.is_none() {
            put(data, CLIENTS, self.for_clients(authority)?);
        }
        Ok(())
    }

    fn for_clients(&self, authority: &Authority) -> Result<Pair, Error> {
        match users_certificate(self.cluster, self.observed) {
            Some(Ok(own)) => Ok(own),
            Some(Err(_)) | None => authority.issue_for_hosts(&hosts(self.cluster, self.observed), self.now),
        }
    }

    fn certificates_for_logins(&mut self, authority: &Authority, trusted: &str) -> Result<(), Error> {
        let ValidatedCluster { name, security, .. } = self.cluster;
        let of_users = security.certificate_secrets.iter();
        let of_users = of_users.map(|(user, secret)| (Identity::User(user.clone()), secret.clone()));
        let of_issuers = security.issuers().iter();
        let of_issuers =
            of_issuers.map(|issuer| (Identity::Issuer(issuer.name.clone()), name.issuer_job(&issuer.name)));
        for (identity, secret) in of_users.chain(of_issuers) {
            let before = match self.observed.secrets.found.get(&secret) {
                Some(secret) if !secret.is_own => continue,
                secret => secret.map(|secret| secret.data.clone()).unwrap_or_default(),
            };
            let mut data = before.clone();
            renew_certificate(&mut data, &identity, authority, self.now)?;
            data.insert(CA.to_owned(), trusted.to_owned());
            if data != before {
                self.add(&secret, TLS_TYPE, data);
            }
        }
        Ok(())
    }

    fn add(&mut self, name: &str, type_: &str, data: Data) -> &mut Secret {
        let mut secret = Secret {
            metadata: metadata(self.cluster, name),
            type_: Some(type_.to_owned()),
            data: Some(
                data.into_iter()
                    .map(|(key, text)| (key, ByteString(text.into())))
                    .collect(),
            ),
            ..Secret::default()
        };
        let seen = self.observed.secrets.found.get(name);
        secret.metadata.resource_version = seen.map(|seen| seen.version.clone());
        secret.metadata.owner_references = seen.map(foreign_owners).filter(|owners| !owners.is_empty());
        self.built.secrets.push_mut(secret)
    }

    /// Removes the owners that earlier releases gave to the generated Secrets, and adds `spec.commonMetadata`.
    fn change_owners(&mut self) {
        let found = self.observed.secrets.found.iter();
        for (name, seen) in found.filter(|(_, seen)| seen.origin != Origin::User) {
            let owners = foreign_owners(seen);
            let is_written = |secret: &Secret| secret.metadata.name.as_ref() == Some(name);
            let metadata = self.cluster.common_metadata.clone();
            let is_current = owners == seen.owners && seen.metadata.contains(&metadata);
            if !is_current && !self.built.secrets.iter().any(is_written) {
                self.built.owners.push(NewOwners {
                    secret: name.clone(),
                    version: seen.version.clone(),
                    owners,
                    metadata,
                });
            }
        }
    }
}

/// Returns the owners of a Secret that another program has set.
pub fn foreign_owners(seen: &SeenSecret) -> Vec<OwnerReference> {
    const OWN_KINDS: [&str; 3] = ["KotobaCluster", "KotobaUser", "PersistentVolumeClaim"];
    let owners = seen
        .owners
        .iter()
        .filter(|owner| !OWN_KINDS.contains(&owner.kind.as_str()));
    owners.cloned().collect()
}

/// Puts a new certificate into the data of a Secret, unless the present one is still good.
pub fn renew_certificate(
    data: &mut Data,
    identity: &Identity,
    authority: &Authority,
    now: SystemTime,
) -> Result<(), Error> {
    let is_good = |certificate: &String| {
        !is_due(certificate, authority, now) && Identity::in_pem(certificate).as_ref() == Some(identity)
    };
    if !data.get(CLIENTS[0]).is_some_and(is_good) {
        put(data, CLIENTS, authority.issue(identity, now)?);
    }
    Ok(())
}

pub fn new_password() -> String {
    Alphanumeric.sample_string(&mut rand::rng(), PASSWORD_LENGTH)
}

fn trust(authority: &Authority, data: &mut Data) {
    let bundle = data.entry(CA.to_owned()).or_default();
    let mut trusted = certificates_in(bundle);
    if !trusted.iter().any(|trusted| trusted == authority.certificate()) {
        trusted.push(authority.certificate().to_owned());
        *bundle = trusted.concat();
    }
}

fn put(data: &mut Data, [certificate, key]: [&str; 2], pair: Pair) {
    data.extend([(certificate.to_owned(), pair.certificate), (key.to_owned(), pair.key)]);
}
