//! The Secrets of a `KotobaUser`. The operator writes only those that it has created for that resource.

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use k8s_openapi::jiff::Timestamp;
use kotoba_proto::v1::ManagedUser;
use kotoba_tls::files::CA;
use kotoba_tls::{Identity, is_issued_by};
use kube::{Client, Resource, ResourceExt};

use super::cluster::Reached;
use super::kinds::Managed;
use super::{DEFAULT_DATABASE, PENDING, verdict_of};
use crate::apply::{set_owners, write_secret};
use crate::build::secrets::{Data, NewOwners, TLS_TYPE, foreign_owners, new_password, renew_certificate};
use crate::build::with;
use crate::crd::{KotobaUser, Metadata};
use crate::names::{
    BOLT_PORT, CLIENT_PORT, GENERATED_ANNOTATION, MANAGED_BY_LABEL, OPERATOR, PASSWORD_KEY, SOURCE_OF_RESOURCES,
    USER_LABEL,
};
use crate::observe::{SeenSecret, password_digest, read_secret, seen_secret};
use crate::plan::{GENERATED, SECRET_AWAITED_FOR, is_usable_password, password_problem};
use crate::reconcile::{Error, still_leading};
use crate::status::Verdict;

const UNUSABLE: &str = "SecretUnusable";

/// It has no `Debug`.
pub(super) struct Password {
    /// It is empty for a user without a password.
    pub text: String,
    /// This tells which version of which Secret the database has, so that no password is hashed twice.
    pub source: String,
}

/// One Secret of one resource.
struct UserSecret<'a> {
    cluster: &'a Reached<'a>,
    resource: &'a KotobaUser,
    name: &'a str,
    seen: Option<SeenSecret>,
}

/// Returns the password that the user shall have, or else why it keeps the present one.
pub(super) async fn keep_password(
    cluster: &Reached<'_>,
    resource: &KotobaUser,
    user: &ManagedUser,
    present_source: &str,
) -> Result<Password, Verdict> {
    let Some(name) = &resource.spec.password_secret else {
        return Ok(Password {
            text: String::new(),
            source: SOURCE_OF_RESOURCES.to_owned(),
        });
    };
    let mut secret = UserSecret::read(cluster, resource, name).await?;
    let of_secret = format!("{SOURCE_OF_RESOURCES}{name}/");
    let unusable = |exists| Verdict::no(UNUSABLE, password_problem(&user.name, name, exists));
    let text = match &secret.seen {
        Some(seen) => {
            let text = seen.data.get(PASSWORD_KEY).filter(|text| is_usable_password(text));
            text.ok_or_else(|| unusable(true))?.clone()
        }
        None if present_source.starts_with(&of_secret) && !present_source.ends_with(GENERATED) => {
            return Err(unusable(false));
        }
        None if is_new(resource) => {
            let message = format!("the Secret {name} is missing, and is generated unless it is created soon");
            return Err(Verdict::no(PENDING, message));
        }
        None => new_password(),
    };
    if secret.seen.as_ref().is_none_or(|seen| seen.is_own) {
        // Without an owner, the password survives if its resource is pruned and applied again, or if the cluster is restored.
        secret
            .write("Opaque", password_data(&secret, user, &text), Vec::new())
            .await?;
    }
    let seen = secret.seen.unwrap_or_default();
    let mark = if seen.is_own { GENERATED } else { "" };
    let source = format!("{of_secret}{}/{}{mark}", seen.uid, seen.version);
    Ok(Password { text, source })
}

/// Removes the owners that earlier releases gave to a generated password. A lost cluster is deleted without being reached again.
pub(super) async fn disown_password(client: &Client, resource: &KotobaUser) -> Result<(), Error> {
    let (Some(name), Some(namespace)) = (&resource.spec.password_secret, resource.namespace()) else {
        return Ok(());
    };
    let seen = read_secret(client, &namespace, name, (USER_LABEL, &resource.name_any())).await?;
    if let Some(seen) = seen.filter(|seen| seen.is_own && foreign_owners(seen) != seen.owners) {
        let change = NewOwners {
            secret: name.clone(),
            owners: foreign_owners(&seen),
            version: seen.version,
            metadata: Metadata::default(),
        };
        set_owners(client, &namespace, &change).await?;
    }
    Ok(())
}

pub(super) async fn keep_certificate(
    cluster: &Reached<'_>,
    resource: &KotobaUser,
    user: &ManagedUser,
) -> Result<(), Verdict> {
    let Some(name) = &resource.spec.certificate_secret else {
        return Ok(());
    };
    let mut secret = UserSecret::read(cluster, resource, name).await?;
    let mut data = match &secret.seen {
        Some(seen) if !seen.is_own => return Err(taken(name)),
        seen => seen.as_ref().map(|seen| seen.data.clone()).unwrap_or_default(),
    };
    // Until the members have certificates of the newest CA, not all of them would accept one.
    let newest = cluster.secrets.authority.as_ref().zip(cluster.secrets.files.as_ref());
    match newest.filter(|(authority, files)| is_issued_by(&files.member.certificate, authority.certificate())) {
        Some((authority, _)) => {
            let identity = Identity::User(user.name.clone());
            renew_certificate(&mut data, &identity, authority, Timestamp::now().into()).map_err(verdict_of)?;
        }
        None if secret.seen.is_some() => {}
        None => {
            return Err(Verdict::no(
                PENDING,
                "the certificate is issued when the new CA is in use",
            ));
        }
    }
    data.extend(connection_data(cluster, user));
    secret
        .write(TLS_TYPE, data, Vec::from_iter(resource.owner_ref(&())))
        .await
}

/// Controllers such as External Secrets create a Secret a moment after the resource.
fn is_new(resource: &KotobaUser) -> bool {
    let created = resource.creation_timestamp();
    created.is_some_and(|created| Timestamp::now().duration_since(created.0) < SECRET_AWAITED_FOR)
}

fn taken(secret: &str) -> Verdict {
    Verdict::no(
        UNUSABLE,
        format!("the Secret {secret} belongs to something else: name another one"),
    )
}

/// The keys in upper case are the variables that drivers' examples and the command line read.
fn connection_data(cluster: &Reached<'_>, user: &ManagedUser) -> Data {
    let name = &cluster.spec.name;
    let database = user.home.as_deref().unwrap_or(DEFAULT_DATABASE);
    let of_members = cluster.secrets.files.as_ref().map_or("", |files| &files.ca);
    let connection = cluster.status.connection.as_ref();
    let entries = [
        (
            "NEO4J_URI",
            connection.map(|connection| connection.bolt.clone()).unwrap_or_default(),
        ),
        ("NEO4J_DATABASE", database.to_owned()),
        ("KOTOBA_CLUSTER", name.service_address(CLIENT_PORT)),
        ("KOTOBA_BOLT", name.service_address(BOLT_PORT)),
        (CA, cluster.secrets.trusted_by_clients(&cluster.spec, of_members)),
    ];
    entries.map(|(key, text)| (key.to_owned(), text)).into()
}

/// The key `password` is written only once, so that a person or a tool can change it. The other keys follow it.
fn password_data(secret: &UserSecret<'_>, user: &ManagedUser, password: &str) -> Data {
    let mut data = connection_data(secret.cluster, user);
    let password = password.trim_end_matches(['\r', '\n']);
    data.extend(["username", "NEO4J_USERNAME", "KOTOBA_USER"].map(|key| (key.to_owned(), user.name.clone())));
    data.extend(["NEO4J_PASSWORD", "KOTOBA_PASSWORD"].map(|key| (key.to_owned(), password.to_owned())));
    if secret.seen.is_none() {
        data.insert(PASSWORD_KEY.to_owned(), password.to_owned());
    }
    data
}

impl<'a> UserSecret<'a> {
    async fn read(cluster: &'a Reached<'a>, resource: &'a KotobaUser, name: &'a str) -> Result<Self, Verdict> {
        let spec = &cluster.spec;
        let of_cluster = spec.security.secrets(&spec.name);
        if !resource.is_guest() && of_cluster.iter().any(|of_cluster| of_cluster == name) {
            return Err(taken(name));
        }
        let label = (USER_LABEL, &*resource.name_any());
        let namespace = resource.namespace().unwrap_or_default();
        let seen = read_secret(&cluster.context.client, &namespace, name, label).await;
        Ok(UserSecret {
            cluster,
            resource,
            name,
            seen: seen.map_err(verdict_of)?,
        })
    }

    async fn write(&mut self, type_: &str, data: Data, mut owners: Vec<OwnerReference>) -> Result<(), Verdict> {
        let context = self.cluster.context;
        let common = &self.cluster.spec.common_metadata;
        let is_current = |seen: &SeenSecret| {
            seen.metadata.contains(common) && data.iter().all(|(key, text)| seen.data.get(key) == Some(text))
        };
        if !self.seen.as_ref().is_some_and(is_current) {
            still_leading(context).map_err(verdict_of)?;
            let written = write_secret(&context.client, &self.build(type_, data, &owners)).await;
            self.seen = Some(seen_secret(true, written.map_err(verdict_of)?));
        }
        let Some(seen) = &self.seen else {
            return Ok(());
        };
        owners.extend(foreign_owners(seen));
        if owners != seen.owners {
            still_leading(context).map_err(verdict_of)?;
            let change = NewOwners {
                secret: self.name.to_owned(),
                version: seen.version.clone(),
                owners,
                metadata: Metadata::default(),
            };
            let written = set_owners(&context.client, &self.resource.namespace().unwrap_or_default(), &change).await;
            self.seen = Some(seen_secret(true, written.map_err(verdict_of)?));
        }
        Ok(())
    }

    /// The owners and the digest of the password are written only with a new Secret.
    fn build(&self, type_: &str, data: Data, owners: &[OwnerReference]) -> Secret {
        let labels = [
            (MANAGED_BY_LABEL, OPERATOR.to_owned()),
            (USER_LABEL, self.resource.name_any()),
        ];
        let is_new = self.seen.is_none();
        let digest = data
            .get(PASSWORD_KEY)
            .map(|password| password_digest(password.as_bytes()));
        let own = ObjectMeta {
            name: Some(self.name.to_owned()),
            namespace: self.resource.namespace(),
            resource_version: self.seen.as_ref().map(|seen| seen.version.clone()),
            labels: Some(labels.map(|(key, value)| (key.to_owned(), value)).into()),
            annotations: digest
                .filter(|_| is_new)
                .map(|digest| [(GENERATED_ANNOTATION.to_owned(), digest)].into()),
            owner_references: is_new.then(|| owners.to_vec()),
            ..ObjectMeta::default()
        };
        Secret {
            metadata: with(own, &self.cluster.spec.common_metadata),
            type_: Some(type_.to_owned()),
            data: Some(
                data.into_iter()
                    .map(|(key, text)| (key, ByteString(text.into())))
                    .collect(),
            ),
            ..Secret::default()
        }
    }
}
