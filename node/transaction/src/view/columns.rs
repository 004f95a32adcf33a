//! Builds the columns of a slot from the records and the edges of its nodes, and keeps them in the node cache.
//!
//! Every write of a record drops the slot's columns of properties, and every write of a half drops its degrees in that direction.
//! The first reader after that only notes that it wants a column, and the second one builds it. A slot that is written all the
//! time therefore costs little more than it does without columns.

use kotoba_cache::summary::columns_of_slot;
use kotoba_graph::columns::{Column, ColumnBuilder, ColumnName, Columns, Listed};
use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key::{self, DatabaseId};
use kotoba_graph::local::Wanted;
use kotoba_state::ids::Timestamp;
use kotoba_state::store::{Read as View, Scope};

use super::cached::CacheReader;

/// A column is not built if that would load more keys. Its reader then loads them itself, and can pause meanwhile.
const MAX_LOADED_KEYS: usize = 2_048;

impl CacheReader {
    /// `source` is what all stored keys of the slot begin with that the column comes from.
    pub fn column(
        &mut self,
        view: &dyn View,
        slot: Slot,
        source: &[u8],
        name: ColumnName,
    ) -> Option<(Column, Timestamp)> {
        let subject = columns_of_slot(source);
        let (columns, mut since) = match view.extract(Scope::Summary, &subject) {
            Some(extract) => (Columns(extract.bytes), extract.since),
            None => (Columns::default(), Timestamp(0)),
        };
        let builder = match columns.find(name) {
            Listed::Built(column) => return Some((column, since)),
            _ if !self.may_load => return None,
            Listed::Absent => None,
            Listed::Wanted => Some(self.build(view, slot, source, name, &mut since)?),
        };
        let columns = columns.with(name, builder);
        self.keep(view, Scope::Summary, &subject, columns.0.clone(), since);
        match columns.find(name) {
            Listed::Built(column) => Some((column, since)),
            Listed::Absent | Listed::Wanted => None,
        }
    }

    /// Leaves out the nodes whose keys have an intent. Raises `since` to the newest write of the others.
    fn build(
        &mut self,
        view: &dyn View,
        slot: Slot,
        source: &[u8],
        name: ColumnName,
        since: &mut Timestamp,
    ) -> Option<ColumnBuilder> {
        let range = match name {
            ColumnName::Property { label, .. } => key::label_everywhere(label),
            ColumnName::Degree { .. } => key::nodes_everywhere(),
        };
        let database = DatabaseId::of(source);
        let (nodes, _) = self.ids(view, &database.stored(range.in_slot(slot).0))?;
        let last_loaded_key = self.loaded_keys + MAX_LOADED_KEYS;
        let (mut builder, mut key) = (ColumnBuilder::default(), source.to_vec());
        for node in nodes.iter() {
            key.truncate(source.len());
            key.extend(node.number().to_be_bytes());
            match name {
                ColumnName::Property { property, .. } => {
                    if let Some(record) = self.node(view, &key) {
                        builder.add(node, &record.bytes, property);
                        *since = record.since.max(*since);
                    }
                }
                ColumnName::Degree { is_out, counts_loops } => {
                    if let Some((degree, own_since)) = self.degree(view, &key, node, is_out, counts_loops) {
                        builder.add_degree(node, degree);
                        *since = own_since.max(*since);
                    }
                }
            }
            (self.loaded_keys <= last_loaded_key).then_some(())?;
        }
        // Finding a cached entry takes about as long as loading a key in order.
        self.loaded_keys += nodes.iter().len();
        Some(builder)
    }

    /// `head` is what the stored keys of the node's halves in that direction begin with.
    fn degree(
        &mut self,
        view: &dyn View,
        head: &[u8],
        node: EntityId,
        is_out: bool,
        counts_loops: bool,
    ) -> Option<(usize, Timestamp)> {
        let (types, mut since) = self.edge_types(view, head)?;
        let wanted = Wanted {
            records: false,
            max_loaded: MAX_LOADED_KEYS / 2,
        };
        let (mut degree, mut list) = (0, Vec::new());
        for edge_type in &types {
            list.clear();
            key::put_halves_begin(&mut list, node, is_out, Some(edge_type));
            DatabaseId::of(head).insert_prefix(&mut list, 0);
            let (halves, own_since) = self.halves(view, &list, wanted)?;
            degree += halves.len() - if counts_loops { 0 } else { halves.leading_to(node).len() };
            since = since.max(own_since);
        }
        Some((degree, since))
    }
}
