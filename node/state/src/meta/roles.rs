//! Roles with their privileges, and the users who have them. They exist from format level 3.
//!
//! [`User::role`](super::User) is older. Its `Reader` and `Writer` cover only the default database. Its `Admin` is the role
//! `admin`, so the rule against a lockout has one place to look.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::BitOr;

use serde::{Deserialize, Serialize};

use super::access::{Access, Role, check_note};
use super::apply::Refusal;
use super::command::{FormatError, decode, encode};
use super::databases::DEFAULT_DATABASE;

/// The catalogue is read whole, so it has to stay small. A role has one entry for each database that it names.
const MAX_ROLES: usize = 2_000;
const MAX_ENTRIES: usize = 10_000;
const MAX_NAME_BYTES: usize = 63;

/// A set of things that a user may do in a database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Actions(u32);

impl Actions {
    pub const NONE: Actions = Actions(0);
    pub const ACCESS: Actions = Actions(1);
    pub const TRAVERSE: Actions = Actions(1 << 1);
    pub const READ: Actions = Actions(1 << 2);
    pub const WRITE: Actions = Actions(1 << 3);
    pub const CREATE_INDEX: Actions = Actions(1 << 4);
    pub const DROP_INDEX: Actions = Actions(1 << 5);
    pub const CREATE_CONSTRAINT: Actions = Actions(1 << 6);
    pub const DROP_CONSTRAINT: Actions = Actions(1 << 7);
    pub const SHOW_TRANSACTION: Actions = Actions(1 << 8);
    pub const TERMINATE_TRANSACTION: Actions = Actions(1 << 9);
    pub const LOAD: Actions = Actions(1 << 10);
    /// The right to act as another user. It is stored from format level 4, under a [`user_scope`] or [`ALL_DATABASES`].
    pub const IMPERSONATE: Actions = Actions(1 << 11);

    /// Every statement and every query needs these.
    pub const READING: Actions = Actions::ACCESS.and(Actions::TRAVERSE).and(Actions::READ);
    pub const WRITING: Actions = Actions::READING.and(Actions::WRITE);
    const OF_READER: Actions = Actions::READING.and(Actions::LOAD);
    const OF_EDITOR: Actions = Actions::OF_READER.and(Actions::WRITE);
    const OF_ARCHITECT: Actions = Actions::OF_EDITOR
        .and(Actions::CREATE_INDEX)
        .and(Actions::DROP_INDEX)
        .and(Actions::CREATE_CONSTRAINT)
        .and(Actions::DROP_CONSTRAINT);
    const OF_ADMIN: Actions = Actions::OF_ARCHITECT
        .and(Actions::SHOW_TRANSACTION)
        .and(Actions::TERMINATE_TRANSACTION);

    pub const fn and(self, other: Actions) -> Actions {
        Actions(self.0 | other.0)
    }

    pub const fn without(self, other: Actions) -> Actions {
        Actions(self.0 & !other.0)
    }

    pub const fn contains(self, other: Actions) -> bool {
        self.0 & other.0 == other.0
    }

    /// Returns the words of each single action in the set, as `GRANT` has them.
    pub fn names(self) -> impl Iterator<Item = &'static str> {
        NAMES
            .into_iter()
            .filter(move |(_, action)| self.contains(*action))
            .map(|(name, _)| name)
    }

    /// This is the reverse of [`Actions::names`].
    pub fn named(name: &str) -> Option<Actions> {
        NAMES
            .into_iter()
            .find(|(own, _)| *own == name)
            .map(|(_, action)| action)
    }
}

impl BitOr for Actions {
    type Output = Actions;

    fn bitor(self, other: Actions) -> Actions {
        self.and(other)
    }
}

const NAMES: [(&str, Actions); 12] = [
    ("ACCESS", Actions::ACCESS),
    ("TRAVERSE", Actions::TRAVERSE),
    ("READ", Actions::READ),
    ("WRITE", Actions::WRITE),
    ("CREATE INDEX", Actions::CREATE_INDEX),
    ("DROP INDEX", Actions::DROP_INDEX),
    ("CREATE CONSTRAINT", Actions::CREATE_CONSTRAINT),
    ("DROP CONSTRAINT", Actions::DROP_CONSTRAINT),
    ("SHOW TRANSACTION", Actions::SHOW_TRANSACTION),
    ("TERMINATE TRANSACTION", Actions::TERMINATE_TRANSACTION),
    ("LOAD", Actions::LOAD),
    ("IMPERSONATE", Actions::IMPERSONATE),
];

/// These roles cover all databases, and cannot be changed.
pub const BUILT_IN_ROLES: [(&str, Actions); 6] = [
    ("admin", Actions::OF_ADMIN),
    ("architect", Actions::OF_ARCHITECT),
    ("backup", Actions::OF_READER),
    ("editor", Actions::OF_EDITOR),
    ("publisher", Actions::OF_EDITOR),
    ("reader", Actions::OF_READER),
];
/// In place of the name of a database, this stands for all of them.
pub const ALL_DATABASES: &str = "*";
/// The first character of a [`user_scope`]. No name of a database begins with it.
const USER_SCOPE: char = '@';

/// Returns the key under which a role has its privileges over a user.
pub fn user_scope(user: &str) -> String {
    format!("{USER_SCOPE}{user}")
}

/// Returns the user of a key of [`RolePrivileges`], or none if the key names databases.
pub fn user_of_scope(scope: &str) -> Option<&str> {
    scope.strip_prefix(USER_SCOPE)
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Privileges {
    pub granted: Actions,
    pub denied: Actions,
}

/// The privileges of one role, by the name of a database, by a [`user_scope`], or by [`ALL_DATABASES`], which covers all users too.
pub type RolePrivileges = BTreeMap<String, Privileges>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roles {
    /// The built-in roles are not among them.
    pub roles: BTreeMap<String, RolePrivileges>,
    /// Invariant: each of these users exists.
    pub profiles: BTreeMap<String, Profile>,
}

/// What a user has beside the fields of [`User`](super::User), whose stored form is frozen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Profile {
    pub roles: BTreeSet<String>,
    pub home: Option<String>,
    pub is_suspended: bool,
    /// A note of the program that manages the user. Unlike the user's source, it outlasts a change of the password.
    pub note: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RoleChange {
    /// A role that exists is replaced, and loses its members.
    Create {
        name: String,
        privileges: RolePrivileges,
    },
    Drop {
        name: String,
    },
    Assign {
        roles: Vec<String>,
        users: Vec<String>,
    },
    Unassign {
        roles: Vec<String>,
        users: Vec<String>,
    },
    /// Adds some privileges to roles, and removes others.
    SetPrivileges {
        roles: Vec<String>,
        databases: Vec<String>,
        added: Privileges,
        removed: Privileges,
    },
    SetHome {
        user: String,
        home: Option<String>,
    },
    SetSuspended {
        user: String,
        is_suspended: bool,
    },
    /// Takes away all that a user has beside a password and the older role.
    ResetProfile {
        user: String,
    },
    /// Adds the roles of a backup that do not exist, and the profiles of users who have none.
    Import(Roles),
    SetNote {
        user: String,
        note: String,
    },
}

impl Role {
    pub fn name(self) -> &'static str {
        match self {
            Role::None => "none",
            Role::Reader => "reader",
            Role::Writer => "writer",
            Role::Admin => "admin",
            Role::Backup => "backup",
        }
    }

    /// Returns the database that the role covers, and what it allows there.
    pub fn privileges(self) -> (&'static str, Actions) {
        match self {
            Role::None => (ALL_DATABASES, Actions::NONE),
            Role::Reader => (DEFAULT_DATABASE, Actions::OF_READER),
            Role::Writer => (DEFAULT_DATABASE, Actions::OF_ARCHITECT),
            Role::Admin => (ALL_DATABASES, Actions::OF_ADMIN),
            Role::Backup => (ALL_DATABASES, Actions::OF_READER),
        }
    }

    pub fn actions_in(self, database: &str) -> Actions {
        match self.privileges() {
            (covered, actions) if covered == ALL_DATABASES || covered == database => actions,
            _ => Actions::NONE,
        }
    }

    /// Returns the role that `GRANT ROLE` stores in the user itself.
    pub fn granted_as(name: &str) -> Option<Role> {
        [Role::Writer, Role::Admin, Role::Backup]
            .into_iter()
            .find(|role| role.name() == name)
    }
}

fn built_in(name: &str) -> Option<Actions> {
    BUILT_IN_ROLES
        .into_iter()
        .find(|(own, _)| *own == name)
        .map(|(_, actions)| actions)
}

/// Returns whether a name cannot be that of a new role.
pub fn is_reserved_role(name: &str) -> bool {
    built_in(name).is_some() || ["writer", "none", "PUBLIC"].contains(&name)
}

fn check_role_name(name: &str) -> Result<(), Refusal> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
    if !(1..=MAX_NAME_BYTES).contains(&name.len()) || !name.chars().all(is_allowed) {
        return Err(format!(
            "the name of a role has 1 to {MAX_NAME_BYTES} ASCII letters, digits, dashes and underscores"
        ));
    }
    match is_reserved_role(name) {
        true => Err(format!(
            "the role {name} is built in, and cannot be changed: create a role with another name"
        )),
        false => Ok(()),
    }
}

impl Roles {
    /// Returns the form that a backup holds. It is empty if there is nothing to save.
    pub fn encode(&self) -> Vec<u8> {
        if *self == Roles::default() {
            Vec::new()
        } else {
            encode(self)
        }
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, FormatError> {
        decode(bytes)
    }

    /// Returns the privileges of any role, also of a built-in one.
    pub fn privileges_of(&self, role: &str) -> Option<RolePrivileges> {
        let only = |(database, granted): (&str, Actions)| {
            let denied = Actions::NONE;
            RolePrivileges::from([(database.to_owned(), Privileges { granted, denied })])
        };
        match built_in(role) {
            Some(actions) => Some(only((ALL_DATABASES, actions))),
            None if role == Role::Writer.name() => Some(only(Role::Writer.privileges())),
            None => self.roles.get(role).cloned(),
        }
    }

    /// Returns the roles in a user's profile.
    pub fn granted_to(&self, user: &str) -> impl Iterator<Item = &String> {
        self.profiles.get(user).into_iter().flat_map(|profile| &profile.roles)
    }

    /// Adds up what some roles say about a database or a [`user_scope`].
    pub fn privileges_in<'a>(&self, roles: impl Iterator<Item = &'a String>, database: &str) -> Privileges {
        let mut sum = Privileges::default();
        for role in roles {
            sum.granted = sum.granted | Role::granted_as(role).map_or(Actions::NONE, |own| own.actions_in(database));
            sum.granted = sum.granted | built_in(role).unwrap_or_default();
            let own = self.roles.get(role).into_iter();
            for privileges in own
                .flat_map(|own| [ALL_DATABASES, database].map(|name| own.get(name)))
                .flatten()
            {
                sum.granted = sum.granted | privileges.granted;
                sum.denied = sum.denied | privileges.denied;
            }
        }
        sum
    }

    pub fn is_suspended(&self, user: &str) -> bool {
        self.profiles.get(user).is_some_and(|profile| profile.is_suspended)
    }

    /// A later database with the same name starts without privileges.
    pub(super) fn forget_database(&mut self, name: &str) {
        for privileges in self.roles.values_mut() {
            privileges.remove(name);
        }
    }

    /// Removes the grants on a database or a [`user_scope`], so that a later one with the same name starts without them. The denials
    /// stay, so a restore does not lift them.
    pub(super) fn forget_grants(&mut self, name: &str) {
        for of_role in self.roles.values_mut() {
            if let Some(privileges) = of_role.get_mut(name) {
                privileges.granted = Actions::NONE;
            }
            of_role.retain(|_, privileges| *privileges != Privileges::default());
        }
    }

    /// Removes the profile of a user, and the grants to impersonate that user.
    pub(super) fn forget_user(&mut self, name: &str) {
        self.profiles.remove(name);
        self.forget_grants(&user_scope(name));
    }

    /// Returns whether any role grants or denies the privilege `IMPERSONATE`.
    pub fn mention_impersonation(&self) -> bool {
        let mut all = self.roles.values().flat_map(BTreeMap::values);
        all.any(|privileges| (privileges.granted | privileges.denied).contains(Actions::IMPERSONATE))
    }

    fn remove(&mut self, role: &str) {
        self.roles.remove(role);
        for profile in self.profiles.values_mut() {
            profile.roles.remove(role);
        }
    }

    fn set_privileges(
        &mut self,
        role: &str,
        database: &str,
        added: Privileges,
        removed: Privileges,
    ) -> Result<(), Refusal> {
        check_role_name(role)?;
        let of_role = self.roles.get_mut(role).ok_or_else(|| missing_role(role))?;
        let own = of_role.entry(database.to_owned()).or_default();
        own.granted = own.granted.without(removed.granted) | added.granted;
        own.denied = own.denied.without(removed.denied) | added.denied;
        of_role.retain(|_, privileges| *privileges != Privileges::default());
        Ok(())
    }

    fn check_size(&self) -> Result<(), Refusal> {
        let memberships = self.profiles.values().map(|profile| profile.roles.len());
        let entries: usize = self.roles.values().map(BTreeMap::len).chain(memberships).sum();
        match self.roles.len() <= MAX_ROLES && entries <= MAX_ENTRIES {
            true => Ok(()),
            false => Err(format!(
                "a cluster has at most {MAX_ROLES} roles, which have at most {MAX_ENTRIES} databases and members together: drop some"
            )),
        }
    }
}

pub(super) fn missing_role(role: &str) -> Refusal {
    format!("the role {role:.MAX_NAME_BYTES$} does not exist: SHOW ROLES lists the roles")
}

impl Access {
    /// Returns the names of all roles of a user.
    pub fn roles_of(&self, user: &str) -> Vec<String> {
        let mut names = self
            .roles
            .profiles
            .get(user)
            .map(|profile| profile.roles.clone())
            .unwrap_or_default();
        match self.users.get(user).map_or(Role::None, |user| user.role) {
            Role::None if !names.is_empty() => {}
            own => drop(names.insert(own.name().to_owned())),
        }
        names.into_iter().collect()
    }

    pub(super) fn change_roles(&mut self, change: &RoleChange) -> Result<(), Refusal> {
        match change {
            RoleChange::Create { name, privileges } => {
                check_role_name(name)?;
                self.roles.remove(name);
                self.unmap_role(name);
                self.roles.roles.insert(name.clone(), privileges.clone());
            }
            RoleChange::Drop { name } => {
                check_role_name(name)?;
                self.roles.remove(name);
                self.unmap_role(name);
            }
            RoleChange::Assign { roles, users } => {
                // Otherwise the usual script for a user who only reads would leave a writer.
                let keeps_writer = roles.iter().any(|role| role == Role::Writer.name());
                for user in users {
                    roles
                        .iter()
                        .try_for_each(|role| self.assign(role, user, keeps_writer))?;
                }
            }
            RoleChange::Unassign { roles, users } => {
                for user in users {
                    roles.iter().try_for_each(|role| self.unassign(role, user))?;
                }
            }
            RoleChange::SetPrivileges {
                roles,
                databases,
                added,
                removed,
            } => {
                for role in roles {
                    let mut set = |database: &String| self.roles.set_privileges(role, database, *added, *removed);
                    databases.iter().try_for_each(&mut set)?;
                }
            }
            RoleChange::SetHome { user, home } => self.profile_mut(user)?.home.clone_from(home),
            RoleChange::SetSuspended { user, is_suspended } => self.profile_mut(user)?.is_suspended = *is_suspended,
            RoleChange::ResetProfile { user } => self.roles.forget_user(user),
            RoleChange::Import(saved) => self.import_roles(saved)?,
            RoleChange::SetNote { user, note } => {
                check_note(note)?;
                self.profile_mut(user)?.note.clone_from(note);
            }
        }
        self.roles.profiles.retain(|_, profile| *profile != Profile::default());
        self.roles.check_size()
    }

    fn profile_mut(&mut self, user: &str) -> Result<&mut Profile, Refusal> {
        if !self.users.contains_key(user) {
            return Err(format!(
                "the user {user:.MAX_NAME_BYTES$} does not exist: SHOW USERS lists the users"
            ));
        }
        Ok(self.roles.profiles.entry(user.to_owned()).or_default())
    }

    fn assign(&mut self, role: &str, name: &str, keeps_writer: bool) -> Result<(), Refusal> {
        self.roles.privileges_of(role).ok_or_else(|| missing_role(role))?;
        let profile = self.profile_mut(name)?;
        let is_first = profile.roles.is_empty();
        let in_user = Role::granted_as(role);
        profile.roles.extend(in_user.is_none().then(|| role.to_owned()));
        let user = self.users.get_mut(name).expect("the user has a profile");
        user.role = match (user.role, in_user) {
            (Role::Admin, _) => Role::Admin,
            (Role::Writer, None) if is_first && !keeps_writer => Role::None,
            (own, None) => own,
            (Role::Backup, Some(Role::Writer)) => {
                return Err(format!(
                    "{name} cannot have both the roles backup and writer: grant architect instead"
                ));
            }
            (_, Some(granted)) => granted,
        };
        Ok(())
    }

    fn unassign(&mut self, role: &str, name: &str) -> Result<(), Refusal> {
        self.roles.privileges_of(role).ok_or_else(|| missing_role(role))?;
        self.profile_mut(name)?.roles.remove(role);
        if let Some(user) = self.users.get_mut(name).filter(|user| user.role.name() == role) {
            user.role = Role::None;
        }
        Ok(())
    }

    fn import_roles(&mut self, saved: &Roles) -> Result<(), Refusal> {
        for (name, privileges) in &saved.roles {
            check_role_name(name)?;
            self.roles
                .roles
                .entry(name.clone())
                .or_insert_with(|| privileges.clone());
        }
        for (user, profile) in saved.profiles.iter().filter(|(user, _)| self.users.contains_key(*user)) {
            for role in &profile.roles {
                self.roles.privileges_of(role).ok_or_else(|| missing_role(role))?;
            }
            let unmanaged = Profile {
                note: String::new(),
                ..profile.clone()
            };
            self.roles.profiles.entry(user.clone()).or_insert(unmanaged);
        }
        Ok(())
    }
}
