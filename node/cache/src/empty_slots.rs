//! A scan asks for the same subject in every slot, and finds most slots empty if the graph or the label is small.
//!
//! Such empty extracts share one entry of the node cache, which has a bit for each slot. A write clears the bit of its slot.

use std::sync::Arc;

use kotoba_state::kv::kind_of;
use kotoba_state::placement::SLOTS;
use kotoba_state::store::Scope;
use smallvec::SmallVec;

/// No key begins with these bytes.
const NO_SLOT: [u8; 2] = [u8::MAX; 2];

/// The place of one subject in the shared entry.
pub struct SlotBit {
    /// The subject of the shared entry.
    pub subject: SmallVec<[u8; 24]>,
    slot: u16,
}

impl SlotBit {
    /// Returns none unless the subject names the nodes, the nodes of a label, or a summary of a slot.
    #[inline]
    pub fn of(scope: Scope, subject: &[u8]) -> Option<Self> {
        let (slot, rest) = subject.split_first_chunk()?;
        let is_scanned = match scope {
            Scope::WithoutLastId => matches!(kind_of(subject), Some(b'N' | b'L')),
            // The subject of a region has only two bytes, or begins with no slot.
            Scope::Summary => !rest.is_empty(),
            Scope::Key | Scope::WithoutLastTwoIds | Scope::Head | Scope::Chunk => false,
        };
        let slot = Some(u16::from_be_bytes(*slot)).filter(|slot| is_scanned && *slot < SLOTS)?;
        let mut subject = SmallVec::from_slice(subject);
        subject[..NO_SLOT.len()].copy_from_slice(&NO_SLOT);
        Some(SlotBit { subject, slot })
    }

    pub fn none_set() -> Arc<[u8]> {
        vec![0; usize::from(SLOTS / 8)].into()
    }

    pub fn is_set(&self, bits: &[u8]) -> bool {
        bits[usize::from(self.slot / 8)] & self.mask() != 0
    }

    pub fn set(&self, bits: &mut Arc<[u8]>, is_empty: bool) {
        if self.is_set(bits) != is_empty {
            Arc::make_mut(bits)[usize::from(self.slot / 8)] ^= self.mask();
        }
    }

    fn mask(&self) -> u8 {
        1 << (self.slot % 8)
    }
}
