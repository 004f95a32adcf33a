//! Keeps a member that is behind from honouring a right that has been taken away.
//!
//! A member admits a request before it knows the consistency level, so it does not wait for its lease on the rights then. A
//! request that writes or reads the present checks afterwards that the rights by which it was admitted were current.

use super::{Caller, Principal, Refusal};

impl Caller {
    /// Refuses the request if the rights have changed since a member without a fresh lease admitted it.
    pub async fn confirm_admission(&self) -> Result<(), Refusal> {
        let Some(admitted_by) = &self.unconfirmed else {
            return Ok(());
        };
        self.await_current_rights().await?;
        let current = self.authorizer.catalogue();
        if self.has_fixed_rights() || current.is_none_or(|current| current.access == admitted_by.access) {
            Ok(())
        } else {
            Err(Refusal::RightsChanged)
        }
    }

    /// Waits until this member has every change of rights whose command has returned.
    pub async fn await_current_rights(&self) -> Result<(), Refusal> {
        let running = self.process().started().filter(|_| !self.has_fixed_rights());
        let Some(running) = running else {
            return Ok(());
        };
        let confirmed = running.meta_client.confirm_rights().await;
        confirmed.map_err(|error| Refusal::UnconfirmedRights(error.to_string()))
    }

    /// Returns whether the caller is a member or the operator, whose rights follow from a certificate alone.
    pub fn has_fixed_rights(&self) -> bool {
        matches!(self.principal, Principal::Member | Principal::Operator)
    }
}
