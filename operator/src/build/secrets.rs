//! The Secrets that a pass writes. Unlike the other objects they are never the same twice: keys and passwords are drawn here.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::SystemTime;

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kotoba_tls::files::{CA, CLIENTS, MEMBER};
use kotoba_tls::{Authority, Error, Identity, Pair, certificates_in, is_issued_by};
use rand::distr::{Alphanumeric, SampleString};

use super::metadata;
use crate::names::{AUTHORITY_KEYS, BACKUP_KEYS, OPERATOR_KEYS, PASSWORD_KEY, ROTATE_ANNOTATION};
use crate::observe::Observed;
use crate::plan::{CertificateStep, Plan, hosts, is_due, users_certificate};
use crate::validate::ValidatedCluster;

/// 190 bits.
const PASSWORD_LENGTH: usize = 32;

type Data = BTreeMap<String, String>;

/// It has no `Debug`.
#[derive(Default)]
pub struct Secrets {
    /// In this order. One that was seen has its resource version, so that a stale pass overwrites no key.
    pub secrets: Vec<Secret>,
    pub ca_map: Option<ConfigMap>,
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
        let trusted = builder.trusted_by_clients(&data);
        // Until then not all members would take its certificates.
        if !cluster.security.users().is_empty() && is_issued_by(&data[MEMBER[0]], authority.certificate()) {
            builder.certificates_of_users(&authority, &trusted)?;
        }
        builder.built.ca_map = (!observed.secrets.ca_map_is_taken).then(|| ConfigMap {
            metadata: metadata(cluster, &cluster.name.ca_map()),
            data: Some([(CA.to_owned(), trusted)].into()),
            ..ConfigMap::default()
        });
    }
    for (user, name) in &plan.access.new_passwords {
        let password = Alphanumeric.sample_string(&mut rand::rng(), PASSWORD_LENGTH);
        let data = [
            ("username".to_owned(), user.clone()),
            (PASSWORD_KEY.to_owned(), password),
        ];
        builder.add(name, "kubernetes.io/basic-auth", data.into());
    }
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
        secret.metadata.annotations = asked.map(|asked| [(ROTATE_ANNOTATION.to_owned(), asked)].into());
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

    fn trusted_by_clients(&self, data: &Data) -> String {
        let own = self.cluster.security.clients.secret_name.as_ref();
        let own = own.and_then(|name| self.observed.secrets.found.get(name)?.data.get(CA));
        own.into_iter()
            .chain([&data[CA]])
            .flat_map(|bundle| certificates_in(bundle))
            .collect()
    }

    fn certificates_of_users(&mut self, authority: &Authority, trusted: &str) -> Result<(), Error> {
        for user in self.cluster.security.users() {
            let Some(name) = &user.certificate_secret else { continue };
            let before = match self.observed.secrets.found.get(name) {
                Some(secret) if !secret.is_own => continue,
                secret => secret.map(|secret| secret.data.clone()).unwrap_or_default(),
            };
            let (mut data, identity) = (before.clone(), Identity::User(user.name.clone()));
            let is_good = |certificate: &String| {
                !is_due(certificate, authority, self.now) && Identity::in_pem(certificate).as_ref() == Some(&identity)
            };
            if !data.get(CLIENTS[0]).is_some_and(is_good) {
                put(&mut data, CLIENTS, authority.issue(&identity, self.now)?);
            }
            data.insert(CA.to_owned(), trusted.to_owned());
            if data != before {
                self.add(name, "kubernetes.io/tls", data);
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
        secret.metadata.resource_version = self.observed.secrets.found.get(name).map(|seen| seen.version.clone());
        self.built.secrets.push_mut(secret)
    }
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
