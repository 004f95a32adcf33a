//! Ends plain connections between members, once every member has a certificate and none can go back to a release without TLS.

use kotoba_state::meta::{AccessChange, Catalogue, Command, LEVEL_OF_ACCESS};

use super::{Driver, Observation};

impl Driver {
    pub(super) async fn require_tls(&self, catalogue: &Catalogue, observation: &Observation) {
        let has_certificate = |member| {
            observation
                .members
                .get(&member)
                .is_some_and(|seen| seen.has_certificate)
        };
        if !catalogue.access.members_require_tls
            && catalogue.level >= LEVEL_OF_ACCESS
            && catalogue.current_members().all(has_certificate)
        {
            self.propose(Command::ChangeAccess(AccessChange::RequireMemberTls))
                .await;
        }
    }
}
