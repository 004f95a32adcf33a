//! The answer of this member when another one compares its disk with it.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kotoba_proto::v1::{DiskDescription, TellMarkRequest, TellMarkResponse};
use kotoba_state::ids::MemberId;
use tracing::warn;

use super::Copied;
use super::marks::{History, Marks};
use crate::member::Process;
use crate::member::runtime::MemberRuntime;

/// The members whose disks have matched this one.
#[derive(Default)]
pub struct Hearing {
    /// Before its mark, an older disk could pass for that of a member which still runs.
    is_marked: AtomicBool,
    /// Each has the count of its marks at that time, if its release says it.
    matched: Mutex<BTreeMap<MemberId, Option<u64>>>,
    /// Another member has said that it serves clients, or its release does not say that.
    has_met_serving_member: AtomicBool,
}

impl Hearing {
    pub(super) fn note_own_mark(&self) {
        self.is_marked.store(true, Ordering::Release);
    }

    pub(super) fn note_serving_member(&self) {
        self.has_met_serving_member.store(true, Ordering::Release);
    }

    pub(super) fn has_met_serving_member(&self) -> bool {
        self.has_met_serving_member.load(Ordering::Acquire)
    }

    pub(super) fn has_matched(&self, member: MemberId) -> bool {
        self.matched().contains_key(&member)
    }

    pub(super) fn note_match(&self, member: MemberId, count: Option<u64>) {
        self.matched().insert(member, count);
    }

    /// The others have yet to hear of a new mark of this disk.
    pub(super) fn forget_matches(&self) {
        self.matched().clear();
    }

    /// A member that has started again may have another disk, which has to be compared.
    fn note_mark(&self, member: MemberId, count: u64) {
        let mut matched = self.matched();
        if matched.get(&member) != Some(&Some(count)) {
            matched.remove(&member);
        }
    }

    fn matched(&self) -> MutexGuard<'_, BTreeMap<MemberId, Option<u64>>> {
        self.matched.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Process {
    /// Checks the disk of another member, takes note of its newest mark, and describes this disk. There is no answer
    /// until this disk has the mark of the present start.
    pub async fn hear_mark(
        &self,
        running: &MemberRuntime,
        member: MemberId,
        told: TellMarkRequest,
    ) -> Option<TellMarkResponse> {
        if !self.hearing.is_marked.load(Ordering::Acquire) {
            return None;
        }
        self.hearing.note_mark(member, told.count);
        let told = History {
            count: told.count,
            numbers: told.numbers,
            frames_at_starts: told.frames_at_starts.into_iter().collect(),
        };
        let seen = running.groups.log_positions().of(member);
        let has_served = running.has_gateway();
        let read_replica = self.config.is_read_replica;
        let hear = move |marks: &mut Marks| {
            let superseded = marks.is_superseded(member, &told, seen);
            if !superseded {
                marks.hear(member, &told);
            }
            let own = marks.own().clone();
            let disk = DiskDescription {
                count: own.count,
                numbers: own.numbers,
                frames_at_starts: own.frames_at_starts.into_iter().collect(),
                has_served,
                is_older: marks.is_older(),
                read_replica,
            };
            TellMarkResponse {
                superseded,
                disk: Some(disk),
            }
        };
        Some(self.with_marks(hear).await)
    }

    /// Returns whether the disk is known to be an older copy that has not caught up yet.
    pub async fn has_older_disk(&self) -> bool {
        self.with_marks(|marks| marks.is_older()).await
    }

    /// Refuses the disk now and at every later start.
    pub(in crate::member) async fn refuse_for_good(self: &Arc<Self>, reason: Copied<'_>) {
        if let Err(error) = self.with_marks(Marks::note_other_history).await {
            warn!(%error, "the refusal of this disk cannot be written down");
        }
        self.refuse(reason.to_string());
    }

    /// The marks are locked while their file is written, so they are used only on threads that may block.
    pub(in crate::member) async fn with_marks<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Marks) -> T + Send + 'static,
    ) -> T {
        let marks = self.marks.clone();
        let work = move || work(&mut marks.lock().unwrap_or_else(PoisonError::into_inner));
        match tokio::task::spawn_blocking(work)
            .await
            .map_err(|error| error.try_into_panic())
        {
            Ok(result) => result,
            Err(Ok(panic)) => std::panic::resume_unwind(panic),
            // The runtime is shutting down.
            Err(Err(_)) => std::future::pending().await,
        }
    }
}
