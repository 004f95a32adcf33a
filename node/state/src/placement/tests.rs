//! The laws of placement.

use proptest::prelude::*;

use super::*;

const ZONES: [&str; 4] = ["a", "b", "c", "d"];

fn members(zones: &[usize]) -> Vec<Candidate> {
    let member = |(at, zone): (usize, &usize)| Candidate {
        id: MemberId(at as u64 + 1),
        zone: ZONES[*zone].to_owned(),
    };
    zones.iter().enumerate().map(member).collect()
}

fn loads(candidates: &[Candidate], placement: &Placement) -> Vec<u32> {
    get_distribution_stats(candidates, placement)
        .replicas
        .into_values()
        .collect()
}

fn zones_of(candidates: &[Candidate], replicas: &BTreeSet<MemberId>) -> BTreeSet<String> {
    let in_use = candidates.iter().filter(|candidate| replicas.contains(&candidate.id));
    in_use.map(|candidate| candidate.zone.clone()).collect()
}

fn moved(before: &Placement, after: &Placement) -> usize {
    rebalance(&[], before, after).len()
}

prop_compose! {
    fn clusters()(zones in prop::collection::vec(0usize..4, 1..12)) -> Vec<Candidate> {
        members(&zones)
    }
}

proptest! {
    // A placement takes some milliseconds without optimization, and each case makes one to three.
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn every_partition_has_its_replicas_when_members_allow(candidates in clusters(), factor in 1usize..6, count in 1u32..70) {
        let placement = place(&candidates, &Placement::default(), factor, count);
        prop_assert_eq!(placement.0.len(), count as usize);
        for replicas in placement.0.values() {
            prop_assert_eq!(replicas.len(), factor.min(candidates.len()));
        }
    }

    #[test]
    fn replicas_lie_on_as_many_hosts_as_their_zones_allow(
        places in prop::collection::vec((0usize..3, 0usize..3), 1..10),
        factor in 1usize..6,
        count in 1u32..24,
    ) {
        let candidates = members(&Vec::from_iter(places.iter().map(|(zone, _)| *zone)));
        let names = places.iter().map(|(zone, host)| format!("{zone}-{host}"));
        let hosts: Hosts = candidates.iter().map(|candidate| candidate.id).zip(names).collect();
        let by_zones = place(&candidates, &Placement::default(), factor, count);
        let placement = place_on_hosts(&candidates, &hosts, &by_zones, factor, count, Tolerance::Tenth);
        for (replicas, before) in placement.0.values().zip(by_zones.0.values()) {
            prop_assert_eq!(replicas.len(), before.len());
            prop_assert_eq!(zones_of(&candidates, replicas).len(), zones_of(&candidates, before).len());
            let copies_beside = |member: &Candidate| replicas.iter().filter(|id| hosts[*id] == hosts[&member.id]).count();
            let (holders, others): (Vec<_>, Vec<_>) = candidates.iter().partition(|member| replicas.contains(&member.id));
            for holder in holders {
                let mut in_zone = others.iter().filter(|other| other.zone == holder.zone);
                prop_assert!(in_zone.all(|other| copies_beside(other) + 1 >= copies_beside(holder)));
            }
        }
        prop_assert_eq!(&place_on_hosts(&candidates, &hosts, &placement, factor, count, Tolerance::Tenth), &placement);
    }

    #[test]
    fn replicas_lie_in_as_many_zones_as_possible(candidates in clusters(), factor in 1usize..6, count in 1u32..40) {
        let placement = place(&candidates, &Placement::default(), factor, count);
        let all: BTreeSet<_> = candidates.iter().map(|candidate| candidate.id).collect();
        let possible = zones_of(&candidates, &all).len().min(factor);
        for replicas in placement.0.values() {
            prop_assert_eq!(zones_of(&candidates, replicas).len(), possible);
        }
    }

    #[test]
    fn loads_in_one_zone_differ_by_at_most_one(candidates in clusters(), factor in 1usize..6, count in 1u32..40) {
        let placement = place(&candidates, &Placement::default(), factor, count);
        let stats = get_distribution_stats(&candidates, &placement);
        for zone in ZONES {
            let inside = candidates.iter().filter(|candidate| candidate.zone == zone);
            let loads: Vec<_> = inside.map(|candidate| stats.replicas[&candidate.id]).collect();
            if let (Some(least), Some(most)) = (loads.iter().min(), loads.iter().max()) {
                prop_assert!(most - least <= 1, "{:?}", loads);
            }
        }
    }

    #[test]
    fn without_zones_no_member_is_above_the_bound(number in 1usize..12, factor in 1usize..4, count in 1u32..70) {
        let candidates = members(&vec![0; number]);
        let placement = place(&candidates, &Placement::default(), factor, count);
        let total = u64::from(count) * factor.min(number) as u64;
        let bound = ((total * 11) as f64 / (number * 10) as f64).ceil();
        for load in loads(&candidates, &placement) {
            prop_assert!(f64::from(load) <= bound, "{} above {}", load, bound);
        }
    }

    #[test]
    fn no_zone_has_more_of_a_partition_than_it_must(candidates in clusters(), factor in 1usize..6, count in 1u32..40) {
        let placement = place(&candidates, &Placement::default(), factor, count);
        let sizes = zone_sizes(&candidates);
        let level = spread_level(&sizes, factor.min(candidates.len()) as u64);
        for replicas in placement.0.values() {
            for (zone, size) in &sizes {
                let inside = candidates.iter().filter(|one| one.zone == *zone && replicas.contains(&one.id)).count() as u64;
                prop_assert!(inside <= level && inside >= (level - 1).min(*size));
            }
        }
    }

    #[test]
    fn no_member_is_above_the_bound_unless_its_zone_forces_it(
        candidates in clusters(),
        others in clusters(),
        factor in 1usize..6,
        count in 1u32..40,
    ) {
        let fresh = place(&candidates, &Placement::default(), factor, count);
        // Some of the members are the same, in other zones: everything that can change has changed.
        let changed = place(&others, &fresh, factor, count);
        for (members, placement) in [(&candidates, &fresh), (&others, &changed)] {
            let bound = load_bound(members, factor, u64::from(count));
            for load in loads(members, placement) {
                prop_assert!(u64::from(load) <= bound, "{} above {}", load, bound);
            }
        }
    }

    #[test]
    fn nothing_moves_while_loads_and_zones_are_well(number in 5usize..10, count in 20u32..40) {
        let all = members(&vec![0; number]);
        let before = place(&all, &Placement::default(), 3, count);
        // One replica moved by hand unbalances by less than the bound allows, so it stays.
        let stats = get_distribution_stats(&all, &before);
        let (full, empty) = (stats.most_loaded_node().unwrap(), stats.least_loaded_node().unwrap());
        let mut by_hand = before.clone();
        let of_full = by_hand.0.values_mut().find(|replicas| replicas.contains(&empty) && !replicas.contains(&full));
        if let Some(replicas) = of_full {
            replicas.remove(&empty);
            replicas.insert(full);
        }
        let bound = load_bound(&all, 3, u64::from(count));
        let least = u64::from(count) * 27 / (number as u64 * 10);
        let well = loads(&all, &by_hand).iter().all(|load| (least..=bound).contains(&u64::from(*load)));
        prop_assert!(!well || place(&all, &by_hand, 3, count) == by_hand);
    }

    #[test]
    fn placing_twice_changes_nothing(candidates in clusters(), factor in 1usize..6, count in 1u32..40) {
        let once = place(&candidates, &Placement::default(), factor, count);
        prop_assert_eq!(&place(&candidates, &once, factor, count), &once);
        prop_assert_eq!(&place(&candidates, &Placement::default(), factor, count), &once);
    }

    #[test]
    fn a_member_that_comes_moves_no_more_than_its_share(number in 3usize..11, factor in 1usize..4, count in 1u32..70) {
        let before = place(&members(&vec![0; number]), &Placement::default(), factor, count);
        let after = place(&members(&vec![0; number + 1]), &before, factor, count);
        let share = (count as usize * factor).div_ceil(number + 1);
        prop_assert!(moved(&before, &after) <= share);
        for replacement in rebalance(&[], &before, &after) {
            prop_assert_eq!(replacement.to, Some(MemberId(number as u64 + 1)));
        }
    }

    #[test]
    fn a_member_that_goes_moves_what_it_held(number in 4usize..11, factor in 1usize..4, count in 1u32..70) {
        let all = members(&vec![0; number]);
        let before = place(&all, &Placement::default(), factor, count);
        let after = place(&all[1..], &before, factor, count);
        let held = before.0.values().filter(|replicas| replicas.contains(&MemberId(1))).count();
        // Filling from a board whose loads differ by one may leave each of the others one move to make.
        prop_assert!(moved(&before, &after) <= held + number, "{} moved, {} held", moved(&before, &after), held);
    }

    #[test]
    fn slots_are_covered_once(count in 1u32..=4096) {
        let mut next = 0u32;
        for number in 0..count {
            let slots = slots_of(PartitionId(number), count);
            prop_assert_eq!(u32::from(*slots.start()), next);
            next = u32::from(*slots.end()) + 1;
            prop_assert_eq!(partition_of_slot(*slots.start(), count), PartitionId(number));
            prop_assert_eq!(partition_of_slot(*slots.end(), count), PartitionId(number));
        }
        prop_assert_eq!(next, u32::from(SLOTS));
    }
}

#[test]
fn from_three_to_five_members_the_new_ones_get_their_share() {
    let three = members(&[0, 1, 2]);
    let five = members(&[0, 1, 2, 0, 1]);
    let before = place(&three, &Placement::default(), 3, 16);
    assert_eq!(loads(&three, &before), [16, 16, 16]);
    let after = place(&five, &before, 3, 16);
    // Zone c has one member, which therefore keeps a replica of everything.
    // The others share 32, eight each; seven to nine is even enough, and spares two moves.
    assert_eq!(loads(&five, &after), [9, 9, 16, 7, 7]);
    assert_eq!(moved(&before, &after), 14);
}

fn zone_sizes(candidates: &[Candidate]) -> BTreeMap<String, u64> {
    let mut sizes = BTreeMap::new();
    for candidate in candidates {
        *sizes.entry(candidate.zone.clone()).or_default() += 1;
    }
    sizes
}

/// The most replicas of one partition that some zone must take.
fn spread_level(sizes: &BTreeMap<String, u64>, replicas_each: u64) -> u64 {
    (1..)
        .find(|level| sizes.values().map(|size| size.min(level)).sum::<u64>() >= replicas_each)
        .unwrap()
}

/// ceil(mean * 1.1), or the least that the zones allow where that is more: found by trying, another way than `place` goes.
fn load_bound(candidates: &[Candidate], factor: usize, partitions: u64) -> u64 {
    let sizes = zone_sizes(candidates);
    let replicas_each = factor.min(candidates.len()) as u64;
    let level = spread_level(&sizes, replicas_each);
    let must = |size: u64| (level - 1).min(size);
    let optional = partitions * (replicas_each - sizes.values().map(|size| must(*size)).sum::<u64>());
    let room = |bound: u64| {
        let of_zone = |size: &u64| (bound * size).saturating_sub(partitions * must(*size)).min(partitions);
        sizes.values().filter(|size| **size >= level).map(of_zone).sum::<u64>()
    };
    let least = (0..=partitions).find(|bound| room(*bound) >= optional).unwrap();
    let forced = sizes
        .values()
        .map(|size| (partitions * must(*size)).div_ceil(*size))
        .max()
        .unwrap();
    let by_mean = (partitions * replicas_each * 11).div_ceil(candidates.len() as u64 * 10);
    by_mean.max(least).max(forced)
}

#[test]
fn no_members_place_nothing() {
    let placement = place(&[], &Placement::default(), 3, 2);
    assert!(placement.0.values().all(BTreeSet::is_empty));
}

#[test]
fn voters_are_spread_over_zones_and_stay_where_they_are() {
    let candidates = members(&[0, 0, 1, 1, 2]);
    let voters = choose_voters(&candidates, &BTreeSet::new(), 3);
    assert_eq!(voters, BTreeSet::from([MemberId(1), MemberId(3), MemberId(5)]));
    let current = BTreeSet::from([MemberId(2), MemberId(4), MemberId(5)]);
    assert_eq!(choose_voters(&candidates, &current, 3), current);
}

#[test]
fn a_key_belongs_to_the_members_that_follow_it() {
    let ring = Ring::new((1..=5).map(MemberId));
    let owners = get_nodes_for_key(&ring, b"key", 3);
    assert_eq!(owners.len(), 3);
    for member in (1..=5).map(MemberId) {
        assert_eq!(is_node_responsible(&ring, member, b"key", 3), owners.contains(&member));
    }
}

#[test]
fn variance_is_zero_where_all_have_the_same() {
    let candidates = members(&[0, 1, 2]);
    let placement = place(&candidates, &Placement::default(), 3, 16);
    assert_eq!(get_distribution_stats(&candidates, &placement).variance(), 0.0);
}
