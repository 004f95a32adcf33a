//! Runs the jobs of the graph algorithms on the one member that holds the projections, which is called the host.
//!
//! The member of a statement asks the host for one page at a time. It also renews the job, and cancels it when the statement
//! ends. A stream would not do: a client that reads slowly would fill the window of the connection that all peer calls share.

mod choice;
mod client;
mod hosting;
mod resources;

use std::sync::Arc;
use std::time::Duration;

use kotoba_cluster::peers::clients::MAX_MESSAGE_BYTES;
use kotoba_projections::{Call, Caller, Error, Page, Row};
use kotoba_proto::v1::ProjectionHostRequest;
use kotoba_state::ids::{MemberId, Timestamp};
use kotoba_transaction::message::{self, DecodeError};
use serde::{Deserialize, Serialize};

pub use self::client::RunningJob;
pub use self::hosting::Hosting;
use crate::Gateway;

/// The host waits at most so long for a page. It then answers that the job still works.
const PAGE_WAIT: Duration = Duration::from_millis(500);
const RENEW_EVERY: Duration = Duration::from_secs(1);
/// The host cancels a job that was not renewed for so long.
const ABANDONED_AFTER: Duration = Duration::from_secs(5);
const BYTES_OF_A_FRAME: usize = 1 << 10;

/// The member of the statement draws it at random.
type JobId = u64;

#[derive(Debug, Serialize, Deserialize)]
enum Question {
    /// Any member answers this one.
    Capacity,
    Start(Box<Start>),
    Continue(JobId, Option<Vec<Row>>),
    Renew(JobId),
    Cancel(JobId),
}

#[derive(Debug, Serialize, Deserialize)]
struct Start {
    job: JobId,
    /// The number of the host in the asker's catalogue.
    host_number: u64,
    caller: Caller,
    call: Call,
    /// The job reads the database at this time, instead of the present.
    as_of: Option<Timestamp>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Answer {
    Capacity {
        bytes: usize,
        is_idle: bool,
    },
    /// The asker's catalogue names an earlier host.
    Moved,
    Working,
    Page {
        page: Page,
        is_last: bool,
    },
    Done,
}

impl Gateway {
    /// Answers another member. Both the question and the answer are encoded.
    pub async fn answer_as_projection_host(self: &Arc<Self>, question: &[u8]) -> Result<Vec<u8>, DecodeError> {
        let answer = Box::pin(self.answer_here(message::decode(question)?)).await;
        let encoded = message::encode(&answer);
        if encoded.len() < MAX_MESSAGE_BYTES - BYTES_OF_A_FRAME {
            return Ok(encoded);
        }
        let reason = "its summary is too large for a message between members: yield fewer outputs";
        Ok(message::encode(&Err::<Answer, _>(Error::Refused(reason.to_owned()))))
    }

    async fn ask_about_projections(self: &Arc<Self>, member: MemberId, question: Question) -> Result<Answer, Error> {
        let peers = self.schemas.peers();
        if member == peers.me() {
            return Box::pin(self.answer_here(question)).await;
        }
        let unreachable = |cause: String| {
            Error::Unavailable(format!(
                "member {member}, which holds the projections, does not answer: {cause}"
            ))
        };
        let request = ProjectionHostRequest {
            envelope: peers.envelope(member),
            body: message::encode(&question).into(),
        };
        let mut client = peers.client(member).map_err(|error| unreachable(error.to_string()))?;
        let response = client.ask_projection_host(request).await;
        let response = response.map_err(|status| unreachable(kotoba_proto::error::reason(&status)))?;
        message::decode(&response.into_inner().body).map_err(|error| unreachable(error.to_string()))?
    }
}
