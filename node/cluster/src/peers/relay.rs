//! Calls to a member, relayed by a third one where the direct link is cut.
//!
//! Each partition has one leader, and so has the meta group. A member whose link to one of them is cut would else be of no use to its
//! clients for as long as that lasts, and hold no election, as the leader is well.

use std::error::Error as _;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::{BoxFuture, ready};
use kotoba_proto::calls::CallChannel;
use kotoba_proto::pulse::{Asked, PATIENCE};
use kotoba_proto::v1::pass_on_request::Call;
use kotoba_proto::v1::pass_on_response::Answer;
use kotoba_proto::v1::peer_service_client::PeerServiceClient;
use kotoba_proto::v1::{GetTransactionRequest, PassOnRequest};
use kotoba_state::ids::MemberId;
use tokio::time::timeout;
use tonic::{Code, Response, Status};

use super::clients::{DialError, PeerClients};

/// Members that are asked to pass a call on, before the member that it is for counts as down.
const MAX_WAYS: usize = 2;

/// Why a call has no answer.
#[derive(Debug, thiserror::Error)]
pub enum NoAnswer {
    /// Nothing was done.
    #[error("{0}")]
    NotSent(String),
    /// It may have been done, or the member has refused it.
    #[error("{}", .0.message())]
    Failed(Status),
}

impl PeerClients {
    /// Calls a member, through another one where it is not reached from here.
    pub async fn ask(self: &Arc<Self>, member: MemberId, call: Call) -> Result<Answer, NoAnswer> {
        match self.send(member, call.clone()).await {
            Err(NoAnswer::NotSent(cause)) => self.ask_through_others(member, call, cause).await,
            answered => answered,
        }
    }

    async fn ask_through_others(
        self: &Arc<Self>,
        member: MemberId,
        call: Call,
        cause: String,
    ) -> Result<Answer, NoAnswer> {
        for through in self.others_than(member).take(MAX_WAYS) {
            let request = PassOnRequest {
                envelope: self.envelope(through),
                to_member_id: member.0,
                call: Some(call.clone()),
            };
            let passed = self.call(through, |mut client| async move { client.pass_on(request).await });
            match passed.await.map(|response| response.answer) {
                Ok(Some(answer)) => return Ok(answer),
                Ok(None) | Err(NoAnswer::NotSent(_)) => {}
                // It runs an earlier build.
                Err(NoAnswer::Failed(status)) if status.code() == Code::Unimplemented => {}
                Err(failed) => return Err(failed),
            }
        }
        Err(NoAnswer::NotSent(cause))
    }

    /// Passes a call on for another member; none where this one does not reach the receiver either.
    pub async fn pass_on(self: &Arc<Self>, to: MemberId, call: Call) -> Result<Option<Answer>, Status> {
        let pulse = self.pulse(to);
        if pulse.is_silent() {
            return Ok(None);
        }
        // The sender has waited long enough for that member.
        if timeout(PATIENCE, self.question(to)).await != Ok(Asked::Answered) {
            pulse.doubt(self.asking(to));
            return Ok(None);
        }
        match self.send(to, call).await {
            Ok(answer) => Ok(Some(answer)),
            Err(NoAnswer::NotSent(_)) => Ok(None),
            Err(NoAnswer::Failed(status)) => Err(status),
        }
    }

    fn send(self: &Arc<Self>, member: MemberId, call: Call) -> BoxFuture<'_, Result<Answer, NoAnswer>> {
        Box::pin(async move {
            let send = |mut client: PeerServiceClient<CallChannel>| async move {
                Ok(match call {
                    Call::Partition(request) => client.partition(request).await?.map(Answer::Partition),
                    Call::TakeTimestamps(request) => client.take_timestamps(request).await?.map(Answer::TakeTimestamps),
                    Call::ProposeMeta(request) => client.propose_meta(request).await?.map(Answer::ProposeMeta),
                })
            };
            self.call(member, send).await
        })
    }

    /// Calls a member over the link to it; given up where the member has fallen silent.
    pub async fn call<T, F>(
        self: &Arc<Self>,
        member: MemberId,
        call: impl FnOnce(PeerServiceClient<CallChannel>) -> F,
    ) -> Result<T, NoAnswer>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let client = self
            .client(member)
            .map_err(|error| NoAnswer::NotSent(error.to_string()))?;
        let pulse = self.pulse(member);
        if pulse.is_silent() {
            return Err(NoAnswer::NotSent(format!("member {member} does not answer")));
        }
        tokio::select! {
            biased;
            answer = call(client) => match answer {
                Ok(answer) => Ok(answer.into_inner()),
                Err(status) if never_sent(&status) => Err(NoAnswer::NotSent(status.message().to_owned())),
                Err(status) => Err(NoAnswer::Failed(status)),
            },
            () = pulse.falls_silent(self.asking(member)) => {
                Err(NoAnswer::Failed(Status::unavailable(format!("member {member} has stopped answering"))))
            }
        }
    }

    /// Asks a member for as long as this one runs.
    fn asking(self: &Arc<Self>, member: MemberId) -> impl Fn() -> BoxFuture<'static, Asked> + Clone + Send + 'static {
        let clients = Arc::downgrade(self);
        move || match clients.upgrade() {
            Some(clients) => clients.question(member).boxed(),
            None => ready(Asked::Unwanted).boxed(),
        }
    }

    /// What every member that runs answers at once: whether it still coordinates a transaction, of a number that none has.
    fn question(&self, member: MemberId) -> impl Future<Output = Asked> + Send + use<> {
        let request = GetTransactionRequest {
            envelope: self.envelope(member),
            incarnation: 0,
            counter: 0,
        };
        let client = self.client(member);
        async move {
            match client {
                Ok(mut client) => match client.get_transaction(request).await {
                    Ok(_) => Asked::Answered,
                    Err(_) => Asked::Failed,
                },
                Err(DialError::UnknownMember(_)) => Asked::Unwanted,
                Err(DialError::Address(_) | DialError::Cut(_)) => Asked::Failed,
            }
        }
    }

    /// Members that may reach another one, those behind this one first, so that not all members go the same way.
    fn others_than(&self, member: MemberId) -> impl Iterator<Item = MemberId> {
        let me = self.me();
        let mut others = self.members();
        others.retain(|other| *other != me && *other != member && !self.pulse(*other).is_silent());
        others.sort_by_key(|other| other.0.wrapping_sub(me.0));
        others.into_iter()
    }
}

/// The connection could not be made: the request cannot have arrived.
fn never_sent(status: &Status) -> bool {
    let mut cause = status.source();
    while let Some(error) = cause {
        if error.is::<tonic::ConnectError>() {
            return true;
        }
        cause = error.source();
    }
    false
}
