//! Members on their way out, as a person or an operator asks for it: drained, kept after all, or removed.

use std::sync::Arc;
use std::time::Duration;

use kotoba_proto::error::status;
use kotoba_proto::v1::error_detail::Kind;
use kotoba_proto::v1::{MemberHealth, MemberProgress, MemberState, MemberStatus};
use kotoba_state::ids::MemberId;
use kotoba_state::meta::{Answer, Command};
use tonic::Status;

use crate::member::runtime::MemberRuntime;
use crate::member::status as cluster_status;

/// The request is logged by then, or it is asked again.
const LOG_TIMEOUT: Duration = Duration::from_secs(10);

/// Logs a command that is answered `Done`.
pub async fn propose(running: &MemberRuntime, command: &Command) -> Result<(), Status> {
    match running.meta_client.propose(command, LOG_TIMEOUT).await {
        Ok(Answer::Done) => Ok(()),
        Ok(Answer::Refused(reason)) => Err(status(kind_of_refusal(running, command), reason)),
        Ok(other) => Err(Status::internal(format!("{command:?} was answered {other:?}"))),
        Err(error) => Err(status(Kind::NoLeader, error.to_string())),
    }
}

/// Fails if the drain of a member may lower an automatic replication factor. The local catalogue may lack another drain, so
/// this asks the leader.
pub async fn check_copies_stay(running: &Arc<MemberRuntime>, id: MemberId) -> Result<(), Status> {
    let seen = cluster_status::gather(running).await;
    if !seen.linearizable {
        return Err(status(Kind::NoLeader, "no leader of the meta group answers"));
    }
    let factor = seen
        .membership
        .as_ref()
        .map_or(0, |stats| stats.replication_factor as usize);
    let may_fall = seen
        .scale
        .as_ref()
        .is_some_and(|scale| scale.is_replication_factor_automatic)
        && seen.regions.is_empty();
    let active = seen
        .members
        .iter()
        .filter(|member| member.state() == MemberState::Active);
    let (leaving, staying): (Vec<_>, Vec<_>) = active.clone().partition(|member| member.id == id.0);
    // While a member has failed, the factor stays, and the catalogue itself refuses such a drain.
    let has_failure = active.clone().any(|member| member.health() == MemberHealth::Failed);
    if !may_fall || has_failure || leaving.is_empty() || !(1..factor).contains(&staying.len()) {
        return Ok(());
    }
    let reason = format!(
        "draining member {id} would lower the number of copies from {factor} to {}: add a member first, or consent with \
         --lower-copies",
        staying.len()
    );
    Err(status(Kind::Refused, reason))
}

fn kind_of_refusal(running: &MemberRuntime, command: &Command) -> Kind {
    let known = |member: &MemberId| running.catalogue.get().members.contains_key(member);
    match command {
        Command::Drain { member, .. } | Command::CancelDrain { member } | Command::AskRemoval { member }
            if !known(member) =>
        {
            Kind::NotFound
        }
        _ => Kind::Refused,
    }
}

/// How far a member is, from the leader where that can be reached.
pub async fn progress(running: &Arc<MemberRuntime>, id: MemberId) -> Result<MemberProgress, Status> {
    let seen = cluster_status::gather(running).await;
    let member = seen.all_members().find(|member| member.id == id.0);
    let member = member.ok_or_else(|| status(Kind::NotFound, format!("there is no member {id}")))?;
    Ok(of_status(member, seen.linearizable))
}

fn of_status(member: &MemberStatus, linearizable: bool) -> MemberProgress {
    MemberProgress {
        member_id: member.id,
        state: member.state,
        replicas: member.replicas,
        leaders: member.leaders,
        meta_voter: member.meta_voter,
        drained: member.drained,
        waiting_for: member.waiting_for.clone(),
        linearizable,
    }
}
