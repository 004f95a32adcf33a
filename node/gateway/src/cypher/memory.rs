//! The part of the budget `long_queries` that one statement takes. It grows with what the statement holds.
//!
//! A statement cannot wait in the middle of an expression. So it fails with a transient error if the budget has no room.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kotoba_cypher::{MemoryPool, Run};

use crate::Gateway;
use crate::admission::{Budget, Busy, Client, Grant, UNCOUNTED_BYTES};

/// A short statement takes this much without asking. The budget `short_queries` bounds the number of such statements.
const SHORT_BYTES: usize = 256 << 10;
/// Statements up to this size may exceed the budget by a sixteenth, so that large ones cannot make them fail.
const SMALL_BYTES: usize = 4 << 20;

pub struct StatementMemory {
    budget: Arc<Budget>,
    client: Client,
    ceiling: usize,
    grants: Mutex<Grants>,
}

#[derive(Default)]
struct Grants {
    /// This is held while the statement has a thread.
    thread: Option<Grant>,
    /// A database's limit can make `thread` smaller than the share of a thread. The member's budget counts the rest.
    rest_of_thread: Option<Grant>,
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

    /// Returns the memory that a statement of this client may grow to. The cache of its reads takes a quarter more.
    pub(super) fn statement_limit_for(&self, client: Client) -> usize {
        let of_database = client.memory_limit.map_or(usize::MAX, |limit| limit / 5 * 4);
        self.statement_limit_bytes().min(of_database)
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
    pub fn new(gateway: &Gateway, client: Client) -> Arc<Self> {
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
        // The other half of a database's limit stays free for its other statements.
        let most = self.client.memory_limit.map_or(usize::MAX, |limit| limit / 2);
        let least = self.budget.share_of_a_thread();
        let grant = match self.resume(least.min(most)) {
            Some(grant) => grant,
            None => {
                let amount = self.budget.amount_with_thread(bytes).min(most);
                self.budget.take(self.client, amount).await?
            }
        };
        let rest = least.checked_sub(grant.amount()).filter(|rest| *rest > 0);
        let mut grants = self.grants();
        grants.rest_of_thread = rest.map(|rest| self.budget.charge(Client::NONE, rest));
        grants.thread = Some(grant);
        grants.has_had_thread = true;
        Ok(())
    }

    /// Returns the grant for the thread of a statement that has begun. What the statement holds already counts towards it.
    fn resume(&self, amount: usize) -> Option<Grant> {
        let mut grants = self.grants();
        if !grants.has_had_thread && grants.growth.is_none() {
            return None;
        }
        let growth = self.growth(&mut grants);
        let total = growth.amount().max(amount);
        if !growth.try_resize(total, self.ceiling_of_small()) {
            return None;
        }
        let grant = self.budget.charge(self.client, amount);
        growth.resize(total - amount);
        Some(grant)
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
        let bytes = run.trim_memory();
        if is_counted {
            self.growth(&mut grants).resize(bytes);
        } else if !self.growth(&mut grants).try_resize(bytes, self.ceiling_of_small()) {
            return Err(self.budget.refuse(self.client, bytes));
        }
        grants.thread = None;
        grants.rest_of_thread = None;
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
        if bytes > self.client.memory_limit.unwrap_or(usize::MAX).min(self.ceiling) {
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
        grants.refusal = (!fits).then(|| self.budget.refuse(self.client, growth));
        fits
    }
}
