//! This member's part in an upgrade, and the upgrade's status in words.
//!
//! The window is the time for which the process has run. Nothing of it is stored: a note would outlive a roll back, which an
//! older build cannot undo, and the next upgrade would be finished at once.

use std::sync::Arc;
use std::time::Duration;

use kotoba_cluster::catalogue::driver::Observation;
use kotoba_proto::v1::UpgradeStatus;
use kotoba_proto::v1::upgrade_status::State;
use kotoba_state::ids::MemberId;
use kotoba_state::meta::driver::{Upgrade, upgrade};
use kotoba_state::meta::{Catalogue, LEVEL_OF_BLOCKS};

use super::Process;
use super::identity::IdentityError;
use super::runtime::MemberRuntime;

const NO_WAY_BACK: &str = "there is no way back to an older release";

impl Process {
    pub fn fence(&self) -> u32 {
        self.identity().fence()
    }

    /// Blocks on the disk.
    pub fn write_fence(&self, level: u32) -> Result<(), IdentityError> {
        self.identity().write_fence(level)
    }

    pub fn window_left(&self) -> Option<Duration> {
        Some(
            self.config
                .membership
                .upgrade_window?
                .saturating_sub(self.started.elapsed()),
        )
    }
}

pub(super) async fn write_blocks_when_allowed(running: Arc<MemberRuntime>) {
    let mut catalogue = running.catalogue.watch();
    let allowed = catalogue.wait_for(|catalogue| catalogue.level >= LEVEL_OF_BLOCKS);
    if allowed.await.is_ok() {
        running.groups.write_blocks();
    }
}

pub fn status(catalogue: &Catalogue, observation: &Observation) -> UpgradeStatus {
    let (level, upgrade) = (catalogue.level, upgrade(catalogue, &observation.levels()));
    let mut message = in_words(level, &upgrade);
    let unconverted = observation.unconverted_members(catalogue);
    if level >= LEVEL_OF_BLOCKS && !catalogue.has_blocks && !unconverted.is_empty() {
        message += &format!(
            ". State files are not yet converted on {}; a member needs free disk space for a copy of one file",
            named(&unconverted)
        );
    }
    let (state, can_go_back, members, left_ms) = match &upgrade {
        Upgrade::None => (State::Finished, false, &[][..], None),
        Upgrade::Rolling { missing, is_fenced, .. } => (State::Rolling, !is_fenced, &missing[..], None),
        Upgrade::Window { left_ms, .. } => (State::Window, true, &[][..], *left_ms),
        Upgrade::Finishing { unfenced, .. } => (State::Finishing, false, &unfenced[..], None),
    };
    UpgradeStatus {
        state: state.into(),
        level,
        can_go_back,
        waiting_for_member_ids: members.iter().map(|member| member.0).collect(),
        finishes_in_s: left_ms.map(|left_ms| left_ms.div_ceil(1_000)),
        message,
    }
}

fn named(members: &[MemberId]) -> String {
    Vec::from_iter(members.iter().map(|member| format!("member {member}"))).join(", ")
}

fn in_words(written: u32, upgrade: &Upgrade) -> String {
    match upgrade {
        Upgrade::None => format!("format level {written}; {NO_WAY_BACK} that does not read it"),
        Upgrade::Rolling {
            level,
            missing,
            is_fenced,
        } => format!(
            "format level {written}; level {level} waits for {}, silent or on an older release; {}",
            named(missing),
            if *is_fenced {
                NO_WAY_BACK
            } else {
                "going back is an ordinary roll"
            }
        ),
        Upgrade::Window { level, left_ms } => format!(
            "format level {written}; going back is an ordinary roll. Level {level} begins {}with `kotoba upgrade finish`, and then {NO_WAY_BACK}",
            left_ms.map_or_else(String::new, |left_ms| format!(
                "within {} h, or ",
                left_ms.div_ceil(3_600_000)
            ))
        ),
        Upgrade::Finishing { level, .. } => format!("format level {level} begins now; {NO_WAY_BACK}"),
    }
}
