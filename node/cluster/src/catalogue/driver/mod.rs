//! The meta leader's driver: observes the members, lets the pure rules decide, and carries out one step per pass.
//!
//! It runs on every member and acts only while the member leads the meta group. Nothing is remembered between passes:
//! a new leader goes on from the catalogue and from what it observes.

mod execute;
mod health;
mod joining;
mod observe;
mod tls;
mod upgrade;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use kotoba_raft::Group;
use kotoba_state::ids::{MemberId, PartitionId};
use kotoba_state::meta::driver::{
    Policy, elected_leaders, follow_leaders, follow_the_partition, is_calm, next_growth_step, next_member_steps,
    next_meta_step, next_read_replica_steps, next_removal, next_step, place_leaders, report_diverged,
};
use kotoba_state::meta::{Catalogue, Command};
use observe::News;
pub use observe::Observation;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::client::MetaClient;
use super::local::LocalCatalogue;
use crate::catalogue::membership::MembershipConfig;
use crate::catalogue::short_members::ShortMembers;
use crate::peers::clients::PeerClients;

/// A command of the driver that is not logged by then is decided anew in the next pass.
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// What the driver works with.
pub struct Driver {
    pub meta: Group,
    /// A sync of this member's log has been slow in the last seconds.
    pub has_slow_disk: Arc<AtomicBool>,
    pub client: MetaClient,
    pub catalogue: LocalCatalogue,
    pub peers: Arc<PeerClients>,
    /// Passed on with each look, so that all know them; a new leader begins with what it was told.
    pub short: Arc<ShortMembers>,
    pub membership: MembershipConfig,
    pub interval: Duration,
    /// The newest observation, for status; none while another member leads.
    pub observed: watch::Sender<Option<Arc<Observation>>>,
    /// Since when this member leads the meta group.
    pub leading_since: Instant,
    /// Since when this member has led the meta group, and has seen the cluster calm in every pass.
    pub calm_since: Instant,
    /// When each partition was last asked to hand over. No decision rests on it: it only keeps a request that is under way
    /// from being sent again, which would begin the election anew.
    pub transfers: Mutex<BTreeMap<PartitionId, Instant>>,
}

impl Driver {
    /// Runs until cancelled.
    pub fn run(mut self, cancel: CancellationToken) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let mut leadership = self.meta.watch_leadership();
            let mut was_leading = false;
            let mut judged: Option<Instant> = None;
            loop {
                let leading = leadership.borrow_and_update().leading;
                if leading && !was_leading {
                    self.leading_since = Instant::now();
                    self.calm_since = self.leading_since;
                }
                was_leading = leading;
                if leading {
                    let is_due = judged.is_none_or(|at| at.elapsed() >= self.membership.failure_detection_interval);
                    if is_due {
                        judged = Some(Instant::now());
                    }
                    self.pass(is_due).await;
                } else {
                    self.observed.send_replace(None);
                }
                tokio::select! {
                    () = cancel.cancelled() => return,
                    changed = leadership.changed() => if changed.is_err() { return },
                    () = tokio::time::sleep(self.interval) => {},
                }
            }
        })
    }

    /// Observes everything once, judges which members are silent where that is due, then takes the steps that are safe now.
    async fn pass(&mut self, judges_health: bool) {
        if self.meta.read_barrier().await.is_err() {
            self.observed.send_replace(None);
            return;
        }
        let catalogue = self.catalogue.get();
        let before = self.observed.borrow().clone();
        let news = News {
            full_members: self.short.told(),
            has_working_disk: !self.has_slow_disk.load(Ordering::Relaxed),
            before: before.as_deref(),
        };
        let observation = observe::observe(&catalogue, &self.meta, &self.peers, &news).await;
        self.short.tell(observation.full_members(&catalogue));
        let observation = Arc::new(observation);
        self.observed.send_replace(Some(observation.clone()));
        if !is_calm(&catalogue) || observation.members.values().any(|answer| answer.stopping) {
            self.calm_since = Instant::now();
        }
        if judges_health {
            self.watch_health(&catalogue, &observation).await;
        }
        self.note_leaders(&catalogue, &observation).await;
        self.assign_joiners(&catalogue, &observation).await;
        self.drive_upgrade(&catalogue, &observation).await;
        self.require_tls(&catalogue, &observation).await;
        self.drive_meta(&catalogue, &observation).await;
        let (policy, observed) = (self.policy(&observation), &observation.partitions);
        let steps = next_member_steps(&catalogue, observed, &policy).into_iter();
        let steps = steps.chain(next_step(&catalogue, observed));
        let steps = steps.chain(report_diverged(&catalogue, &observation.noted_digests(), policy.now_ms));
        let steps = steps.chain(next_growth_step(&catalogue, observed, &observation.disks(), &policy));
        let meta = observation.meta_view();
        let steps = steps.chain(next_read_replica_steps(&catalogue, observed, &meta, &policy));
        for action in steps.chain(place_leaders(&catalogue, observed, &meta, &policy)) {
            self.execute(action, &observation).await;
        }
    }

    /// Logs the leaders that were elected since the last pass, all in one command, so that subscribers hear of it.
    async fn note_leaders(&self, catalogue: &Catalogue, observation: &Observation) {
        let leaders = elected_leaders(catalogue, &observation.partitions, &observation.meta_view());
        if !leaders.is_empty() {
            self.propose(Command::NoteLeaders { leaders }).await;
        }
    }

    /// One step of the meta group's own membership; a removal or a change of its leader only where there is nothing else to do.
    async fn drive_meta(&self, catalogue: &Catalogue, observation: &Observation) {
        let meta = observation.meta_view();
        let removal = || next_removal(catalogue, &observation.partitions, &meta);
        let transfer = || {
            let policy = self.policy(observation);
            follow_leaders(catalogue, &observation.partitions, &meta, &policy)
                .or_else(|| follow_the_partition(catalogue, &meta, &policy))
        };
        if let Some(action) = next_meta_step(catalogue, &meta).or_else(removal).or_else(transfer) {
            self.execute_on_meta(action).await;
        }
    }

    fn policy(&self, observation: &Observation) -> Policy {
        let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        let could_lead = |member: &MemberId| {
            let answer = observation.members.get(member);
            answer.is_some_and(|answer| !answer.stopping && !answer.disk_full && answer.unfit_ms.is_none())
        };
        let absent = self
            .catalogue
            .get()
            .members
            .keys()
            .copied()
            .filter(|member| !could_lead(member))
            .collect();
        Policy {
            now_ms: observation.now_ms(),
            leading_ms: millis(self.leading_since.elapsed()),
            replacement_after_ms: self.membership.replacement_after.map(millis),
            balance_leaders: self.membership.balance_leaders,
            gather_leaders: self.membership.gather_leaders,
            settled_after_ms: millis(self.membership.settled_after()),
            has_been_calm: (self.membership.merge_after).is_some_and(|after| self.calm_since.elapsed() >= after),
            absent,
        }
    }
}
