//! What all sessions of a member share: the plans of recent texts, the procedures, and the number of open transactions.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kotoba_cypher::{Plan, Procedures, compile_for};
use kotoba_graph::count::Counts;
use kotoba_state::meta::LEVEL_OF_INDEXES;
use tokio::sync::Semaphore;

use super::Failure;
use super::statistics::Statistics;
use crate::Gateway;
use crate::admission::{ClientId, on_own_thread};

const MAX_OPEN_TRANSACTIONS: usize = 1_000;
/// A longer text has its data inside, and will not come again. It is compiled on a thread of its own.
const SHORT_TEXT_BYTES: usize = 8 << 10;
/// Of all cached texts together; their plans take some 30 times that.
const CACHED_TEXT_BYTES: usize = 512 << 10;
/// The tree and the plan of a text, for each of its bytes, and at most.
const BYTES_PER_BYTE: usize = 100;
const MAX_COMPILE_BYTES: usize = 64 << 20;

pub struct Statements {
    cache: Mutex<Cache>,
    statistics: Arc<Statistics>,
    pub(super) transactions: Arc<Semaphore>,
}

#[derive(Default)]
struct Cache {
    plans: HashMap<String, Arc<Plan>>,
    text_bytes: usize,
    /// The plans use its indexes.
    schema_version: u64,
    /// And these sizes.
    labels: Arc<Counts>,
    procedures: Arc<Procedures>,
}

impl Default for Statements {
    fn default() -> Self {
        Statements {
            cache: Mutex::default(),
            statistics: Arc::default(),
            transactions: Arc::new(Semaphore::new(MAX_OPEN_TRANSACTIONS)),
        }
    }
}

impl Gateway {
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

    pub(super) async fn plan(&self, client: ClientId, text: &str) -> Result<Arc<Plan>, Failure> {
        let plan = self.cached_or_compiled(client, text).await?;
        if plan.weighs_labels && self.keeps_counts() {
            self.statements.statistics.renew_if_due(&self.coordinator);
        }
        Ok(plan)
    }

    async fn cached_or_compiled(&self, client: ClientId, text: &str) -> Result<Arc<Plan>, Failure> {
        let (schema, labels) = (self.schemas.get()?.newest, self.statements.statistics.labels());
        let (cached, procedures) = {
            let mut cache = self.cache();
            if cache.schema_version < schema.version {
                (cache.plans, cache.text_bytes, cache.schema_version) = (HashMap::new(), 0, schema.version);
            }
            if !Arc::ptr_eq(&cache.labels, &labels) {
                cache.plans.retain(|_, plan| !plan.weighs_labels);
                (cache.text_bytes, cache.labels) = (cache.plans.keys().map(String::len).sum(), labels.clone());
            }
            (cache.plans.get(text).cloned(), cache.procedures.clone())
        };
        if let Some(plan) = cached {
            return Ok(plan);
        }
        let text = text.to_owned();
        if text.len() > SHORT_TEXT_BYTES {
            let bytes = (text.len() * BYTES_PER_BYTE).min(MAX_COMPILE_BYTES);
            let _grant = self.admission.long_queries.take_with_thread(client, bytes).await?;
            return on_own_thread(async move { Ok(Arc::new(compile_for(&text, &procedures, &schema, &labels)?)) })
                .await;
        }
        let (plan, mut cache) = (
            Arc::new(compile_for(&text, &procedures, &schema, &labels)?),
            self.cache(),
        );
        // Compiling a short text takes microseconds, so a full cache simply begins anew.
        if cache.text_bytes + text.len() > CACHED_TEXT_BYTES {
            (cache.plans, cache.text_bytes) = (HashMap::new(), 0);
        }
        if cache.schema_version == schema.version {
            cache.text_bytes += text.len();
            cache.plans.insert(text, plan.clone());
        }
        Ok(plan)
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.statements.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
