//! When a member is short of space: a decision on numbers alone.

use std::time::Duration;

const MIB: u64 = 1 << 20;
/// A written byte takes space in the log, and up to twice as much in a state file.
const MAX_FILLED_BYTES_PER_MS: u64 = MIB;
/// More is of no use as ballast: what must be written without being asked is small.
const MAX_BALLAST_BYTES: u64 = 64 * MIB;
/// What is written between two looks at the file system, besides what a writer says.
const MARGIN_BYTES: u64 = 4 * MIB;

/// How much space there is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Enough,
    Low,
    Exhausted,
}

/// The bounds of one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rule {
    pub reserve_bytes: u64,
    pub ballast_bytes: u64,
}

/// Half a gigabyte is enough for everything that is under way on any volume.
pub const DEFAULT_RESERVE_BYTES: u64 = 512 * MIB;

/// What was asked for, but at most a twentieth of the volume; on a small one what is under way does not shrink with it, so
/// there up to 64 MiB. Never more than a quarter.
pub fn reserve(wanted_bytes: u64, total_bytes: u64) -> u64 {
    wanted_bytes.min((total_bytes / 20).max(64 * MIB)).min(total_bytes / 4)
}

impl Rule {
    pub fn new(reserve_bytes: u64) -> Self {
        Rule {
            reserve_bytes,
            ballast_bytes: (reserve_bytes / 2).min(MAX_BALLAST_BYTES),
        }
    }

    /// The level after one look. Each way up needs more than the way down, so that a member at the edge does not flap.
    ///
    /// New data fill the reusable space inside the state files first, so it counts as room. The log cannot use it, and another
    /// replica cannot either. It therefore makes up at most half of the room.
    pub fn level(self, before: Level, available_bytes: u64, reusable_bytes: u64) -> Level {
        let room_bytes = available_bytes.saturating_add(reusable_bytes.min(available_bytes));
        let exhausted_below = self.ballast_bytes / 2;
        let low_below = self.reserve_bytes;
        let with_gap = |bytes: u64, is_up: bool| if is_up { bytes + bytes / 4 } else { bytes };
        let (low_below, exhausted_below) = match before {
            Level::Enough => (low_below, exhausted_below),
            Level::Low => (with_gap(low_below, true), exhausted_below),
            Level::Exhausted => (with_gap(low_below, true), with_gap(exhausted_below, true)),
        };
        if available_bytes < exhausted_below {
            Level::Exhausted
        } else if room_bytes < low_below {
            Level::Low
        } else {
            Level::Enough
        }
    }

    /// Returns whether a copy of so many bytes may be written. For no bytes, it returns whether the disk has ample room.
    ///
    /// A copy usually leaves twice the reserve, because clients write meanwhile. During a shortage they do not, and only the
    /// rewrite of a mostly empty file gives space back. A copy may then take half of the reserve. A small copy may also do so if
    /// the files have a whole reserve of reusable space, because that space keeps the copy from causing a shortage.
    pub fn has_to_spare(self, level: Level, available_bytes: u64, reusable_bytes: u64, bytes: u64) -> bool {
        let is_short = level != Level::Enough || available_bytes < self.reserve_bytes;
        let is_covered = bytes <= self.reserve_bytes / 2 && reusable_bytes >= self.reserve_bytes;
        let left_bytes = if (is_short || is_covered) && bytes > 0 {
            self.reserve_bytes / 2
        } else {
            2 * self.reserve_bytes
        };
        available_bytes >= bytes.saturating_add(left_bytes)
    }

    /// Returns the time after which the fastest writers could have used all space beyond the reserve.
    pub fn time_until_short(self, available_bytes: u64) -> Duration {
        let spare_bytes = available_bytes.saturating_sub(self.reserve_bytes);
        Duration::from_millis(spare_bytes / MAX_FILLED_BYTES_PER_MS)
    }

    /// The ballast must not be what makes the space short.
    pub fn may_hold(self, free_bytes: u64) -> bool {
        self.ballast_bytes > 0 && free_bytes >= self.reserve_bytes + self.reserve_bytes / 4
    }

    /// The ballast stands in the way of a write of so many bytes.
    pub fn must_release(self, free_bytes: u64, bytes: usize) -> bool {
        // A page in a tree is written with its parents, and old ones are freed only after the commit.
        let needed = 4 * u64::try_from(bytes).unwrap_or(u64::MAX / 4);
        free_bytes < needed.saturating_add(MARGIN_BYTES.min(self.ballast_bytes / 2))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Levels on the way through a series of looks, in MiB that are available, with a reserve of 100.
    fn levels(looks: &[u64]) -> Vec<Level> {
        let rule = Rule::new(100 * MIB);
        let mut level = Level::Enough;
        let mut seen = Vec::new();
        for available in looks {
            level = rule.level(level, available * MIB, 0);
            seen.push(level);
        }
        seen
    }

    #[test]
    fn the_reserve_begins_a_shortage_and_a_quarter_more_ends_it() {
        use Level::{Enough, Low};
        assert_eq!(
            levels(&[100, 99, 100, 124, 125, 100]),
            [Enough, Low, Low, Low, Enough, Enough]
        );
    }

    #[test]
    fn half_of_the_ballast_is_the_end_and_a_quarter_more_is_the_way_back() {
        use Level::{Enough, Exhausted, Low};
        assert_eq!(
            levels(&[25, 24, 30, 32, 24, 200]),
            [Low, Exhausted, Exhausted, Low, Exhausted, Enough]
        );
    }

    #[test]
    fn space_inside_the_files_ends_a_shortage_but_makes_up_at_most_half_of_the_room() {
        use Level::{Enough, Exhausted, Low};
        let rule = Rule::new(100 * MIB);
        let level = |before, available: u64, reusable: u64| rule.level(before, available * MIB, reusable * MIB);
        assert_eq!([level(Low, 90, 34), level(Low, 90, 35)], [Low, Enough]);
        assert_eq!([level(Enough, 50, 900), level(Enough, 49, 900)], [Enough, Low]);
        assert_eq!(level(Low, 24, 900), Exhausted);
    }

    #[test]
    fn a_copy_may_take_half_of_the_reserve_only_during_a_shortage() {
        let rule = Rule::new(100 * MIB);
        let fits = |level, available: u64, copy: u64| rule.has_to_spare(level, available * MIB, 0, copy * MIB);
        assert!(fits(Level::Enough, 210, 10) && !fits(Level::Enough, 209, 10));
        assert!(fits(Level::Low, 90, 40) && !fits(Level::Low, 90, 41));
        assert!(!fits(Level::Low, 90, 0));
    }

    #[test]
    fn a_small_copy_is_written_just_above_the_reserve_if_the_files_are_mostly_empty() {
        let rule = Rule::new(100 * MIB);
        let fits = |reusable: u64, copy: u64| rule.has_to_spare(Level::Enough, 130 * MIB, reusable * MIB, copy * MIB);
        assert!(fits(100, 50));
        assert!(!fits(99, 50) && !fits(100, 51) && !fits(100, 0));
    }

    #[test]
    fn the_default_reserve_fits_the_volume() {
        let mib = |total: u64| reserve(DEFAULT_RESERVE_BYTES, total * MIB) / MIB;
        assert_eq!([mib(64), mib(256), mib(1024), mib(4096)], [16, 64, 64, 204]);
        assert_eq!([mib(10 << 10), mib(1 << 20), mib(0)], [512, 512, 0]);
        assert_eq!(reserve(0, 1 << 40), 0, "none, where none is asked for");
        assert_eq!(reserve(2_048 * MIB, 1 << 40), 2_048 * MIB);
    }

    #[test]
    fn the_ballast_is_given_up_for_a_write_that_would_not_fit_and_not_earlier() {
        let rule = Rule::new(100 * MIB);
        assert!(!rule.must_release(5 * MIB, 4096));
        assert!(rule.must_release(3 * MIB, 4096));
        assert!(rule.must_release(5 * MIB, 1 << 20));
    }
}
