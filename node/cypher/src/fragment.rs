//! A fragment is the first part of a plan, which runs once for each partition.
//!
//! Operators never travel between members. The other member plans the same text, and runs its own fragment only if that has
//! the same digest. The only format is therefore [`PartialResult`].

use std::collections::BTreeMap;
use std::sync::Arc;

use kotoba_graph::id::{EntityId, Slot};
use kotoba_graph::key::{self, SlotRange};
use kotoba_graph::record::Locator;
use kotoba_graph::value::Value;
use serde::{Deserialize, Serialize};

use crate::cell::{Cell, EdgeCell};
use crate::datum::{Datum, Edge, Map, Path};
use crate::description::{Description, Work};
use crate::plan::{Analysis, Liveness, Operator, Plan, Source};
use crate::syntax::tree::Mode;

/// Where the partitions are, as seen from the member that plans a statement. By default no plan gets a fragment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// The number of partitions that have a replica on this member.
    pub here: usize,
    pub elsewhere: usize,
    /// The number of fragments that this member can run at the same time.
    pub threads: usize,
    /// Whether this member caches what it reads of the partitions that are elsewhere.
    pub caches_remote: bool,
}

#[derive(Debug)]
pub struct Fragment {
    /// This scans the slots that [`Environment::slots`](crate::Environment::slots) names.
    pub plan: Arc<Plan>,
    pub digest: [u8; 32],
    /// These ranges cover all that the fragment can read. If there are none, only a read-only transaction lets others run it.
    pub ranges: Option<Vec<SlotRange>>,
}

/// What a fragment has given for one partition.
#[derive(Debug, Serialize, Deserialize)]
pub struct PartialResult {
    /// The first and the last slot of the partition.
    pub(crate) slots: (Slot, Slot),
    pub(crate) rows: Vec<Vec<Field>>,
    /// The work of each operator under PROFILE, in the order in which they are described.
    pub(crate) work: Vec<Work>,
    memory: usize,
}

/// A value whose nodes and edges have no records.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Field {
    Value(Value),
    List(Vec<Field>),
    Map(BTreeMap<String, Field>),
    Node(EntityId),
    Edge(EntityId, Box<Locator>),
    Path(EntityId, Vec<(EntityId, Locator)>),
}

impl Fragment {
    /// Returns the fragment of a plan that begins with [`Source::Gather`].
    pub(crate) fn of(whole: &Plan) -> Option<Self> {
        let Operator::Expand(Source::Gather(gather)) = whole.operators.first()? else {
            return None;
        };
        let (operators, outputs) = (gather.operators.clone(), gather.outputs.clone());
        let digest = blake3::hash(format!("{operators:?}{outputs:?}{:?}", whole.parameters).as_bytes());
        // Without remote caches, even the smallest label has a fragment. Its ranges would cause needless conflicts.
        let is_large = gather.placement.elsewhere == 0 || gather.placement.caches_remote;
        let ranges = ranges_of(&operators).filter(|_| is_large);
        let plan = Plan {
            liveness: Liveness::of(&operators, &outputs, whole.columns),
            // The scan itself reads only one partition.
            reads_widely: operators[1..].to_vec().has_operator(Operator::reads_widely),
            operators,
            outputs,
            parameters: whole.parameters.clone(),
            names: Vec::new(),
            // The names decide which steps a description has, and the work of those is added up by position.
            variables: whole.variables.clone(),
            estimates: BTreeMap::new(),
            explained_command: None,
            command: None,
            mentions: Vec::new(),
            fragment: None,
            database: None,
            ..*whole
        };
        (whole.mode != Mode::Explain).then(|| Fragment {
            plan: Arc::new(plan),
            digest: digest.into(),
            ranges,
        })
    }
}

/// The scan of a fragment reads so many nodes that a read set would keep little more than their kinds of key.
///
/// Returns none if an operator reads anything beside that scan, records and edges.
fn ranges_of(operators: &Vec<Operator>) -> Option<Vec<SlotRange>> {
    let Operator::Expand(Source::PartitionScan(_, label)) = operators.first()? else {
        return None;
    };
    let follows_edges = |source: &Source| {
        matches!(
            source,
            Source::Hop(_)
                | Source::Degree(_)
                | Source::Factor(_)
                | Source::DistinctEnds(_)
                | Source::Paths(_)
                | Source::Shortest { .. }
        )
    };
    let is_covered = |source: &Source| {
        follows_edges(source)
            || matches!(
                source,
                Source::PartitionScan(..) | Source::Unwind(..) | Source::Apply { .. } | Source::Ends { .. }
            )
    };
    if operators.has_operator(|operator| matches!(operator, Operator::Expand(source) if !is_covered(source))) {
        return None;
    }
    let mut ranges = vec![key::nodes_everywhere()];
    ranges.extend(label.as_deref().map(key::label_everywhere));
    if operators.has_operator(|operator| matches!(operator, Operator::Expand(source) if follows_edges(source))) {
        ranges.extend([key::out_halves_everywhere(), key::in_halves_everywhere()]);
    }
    Some(ranges)
}

impl PartialResult {
    pub fn new(slots: (Slot, Slot)) -> Self {
        PartialResult {
            slots,
            rows: Vec::new(),
            work: Vec::new(),
            memory: 0,
        }
    }

    /// Returns about how much memory the rows take.
    pub fn memory(&self) -> usize {
        self.memory
    }

    pub fn has_vector_or_uuid(&self) -> bool {
        self.rows.iter().flatten().any(Field::has_vector_or_uuid)
    }

    /// Returns none if the rows hold an entity that exists only in the fragment's run.
    pub fn with_rows(mut self, rows: Vec<Vec<Cell>>) -> Option<Self> {
        for row in rows {
            let fields: Vec<Field> = row.into_iter().map(Field::of).collect::<Option<_>>()?;
            self.memory += size_of::<Vec<Field>>() + fields.iter().map(Field::memory).sum::<usize>();
            self.rows.push(fields);
        }
        Some(self)
    }

    /// Takes the description that the fragment's run has given.
    pub fn add_work(&mut self, result: &Description) {
        for child in &result.children {
            self.add_work(child);
            self.work.extend(child.work.filter(|_| child.is_operator));
        }
    }
}

impl Field {
    fn of(cell: Cell) -> Option<Self> {
        let real = |id: EntityId| id.virtual_number().is_none().then_some(id);
        let locator = |edge: &EdgeCell| Locator {
            edge_type: edge.edge_type.clone(),
            source: edge.source,
            target: edge.target,
        };
        Some(match cell {
            Cell::Value(value) => Field::Value(value),
            Cell::List(cells) => Field::List(cells.into_iter().map(Field::of).collect::<Option<_>>()?),
            Cell::Map(entries) => {
                let entries = entries.into_iter().map(|(key, cell)| Some((key, Field::of(cell)?)));
                Field::Map(entries.collect::<Option<_>>()?)
            }
            Cell::Node(node) => Field::Node(real(node.id)?),
            Cell::Edge(edge) => Field::Edge(real(edge.id)?, Box::new(locator(&edge))),
            Cell::Path(path) => {
                let edges = path.hops.iter().map(|(edge, _)| Some((real(edge.id)?, locator(edge))));
                Field::Path(real(path.start.id)?, edges.collect::<Option<_>>()?)
            }
        })
    }

    fn has_vector_or_uuid(&self) -> bool {
        match self {
            Field::Value(value) => value.has_vector_or_uuid(),
            Field::List(fields) => fields.iter().any(Field::has_vector_or_uuid),
            Field::Map(entries) => entries.values().any(Field::has_vector_or_uuid),
            Field::Node(_) | Field::Edge(..) | Field::Path(..) => false,
        }
    }

    fn memory(&self) -> usize {
        let of_locator = |locator: &Locator| size_of::<(EntityId, Locator)>() + locator.edge_type.len();
        let inside = match self {
            Field::Value(Value::String(text)) => text.len(),
            Field::Value(Value::Bytes(bytes)) => bytes.len(),
            Field::Value(Value::Vector(vector)) => vector.bytes.len(),
            Field::Value(_) | Field::Node(_) => 0,
            Field::List(fields) => fields.iter().map(Field::memory).sum(),
            Field::Map(entries) => entries.iter().map(|(key, field)| key.len() + 2 * field.memory()).sum(),
            Field::Edge(_, locator) => of_locator(locator),
            Field::Path(_, edges) => edges.iter().map(|(_, locator)| of_locator(locator)).sum(),
        };
        size_of::<Field>() + inside
    }
}

impl From<Field> for Datum {
    fn from(field: Field) -> Self {
        let edge = |(id, locator)| Arc::new(Edge { id, locator });
        match field {
            Field::Value(value) => value.into(),
            Field::List(fields) => fields.into_iter().map(Datum::from).collect(),
            Field::Map(entries) => Map::from_iter(entries.into_iter().map(|(key, field)| (key, field.into()))).into(),
            Field::Node(id) => Datum::Node(id),
            Field::Edge(id, locator) => Datum::Edge(edge((id, *locator))),
            Field::Path(start, edges) => {
                let edges = edges.into_iter().map(edge).collect();
                Path { start, edges }.into()
            }
        }
    }
}
