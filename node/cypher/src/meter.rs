//! The memory of one statement. What holds memory holds a [`Charge`], which gives it back when it is dropped.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::error::{Error, ErrorKind, Result};

#[derive(Debug)]
pub struct Meter {
    used: AtomicUsize,
    limit: usize,
}

#[derive(Debug)]
pub struct Charge {
    meter: Arc<Meter>,
    bytes: usize,
}

impl Meter {
    pub fn new(limit: usize) -> Arc<Self> {
        let used = AtomicUsize::new(0);
        Arc::new(Meter { used, limit })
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
            true => Ok(()),
            false => Err(self.exceeded()),
        }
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
