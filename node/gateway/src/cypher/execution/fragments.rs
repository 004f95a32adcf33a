//! Runs the fragment of a plan once for each partition: on threads of this member, or on a member that has the partition.
//!
//! A fragment may give no result for any reason, such as a member that is down, another plan, an error or too many rows. The
//! statement then reads that partition itself, so its result and its errors never depend on where a fragment has run.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::Duration;

use futures::StreamExt;
use futures::future::{BoxFuture, join};
use futures::stream::FuturesUnordered;
use kotoba_cypher::{Fragment, MemoryPool, PartialResult, Placement, without_literals};
use kotoba_graph::id::Slot;
use kotoba_graph::value::Value;
use kotoba_proto::v1::RunFragmentRequest;
use kotoba_state::ids::{MemberId, Timestamp};
use kotoba_state::meta::LEVEL_OF_FRAGMENTS;
use kotoba_state::placement::USUAL_PARTITIONS;
use kotoba_transaction::{ReadFrom, message};
use serde::{Deserialize, Serialize};
use tokio::time::timeout;

use super::{Attempt, Inputs, Prepared, Progress};
use crate::Gateway;
use crate::admission::Client;
use crate::cypher::activity::Activity;
use crate::cypher::contention::Fingerprint;
use crate::cypher::memory::StatementMemory;
use crate::cypher::statements::SHORT_TEXT_BYTES;
use crate::cypher::{Failure, Options};
use crate::snapshot::Snapshot;

/// The results of all partitions together may take this part of a statement's memory.
const RESULTS_PART: usize = 4;
/// The result of one partition must fit into a message.
const MAX_RESULT_BYTES: usize = 4 << 20;
/// One statement has at most so many calls to other members under way.
const MAX_CALLS: usize = 16;

/// A fragment to run for one partition, or for a part of a large one.
#[derive(Clone, Serialize, Deserialize)]
struct Job {
    text: String,
    digest: [u8; 32],
    parameters: BTreeMap<String, Value>,
    slots: (Slot, Slot),
    snapshot: Timestamp,
    reads_followers: bool,
    /// Both are times since the epoch.
    statement_began: Duration,
    transaction_began: Duration,
    max_result_bytes: usize,
}

impl Gateway {
    pub(in crate::cypher) fn placement(&self) -> Placement {
        let partitions = self.coordinator.partitions();
        let all = self.coordinator.own_partitions();
        let here = all
            .iter()
            .filter(|own| partitions.local_replica(**own).is_some())
            .count();
        if here < all.len() && self.schemas.level() < LEVEL_OF_FRAGMENTS {
            return Placement::default();
        }
        Placement {
            here,
            elsewhere: all.len() - here,
            threads: self.admission.parallel_steps,
            caches_remote: self.coordinator.caches_remote_partitions(),
        }
    }

    /// Runs a fragment for another member, and returns its encoded result.
    pub fn serve_fragment<'a>(self: &'a Arc<Self>, request: &'a RunFragmentRequest) -> BoxFuture<'a, Option<Vec<u8>>> {
        Box::pin(async move {
            let mut job: Job = message::decode(&request.body).ok()?;
            job.max_result_bytes = job.max_result_bytes.min(MAX_RESULT_BYTES);
            if self.closed_because().is_some() || job.text.len() > SHORT_TEXT_BYTES {
                return None;
            }
            let gateway = match request.database {
                0 => self.clone(),
                number => self.other_database(number).ok()?,
            };
            let fragment = gateway.plan_for_peer(&job.text)?.fragment?;
            if fragment.digest != job.digest {
                return None;
            }
            // Each member counts as one client. The numbers of real clients begin at the other end.
            let client =
                Client::of_connection((u64::MAX - 1).saturating_sub(request.envelope.as_ref()?.from_member_id));
            let client = gateway.as_tenant(client);
            let result = gateway.run_here(client, &fragment, job).await?;
            (gateway.knows_vectors() || !result.has_vector_or_uuid()).then(|| message::encode(&result))
        })
    }

    /// The future is boxed because an attempt is what starts it.
    fn run_here(
        self: &Arc<Self>,
        client: Client,
        fragment: &Fragment,
        job: Job,
    ) -> BoxFuture<'static, Option<PartialResult>> {
        let options = Options {
            is_read_only: true,
            ..Options::default()
        };
        let activity = Arc::new(Activity::anonymous(self, client));
        let mut attempt = Attempt::new(self.clone(), client, options, activity);
        attempt.began = job.transaction_began;
        attempt.fragment_slots = Some(job.slots);
        attempt.transaction.snapshot = Some(Snapshot {
            at: job.snapshot,
            from: if job.reads_followers {
                ReadFrom::Replicas
            } else {
                ReadFrom::Leaders
            },
            staleness: Duration::ZERO,
        });
        let statement = Arc::new(Prepared {
            plan: fragment.plan.clone(),
            text: None,
            without_literals: Arc::default(),
            parameters: job.parameters,
            bytes: 0,
            report: None,
            user: None,
            is_admin: false,
            is_read_only: true,
            rights: None,
            fingerprint: Fingerprint::of(&job.text),
            _plan_grant: None,
            lacked_memory: AtomicBool::new(false),
            is_unrepeatable: AtomicBool::new(false),
            was_short: Arc::default(),
            usage: Some(self.usage_of_fragment(without_literals(&job.text).into())),
        });
        let inputs = Inputs {
            began: job.statement_began,
            ..Inputs::new(statement)
        };
        Box::pin(async move {
            attempt.start_with(inputs).ok()?;
            attempt.running().is_long = true;
            let mut result = PartialResult::new(job.slots);
            let max_bytes = job.max_result_bytes;
            loop {
                let progress;
                (attempt, progress) = attempt.advance(true).await.ok()?;
                match progress {
                    Progress::Rows(rows) => result = result.with_rows(rows).filter(|own| own.memory() <= max_bytes)?,
                    Progress::Done(_, description, _) => {
                        description.iter().for_each(|description| result.add_work(description));
                        return Some(result);
                    }
                    Progress::Batch | Progress::Again => return None,
                }
            }
        })
    }

    /// Half of a request's time is left for the statement to read the partition itself.
    async fn run_on(&self, member: MemberId, job: Job) -> Option<PartialResult> {
        let peers = self.schemas.peers();
        let request = RunFragmentRequest {
            envelope: peers.envelope(member),
            body: message::encode(&job).into(),
            database: self.database().0,
        };
        let answer = timeout(
            self.request_timeout / 2,
            peers.client(member).ok()?.run_fragment(request),
        )
        .await;
        message::decode(&answer.ok()?.ok()?.into_inner().body).ok()
    }
}

impl Attempt {
    /// Returns the results of the statement's fragment for those partitions that have given one.
    pub(super) async fn run_fragments(&mut self) -> Result<Vec<PartialResult>, Failure> {
        let (gateway, client) = (self.gateway.clone(), self.client);
        let statement = self.running().inputs.statement.clone();
        // A long statement holds a thread that its fragments may wait for. The parameters of a trigger cannot be sent.
        let may_delegate = !self.running().is_long && statement.report.is_none();
        let (Some(fragment), Some(text), true) = (&statement.plan.fragment, &statement.text, may_delegate) else {
            return Ok(Vec::new());
        };
        match &fragment.ranges {
            _ if self.options.is_read_only => {}
            Some(ranges) => self.transaction.read_set.add_fragment(ranges),
            None => return Ok(Vec::new()),
        }
        let results_bytes = gateway.query_limits.memory_bytes / RESULTS_PART;
        let snapshot = self.snapshot().await?;
        let partitions = gateway.coordinator.partitions();
        let (all, layout) = (gateway.coordinator.own_partitions(), partitions.layout());
        let job = Job {
            text: text.clone(),
            digest: fragment.digest,
            parameters: statement.parameters.clone(),
            slots: (Slot::FIRST, Slot::LAST),
            snapshot: snapshot.at,
            reads_followers: snapshot.from == ReadFrom::Replicas,
            statement_began: self.running().inputs.began,
            transaction_began: self.began,
            max_result_bytes: results_bytes / all.len().max(USUAL_PARTITIONS as usize),
        };
        let own_slots = gateway.coordinator.slots();
        let as_slots = |(first, last)| own_slots.intersect(Slot::new(first).zip(Slot::new(last))?);
        let may_travel = gateway.knows_vectors() || !job.parameters.values().any(Value::has_vector_or_uuid);
        let (mut here, mut elsewhere) = (Vec::new(), Vec::new());
        for partition in all {
            let Some(slots) = as_slots(partitions.slots_of(partition)) else {
                continue;
            };
            if partitions.local_replica(partition).is_some() {
                here.extend(layout.parts_of(partition).filter_map(as_slots));
            } else if let Some(member) = partitions
                .holder_nearby(partition)
                .filter(|_| job.reads_followers)
                .or_else(|| partitions.holders(partition).first().copied())
                && text.len() <= SHORT_TEXT_BYTES
                && may_travel
            {
                elsewhere.push((member, slots));
            }
        }
        let job_for = |slots| Job { slots, ..job.clone() };
        let threads = gateway.admission.parallel_steps;
        let here = runs_for_threads(&here, threads).into_iter().map(|(slots, parts)| {
            let mut job = job_for(slots);
            job.max_result_bytes = parts * job.max_result_bytes.min(MAX_RESULT_BYTES);
            gateway.run_here(client, fragment, job)
        });
        let elsewhere = elsewhere.into_iter().map(|(member, slots)| {
            Box::pin(gateway.run_on(member, job_for(slots))) as BoxFuture<Option<PartialResult>>
        });
        let gathered = Gathered {
            memory: self.running().memory.clone(),
            bytes: AtomicUsize::new(0),
        };
        let (mut results, remote) = join(
            gathered.take(Box::new(here), threads),
            gathered.take(Box::new(elsewhere), MAX_CALLS),
        )
        .await;
        results.extend(remote);
        Ok(results)
    }
}

/// Joins neighbouring parts into about one run for each thread, because each run reads the far ends of its hops by itself.
///
/// Returns the slots of each run, and the number of its parts.
fn runs_for_threads(parts: &[(Slot, Slot)], threads: usize) -> Vec<((Slot, Slot), usize)> {
    let length = parts.len().div_ceil(threads.max(1)).max(1);
    let neighbours = parts.chunk_by(|one, next| one.1.next() == Some(next.0));
    let runs = neighbours.flat_map(|neighbours| neighbours.chunks(length));
    runs.map(|run| ((run[0].0, run[run.len() - 1].1), run.len())).collect()
}

type Runs<'a> = Box<dyn Iterator<Item = BoxFuture<'a, Option<PartialResult>>> + Send + 'a>;

/// The memory of the results so far.
struct Gathered {
    memory: Arc<StatementMemory>,
    bytes: AtomicUsize,
}

impl Gathered {
    /// Starts no further run after one has failed, because the others would probably fail for the same reason.
    async fn take(&self, mut runs: Runs<'_>, at_once: usize) -> Vec<PartialResult> {
        let mut running = FuturesUnordered::from_iter(runs.by_ref().take(at_once));
        let (mut results, mut has_failed) = (Vec::new(), false);
        while let Some(result) = running.next().await {
            let kept = result.filter(|result| {
                let bytes = result.memory();
                self.memory.reserve(self.bytes.fetch_add(bytes, Relaxed) + bytes)
            });
            has_failed |= kept.is_none();
            results.extend(kept);
            if !has_failed {
                running.extend(runs.next());
            }
        }
        results
    }
}
