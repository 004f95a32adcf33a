//! Holds: while a backup reads a snapshot, leaders keep its versions.

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::Catalogue;
use super::command::Answer;
use crate::ids::Timestamp;

const MAX_HOLDS: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    pub snapshot: Timestamp,
    /// It ends by itself then, so that a backup that has died fills no disk; milliseconds since the epoch.
    pub until_ms: u64,
}

impl Catalogue {
    /// The version floors stay at or below this.
    pub fn oldest_hold(&self, now_ms: u64) -> Option<Timestamp> {
        let in_force = self.holds.values().filter(|hold| hold.until_ms > now_ms);
        in_force.map(|hold| hold.snapshot).min()
    }

    pub(super) fn hold(&mut self, backup: &str, hold: Hold, now_ms: u64) -> Result<Answer, Refusal> {
        self.holds.retain(|name, hold| hold.until_ms > now_ms && name != backup);
        if self.holds.len() >= MAX_HOLDS {
            return Err(format!(
                "{MAX_HOLDS} backups are under way or have stopped within the last hour: go on with one of them, or wait"
            ));
        }
        self.holds.insert(backup.to_owned(), hold);
        Ok(Answer::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hold(snapshot: u64, until_ms: u64) -> Hold {
        let snapshot = Timestamp(snapshot);
        Hold { snapshot, until_ms }
    }

    #[test]
    fn the_oldest_hold_counts_until_it_ends() {
        let mut catalogue = Catalogue::default();
        catalogue.hold("a", hold(5, 100), 0).unwrap();
        catalogue.hold("b", hold(9, 200), 0).unwrap();
        let oldest = [99, 100, 200].map(|now_ms| catalogue.oldest_hold(now_ms).map(|at| at.0));
        assert_eq!(oldest, [Some(5), Some(9), None]);
    }

    #[test]
    fn holds_are_bounded_and_those_that_have_ended_make_room() {
        let mut catalogue = Catalogue::default();
        for number in 0..MAX_HOLDS {
            catalogue.hold(&number.to_string(), hold(1, 100), 0).unwrap();
        }
        assert!(catalogue.clone().hold("more", hold(1, 200), 50).is_err());
        catalogue.hold("0", hold(1, 200), 50).unwrap();
        catalogue.hold("more", hold(1, 300), 100).unwrap();
        assert_eq!(Vec::from_iter(catalogue.holds.keys()), ["0", "more"]);
    }
}
