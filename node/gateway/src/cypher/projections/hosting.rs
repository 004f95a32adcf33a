//! The projections and the jobs of this member, while it is the host.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;

use kotoba_projections::{Cancelled, Error, Row, Store};
use kotoba_state::meta::Catalogue;
use tokio::sync::{Notify, mpsc};
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use super::resources::{Output, Resources};
use super::{ABANDONED_AFTER, Answer, JobId, PAGE_WAIT, Question, Start};
use crate::Gateway;
use crate::admission::Client;

/// Each job has a thread. Most of them wait for a turn, or for their clients.
const MAX_JOBS: usize = 128;
/// This holds for each database and for each user.
const MAX_JOBS_OF_A_TENANT: usize = 64;
/// Administrators can start so many more, so that they can always list and drop projections.
const JOBS_OF_ADMINS: usize = 8;

#[derive(Default)]
pub struct Hosting(Mutex<State>);

#[derive(Default)]
struct State {
    /// The number under which this member is the host, if it is.
    number: Option<u64>,
    store: Arc<Store>,
    jobs: BTreeMap<JobId, Arc<Job>>,
}

struct Job {
    database: u32,
    user: String,
    cancellation: CancellationToken,
    renewed: Notify,
    rows: mpsc::Sender<Vec<Row>>,
    output: tokio::sync::Mutex<mpsc::Receiver<Output>>,
}

impl Hosting {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Drops the projections of some users, and cancels their jobs.
    pub(crate) fn drop_projections_of(&self, users: &BTreeSet<&str>) {
        let state = self.state();
        let jobs = state.jobs.values().filter(|job| users.contains(job.user.as_str()));
        jobs.for_each(|job| job.cancellation.cancel());
        state.store.retain_users(|user| !users.contains(user));
    }

    fn job(&self, id: JobId) -> Result<Arc<Job>, Error> {
        let job = self.state().jobs.get(&id).cloned().ok_or(Cancelled)?;
        job.renewed.notify_one();
        Ok(job)
    }

    fn end(&self, id: JobId) {
        if let Some(job) = self.state().jobs.remove(&id) {
            job.cancellation.cancel();
        }
    }

    async fn next_page(&self, id: JobId, rows: Option<Vec<Row>>) -> Result<Answer, Error> {
        let job = self.job(id)?;
        if let Some(rows) = rows {
            // The job has asked for them, so there is room. If it has failed since, its error follows.
            let _ = job.rows.try_send(rows);
        }
        let Ok(output) = timeout(PAGE_WAIT, async { job.output.lock().await.recv().await }).await else {
            return Ok(Answer::Working);
        };
        if let Some(Output::Page(page)) = output {
            return Ok(Answer::Page { page, is_last: false });
        }
        self.end(id);
        match output {
            Some(Output::End(outcome)) => outcome.map(|page| Answer::Page { page, is_last: true }),
            _ => Err(Error::Refused(
                "the job has failed unexpectedly: see the log of the member that holds the projections".to_owned(),
            )),
        }
    }
}

impl Gateway {
    /// Drops the projections of dropped databases, and all of them if this member is no longer the host.
    pub(crate) fn release_projections(&self) {
        drop(self.present_hosting());
    }

    /// The catalogue is read under the lock, so that an older one never follows a newer one.
    fn present_hosting(&self) -> MutexGuard<'_, State> {
        let mut state = self.projections.state();
        let catalogue = self.schemas.catalogue();
        let host = catalogue
            .projection_host
            .filter(|host| host.member == self.schemas.peers().me());
        let number = host.map(|host| host.number);
        if state.number != number {
            state.jobs.values().for_each(|job| job.cancellation.cancel());
            *state = State {
                number,
                ..State::default()
            };
        }
        state
            .store
            .retain_databases(|database| catalogue.schema_of(database).is_some());
        state
    }

    pub(super) async fn answer_here(self: &Arc<Self>, question: Question) -> Result<Answer, Error> {
        match question {
            Question::Capacity => Ok(Answer::Capacity {
                bytes: self.admission.algorithms.terms.capacity,
                is_idle: self.present_hosting().store.is_idle(),
            }),
            Question::Start(start) => self.start_job(*start).await,
            Question::Continue(id, rows) => self.projections.next_page(id, rows).await,
            Question::Renew(id) => self.projections.job(id).map(|_| Answer::Done),
            Question::Cancel(id) => {
                self.projections.end(id);
                Ok(Answer::Done)
            }
        }
    }

    async fn start_job(self: &Arc<Self>, start: Start) -> Result<Answer, Error> {
        let id = start.job;
        let database = start.caller.database;
        let is_current = |catalogue: &Catalogue| {
            catalogue
                .projection_host
                .is_some_and(|host| host.number >= start.host_number)
                && catalogue.schema_of(database).is_some()
        };
        if !self.schemas.wait_for(Instant::now() + 2 * PAGE_WAIT, is_current).await {
            return Err(Error::Unavailable(
                "the member that holds the projections does not know the database or its role yet".to_owned(),
            ));
        }
        // A statement of this member asks the gateway of its own database, and another member that of the default one.
        let gateway = if self.database().0 == database {
            self.clone()
        } else {
            self.other_database(database)
                .map_err(|error| Error::Unavailable(error.to_string()))?
        };
        let (rows, input) = mpsc::channel(1);
        let (sender, output) = mpsc::channel(1);
        let job = Arc::new(Job {
            database,
            user: start.caller.user.clone(),
            cancellation: CancellationToken::new(),
            renewed: Notify::new(),
            rows,
            output: output.into(),
        });
        let store = {
            let mut state = self.present_hosting();
            if state.number != Some(start.host_number) {
                return Ok(Answer::Moved);
            }
            let of_database = state.jobs.values().filter(|job| job.database == database).count();
            let is_of_user = |other: &&Arc<Job>| !job.user.is_empty() && other.user == job.user;
            let of_tenant = of_database.max(state.jobs.values().filter(is_of_user).count());
            let is_admin = start.caller.is_admin && !job.user.is_empty();
            let reserve = if is_admin { JOBS_OF_ADMINS } else { 0 };
            if state.jobs.len() >= MAX_JOBS + reserve || of_tenant >= MAX_JOBS_OF_A_TENANT + reserve {
                return Err(Error::Unavailable(
                    "too many jobs are running: wait for some, or read their results".to_owned(),
                ));
            }
            state.jobs.insert(id, job.clone());
            state.store.clone()
        };
        let mut client = gateway.as_tenant(Client::NONE);
        if !job.user.is_empty() {
            client = client.as_user(&job.user, start.caller.is_admin);
        }
        let resources = Resources::new(gateway, client, start.as_of, job.cancellation.clone(), input, sender);
        tokio::spawn(end_if_abandoned(self.projections.clone(), id, job));
        let work = move || resources.finish(kotoba_projections::run(&resources, &store, &start.caller, &start.call));
        let spawned = thread::Builder::new().name("graph-algorithm".to_owned()).spawn(work);
        spawned.map_err(|error| Error::Unavailable(format!("the job has got no thread: {error}")))?;
        self.projections.next_page(id, None).await
    }
}

/// The job also ends if the runtime shuts down.
async fn end_if_abandoned(hosting: Arc<Hosting>, id: JobId, job: Arc<Job>) {
    let _cancellation = job.cancellation.clone().drop_guard();
    let renewals = async { while timeout(ABANDONED_AFTER, job.renewed.notified()).await.is_ok() {} };
    job.cancellation.run_until_cancelled(renewals).await;
    hosting.end(id);
}
