//! Whether a member that runs can also work, and what it says if it cannot.
//!
//! Such a member steps aside: it sends its clients away, fails its readiness probe, and tells the meta leader not to count on
//! it. `watchdog` finds the impairments, except those of a copied disk, which `copies` finds.

mod watchdog;

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kotoba_proto::v1::ObserveReplicasRequest;
use tokio::sync::watch;
use tokio::time::Instant;

pub(super) use self::watchdog::watch;

/// A word of the meta leader holds for this long. It comes twice a second while the leader can reach this member.
const WORD_HOLDS_FOR: Duration = Duration::from_secs(3);
/// The watchdog needs at least this long to be sure of an impairment.
const UNNOTICED_FOR: Duration = Duration::from_secs(3);

/// Why a member cannot work.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Impairment {
    /// Its disk does not belong with those of the others. The text says why, and what happens next.
    CopiedDisk(String),
    StalledDisk,
    /// Its replica of the meta group has stopped for the given reason.
    StoppedCatalogue(String),
    Isolated,
    /// The meta leader reaches it, but gets its answers too late.
    Slow,
}

impl Impairment {
    /// The values of [`Self::cause`].
    pub const CAUSES: [&str; 5] = ["copied_disk", "stalled_disk", "stopped_catalogue", "isolated", "slow"];

    /// Returns the label of the metric.
    pub fn cause(&self) -> &'static str {
        let position = match self {
            Impairment::CopiedDisk(_) => 0,
            Impairment::StalledDisk => 1,
            Impairment::StoppedCatalogue(_) => 2,
            Impairment::Isolated => 3,
            Impairment::Slow => 4,
        };
        Self::CAUSES[position]
    }

    /// Returns the message for a client or a probe.
    pub fn refusal(&self) -> String {
        format!("this member cannot work: {self}")
    }
}

/// The text continues "member 2 cannot work: ".
impl fmt::Display for Impairment {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Impairment::CopiedDisk(text) => out.write_str(text),
            Impairment::StalledDisk => out.write_str(
                "its disk hangs or is very slow, so its log is not synced. Check its volume; the member resumes by \
                 itself when the disk answers",
            ),
            Impairment::StoppedCatalogue(reason) => write!(
                out,
                "its copy of the catalogue has stopped ({reason}). Check its disk, then restart it"
            ),
            Impairment::Isolated => out.write_str(
                "it cannot reach a majority of the members. Check its network, and whether the others run; it resumes \
                 by itself when they answer",
            ),
            Impairment::Slow => out.write_str(
                "it answers the other members too slowly. Check its network and its processors; it resumes by itself \
                 when it answers in time",
            ),
        }
    }
}

/// The verdict of the watchdog, and what others have told this member about itself.
#[derive(Default)]
pub struct Fitness {
    state: Mutex<State>,
    /// The reason for which clients are sent away.
    refusal: watch::Sender<Option<Impairment>>,
    is_last_resort: AtomicBool,
}

#[derive(Default)]
struct State {
    /// The gravest impairment, and the time since the member has had any.
    impaired: Option<(Impairment, Instant)>,
    copied_disk: Option<String>,
    /// Why the member has not been ready for some seconds.
    not_ready: Option<String>,
    /// When a meta leader with a working disk last asked this member.
    relieved_at: Option<Instant>,
    /// The first and the last time at which the meta leader said that this member is silent or late.
    counted_as_silent: Option<(Instant, Instant)>,
}

impl Fitness {
    pub fn impairment(&self) -> Option<Impairment> {
        self.state().impaired.clone().map(|(impairment, _)| impairment)
    }

    /// Returns why clients should turn to another member.
    pub fn refusal(&self) -> Option<Impairment> {
        self.refusal.borrow().clone()
    }

    pub fn watch_refusal(&self) -> watch::Receiver<Option<Impairment>> {
        self.refusal.subscribe()
    }

    /// Returns the line for the health of the cluster. It is empty if the member works.
    pub fn report(&self) -> String {
        let state = self.state();
        let impairment = state.impaired.as_ref().map(|(impairment, _)| impairment.to_string());
        impairment.or_else(|| state.not_ready.clone()).unwrap_or_default()
    }

    /// Returns for how long the member could not have taken over a group.
    ///
    /// Slowness does not count. It is the meta leader's own verdict, which would otherwise never end.
    pub fn unfit_for(&self) -> Option<Duration> {
        let (impairment, since) = self.state().impaired.clone()?;
        (impairment != Impairment::Slow).then(|| since.elapsed() + UNNOTICED_FOR)
    }

    /// Returns whether the member is isolated, and was told that no other has a majority either.
    pub fn is_last_resort(&self) -> bool {
        self.is_last_resort.load(Ordering::Relaxed)
    }

    pub fn set_last_resort(&self, is_last_resort: bool) {
        self.is_last_resort.store(is_last_resort, Ordering::Relaxed);
    }

    /// Takes note of what the meta leader says when it observes this member.
    pub fn hear_leader(&self, request: &ObserveReplicasRequest) {
        let now = Instant::now();
        let is_from_other = request
            .envelope
            .as_ref()
            .is_some_and(|to| to.from_member_id != to.to_member_id);
        let mut state = self.state();
        if is_from_other && request.sender_has_working_disk {
            state.relieved_at = Some(now);
        }
        let earlier = state.counted_as_silent.filter(|(_, last)| now - *last < WORD_HOLDS_FOR);
        let first = earlier.map_or(now, |(first, _)| first);
        state.counted_as_silent = request.receiver_counts_as_silent.then_some((first, now));
    }

    /// Takes effect at once, so that no client is served from the disk before the watchdog's next look.
    pub(super) fn set_copied_disk(&self, text: Option<String>) {
        self.state().copied_disk.clone_from(&text);
        let impairment = text.map(Impairment::CopiedDisk);
        self.publish(impairment.clone(), impairment);
    }

    fn publish(&self, impairment: Option<Impairment>, refusal: Option<Impairment>) {
        let mut state = self.state();
        let copied_disk = state.copied_disk.clone().map(Impairment::CopiedDisk);
        let impairment = copied_disk.clone().or(impairment);
        let before = state.impaired.take();
        if before.as_ref().map(|(before, _)| before) != impairment.as_ref() {
            match &impairment {
                Some(impairment) => tracing::warn!(cause = impairment.cause(), "this member cannot work: {impairment}"),
                None => tracing::info!("this member works again"),
            }
        }
        if impairment != Some(Impairment::Isolated) {
            self.set_last_resort(false);
        }
        let since = before.map_or_else(Instant::now, |(_, since)| since);
        state.impaired = impairment.map(|impairment| (impairment, since));
        let refusal = copied_disk.or(refusal);
        self.refusal
            .send_if_modified(|known| std::mem::replace(known, refusal.clone()) != refusal);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
