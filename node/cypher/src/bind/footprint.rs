//! The parts of the graph that an operator of a logical plan may read and write.

use std::collections::{BTreeMap, BTreeSet};

use crate::datum::{Datum, Kinds};
use crate::function::RecordPart;
use crate::plan::{Analysis, Assignment, Change, Column, Creation, Expr, Operator, Part, QueryGraph, Source, Update};
use crate::syntax::tree::Labels;

/// The possible types of the columns that hold variables.
pub type ColumnKinds = BTreeMap<Column, Kinds>;

#[derive(Default)]
pub struct Footprint {
    read_keys: Names,
    written_keys: Names,
    read_labels: Names,
    added_labels: Names,
    removed_labels: Names,
    /// A pattern searches for nodes with these labels.
    matched_labels: Names,
    created_labels: Names,
    matched_types: Names,
    created_types: Names,
    /// It deletes something, or calls a procedure whose reads and writes are unknown.
    touches_anything: bool,
}

/// A set of property keys, labels or relationship types.
#[derive(Default)]
struct Names {
    listed: BTreeSet<String>,
    has_all: bool,
}

/// A node without labels is created under this name, which only a search for all nodes finds.
const NO_LABEL: &str = "";

impl Footprint {
    pub fn of(operator: &Operator, kinds: &ColumnKinds) -> Self {
        let mut footprint = Footprint::default();
        footprint.note_operator(operator, kinds);
        operator.walk(&mut |part| match part {
            Part::Expr(expr) => footprint.note_expression(expr, kinds),
            Part::Operators(operators) => operators.iter().for_each(|inner| footprint.note_operator(inner, kinds)),
            Part::Reads(_) | Part::Fills(_) => {}
        });
        footprint
    }

    /// Returns whether one of the two reads what the other writes.
    pub fn depends_on(&self, other: &Footprint) -> bool {
        self.touches_anything || other.touches_anything || self.reads_from(other) || other.reads_from(self)
    }

    /// Returns whether the two can give one property or label different values.
    pub fn overwrites(&self, other: &Footprint) -> bool {
        self.written_keys.meets(&other.written_keys)
            || self.added_labels.meets(&other.removed_labels)
            || self.removed_labels.meets(&other.added_labels)
    }

    pub fn add(&mut self, other: Footprint) {
        self.read_keys.add(other.read_keys);
        self.written_keys.add(other.written_keys);
        self.read_labels.add(other.read_labels);
        self.added_labels.add(other.added_labels);
        self.removed_labels.add(other.removed_labels);
        self.matched_labels.add(other.matched_labels);
        self.created_labels.add(other.created_labels);
        self.matched_types.add(other.matched_types);
        self.created_types.add(other.created_types);
        self.touches_anything |= other.touches_anything;
    }

    fn reads_from(&self, writer: &Footprint) -> bool {
        self.read_keys.meets(&writer.written_keys)
            || self.read_labels.meets(&writer.added_labels)
            || self.read_labels.meets(&writer.removed_labels)
            || self.matched_labels.meets(&writer.created_labels)
            || self.matched_types.meets(&writer.created_types)
    }

    fn note_operator(&mut self, operator: &Operator, kinds: &ColumnKinds) {
        match operator {
            Operator::Expand(Source::Match(graph)) => self.note_pattern(graph),
            Operator::Expand(Source::Call { .. }) => self.touches_anything = true,
            Operator::Update { update, .. } => self.note_update(update, kinds),
            _ => {}
        }
    }

    fn note_pattern(&mut self, graph: &QueryGraph) {
        // A new node has no relationships, so only a pattern that is a single node can find it.
        let is_linked = |node: &Column| graph.links.iter().any(|link| link.ends.contains(node));
        for node in graph
            .nodes
            .iter()
            .filter(|node| graph.columns.contains(node) && !is_linked(node))
        {
            let label = graph.conditions.iter().find_map(|condition| match condition {
                Expr::HasLabels(subject, labels) if subject.as_column() == Some(*node) => labels.name(),
                _ => None,
            });
            self.matched_labels.insert(label.as_deref());
        }
        for link in &graph.links {
            self.matched_types.listed.extend(link.types.iter().cloned());
            self.matched_types.has_all |= link.types.is_empty();
        }
    }

    fn note_update(&mut self, update: &Update, kinds: &ColumnKinds) {
        match update {
            Update::Create(creations) => creations.iter().for_each(|creation| self.note_creation(creation)),
            Update::Set(assignments) => assignments
                .iter()
                .for_each(|assignment| self.note_assignment(assignment, kinds)),
            Update::Merge {
                create,
                on_create,
                on_match,
                ..
            } => {
                create.iter().for_each(|creation| self.note_creation(creation));
                for assignment in on_create.iter().chain(on_match) {
                    self.note_assignment(assignment, kinds);
                }
            }
            Update::Delete { .. } | Update::Batches(_) => self.touches_anything = true,
            Update::Subquery { .. } => {}
        }
    }

    fn note_creation(&mut self, creation: &Creation) {
        match creation {
            Creation::Node {
                labels, dynamic_labels, ..
            } => {
                self.created_labels.insert(Some(NO_LABEL));
                self.created_labels.listed.extend(labels.iter().cloned());
                self.created_labels.has_all |= !dynamic_labels.is_empty();
            }
            Creation::Edge {
                edge_type,
                dynamic_type,
                ..
            } => self.created_types.insert(dynamic_type.is_none().then_some(edge_type)),
            Creation::Path(..) => {}
        }
    }

    fn note_assignment(&mut self, assignment: &Assignment, kinds: &ColumnKinds) {
        match &assignment.change {
            Change::Entries(entries) => {
                for (key, _) in entries {
                    self.written_keys.insert(constant_name(key));
                }
            }
            Change::Properties {
                values: Expr::Map(entries),
                replaces: false,
            } => self
                .written_keys
                .listed
                .extend(entries.iter().map(|(key, _)| key.clone())),
            Change::Properties { values, .. } => {
                self.written_keys.insert(None);
                // `SET n = other` reads all properties of the other entity.
                let known = values.as_column().and_then(|column| kinds.get(&column));
                self.read_keys.has_all |= known.is_some_and(|kinds| !kinds.meets(Kinds::MAP));
            }
            Change::Labels { labels, adds } => {
                let names = if *adds {
                    &mut self.added_labels
                } else {
                    &mut self.removed_labels
                };
                labels.iter().for_each(|label| names.insert(constant_name(label)));
            }
        }
    }

    fn note_expression(&mut self, expr: &Expr, kinds: &ColumnKinds) {
        let may_be_entity = |subject: &Expr| match subject {
            Expr::Column(column) => kinds.get(column).is_none_or(|kinds| kinds.meets(Kinds::ENTITY)),
            Expr::Constant(_) | Expr::Parameter(_) | Expr::Map(_) | Expr::List(_) => false,
            _ => true,
        };
        match expr {
            Expr::Property(subject, key) if may_be_entity(subject) => self.read_keys.insert(Some(key)),
            Expr::Index(operands) if matches!(operands[1], Expr::Constant(Datum::Integer(_))) => {}
            Expr::Index(operands) if may_be_entity(&operands[0]) => self.read_keys.insert(constant_name(&operands[1])),
            Expr::MapProjection(subject, takes_all, entries) if may_be_entity(subject) => {
                self.read_keys.has_all |= takes_all;
                let properties = entries.iter().filter(|(_, value)| value.is_none());
                self.read_keys.listed.extend(properties.map(|(key, _)| key.clone()));
            }
            Expr::Record(RecordPart::Labels, _) => self.read_labels.insert(None),
            Expr::Record(_, subject) if may_be_entity(subject) => self.read_keys.insert(None),
            Expr::Function(function, arguments) => {
                let reads_properties = |(argument, takes)| takes == &Kinds::KEYED && may_be_entity(argument);
                self.read_keys.has_all |= arguments.iter().zip(function.takes).any(reads_properties);
            }
            Expr::HasLabels(_, labels) => self.note_labels(labels),
            _ => {}
        }
    }

    fn note_labels(&mut self, labels: &Labels) {
        match labels {
            Labels::Name(name) => self.read_labels.insert(Some(name)),
            Labels::Wildcard => self.read_labels.insert(None),
            Labels::Not(inner) => self.note_labels(inner),
            Labels::All(all) | Labels::Any(all) => all.iter().for_each(|inner| self.note_labels(inner)),
        }
    }
}

fn constant_name(expr: &Expr) -> Option<&str> {
    match expr {
        Expr::Constant(name) => name.as_str(),
        _ => None,
    }
}

impl Names {
    /// `None` stands for a name that is known only when the statement runs.
    fn insert(&mut self, name: Option<&str>) {
        self.listed.extend(name.map(str::to_owned));
        self.has_all |= name.is_none();
    }

    fn add(&mut self, other: Names) {
        self.listed.extend(other.listed);
        self.has_all |= other.has_all;
    }

    fn is_empty(&self) -> bool {
        !self.has_all && self.listed.is_empty()
    }

    fn meets(&self, other: &Names) -> bool {
        self.has_all && !other.is_empty()
            || other.has_all && !self.is_empty()
            || !self.listed.is_disjoint(&other.listed)
    }
}
