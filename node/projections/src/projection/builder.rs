//! Builds a projection from nodes and relationships that come in any order. Its memory is reserved as it grows.

use std::collections::{BTreeMap, BTreeSet};

use foldhash::fast::RandomState;
use hashbrown::HashMap;
use kotoba_algorithms::graph::{Aggregation, Orientation, Property, RelationshipList};
use kotoba_algorithms::{Job, NO_NODE, Node};

use super::{Cell, Column, Label, Merge, NodeProperty, Projection, RelationshipProperty, RelationshipType};
use crate::memory::{Part, Reservation};
use crate::{Error, Host, Result};

/// The schema shows a default value once for each label, so its text is cut after so many characters.
const MAX_SHOWN_DEFAULT: usize = 256;
/// Each node takes so much until the projection is finished: in the hash table as it doubles, and for its final number.
const BYTES_OF_A_NODE: usize = 72;
/// A label, a type or a property takes about so much beside its arrays.
const BYTES_OF_A_NAME: usize = 512;

pub struct Builder<'a> {
    host: &'a dyn Host,
    reservation: Reservation,
    /// The nodes are numbered in the order of their arrival, until the projection is finished.
    numbers: HashMap<i64, Node, RandomState>,
    labels: BTreeMap<String, LabelDraft>,
    properties: BTreeMap<String, PropertyDraft>,
    pub types: BTreeMap<String, TypeDraft>,
    /// Whether the properties of nodes count as read from the database.
    pub is_persistent: bool,
}

#[derive(Default)]
struct LabelDraft {
    /// One bit stands for each node.
    words: Vec<u64>,
    properties: BTreeSet<String>,
}

#[derive(Default)]
struct PropertyDraft {
    /// The later nodes have no value so far.
    cells: Vec<Cell>,
    /// Every node without a value gets this one, whatever its labels.
    default: Cell,
}

/// The relationships of one type.
pub struct TypeDraft {
    list: RelationshipList,
    properties: Vec<RelationshipProperty>,
    reservation: Reservation,
}

impl<'a> Builder<'a> {
    pub fn new(host: &'a dyn Host) -> Self {
        Builder {
            host,
            reservation: Reservation::new(host),
            numbers: HashMap::default(),
            labels: BTreeMap::new(),
            properties: BTreeMap::new(),
            types: BTreeMap::new(),
            is_persistent: true,
        }
    }

    /// Returns the bytes for the nodes of a builder, if all of their values are numbers.
    pub fn memory_of_nodes(nodes: usize, labels: usize, properties: usize) -> usize {
        nodes * (BYTES_OF_A_NODE + 8 + (size_of::<Cell>() * 5 / 4 + 8) * properties) + labels * nodes / 3
    }

    pub fn node_count(&self) -> usize {
        self.numbers.len()
    }

    pub fn ids(&self) -> impl Iterator<Item = i64> {
        self.numbers.keys().copied()
    }

    #[inline]
    pub fn node_of(&self, id: i64) -> Option<Node> {
        self.numbers.get(&id).copied()
    }

    /// The node must be new.
    pub fn add_node(&mut self, id: i64) -> Result<Node> {
        let node = self.numbers.len() as Node;
        if node == NO_NODE {
            return Err(Error::refused(format!("A projection has at most {NO_NODE} nodes.")));
        }
        self.reservation.add(BYTES_OF_A_NODE)?;
        self.numbers.insert(id, node);
        Ok(node)
    }

    /// Adds a label if it is new, and notes that its nodes have some properties.
    pub fn declare_label<'k>(&mut self, label: &str, properties: impl Iterator<Item = &'k String>) -> Result<()> {
        let draft = entry(&mut self.labels, label, &mut self.reservation)?;
        for name in properties {
            if !draft.properties.contains(name) {
                self.reservation.add(BYTES_OF_A_NAME)?;
                draft.properties.insert(name.clone());
                entry(&mut self.properties, name, &mut self.reservation)?;
            }
        }
        Ok(())
    }

    pub fn add_label(&mut self, node: Node, label: &str) -> Result<()> {
        let words = &mut entry(&mut self.labels, label, &mut self.reservation)?.words;
        *element(words, node as usize / 64, &mut self.reservation)? |= 1 << (node % 64);
        Ok(())
    }

    pub fn note_default(&mut self, property: &str, default: &Cell) -> Result<()> {
        let draft = entry(&mut self.properties, property, &mut self.reservation)?;
        if draft.default == Cell::Missing {
            draft.default = default.clone();
        }
        Ok(())
    }

    /// A node keeps the first value that it is given.
    pub fn set_property(&mut self, node: Node, property: &str, cell: Cell) -> Result<()> {
        let cells = &mut entry(&mut self.properties, property, &mut self.reservation)?.cells;
        let held = element(cells, node as usize, &mut self.reservation)?;
        if *held == Cell::Missing {
            self.reservation.add(cell.heap_bytes())?;
            *held = cell;
        }
        Ok(())
    }

    pub fn finish(self, job: &Job) -> Result<Projection> {
        let Builder {
            host, mut reservation, ..
        } = self;
        let count = self.numbers.len();
        let mut sorted = Vec::from_iter(self.numbers);
        let mut final_numbers = vec![0; count];
        job.alone(|_| {
            sorted.sort_unstable();
            for (number, (_, node)) in (0..).zip(&sorted) {
                final_numbers[*node as usize] = number;
            }
            Ok(())
        })?;
        let mut projection = Projection::empty(host)?;
        let ids = Vec::from_iter(sorted.iter().map(|(id, _)| *id));
        reservation.release(count * BYTES_OF_A_NODE / 2)?;
        projection.ids = Part::new(ids, 8 * count, Reservation::new(host))?;
        for (name, LabelDraft { words, properties }) in self.labels {
            let has_label = |node: &usize| words.get(node / 64).is_some_and(|word| word >> (node % 64) & 1 == 1);
            let members = (0..count.min(64 * words.len())).filter(has_label);
            let members = members.map(|node| final_numbers[node] as usize);
            let label = job.alone(|_| Ok(Label::new(host, count, members, properties)))??;
            projection.labels.insert(name, label);
        }
        for (name, PropertyDraft { mut cells, default }) in self.properties {
            let own = Reservation::of(host, count * (size_of::<Cell>() + 8 + default.heap_bytes()))?;
            let held = size_of::<Cell>() * cells.capacity() + cells.iter().map(Cell::heap_bytes).sum::<usize>();
            let take = |(_, node): &(i64, Node)| match cells.get_mut(*node as usize).map(std::mem::take) {
                None | Some(Cell::Missing) => default.clone(),
                Some(cell) => cell,
            };
            let column = job.alone(|_| Ok(Column::of_cells(&name, sorted.iter().map(take).collect())))??;
            drop(cells);
            reservation.release(held)?;
            let bytes = column.bytes();
            let property = NodeProperty {
                column: Part::new(column, bytes, own)?,
                default: default
                    .shown()
                    .map(|text| text.chars().take(MAX_SHOWN_DEFAULT).collect()),
                is_persistent: self.is_persistent,
            };
            projection.properties.insert(name, property);
        }
        for (name, mut draft) in self.types {
            job.alone(|worker| {
                for pair in &mut draft.list.pairs {
                    worker.spend(4)?;
                    *pair = pair.map(|node| final_numbers[node as usize]);
                }
                Ok(())
            })?;
            projection.types.insert(name, draft.finish(count, job)?);
        }
        Ok(projection)
    }
}

fn entry<'m, T: Default>(map: &'m mut BTreeMap<String, T>, name: &str, memory: &mut Reservation) -> Result<&'m mut T> {
    if !map.contains_key(name) {
        memory.add(BYTES_OF_A_NAME)?;
        map.insert(name.to_owned(), T::default());
    }
    Ok(map.get_mut(name).expect("it was inserted above"))
}

/// Extends a vector until it has this position.
fn element<'v, T: Default>(vector: &'v mut Vec<T>, position: usize, memory: &mut Reservation) -> Result<&'v mut T> {
    if position >= vector.len() {
        memory.make_room(vector, position + 1)?;
        vector.resize_with(position + 1, T::default);
    }
    Ok(&mut vector[position])
}

impl TypeDraft {
    pub fn new(host: &dyn Host, orientation: Orientation, merge: Merge) -> Result<Self> {
        Ok(TypeDraft {
            list: RelationshipList {
                pairs: Vec::new(),
                properties: Vec::new(),
                orientation,
                merges_parallel: merge.aggregation().is_some(),
            },
            properties: Vec::new(),
            reservation: Reservation::of(host, BYTES_OF_A_NAME)?,
        })
    }

    /// Returns the bytes for some relationships until they are finished. `stored` counts an undirected one twice.
    pub fn memory(nodes: usize, listed: usize, stored: usize, properties: usize) -> usize {
        listed * 10 * (1 + properties) + RelationshipList::memory_for(nodes, stored, properties)
    }

    pub fn count(&self) -> usize {
        self.list.pairs.len()
    }

    pub fn properties(&self) -> &[RelationshipProperty] {
        &self.properties
    }

    /// The relationships that were added before have no value for it.
    pub fn add_property(&mut self, property: RelationshipProperty) -> Result<()> {
        let aggregation = property.merge.aggregation();
        self.reservation.add(BYTES_OF_A_NAME + 8 * self.count())?;
        self.list.merges_parallel |= aggregation.is_some();
        self.list.properties.push(Property {
            values: vec![property.contribution(None); self.count()],
            aggregation: aggregation.unwrap_or(Aggregation::Single),
        });
        self.properties.push(property);
        Ok(())
    }

    /// `value_of` gives the value of the property with this position and name.
    #[inline]
    pub fn add(&mut self, pair: [Node; 2], mut value_of: impl FnMut(usize, &str) -> Result<Option<f64>>) -> Result<()> {
        let count = self.count() + 1;
        if count > u32::MAX as usize {
            return Err(Error::refused(format!(
                "A projection has at most {} relationships of one type.",
                u32::MAX
            )));
        }
        for (position, (column, property)) in self.list.properties.iter_mut().zip(&self.properties).enumerate() {
            self.reservation.make_room(&mut column.values, count)?;
            column
                .values
                .push(property.contribution(value_of(position, &property.name)?));
        }
        self.reservation.make_room(&mut self.list.pairs, count)?;
        self.list.pairs.push(pair);
        Ok(())
    }

    /// Adds relationships in turns. Each comes with something from which `value_of` takes the property at a position.
    pub fn add_all<T>(
        &mut self,
        job: &Job,
        relationships: impl Iterator<Item = ([Node; 2], T)>,
        value_of: impl Fn(&T, usize) -> Result<f64>,
    ) -> Result<()> {
        job.alone(|worker| {
            for (pair, source) in relationships {
                worker.spend(32)?;
                if let Err(error) = self.add(pair, |position, _| value_of(&source, position).map(Some)) {
                    return Ok(Err(error));
                }
            }
            Ok(Ok(()))
        })?
    }

    pub fn finish(mut self, nodes: usize, job: &Job) -> Result<RelationshipType> {
        self.reservation.add(self.list.memory(nodes))?;
        let relationships = self.list.build(nodes, job)?;
        let shape = relationships.adjacency(None).shape();
        let has_merged = shape.relationships < self.count() * if shape.is_undirected { 2 } else { 1 };
        if let Some(property) = self
            .properties
            .iter()
            .find(|own| has_merged && own.merge.aggregation().is_none())
        {
            return Err(Error::refused(format!(
                "Multiple relationships between the same pair of nodes are not expected. Try using SINGLE or some other \
                 aggregation for the property `{}`.",
                property.name
            )));
        }
        drop(self.list);
        RelationshipType::new(relationships, self.properties, self.reservation)
    }
}
