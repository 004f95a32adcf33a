//! Projections and jobs reserve their memory before they take it.

use std::ops::Deref;
use std::sync::Arc;

use crate::{Error, Host, Result};

/// A reservation that grows in small steps asks for at least so much.
const LEAST_GROWTH: usize = 16 << 10;
/// A part of a projection takes about so much beside its arrays: its name, and its entries in maps.
const BYTES_OF_A_PART: usize = 1 << 10;

/// A share of the host's memory, which returns to the host when this is dropped.
pub trait Grant: Send + Sync {
    /// Lowering the amount always succeeds.
    fn resize(&mut self, bytes: usize) -> Result<(), Shortage>;
}

#[derive(Clone, Copy, Debug)]
pub struct Shortage {
    /// The most that the grant could have.
    pub available: usize,
    pub capacity: usize,
}

pub struct Reservation {
    grant: Box<dyn Grant>,
    granted: usize,
    used: usize,
}

impl Reservation {
    pub fn new(host: &dyn Host) -> Self {
        Reservation {
            grant: host.open_grant(),
            granted: 0,
            used: 0,
        }
    }

    pub fn of(host: &dyn Host, bytes: usize) -> Result<Self> {
        let mut reservation = Reservation::new(host);
        reservation.set(bytes).map(|()| reservation)
    }

    pub fn bytes(&self) -> usize {
        self.used
    }

    pub fn set(&mut self, bytes: usize) -> Result<()> {
        self.grant.resize(bytes).map_err(|shortage| shortage.error(bytes))?;
        self.granted = bytes;
        self.used = bytes;
        Ok(())
    }

    #[inline]
    pub fn add(&mut self, bytes: usize) -> Result<()> {
        let used = self.used.saturating_add(bytes);
        if used > self.granted {
            self.set(used.max(self.granted + LEAST_GROWTH))?;
        }
        self.used = used;
        Ok(())
    }

    pub fn release(&mut self, bytes: usize) -> Result<()> {
        self.set(self.used.saturating_sub(bytes))
    }

    /// Gives a vector room for so many elements. It grows by a quarter, so that little of a large one is unused.
    #[inline]
    pub fn make_room<T>(&mut self, vector: &mut Vec<T>, length: usize) -> Result<()> {
        if length > vector.capacity() {
            let capacity = length + length / 4 + 16;
            self.add((capacity - vector.capacity()) * size_of::<T>())?;
            vector.reserve_exact(capacity - vector.len());
        }
        Ok(())
    }
}

impl Shortage {
    fn error(self, needed: usize) -> Error {
        Error::refused(format!(
            "Procedure was blocked since minimum estimated memory ({}) exceeds current free memory ({}). The graph \
             algorithms have {} in all: drop projections, or raise algorithms.memory_mib",
            shown_bytes(needed),
            shown_bytes(self.available),
            shown_bytes(self.capacity)
        ))
    }
}

/// Uses the largest unit of which there are at least ten.
pub fn shown_bytes(bytes: usize) -> String {
    let units = [(40, "TiB"), (30, "GiB"), (20, "MiB"), (10, "KiB")];
    let (shift, unit) = units
        .into_iter()
        .find(|(shift, _)| bytes >> shift >= 10)
        .unwrap_or((0, "Bytes"));
    format!("{} {unit}", bytes >> shift)
}

/// An immutable part of a projection. Its memory stays reserved until neither the projection nor a job has it.
pub struct Part<T>(Arc<(T, Reservation)>);

impl<T> Part<T> {
    /// The reservation is set to the size of the value.
    pub fn new(value: T, bytes: usize, mut reservation: Reservation) -> Result<Self> {
        reservation.set(bytes + BYTES_OF_A_PART)?;
        Ok(Part(Arc::new((value, reservation))))
    }

    pub fn reserved_bytes(&self) -> usize {
        self.0.1.bytes()
    }

    pub fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl<T> Clone for Part<T> {
    fn clone(&self) -> Self {
        Part(self.0.clone())
    }
}

impl<T> Deref for Part<T> {
    type Target = T;

    #[inline]
    fn deref(&self) -> &T {
        &self.0.0
    }
}
