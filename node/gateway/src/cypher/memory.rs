//! The part of the budget `long_queries` that one statement takes. It grows with what the statement holds.
//!
//! A statement cannot wait in the middle of an expression. So it fails with a transient error if the budget has no room.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kotoba_cypher::{MemoryPool, Run};

use crate::Gateway;
use crate::admission::{Budget, Busy, ClientId, Grant, UNCOUNTED_BYTES};

/// Plans and buffered rows count for this client. As a part of their own client's share, they could keep its commit waiting.
pub const NO_CLIENT: ClientId = ClientId(u64::MAX);
/// A short statement takes this much without asking. The budget `short_queries` bounds the number of such statements.
const SHORT_BYTES: usize = 256 << 10;
/// Statements up to this size may exceed the budget by a sixteenth, so that large ones cannot make them fail.
const SMALL_BYTES: usize = 4 << 20;

pub struct StatementMemory {
    budget: Arc<Budget>,
    client: ClientId,
    ceiling: usize,
    grants: Mutex<Grants>,
}

#[derive(Default)]
struct Grants {
    /// This is held while the statement has a thread.
    thread: Option<Grant>,
    /// This covers what the statement holds beyond `thread`.
    growth: Option<Grant>,
    has_had_thread: bool,
    refusal: Option<Busy>,
}

impl Gateway {
    /// Returns the memory that one statement may grow to. The other half of the budget stays free for other clients.
    pub(crate) fn statement_limit_bytes(&self) -> usize {
        let limits = &self.query_limits;
        if limits.is_memory_fixed {
            return limits.memory_bytes;
        }
        limits.memory_bytes.max(self.admission.long_queries.terms.capacity / 2)
    }

    /// Returns the memory that all statements together may hold. It is always enough for one statement at its limit.
    pub(super) fn statements_bytes(&self) -> usize {
        self.admission
            .long_queries
            .terms
            .capacity
            .max(self.query_limits.memory_bytes / 2 * 3)
    }
}

impl StatementMemory {
    pub fn new(gateway: &Gateway, client: ClientId) -> Arc<Self> {
        Arc::new(StatementMemory {
            budget: gateway.admission.long_queries.clone(),
            client,
            ceiling: gateway.statements_bytes(),
            grants: Mutex::default(),
        })
    }

    /// Queues for a thread and for `bytes`. A statement that resumes does not queue behind those that wait for its memory.
    pub async fn take_thread(&self, bytes: usize) -> Result<(), Busy> {
        if self.grants().thread.is_some() {
            return Ok(());
        }
        let mut grant = self.budget.charge(self.client, 0);
        let has_begun = {
            let grants = self.grants();
            grants.has_had_thread || grants.growth.is_some()
        };
        let has_resumed = has_begun && grant.try_resize(self.budget.share_of_a_thread(), self.ceiling_of_small());
        if !has_resumed {
            grant = self.budget.take_with_thread(self.client, bytes).await?;
        }
        let mut grants = self.grants();
        grants.thread = Some(grant);
        grants.has_had_thread = true;
        Ok(())
    }

    /// Keeps only what the statement holds while it waits for its client. If memory is scarce, it drops its cache too.
    pub fn pause(&self, run: &mut Run) -> Result<(), Busy> {
        let mut grants = self.grants();
        let is_counted = grants.thread.is_some() || grants.growth.is_some();
        if !is_counted && run.trim_memory() <= UNCOUNTED_BYTES {
            return Ok(());
        }
        if self.budget.usage().used > self.ceiling / 4 {
            run.clear_cache();
        }
        let ceiling = if is_counted {
            usize::MAX
        } else {
            self.ceiling_of_small()
        };
        if !self.growth(&mut grants).try_resize(run.trim_memory(), ceiling) {
            return Err(self.budget.refuse());
        }
        grants.thread = None;
        Ok(())
    }

    /// Gives everything back when the statement has ended.
    pub fn release(&self) {
        *self.grants() = Grants::default();
    }

    /// Returns the refusal if the statement has failed because other statements have taken the memory.
    pub fn refusal(&self) -> Option<Busy> {
        self.grants().refusal
    }

    fn ceiling_of_small(&self) -> usize {
        self.ceiling + self.ceiling / 16
    }

    fn growth<'a>(&self, grants: &'a mut Grants) -> &'a mut Grant {
        grants.growth.get_or_insert_with(|| self.budget.charge(self.client, 0))
    }

    fn grants(&self) -> MutexGuard<'_, Grants> {
        self.grants.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl MemoryPool for StatementMemory {
    fn reserve(&self, bytes: usize) -> bool {
        if bytes <= SHORT_BYTES {
            return true;
        }
        if bytes > self.ceiling {
            return false;
        }
        let mut grants = self.grants();
        let growth = bytes.saturating_sub(grants.thread.as_ref().map_or(0, Grant::amount));
        let ceiling = if bytes <= SMALL_BYTES {
            self.ceiling_of_small()
        } else {
            self.ceiling
        };
        let fits = self.growth(&mut grants).try_resize(growth, ceiling);
        grants.refusal = (!fits).then(|| self.budget.refuse());
        fits
    }
}
