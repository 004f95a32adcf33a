//! `spec.tls` and `spec.access`, checked, and with the user admin among the others.

use std::collections::{BTreeMap, BTreeSet};

use kube::ResourceExt;

use super::Invalid;
use crate::crd::{Access, AdmittedNamespace, ClientTlsMode, ClientsTls, KotobaCluster, Role, TokenIssuer, User};
use crate::names::{ADMIN, ClusterName, ROTATE_ANNOTATION};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Security {
    pub clients: ClientsTls,
    pub access: Option<Access>,
    /// The user admin of a cluster that is closed without `spec.access`. Only observation tells that, so validation leaves it out.
    pub default_admin: Option<User>,
    /// The Secrets of users' certificates, by the name of the user. Without `spec.access` they are those of the last status.
    pub certificate_secrets: BTreeMap<String, String>,
    /// Another text than before asks for a new CA.
    pub rotation: Option<String>,
}

impl Security {
    pub(super) fn of(cluster: &KotobaCluster, name: &ClusterName) -> Result<Self, Invalid> {
        let mut security = Security {
            clients: cluster.spec.tls.clone().unwrap_or_default().clients,
            access: cluster.spec.access.clone(),
            default_admin: None,
            certificate_secrets: certificate_secrets(cluster),
            rotation: cluster.annotations().get(ROTATE_ANNOTATION).cloned(),
        };
        for host in &security.clients.names {
            kotoba_tls::check_host(host).map_err(|error| Invalid::Security(format!("tls.clients.names: {error}")))?;
        }
        if let Some(access) = &mut security.access {
            if access.users.iter().any(|user| user.name == ADMIN) {
                let secret = name.admin_secret();
                let problem = format!(
                    "access.users names {ADMIN}, which is a built-in user: remove the entry, and put its password into the Secret {secret}"
                );
                return Err(Invalid::Security(problem));
            }
            access.users.insert(0, admin(name));
        }
        security.check_secrets(name).map(|()| security)
    }

    /// Gives a cluster without `spec.access` the user admin, and no rights for anonymous clients.
    pub fn close_by_default(&mut self, name: &ClusterName) {
        self.default_admin = Some(admin(name));
    }

    pub fn is_closed_by_default(&self) -> bool {
        self.default_admin.is_some()
    }

    /// Returns whether the operator keeps the user admin, whose password is in a Secret.
    pub fn has_admin(&self) -> bool {
        self.access.is_some() || self.is_closed_by_default()
    }

    fn check_secrets(&self, name: &ClusterName) -> Result<(), Invalid> {
        let is_name = |secret: &str| {
            let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c);
            secret.starts_with(char::is_alphanumeric) && secret.chars().all(is_allowed)
        };
        let mut seen = BTreeSet::new();
        match self
            .secrets(name)
            .into_iter()
            .find(|secret| !is_name(secret) || !seen.insert(secret.clone()))
        {
            Some(secret) => Err(Invalid::Security(format!(
                "access or spec.tls names the Secret {secret:?}, which is not a valid Secret name, or is already used for another purpose"
            ))),
            None => Ok(()),
        }
    }

    /// All that the operator reads.
    pub fn secrets(&self, name: &ClusterName) -> Vec<String> {
        let passwords = self.users().iter().flat_map(|user| &user.password_secret);
        let of_users = passwords.chain(self.certificate_secrets.values());
        let of_issuers = self.issuers().iter().map(|issuer| name.issuer_job(&issuer.name));
        let mut secrets = self.certificate_sources(name);
        secrets.extend(of_users.cloned().chain(of_issuers));
        secrets
    }

    /// Returns the Secrets that hold the CA and the certificates of the members.
    pub fn certificate_sources(&self, name: &ClusterName) -> Vec<String> {
        let own = [name.authority_secret(), name.certificates_secret()];
        own.into_iter().chain(self.clients.secret_name.clone()).collect()
    }

    pub fn issuers(&self) -> &[TokenIssuer] {
        self.access.as_ref().map_or(&[], |access| &access.issuers)
    }

    pub fn admitted_namespaces(&self) -> &[AdmittedNamespace] {
        self.access.as_ref().map_or(&[], |access| &access.namespaces)
    }

    pub fn accepts_service_accounts(&self) -> bool {
        self.access.as_ref().is_some_and(|access| access.service_accounts)
    }

    pub fn accepts_tokens(&self) -> bool {
        self.accepts_service_accounts() || !self.issuers().is_empty()
    }

    pub fn users(&self) -> &[User] {
        let of_spec = self.access.as_ref().map(|access| access.users.as_slice());
        of_spec.unwrap_or(self.default_admin.as_slice())
    }

    /// None where the spec leaves it to `kotoba access`.
    pub fn client_tls(&self) -> Option<ClientTlsMode> {
        self.clients
            .mode
            .or(self.access.as_ref().map(|_| ClientTlsMode::default()))
    }

    pub fn anonymous(&self) -> Option<Role> {
        let of_spec = self.access.as_ref().map(|access| access.anonymous);
        of_spec.or(self.is_closed_by_default().then_some(Role::None))
    }
}

fn admin(name: &ClusterName) -> User {
    User {
        name: ADMIN.to_owned(),
        role: Role::Admin,
        password_secret: Some(name.admin_secret()),
        certificate_secret: None,
    }
}

fn certificate_secrets(cluster: &KotobaCluster) -> BTreeMap<String, String> {
    let Some(access) = &cluster.spec.access else {
        let recorded = cluster.status.as_ref().and_then(|status| status.security.as_ref());
        return recorded.map_or_else(BTreeMap::new, |security| security.certificate_secrets.clone());
    };
    let of_user = |user: &User| Some((user.name.clone(), user.certificate_secret.clone()?));
    access.users.iter().filter_map(of_user).collect()
}
