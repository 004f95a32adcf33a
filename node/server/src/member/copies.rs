//! Keeps a disk that does not belong with those of the other members from taking part.
//!
//! An older copy of a disk would vote for leaders without entries that its member has acknowledged. So each start marks the
//! disk with a count that rises, a random number, and the end of the log. After a start, a member exchanges no message of Raft
//! before it has compared its disk with the others: each side checks the other's marks against the last mark and the last
//! position of the log that it has seen of it. docs/design/replication.md has the cases.
//!
//! Members that are silent are waited for no longer than a second, because a cluster has to come up with a majority. One at
//! least has to answer, unless this member is a majority by itself.

mod gate;
mod hearing;
pub mod log_ends;
pub mod marks;
mod refusal;
mod repair;
mod volume;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use futures::future::join_all;
use kotoba_cluster::peers::clients::client_at;
use kotoba_proto::v1::peer_service_client::PeerServiceClient;
use kotoba_proto::v1::{DiskDescription, TellMarkRequest};
use kotoba_state::ids::MemberId;
use kotoba_state::meta::MemberState;
use tokio::time::{Instant, sleep, timeout};
use tonic::Code;
use tonic::transport::Channel;
use tracing::warn;

pub use self::gate::Gate;
pub use self::hearing::Hearing;
use self::marks::History;
pub use self::refusal::Copied;
pub(super) use self::refusal::why_from_elsewhere;
pub(super) use self::volume::switch_jobs_off_after_copy;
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

/// The result of comparing this disk with that of another member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Comparison {
    /// The disks belong together, or the other member is of a release that cannot tell.
    Matching,
    Silent,
    /// This disk lacks what the other member has seen of it.
    OwnIsOlder,
    /// The other disk is an older copy, and its member does not vote.
    OtherAbstains,
    /// The other disk is an older copy, and its member still votes.
    OtherIsOlder {
        has_served: bool,
    },
}

/// Marks the disk, compares it with the others, and lets the member take part if they belong together. It then compares the disk
/// with the members that return, until it is cancelled or refused.
pub(super) async fn watch(process: Arc<Process>, running: Arc<MemberRuntime>, assignment: Assignment) {
    let watcher = Watcher {
        process,
        running,
        assignment,
        began: Instant::now(),
        has_met_earlier_release: AtomicBool::new(false),
    };
    let Some(Err(reason)) = watcher.process.member_cancel.run_until_cancelled(watcher.watch()).await else {
        return;
    };
    watcher.process.refuse(reason);
}

struct Watcher {
    process: Arc<Process>,
    running: Arc<MemberRuntime>,
    assignment: Assignment,
    began: Instant,
    /// In the last round of a repair, a member did not know the call.
    has_met_earlier_release: AtomicBool,
}

impl Watcher {
    /// Ends with the reason to refuse this disk.
    async fn watch(&self) -> Result<Infallible, String> {
        self.check_disk().await?;
        self.mark().await;
        if self.process.has_older_disk().await || self.is_found_older_at_start().await? {
            self.repair().await?;
        }
        self.process.gate.open();
        self.process.fitness.set_copied_disk(None);
        while !self.is_found_older(&self.compare_with_others().await).await? {
            sleep(TELL_AGAIN_AFTER).await;
        }
        // Its replicas may lead or have votes under way, so the repair needs a new start.
        self.process.end_with(
            "a member that was unreachable at the start has shown that this disk is an older copy; \
             start this member again, which repairs it"
                .to_owned(),
        );
        std::future::pending().await
    }

    /// A full disk may not take the mark; its member then goes by the last one.
    async fn mark(&self) {
        let positions = self.running.groups.log_positions();
        let frame = positions.frame_at_start();
        if let Err(error) = self
            .process
            .with_marks(move |marks| marks.mark(rand::random(), frame))
            .await
        {
            warn!(%error, "this disk cannot be marked: a copy of it that is started later may not be found out");
        }
        positions.set_start(self.process.with_marks(|marks| marks.own().count).await);
        self.process.hearing.note_own_mark();
    }

    /// Compares the disk until the member may take part, or the disk is known to be an older copy.
    async fn is_found_older_at_start(&self) -> Result<bool, String> {
        loop {
            let compared = self.compare_with_others().await;
            if self.is_found_older(&compared).await? {
                return Ok(true);
            }
            let must_wait = compared
                .values()
                .any(|one| matches!(one, Comparison::OtherIsOlder { .. }));
            if !must_wait && self.has_heard_enough() {
                return Ok(false);
            }
            let explanation = why_newer_disk_waits(&compared).filter(|_| self.began.elapsed() > 2 * ANSWER_WITHIN);
            let pause = if explanation.is_some() {
                TELL_AGAIN_AFTER
            } else {
                ASK_AGAIN_AFTER
            };
            self.process.fitness.set_copied_disk(explanation);
            sleep(pause).await;
        }
    }

    /// Notes on the disk that it is an older copy, if a comparison says so. A later start may find no member that knows it.
    async fn is_found_older(&self, compared: &BTreeMap<MemberId, Comparison>) -> Result<bool, String> {
        let Some((by, _)) = compared.iter().find(|(_, one)| **one == Comparison::OwnIsOlder) else {
            return Ok(false);
        };
        warn!(%by, "another member has seen writes on this disk that are missing now");
        self.change_marks(|marks| marks.set_older(true)).await?;
        Ok(true)
    }

    async fn change_marks(
        &self,
        change: impl FnOnce(&mut marks::Marks) -> std::io::Result<()> + Send + 'static,
    ) -> Result<(), String> {
        self.process.with_marks(change).await.map_err(|error| {
            format!(
                "this data directory is an older copy, and cannot be repaired because marks.json cannot be written \
                 ({error}): make room on the disk, then start this process again"
            )
        })
    }

    /// Returns the peer addresses of the other members.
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

    /// Returns a client that does not pass the gate.
    fn client_of(&self, member: MemberId, address: &str) -> Option<PeerServiceClient<Channel>> {
        if self.process.gate.is_cut(self.running.me, member) {
            return None;
        }
        client_at(&self.process.connector, address, ANSWER_WITHIN).ok()
    }

    /// Leaves out the members whose disks have matched since their last start.
    async fn compare_with_others(&self) -> BTreeMap<MemberId, Comparison> {
        let hearing = &self.process.hearing;
        let mut others = self.others();
        others.retain(|member, _| !hearing.has_matched(*member));
        let comparisons = others.iter().map(|(member, address)| async move {
            let comparison = self.compare_with(*member, address).await.unwrap_or(Comparison::Silent);
            (*member, comparison)
        });
        join_all(comparisons).await.into_iter().collect()
    }

    async fn compare_with(&self, member: MemberId, address: &str) -> Option<Comparison> {
        let mut client = self.client_of(member, address)?;
        let own = self.process.with_marks(|marks| marks.own().clone()).await;
        let request = TellMarkRequest {
            envelope: self.running.peers.envelope(member),
            count: own.count,
            numbers: own.numbers,
            frames_at_starts: own.frames_at_starts.into_iter().collect(),
        };
        let answer = match timeout(ANSWER_WITHIN, client.tell_mark(request)).await.ok()? {
            Ok(answer) => answer.into_inner(),
            Err(status) if status.code() == Code::Unimplemented => Default::default(),
            Err(_) => return None,
        };
        if answer.disk.as_ref().is_none_or(|disk| disk.has_served) {
            self.process.hearing.note_serving_member();
        }
        let Some(disk) = answer.disk else {
            if answer.superseded {
                return Some(Comparison::OwnIsOlder);
            }
            self.process.hearing.note_match(member, None);
            return Some(Comparison::Matching);
        };
        let comparison = self.judge(member, answer.superseded, &disk).await;
        if comparison == Comparison::Matching {
            self.process.hearing.note_match(member, Some(disk.count));
        }
        Some(comparison)
    }

    async fn judge(&self, member: MemberId, is_superseded: bool, disk: &DiskDescription) -> Comparison {
        // A cluster that has continued is not stopped for a member that returns with lost writes, or for a read replica. That
        // member stays out instead.
        let prevails = disk.read_replica || self.running.has_gateway() && !disk.has_served;
        if is_superseded {
            return if prevails {
                Comparison::Silent
            } else {
                Comparison::OwnIsOlder
            };
        }
        if disk.is_older {
            return Comparison::OtherAbstains;
        }
        let told = History {
            count: disk.count,
            numbers: disk.numbers.clone(),
            frames_at_starts: disk.frames_at_starts.clone().into_iter().collect(),
        };
        let seen = self.running.groups.log_positions().of(member);
        let is_older = self
            .process
            .with_marks(move |marks| marks.is_superseded(member, &told, seen));
        if is_older.await && !disk.read_replica {
            let has_served = disk.has_served;
            return Comparison::OtherIsOlder { has_served };
        }
        Comparison::Matching
    }

    fn has_heard_enough(&self) -> bool {
        let catalogue = self.running.catalogue.get();
        let others = self.others();
        let has_matched = |member: &MemberId| self.process.hearing.has_matched(*member);
        let mut awaited = others.keys().filter(|member| !catalogue.is_read_replica(**member));
        if awaited.all(has_matched) {
            return true;
        }
        let waited = self.began.elapsed();
        let is_alone = !catalogue.members.is_empty()
            && !catalogue
                .members
                .values()
                .any(|member| member.meta_voter && member.id != self.running.me);
        let was_tried = self.process.gate.was_tried();
        let suffices = is_alone || others.keys().any(has_matched) || (was_tried && waited >= ADDRESSES_ARE_OLD_AFTER);
        suffices && waited >= ANSWER_WITHIN
    }
}

/// Explains why a member whose own disk is in order does not take part.
fn why_newer_disk_waits(compared: &BTreeMap<MemberId, Comparison>) -> Option<String> {
    let members_with = |wanted: Comparison| {
        let members = compared.iter().filter(|(_, one)| **one == wanted);
        Some(named(members.map(|(member, _)| *member))).filter(|names| !names.is_empty())
    };
    let continued = members_with(Comparison::OtherIsOlder { has_served: true }).map(|members| {
        format!(
            "its disk holds writes that may be missing in the cluster, because {members} continued from an older copy. \
             To save these writes, stop this process and run `kotoba backup create --from-disk` on its data directory. \
             Then empty the directory, and start the process again to join as a new member"
        )
    });
    continued.or_else(|| {
        let members = members_with(Comparison::OtherAbstains)?;
        Some(format!(
            "its disk is from a later moment than that of {members}. {}",
            repair::RESCUE
        ))
    })
}

fn named(members: impl IntoIterator<Item = MemberId>) -> String {
    Vec::from_iter(members.into_iter().map(|member| format!("member {member}"))).join(" and ")
}
