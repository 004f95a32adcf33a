//! Adds up weights by community, and is cleared in the time that it took to fill.

use super::Community;

pub(super) struct Tally {
    /// It is NaN for a community that was not added.
    sums: Vec<f64>,
    added: Vec<Community>,
}

impl Tally {
    pub const BYTES_OF_A_COMMUNITY: usize = 12;

    pub fn new(communities: usize) -> Self {
        Tally {
            sums: vec![f64::NAN; communities],
            added: Vec::with_capacity(communities),
        }
    }

    /// A weight that is not finite counts as zero.
    #[inline]
    pub fn add(&mut self, community: Community, weight: f64) {
        let sum = &mut self.sums[community as usize];
        if sum.is_nan() {
            *sum = 0.0;
            self.added.push(community);
        }
        *sum += if weight.is_finite() { weight } else { 0.0 };
    }

    pub fn get(&self, community: Community) -> f64 {
        let sum = self.sums[community as usize];
        if sum.is_nan() { 0.0 } else { sum }
    }

    pub fn sort(&mut self) {
        self.added.sort_unstable();
    }

    /// The tally is empty when all sums have been taken.
    #[inline]
    pub fn drain(&mut self) -> impl Iterator<Item = (Community, f64)> {
        let sums = &mut self.sums;
        let take = |community: Community| (community, std::mem::replace(&mut sums[community as usize], f64::NAN));
        self.added.drain(..).map(take)
    }
}
