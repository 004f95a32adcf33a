//! Lists of floats as bytes, which is how records of format 2 store them. A reader can skip such a list in one step.

use serde::{Deserialize, Serialize};

use super::ValueRef;

/// A shorter list is stored element by element.
const MIN_ELEMENTS: usize = 16;

/// The elements are in little-endian order. This is no type of its own: it stands for a list of floats everywhere.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct PackedFloats<'a> {
    /// The elements have 32 bits if that loses nothing, and 64 otherwise.
    is_narrow: bool,
    #[serde(borrow, with = "serde_bytes")]
    bytes: &'a [u8],
}

impl<'a> PackedFloats<'a> {
    /// Packs a list into a buffer. Returns none if the list is short, or has an element that is not a float.
    pub fn of(list: &[ValueRef], buffer: &'a mut Vec<u8>) -> Option<Self> {
        let as_float = |element: &ValueRef| match element {
            ValueRef::Float(float) => Some(*float),
            _ => None,
        };
        if list.len() < MIN_ELEMENTS || !list.iter().all(|element| as_float(element).is_some()) {
            return None;
        }
        let floats = || list.iter().filter_map(as_float);
        // The bits that a NaN has after a conversion depend on the processor.
        let is_narrow = floats().all(|float| f64::from(float as f32) == float);
        if is_narrow {
            buffer.extend(floats().flat_map(|float| (float as f32).to_le_bytes()));
        } else {
            buffer.extend(floats().flat_map(f64::to_le_bytes));
        }
        Some(PackedFloats {
            is_narrow,
            bytes: buffer,
        })
    }

    pub fn count(self) -> usize {
        self.bytes.len() / if self.is_narrow { 4 } else { 8 }
    }

    pub fn iter(self) -> impl Iterator<Item = f64> + use<'a> {
        let (narrow, wide): (&[u8], &[u8]) = if self.is_narrow {
            (self.bytes, &[])
        } else {
            (&[], self.bytes)
        };
        let narrow = narrow
            .as_chunks()
            .0
            .iter()
            .map(|bytes| f32::from_le_bytes(*bytes).into());
        let wide = wide.as_chunks().0.iter().map(|bytes| f64::from_le_bytes(*bytes));
        narrow.chain(wide)
    }
}
