//! Chooses the host: the member with the most memory for the algorithms.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use kotoba_state::ids::MemberId;
use kotoba_state::meta::{Catalogue, Command, Health, LEVEL_OF_PROJECTIONS, MemberState, ProjectionHost};
use tokio::time::timeout;

use super::{Answer, Question};
use crate::Gateway;
use crate::failure::{Failure, code};

/// A member that takes longer to tell its memory is not chosen.
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

struct Candidate {
    member: MemberId,
    bytes: usize,
    is_idle: bool,
}

impl Gateway {
    /// Returns the host, and chooses one if none serves. Before a new projection, an idle host makes way for a larger member.
    pub(super) async fn projection_host(
        self: &Arc<Self>,
        is_for_new_projection: bool,
    ) -> Result<ProjectionHost, Failure> {
        let catalogue = self.schemas.catalogue();
        if catalogue.level < LEVEL_OF_PROJECTIONS {
            let message =
                "the graph algorithms need format level 3: upgrade all members, and run `kotoba upgrade finish`";
            return Err(Failure::new(code::LEVEL_TOO_LOW, message));
        }
        let present = catalogue
            .projection_host
            .filter(|host| may_stay(&catalogue, host.member));
        if let Some(host) = present.filter(|_| !is_for_new_projection) {
            return Ok(host);
        }
        let candidates = self.candidates(&catalogue).await;
        // The leader of the meta group has the most other work, especially if all leaders stand with it.
        let leader = self.schemas.meta().leader();
        let best = candidates
            .iter()
            .max_by_key(|candidate| (candidate.bytes, Some(candidate.member) != leader));
        let best = best.ok_or_else(|| Failure::new(code::UNAVAILABLE, "no member can hold projections now"))?;
        let makes_way = |host: &ProjectionHost| {
            let own = candidates.iter().find(|candidate| candidate.member == host.member);
            own.is_some_and(|own| own.is_idle && own.bytes < best.bytes)
        };
        if let Some(host) = present.filter(|host| !makes_way(host)) {
            return Ok(host);
        }
        let command = Command::ChooseProjectionHost(ProjectionHost {
            member: best.member,
            number: catalogue.projection_host.map_or(1, |host| host.number + 1),
        });
        // If the command is refused, another member has chosen a host meanwhile.
        let committed = self
            .schemas
            .meta()
            .propose_and_follow(&command, self.request_timeout)
            .await;
        let committed = committed.map_err(|error| Failure::new(code::UNAVAILABLE, error))?;
        let chosen = self
            .schemas
            .catalogue()
            .projection_host
            .filter(|_| committed.is_visible);
        chosen.ok_or_else(|| Failure::new(code::UNAVAILABLE, "this member's copy of the catalogue lags"))
    }

    async fn candidates(self: &Arc<Self>, catalogue: &Catalogue) -> Vec<Candidate> {
        let ask =
            async |member| match timeout(ANSWER_WITHIN, self.ask_about_projections(member, Question::Capacity)).await {
                Ok(Ok(Answer::Capacity { bytes, is_idle })) => Some(Candidate { member, bytes, is_idle }),
                _ => None,
            };
        let serving = catalogue.members.values().filter(|member| member.is_serving());
        let serving = Vec::from_iter(serving.map(|member| member.id));
        join_all(serving.into_iter().map(ask))
            .await
            .into_iter()
            .flatten()
            .collect()
    }
}

/// A host that is only suspected may still have its projections.
fn may_stay(catalogue: &Catalogue, member: MemberId) -> bool {
    let member = catalogue.members.get(&member);
    member.is_some_and(|member| member.state != MemberState::Removed && member.health != Health::Failed)
}
