//! The Secrets of a cluster, each read by its name: the operator may list none.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::SystemTime;

use futures::{StreamExt, TryStreamExt};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kotoba_tls::files::{CA, CLIENTS, MEMBER};
use kotoba_tls::{Authority, Files, Identity, Pair, certificates_in};
use kube::{Client, ResourceExt};

use super::api::{Error, get};
use crate::crd::Metadata;
use crate::names::{
    AUTHORITY_KEYS, BACKUP_KEYS, CLUSTER_LABEL, ClusterName, GENERATED_ANNOTATION, MANAGED_BY_LABEL, OPERATOR,
    OPERATOR_KEYS, PASSWORD_KEY, ROTATE_ANNOTATION,
};
use crate::validate::ValidatedCluster;

const READ_AT_ONCE: usize = 8;

#[derive(Clone, Debug, Default)]
pub struct Secrets {
    pub found: BTreeMap<String, SeenSecret>,
    /// What the API server said where the operator may not read them. The pass goes on.
    pub unreadable: Option<String>,
    /// A ConfigMap of the user has the name.
    pub ca_map_is_taken: bool,
    pub ca_map_version: Option<String>,
    /// The CAs that the ConfigMap gives to clients now.
    pub published: Vec<String>,
    /// None where it is missing or damaged.
    pub authority: Option<Arc<Authority>>,
    /// What members are to load; none where something is missing from the Secret, or damaged.
    pub files: Option<Files>,
    /// With the operator's certificate.
    pub client: Option<kotoba_tls::Client>,
}

#[derive(Clone, Default)]
pub struct SeenSecret {
    pub uid: String,
    pub version: String,
    /// By its label, which survives the restore of a namespace where its owner does not.
    pub is_own: bool,
    pub origin: Origin,
    pub owners: Vec<OwnerReference>,
    pub metadata: Metadata,
    pub rotation: Option<String>,
    /// The values that are text.
    pub data: BTreeMap<String, String>,
}

/// Who made the content of a Secret.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Origin {
    #[default]
    User,
    /// The operator made it, for this cluster or for another one.
    Operator,
    /// The operator generated a password, and someone has replaced it.
    Replaced,
}

/// Only passwords that the operator has generated are hashed this way. They are too long to be guessed from their digests.
pub fn password_digest(password: &[u8]) -> String {
    blake3::hash(password).to_hex().to_string()
}

impl std::fmt::Debug for SeenSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.data.keys()).finish()
    }
}

impl SeenSecret {
    pub fn pair(&self, [certificate, key]: [&str; 2]) -> Option<Pair> {
        Some(Pair {
            certificate: self.data.get(certificate)?.clone(),
            key: self.data.get(key)?.clone(),
        })
    }
}

impl Secrets {
    pub fn own(&self, name: &str) -> Option<&SeenSecret> {
        self.found.get(name).filter(|secret| secret.is_own)
    }

    /// Returns the CAs that clients should trust, given those that the members trust.
    pub fn trusted_by_clients(&self, cluster: &ValidatedCluster, of_members: &str) -> String {
        let own = cluster.security.clients.secret_name.as_ref();
        let own = own.and_then(|name| Some(self.found.get(name)?.data.get(CA)?.as_str()));
        own.into_iter().chain([of_members]).flat_map(certificates_in).collect()
    }

    fn load_authority(&self, name: &ClusterName) -> Option<Authority> {
        Authority::from_pair(&self.own(&name.authority_secret())?.pair(AUTHORITY_KEYS)?).ok()
    }

    fn load_files(&self, name: &ClusterName) -> Option<Files> {
        let secret = self.own(&name.certificates_secret())?;
        let pair = |keys: [&'static str; 2]| secret.pair(keys).filter(|pair| pair.check(keys[0]).is_ok());
        pair(OPERATOR_KEYS).and(pair(BACKUP_KEYS))?;
        Some(Files {
            ca: secret.data.get(CA)?.clone(),
            member: pair(MEMBER)?,
            clients: pair(CLIENTS)?,
        })
    }

    /// The stored certificate is trusted in every phase of a rotation, and one from the newest CA is not.
    fn client_of_operator(&self, name: &ClusterName) -> Option<kotoba_tls::Client> {
        let client = |ca: &str, own| kotoba_tls::Client::new(Some(ca), Some(&own)).ok();
        let stored = self.own(&name.certificates_secret());
        let stored = stored.and_then(|secret| client(secret.data.get(CA)?, secret.pair(OPERATOR_KEYS)?));
        stored.or_else(|| {
            let authority = self.authority.as_ref()?;
            client(
                authority.certificate(),
                authority.issue(&Identity::Operator, SystemTime::now()).ok()?,
            )
        })
    }
}

pub(super) async fn read(client: &Client, cluster: &ValidatedCluster) -> Result<Secrets, Error> {
    let name = &cluster.name;
    let map = get::<ConfigMap>(client, &name.namespace, &name.ca_map()).await?;
    let own = map
        .as_ref()
        .filter(|map| map.labels().get(CLUSTER_LABEL) == Some(&name.name));
    let published = own.and_then(|map| map.data.as_ref()?.get(CA));
    let mut names = cluster.security.secrets(name);
    // Only the disks tell whether a cluster without `spec.access` has the user admin, and they are asked later.
    names.extend(cluster.security.access.is_none().then(|| name.admin_secret()));
    Ok(Secrets {
        ca_map_is_taken: map.is_some() && own.is_none(),
        ca_map_version: own.and_then(ResourceExt::resource_version),
        published: published.map(|bundle| certificates_in(bundle)).unwrap_or_default(),
        ..read_secrets(client, name, names).await?
    })
}

/// Reads some Secrets of a cluster, and loads the certificates among them.
pub async fn read_secrets(client: &Client, name: &ClusterName, names: Vec<String>) -> Result<Secrets, Error> {
    let one = |secret: String| async move {
        let found = read_secret(client, &name.namespace, &secret, (CLUSTER_LABEL, &name.name)).await?;
        Ok::<_, Error>(found.map(|found| (secret, found)))
    };
    let all = futures::stream::iter(names).map(one);
    let mut secrets = Secrets::default();
    match all.buffered(READ_AT_ONCE).try_collect::<Vec<_>>().await {
        Ok(found) => secrets.found = found.into_iter().flatten().collect(),
        Err(error) => secrets.unreadable = Some(error.refusal().ok_or(error)?),
    }
    secrets.authority = secrets.load_authority(name).map(Arc::new);
    secrets.files = secrets.load_files(name);
    secrets.client = secrets.client_of_operator(name);
    Ok(secrets)
}

/// The Secret counts as the caller's own if it has this label.
pub async fn read_secret(
    client: &Client,
    namespace: &str,
    name: &str,
    (label, value): (&str, &str),
) -> Result<Option<SeenSecret>, Error> {
    let found = get::<Secret>(client, namespace, name).await?;
    Ok(found.map(|found| seen_secret(found.labels().get(label).is_some_and(|own| own == value), found)))
}

pub fn seen_secret(is_own: bool, secret: Secret) -> SeenSecret {
    SeenSecret {
        uid: secret.uid().unwrap_or_default(),
        version: secret.resource_version().unwrap_or_default(),
        is_own,
        origin: origin(&secret),
        metadata: Metadata::of(&secret.metadata),
        owners: secret.owner_references().to_vec(),
        rotation: secret.annotations().get(ROTATE_ANNOTATION).cloned(),
        data: (secret.data.into_iter().flatten())
            .filter_map(|(key, value)| Some((key, String::from_utf8(value.0).ok()?)))
            .collect(),
    }
}

fn origin(secret: &Secret) -> Origin {
    if secret
        .labels()
        .get(MANAGED_BY_LABEL)
        .is_none_or(|manager| manager != OPERATOR)
    {
        return Origin::User;
    }
    let password = secret.data.as_ref().and_then(|data| data.get(PASSWORD_KEY));
    match secret.annotations().get(GENERATED_ANNOTATION) {
        Some(digest) if password.is_none_or(|password| password_digest(&password.0) != *digest) => Origin::Replaced,
        Some(_) | None => Origin::Operator,
    }
}
