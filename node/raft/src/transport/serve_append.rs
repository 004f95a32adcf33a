//! The receiving end of a replicate lane: each numbered stream feeds one replica, in order, and is answered in order.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::StreamExt;
use kotoba_proto::v1::RaftMessage;
use kotoba_proto::v1::raft_message::Body;
use kotoba_state::ids::GroupId;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_stream::wrappers::ReceiverStream;

use super::registry::{LocalReplica, Registry};
use super::service::Messages;
use super::{STREAM_ANSWER_TIMEOUT, STREAM_CREDITS, answer_to};
use crate::codec::{from_bytes, to_bytes};
use crate::disk_space::DiskSpace;
use crate::log::ReplicaLogHandle;
use crate::store::ReplicaState;
use crate::types::{AppendRequest, Payload};

/// A follower takes no entries while it has more than this left to apply. openraft reads all committed entries into memory before
/// it applies them, so a follower with a slow disk would otherwise hold its whole backlog there.
const MAX_UNAPPLIED_BYTES: usize = 16 << 20;
const MAX_UNAPPLIED_ENTRIES: u64 = 16_384;

/// Group, sender and target: a leader has one append stream for them at a time.
type Between = (u64, u64, u64);

/// Streams of one lane.
struct Streams {
    registry: Arc<Registry>,
    disk_space: Arc<dyn DiskSpace>,
    answers: mpsc::Sender<RaftMessage>,
    open: BTreeMap<u64, (LocalReplica, mpsc::Sender<AppendRequest>)>,
    newest: BTreeMap<Between, u64>,
    tasks: JoinSet<()>,
}

/// Serves a lane until it ends; its streams end with it.
pub async fn serve(
    registry: Arc<Registry>,
    disk_space: Arc<dyn DiskSpace>,
    mut messages: Messages,
    answers: mpsc::Sender<RaftMessage>,
) {
    let mut streams = Streams {
        registry,
        disk_space,
        answers,
        open: BTreeMap::new(),
        newest: BTreeMap::new(),
        tasks: JoinSet::new(),
    };
    while let Some(batch) = messages.next().await {
        for message in batch {
            if let Err(reason) = streams.take(&message) {
                streams.open.remove(&message.stream);
                let refusal = answer_to(&message, Body::Error(reason));
                if streams.answers.send(refusal).await.is_err() {
                    return;
                }
            }
        }
        while streams.tasks.try_join_next().is_some() {}
    }
}

impl Streams {
    fn take(&mut self, message: &RaftMessage) -> Result<(), String> {
        match &message.body {
            Some(Body::StreamEnd(_)) => {
                self.open.remove(&message.stream);
                Ok(())
            }
            Some(Body::AppendRequest(bytes)) => {
                if message.sequence == 0 {
                    self.begin(message)?;
                }
                // Requests may still come for a stream that ended with a conflict; its sender knows by then.
                let Some((replica, stream)) = self.open.get(&message.stream) else {
                    return Ok(());
                };
                let request: AppendRequest = from_bytes(bytes).map_err(|error| error.to_string())?;
                self.check_disk_space(message.group, &request)?;
                self.registry.check_append(replica, &request)?;
                match stream.try_send(request) {
                    Ok(()) => Ok(()),
                    Err(mpsc::error::TrySendError::Closed(_)) => {
                        self.open.remove(&message.stream);
                        Ok(())
                    }
                    Err(mpsc::error::TrySendError::Full(_)) => {
                        Err(format!("more than {STREAM_CREDITS} requests are under way"))
                    }
                }
            }
            Some(
                Body::VoteRequest(_)
                | Body::VoteAnswer(_)
                | Body::PreVoteRequest(_)
                | Body::PreVoteAnswer(_)
                | Body::AppendAnswer(_)
                | Body::TransferLeaderRequest(_)
                | Body::TransferLeaderAnswer(_)
                | Body::Error(_),
            )
            | None => Err("this is no request of the replicate lane".to_owned()),
        }
    }

    /// A replica may refuse entries at any time: the leader sends them again later, and until then the replica is behind.
    /// What a new leader logs to be able to serve reads is not refused.
    fn check_disk_space(&self, group: u64, request: &AppendRequest) -> Result<(), String> {
        let is_meta = GroupId::from_number(group) == Some(GroupId::Meta);
        let has_command = request.entries.iter().any(|entry| match entry.payload {
            Payload::Normal(_) => true,
            Payload::Blank | Payload::Membership(_) => false,
        });
        match is_meta || !has_command || self.disk_space.takes_entries() {
            true => Ok(()),
            false => Err("the disk of this member is full: it takes no entries before there is room".to_owned()),
        }
    }

    /// Begins a stream. One that its sender could not end in time ends now.
    fn begin(&mut self, first: &RaftMessage) -> Result<(), String> {
        let replica = self.registry.find(first.group, first.to_replica)?;
        let between = (first.group, first.from_replica, first.to_replica);
        if let Some(older) = self.newest.insert(between, first.stream) {
            self.open.remove(&older);
        }
        let (sender, requests) = mpsc::channel(STREAM_CREDITS);
        self.open.insert(first.stream, (replica.clone(), sender));
        let form = answer_to(first, Body::StreamEnd(true));
        self.tasks
            .spawn(feed(replica, ReceiverStream::new(requests), form, self.answers.clone()));
        Ok(())
    }
}

/// Feeds a replica and sends back its answers, each in the form of the stream's first.
async fn feed(
    replica: LocalReplica,
    requests: ReceiverStream<AppendRequest>,
    form: RaftMessage,
    answers: mpsc::Sender<RaftMessage>,
) {
    let state = replica.state.clone();
    let log = replica.log.clone();
    let requests = requests.take_while(move |_| wait_for_applying(state.clone(), log.clone()));
    let mut results = std::pin::pin!(replica.raft.stream_append(Box::pin(requests)));
    let mut sequence = 0;
    while let Some(result) = results.next().await {
        let body = match result {
            Ok(result) => {
                replica.pulse.note(&result);
                Body::AppendAnswer(to_bytes(&result).into())
            }
            Err(fatal) => Body::Error(fatal.to_string()),
        };
        let answer = RaftMessage {
            sequence,
            body: Some(body),
            ..form.clone()
        };
        sequence += 1;
        if answers.send(answer).await.is_err() {
            return;
        }
    }
    // Where the replica was stopped its leader would wait for answers in vain, also when the replica runs again. A sender
    // that has ended the stream itself does not hear this.
    let ended = RaftMessage {
        sequence,
        body: Some(Body::Error(format!("{} stopped", replica.key))),
        ..form
    };
    let _ = answers.send(ended).await;
}

/// Waits until the replica's backlog is within the limits. Returns false if it has applied nothing for so long that the leader
/// has given up the stream.
async fn wait_for_applying(state: Arc<ReplicaState>, log: ReplicaLogHandle) -> bool {
    let has_room = |applied: u64| !log.has_unapplied_above(applied + 1, MAX_UNAPPLIED_ENTRIES, MAX_UNAPPLIED_BYTES);
    let mut applied = state.watch_applied();
    loop {
        let index = *applied.borrow_and_update();
        if has_room(index) {
            return true;
        }
        if !matches!(
            tokio::time::timeout(STREAM_ANSWER_TIMEOUT, applied.changed()).await,
            Ok(Ok(()))
        ) {
            return false;
        }
    }
}
