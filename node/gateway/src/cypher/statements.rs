//! What all sessions of a member share: the plans of recent texts, and the procedures.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kotoba_cypher::{
    Command, Error, ErrorKind, MAX_PLAN_BYTES, Placement, Plan, Planning, Procedures, Statistics, compile_for,
    without_literals,
};
use kotoba_graph::key::DatabaseId;
use kotoba_state::meta::{LEVEL_OF_INDEXES, LEVEL_OF_VECTORS};

use super::Failure;
use super::import::may_have_credentials;
use super::statistics::Sampler;
use super::usage::UsageTable;
use crate::Gateway;
use crate::admission::{Client, Grant, on_own_thread};

/// A longer text has its data inside, and will not come again. It is compiled on a thread of its own.
pub(super) const SHORT_TEXT_BYTES: usize = 8 << 10;
/// A short text whose plan is larger is treated like a long one.
const SHORT_PLAN_BYTES: usize = 1 << 20;
/// The memory of all cached plans together.
const CACHE_BYTES: usize = 16 << 20;
/// An entry of the cache takes this much beside its text and its operators.
const ENTRY_BYTES: usize = 1 << 10;
/// The tree and the plan of a text, for each of its bytes, and at most.
const BYTES_PER_BYTE: usize = 100;
const MAX_COMPILE_BYTES: usize = 64 << 20;

/// The sampler belongs to one database. All databases of a member share the rest.
#[derive(Default)]
pub struct Statements {
    caches: Arc<Mutex<Caches>>,
    sampler: Arc<Sampler>,
    pub(super) usage: UsageTable,
}

#[derive(Default)]
struct Caches {
    by_database: BTreeMap<DatabaseId, Cache>,
    procedures: Arc<Procedures>,
}

#[derive(Default)]
struct Cache {
    plans: HashMap<String, Compiled>,
    bytes: usize,
    /// The plans use its indexes.
    schema_version: u64,
    /// The plans use these statistics.
    statistics: Arc<Statistics>,
}

impl Statements {
    pub fn for_another_database(&self) -> Self {
        Statements {
            caches: self.caches.clone(),
            sampler: Arc::default(),
            usage: self.usage.clone(),
        }
    }
}

#[derive(Clone)]
pub struct Compiled {
    pub plan: Arc<Plan>,
    /// The statistics of statements are kept under this text.
    pub without_literals: Arc<str>,
    /// Lists and logs must show the text without its literals.
    pub may_have_credentials: bool,
    /// Whether the previous run of this text was short.
    pub was_short: Arc<AtomicBool>,
}

pub struct Planned {
    pub compiled: Compiled,
    /// The memory of the plan, if the cache does not hold it.
    pub grant: Option<Grant>,
}

impl Gateway {
    /// Drops the plans that this member has cached for the database.
    pub(crate) fn clear_plans(&self) {
        self.caches().by_database.remove(&self.database());
    }

    /// Replaces the procedures that statements on this member can call.
    pub fn set_procedures(&self, procedures: Procedures) {
        *self.caches() = Caches {
            procedures: Arc::new(procedures),
            ..Caches::default()
        };
    }

    pub(super) fn keeps_counts(&self) -> bool {
        self.schemas.level() >= LEVEL_OF_INDEXES
    }

    /// Returns whether all members can read vectors and UUIDs.
    pub fn knows_vectors(&self) -> bool {
        self.schemas.level() >= LEVEL_OF_VECTORS
    }

    pub(super) async fn plan(&self, client: Client, text: &str) -> Result<Planned, Failure> {
        let planned = self.cached_or_compiled(client, text).await?;
        if !planned.compiled.plan.uses_statistics || !self.keeps_counts() {
            return Ok(planned);
        }
        let sampler = &self.statements.sampler;
        if !self.database().is_default() {
            sampler.share_memory_among(self.schemas.catalogue().databases.rows.len());
        }
        let may_have_changed = if planned.compiled.plan.is_described() {
            let is_renewed = Box::pin(sampler.renew_if_quick(&self.coordinator)).await;
            if !is_renewed {
                sampler.renew_if_due(&self.coordinator);
            }
            is_renewed
        } else {
            sampler.renew_if_due(&self.coordinator);
            !planned.compiled.was_short.load(Relaxed) && sampler.wait_if_outdated().await
        };
        if !may_have_changed {
            return Ok(planned);
        }
        drop(planned);
        Box::pin(self.cached_or_compiled(client, text)).await
    }

    /// Plans a short text the way a member does that lacks some partitions.
    pub(super) fn plan_for_peer(&self, text: &str) -> Option<Plan> {
        let procedures = self.caches().procedures.clone();
        let planning = Planning {
            schema: &self.schemas.get().ok()?.newest,
            statistics: &self.statements.sampler.statistics(),
            rules: self.query_limits.rules,
            placement: Placement {
                elsewhere: 1,
                ..Placement::default()
            },
            default_language: self.query_limits.default_language,
            max_bytes: SHORT_PLAN_BYTES,
        };
        let plan = compile_for(text, &procedures, planning).ok()?;
        if plan.uses_statistics {
            self.statements.sampler.renew_if_due(&self.coordinator);
        }
        Some(plan)
    }

    async fn cached_or_compiled(&self, client: Client, text: &str) -> Result<Planned, Failure> {
        let (schema, statistics) = (self.schemas.get()?.newest, self.statements.sampler.statistics());
        let (cached, procedures) = {
            let Caches {
                by_database,
                procedures,
            } = &mut *self.caches();
            let cache = by_database.entry(self.database()).or_default();
            if cache.schema_version < schema.version {
                (cache.plans, cache.bytes, cache.schema_version) = (HashMap::new(), 0, schema.version);
            }
            if !Arc::ptr_eq(&cache.statistics, &statistics) {
                cache.plans.retain(|_, compiled| !compiled.plan.uses_statistics);
                (cache.bytes, cache.statistics) = (
                    cache
                        .plans
                        .iter()
                        .map(|(text, compiled)| entry_bytes(text, compiled))
                        .sum(),
                    statistics.clone(),
                );
            }
            // A long text is never cached, and hashing it would make all other statements wait for the lock.
            let cached = (text.len() <= SHORT_TEXT_BYTES).then(|| cache.plans.get(text).cloned());
            (cached.flatten(), procedures.clone())
        };
        if let Some(compiled) = cached
            && compiled
                .plan
                .placement
                .is_none_or(|planned_for| planned_for == self.placement())
        {
            return Ok(Planned { compiled, grant: None });
        }
        let (schema_version, shared_text) = (schema.version, Arc::<str>::from(text));
        let (rules, placement) = (self.query_limits.rules, self.placement());
        let default_language = self.query_limits.default_language;
        let compile = move |max_bytes| {
            compile_for(
                &shared_text,
                &procedures,
                Planning {
                    schema: &schema,
                    statistics: &statistics,
                    rules,
                    placement,
                    default_language,
                    max_bytes,
                },
            )
            .map(|plan| Compiled {
                plan: Arc::new(plan),
                without_literals: without_literals(&shared_text).into(),
                may_have_credentials: may_have_credentials(&shared_text),
                was_short: Arc::default(),
            })
        };
        let is_too_large = |error: &Error| error.code() == ErrorKind::Memory.code();
        let mut bytes = (text.len() * BYTES_PER_BYTE).min(MAX_COMPILE_BYTES);
        if text.len() <= SHORT_TEXT_BYTES {
            match compile(SHORT_PLAN_BYTES) {
                Ok(compiled) => {
                    self.remember(text, &compiled, schema_version);
                    return Ok(Planned { compiled, grant: None });
                }
                Err(error) if is_too_large(&error) => bytes = MAX_COMPILE_BYTES,
                Err(error) => return Err(error.into()),
            }
        }
        let budget = &self.admission.long_queries;
        loop {
            let _compiling = budget.take_with_thread(client, bytes).await?;
            let compile = compile.clone();
            match on_own_thread(async move { compile(bytes.min(MAX_PLAN_BYTES)) }).await {
                Ok(compiled) => {
                    let grant = Some(budget.charge(client.aside(), compiled.plan.bytes));
                    return Ok(Planned { compiled, grant });
                }
                Err(error) if is_too_large(&error) && bytes < MAX_PLAN_BYTES => bytes = MAX_COMPILE_BYTES,
                Err(error) => return Err(error.into()),
            }
        }
    }

    fn remember(&self, text: &str, compiled: &Compiled, schema_version: u64) {
        // Such a text can contain a password.
        if matches!(compiled.plan.command, Some(Command::Administration(_))) {
            return;
        }
        let (caches, bytes) = (&mut self.caches().by_database, entry_bytes(text, compiled));
        // Compiling a short text takes microseconds, so full caches are simply emptied.
        if caches.values().map(|cache| cache.bytes).sum::<usize>() + bytes > CACHE_BYTES {
            for cache in caches.values_mut() {
                (cache.plans, cache.bytes) = (HashMap::new(), 0);
            }
        }
        if let Some(cache) = caches
            .get_mut(&self.database())
            .filter(|cache| cache.schema_version == schema_version)
        {
            cache.bytes += bytes;
            let replaced = cache.plans.insert(text.to_owned(), compiled.clone());
            cache.bytes -= replaced.map_or(0, |replaced| entry_bytes(text, &replaced));
        }
    }

    fn caches(&self) -> MutexGuard<'_, Caches> {
        self.statements.caches.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn entry_bytes(text: &str, compiled: &Compiled) -> usize {
    ENTRY_BYTES + text.len() + compiled.without_literals.len() + compiled.plan.bytes
}
