//! Impersonation: a caller runs statements with the rights of another user.

use kotoba_state::meta::{Actions, user_scope};

use super::table::{IMPERSONATION, Need, STATEMENT};
use super::{Caller, Principal, Refusal};

/// The caller who has logged in, and acts as another user.
#[derive(Clone)]
pub(super) struct Impersonator {
    name: String,
    is_admin: bool,
}

impl Caller {
    /// Returns a caller with the rights of the named user instead of its own.
    ///
    /// The caller must be an admin or have the privilege `IMPERSONATE` for that user. A denial wins over both.
    pub fn impersonating(mut self, name: Option<&str>) -> Result<Self, Refusal> {
        let Some(name) = name else {
            return Ok(self);
        };
        // The operator has the rights of an admin, but not for the graph.
        self.require(STATEMENT)?;
        let is_admin = self.may(Need::Admin);
        let privileges = self.privileges_in(&user_scope(name));
        let is_granted = is_admin || privileges.granted.contains(Actions::IMPERSONATE);
        if !is_granted || privileges.denied.contains(Actions::IMPERSONATE) {
            return Err(self.refuse(IMPERSONATION, Refusal::Impersonation(self.name().to_owned())));
        }
        let catalogue = self.authorizer.catalogue().ok_or(Refusal::Starting)?;
        let Some(user) = catalogue.access.users.get(name) else {
            return Err(self.refuse(IMPERSONATION, Refusal::NobodyToImpersonate));
        };
        if !is_admin && catalogue.access.roles.is_suspended(name) {
            return Err(self.refuse(IMPERSONATION, Refusal::ImpersonationOfSuspendedUser));
        }
        self.impersonator = Some(Impersonator {
            name: self.name().to_owned(),
            is_admin,
        });
        self.principal = Principal::User {
            name: name.to_owned(),
            role: user.role,
        };
        Ok(self)
    }

    /// Returns the name of the user who has logged in, if that user impersonates this caller.
    pub fn impersonated_by(&self) -> Option<&str> {
        let impersonator = self.impersonator.as_ref()?;
        Some(&impersonator.name)
    }

    /// Returns whether impersonation withholds a right. A user who is no admin does not become one by impersonating an admin.
    pub(super) fn is_withheld(&self, need: Need) -> bool {
        let impersonator = self.impersonator.as_ref();
        need == Need::Admin && impersonator.is_some_and(|impersonator| !impersonator.is_admin)
    }
}
