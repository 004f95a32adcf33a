//! Keeps an older or a second copy of a member's data directory from taking part.
//!
//! Such a copy would vote for leaders without entries that its member has acknowledged. So each start marks the disk, and so
//! does each half minute in which the log grew: a count that rises, and a random number. The member tells each mark to all
//! others, which keep the newest. After a start it speaks with no member before the others have heard of its mark; one that knows
//! of a mark that this disk never had refuses it.
//!
//! Those that are silent are waited for no longer than a second, for a cluster has to come up with a majority: so a copy is not
//! found out while all that know of a newer mark are down. One at least has to answer, where this member is no majority by
//! itself. Members of older builds cannot tell, and count as having heard.
//!
//! A member that is moved has another address than the catalogue says. Where a process with the same disk still answers at the
//! old one, the directory is a copy of what is in use.
//!
//! On Kubernetes a member never moves to another cluster: a disk whose members are in another one was copied with its volume. Its
//! process speaks with no member, as those members may be running.

mod gate;
pub mod marks;

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use kotoba_cluster::peers::clients::{PEER_FORMAT, client_at, lazy_channel};
use kotoba_proto::v1::admin_service_client::AdminServiceClient;
use kotoba_proto::v1::{Envelope, TellMarkRequest, WhoAmIRequest};
use kotoba_state::ids::MemberId;
use kotoba_state::meta::MemberState;
use tokio::time::{Instant, sleep, timeout};
use tonic::Code;
use tracing::{info, warn};

pub use self::gate::Gate;
use self::marks::History;
use super::Process;
use super::identity::Assignment;
use super::runtime::MemberRuntime;

/// Members that have not answered by then are not waited for. They are told as soon as they answer.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);
/// A member that others reach, and that reaches none of them by the addresses it knows, learns new ones by taking part.
const ADDRESSES_ARE_OLD_AFTER: Duration = Duration::from_secs(10);
/// Between two rounds, before and after the member takes part.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(50);
const TELL_AGAIN_AFTER: Duration = Duration::from_secs(1);

/// What a process with a copy says, and does nothing else.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Copied<'a> {
    /// Another member knows of a mark that this disk never had.
    Superseded { member: MemberId, by: MemberId },
    /// The disk is in use at another address.
    InUse { member: MemberId, address: &'a str },
    /// The disk is from another cluster on Kubernetes.
    FromElsewhere {
        member: MemberId,
        from: Home<'a>,
        here: Home<'a>,
    },
    /// The member is known by another disk.
    OtherDisk {
        member: MemberId,
        disk_id: &'a str,
        known: &'a str,
    },
}

impl std::fmt::Display for Copied<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Copied::Superseded { member, by } => write!(
                out,
                "this data directory is an older or a second copy of the directory of member {member}: member {by} \
                 has seen a later start from another copy, so acknowledged writes may be missing here. Start the \
                 member from that other copy. If it is lost, and a majority of the other members is healthy, stop \
                 this process, empty its data directory, and start it again to join as a new member. Do this for one \
                 member at a time"
            ),
            Copied::OtherDisk { member, disk_id, known } => write!(
                out,
                "identity.json in this data directory names disk {disk_id}, and the disk of member {member} is {known}: was the \
                 file changed, or copied from elsewhere? write {known} there again, then start this process again"
            ),
            Copied::FromElsewhere { member, from, here } => write!(
                out,
                "this disk is a copy of member {member}'s of {from}, and this process is of {here}: it takes no part, or it would \
                 take that member's place; give it an empty disk, or start the copied disks under that name and namespace while \
                 the original is gone"
            ),
            Copied::InUse { member, address } => write!(
                out,
                "this data directory is a copy of member {member}'s, which runs at {address}; to move that member, stop it \
                 there, then start this process again; to add a member, start this process with an empty data directory"
            ),
        }
    }
}

/// The cluster on Kubernetes that a member's address names: `POD.CLUSTER-peers.NAMESPACE.svc`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Home<'a> {
    cluster: &'a str,
    namespace: &'a str,
}

impl<'a> Home<'a> {
    /// None where the address is not one of a pod.
    fn of(address: &'a str) -> Option<Self> {
        let (host, _) = address.rsplit_once(':')?;
        let mut labels = host.split('.').skip(1);
        let cluster = labels.next()?.strip_suffix("-peers")?;
        let namespace = labels.next()?;
        (labels.next() == Some("svc")).then_some(Home { cluster, namespace })
    }
}

impl std::fmt::Display for Home<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "cluster {} in namespace {}", self.cluster, self.namespace)
    }
}

/// Why the member of this disk takes no part at this address, where it was with others at those.
pub(super) fn why_from_elsewhere<'a>(
    member: MemberId,
    before: impl IntoIterator<Item = &'a str>,
    here: &'a str,
) -> Option<String> {
    let here = Home::of(here)?;
    let from = before.into_iter().filter_map(Home::of).find(|home| *home != here)?;
    Some(Copied::FromElsewhere { member, from, here }.to_string())
}

/// What another member makes of this one's mark.
enum Reply {
    /// It has heard, or is of a build that cannot tell.
    Heard,
    Silent,
    /// It knows of a mark that this disk never had.
    Superseded,
}

/// Marks the disk, tells the others, and lets the member take part once they have heard. Then it goes on telling, until
/// cancelled or refused.
pub(super) async fn watch(process: Arc<Process>, running: Arc<MemberRuntime>, assignment: Assignment) {
    let watcher = Watcher {
        process,
        running,
        assignment,
        heard: BTreeSet::new(),
        began: Instant::now(),
    };
    let cancel = watcher.process.member_cancel.clone();
    cancel.run_until_cancelled_owned(watcher.run()).await;
}

struct Watcher {
    process: Arc<Process>,
    running: Arc<MemberRuntime>,
    assignment: Assignment,
    /// Members that have heard of the newest mark.
    heard: BTreeSet<MemberId>,
    began: Instant,
}

impl Watcher {
    async fn run(mut self) {
        let Err(reason) = self.watch().await;
        self.process.refuse(reason);
    }

    /// Ends with the reason to refuse this disk.
    async fn watch(&mut self) -> Result<Infallible, String> {
        self.check_disk().await?;
        self.mark().await;
        while !self.tell_others().await? {
            tokio::select! {
                () = self.process.asked.notified() => {}
                () = sleep(ASK_AGAIN_AFTER) => {}
            }
        }
        self.process.gate.open();
        let (mut marked_at, mut logged) = (Instant::now(), self.logged());
        loop {
            sleep(TELL_AGAIN_AFTER).await;
            if marked_at.elapsed() >= self.process.config.mark_every {
                // One that no member has heard of is not followed by another: a copy must not get ahead of its original by itself.
                if !self.heard.is_empty() && self.logged() != logged {
                    self.mark().await;
                }
                // All are told again: one may be of a newer build now.
                self.heard.clear();
                (marked_at, logged) = (Instant::now(), self.logged());
            }
            self.tell_others().await?;
        }
    }

    /// What has been logged since the start.
    fn logged(&self) -> u64 {
        self.running.groups.counts().log_bytes
    }

    /// A full disk may not take the mark; its member then goes by the last one.
    async fn mark(&self) {
        let marks = self.process.marks.clone();
        let mark = move || {
            let mut marks = marks.lock().unwrap_or_else(PoisonError::into_inner);
            marks.mark(rand::random())
        };
        match tokio::task::spawn_blocking(mark).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => {
                warn!(%error, "this disk cannot be marked: a copy of it that is started later may not be found out")
            }
            Err(panic) => warn!(error = %panic, "this disk cannot be marked"),
        }
    }

    fn others(&self) -> BTreeMap<MemberId, String> {
        let catalogue = self.running.catalogue.get();
        let current = catalogue
            .members
            .values()
            .filter(|member| member.state != MemberState::Removed);
        let mut others: BTreeMap<_, _> = current.map(|member| (member.id, member.peer_address.clone())).collect();
        if others.is_empty() {
            let first = self.assignment.peers.iter();
            others = first.map(|peer| (peer.member, peer.address.clone())).collect();
        }
        others.remove(&self.running.me);
        others
    }

    /// Tells those that have not heard yet; says whether enough have for this member to take part, and fails where one refuses
    /// this disk.
    async fn tell_others(&mut self) -> Result<bool, String> {
        let others = self.others();
        let own = {
            let marks = self.process.marks.lock().unwrap_or_else(PoisonError::into_inner);
            marks.own().clone()
        };
        let left = others.iter().filter(|(member, _)| !self.heard.contains(member));
        let told = left.map(|(member, address)| {
            let told = self.tell_one(*member, address, &own);
            async move { (*member, told.await) }
        });
        let replies = join_all(told).await;
        for (by, reply) in replies {
            match reply {
                Reply::Heard => drop(self.heard.insert(by)),
                Reply::Silent => {}
                Reply::Superseded => {
                    let member = self.running.me;
                    return Err(Copied::Superseded { member, by }.to_string());
                }
            }
        }
        Ok(self.may_take_part(&others))
    }

    async fn tell_one(&self, member: MemberId, address: &str, own: &History) -> Reply {
        if self.process.gate.is_cut(self.running.me, member) {
            return Reply::Silent;
        }
        let request = TellMarkRequest {
            envelope: Some(Envelope {
                cluster_id: self.running.cluster_id.clone(),
                from_member_id: self.running.me.0,
                to_member_id: member.0,
                format: PEER_FORMAT,
            }),
            count: own.count,
            numbers: own.numbers.clone(),
        };
        let Ok(mut client) = client_at(&self.process.connector, address, ANSWER_WITHIN) else {
            return Reply::Silent;
        };
        match timeout(ANSWER_WITHIN, client.tell_mark(request)).await {
            Ok(Ok(answer)) if answer.get_ref().superseded => Reply::Superseded,
            Ok(Ok(_)) => Reply::Heard,
            Ok(Err(status)) if status.code() == Code::Unimplemented => Reply::Heard,
            Ok(Err(_)) | Err(_) => Reply::Silent,
        }
    }

    fn may_take_part(&self, others: &BTreeMap<MemberId, String>) -> bool {
        let catalogue = self.running.catalogue.get();
        let mut awaited = others.keys().filter(|member| !catalogue.is_read_replica(**member));
        if awaited.all(|member| self.heard.contains(member)) {
            return true;
        }
        let waited = self.began.elapsed();
        let is_alone = !catalogue.members.is_empty()
            && !catalogue
                .members
                .values()
                .any(|member| member.meta_voter && member.id != self.running.me);
        let was_tried = self.process.gate.was_tried();
        let suffices = is_alone || !self.heard.is_empty() || (was_tried && waited >= ADDRESSES_ARE_OLD_AFTER);
        suffices && waited >= ANSWER_WITHIN
    }

    /// An error where the catalogue here speaks against this disk; it may be older, but what it says of disks holds for ever.
    async fn check_disk(&self) -> Result<(), String> {
        let member = self.running.me;
        let Some(known) = self.running.catalogue.get().members.get(&member).cloned() else {
            return Ok(());
        };
        let disk_id = self.process.disk_id();
        if disk_id != known.disk_id {
            let (disk_id, known) = (disk_id.as_str(), known.disk_id.as_str());
            return Err(Copied::OtherDisk { member, disk_id, known }.to_string());
        }
        let here = &self.process.config.peer_advertise;
        if let Some(reason) = why_from_elsewhere(member, [known.peer_address.as_str()], here) {
            return Err(reason);
        }
        match self.where_in_use(known.peer_address).await.as_deref() {
            Some(address) => Err(Copied::InUse { member, address }.to_string()),
            None => Ok(()),
        }
    }

    /// The address at which another process uses this very disk; `before` is that of the last start.
    async fn where_in_use(&self, before: String) -> Option<String> {
        let here = &self.process.config.peer_advertise;
        if before == *here {
            return None;
        }
        let channel = lazy_channel(&self.process.connector, &before, ANSWER_WITHIN).ok()?;
        let mut client = AdminServiceClient::new(channel);
        let answer = timeout(ANSWER_WITHIN, client.who_am_i(WhoAmIRequest {}))
            .await
            .ok()?
            .ok()?;
        let answer = answer.into_inner();
        info!(before, here, "this member has moved");
        // Under both addresses it may be this process that answers.
        (answer.disk_id == self.process.disk_id() && answer.peer_address != *here).then_some(before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HERE: &str = "g-1.g-peers.prod.svc:7690";

    fn why(before: &[&str], here: &str) -> Option<String> {
        why_from_elsewhere(MemberId(2), before.iter().copied(), here)
    }

    #[test]
    fn a_disk_from_another_namespace_or_cluster_is_refused() {
        for from in [
            "g-0.g-peers.test.svc:7690",
            "h-0.h-peers.prod.svc:7690",
            "g-0.g-peers.test.svc.cluster.local:7690",
        ] {
            let told = why(&["g-2.g-peers.prod.svc:7690", from], HERE).unwrap();
            assert!(told.contains("member 2's of cluster"), "{told}");
        }
    }

    #[test]
    fn a_disk_that_stays_in_its_cluster_is_taken_wherever_its_process_runs() {
        assert_eq!(why(&["g-2.g-peers.prod.svc:7690"], HERE), None);
        assert_eq!(why(&["g-2.g-peers.prod.svc.cluster.local:7690"], HERE), None);
        assert_eq!(why(&[], HERE), None);
        for elsewhere in ["127.0.0.1:7690", "[::1]:7690", "db-1.example.org:7690", "db-1:7690"] {
            assert_eq!(why(&[elsewhere], HERE), None);
            assert_eq!(why(&["g-2.g-peers.prod.svc:7690"], elsewhere), None);
        }
    }
}
