//! A member that was removed from its cluster: how it learns of it, and how it ends while its process goes on.
//!
//! A removed member is no longer in the meta group, so it does not see its own removal in its copy of the catalogue: as soon as
//! nothing is left on it, it asks. The process keeps its ports open and says what became of it; ending it would only have it
//! started again by its supervisor.

use std::sync::Arc;
use std::time::Duration;

use kotoba_state::meta::{Answer, Command, MemberState, Proposed};
use tokio::time::sleep;
use tracing::{error, info};

use super::Process;
use super::runtime::MemberRuntime;

/// How often a member that is empty and shall be removed asks whether it was.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// How often any other member asks, if it is empty or nobody observes it: it may have left the meta group before its drain has reached it.
const ASK_UNTOLD_EVERY: Duration = Duration::from_secs(10);
/// An answer that is not there by then is asked for again.
const ASK_TIMEOUT: Duration = Duration::from_secs(1);
/// Requests that came before the removal get this long to end.
const REQUESTS_END_WITHIN: Duration = Duration::from_secs(2);

/// Ends the member once it was removed.
pub async fn watch(running: Arc<MemberRuntime>, process: Arc<Process>) {
    let mut changes = running.catalogue.watch();
    loop {
        changes.mark_unchanged();
        let waits = match standing(&running) {
            Standing::Removed => return process.remove().await,
            Standing::Empty if was_removed(&running, &process).await => return process.remove().await,
            Standing::Empty => true,
            Standing::Member => false,
        };
        let holds_nothing = running.catalogue.get().replicas_on(running.me) == 0;
        tokio::select! {
            () = process.member_cancel.cancelled() => return,
            changed = changes.changed() => if changed.is_err() { return },
            () = sleep(ASK_EVERY), if waits => {},
            () = sleep(ASK_UNTOLD_EVERY) => {
                // A member that could not be reached has missed its drain, and still believes that it holds replicas.
                let is_forgotten = running.last_observed.borrow().elapsed() >= ASK_UNTOLD_EVERY;
                if (holds_nothing || is_forgotten) && was_removed(&running, &process).await {
                    return process.remove().await;
                }
            }
        }
    }
}

/// What the local catalogue says of this member.
enum Standing {
    Member,
    /// To be removed, and nothing is left here.
    Empty,
    Removed,
}

fn standing(running: &MemberRuntime) -> Standing {
    let catalogue = running.catalogue.get();
    let Some(member) = catalogue.members.get(&running.me) else {
        return Standing::Member;
    };
    let leaves = member.drain.is_some_and(|drain| drain.then_remove);
    match member.state {
        MemberState::Removed => Standing::Removed,
        MemberState::Draining if leaves && catalogue.is_empty_of(running.me) => Standing::Empty,
        MemberState::Joining | MemberState::Active | MemberState::Draining => Standing::Member,
    }
}

async fn was_removed(running: &MemberRuntime, process: &Process) -> bool {
    let answer = running
        .meta_client
        .propose(&running.description(process), ASK_TIMEOUT)
        .await;
    matches!(answer, Ok(Answer::Removed))
}

/// Answers the description of a member that was removed. A removal is final, so this needs no leader.
///
/// The catalogue of the removed member no longer changes, and may not contain the present leader.
pub fn answer_to_removed_member(running: &MemberRuntime, command: &[u8]) -> Option<Answer> {
    let Command::DescribeMember { member, disk_id, .. } = Proposed::decode(command).ok()?.command else {
        return None;
    };
    let catalogue = running.catalogue.get();
    let known = catalogue.members.get(&member)?;
    (known.state == MemberState::Removed && known.disk_id == disk_id).then_some(Answer::Removed)
}

impl Process {
    /// Takes note of the removal, durably; then nothing new is served, and what runs is ended in order.
    pub(super) async fn remove(&self) {
        if let Err(error) = self.identity().note_removal() {
            // Not noted, it is told again at the next start.
            error!(error = %error, "the removal of this member cannot be written down");
            return self.cancel.cancel();
        }
        info!("{}", self.why_not_running());
        sleep(REQUESTS_END_WITHIN).await;
        self.member_cancel.cancel();
        self.end_member().await;
    }

    /// Ends what the member runs; the process goes on.
    pub(super) async fn end_member(&self) {
        let Some(running) = self.started() else { return };
        for (_, local) in running.partitions.all() {
            local.leader.stop();
        }
        running.groups.shutdown().await;
    }
}
