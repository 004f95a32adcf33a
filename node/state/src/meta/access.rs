//! Users, and the rules for connections. They are only kept here: members judge a request before it reaches any log.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::command::{Answer, encode};
use super::issuers::{Issuer, IssuerChange};
use super::roles::{RoleChange, Roles};

/// The catalogue is read whole, so it has to stay small.
pub const MAX_USERS: usize = 1_000;
const MAX_NAME_BYTES: usize = 63;
const MAX_SOURCE_BYTES: usize = 512;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Access {
    /// Of clients that do not log in. Until it is set, each member goes by its settings.
    pub anonymous: Option<Role>,
    pub client_tls: ClientTls,
    /// Invariant: once set it stays.
    pub members_require_tls: bool,
    pub users: BTreeMap<String, User>,
    /// This field and the next are stored in rows of their own, because the stored form of the others is frozen.
    #[serde(skip)]
    pub roles: Roles,
    #[serde(skip)]
    pub issuers: BTreeMap<String, Issuer>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    None,
    Reader,
    Writer,
    Admin,
    Backup,
}

/// What holds for a client on another machine that connects without TLS.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientTls {
    /// Its password is refused.
    #[default]
    Offered,
    /// It is refused.
    Required,
    /// It is served like any other.
    Insecure,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    pub role: Role,
    pub password: PasswordHash,
    /// A note of the program that manages the user.
    pub source: String,
}

/// In the PHC string format; empty where there is no password.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasswordHash(pub String);

impl std::fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("PasswordHash")
    }
}

/// What is none stays as it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccessChange {
    SetUser {
        name: String,
        role: Option<Role>,
        password: Option<PasswordHash>,
        source: String,
    },
    RemoveUser {
        name: String,
    },
    SetPolicy {
        anonymous: Option<Role>,
        client_tls: Option<ClientTls>,
    },
    RequireMemberTls,
    /// Adds those of the users that do not exist. It is sent only from format level 2.
    AddUsers(BTreeMap<String, User>),
    /// This change and the later ones are sent only from format level 3.
    Role(RoleChange),
    /// Applies all of these changes, or none.
    All(Vec<AccessChange>),
    Issuer(IssuerChange),
}

/// Names stand in certificates and in logs, and before the colon of a header.
pub fn check_user_name(name: &str) -> Result<(), String> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.@".contains(c);
    match name.starts_with(char::is_alphanumeric) && name.len() <= MAX_NAME_BYTES && name.chars().all(is_allowed) {
        true => Ok(()),
        false => Err(format!(
            "the name of a user has 1 to {MAX_NAME_BYTES} ASCII letters, digits and -_.@, and begins with a letter or digit"
        )),
    }
}

/// A note is kept for the program that manages a database, a user or an issuer.
pub fn check_note(note: &str) -> Result<(), String> {
    if note.len() > MAX_SOURCE_BYTES {
        return Err(format!("a note has at most {MAX_SOURCE_BYTES} bytes"));
    }
    Ok(())
}

impl Access {
    /// Returns a digest by which two members find out whether they know the same rights.
    pub fn digest(&self) -> [u8; 32] {
        let options = Vec::from_iter(self.issuers.values().map(|issuer| &issuer.options));
        blake3::hash(&encode(&(self, &self.roles, &self.issuers, options))).into()
    }

    pub(super) fn change(&mut self, change: &AccessChange) -> Result<Answer, Refusal> {
        self.apply(change)?;
        self.refuse_lockout().map(|()| Answer::Done)
    }

    fn apply(&mut self, change: &AccessChange) -> Result<(), Refusal> {
        match change {
            AccessChange::SetUser {
                name,
                role,
                password,
                source,
            } => self.set_user(name, *role, password.as_ref(), source)?,
            AccessChange::RemoveUser { name } => {
                self.users.remove(name);
                self.roles.forget_user(name);
                self.unbind_user(name);
            }
            AccessChange::Role(change) => self.change_roles(change)?,
            AccessChange::Issuer(change) => self.change_issuer(change)?,
            AccessChange::All(changes) => changes.iter().try_for_each(|change| self.apply(change))?,
            AccessChange::SetPolicy { anonymous, client_tls } => {
                self.anonymous = anonymous.or(self.anonymous);
                self.client_tls = client_tls.unwrap_or(self.client_tls);
            }
            AccessChange::RequireMemberTls => self.members_require_tls = true,
            AccessChange::AddUsers(users) => {
                for (name, user) in users {
                    if !self.users.contains_key(name) {
                        self.set_user(name, Some(user.role), Some(&user.password), &user.source)?;
                    }
                }
            }
        }
        Ok(())
    }

    fn set_user(
        &mut self,
        name: &str,
        role: Option<Role>,
        password: Option<&PasswordHash>,
        source: &str,
    ) -> Result<(), Refusal> {
        check_user_name(name)?;
        let before = self.users.get(name);
        if before.is_none() && self.users.len() >= MAX_USERS {
            return Err(format!("a cluster has at most {MAX_USERS} users: remove some"));
        }
        if source.len() > MAX_SOURCE_BYTES {
            return Err(format!("the source of a user has at most {MAX_SOURCE_BYTES} bytes"));
        }
        let role = role.or(before.map(|user| user.role));
        let user = User {
            role: role.ok_or_else(|| format!("{name} is a new user, and needs a role"))?,
            password: password
                .or(before.map(|user| &user.password))
                .cloned()
                .unwrap_or_default(),
            source: source.to_owned(),
        };
        self.users.insert(name.to_owned(), user);
        Ok(())
    }

    fn refuse_lockout(&self) -> Result<(), Refusal> {
        if self.client_tls == ClientTls::Required && !self.members_require_tls {
            return Err("TLS cannot be required before every member has a certificate: set tls.dir".to_owned());
        }
        let can_log_in = |user: &User| self.members_require_tls || !user.password.0.is_empty();
        let active = self.users.iter().filter(|(name, _)| !self.roles.is_suspended(name));
        let mut admins = active.map(|(_, user)| user).filter(|user| user.role == Role::Admin);
        match self.anonymous.is_none_or(|role| role == Role::Admin) || admins.any(can_log_in) {
            true => Ok(()),
            false => Err(
                "no admin could log in any more: make one first, with `kotoba user set NAME --role admin`".to_owned(),
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::meta::Command;
    use crate::meta::command::{Proposed, decode};

    fn set(name: &str, role: Option<Role>, password: Option<&str>) -> AccessChange {
        AccessChange::SetUser {
            name: name.to_owned(),
            role,
            password: password.map(|hash| PasswordHash(hash.to_owned())),
            source: String::new(),
        }
    }

    fn policy(anonymous: Option<Role>, client_tls: Option<ClientTls>) -> AccessChange {
        AccessChange::SetPolicy { anonymous, client_tls }
    }

    /// As the state machine does it: a refusal changes nothing.
    fn applies(access: &mut Access, change: &AccessChange) -> bool {
        let mut after = access.clone();
        after.change(change).map(|_| *access = after).is_ok()
    }

    #[test]
    fn no_change_locks_all_admins_out() {
        let (mut access, close) = (Access::default(), policy(Some(Role::None), None));
        let remove = AccessChange::RemoveUser { name: "ada".to_owned() };
        for (change, is_applied) in [
            (close.clone(), false),
            (set("ada", Some(Role::Admin), None), true),
            (close.clone(), false),
            (set("ada", None, Some("hash")), true),
            (close, true),
            (remove, false),
            (set("ada", Some(Role::Writer), None), false),
            (set("ada", None, Some("")), false),
            (policy(None, Some(ClientTls::Required)), false),
            (AccessChange::RequireMemberTls, true),
            (policy(None, Some(ClientTls::Required)), true),
            (set("ada", None, Some("")), true),
        ] {
            assert_eq!(applies(&mut access, &change), is_applied, "{change:?}");
        }
        assert_eq!(access.anonymous, Some(Role::None));
    }

    #[test]
    fn users_are_bounded_and_have_plain_names() {
        let mut access = Access::default();
        for name in ["", "a:b", "a b", "-a", "ädam", "a/b", "a\n", &"a".repeat(64)] {
            assert!(!applies(&mut access, &set(name, Some(Role::Reader), None)), "{name}");
        }
        assert!(!applies(&mut access, &set("new", None, None)));
        for number in 0..MAX_USERS {
            access
                .change(&set(&number.to_string(), Some(Role::Reader), None))
                .unwrap();
        }
        assert!(!applies(&mut access, &set("more", Some(Role::Reader), None)));
        assert!(applies(&mut access, &set("0", Some(Role::Writer), None)));
    }

    #[test]
    fn the_digest_covers_the_fields_that_are_stored_apart() {
        let mut with_role = Access::default();
        with_role.roles.roles.insert("editor".to_owned(), Default::default());
        let mut with_issuer = Access::default();
        with_issuer.issuers.insert("corp".to_owned(), Issuer::default());
        assert_ne!(with_role.digest(), Access::default().digest());
        assert_ne!(with_issuer.digest(), Access::default().digest());
    }

    #[test]
    fn the_bytes_are_frozen() {
        let mut access = Access::default();
        for (bytes, change) in [
            (
                &[1, 29, 0, 1, b'a', 1, 3, 1, 1, b'h', 0][..],
                set("a", Some(Role::Admin), Some("h")),
            ),
            (&[1, 29, 1, 1, b'b'], AccessChange::RemoveUser { name: "b".to_owned() }),
            (&[1, 29, 3], AccessChange::RequireMemberTls),
            (
                &[1, 29, 2, 1, 0, 1, 1],
                policy(Some(Role::None), Some(ClientTls::Required)),
            ),
        ] {
            access.change(&change).unwrap();
            assert_eq!(Proposed::decode(bytes).unwrap().command, Command::ChangeAccess(change));
        }
        assert_eq!(decode(&[1, 1, 0, 1, 1, 1, 1, b'a', 3, 1, b'h', 0]), Ok(access));
    }
}
