//! Names the extracts that sum up many keys, and says which of them a write outdates.
//!
//! A count is kept for each slot, and for each region of 256 slots. After a write, a reader loads one slot, and adds up one region.

/// The slots of a region have the same first byte.
pub const SLOTS_OF_A_REGION: u16 = 256;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Summary {
    Nodes,
    Labels,
    EdgeTypes,
    OutHalvesByLabel,
    InHalvesByLabel,
    /// The nodes that have out halves, by the type of these. This is not kept for regions.
    Sources,
    /// The same for in halves.
    Targets,
}

impl Summary {
    pub fn of_slot(self, slot: u16) -> [u8; 3] {
        let [high, low] = slot.to_be_bytes();
        [high, low, self as u8]
    }

    pub fn of_region(self, slot: u16) -> [u8; 2] {
        [(slot / SLOTS_OF_A_REGION) as u8, self as u8]
    }

    /// Gives the subject of every summary that covers a key.
    pub(crate) fn for_each_subject(key: &[u8], mut visit: impl FnMut(&[u8])) {
        let &[high, low, kind, ..] = key else {
            return;
        };
        let summaries: &[Summary] = match kind {
            b'N' => &[Summary::Nodes],
            b'L' => &[Summary::Labels, Summary::OutHalvesByLabel, Summary::InHalvesByLabel],
            b'O' => &[Summary::EdgeTypes, Summary::OutHalvesByLabel, Summary::Sources],
            b'I' => &[Summary::InHalvesByLabel, Summary::Targets],
            _ => &[],
        };
        let slot = u16::from_be_bytes([high, low]);
        for summary in summaries {
            visit(&summary.of_slot(slot));
            if !matches!(summary, Summary::Sources | Summary::Targets) {
                visit(&summary.of_region(slot));
            }
        }
    }
}
