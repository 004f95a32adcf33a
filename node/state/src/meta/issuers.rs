//! The issuers whose tokens are accepted as logins, with their public keys. They exist from format level 3.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::access::{Access, check_note, check_user_name};
use super::apply::Refusal;
use super::roles::missing_role;

/// The catalogue is read whole, so it has to stay small.
const MAX_ISSUERS: usize = 16;
const MAX_RULES: usize = 1_000;
const MAX_TEXT_BYTES: usize = 512;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Issuer {
    pub claims: Claims,
    /// Invariant: each of these roles exists.
    pub roles_of_groups: BTreeMap<String, BTreeSet<String>>,
    /// A token with one of these subjects logs in as that user. Invariant: each of these users exists.
    pub users_of_subjects: BTreeMap<String, String>,
    pub keys: SigningKeys,
    /// A note of the program that manages the issuer.
    pub note: String,
    /// This is stored in a row of its own, because the stored form of the other fields is frozen.
    #[serde(skip)]
    pub options: IssuerOptions,
}

/// What an issuer has from format level 4 on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssuerOptions {
    /// The claim that names the user, if that is not `sub`.
    pub user_claim: Option<String>,
    /// The address of the JSON Web Key Set, if it is not found by discovery at the issuer's URL.
    pub keys_url: Option<String>,
    /// Counts how often a member has met a token with an unknown key.
    pub key_requests: u64,
}

/// How the claims of a token are read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claims {
    /// The value of `iss`.
    pub url: String,
    /// One of the values of `aud`.
    pub audience: String,
    /// The name of the claim that lists the groups.
    pub groups: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SigningKeys {
    pub all: Vec<SigningKey>,
    /// The time at which they were fetched from the issuer. It is absent if an admin has given them.
    pub fetched_ms: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SigningKey {
    pub id: Option<String>,
    pub material: KeyMaterial,
}

/// The numbers are big-endian.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyMaterial {
    Rsa {
        modulus: Vec<u8>,
        exponent: Vec<u8>,
    },
    /// An uncompressed point of the curve P-256.
    P256(Vec<u8>),
    /// An uncompressed point of the curve P-384. This type and the next need format level 4.
    P384(Vec<u8>),
    Ed25519(Vec<u8>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum IssuerChange {
    /// If the new issuer has no keys, those of the old one stay, unless the URL changes.
    Set {
        name: String,
        issuer: Box<Issuer>,
    },
    /// The keys are refused if the issuer has another URL by now.
    SetKeys {
        name: String,
        url: String,
        keys: SigningKeys,
    },
    Remove {
        name: String,
    },
    /// Replaces the subjects of this issuer that are bound to the user.
    Bind {
        name: String,
        user: String,
        subject: Option<String>,
    },
    /// Does the same as `Set`. This change and the next need format level 4.
    SetWithOptions {
        name: String,
        issuer: Box<Issuer>,
        options: IssuerOptions,
    },
    /// Asks the program that fetches the issuer's keys to do so now.
    RequestKeys {
        name: String,
    },
}

impl Issuer {
    pub fn roles_of<'a>(&'a self, groups: &'a [String]) -> impl Iterator<Item = &'a String> {
        groups
            .iter()
            .filter_map(|group| self.roles_of_groups.get(group))
            .flatten()
    }

    /// Checks what does not depend on the catalogue.
    pub fn check(&self, name: &str) -> Result<(), String> {
        check_user_name(name).map_err(|reason| reason.replace("a user", "an issuer"))?;
        check_note(&self.note)?;
        let Claims { url, audience, groups } = &self.claims;
        let IssuerOptions {
            user_claim, keys_url, ..
        } = &self.options;
        if keys_url.as_ref().is_some_and(|url| !url.starts_with("https://")) {
            return Err("the address of an issuer's keys begins with https://".to_owned());
        }
        if keys_url.is_none() && !url.starts_with("https://") {
            return Err(
                "the URL of an issuer begins with https://, and equals the claim `iss` of its tokens; for another `iss`, also \
                 give the address of the keys"
                    .to_owned(),
            );
        }
        let roles = self.roles_of_groups.values().flatten();
        if roles.clone().count() + self.users_of_subjects.len() > MAX_RULES {
            return Err(format!("an issuer has at most {MAX_RULES} mappings and bindings"));
        }
        let bindings = self
            .users_of_subjects
            .iter()
            .flat_map(|(subject, user)| [subject, user]);
        let mut texts = [url, audience, groups]
            .into_iter()
            .chain(user_claim)
            .chain(keys_url)
            .chain(self.roles_of_groups.keys())
            .chain(roles)
            .chain(bindings);
        match texts.all(|text| (1..=MAX_TEXT_BYTES).contains(&text.len())) {
            true => Ok(()),
            false => Err(format!(
                "a URL, an audience, a claim, a group and a subject have 1 to {MAX_TEXT_BYTES} bytes"
            )),
        }
    }
}

impl Access {
    pub(super) fn change_issuer(&mut self, change: &IssuerChange) -> Result<(), Refusal> {
        match change {
            IssuerChange::Set { name, issuer } => self.set_issuer(name, Issuer::clone(issuer))?,
            IssuerChange::SetWithOptions { name, issuer, options } => {
                let options = options.clone();
                self.set_issuer(
                    name,
                    Issuer {
                        options,
                        ..Issuer::clone(issuer)
                    },
                )?;
            }
            IssuerChange::RequestKeys { name } => {
                if let Some(issuer) = self.issuers.get_mut(name) {
                    issuer.options.key_requests += 1;
                }
            }
            IssuerChange::SetKeys { name, url, keys } => {
                let issuer = self.issuers.get_mut(name).filter(|issuer| issuer.claims.url == *url);
                let issuer = issuer.ok_or("the issuer was removed, or has another URL: see `kotoba issuer list`")?;
                issuer.keys = keys.clone();
            }
            IssuerChange::Remove { name } => drop(self.issuers.remove(name)),
            IssuerChange::Bind { name, user, subject } => self.bind(name, user, subject.as_ref())?,
        }
        Ok(())
    }

    fn bind(&mut self, name: &str, user: &str, subject: Option<&String>) -> Result<(), Refusal> {
        let Some(mut issuer) = self.issuers.get(name).cloned() else {
            return subject.map_or(Ok(()), |_| Err(format!("the issuer {name} does not exist")));
        };
        issuer.users_of_subjects.retain(|_, bound| bound != user);
        let other = subject.and_then(|subject| issuer.users_of_subjects.insert(subject.clone(), user.to_owned()));
        match other {
            Some(other) => Err(format!("the subject is bound to the user {other}")),
            None => self.set_issuer(name, issuer),
        }
    }

    fn set_issuer(&mut self, name: &str, mut issuer: Issuer) -> Result<(), Refusal> {
        issuer.check(name)?;
        for role in issuer.roles_of_groups.values().flatten() {
            self.roles.privileges_of(role).ok_or_else(|| missing_role(role))?;
        }
        if let Some(user) = issuer
            .users_of_subjects
            .values()
            .find(|user| !self.users.contains_key(*user))
        {
            return Err(format!("the user {user} does not exist: create it first"));
        }
        match self.issuers.get(name) {
            None if self.issuers.len() >= MAX_ISSUERS => {
                return Err(format!("a cluster has at most {MAX_ISSUERS} issuers: remove some"));
            }
            Some(old) if issuer.keys.all.is_empty() && old.claims.url == issuer.claims.url => {
                issuer.keys = old.keys.clone()
            }
            _ => {}
        }
        self.issuers.insert(name.to_owned(), issuer);
        Ok(())
    }

    /// A later role with the same name belongs to no group.
    pub(super) fn unmap_role(&mut self, role: &str) {
        for issuer in self.issuers.values_mut() {
            issuer.roles_of_groups.retain(|_, roles| {
                roles.remove(role);
                !roles.is_empty()
            });
        }
    }

    /// A later user with the same name is bound to no subject.
    pub(super) fn unbind_user(&mut self, name: &str) {
        for issuer in self.issuers.values_mut() {
            issuer.users_of_subjects.retain(|_, user| user != name);
        }
    }
}
