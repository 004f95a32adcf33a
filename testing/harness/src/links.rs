//! Links between members that a test cuts and heals.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use kotoba_raft::LinkFilter;
use kotoba_state::ids::MemberId;

/// Which directions are cut: Raft's lanes and the calls from member to member.
#[derive(Default)]
pub struct Links {
    isolated: Mutex<BTreeSet<MemberId>>,
    /// Each pair is a sender and a receiver.
    cut: Mutex<BTreeSet<(MemberId, MemberId)>>,
    uses: Mutex<BTreeMap<(MemberId, MemberId), u64>>,
}

impl Links {
    /// Cuts a member off from all others, both ways. Clients still reach it.
    pub fn isolate(&self, member: MemberId) {
        self.isolated.lock().unwrap().insert(member);
    }

    /// Cuts the link between two members, both ways.
    pub fn cut(&self, a: MemberId, b: MemberId) {
        self.cut_one_way(a, b);
        self.cut_one_way(b, a);
    }

    /// Drops what one member sends to another. Calls in the other direction still get their answers.
    pub fn cut_one_way(&self, from: MemberId, to: MemberId) {
        self.cut.lock().unwrap().insert((from, to));
    }

    /// Returns how often a link has been checked, which happens at least once for each message.
    pub fn uses(&self, from: MemberId, to: MemberId) -> u64 {
        self.uses.lock().unwrap().get(&(from, to)).copied().unwrap_or(0)
    }

    pub fn heal(&self) {
        self.isolated.lock().unwrap().clear();
        self.cut.lock().unwrap().clear();
    }
}

impl LinkFilter for Links {
    fn allows(&self, from: MemberId, to: MemberId) -> bool {
        *self.uses.lock().unwrap().entry((from, to)).or_default() += 1;
        let isolated = self.isolated.lock().unwrap();
        let cut = self.cut.lock().unwrap().contains(&(from, to));
        from == to || !(cut || isolated.contains(&from) || isolated.contains(&to))
    }
}
