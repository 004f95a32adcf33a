//! Where the members are: as the catalogue says, and before it is here, as the identity record says.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use kotoba_raft::PeerAddresses;
use kotoba_state::ids::MemberId;
use kotoba_state::meta::MemberState;

use crate::catalogue::local::LocalCatalogue;

/// The addresses of all members known here.
#[derive(Clone, Default)]
pub struct AddressBook {
    first: Arc<BTreeMap<MemberId, String>>,
    catalogue: Arc<OnceLock<LocalCatalogue>>,
}

impl AddressBook {
    /// Starts from the identity record.
    pub fn new(peers: impl IntoIterator<Item = (MemberId, String)>) -> Self {
        AddressBook {
            first: Arc::new(peers.into_iter().collect()),
            catalogue: Arc::default(),
        }
    }

    /// From here on the catalogue is asked first.
    pub fn follow(&self, catalogue: LocalCatalogue) {
        let _ = self.catalogue.set(catalogue);
    }
}

impl PeerAddresses for AddressBook {
    fn address(&self, member: MemberId) -> Option<String> {
        let known = self.catalogue.get().and_then(|catalogue| {
            let catalogue = catalogue.get();
            catalogue.members.get(&member).map(|row| row.peer_address.clone())
        });
        known.or_else(|| self.first.get(&member).cloned())
    }

    fn is_read_replica(&self, member: MemberId) -> bool {
        let catalogue = self.catalogue.get();
        catalogue.is_some_and(|catalogue| catalogue.get().is_read_replica(member))
    }

    fn format_level(&self) -> u32 {
        self.catalogue.get().map_or(0, |catalogue| catalogue.get().level)
    }

    fn members(&self) -> Vec<MemberId> {
        let Some(catalogue) = self.catalogue.get().map(LocalCatalogue::get) else {
            return Vec::new();
        };
        let current = catalogue
            .members
            .values()
            .filter(|member| member.state != MemberState::Removed);
        current.map(|member| member.id).collect()
    }
}
