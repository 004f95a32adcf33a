//! Whether this member serves clients, and if not, what is missing.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use kotoba_state::meta::MemberState;

use super::Process;
use super::fitness::Impairment;
use super::runtime::MemberRuntime;

const NO_CERTIFICATE: &str = "members of this cluster speak only TLS, and this one has no certificate: set tls.dir to a folder from `kotoba cert member`";
const ENDING: &str = "this member is shutting down: use another member";
/// What a member waits for that has not found a leader of the meta group since its start.
pub const NO_MAJORITY: &str = "this member has not reached a majority of the members since its start: try another member, or start those that are missing; if their disks are lost for good, `kotoba backup create --from-disk` saves what the others hold";

impl Process {
    /// `Ok` when clients are served; else what is missing, in one line.
    pub fn ready(&self) -> Result<(), String> {
        if self.clients_cancel.is_cancelled() {
            return Err(ENDING.to_owned());
        }
        if self.members_require_tls() && self.certificates.loaded().is_none() {
            return Err(NO_CERTIFICATE.to_owned());
        }
        let running = self.running().ok_or_else(|| self.why_not_running())?;
        running.ready()
    }

    /// Returns why a load balancer should send no clients here. Unlike [`Self::ready`], this includes impairments.
    pub fn wants_clients(&self) -> Result<(), String> {
        match self.fitness.refusal() {
            Some(impairment) if self.has_substitute() => Err(impairment.refusal()),
            Some(_) | None => self.ready(),
        }
    }

    /// Returns whether this member cannot work, and its clients are better served by another one. An isolated read replica and
    /// a last resort are kept for Eventual reads.
    pub fn has_substitute(&self) -> bool {
        match self.fitness.refusal() {
            Some(Impairment::Isolated) => !self.config.is_read_replica && !self.fitness.is_last_resort(),
            Some(_) => true,
            None => false,
        }
    }
}

impl MemberRuntime {
    /// As [`Process::ready`].
    pub fn ready(&self) -> Result<(), String> {
        if self.stopping.load(Ordering::Relaxed) {
            return Err(ENDING.to_owned());
        }
        if self.gateway().is_none() {
            return Err(NO_MAJORITY.to_owned());
        }
        let catalogue = self.catalogue.get();
        let member = catalogue.members.get(&self.me).ok_or("waiting for the catalogue")?;
        match member.state {
            MemberState::Active | MemberState::Draining => {}
            MemberState::Joining if member.is_read_replica => {
                return Err("joining: this read replica is copying the graph".to_owned());
            }
            MemberState::Joining => return Err("joining: catching up with the meta group".to_owned()),
            MemberState::Removed => return Err("this member was removed from the cluster".to_owned()),
        }
        let here = |partition: &&kotoba_state::meta::Partition| catalogue.replica_on(partition.id, self.me).is_some();
        let missing = catalogue
            .partitions
            .values()
            .filter(here)
            .filter(|partition| self.partitions.get(partition.id).is_none());
        match missing.count() {
            0 => Ok(()),
            count => Err(format!("{count} local replicas are still being opened")),
        }
    }

    /// Waits until every local replica has applied what it may have served before.
    pub(super) async fn recover(&self, within: Duration) {
        let deadline = Instant::now() + within;
        for group in self.groups.list() {
            let _ = group.wait_for_recovery(deadline).await;
        }
    }
}
