//! How far an upgrade is. The level rises once every member has written its fence, which keeps older builds off its disk.
//!
//! The first fence is the point of no return: one member that has it makes the leader ask all others for theirs.

use std::collections::BTreeMap;

use crate::ids::MemberId;
use crate::meta::Catalogue;

/// What a member says of itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Levels {
    /// Its build reads the levels up to this one.
    pub readable: u32,
    pub fence: u32,
    /// Until it has run for as long as its window lasts; none where it waits for a person.
    pub window_left_ms: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Upgrade {
    /// No member reads more than the catalogue's level.
    None,
    /// These members are silent, or cannot read the level yet.
    Rolling {
        level: u32,
        missing: Vec<MemberId>,
        is_fenced: bool,
    },
    /// All read the level, and all can still go back.
    Window { level: u32, left_ms: Option<u64> },
    /// The level rises when these members have written their fences.
    Finishing { level: u32, unfenced: Vec<MemberId> },
}

/// `told` lacks the members that are silent.
pub fn upgrade(catalogue: &Catalogue, told: &BTreeMap<MemberId, Levels>) -> Upgrade {
    let level = told.values().map(|levels| levels.readable).max().unwrap_or(0);
    if level <= catalogue.level {
        return Upgrade::None;
    }
    let lacking = |has: fn(&Levels) -> u32| {
        let lacks = |member: &MemberId| told.get(member).is_none_or(|levels| has(levels) < level);
        Vec::from_iter(catalogue.current_members().filter(lacks))
    };
    let (missing, unfenced) = (lacking(|levels| levels.readable), lacking(|levels| levels.fence));
    // A fence of a lower level is left from an earlier upgrade that was not finished. It does not decide this one.
    let is_fenced = told.values().any(|levels| levels.fence >= level);
    let left_ms = told
        .values()
        .try_fold(0, |longest, levels| Some(levels.window_left_ms?.max(longest)));
    if !missing.is_empty() {
        Upgrade::Rolling {
            level,
            missing,
            is_fenced,
        }
    } else if is_fenced || left_ms == Some(0) {
        Upgrade::Finishing { level, unfenced }
    } else {
        Upgrade::Window { level, left_ms }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::meta::{Command, FirstMember};

    fn founded() -> Catalogue {
        let member = |name: &str| FirstMember {
            peer_address: name.to_owned(),
            client_address: name.to_owned(),
            zone: String::new(),
            disk_id: name.to_owned(),
            name: String::new(),
            meta_voter: true,
        };
        let found = Command::Found {
            cluster_id: "c".to_owned(),
            members: ["a", "b"].map(member).into(),
            replication_factor: 1,
            partition_count: 1,
            max_parallel_moves: 1,
        };
        let mut catalogue = Catalogue::default();
        catalogue.apply(&found).unwrap();
        catalogue
    }

    #[test]
    fn the_level_rises_only_when_all_read_it_and_their_windows_are_over_or_one_is_fenced() {
        let (catalogue, level, second) = (founded(), 1, vec![MemberId(2)]);
        let new = |fence, window_left_ms| Levels {
            readable: 1,
            fence,
            window_left_ms,
        };
        let of = |told: &[Levels]| upgrade(&catalogue, &(1..).map(MemberId).zip(told.iter().copied()).collect());
        let rolling = |is_fenced| Upgrade::Rolling {
            level,
            missing: second.clone(),
            is_fenced,
        };
        assert_eq!(of(&[Levels::default(); 2]), Upgrade::None);
        assert_eq!(of(&[new(0, Some(0)), Levels::default()]), rolling(false));
        assert_eq!(of(&[new(1, Some(0))]), rolling(true));
        assert_eq!(
            of(&[new(0, Some(0)), new(0, Some(5))]),
            Upgrade::Window {
                level,
                left_ms: Some(5)
            }
        );
        assert_eq!(
            of(&[new(0, Some(0)), new(0, None)]),
            Upgrade::Window { level, left_ms: None }
        );
        assert_eq!(
            of(&[new(1, None), new(0, None)]),
            Upgrade::Finishing {
                level,
                unfenced: second.clone()
            }
        );
        assert!(matches!(of(&[new(0, Some(0)); 2]), Upgrade::Finishing { .. }));
    }

    #[test]
    fn a_fence_of_an_earlier_upgrade_does_not_close_the_window_of_a_later_one() {
        let member = |fence| Levels {
            readable: 2,
            fence,
            window_left_ms: None,
        };
        let told = BTreeMap::from([(MemberId(1), member(1)), (MemberId(2), member(0))]);
        let window = Upgrade::Window {
            level: 2,
            left_ms: None,
        };
        assert_eq!(upgrade(&founded(), &told), window);
    }

    #[test]
    fn a_member_that_has_joined_since_the_fences_were_counted_keeps_the_level_down() {
        let mut catalogue = founded();
        let raise = |fenced: &[u64]| Command::RaiseLevel {
            level: 1,
            fenced: fenced.iter().copied().map(MemberId).collect(),
        };
        assert!(catalogue.apply(&raise(&[1])).is_err() && catalogue.level == 0);
        assert!(catalogue.apply(&raise(&[1, 2])).is_ok() && catalogue.level == 1);
    }
}
