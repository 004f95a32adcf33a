//! The member that holds the projections of the graph algorithms.

use serde::{Deserialize, Serialize};

use super::apply::Refusal;
use super::catalogue::Catalogue;
use super::command::Answer;
use crate::ids::MemberId;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProjectionHost {
    pub member: MemberId,
    /// The first host has the number 1, and each later one the next number.
    pub number: u64,
}

impl Catalogue {
    /// Of several members that choose a host at the same time, the first one succeeds.
    pub(super) fn choose_projection_host(&mut self, host: ProjectionHost) -> Result<Answer, Refusal> {
        let next_number = self.projection_host.map_or(1, |present| present.number + 1);
        if host.number != next_number && self.projection_host != Some(host) {
            return Err("another host was chosen meanwhile".to_owned());
        }
        self.projection_host = Some(host);
        Ok(Answer::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_host_is_chosen_for_each_number() {
        let mut catalogue = Catalogue::default();
        let choices = [(1, 1), (1, 1), (2, 1), (2, 3), (2, 2), (1, 1)].map(|(member, number)| {
            let member = MemberId(member);
            catalogue
                .choose_projection_host(ProjectionHost { member, number })
                .is_ok()
        });
        assert_eq!(choices, [true, true, false, false, true, false]);
    }
}
