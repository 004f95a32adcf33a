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
    limit: usize,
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
    pub fn new(limit: usize, pool: Option<Weak<dyn MemoryPool>>) -> Arc<Self> {
        Arc::new(Meter {
            used: AtomicUsize::new(0),
            limit,
            cached: AtomicUsize::new(0),
            reserved: AtomicUsize::new(0),
            pool,
        })
    }

    pub fn limit(&self) -> usize {
        self.limit
    }

    /// A charge of nothing yet.
    pub fn open(self: &Arc<Self>) -> Charge {
        let meter = self.clone();
        Charge { meter, bytes: 0 }
    }

    /// Whether so much more would fit.
    pub fn check(&self, bytes: usize) -> Result<()> {
        match self.used.load(Ordering::Relaxed).saturating_add(bytes) <= self.limit {
            true => self.reserve(bytes),
            false => Err(self.exceeded()),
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

    pub fn exceeded(&self) -> Error {
        ErrorKind::Memory.error(format!(
            "the statement needs more than {} MiB of memory: sort, collect or write less data in one statement, or \
             raise queries.memory_mib",
            self.limit >> 20
        ))
    }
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
