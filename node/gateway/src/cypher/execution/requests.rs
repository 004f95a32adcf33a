//! Answers what the procedures of a statement ask for, and runs commands.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use kotoba_cypher::{Cell, Command, Counters, Reply, Request};
use tokio::time::sleep;

use super::{Attempt, Prepared, Progress, now};
use crate::Gateway;
use crate::admission::ClientId;
use crate::cypher::activity::Activity;
use crate::cypher::contention::Fingerprint;
use crate::cypher::import::read_csv;
use crate::cypher::{Failure, Options, Rights, code};

impl Attempt {
    pub(super) async fn reply_to(&mut self, request: Request) -> Result<Reply, Failure> {
        let statement = self.running().inputs.statement.clone();
        Ok(match request {
            Request::OpenCsv { url, delimiter } => self.gateway.open_csv(&url, delimiter).await?,
            Request::ReadCsv(handle) => read_csv(handle).await?,
            Request::ReadText(request) => self.gateway.read_text(*request).await?,
            Request::Settings => Reply::Rows(statement.rights()?.settings()),
            Request::Users => Reply::Rows(statement.rights()?.users().await?),
            Request::Command(command) => {
                self.run_command(&command, &statement).await?;
                Reply::Done
            }
            Request::Sleep(time) => {
                sleep(time).await;
                Reply::Done
            }
            Request::RenewInput => {
                self.input_snapshot = None;
                Reply::Done
            }
            Request::StartCommit(changes) => Reply::Succeeded(self.start_commit(*changes)?),
            Request::FinishCommit => Reply::Succeeded(self.finish_commit().await?),
            Request::Elapsed => Reply::Elapsed(now().saturating_sub(self.running().inputs.began)),
        })
    }

    /// A command takes effect at once, so its transaction cannot run again.
    pub(super) async fn run_command(&mut self, command: &Command, statement: &Prepared) -> Result<Counters, Failure> {
        self.journal = None;
        let Command::User(command) = command else {
            return self.gateway.run_command(command, &statement.parameters).await;
        };
        let has_changed = statement.rights()?.change_user(command, &statement.parameters).await?;
        Ok(Counters {
            system_updates: has_changed.into(),
            ..Counters::default()
        })
    }
}

impl Prepared {
    fn rights(&self) -> Result<&dyn Rights, Failure> {
        let missing = || {
            Failure::new(
                code::BROKEN,
                "a statement of the member itself has asked for a client's rights",
            )
        };
        self.rights.as_deref().ok_or_else(missing)
    }
}

/// Runs a statement of the member itself, which only reads. It ends early once it has so many rows.
pub async fn read_alone(
    gateway: &Arc<Gateway>,
    client: ClientId,
    text: &str,
    most: usize,
) -> Result<Vec<Vec<Cell>>, Failure> {
    let planned = gateway.plan(client, text).await?;
    let options = Options {
        is_read_only: true,
        ..Options::default()
    };
    let activity = Arc::new(Activity::anonymous(gateway, client));
    let mut attempt = Attempt::new(gateway.clone(), client, options, activity);
    attempt.start(Arc::new(Prepared {
        plan: planned.plan,
        text: None,
        parameters: Default::default(),
        bytes: 0,
        user: None,
        is_admin: false,
        rights: None,
        fingerprint: Fingerprint::of(text),
        _plan_grant: planned.grant,
        lacked_memory: AtomicBool::new(false),
        was_short: Arc::default(),
    }))?;
    let mut rows = Vec::new();
    while rows.len() < most {
        let (advanced, progress) = attempt.advance(true).await?;
        attempt = advanced;
        match progress {
            Progress::Rows(more) => rows.extend(more),
            Progress::Done(..) | Progress::Batch | Progress::Again => break,
        }
    }
    Ok(rows)
}
