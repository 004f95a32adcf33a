//! What all sessions of a member share: the plans of recent texts, and the procedures.

use std::collections::HashMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kotoba_cypher::{
    Command, Error, ErrorKind, MAX_PLAN_BYTES, Placement, Plan, Planning, Procedures, Statistics, compile_for,
};
use kotoba_state::meta::LEVEL_OF_INDEXES;

use super::Failure;
use super::memory::NO_CLIENT;
use super::statistics::Sampler;
use crate::Gateway;
use crate::admission::{ClientId, Grant, on_own_thread};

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

#[derive(Default)]
pub struct Statements {
    cache: Mutex<Cache>,
    sampler: Arc<Sampler>,
}

#[derive(Default)]
struct Cache {
    plans: HashMap<String, (Arc<Plan>, Arc<AtomicBool>)>,
    bytes: usize,
    /// The plans use its indexes.
    schema_version: u64,
    /// The plans use these statistics.
    statistics: Arc<Statistics>,
    procedures: Arc<Procedures>,
}

pub struct Planned {
    pub plan: Arc<Plan>,
    /// The memory of the plan, if the cache does not hold it.
    pub grant: Option<Grant>,
    /// Whether the previous run of this text was short.
    pub was_short: Arc<AtomicBool>,
}

impl Gateway {
    /// Drops the cached plans of this member.
    pub(super) fn clear_plans(&self) {
        let mut cache = self.cache();
        cache.plans.clear();
        cache.bytes = 0;
    }

    /// Replaces the procedures that statements on this member can call.
    pub fn set_procedures(&self, procedures: Procedures) {
        *self.cache() = Cache {
            procedures: Arc::new(procedures),
            ..Cache::default()
        };
    }

    pub(super) fn keeps_counts(&self) -> bool {
        self.schemas.level() >= LEVEL_OF_INDEXES
    }

    pub(super) async fn plan(&self, client: ClientId, text: &str) -> Result<Planned, Failure> {
        let planned = self.cached_or_compiled(client, text).await?;
        if !planned.plan.uses_statistics || !self.keeps_counts() {
            return Ok(planned);
        }
        let sampler = &self.statements.sampler;
        if planned.plan.is_described() && Box::pin(sampler.renew_if_quick(&self.coordinator)).await {
            drop(planned);
            return Box::pin(self.cached_or_compiled(client, text)).await;
        }
        sampler.renew_if_due(&self.coordinator);
        Ok(planned)
    }

    /// Plans a short text the way a member does that lacks some partitions.
    pub(super) fn plan_for_peer(&self, text: &str) -> Option<Plan> {
        let procedures = self.cache().procedures.clone();
        let planning = Planning {
            schema: &self.schemas.get().ok()?.newest,
            statistics: &self.statements.sampler.statistics(),
            rules: self.query_limits.rules,
            placement: Placement {
                elsewhere: 1,
                ..Placement::default()
            },
            max_bytes: SHORT_PLAN_BYTES,
        };
        let plan = compile_for(text, &procedures, planning).ok()?;
        if plan.uses_statistics {
            self.statements.sampler.renew_if_due(&self.coordinator);
        }
        Some(plan)
    }

    async fn cached_or_compiled(&self, client: ClientId, text: &str) -> Result<Planned, Failure> {
        let (schema, statistics) = (self.schemas.get()?.newest, self.statements.sampler.statistics());
        let (cached, procedures) = {
            let mut cache = self.cache();
            if cache.schema_version < schema.version {
                (cache.plans, cache.bytes, cache.schema_version) = (HashMap::new(), 0, schema.version);
            }
            if !Arc::ptr_eq(&cache.statistics, &statistics) {
                cache.plans.retain(|_, (plan, _)| !plan.uses_statistics);
                (cache.bytes, cache.statistics) = (
                    cache
                        .plans
                        .iter()
                        .map(|(text, (plan, _))| entry_bytes(text, plan))
                        .sum(),
                    statistics.clone(),
                );
            }
            (cache.plans.get(text).cloned(), cache.procedures.clone())
        };
        if let Some((plan, was_short)) = cached
            && plan.placement.is_none_or(|planned_for| planned_for == self.placement())
        {
            return Ok(Planned {
                plan,
                grant: None,
                was_short,
            });
        }
        let (schema_version, shared_text) = (schema.version, Arc::<str>::from(text));
        let (rules, placement) = (self.query_limits.rules, self.placement());
        let compile = move |max_bytes| {
            compile_for(
                &shared_text,
                &procedures,
                Planning {
                    schema: &schema,
                    statistics: &statistics,
                    rules,
                    placement,
                    max_bytes,
                },
            )
            .map(Arc::new)
        };
        let is_too_large = |error: &Error| error.code() == ErrorKind::Memory.code();
        let mut bytes = (text.len() * BYTES_PER_BYTE).min(MAX_COMPILE_BYTES);
        if text.len() <= SHORT_TEXT_BYTES {
            match compile(SHORT_PLAN_BYTES) {
                Ok(plan) => {
                    let planned = Planned {
                        plan,
                        grant: None,
                        was_short: Arc::default(),
                    };
                    self.remember(text, &planned, schema_version);
                    return Ok(planned);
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
                Ok(plan) => {
                    let grant = budget.charge(NO_CLIENT, plan.bytes);
                    return Ok(Planned {
                        plan,
                        grant: Some(grant),
                        was_short: Arc::default(),
                    });
                }
                Err(error) if is_too_large(&error) && bytes < MAX_PLAN_BYTES => bytes = MAX_COMPILE_BYTES,
                Err(error) => return Err(error.into()),
            }
        }
    }

    fn remember(&self, text: &str, planned: &Planned, schema_version: u64) {
        let Planned { plan, was_short, .. } = planned;
        // Such a text can contain a password.
        if matches!(plan.command, Some(Command::User(_))) {
            return;
        }
        let (mut cache, bytes) = (self.cache(), entry_bytes(text, plan));
        // Compiling a short text takes microseconds, so a full cache is simply emptied.
        if cache.bytes + bytes > CACHE_BYTES {
            (cache.plans, cache.bytes) = (HashMap::new(), 0);
        }
        if cache.schema_version == schema_version {
            cache.bytes += bytes;
            let replaced = cache.plans.insert(text.to_owned(), (plan.clone(), was_short.clone()));
            cache.bytes -= replaced.map_or(0, |(plan, _)| entry_bytes(text, &plan));
        }
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.statements.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn entry_bytes(text: &str, plan: &Plan) -> usize {
    ENTRY_BYTES + text.len() + plan.bytes
}
