//! What a caller may do in each database. Users and roles follow this member's catalogue as it is at the moment of the question.
//!
//! The anonymous role is the one under which the caller was admitted. An open cluster does not check passwords, so a later
//! anonymous role would refuse a client whose password is right. [`Caller::confirm_in`] identifies such a client again.

use std::collections::BTreeSet;

use kotoba_gateway::admission::Client;
use kotoba_graph::limits::shortened;
use kotoba_state::meta::{ALL_DATABASES, Actions, Catalogue, DEFAULT_DATABASE, Privileges, Role};

use super::table::{ISSUER_OF_OTHERS, Need, PRIVILEGE};
use super::{BACKUP_JOB, Caller, Principal, Refusal};

impl Caller {
    /// Adds up all roles of the caller, and the anonymous role. A denial in any of them wins.
    pub fn actions_in(&self, database: &str) -> Actions {
        let privileges = self.privileges_in(database);
        privileges.granted.without(privileges.denied)
    }

    /// Returns what the roles of the caller and the anonymous role say about a database or about the scope of a user.
    pub(super) fn privileges_in(&self, database: &str) -> Privileges {
        let Some(catalogue) = self.authorizer.catalogue() else {
            return Privileges::default();
        };
        let access = &catalogue.access;
        let (own, of_roles) = match &self.principal {
            Principal::Anonymous | Principal::Operator | Principal::Issuer(_) => (Role::None, Privileges::default()),
            Principal::Member => (Role::Admin, Privileges::default()),
            Principal::User { name, role } if name == BACKUP_JOB => (*role, Privileges::default()),
            Principal::User { name, .. } => {
                let role = access.users.get(name).map_or(Role::None, |user| user.role);
                (
                    role,
                    access.roles.privileges_in(access.roles.granted_to(name), database),
                )
            }
            Principal::Subject(bearer) => {
                let issuer = access.issuers.get(&bearer.issuer).into_iter();
                let roles = issuer.flat_map(|issuer| issuer.roles_of(&bearer.groups));
                (Role::None, access.roles.privileges_in(roles, database))
            }
        };
        let anonymous = if self.has_anonymous_rights() {
            self.anonymous
        } else {
            Role::None
        };
        Privileges {
            granted: own.actions_in(database) | anonymous.actions_in(database) | of_roles.granted,
            denied: of_roles.denied,
        }
    }

    /// Writes only a refusal to the audit log.
    pub fn require_in(&self, database: &str, needed: Actions) -> Result<(), Refusal> {
        let Some(privilege) = needed.without(self.actions_in(database)).names().next() else {
            return Ok(());
        };
        let (user, database) = (self.name().to_owned(), shortened(database));
        Err(self.clone().about(&database).refuse(
            PRIVILEGE,
            Refusal::Privilege {
                user,
                privilege,
                database,
            },
        ))
    }

    /// Refuses a caller who may access no database.
    pub fn require_some_database(&self) -> Result<(), Refusal> {
        let catalogue = self.authorizer.catalogue().ok_or(Refusal::Starting)?;
        if names_of_databases(&catalogue).any(|name| self.actions_in(name).contains(Actions::ACCESS)) {
            return Ok(());
        }
        Err(self.refuse(PRIVILEGE, Refusal::NoDatabase(self.name().to_owned())))
    }

    /// Refuses a caller who is denied one of the databases. Backups and batches of changes read all of them together.
    ///
    /// The denial of a dropped database counts too, because its changes can still be read.
    pub fn require_all_databases(&self) -> Result<(), Refusal> {
        let catalogue = self.authorizer.catalogue().ok_or(Refusal::Starting)?;
        let of_roles = catalogue.access.roles.roles.values().flatten();
        let denied =
            of_roles.filter(|(_, privileges)| privileges.denied.without(Actions::IMPERSONATE) != Actions::NONE);
        let mut names = names_of_databases(&catalogue).chain(denied.map(|(name, _)| name.as_str()));
        names.try_for_each(|name| self.require_in(name, Actions::READING))
    }

    /// Returns the client of a connection with the share of this caller.
    pub fn client(&self, connection: u64) -> Client {
        let client = Client::of_connection(connection);
        match &self.principal {
            Principal::Anonymous => client,
            _ => client.as_user(self.name(), self.may(Need::Admin)),
        }
    }

    /// Does the same as [`Caller::client`], and adds the share of a database if the caller may access it.
    pub fn client_in(&self, connection: u64, database: &str) -> Client {
        let client = self.client(connection);
        let catalogue = self.authorizer.catalogue();
        let has_others = catalogue.is_some_and(|catalogue| !catalogue.databases.rows.is_empty());
        if has_others && self.actions_in(database).contains(Actions::ACCESS) {
            client.in_database(database)
        } else {
            client
        }
    }

    /// Returns the database that the present call is about.
    pub fn database(&self) -> &str {
        self.database.as_deref().unwrap_or_default()
    }

    /// Returns whether the caller has the certificate of this issuer.
    pub fn is_issuer(&self, name: &str) -> bool {
        matches!(&self.principal, Principal::Issuer(own) if own == name)
    }

    /// Admits an admin, or a caller with the certificate of this issuer.
    pub fn require_issuer(&self, name: &str) -> Result<(), Refusal> {
        if self.is_issuer(name) {
            Ok(())
        } else {
            self.require(ISSUER_OF_OTHERS)
        }
    }

    pub(super) fn has_granted_roles(&self, name: &str) -> bool {
        let catalogue = self.authorizer.catalogue();
        let profile = catalogue
            .as_ref()
            .and_then(|catalogue| catalogue.access.roles.profiles.get(name));
        profile.is_some_and(|profile| !profile.roles.is_empty())
    }

    /// Returns the roles of a token's groups. It returns none for any other caller, also for a token that is bound to a user.
    pub fn mapped_roles(&self) -> Option<BTreeSet<String>> {
        let Principal::Subject(bearer) = &self.principal else {
            return None;
        };
        let catalogue = self.authorizer.catalogue()?;
        Some(
            catalogue
                .access
                .issuers
                .get(&bearer.issuer)?
                .roles_of(&bearer.groups)
                .cloned()
                .collect(),
        )
    }

    /// Returns the name that a request has given, or else that of the caller's home database.
    pub fn chosen_database(&self, named: Option<&str>) -> String {
        let home = || {
            let catalogue = self.authorizer.catalogue()?;
            catalogue.access.roles.profiles.get(self.name())?.home.clone()
        };
        let named = named.filter(|name| !name.is_empty()).map(str::to_ascii_lowercase);
        named.or_else(home).unwrap_or_else(|| DEFAULT_DATABASE.to_owned())
    }

    /// None for an anonymous client, a member and the operator.
    pub fn user(&self) -> Option<kotoba_cypher::User> {
        let (name, role) = match &self.principal {
            Principal::User { name, role } => (name, role),
            Principal::Subject(bearer) => {
                let roles = self.mapped_roles().into_iter().flatten().collect();
                return Some(kotoba_cypher::User {
                    name: bearer.name.clone(),
                    roles,
                    home: None,
                });
            }
            Principal::Anonymous | Principal::Member | Principal::Operator | Principal::Issuer(_) => return None,
        };
        let catalogue = self.authorizer.catalogue()?;
        let profile = catalogue.access.roles.profiles.get(name);
        Some(kotoba_cypher::User {
            name: name.clone(),
            roles: profile.map_or_else(|| vec![role.name().to_owned()], |_| catalogue.access.roles_of(name)),
            home: profile.and_then(|profile| profile.home.clone()),
        })
    }

    /// Returns the name of [that user](Self::user) without looking up the roles.
    pub fn user_name(&self) -> Option<&str> {
        match &self.principal {
            Principal::User { .. } | Principal::Subject(_) => Some(self.name()),
            Principal::Anonymous | Principal::Member | Principal::Operator | Principal::Issuer(_) => None,
        }
    }
}

fn names_of_databases(catalogue: &Catalogue) -> impl Iterator<Item = &str> {
    let others = catalogue.databases.existing().map(|(_, row)| row.name.as_str());
    [DEFAULT_DATABASE].into_iter().chain(others)
}

/// Returns the databases in which a user's own roles allow some actions. The result is `*` if that holds for all, also for later ones.
pub fn databases_of_user(catalogue: &Catalogue, user: &str, needed: Actions) -> Vec<String> {
    let access = &catalogue.access;
    let role = access.users.get(user).map_or(Role::None, |user| user.role);
    let is_allowed = |database: &&str| {
        let of_roles = access.roles.privileges_in(access.roles.granted_to(user), database);
        let actions = role.actions_in(database) | of_roles.granted;
        actions.without(of_roles.denied).contains(needed)
    };
    if is_allowed(&ALL_DATABASES) && names_of_databases(catalogue).all(|name| is_allowed(&name)) {
        return vec![ALL_DATABASES.to_owned()];
    }
    let allowed = names_of_databases(catalogue).filter(is_allowed);
    allowed.map(str::to_owned).collect()
}

/// Returns the roles that let a user or a group read a database. A role that nobody has is left out.
pub fn roles_that_read(catalogue: &Catalogue, database: &str) -> Vec<String> {
    let access = &catalogue.access;
    let of_users = access.roles.profiles.values().flat_map(|profile| &profile.roles);
    let of_groups = access
        .issuers
        .values()
        .flat_map(|issuer| issuer.roles_of_groups.values().flatten());
    let reads = |role: &&String| {
        let privileges = access.roles.privileges_in([*role].into_iter(), database);
        privileges.granted.without(privileges.denied).contains(Actions::READING)
    };
    let basic = access.users.values().map(|user| user.role).chain(access.anonymous);
    let basic = basic.filter(|role| role.actions_in(database).contains(Actions::READING));
    let granted = of_users.chain(of_groups).filter(reads).cloned();
    Vec::from_iter(BTreeSet::from_iter(
        granted.chain(basic.map(|role| role.name().to_owned())),
    ))
}
