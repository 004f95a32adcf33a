//! The repair of a member whose disk is an older copy. Its replicas keep their ids, and catch up as after any absence.
//!
//! 1. The member stays silent until each of its groups has a leader without it, on which all other voters agree.
//! 2. It follows these leaders, but takes no part in elections.
//! 3. It votes again when it has applied all that those leaders had. That includes every entry that it ever acknowledged and
//!    that can still be committed.
//!
//! The mark that the disk is older stays on it until the end, so a repair that is interrupted begins again.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::join_all;
use kotoba_proto::v1::GetLogEndsRequest;
use kotoba_state::ids::{GroupId, MemberId};
use tokio::time::{sleep, timeout};
use tonic::Code;
use tracing::info;

use super::log_ends::{Answers, Obstacle};
use super::{ANSWER_WITHIN, Copied, Watcher};

const ASK_AGAIN_AFTER: Duration = Duration::from_millis(500);

pub const RESCUE: &str = "If members are down, start them. If the disks are snapshots from different moments, they cannot \
     serve together: stop all members, and rescue the graph with `kotoba backup create --from-disk`";
const EARLIER_RELEASE: &str = "other members run release 0.4.0 or an earlier one. If a majority of them is healthy, stop \
     this process, empty its data directory, and start it again to join as a new member";
const CATCHING_UP: &str = "its disk is an older copy. It catches up from the other members by itself, and does not vote \
     until then";

/// The peer addresses of the other members. The answers add those that the old catalogue here lacks.
type Addresses = BTreeMap<MemberId, String>;
/// For each group, the index up to which the replica here has to apply the log.
type Targets = BTreeMap<GroupId, u64>;

impl Watcher {
    /// Returns when the member votes again. The error is the reason to refuse the disk.
    pub(super) async fn repair(&self) -> Result<(), String> {
        let mut addresses = self.others();
        let answers = self.wait_for_leaders(&mut addresses).await?;
        let own_groups = answers.leaders().into_iter().filter(|(_, end)| end.includes_caller);
        let targets = own_groups.map(|(group, end)| (group, end.last_log_index)).collect();
        let seen_count = answers
            .0
            .values()
            .map(|answer| answer.start_of_caller)
            .fold(0, u64::max);
        self.change_marks(move |marks| marks.mark_for_repair(rand::random(), seen_count))
            .await?;
        let start = self.process.with_marks(|marks| marks.own().count).await;
        self.running.groups.log_positions().set_start(start);
        self.process.hearing.forget_matches();
        self.process.fitness.set_copied_disk(Some(CATCHING_UP.to_owned()));
        self.process.gate.open();
        self.catch_up(targets, &mut addresses).await;
        self.change_marks(|marks| marks.set_older(false)).await?;
        self.running.groups.resume_voting();
        info!("the older disk has caught up, and its member votes again");
        Ok(())
    }

    async fn wait_for_leaders(&self, addresses: &mut Addresses) -> Result<Answers, String> {
        let me = self.running.me;
        loop {
            let answers = self.ask_others(addresses).await;
            let known_address = answers.of_meta_leader().and_then(|answer| answer.addresses.get(&me.0));
            if let Some(address) = known_address.filter(|address| **address != self.process.config.peer_advertise) {
                return Err(Copied::Superseded { member: me, address }.to_string());
            }
            let obstacle = match answers.leaders_to_follow(me) {
                Ok(leaders) => {
                    self.running.groups.abstain(&leaders);
                    return Ok(answers);
                }
                Err(_) if self.has_met_earlier_release.load(Ordering::Relaxed) => EARLIER_RELEASE.to_owned(),
                Err(Obstacle::NoLeader(GroupId::Meta)) => format!("the other members have no majority. {RESCUE}"),
                Err(Obstacle::NoLeader(GroupId::Partition(id))) => {
                    format!("partition {id} has no leader without it. {RESCUE}")
                }
                Err(Obstacle::Voter(member)) => format!("member {member} does not answer. Start that member"),
            };
            let text = format!("its disk is an older copy, which cannot be repaired while {obstacle}");
            self.process.fitness.set_copied_disk(Some(text));
            sleep(ASK_AGAIN_AFTER).await;
        }
    }

    async fn catch_up(&self, mut targets: Targets, addresses: &mut Addresses) {
        while !targets.is_empty() {
            sleep(ASK_AGAIN_AFTER).await;
            let answers = self.ask_others(addresses).await;
            let leaders = answers.leaders();
            let groups = answers.groups_of_caller();
            targets.retain(|group, target| {
                let has_left = match leaders.get(group) {
                    Some(leader) => {
                        // A later leader may have dropped entries that were never committed.
                        *target = leader.last_log_index.min(*target);
                        !leader.includes_caller
                    }
                    // It has been split, or its replica here has moved away.
                    None => groups.as_ref().is_some_and(|groups| !groups.contains(group)),
                };
                let applied = self.running.groups.get(*group).map(|local| local.applied_index());
                !has_left && applied < Some(*target)
            });
        }
    }

    /// Does not return if the member was removed from its cluster.
    async fn ask_others(&self, addresses: &mut Addresses) -> Answers {
        self.has_met_earlier_release.store(false, Ordering::Relaxed);
        let asked = addresses.iter().map(|(member, address)| async move {
            let request = GetLogEndsRequest {
                envelope: self.running.peers.envelope(*member),
            };
            let mut client = self.client_of(*member, address)?;
            let answer = timeout(ANSWER_WITHIN, client.get_log_ends(request)).await.ok()?;
            // A member with access control refuses a call that it does not know.
            let codes = [Code::Unimplemented, Code::PermissionDenied];
            if answer.as_ref().is_err_and(|status| codes.contains(&status.code())) {
                self.has_met_earlier_release.store(true, Ordering::Relaxed);
            }
            Some((*member, answer.ok()?.into_inner()))
        });
        let answers = Answers(join_all(asked).await.into_iter().flatten().collect());
        if answers.0.values().any(|answer| answer.caller_is_removed) {
            self.process.fitness.set_copied_disk(None);
            // The removal cancels this task.
            let process = self.process.clone();
            tokio::spawn(async move { process.remove().await });
            std::future::pending::<()>().await;
        }
        for answer in answers.0.values().chain(answers.of_meta_leader()) {
            let known = answer.addresses.iter();
            addresses.extend(known.map(|(member, address)| (MemberId(*member), address.clone())));
        }
        addresses.remove(&self.running.me);
        answers
    }
}
