//! The requests of an administrator. They run in the background, and may fail or be refused.

use std::time::Duration;

use kotoba_proto::v1::scale_request::PartitionCount;
use kotoba_proto::v1::{RebalanceRequest, ScaleRequest};
use kotoba_simulator::{elapsed, trace};
use kotoba_state::meta::MemberState;
use rand::seq::IndexedRandom;
use tokio::time::{sleep, timeout};

use super::{Effect, Events, any, up_to};

const MAX_JOINS: usize = 2;
const MAX_PARTITIONS: u32 = 8;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// A new member has usually joined after this time.
const TIME_TO_JOIN: Duration = Duration::from_secs(3);
/// The first partitions have usually been split after this time.
const TIME_TO_SPLIT: Duration = Duration::from_secs(2);
const LATENCY_DURING_SPLITS: Duration = Duration::from_millis(60);

impl Events {
    /// Adds a member, unless there are enough, and starts a rebalance.
    pub(super) fn join(&mut self) {
        let mut admin = self.cluster.admin(any(&self.cluster.started()));
        if self.cluster.numbers().len() < self.founders + MAX_JOINS {
            let member = self.cluster.new_place();
            self.name_peers(member);
            self.restarts.insert(member, elapsed());
        }
        self.request("rebalance", async move {
            sleep(TIME_TO_JOIN).await;
            admin.rebalance(RebalanceRequest { dry_run: false }).await?;
            Ok(None)
        });
    }

    /// These members join in the first half minute, and the cluster decides by itself how it grows.
    pub fn plan_newcomers(&mut self, count: u64) {
        for _ in 0..count {
            let member = self.cluster.new_place();
            self.name_peers(member);
            self.restarts.insert(member, elapsed() + up_to(Duration::from_secs(30)));
        }
    }

    /// A member with an empty disk joins through its peers.
    pub(super) fn name_peers(&mut self, member: u64) {
        let founders = 1..=self.founders as u64;
        let peers = founders.map(|founder| self.cluster.peer_address(founder)).collect();
        self.cluster.options(member).peers = peers;
    }

    pub(super) fn drain(&mut self, member: u64) {
        let Some(running) = self.cluster.host(member).process.started() else {
            return;
        };
        // A member that is still joining may always leave, even if it was to replace a lost disk.
        let state = running.catalogue.get().members.get(&running.me).map(|own| own.state);
        if self.has_lost_disk && state != Some(MemberState::Active) {
            return;
        }
        let id = running.me.0;
        let client = self.cluster.client();
        self.request("drain", async move {
            client.leave_cluster(id).await?;
            Ok(None)
        });
    }

    /// Asks the newcomers to leave again. A request that has failed can be repeated.
    pub fn remove_newcomers(&mut self) {
        for member in self.cluster.started() {
            if member > self.founders as u64 && !self.cluster.host(member).process.is_removed() {
                self.drain(member);
            }
        }
    }

    pub(super) fn split(&mut self, member: u64) {
        let count = self.split_count();
        self.change_partitions(member, vec![count]);
    }

    /// Merges all partitions that have come from splits, or half of them. If there are none, they are split first.
    pub(super) fn merge(&mut self, member: u64) {
        let split = self.split_count();
        let merged = any(&[self.founding_partitions, split / 2]);
        self.change_partitions(member, vec![split, merged]);
    }

    fn split_count(&self) -> u32 {
        let counts = [2, 4, 8].map(|factor| factor * self.founding_partitions);
        any(&Vec::from_iter(
            counts.into_iter().filter(|count| *count <= MAX_PARTITIONS),
        ))
    }

    /// Asks for each number when the cluster has reached the one before, or has taken too long for that.
    fn change_partitions(&mut self, member: u64, counts: Vec<u32>) {
        let duration = TIME_TO_SPLIT * counts.len() as u32;
        self.clients.keep_busy(duration);
        // The intents of a distant coordinator last long enough to meet the end of a split or a merge.
        let repair = self.delay_links(member, || up_to(LATENCY_DURING_SPLITS));
        self.repairs.push((elapsed() + duration, repair));
        let mut admin = self.cluster.admin(member);
        let client = self.cluster.client();
        self.request("change of the partitions", async move {
            for count in counts {
                let request = ScaleRequest {
                    partition_count: Some(PartitionCount::FixedPartitionCount(count)),
                    ..ScaleRequest::default()
                };
                admin.scale(request).await?;
                let deadline = elapsed() + TIME_TO_SPLIT;
                while elapsed() < deadline && client.get_status().await?.partitions.len() != count as usize {
                    sleep(TIME_TO_SPLIT / 10).await;
                }
            }
            Ok(None)
        });
    }

    pub(super) fn is_splitting(&self) -> bool {
        let started = self.cluster.started().into_iter();
        let mut members = started.filter_map(|member| self.cluster.host(member).process.started());
        members.any(|member| member.catalogue.get().regroupings().next().is_some())
    }

    /// Makes the member the leader of one of its groups.
    pub(super) fn transfer_leadership(&mut self, member: u64) {
        let groups_of = |member| {
            let running = self.cluster.host(member).process.started();
            running.map(|running| running.groups.list()).unwrap_or_default()
        };
        let mut followers = groups_of(member);
        followers.retain(|group| !group.leadership().leading);
        let Some(follower) = followers.choose(&mut rand::rng()) else {
            return;
        };
        let successor = follower.replica();
        let transfer = self.cluster.started().into_iter().find_map(|other| {
            let mut groups = groups_of(other).into_iter();
            let leader = groups.find(|group| group.id() == follower.id() && group.leadership().leading)?;
            Some(
                self.cluster
                    .host(other)
                    .spawn(async move { leader.transfer_leader(successor).await }),
            )
        });
        if let Some(transfer) = transfer {
            self.request("transfer", async move {
                transfer.await??;
                Ok(Some(Effect::LeadershipTransfer))
            });
        }
    }

    pub(super) fn request(
        &mut self,
        name: &'static str,
        request: impl Future<Output = anyhow::Result<Option<Effect>>> + Send + 'static,
    ) {
        self.requests.spawn(async move {
            let answer = timeout(REQUEST_TIMEOUT, request).await;
            let answer = answer.unwrap_or_else(|elapsed| Err(elapsed.into()));
            answer
                .inspect_err(|error| trace(&format!("== the {name} has failed: {error}")))
                .ok()?
        });
    }
}
