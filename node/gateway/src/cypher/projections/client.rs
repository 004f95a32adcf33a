//! A job as the member of its statement sees it.

use std::sync::Arc;

use kotoba_cypher::{ErrorKind, Reply};
use kotoba_projections::{Call, Caller, Error, Row};
use kotoba_state::ids::{MemberId, Timestamp};
use tokio::time::timeout;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::{Answer, JobId, Question, RENEW_EVERY, Start};
use crate::Gateway;
use crate::failure::{Failure, code};

/// The job is cancelled when this is dropped before its last page.
pub struct RunningJob {
    id: JobId,
    host: MemberId,
    procedure: String,
    has_ended: CancellationToken,
    _cancellation: DropGuard,
}

impl RunningJob {
    /// Waits a moment for the first page, so that a short job takes one round trip.
    pub async fn start(
        gateway: &Arc<Gateway>,
        caller: Caller,
        call: Call,
        as_of: Option<Timestamp>,
    ) -> Result<Reply, Failure> {
        const ATTEMPTS: usize = 3;
        for _ in 0..ATTEMPTS {
            let host = gateway.projection_host(call.creates_projection()).await?;
            let job = Arc::new(RunningJob::watched(gateway, host.member, &call.procedure));
            let start = Start {
                job: job.id,
                host_number: host.number,
                caller: caller.clone(),
                call: call.clone(),
                as_of,
            };
            match gateway
                .ask_about_projections(host.member, Question::Start(Box::new(start)))
                .await
            {
                Ok(Answer::Moved) => drop(gateway.refresh_catalogue().await?),
                answer => return job.reply_for(answer),
            }
        }
        Err(Failure::new(
            code::UNAVAILABLE,
            "the member that holds the projections keeps changing",
        ))
    }

    pub async fn next_page(self: Arc<Self>, gateway: &Arc<Gateway>, rows: Option<Vec<Row>>) -> Result<Reply, Failure> {
        let answer = gateway
            .ask_about_projections(self.host, Question::Continue(self.id, rows))
            .await;
        self.reply_for(answer)
    }

    /// Starts the task that renews the job, and that cancels it if it is dropped.
    fn watched(gateway: &Arc<Gateway>, host: MemberId, procedure: &str) -> Self {
        let is_dropped = CancellationToken::new();
        let job = RunningJob {
            id: rand::random(),
            host,
            procedure: procedure.trim_end_matches("()").to_owned(),
            has_ended: CancellationToken::new(),
            _cancellation: is_dropped.clone().drop_guard(),
        };
        let gateway = gateway.clone();
        let id = job.id;
        let has_ended = job.has_ended.clone();
        tokio::spawn(async move {
            while timeout(RENEW_EVERY, is_dropped.cancelled()).await.is_err() {
                // If the host cannot be reached, the statement finds that out by itself.
                is_dropped
                    .run_until_cancelled(gateway.ask_about_projections(host, Question::Renew(id)))
                    .await;
            }
            if !has_ended.is_cancelled() {
                // A host that does not hear this ends the job when it is no longer renewed.
                let _ = gateway.ask_about_projections(host, Question::Cancel(id)).await;
            }
        });
        job
    }

    fn reply_for(self: Arc<Self>, answer: Result<Answer, Error>) -> Result<Reply, Failure> {
        match answer {
            Ok(Answer::Page { page, is_last: true }) => {
                self.has_ended.cancel();
                Ok(Reply::Job {
                    job: None,
                    page: Some(page),
                })
            }
            Ok(Answer::Page { page, .. }) => Ok(Reply::Job {
                job: Some(self),
                page: Some(page),
            }),
            Ok(Answer::Working) => Ok(Reply::Job {
                job: Some(self),
                page: None,
            }),
            Ok(other) => Err(Failure::new(
                code::BROKEN,
                format!("the host of the projections has answered {other:?}"),
            )),
            Err(error) => {
                let code = match error {
                    Error::Refused(_) => ErrorKind::ProcedureFailed.code(),
                    Error::Unavailable(_) => code::UNAVAILABLE,
                };
                Err(Failure::new(code, format!("{}() has failed: {error}", self.procedure)))
            }
        }
    }
}
