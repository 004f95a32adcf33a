//! Gives the records of a copy new ids, if the copy has another placement than its source.
//!
//! An id keeps its sequence, and its new slot depends on that alone. A relationship thus finds the ids of its ends without a table.

use kotoba_graph::id::EntityId;
use kotoba_graph::key::{self, Key};
use kotoba_graph::placement::DatabaseSlots;
use kotoba_graph::read::{Pair, edge_of_half};
use kotoba_graph::record::{EdgeRecord, Locator, NodeRecord};

use crate::failure::{Failure, code};

/// Returns the record of a node or a relationship as a database with these slots has it.
pub(super) fn relocate((key, record): Pair, slots: DatabaseSlots) -> Result<Pair, Failure> {
    let moved = |node: EntityId| slots.node_id(node.sequence());
    // A content id covers the ids, so the record is encoded again.
    if let Key::Node(old) = Key::decode(&key).map_err(broken)? {
        let NodeRecord { labels, properties, .. } = NodeRecord::decode(old, &record).map_err(broken)?;
        let record = NodeRecord::new(moved(old), labels, properties).map_err(broken)?;
        return Ok((key::node(moved(old)).into(), record.encode().into()));
    }
    let (old, locator) = edge_of_half(&key).map_err(broken)?;
    let properties = EdgeRecord::decode(old, &locator, &record).map_err(broken)?.properties;
    let locator = Locator {
        source: moved(locator.source),
        target: moved(locator.target),
        ..locator
    };
    let edge = EntityId::for_edge(old.sequence(), locator.source.slot());
    let record = EdgeRecord::new(edge, &locator, properties).map_err(broken)?;
    Ok((locator.out_half(edge).into(), record.encode().into()))
}

fn broken(error: impl ToString) -> Failure {
    Failure::new(code::BROKEN, error)
}
