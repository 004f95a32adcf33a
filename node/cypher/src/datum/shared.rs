//! The content of a value that its clones share, with what it weighs.

use std::ops::{Add, Deref};
use std::sync::{Arc, OnceLock};

use crate::error::Result;
use crate::meter::{Charge, Meter};

/// A smaller value is counted by the list or the operator that holds it.
const CHARGED_FROM: usize = 1 << 10;

pub struct Shared<T>(Arc<Content<T>>);

impl<T: std::fmt::Debug> std::fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.value.fmt(f)
    }
}

struct Content<T> {
    value: T,
    weight: Weight,
    charge: OnceLock<Charge>,
}

#[derive(Clone, Copy, Debug)]
pub struct Weight {
    /// Bytes, where a part counts as often as it occurs.
    pub size: usize,
    /// Bytes, without the parts that have a charge of their own.
    pub uncharged: usize,
    /// Of lists and maps.
    pub depth: usize,
}

impl Weight {
    pub fn flat(bytes: usize) -> Self {
        Weight {
            size: bytes,
            uncharged: bytes,
            depth: 0,
        }
    }

    pub fn deeper(self) -> Self {
        let depth = self.depth + 1;
        Weight { depth, ..self }
    }
}

impl Add for Weight {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Weight {
            size: self.size.saturating_add(other.size),
            uncharged: self.uncharged.saturating_add(other.uncharged),
            depth: self.depth.max(other.depth),
        }
    }
}

impl<T> Shared<T> {
    pub(super) fn new(value: T, weight: Weight) -> Self {
        Shared(Arc::new(Content {
            value,
            weight: weight + Weight::flat(size_of::<Content<T>>()),
            charge: OnceLock::new(),
        }))
    }

    pub(super) fn weight(&self) -> Weight {
        match self.0.charge.get() {
            Some(_) => Weight {
                uncharged: 0,
                ..self.0.weight
            },
            None => self.0.weight,
        }
    }

    /// A value whose parts repeat may be small in memory and still too large to be compared or sent.
    pub(super) fn charge(&self, meter: &Arc<Meter>) -> Result<()> {
        let Weight { size, uncharged, .. } = self.weight();
        if size > meter.limit() {
            return Err(meter.exceeded());
        }
        if uncharged >= CHARGED_FROM {
            let mut charge = meter.open();
            charge.add(uncharged)?;
            self.0.charge.get_or_init(|| charge);
        }
        Ok(())
    }
}

impl<T> Clone for Shared<T> {
    fn clone(&self) -> Self {
        Shared(self.0.clone())
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.value
    }
}
