//! Decodes the values of a column. The rows that have the same short value share it, which saves an allocation for each.

use kotoba_graph::pick;

use crate::changes::damaged;
use crate::datum::Datum;
use crate::error::Result;

const REMEMBERED_BITS: u32 = 6;
const MAX_REMEMBERED_BYTES: usize = size_of::<u128>() - 1;

#[derive(Default)]
pub struct Decoder {
    /// Recent values by the hash of their key, which consists of their length and their bytes.
    remembered: Vec<(u128, Datum)>,
}

impl Decoder {
    /// The values of a column are too small to need a charge of their own.
    #[inline]
    pub fn push(&mut self, encoded: &[u8], values: &mut Vec<Datum>) -> Result<()> {
        if let Some(integer) = pick::encoded_integer(encoded) {
            values.push(Datum::Integer(integer));
        } else if let Some(float) = pick::encoded_float(encoded) {
            values.push(Datum::Float(float));
        } else {
            return self.push_other(encoded, values);
        }
        Ok(())
    }

    fn push_other(&mut self, encoded: &[u8], values: &mut Vec<Datum>) -> Result<()> {
        if encoded.len() > MAX_REMEMBERED_BYTES {
            values.push(decode(encoded)?);
            return Ok(());
        }
        // The key of null is zero, so a new table is already right.
        if self.remembered.is_empty() {
            self.remembered.resize(1 << REMEMBERED_BITS, (0, Datum::Null));
        }
        let key = encoded
            .iter()
            .fold(encoded.len() as u128, |key, byte| key << 8 | u128::from(*byte));
        let hash = (key as u64 ^ (key >> 64) as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let place = &mut self.remembered[(hash >> (u64::BITS - REMEMBERED_BITS)) as usize];
        if place.0 != key {
            *place = (key, decode(encoded)?);
        }
        values.push(match &place.1 {
            Datum::String(text) => Datum::String(text.clone()),
            other => other.clone(),
        });
        Ok(())
    }
}

fn decode(encoded: &[u8]) -> Result<Datum> {
    let value = pick::encoded_value(encoded).map_err(damaged)?;
    Ok(value.as_ref().map_or(Datum::Null, Datum::from))
}
