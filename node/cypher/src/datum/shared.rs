//! The content of a value that its clones share, with what it weighs.

use std::ops::{Add, Deref};
use std::sync::{Arc, OnceLock, Weak};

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

/// Recognises the clones of one value without keeping its content.
pub struct Identity<T>(Weak<Content<T>>);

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
    pub depth: u32,
    /// The number of maps, each as often as it occurs.
    pub maps: u32,
}

impl Weight {
    pub fn flat(bytes: usize) -> Self {
        Weight {
            size: bytes,
            uncharged: bytes,
            depth: 0,
            maps: 0,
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
            maps: self.maps.saturating_add(other.maps),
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

    /// Returns the value and the weight that it was made with, unless it has clones. Its charge ends.
    pub(super) fn try_into_inner(self) -> std::result::Result<(T, Weight), Self> {
        let Content { value, mut weight, .. } = Arc::try_unwrap(self.0).map_err(Shared)?;
        weight.size -= size_of::<Content<T>>();
        weight.uncharged -= size_of::<Content<T>>();
        Ok((value, weight))
    }

    pub(super) fn has_clones(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    pub fn identity(&self) -> Identity<T> {
        Identity(Arc::downgrade(&self.0))
    }

    pub fn is(&self, identity: &Identity<T>) -> bool {
        identity.0.as_ptr() == Arc::as_ptr(&self.0)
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
        meter.check_value(size)?;
        if uncharged >= CHARGED_FROM {
            let mut charge = meter.open();
            charge.add(uncharged)?;
            self.0.charge.get_or_init(|| charge);
        }
        Ok(())
    }
}

impl<T> Identity<T> {
    pub fn is_dropped(&self) -> bool {
        self.0.strong_count() == 0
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
