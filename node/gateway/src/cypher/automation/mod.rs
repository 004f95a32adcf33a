//! The statements that a database runs by itself: jobs, the deletions of expiry, and triggers after a commit.
//!
//! Each runs in a session of its own, so it has the limits, the locks and the retries of a client's statement.
//! docs/design/automation.md has the design.

mod after;
mod clocks;
mod duty;
mod expiry;
mod follow_up;
mod jobs;
mod listing;
mod management;
mod runs;
mod unexpiring;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use futures::future::{BoxFuture, join3};
use kotoba_cypher::Cell;
use kotoba_graph::value::Properties;

pub(super) use self::after::{Committed, trigger_parameters};
pub(crate) use self::clocks::Observed;
pub(super) use self::duty::{Duty, DutyRights, only_its_graph};
pub(super) use self::follow_up::FollowUp;
pub(super) use self::listing::utc_time;
pub(super) use self::management::{AutomationAnswer, AutomationChange, describe_change};
pub(super) use self::runs::Subject;
pub use self::runs::{LastRun, ReportedRun};
pub use self::unexpiring::unexpiring_finding;
use super::{Failure, Options, Session, Statement, Summary};
use crate::Gateway;
use crate::admission::Client;

/// The connections of duties are numbered from here, apart from those of clients.
const FIRST_CONNECTION: u64 = 1 << 62;

type Rows = Vec<Vec<Cell>>;

/// What a member keeps for the automation of one database.
#[derive(Default)]
pub struct AutomationState {
    runs: Mutex<runs::LastRuns>,
    shared: Arc<SharedState>,
}

/// What all databases of a member share.
#[derive(Default)]
struct SharedState {
    queue: after::Queue,
    connections: AtomicU64,
    unexpiring: unexpiring::Counts,
}

impl AutomationState {
    pub fn for_another_database(&self) -> Self {
        AutomationState {
            runs: Mutex::default(),
            shared: self.shared.clone(),
        }
    }
}

impl Gateway {
    /// Runs the queued triggers of this member. While it leads the meta group, it also runs jobs and expiry. Never returns.
    pub(crate) async fn run_automation(self: &Arc<Self>) {
        join3(
            self.automation.shared.queue.run(),
            self.schedule_jobs(),
            self.expire_entities(),
        )
        .await;
    }

    /// Returns the databases that clients can use, if this member leads the meta group and the cluster takes writes.
    fn databases_to_automate(self: &Arc<Self>) -> Vec<Arc<Gateway>> {
        if !self.schemas.meta().is_leader() || self.closed_because().is_some() || self.check_writable().is_err() {
            return Vec::new();
        }
        let catalogue = self.schemas.catalogue();
        let rows = catalogue.databases.existing();
        let with_schema = rows.filter(|(_, row)| row.is_online() && !row.schema.bytes.is_empty());
        let others = with_schema.filter_map(|(number, _)| self.other_database(number).ok());
        std::iter::once(self.clone()).chain(others).collect()
    }

    /// Runs a statement as a transaction of its own. Only the rows of expiry are returned.
    fn perform(
        self: &Arc<Self>,
        duty: Duty,
        text: String,
        parameters: Properties,
    ) -> BoxFuture<'static, Result<(Rows, Summary), Failure>> {
        let gateway = self.clone();
        Box::pin(async move {
            let keeps_rows = matches!(duty, Duty::Expiry { .. });
            let connection = FIRST_CONNECTION + gateway.automation.shared.connections.fetch_add(1, Ordering::Relaxed);
            let rights = Arc::new(DutyRights::new(gateway.clone(), duty.owner()));
            let statement = Statement {
                bytes: text.len() + duty.report().map_or(0, |report| report.bytes()),
                text,
                parameters,
            };
            let mut session = Session::new(gateway, Client::of_connection(connection)).on_duty(duty);
            session.run(statement, Options::default(), rights).await?;
            let mut rows = Vec::new();
            loop {
                let page = session.pull(None, usize::MAX).await?;
                if keeps_rows {
                    rows.extend(page.rows);
                }
                if let Some(summary) = page.summary {
                    return Ok((rows, summary));
                }
            }
        })
    }
}
