//! What the thread of a job gets from its member: turns, memory, reads, and the way to its statement.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use kotoba_cypher::Cell;
use kotoba_graph::read::{Answer, Read};
use kotoba_graph::value::Value;
use kotoba_projections::{Cancelled, Counts, Error, Host, Page, Row, Shortage, Turn};
use kotoba_state::ids::Timestamp;
use kotoba_state::meta::{Command, Hold};
use kotoba_transaction::{LocalViews, ReadFrom};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::Gateway;
use crate::admission::{Budget, Client, Grant};
use crate::cypher::execution::read_alone;
use crate::failure::{Failure, code};

/// One round of reads gives about so much, which takes a few milliseconds.
const READ_BYTES: usize = 512 << 10;
/// The pages that are being filled, waiting and being sent take about so much together.
const BYTES_OF_PAGES: usize = 4 << 20;
/// A job that still reads after so long makes the leaders keep its snapshot, and renews that as often.
const HOLD_AFTER: Duration = Duration::from_secs(30);
const HOLD_FOR: Duration = Duration::from_secs(300);
const HOLD_PREFIX: &str = "projection-";
/// The other holds of the catalogue are left to backups and exports.
const MAX_HOLDS: usize = 16;

pub enum Output {
    Page(Page),
    End(Result<Page, Error>),
}

pub struct Resources {
    gateway: Arc<Gateway>,
    client: Client,
    runtime: Handle,
    as_of: Option<Timestamp>,
    cancellation: CancellationToken,
    input: tokio::sync::Mutex<mpsc::Receiver<Vec<Row>>>,
    output: mpsc::Sender<Output>,
    pages: Mutex<Grant>,
    reading: tokio::sync::Mutex<Option<Reading>>,
}

struct Reading {
    snapshot: Timestamp,
    next_hold: Instant,
    /// The name of the hold, once there is one.
    hold: Option<String>,
}

struct Share {
    budget: Arc<Budget>,
    grant: Grant,
}

impl Resources {
    pub fn new(
        gateway: Arc<Gateway>,
        client: Client,
        as_of: Option<Timestamp>,
        cancellation: CancellationToken,
        input: mpsc::Receiver<Vec<Row>>,
        output: mpsc::Sender<Output>,
    ) -> Self {
        Resources {
            pages: Mutex::new(gateway.admission.buffers.charge(client, 0)),
            gateway,
            client,
            runtime: Handle::current(),
            as_of,
            cancellation,
            input: input.into(),
            output,
            reading: Default::default(),
        }
    }

    pub fn finish(&self, outcome: Result<Page, Error>) {
        // If the job is cancelled, nobody waits for its outcome.
        let _ = self.wait_for(self.output.send(Output::End(outcome)));
        let hold = self.reading.blocking_lock().take().and_then(|reading| reading.hold);
        if let Some(backup) = hold {
            let gateway = self.gateway.clone();
            // A hold that is not released ends by itself.
            self.runtime.spawn(async move {
                let release = Command::Release { backup };
                gateway.schemas.meta().commit(&release, gateway.request_timeout).await
            });
        }
    }

    fn wait_for<T>(&self, work: impl Future<Output = T>) -> Result<T, Cancelled> {
        if self.cancellation.is_cancelled() {
            return Err(Cancelled);
        }
        self.runtime
            .block_on(self.cancellation.run_until_cancelled(Box::pin(work)))
            .ok_or(Cancelled)
    }

    async fn snapshot(&self) -> Result<Timestamp, Failure> {
        let mut reading = self.reading.lock().await;
        let reading = match &mut *reading {
            Some(reading) => reading,
            None => reading.insert(Reading {
                snapshot: match self.as_of {
                    Some(at) => at,
                    None => self.gateway.coordinator.snapshot_to_read().await?,
                },
                next_hold: Instant::now() + HOLD_AFTER,
                hold: None,
            }),
        };
        if Instant::now() >= reading.next_hold {
            reading.next_hold = Instant::now() + HOLD_AFTER;
            let meta = self.gateway.schemas.meta();
            let name = reading
                .hold
                .get_or_insert_with(|| format!("{HOLD_PREFIX}{:016x}", rand::random::<u64>()));
            let hold = Hold {
                snapshot: reading.snapshot,
                until_ms: meta.now_ms() + HOLD_FOR.as_millis() as u64,
            };
            let command = Command::Hold {
                backup: name.clone(),
                hold,
                now_ms: meta.now_ms(),
            };
            let holds = &self.gateway.schemas.catalogue().holds;
            let others = holds.iter().filter(|(other, hold)| {
                *other != name && other.starts_with(HOLD_PREFIX) && hold.until_ms > meta.now_ms()
            });
            // Without the hold, the reads succeed as long as the snapshot is kept anyway.
            if others.count() < MAX_HOLDS {
                let _ = meta.commit(&command, self.gateway.request_timeout).await;
            }
        }
        Ok(reading.snapshot)
    }

    /// The statement returns names with counts.
    async fn counts_by_name(&self, statement: &str) -> Result<BTreeMap<String, usize>, Failure> {
        let rows = read_alone(
            &self.gateway,
            Client::NONE,
            statement,
            Default::default(),
            self.as_of,
            usize::MAX,
        )
        .await?;
        let entry = |row: Vec<Cell>| match row.as_slice() {
            [Cell::Value(Value::String(name)), Cell::Value(Value::Integer(count))] => {
                Some((name.clone(), *count as usize))
            }
            _ => None,
        };
        Ok(rows.into_iter().filter_map(entry).collect())
    }
}

fn error_of(failure: Failure) -> Error {
    if failure.code.starts_with("Neo.TransientError.") || failure.code == code::TIMED_OUT {
        Error::Unavailable(failure.message)
    } else {
        Error::Refused(failure.message)
    }
}

impl Host for Resources {
    fn take_turn(&self) -> Result<Turn<'_>, Cancelled> {
        let permit = self.wait_for(self.gateway.admission.steps.acquire())?;
        Ok(Box::new(permit))
    }

    fn threads(&self) -> usize {
        self.gateway.admission.parallel_steps
    }

    fn now(&self) -> Duration {
        SystemTime::now()
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap_or_default()
    }

    fn open_grant(&self) -> Box<dyn kotoba_projections::Grant> {
        let budget = self.gateway.admission.algorithms.clone();
        let grant = budget.charge(self.client, 0);
        Box::new(Share { budget, grant })
    }

    fn memory_bytes(&self) -> usize {
        self.gateway.admission.algorithms.terms.capacity
    }

    fn send(&self, page: Page) -> Result<(), Cancelled> {
        self.pages
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .resize(BYTES_OF_PAGES);
        self.wait_for(self.output.send(Output::Page(page)))?
            .map_err(|_| Cancelled)
    }

    fn receive(&self) -> Result<Vec<Row>, Cancelled> {
        self.wait_for(async { self.input.lock().await.recv().await })?
            .ok_or(Cancelled)
    }

    fn read(&self, reads: Vec<Read>) -> Result<Vec<Answer>, Error> {
        let read = async {
            let views = &mut LocalViews::new(self.snapshot().await?, ReadFrom::Leaders);
            Ok(self
                .gateway
                .coordinator
                .read_for_statement(views, reads, READ_BYTES, true)
                .await?)
        };
        self.wait_for(read)?.map_err(error_of)
    }

    fn count_nodes(&self) -> Result<usize, Error> {
        let count = self.counts_by_name("MATCH (n) WITH count(n) AS count RETURN 'all' AS name, count");
        Ok(self.wait_for(count)?.map_err(error_of)?.into_values().sum())
    }

    fn counts(&self) -> Result<Counts, Error> {
        let nodes = self.count_nodes()?;
        let count = async {
            Ok(Counts {
                nodes,
                labels: self.counts_by_name("CALL kotoba.labelCounts()").await?,
                types: self.counts_by_name("CALL kotoba.relationshipCounts()").await?,
            })
        };
        self.wait_for(count)?.map_err(error_of)
    }
}

impl kotoba_projections::Grant for Share {
    fn resize(&mut self, bytes: usize) -> Result<(), Shortage> {
        let capacity = self.budget.terms.capacity;
        let client = self.grant.client();
        let Err(available) = self.grant.resize_within_share(bytes) else {
            return Ok(());
        };
        self.budget.refuse(client, bytes.min(capacity));
        Err(Shortage { available, capacity })
    }
}
