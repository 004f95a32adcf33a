//! Which members are short of disk space. The meta leader collects this and passes it on; it is never stored.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use kotoba_state::ids::MemberId;

/// The members that were short of room at the last look of the meta group's leader, as it told this one.
#[derive(Debug, Default)]
pub struct ShortMembers(Mutex<BTreeSet<MemberId>>);

impl ShortMembers {
    pub fn tell(&self, short: BTreeSet<MemberId>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = short;
    }

    pub fn told(&self) -> BTreeSet<MemberId> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// What this member knows of itself is newer.
    pub fn with(&self, me: MemberId, is_short: bool) -> BTreeSet<MemberId> {
        let mut short = self.told();
        match is_short {
            true => short.insert(me),
            false => short.remove(&me),
        };
        short
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_member_knows_of_itself_wins_over_what_it_was_told() {
        let known = ShortMembers::default();
        known.tell([MemberId(1), MemberId(2)].into());
        assert_eq!(known.with(MemberId(1), false), [MemberId(2)].into());
        let all = [MemberId(1), MemberId(2), MemberId(3)].into();
        assert_eq!(known.with(MemberId(3), true), all);
    }
}
