//! If several indexes can find an entity, the statement counts their first entries when it runs, and reads the smallest.

use super::index_seeks::IndexSeek;
use crate::optimize::access::Merit;

const MAX_CONTENDERS: usize = 4;

/// Returns the first seek, and those of the others that could find fewer entities.
pub fn contenders(seeks: Vec<IndexSeek>) -> Vec<IndexSeek> {
    let mut kept: Vec<IndexSeek> = Vec::new();
    for seek in seeks {
        if kept.len() < MAX_CONTENDERS && !kept.iter().any(|better| makes_useless(better, &seek)) {
            kept.push(seek);
        }
    }
    kept
}

fn makes_useless(better: &IndexSeek, other: &IndexSeek) -> bool {
    let own = &better.index.definition;
    let others = &other.index.definition;
    better.merit >= Merit::Few
        || other.merit == Merit::WholeIndex
        || (own.label == others.label && own.properties.starts_with(&others.properties))
}
