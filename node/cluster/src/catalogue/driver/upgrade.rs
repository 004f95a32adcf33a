//! Finishes an upgrade: all members write their fences, and then the level rises. The members then convert their files.

use futures::future::join_all;
use kotoba_proto::v1::WriteFenceRequest;
use kotoba_state::ids::MemberId;
use kotoba_state::meta::driver::{Upgrade, upgrade};
use kotoba_state::meta::{Catalogue, Command, LEVEL_OF_BLOCKS};
use tracing::warn;

use super::{Driver, Observation};

impl Driver {
    pub(super) async fn drive_upgrade(&self, catalogue: &Catalogue, observation: &Observation) {
        if catalogue.level >= LEVEL_OF_BLOCKS
            && !catalogue.has_blocks
            && observation.unconverted_members(catalogue).is_empty()
        {
            self.propose(Command::NoteBlocks).await;
        }
        let Upgrade::Finishing { level, unfenced } = upgrade(catalogue, &observation.levels()) else {
            return;
        };
        let written = join_all(unfenced.into_iter().map(|member| self.write_fence(member, level))).await;
        if written.into_iter().all(|is_written| is_written) {
            let fenced = catalogue.current_members().collect();
            self.propose(Command::RaiseLevel { level, fenced }).await;
        }
    }

    async fn write_fence(&self, member: MemberId, level: u32) -> bool {
        let (envelope, Ok(mut client)) = (self.peers.envelope(member), self.peers.client(member)) else {
            return false;
        };
        let written = client.write_fence(WriteFenceRequest { envelope, level }).await;
        written
            .inspect_err(|status| warn!(%member, error = status.message(), "the fence is not written in this pass"))
            .is_ok()
    }
}
