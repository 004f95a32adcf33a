//! The memory of one statement. What holds memory holds a [`Charge`], which gives it back when it is dropped.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use crate::error::{Error, ErrorKind, Result};

/// The pool is asked for multiples of this, so that most charges do not reach it.
const RESERVATION_STEP_BYTES: usize = 128 << 10;

/// Memory that a statement shares with other statements.
pub trait MemoryPool: Send + Sync {
    /// Raises the statement's reservation to this total. Returns false if the pool has no room, which fails the statement.
    fn reserve(&self, bytes: usize) -> bool;
}

#[derive(Debug)]
pub struct Meter {
    used: AtomicUsize,
    /// The size of the largest row of a result. Batches and the cache are sized by it.
    limit: usize,
    /// The limit of all charges together.
    total_limit: usize,
    /// Cached reads count against the pool, but not against the limit.
    cached: AtomicUsize,
    reserved: AtomicUsize,
    /// This is weak because a constant of a cached plan can keep a charge after the statement has ended.
    pool: Option<Weak<dyn MemoryPool>>,
}

#[derive(Debug)]
pub struct Charge {
    meter: Arc<Meter>,
    bytes: usize,
}

impl Meter {
    pub fn new(limit: usize, total_limit: usize, pool: Option<Weak<dyn MemoryPool>>) -> Arc<Self> {
        Arc::new(Meter {
            used: AtomicUsize::new(0),
            limit,
            total_limit,
            cached: AtomicUsize::new(0),
            reserved: AtomicUsize::new(0),
            pool,
        })
    }

    pub fn limit(&self) -> usize {
        self.limit
    }

    /// Returns the part of the total limit that is charged, from 0 to 1.
    pub fn fullness(&self) -> f64 {
        self.used.load(Ordering::Relaxed) as f64 / self.total_limit as f64
    }

    /// A charge of nothing yet.
    pub fn open(self: &Arc<Self>) -> Charge {
        let meter = self.clone();
        Charge { meter, bytes: 0 }
    }

    /// Whether so much more would fit.
    pub fn check(&self, bytes: usize) -> Result<()> {
        match self.used.load(Ordering::Relaxed).saturating_add(bytes) <= self.total_limit {
            true => self.reserve(bytes),
            false => Err(needs_more_than(self.total_limit)),
        }
    }

    /// Fails if a value is larger than all that the statement may hold.
    pub fn check_value(&self, bytes: usize) -> Result<()> {
        match bytes <= self.total_limit {
            true => Ok(()),
            false => Err(needs_more_than(self.total_limit)),
        }
    }

    /// Reserves room in the pool for what the statement holds, and for so many bytes more.
    pub fn reserve(&self, bytes: usize) -> Result<()> {
        let needed = self.held() + bytes;
        if needed <= self.reserved.load(Ordering::Relaxed) {
            return Ok(());
        }
        let wanted = needed.next_multiple_of(RESERVATION_STEP_BYTES);
        let pool = self.pool.as_ref().and_then(Weak::upgrade);
        if pool.is_some_and(|pool| !pool.reserve(wanted)) {
            return Err(ErrorKind::Memory.error("the statement needs more memory than this member has for queries: return smaller rows, or raise memory_mib"));
        }
        self.reserved.store(wanted, Ordering::Relaxed);
        Ok(())
    }

    pub fn set_cached(&self, bytes: usize) {
        self.cached.store(bytes, Ordering::Relaxed);
    }

    /// Forgets the reservation beyond what the statement holds, and returns that amount.
    pub fn trim(&self) -> usize {
        self.reserved.store(self.held(), Ordering::Relaxed);
        self.held()
    }

    fn held(&self) -> usize {
        self.used.load(Ordering::Relaxed) + self.cached.load(Ordering::Relaxed)
    }

    /// Returns the error for a row that is too large.
    pub fn exceeded(&self) -> Error {
        needs_more_than(self.limit)
    }
}

fn needs_more_than(bytes: usize) -> Error {
    ErrorKind::Memory.error(format!(
        "the statement needs more than {} MiB of memory: sort or collect less data, write in batches with \
         CALL {{ }} IN TRANSACTIONS, or raise queries.memory_mib or the database's maxMemoryMib",
        bytes >> 20
    ))
}

impl Charge {
    pub fn add(&mut self, bytes: usize) -> Result<()> {
        self.meter.check(bytes)?;
        self.meter.used.fetch_add(bytes, Ordering::Relaxed);
        self.bytes += bytes;
        Ok(())
    }

    pub fn release(&mut self, bytes: usize) {
        let bytes = bytes.min(self.bytes);
        self.meter.used.fetch_sub(bytes, Ordering::Relaxed);
        self.bytes -= bytes;
    }

    pub fn set(&mut self, bytes: usize) -> Result<()> {
        self.release(self.bytes);
        self.add(bytes)
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.release(self.bytes);
    }
}
