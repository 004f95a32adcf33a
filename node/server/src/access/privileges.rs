//! What a caller may do in each database. Users and roles follow this member's catalogue as it is at the moment of the question.
//!
//! The anonymous role is the one under which the caller was admitted. An open cluster does not check passwords, so a later
//! anonymous role would refuse a client whose password is right. [`Caller::confirm_in`] identifies such a client again.

use std::collections::BTreeSet;

use kotoba_graph::limits::shortened;
use kotoba_state::meta::{Actions, DEFAULT_DATABASE, Privileges, Role};

use super::table::{ISSUER_OF_OTHERS, PRIVILEGE};
use super::{BACKUP_JOB, Caller, Principal, Refusal};

impl Caller {
    /// Adds up all roles of the caller, and the anonymous role. A denial in any of them wins.
    pub fn actions_in(&self, database: &str) -> Actions {
        let Some(catalogue) = self.authorizer.catalogue() else {
            return Actions::NONE;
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
        (own.actions_in(database) | anonymous.actions_in(database) | of_roles.granted).without(of_roles.denied)
    }

    /// Writes only a refusal to the audit log.
    pub fn require_in(&self, database: &str, needed: Actions) -> Result<(), Refusal> {
        let Some(privilege) = needed.without(self.actions_in(database)).names().next() else {
            return Ok(());
        };
        let (user, database) = (self.name().to_owned(), shortened(database));
        Err(self.refuse(
            PRIVILEGE,
            Refusal::Privilege {
                user,
                privilege,
                database,
            },
        ))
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
}
