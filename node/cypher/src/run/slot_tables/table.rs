//! The table of one question. A slot is read once its nodes have been asked about a quarter as often as a slot has nodes.

use kotoba_graph::columns::{Column, ColumnName};
use kotoba_graph::id::{EntityId, SLOTS, Slot};
use kotoba_graph::local::Ids;
use kotoba_graph::{key, pick};

use super::values::Decoder;
use super::{Kind, Question, Subject, nodes_of};
use crate::datum::Datum;
use crate::error::Result;
use crate::run::local::Section;

/// Reading a record takes about as long as reading so many nodes of a slot.
const NODES_PER_QUESTION: usize = 4;

pub struct Table {
    /// The table of a property takes a label of the first node that it is asked about. That of a degree has none.
    label: String,
    /// What the keys of the label begin with, in the slot that was read last.
    prefix: Vec<u8>,
    slots: Vec<Entry>,
    /// The slots that were read so far had so many nodes together.
    read_nodes: usize,
    read_slots: usize,
    held_bytes: usize,
    decoder: Decoder,
}

#[derive(Clone)]
enum Entry {
    /// The slot has not been read. This is the number of questions about its nodes.
    Asked(u32),
    Ids(Ids),
    Column(Column),
    Unavailable,
}

impl Table {
    /// Returns none if the slot of the node cannot be read, or if a node whose property is wanted has no label.
    pub(super) fn open(section: &mut Section, question: Question, node: EntityId) -> Option<Self> {
        if question.kind != Kind::Label {
            section.graph()?.has_slot(node.slot()).then_some(())?;
        }
        let label = match question.kind {
            Kind::Label => Some(question.name.to_owned()),
            Kind::Property(_) => Some((*pick::labels(&section.node(node)?).ok()?.first()?).to_owned()),
            Kind::Degree { .. } => None,
        };
        let nodes = label
            .as_deref()
            .map_or_else(key::nodes_everywhere, key::label_everywhere);
        let (prefix, _) = nodes.in_slot(node.slot());
        // One slot shows how large the slots are.
        let read_nodes = section.ids(&prefix)?.iter().len();
        Some(Table {
            label: label.unwrap_or_default(),
            prefix,
            slots: vec![Entry::Asked(0); SLOTS.into()],
            read_nodes,
            read_slots: 1,
            held_bytes: 0,
            decoder: Decoder::default(),
        })
    }

    pub fn held_bytes(&self) -> usize {
        self.held_bytes
    }

    pub fn clear(&mut self) {
        self.slots.fill(Entry::Asked(0));
        self.held_bytes = 0;
    }

    /// Counts some questions. Returns the slots that are now worth reading, in descending order.
    pub fn due_slots(&mut self, subjects: &[Subject]) -> Vec<Slot> {
        let needed = (self.read_nodes / self.read_slots).div_ceil(NODES_PER_QUESTION);
        let mut due = Vec::new();
        for node in nodes_of(subjects) {
            let entry = &mut self.slots[usize::from(node.slot().number())];
            if let Entry::Asked(questions) = entry {
                *questions += 1;
                if *questions as usize >= needed {
                    *entry = Entry::Unavailable;
                    due.push(node.slot());
                }
            }
        }
        due.sort_unstable();
        due.reverse();
        due
    }

    pub(super) fn read(&mut self, section: &mut Section, question: Question, slot: Slot) {
        let mut column = |name| {
            let column = section.column(slot, name)?;
            Some((column.nodes(), column.held_bytes(), Entry::Column(column)))
        };
        let found = match question.kind {
            Kind::Property(_) => column(ColumnName::Property {
                label: &self.label,
                property: question.name,
            }),
            Kind::Degree { is_out, counts_loops } => column(ColumnName::Degree { is_out, counts_loops }),
            Kind::Label => {
                self.prefix[..2].copy_from_slice(&slot.number().to_be_bytes());
                let ids = section.ids(&self.prefix);
                ids.map(|ids| (ids.0.len() / size_of::<u64>(), ids.0.len(), Entry::Ids(ids)))
            }
        };
        let entry = &mut self.slots[usize::from(slot.number())];
        match found {
            Some((nodes, bytes, found)) => {
                self.read_nodes += nodes;
                self.read_slots += 1;
                self.held_bytes += bytes;
                *entry = found;
            }
            // The next question makes the slot due again.
            None if section.is_fetching() => *entry = Entry::Asked(u32::MAX / 2),
            None => {}
        }
    }

    #[inline]
    pub fn ids(&self, slot: Slot) -> Option<&Ids> {
        match &self.slots[usize::from(slot.number())] {
            Entry::Ids(ids) => Some(ids),
            Entry::Asked(_) | Entry::Column(_) | Entry::Unavailable => None,
        }
    }

    #[inline]
    pub fn degree(&self, node: EntityId) -> Option<usize> {
        usize::try_from(pick::encoded_integer(encoded_value(&self.slots, node)?)?).ok()
    }

    /// Appends the value of a node. Returns false if the table lacks it.
    #[inline]
    pub fn push_value(&mut self, node: EntityId, values: &mut Vec<Datum>) -> Result<bool> {
        match encoded_value(&self.slots, node) {
            Some(encoded) => self.decoder.push(encoded, values).map(|()| true),
            None => Ok(false),
        }
    }
}

#[inline]
fn encoded_value(slots: &[Entry], node: EntityId) -> Option<&[u8]> {
    match &slots[usize::from(node.slot().number())] {
        Entry::Column(column) => column.get(node),
        Entry::Asked(_) | Entry::Ids(_) | Entry::Unavailable => None,
    }
}
