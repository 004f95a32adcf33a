//! What the lanes carry: the bodies of a `RaftMessage`, and the header of a snapshot.

use kotoba_state::meta::LEVEL_OF_NAMED_TRANSFERS;
use openraft::raft::{AppendError, SnapshotResponse, TransferLeaderError};

use super::{CodecError, Coded};
use crate::types::{
    AppendRequest, AppendResult, Entry, LogId, SnapshotMeta, TransferRequest, TransferResponse, TypeConfig, Vote,
    VoteRequest, VoteResponse,
};

const OK: u8 = 0;
const CONFLICT: u8 = 1;
const HIGHER_VOTE: u8 = 2;
const VOTE_CHANGED: u8 = 1;
const LOG_NOT_FLUSHED: u8 = 2;
const NO_TRANSFER: u8 = 0;
const UNNAMED_TRANSFER: u8 = 1;
const NAMED_TRANSFER: u8 = 2;

/// The first block of a snapshot: its sender, and what it holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotHeader {
    pub vote: Vote,
    pub meta: SnapshotMeta,
}

impl Coded for SnapshotHeader {
    fn encode(&self, out: &mut Vec<u8>) {
        self.vote.encode(out);
        self.meta.encode(out);
    }

    fn decode(input: &mut &[u8]) -> Result<Self, CodecError> {
        Ok(SnapshotHeader {
            vote: Vote::decode(input)?,
            meta: SnapshotMeta::decode(input)?,
        })
    }
}

impl Coded for SnapshotResponse<TypeConfig> {
    fn encode(&self, out: &mut Vec<u8>) {
        self.vote.encode(out);
    }

    fn decode(input: &mut &[u8]) -> Result<Self, CodecError> {
        Vote::decode(input).map(SnapshotResponse::new)
    }
}

/// A request for a vote or a pre-vote, as it is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoteMessage {
    vote: Vote,
    last_log_id: Option<LogId>,
    transfer: Transfer,
}

/// Whether a leader has told the candidate to campaign. A voter then disregards the lease of that leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Transfer {
    None,
    /// The request does not say which leader. This is the only form below format level 3. It is accepted at every level,
    /// because a member that has just restarted may not know the present level.
    Unnamed,
    From(Vote),
}

impl VoteMessage {
    /// Chooses the form that all members of a cluster with this format level can read.
    pub fn new(request: VoteRequest, level: u32) -> Self {
        let transfer = match request.leadership_transfer_from {
            None => Transfer::None,
            Some(leader) if level >= LEVEL_OF_NAMED_TRANSFERS => Transfer::From(leader),
            Some(_) => Transfer::Unnamed,
        };
        VoteMessage {
            vote: request.vote,
            last_log_id: request.last_log_id,
            transfer,
        }
    }

    /// An unnamed leader is taken to be the one that the receiver follows, unless the terms rule that out. The target of a
    /// transfer always campaigns in the term after its leader's.
    pub fn into_request(self, own_vote: Option<Vote>) -> VoteRequest {
        let previous_term = self.vote.leader_id.term.checked_sub(1);
        let leadership_transfer_from = match self.transfer {
            Transfer::None => None,
            Transfer::Unnamed => own_vote.filter(|own| Some(own.leader_id.term) == previous_term),
            Transfer::From(leader) => Some(leader),
        };
        VoteRequest {
            vote: self.vote,
            last_log_id: self.last_log_id,
            leadership_transfer_from,
        }
    }
}

impl Coded for VoteMessage {
    fn encode(&self, out: &mut Vec<u8>) {
        self.vote.encode(out);
        self.last_log_id.encode(out);
        match self.transfer {
            Transfer::None => out.push(NO_TRANSFER),
            Transfer::Unnamed => out.push(UNNAMED_TRANSFER),
            Transfer::From(leader) => {
                out.push(NAMED_TRANSFER);
                leader.encode(out);
            }
        }
    }

    fn decode(input: &mut &[u8]) -> Result<Self, CodecError> {
        let vote = Vote::decode(input)?;
        let last_log_id = Option::decode(input)?;
        let transfer = match u8::decode(input)? {
            NO_TRANSFER => Transfer::None,
            UNNAMED_TRANSFER => Transfer::Unnamed,
            NAMED_TRANSFER => Transfer::From(Vote::decode(input)?),
            tag => {
                let place = "the kind of an election";
                return Err(CodecError::Tag { place, tag });
            }
        };
        Ok(VoteMessage {
            vote,
            last_log_id,
            transfer,
        })
    }
}

impl Coded for VoteResponse {
    fn encode(&self, out: &mut Vec<u8>) {
        self.vote.encode(out);
        self.vote_granted.encode(out);
        self.last_log_id.encode(out);
    }

    fn decode(input: &mut &[u8]) -> Result<Self, CodecError> {
        Ok(VoteResponse {
            vote: Vote::decode(input)?,
            vote_granted: bool::decode(input)?,
            last_log_id: Option::decode(input)?,
        })
    }
}

impl Coded for AppendRequest {
    fn encode(&self, out: &mut Vec<u8>) {
        self.vote.encode(out);
        self.prev_log_id.encode(out);
        self.leader_commit.encode(out);
        self.entries.encode(out);
    }

    fn decode(input: &mut &[u8]) -> Result<Self, CodecError> {
        Ok(AppendRequest {
            vote: Vote::decode(input)?,
            prev_log_id: Option::decode(input)?,
            leader_commit: Option::decode(input)?,
            entries: Vec::<Entry>::decode(input)?,
        })
    }
}

impl Coded for AppendResult {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Ok(matched) => {
                out.push(OK);
                matched.encode(out);
            }
            // Without the hint, the leader finds the end of the common log by a binary search.
            Err(AppendError::Conflict { log_id, hint: _ }) => {
                out.push(CONFLICT);
                log_id.encode(out);
            }
            Err(AppendError::HigherVote(vote)) => {
                out.push(HIGHER_VOTE);
                vote.encode(out);
            }
        }
    }

    fn decode(input: &mut &[u8]) -> Result<Self, CodecError> {
        match u8::decode(input)? {
            OK => Ok(Ok(Option::decode(input)?)),
            CONFLICT => Ok(Err(AppendError::Conflict {
                log_id: LogId::decode(input)?,
                hint: None,
            })),
            HIGHER_VOTE => Ok(Err(AppendError::HigherVote(Vote::decode(input)?))),
            tag => Err(CodecError::Tag {
                place: "the answer to an append",
                tag,
            }),
        }
    }
}

impl Coded for TransferRequest {
    fn encode(&self, out: &mut Vec<u8>) {
        self.from_leader().encode(out);
        self.to_node_id().encode(out);
        self.last_log_id().copied().encode(out);
    }

    fn decode(input: &mut &[u8]) -> Result<Self, CodecError> {
        Ok(TransferRequest::new(
            Vote::decode(input)?,
            Coded::decode(input)?,
            Option::decode(input)?,
        ))
    }
}

impl Coded for TransferResponse {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Ok(()) => out.push(OK),
            Err(TransferLeaderError::VoteChanged { expected, actual }) => {
                out.push(VOTE_CHANGED);
                expected.encode(out);
                actual.encode(out);
            }
            Err(TransferLeaderError::LogNotFlushed { expected, actual }) => {
                out.push(LOG_NOT_FLUSHED);
                expected.encode(out);
                actual.encode(out);
            }
        }
    }

    fn decode(input: &mut &[u8]) -> Result<Self, CodecError> {
        match u8::decode(input)? {
            OK => Ok(Ok(())),
            VOTE_CHANGED => Ok(Err(TransferLeaderError::VoteChanged {
                expected: Vote::decode(input)?,
                actual: Vote::decode(input)?,
            })),
            LOG_NOT_FLUSHED => Ok(Err(TransferLeaderError::LogNotFlushed {
                expected: Option::decode(input)?,
                actual: Option::decode(input)?,
            })),
            tag => Err(CodecError::Tag {
                place: "the answer to a transfer",
                tag,
            }),
        }
    }
}
