//! Makes a change of rights hold on every member by the time its command returns.
//!
//! A member judges requests by its own copy of the catalogue. It relies on that copy for a commit or a Strong read only while it
//! holds a lease: the meta leader has confirmed, less than a second ago, that the copy has the current rights. A command
//! that changes rights returns when all members have applied it, or else when the leases of the others have ended.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use kotoba_proto::v1::pass_on_request::Call;
use kotoba_proto::v1::pass_on_response::Answer;
use kotoba_proto::v1::{AwaitCatalogueRequest, RightsRevision, TakeTimestampsRequest};
use kotoba_raft::Suspensions;
use kotoba_state::ids::MemberId;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

use super::client::{MetaClient, MetaError};
use super::local::LocalCatalogue;
use crate::peers::clients::PeerClients;

/// A busy member renews its lease twice in this time. A change of rights takes this long while a member is down.
const LEASE: Duration = Duration::from_secs(1);
/// The longest wait for other members. It exceeds the lease, because clocks run at slightly different rates.
const LEASES_END_WITHIN: Duration = Duration::from_millis(1_100);
/// A request waits as long for the lease as it would for a timestamp.
const RENEWED_WITHIN: Duration = Duration::from_secs(8);

/// The time for which this member may rely on the rights in its copy of the catalogue.
pub(super) struct RightsLease {
    /// The length of a lease, which is zero if the member must not rely on its clock.
    length: Duration,
    /// The time at which the last successful renewal began.
    confirmed_at: Mutex<Option<Instant>>,
    /// One request renews the lease for all that wait.
    renewal: tokio::sync::Mutex<()>,
    suspensions: Suspensions,
}

impl RightsLease {
    pub fn new(relies_on_clock: bool) -> Self {
        RightsLease {
            length: if relies_on_clock { LEASE } else { Duration::ZERO },
            confirmed_at: Mutex::default(),
            renewal: tokio::sync::Mutex::default(),
            suspensions: Suspensions::default(),
        }
    }

    /// Returns whether the lease lasts for at least half its length after a time.
    fn is_fresh_at(&self, time: Instant) -> bool {
        self.covers(time + self.length / 2)
    }

    fn covers(&self, time: Instant) -> bool {
        let confirmed_at = *self.confirmed_at.lock().unwrap_or_else(PoisonError::into_inner);
        confirmed_at.is_some_and(|confirmed_at| {
            time < confirmed_at + self.length && self.suspensions.last_resume() < Some(confirmed_at)
        })
    }
}

impl MetaClient {
    /// Returns whether the local catalogue has every change of rights whose command has returned, and will for a while.
    pub fn has_fresh_rights(&self) -> bool {
        self.rights.is_fresh_at(Instant::now())
    }

    /// Waits until the local catalogue has every change of rights whose command returned before this call.
    pub async fn confirm_rights(&self) -> Result<(), MetaError> {
        let began = Instant::now();
        if self.rights.is_fresh_at(began) {
            return Ok(());
        }
        // One request renews a lease that is about to end, so that the others need not wait.
        if self.rights.covers(began) && self.rights.renewal.try_lock().is_err() {
            return Ok(());
        }
        let renewed = Box::pin(timeout(RENEWED_WITHIN, async {
            let _turn = self.rights.renewal.lock().await;
            if !self.rights.is_fresh_at(began) {
                self.renew_rights().await;
            }
        }));
        match self.peers.isolation.unless_isolated(Duration::ZERO, renewed).await {
            Some(Ok(())) => Ok(()),
            Some(Err(_)) => Err(MetaError::NoLeader(RENEWED_WITHIN)),
            None => Err(MetaError::Isolated),
        }
    }

    /// Returns the rights that this member knows. The caller must have proved that the member leads the meta group.
    pub async fn rights_revision(&self) -> RightsRevision {
        let index = *self.meta.applied().borrow();
        let mut revision = RightsRevision {
            index,
            ..RightsRevision::default()
        };
        if await_index(&self.catalogue, index).await {
            revision.digest = self.catalogue.get().access.digest().to_vec().into();
        }
        revision
    }

    async fn renew_rights(&self) {
        let mut search = None;
        loop {
            for member in self.candidates() {
                // A suspension that is first noticed after this renewal would void it.
                self.rights.suspensions.last_resume();
                let asked_at = Instant::now();
                if let Some(revision) = self.ask_for_rights(member).await
                    && self.reaches_rights(&revision).await
                {
                    *self.rights.confirmed_at.lock().unwrap_or_else(PoisonError::into_inner) = Some(asked_at);
                    return;
                }
            }
            search.get_or_insert_with(|| self.search()).pause().await;
        }
    }

    /// Returns none unless the member leads the meta group.
    async fn ask_for_rights(&self, member: MemberId) -> Option<RightsRevision> {
        let peers = &self.peers;
        if member == peers.me() {
            self.meta.lease_barrier().await.ok()?;
            return Some(self.rights_revision().await);
        }
        // The request for a timestamp makes the leader prove that it leads, and is relayed if the link to it is cut.
        let request = TakeTimestampsRequest {
            envelope: peers.envelope(member),
            count: 1,
            to_read: true,
            wants_rights: true,
            ..TakeTimestampsRequest::default()
        };
        match peers.ask(member, Call::TakeTimestamps(request)).await {
            Ok(Answer::TakeTimestamps(taken)) => Some(taken.rights.unwrap_or_default()),
            Ok(_) | Err(_) => None,
        }
    }

    /// A member whose link to the meta leader is cut gets no new entries. It continues to serve while the rights stay the same.
    async fn reaches_rights(&self, revision: &RightsRevision) -> bool {
        self.catalogue.get().access.digest() == revision.digest[..]
            || await_index(&self.catalogue, revision.index).await
    }
}

/// Returns whether a catalogue has come to contain an entry of the meta log, within the time of a lease.
pub async fn await_index(catalogue: &LocalCatalogue, index: u64) -> bool {
    let deadline = std::time::Instant::now() + LEASES_END_WITHIN;
    catalogue.wait_for_index(index, deadline).await
}

/// Waits until no member can rely on the rights from before a committed entry of the meta log.
pub(super) async fn await_all_members(peers: &Arc<PeerClients>, catalogue: &LocalCatalogue, index: u64) {
    let leases_end = Instant::now() + LEASES_END_WITHIN;
    let have_applied = async {
        // Until then, the local catalogue may lack a member that has just joined.
        if !await_index(catalogue, index).await {
            return false;
        }
        let others = Vec::from_iter(catalogue.get().current_members().filter(|member| *member != peers.me()));
        let asked = others.into_iter().map(|member| {
            let envelope = peers.envelope(member);
            peers.call(member, move |mut client| async move {
                client.await_catalogue(AwaitCatalogueRequest { envelope, index }).await
            })
        });
        join_all(asked).await.iter().all(Result::is_ok)
    };
    if timeout_at(leases_end, have_applied).await != Ok(true) {
        sleep_until(leases_end).await;
    }
}
