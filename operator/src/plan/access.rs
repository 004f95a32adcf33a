//! Brings users and policy to what the spec says: users first, so that no client is refused that has a right to its login.

use k8s_openapi::jiff::SignedDuration;

use crate::crd::{ClientTlsMode, Role, User};
use crate::names::{ADMIN, PASSWORD_KEY, SOURCE_OF_RESOURCES};
use crate::observe::{Observed, Origin, Policy};
use crate::validate::ValidatedCluster;

/// As the database has it.
const PASSWORD_LENGTH: std::ops::RangeInclusive<usize> = 8..=256;
/// Controllers such as External Secrets create a Secret a moment after the resource, and cannot replace one that exists.
pub const SECRET_AWAITED_FOR: SignedDuration = SignedDuration::from_secs(10);
/// The source of a user ends with this if the operator generated the password.
pub const GENERATED: &str = "/generated";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccessPlan {
    pub new_passwords: Vec<NewPassword>,
    /// A password Secret is missing, and is generated unless it comes soon.
    pub awaits_passwords: bool,
    /// In this order; the first that fails ends them.
    pub changes: Vec<AccessChange>,
    /// Secrets that their owner has to mend.
    pub problems: Vec<String>,
    /// The database is not known to have what the spec says.
    pub is_pending: bool,
}

/// A password that is to be generated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewPassword {
    pub user: String,
    pub secret: String,
    /// The user has another password now, whose Secret was deleted.
    pub replaces_one: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AccessChange {
    SetUser {
        name: String,
        role: Role,
        password: Password,
        source: String,
    },
    RemoveUser(String),
    SetPolicy {
        anonymous: Option<Role>,
        client_tls: ClientTlsMode,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Password {
    None,
    Stays,
    InSecret(String),
}

pub(super) fn plan(cluster: &ValidatedCluster, observed: &Observed) -> AccessPlan {
    let (security, mut plan) = (&cluster.security, AccessPlan::default());
    if !security.has_admin() && security.client_tls().is_none() {
        return plan;
    }
    let catalogue = observed.database.catalogue().filter(|catalogue| catalogue.linearizable);
    let policy = catalogue
        .and_then(|catalogue| catalogue.policy)
        .filter(|policy| policy.members_require_tls);
    let mut is_complete = observed.secrets.unreadable.is_none() && (!security.has_admin() || observed.users.is_some());
    if observed.secrets.unreadable.is_none() {
        for user in security.users() {
            is_complete &= plan.add_user(cluster, observed, user);
        }
    }
    let is_in_spec = |name: &str| security.users().iter().any(|user| user.name == name);
    let is_of_a_spec = |source: &str| !source.is_empty() && !source.starts_with(SOURCE_OF_RESOURCES);
    let dropped = observed
        .users
        .iter()
        .flatten()
        .filter(|(name, user)| security.access.is_some() && is_of_a_spec(&user.source) && !is_in_spec(name));
    plan.changes
        .extend(dropped.map(|(name, _)| AccessChange::RemoveUser(name.clone())));
    if let Some(policy) = policy.filter(|_| is_complete) {
        plan.changes.extend(policy_change(cluster, policy));
    }
    plan.is_pending = !is_complete || policy.is_none() || !plan.changes.is_empty();
    plan
}

fn policy_change(cluster: &ValidatedCluster, policy: Policy) -> Option<AccessChange> {
    let anonymous = wanted_anonymous(cluster, policy);
    let client_tls = cluster.security.client_tls().unwrap_or(policy.client_tls);
    let is_as_wanted = policy.client_tls == client_tls
        && anonymous.is_none_or(|role| policy.is_anonymous_set && policy.anonymous == role);
    (!is_as_wanted).then_some(AccessChange::SetPolicy { anonymous, client_tls })
}

/// Returns the role that anonymous clients are to get. Without `spec.access`, a role that the database has stored stays.
pub(super) fn wanted_anonymous(cluster: &ValidatedCluster, policy: Policy) -> Option<Role> {
    let security = &cluster.security;
    let may_set = security.access.is_some() || !policy.is_anonymous_set;
    security.anonymous().filter(|_| may_set)
}

impl AccessPlan {
    /// False where the user cannot log in yet.
    fn add_user(&mut self, cluster: &ValidatedCluster, observed: &Observed, user: &User) -> bool {
        let stored = observed.users.as_ref().and_then(|users| users.get(&user.name));
        // The source tells which version of which Secret the database has, so no password is hashed twice.
        let of_secret = format!(
            "{}/{}/",
            cluster.uid,
            user.password_secret.as_deref().unwrap_or_default()
        );
        // The uid of the resource does not count, because the resource may have been created again.
        let names_secret = |source: &str| source.split('/').nth(1) == user.password_secret.as_deref();
        let kept = stored.filter(|stored| names_secret(&stored.source) && !stored.source.ends_with(GENERATED));
        let (password, source) = match &user.password_secret {
            None => (Password::None, of_secret),
            Some(name) => match (observed.secrets.found.get(name), kept) {
                (Some(secret), _)
                    if secret
                        .data
                        .get(PASSWORD_KEY)
                        .is_some_and(|password| is_usable_password(password)) =>
                {
                    let mark = if secret.origin == Origin::Operator {
                        GENERATED
                    } else {
                        ""
                    };
                    let source = format!("{of_secret}{}/{}{mark}", secret.uid, secret.version);
                    (Password::InSecret(name.clone()), source)
                }
                (None, None) => {
                    self.await_password(observed, user, name);
                    return false;
                }
                (secret, _) => {
                    self.problems.push(password_problem(&user.name, name, secret.is_some()));
                    // The founding gives admin a password that nobody has been told.
                    let known = stored.filter(|stored| user.name != ADMIN || names_secret(&stored.source));
                    let Some(stored) = known else { return false };
                    (Password::Stays, stored.source.clone())
                }
            },
        };
        if observed.users.is_some() && stored.is_none_or(|stored| stored.role != user.role || stored.source != source) {
            let (name, role) = (user.name.clone(), user.role);
            self.changes.push(AccessChange::SetUser {
                name,
                role,
                password,
                source,
            });
        }
        let certificate = user.certificate_secret.as_ref();
        let foreign = certificate.filter(|name| observed.secrets.found.get(*name).is_some_and(|secret| !secret.is_own));
        self.problems.extend(foreign.map(|name| {
            format!(
                "the Secret {name} belongs to something else: name another for the certificate of {}",
                user.name
            )
        }));
        true
    }

    /// Generates the password of a missing Secret after a wait. Until the database has answered, it is not known whether the
    /// user has a password of their own, which must not be replaced.
    fn await_password(&mut self, observed: &Observed, user: &User, secret: &str) {
        self.awaits_passwords = true;
        let security = observed.recorded.security.as_ref();
        let since = security.and_then(|security| security.passwords_awaited_since.as_ref());
        let has_waited = since.is_some_and(|since| observed.now.duration_since(since.0) >= SECRET_AWAITED_FOR);
        if let Some(users) = observed.users.as_ref().filter(|_| has_waited) {
            self.new_passwords.push(NewPassword {
                user: user.name.clone(),
                secret: secret.to_owned(),
                replaces_one: users
                    .get(&user.name)
                    .is_some_and(|stored| stored.source.ends_with(GENERATED)),
            });
        }
    }
}

pub fn is_usable_password(password: &str) -> bool {
    PASSWORD_LENGTH.contains(&password.trim_end_matches(['\r', '\n']).chars().count())
}

/// A Secret that the user brought is not generated when it is deleted, because its owner may bring it back.
pub fn password_problem(user: &str, secret: &str, exists: bool) -> String {
    let (least, most) = PASSWORD_LENGTH.into_inner();
    match exists {
        true => format!("the Secret {secret} of {user} needs the key {PASSWORD_KEY} with {least} to {most} characters"),
        false => format!(
            "the Secret {secret} is gone, and {user} keeps its password: make it again with the key {PASSWORD_KEY}"
        ),
    }
}
