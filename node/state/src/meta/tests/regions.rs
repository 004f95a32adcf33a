//! The order of regions: what is refused, where copies and votes go, and where leaders gather.

use std::collections::BTreeMap;

use proptest::prelude::*;

use super::cluster::Cluster;
use super::{Group, found};
use crate::ids::MemberId;
use crate::meta::driver::can_be_lost;
use crate::meta::{Answer, Command, ReplicaRole, ReplicationFactor, Scale};
use crate::store::MemoryStore;

const MINUTE_MS: u64 = 60_000;

/// Founds a cluster with one member for each letter, which names its region. Every member has a zone of its own.
fn in_regions(regions: &str) -> Cluster {
    let mut founding = found("c", regions.len() as u64);
    let Command::Found { members, .. } = &mut founding else {
        unreachable!()
    };
    for (member, region) in members.iter_mut().zip(regions.chars()) {
        member.zone = format!("{region}/{}", member.disk_id);
    }
    let mut group = Group {
        store: MemoryStore::default(),
        index: 0,
    };
    assert_eq!(group.apply(&founding), Answer::Done);
    let is_factor_automatic = true;
    group.apply(&Command::InitializeScale(Scale { is_factor_automatic }));
    #[expect(clippy::reversed_empty_ranges, reason = "no member joins")]
    let mut cluster = Cluster::new(group, 1..=0);
    cluster.policy.balance_leaders = true;
    cluster.policy.settled_after_ms = MINUTE_MS;
    cluster.policy.now_ms = 1_000 * MINUTE_MS;
    cluster.policy.leading_ms = 1_000 * MINUTE_MS;
    cluster.policy.replacement_after_ms = Some(10 * MINUTE_MS);
    cluster.tick();
    cluster
}

fn ordered(regions: &str, order: &str) -> Cluster {
    let mut cluster = in_regions(regions);
    assert_eq!(cluster.order(order), Answer::Done);
    cluster.settle();
    cluster
}

fn refusal(answer: Answer) -> String {
    let Answer::Refused(reason) = answer else {
        panic!("{answer:?}")
    };
    reason
}

impl Cluster {
    fn order(&mut self, order: &str) -> Answer {
        let order = order.chars().map(String::from).collect();
        self.meta.apply(&Command::SetRegions { order })
    }

    fn scale(&mut self, factor: u32) -> Answer {
        let replication_factor = ReplicationFactor::Fixed(factor);
        self.meta.apply(&Command::SetScale { replication_factor })
    }

    /// Runs the driver until it wants nothing more.
    pub(super) fn settle(&mut self) {
        for _ in 0..1_000 {
            if self.steps().is_empty() {
                return;
            }
            self.pass();
        }
        panic!("the driver does not come to rest: {:?}", self.steps());
    }

    /// Returns the regions of some members as sorted letters.
    fn regions_of(&self, members: impl Iterator<Item = MemberId>) -> String {
        let catalogue = self.meta.catalogue();
        let mut regions = Vec::from_iter(members.map(|member| catalogue.members[&member].region()));
        regions.sort_unstable();
        regions.concat()
    }

    /// Returns the regions of the voters of each partition, and then those of the meta group.
    fn spreads(&self) -> Vec<String> {
        let catalogue = self.meta.catalogue();
        let of_partitions = catalogue.partitions.values().map(|partition| {
            let voters = partition
                .replicas
                .values()
                .filter(|replica| replica.role == ReplicaRole::Voter);
            self.regions_of(voters.map(|replica| replica.member))
        });
        let meta_voters = catalogue.members.values().filter(|member| member.meta_voter);
        of_partitions
            .chain([self.regions_of(meta_voters.map(|member| member.id))])
            .collect()
    }

    fn leading_regions(&self) -> String {
        let leaders = self.leaders.values().chain([&self.group]).map(|view| view.member);
        let mut regions = Vec::from_iter(self.regions_of(leaders).chars());
        regions.dedup();
        regions.into_iter().collect()
    }

    fn can_lose(&self, region: &str) -> bool {
        can_be_lost(&self.meta.catalogue(), &self.observed(), &self.group, region)
    }
}

#[test]
fn an_order_that_would_not_survive_the_loss_of_a_region_is_refused_with_the_reason() {
    let mut cluster = in_regions("aaabcd");
    let mut refused = |order: &str| refusal(cluster.order(order));
    assert!(refused("ab").contains("start read replicas in the other"));
    assert!(refused("aba").contains("twice"));
    assert_eq!(
        refused("abx"),
        "no member is in region \"x\": the members are in a, b, c, d"
    );
    assert!(refused("abcd").contains("4 regions need at least 4 copies"));
    cluster.scale(4);
    assert!(refusal(cluster.order("abc")).contains("half of 4 copies"));
    cluster.scale(5);
    assert!(refusal(cluster.order("abc")).contains("only 4 of 5 copies"));
    cluster.crash(MemberId(6));
    assert!(refusal(cluster.order("abcd")).contains("region \"d\" has no voting member that is alive"));
    assert!(!cluster.meta.catalogue().has_regions());
}

#[test]
fn an_order_puts_one_copy_and_one_vote_into_each_region_and_spreads_the_leaders_over_the_first() {
    assert!(!in_regions("aaabbc").can_lose("a"));
    let cluster = ordered("aaabbc", "bca");
    assert_eq!(cluster.spreads(), ["abc"; 17]);
    assert_eq!(cluster.leading_regions(), "b");
    assert!(["a", "b", "c"].iter().all(|region| cluster.can_lose(region)));
    let mut led: BTreeMap<MemberId, usize> = BTreeMap::new();
    for view in cluster.leaders.values() {
        *led.entry(view.member).or_default() += 1;
    }
    assert!(led.len() == 2 && led.values().all(|count| *count >= 6), "{led:?}");
}

#[test]
fn leaders_gather_in_the_next_region_and_return_when_home_has_been_alive_for_a_minute() {
    let mut cluster = ordered("acb", "abc");
    cluster.crash(MemberId(1));
    cluster.settle();
    assert_eq!(cluster.leading_regions(), "b");
    assert!(cluster.can_lose("a") && !cluster.can_lose("b"));
    cluster.come_back(MemberId(1));
    cluster.policy.now_ms += MINUTE_MS - 1;
    cluster.settle();
    assert_eq!(cluster.leading_regions(), "b");
    cluster.policy.now_ms += 1;
    cluster.settle();
    assert_eq!(cluster.leading_regions(), "a");
}

#[test]
fn the_order_can_be_permuted_while_a_region_is_lost() {
    let mut cluster = ordered("abc", "abc");
    cluster.crash(MemberId(1));
    assert_eq!(cluster.order("cba"), Answer::Done);
    cluster.settle();
    assert_eq!(cluster.leading_regions(), "c");
}

#[test]
fn leaders_stay_where_they_are_if_balancing_is_switched_off() {
    let mut cluster = ordered("abc", "abc");
    cluster.policy.balance_leaders = false;
    cluster.order("cba");
    cluster.settle();
    assert_eq!(cluster.leading_regions(), "a");
}

#[test]
fn a_failed_member_is_replaced_only_inside_its_region() {
    let mut cluster = ordered("aabbc", "abc");
    cluster.crash(MemberId(5));
    cluster.policy.now_ms += 60 * MINUTE_MS;
    cluster.settle();
    assert_eq!(cluster.spreads(), ["abc"; 17]);
    assert_eq!(cluster.meta.catalogue().replicas_on(MemberId(5)), 16);

    cluster.come_back(MemberId(5));
    cluster.crash(MemberId(3));
    cluster.policy.now_ms += 60 * MINUTE_MS;
    cluster.settle();
    assert_eq!(cluster.spreads(), ["abc"; 17]);
    let catalogue = cluster.meta.catalogue();
    assert_eq!(catalogue.replicas_on(MemberId(4)), 16);
    assert!(catalogue.members[&MemberId(4)].meta_voter);
}

#[test]
fn the_last_member_of_a_region_cannot_leave_it_and_the_copies_cannot_fall() {
    let mut cluster = ordered("aabc", "abc");
    let drain = |member| Command::Drain {
        member: MemberId(member),
        then_remove: true,
    };
    assert!(refusal(cluster.meta.apply(&drain(3))).contains("region \"b\" has no voting member"));
    let (member, zone) = (MemberId(3), "a/z".to_owned());
    assert!(refusal(cluster.meta.apply(&Command::SetZone { member, zone })).contains("region \"b\""));
    assert!(refusal(cluster.scale(2)).contains("at least 3 copies"));
    assert!(refusal(cluster.scale(4)).contains("half of 4 copies"));
    assert_eq!(cluster.meta.apply(&drain(1)), Answer::Done);
    cluster.settle();
    assert_eq!(cluster.spreads(), ["abc"; 17]);
    assert_eq!(cluster.meta.catalogue().current_members().count(), 3);
}

#[test]
fn a_member_that_changes_its_region_causes_a_new_spread() {
    let mut cluster = ordered("aabc", "abc");
    let (member, zone) = (MemberId(1), "b/z".to_owned());
    assert_eq!(cluster.meta.apply(&Command::SetZone { member, zone }), Answer::Done);
    cluster.settle();
    assert_eq!(cluster.spreads(), ["abc"; 17]);
}

#[test]
fn a_new_order_gives_up_a_region_that_is_lost_or_that_leads() {
    for is_lost in [true, false] {
        let mut cluster = ordered("abcd", "abc");
        if is_lost {
            cluster.crash(MemberId(1));
        }
        assert_eq!(cluster.order("dbc"), Answer::Done);
        cluster.settle();
        assert_eq!(cluster.spreads(), ["bcd"; 17]);
        assert_eq!(cluster.leading_regions(), "d");
    }
}

#[test]
fn five_voters_of_the_meta_group_become_three_where_one_region_would_hold_the_majority() {
    let mut cluster = in_regions("aaaaaaabc");
    cluster.settle();
    assert_eq!(cluster.group.voters.len(), 5);
    cluster.order("abc");
    cluster.settle();
    assert_eq!(cluster.spreads(), ["abc"; 17]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn every_order_that_is_accepted_ends_in_a_cluster_that_can_lose_any_region(
        others in "[a-d]{0,5}",
        order in Just(vec!['a', 'b', 'c', 'd']).prop_shuffle(),
        named in 3usize..=4,
        factor in 3u32..=6,
    ) {
        let mut cluster = in_regions(&format!("{others}abcd"));
        let order: String = order[..named].iter().collect();
        cluster.scale(factor);
        prop_assume!(cluster.order(&order) == Answer::Done);
        cluster.settle();
        for region in order.chars().map(String::from) {
            prop_assert!(cluster.can_lose(&region), "{region}: {:?}", cluster.spreads());
            prop_assert!(cluster.spreads().iter().all(|spread| spread.contains(&region)));
        }
        prop_assert_eq!(cluster.leading_regions(), &order[..1]);
    }
}
