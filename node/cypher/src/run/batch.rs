//! Batches of rows, stored column by column. They are what operators pass to each other.

use std::mem;
use std::ops::Range;
use std::sync::Arc;

use kotoba_graph::id::EntityId;

use super::Row;
use super::packed_edge::{EdgeTypes, PackedEdge};
use crate::datum::Datum;
use crate::plan::Column;

/// The position of a row in its batch.
pub type Position = u32;

/// The values of one column.
#[derive(Clone)]
pub enum Vector {
    Data(Vec<Datum>),
    /// The nodes of a scan or a hop. They are faster to copy than values are.
    Nodes(Vec<EntityId>),
    /// Most edges of a hop never become values, so they stay packed until an expression needs them.
    Edges(Vec<PackedEdge>, Arc<EdgeTypes>),
}

/// A column that a batch does not have is null.
#[derive(Clone, Default)]
pub struct Batch {
    len: usize,
    /// Invariant: the columns are in ascending order, and each vector has `len` values.
    columns: Vec<(Column, Vector)>,
    /// If a subquery runs for many rows at once, this has the position of each row's caller, in ascending order.
    /// Otherwise it is empty.
    pub origins: Vec<Position>,
}

fn pick<T: Clone>(values: &[T], positions: &[Position]) -> Vec<T> {
    positions
        .iter()
        .map(|position| values[*position as usize].clone())
        .collect()
}

/// The positions must be in ascending order.
fn retain<T>(values: &mut Vec<T>, positions: &[Position]) {
    for (to, from) in positions.iter().enumerate() {
        values.swap(to, *from as usize);
    }
    values.truncate(positions.len());
}

impl Vector {
    pub fn value(&self, position: usize) -> Datum {
        match self {
            Vector::Data(values) => values[position].clone(),
            Vector::Nodes(nodes) => Datum::Node(nodes[position]),
            Vector::Edges(edges, types) => Datum::Edge(types.unpack(edges[position])),
        }
    }

    #[inline]
    pub fn node(&self, position: usize) -> Option<EntityId> {
        match self {
            Vector::Data(values) => values[position].as_node(),
            Vector::Nodes(nodes) => Some(nodes[position]),
            Vector::Edges(..) => None,
        }
    }

    /// Returns the id of the node or the edge at a position.
    #[inline]
    pub fn entity(&self, position: usize) -> Option<EntityId> {
        match self {
            Vector::Data(values) => match &values[position] {
                Datum::Edge(edge) => Some(edge.id),
                other => other.as_node(),
            },
            Vector::Nodes(nodes) => Some(nodes[position]),
            Vector::Edges(edges, _) => Some(edges[position].id),
        }
    }

    #[inline]
    pub fn packed_edge(&self, position: usize, types: &EdgeTypes) -> Option<PackedEdge> {
        match self {
            Vector::Data(values) => match &values[position] {
                Datum::Edge(edge) => Some(types.pack(edge.id, &edge.locator)),
                _ => None,
            },
            Vector::Nodes(_) => None,
            Vector::Edges(edges, _) => Some(edges[position]),
        }
    }

    /// Appends the id of the edge at a position, or the ids in its list of edges.
    #[inline]
    pub fn edge_ids(&self, position: usize, ids: &mut Vec<EntityId>) {
        match self {
            Vector::Data(values) => ids.extend(values[position].edge_ids()),
            Vector::Nodes(_) => {}
            Vector::Edges(edges, _) => ids.push(edges[position].id),
        }
    }

    pub fn gather(&self, positions: &[Position]) -> Vector {
        match self {
            Vector::Data(values) => {
                let copy = |position: &Position| match &values[*position as usize] {
                    Datum::Integer(integer) => Datum::Integer(*integer),
                    Datum::Node(node) => Datum::Node(*node),
                    other => other.clone(),
                };
                Vector::Data(positions.iter().map(copy).collect())
            }
            Vector::Nodes(nodes) => Vector::Nodes(pick(nodes, positions)),
            Vector::Edges(edges, types) => Vector::Edges(pick(edges, positions), types.clone()),
        }
    }

    pub fn into_data(self) -> Vec<Datum> {
        match self {
            Vector::Data(values) => values,
            Vector::Nodes(nodes) => nodes.into_iter().map(Datum::Node).collect(),
            Vector::Edges(edges, types) => edges.into_iter().map(|edge| Datum::Edge(types.unpack(edge))).collect(),
        }
    }

    fn data_mut(&mut self) -> &mut Vec<Datum> {
        if let Vector::Nodes(_) | Vector::Edges(..) = self {
            *self = Vector::Data(mem::replace(self, Vector::Data(Vec::new())).into_data());
        }
        match self {
            Vector::Data(values) => values,
            Vector::Nodes(_) | Vector::Edges(..) => unreachable!("the entities were unpacked above"),
        }
    }

    fn append(&mut self, other: Vector) {
        match (self, other) {
            (Vector::Nodes(nodes), Vector::Nodes(more)) => nodes.extend(more),
            (Vector::Edges(edges, _), Vector::Edges(more, _)) => edges.extend(more),
            (own, other) => own.data_mut().append(&mut other.into_data()),
        }
    }

    fn drain(&mut self, range: Range<usize>) -> Vector {
        match self {
            Vector::Data(values) => Vector::Data(values.drain(range).collect()),
            Vector::Nodes(nodes) => Vector::Nodes(nodes.drain(range).collect()),
            Vector::Edges(edges, types) => Vector::Edges(edges.drain(range).collect(), types.clone()),
        }
    }

    fn bytes(&self) -> usize {
        match self {
            Vector::Data(values) => values.iter().map(Datum::uncharged_bytes).sum(),
            // A later row of another kind can turn the nodes into values.
            Vector::Nodes(nodes) => nodes.len() * size_of::<Datum>(),
            Vector::Edges(edges, _) => size_of_val(edges.as_slice()),
        }
    }

    fn len(&self) -> usize {
        match self {
            Vector::Data(values) => values.len(),
            Vector::Nodes(nodes) => nodes.len(),
            Vector::Edges(edges, _) => edges.len(),
        }
    }
}

impl Batch {
    /// Returns so many rows in which every column is null.
    pub fn of_nulls(len: usize) -> Self {
        Batch {
            len,
            ..Batch::default()
        }
    }

    pub fn of_column(column: Column, values: Vec<Datum>) -> Self {
        Batch {
            len: values.len(),
            columns: vec![(column, Vector::Data(values))],
            origins: Vec::new(),
        }
    }

    pub fn of_nodes(column: Column, nodes: Vec<EntityId>) -> Self {
        Batch {
            len: nodes.len(),
            columns: vec![(column, Vector::Nodes(nodes))],
            origins: Vec::new(),
        }
    }

    pub fn of_rows(mut rows: Vec<Row>) -> Self {
        let width = rows.iter().map(|row| row.0.len()).max().unwrap_or(0);
        let mut batch = Batch::of_nulls(rows.len());
        for column in 0..width {
            if rows.iter().any(|row| !row.get(column).is_null()) {
                let take = |row: &mut Row| row.0.get_mut(column).map(mem::take).unwrap_or_default();
                batch
                    .columns
                    .push((column, Vector::Data(rows.iter_mut().map(take).collect())));
            }
        }
        batch
    }

    pub fn of_row(row: &Row) -> Self {
        let values = row.0.iter().enumerate().filter(|(_, value)| !value.is_null());
        Batch {
            len: 1,
            columns: values
                .map(|(column, value)| (column, Vector::Data(vec![value.clone()])))
                .collect(),
            origins: Vec::new(),
        }
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn positions(&self) -> Vec<Position> {
        (0..self.len as Position).collect()
    }

    /// Returns the position of a row's caller. It is 0 if there is only one caller.
    pub fn origin(&self, position: usize) -> Position {
        self.origins.get(position).copied().unwrap_or(0)
    }

    fn find(&self, column: Column) -> Result<usize, usize> {
        self.columns.binary_search_by_key(&column, |(own, _)| *own)
    }

    pub fn get(&self, column: Column) -> Option<&Vector> {
        self.find(column).ok().map(|index| &self.columns[index].1)
    }

    pub fn value(&self, column: Column, position: usize) -> Datum {
        self.get(column).map_or(Datum::Null, |vector| vector.value(position))
    }

    /// Removes a column, and returns its values.
    pub fn take(&mut self, column: Column) -> Vec<Datum> {
        match self.find(column) {
            Ok(index) => self.columns.remove(index).1.into_data(),
            Err(_) => vec![Datum::Null; self.len],
        }
    }

    pub fn set(&mut self, column: Column, vector: Vector) {
        match self.find(column) {
            Ok(index) => self.columns[index].1 = vector,
            Err(index) => self.columns.insert(index, (column, vector)),
        }
    }

    pub fn row(&self, position: usize) -> Row {
        let mut row = Row(vec![Datum::Null; self.columns.last().map_or(0, |(last, _)| last + 1)]);
        for (column, vector) in &self.columns {
            row.0[*column] = vector.value(position);
        }
        row
    }

    pub fn rows(&self) -> impl Iterator<Item = Row> {
        (0..self.len).map(|position| self.row(position))
    }

    /// Copies the rows at these positions, but only the wanted columns.
    pub fn gather(&self, positions: &[Position], is_wanted: impl Fn(Column) -> bool) -> Batch {
        let columns = self.columns.iter().filter(|(column, _)| is_wanted(*column));
        Batch {
            len: positions.len(),
            columns: columns
                .map(|(column, vector)| (*column, vector.gather(positions)))
                .collect(),
            origins: if self.origins.is_empty() {
                Vec::new()
            } else {
                pick(&self.origins, positions)
            },
        }
    }

    /// Keeps the rows at these positions, which must be in ascending order.
    pub fn retain_rows(&mut self, positions: &[Position]) {
        if positions.len() == self.len {
            return;
        }
        self.len = positions.len();
        for (_, vector) in &mut self.columns {
            match vector {
                Vector::Data(values) => retain(values, positions),
                Vector::Nodes(nodes) => retain(nodes, positions),
                Vector::Edges(edges, _) => retain(edges, positions),
            }
        }
        if !self.origins.is_empty() {
            retain(&mut self.origins, positions);
        }
    }

    pub fn retain_columns(&mut self, is_wanted: impl Fn(Column) -> bool) {
        self.columns.retain(|(column, _)| is_wanted(*column));
    }

    /// Removes and returns at most so many of the first rows.
    pub fn take_front(&mut self, count: usize) -> Batch {
        if count >= self.len {
            return mem::take(self);
        }
        self.len -= count;
        let columns = self.columns.iter_mut();
        Batch {
            len: count,
            columns: columns
                .map(|(column, vector)| (*column, vector.drain(0..count)))
                .collect(),
            origins: self.origins.drain(..count.min(self.origins.len())).collect(),
        }
    }

    pub fn append(&mut self, other: Batch) {
        if self.is_empty() {
            *self = other;
            return;
        }
        let len = self.len + other.len;
        for (column, vector) in other.columns {
            let index = self.find(column).unwrap_or_else(|index| {
                self.columns
                    .insert(index, (column, Vector::Data(vec![Datum::Null; self.len])));
                index
            });
            self.columns[index].1.append(vector);
        }
        for (_, vector) in &mut self.columns {
            if vector.len() != len {
                vector.data_mut().resize(len, Datum::Null);
            }
        }
        self.origins.extend(other.origins);
        self.len = len;
    }

    /// Adds or replaces columns by those of a batch with as many rows.
    pub fn extend_columns(&mut self, other: Batch) {
        assert_eq!(self.len, other.len);
        other
            .columns
            .into_iter()
            .for_each(|(column, vector)| self.set(column, vector));
    }

    /// Moves the rows to these ascending positions of a longer batch, whose other rows are null.
    pub fn spread(self, positions: &[Position], len: usize) -> Batch {
        let mut spread = Batch::of_nulls(len);
        for (column, vector) in self.columns {
            let mut values = vec![Datum::Null; len];
            for (position, value) in positions.iter().zip(vector.into_data()) {
                values[*position as usize] = value;
            }
            spread.columns.push((column, Vector::Data(values)));
        }
        spread
    }

    /// Returns what an operator that holds the batch has to charge.
    pub fn bytes(&self) -> usize {
        let values: usize = self.columns.iter().map(|(_, vector)| vector.bytes()).sum();
        values + self.len * size_of::<Position>()
    }

    pub fn width(&self) -> usize {
        self.columns.len()
    }
}
