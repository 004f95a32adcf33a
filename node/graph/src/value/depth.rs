//! Bounds the nesting of a value while it is decoded: a cursor comes from a client, and could overflow the stack.

use std::cell::Cell;

use serde::de::Error;
use serde::{Deserialize, Deserializer};

use crate::limits::{Fault, MAX_DEPTH};

thread_local! {
    /// Derived decoders pass no state down.
    static DEPTH: Cell<usize> = const { Cell::new(0) };
}

/// Decodes the content of a list or a map.
pub fn one_deeper<'de, D: Deserializer<'de>, T: Deserialize<'de>>(bytes: D) -> Result<T, D::Error> {
    let depth = DEPTH.get();
    if depth == MAX_DEPTH {
        return Err(D::Error::custom(Fault::Depth));
    }
    DEPTH.set(depth + 1);
    let content = T::deserialize(bytes);
    DEPTH.set(depth);
    content
}
