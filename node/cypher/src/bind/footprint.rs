//! The parts of the graph that an operator of a logical plan may read and write.

use std::collections::{BTreeMap, BTreeSet};

use crate::builtin::{Builtin, Mode};
use crate::datum::{Datum, Kinds};
use crate::function::RecordPart;
use crate::plan::{
    Analysis, Assignment, Callee, Change, Column, Columns, Creation, Expr, Operator, Part, QueryGraph, Source, Update,
};
use crate::syntax::tree::Labels;

/// A node is also created under this label, which only a search for all nodes finds.
const NO_LABEL: &str = "";

/// A way to use the properties with one key, the nodes with one label, or the relationships of one type.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    ReadNodeKey,
    WriteNodeKey,
    ReadEdgeKey,
    WriteEdgeKey,
    ReadLabel,
    AddLabel,
    RemoveLabel,
    MatchNode,
    CreateNode,
    DeleteNode,
    MatchEdge,
    CreateEdge,
    DeleteEdge,
}

const NODE_READS: [Access; 3] = [Access::ReadNodeKey, Access::ReadLabel, Access::MatchNode];
const EDGE_READS: [Access; 2] = [Access::ReadEdgeKey, Access::MatchEdge];
const WRITES: [Access; 8] = [
    Access::WriteNodeKey,
    Access::WriteEdgeKey,
    Access::AddLabel,
    Access::RemoveLabel,
    Access::CreateNode,
    Access::DeleteNode,
    Access::CreateEdge,
    Access::DeleteEdge,
];

/// Accesses, each with its key, label or type. `None` stands for a name that is known only when the statement runs.
pub type Accesses = BTreeSet<(Access, Option<String>)>;

#[derive(Default)]
pub struct Footprint {
    /// The accesses that the operator can make.
    pub real: Accesses,
    /// The accesses that Neo4j infers from the text. It omits those inside procedures and functions, and takes a key of a map
    /// for a property.
    pub apparent: Accesses,
}

/// What the binder knows about the columns of a statement.
#[derive(Default)]
pub struct ColumnFacts {
    /// The possible types of the columns that hold variables.
    kinds: BTreeMap<Column, Kinds>,
    /// The columns that belong to the bodies of built-in procedures and functions.
    pub of_bodies: Columns,
    /// Those of them that hold the arguments of a procedure.
    pub arguments: Columns,
    /// The columns whose values come from parameters or files, and so contain no nodes and no relationships.
    pub plain: Columns,
    /// The columns that hold a line of `LOAD CSV`.
    pub lines: Columns,
    /// The positions of the parameters that contain nodes or relationships if the statement is a trigger.
    pub parameters_with_entities: BTreeSet<usize>,
}

impl ColumnFacts {
    /// Notes that a column has one of these types.
    pub fn narrow(&mut self, column: Column, kinds: Kinds) {
        let known = self.kinds.entry(column).or_insert(kinds);
        *known = known.and(kinds);
    }

    /// Returns whether a value can neither be nor contain a node or a relationship.
    pub fn is_plain(&self, expr: &Expr) -> bool {
        match expr {
            Expr::Parameter(position) => !self.parameters_with_entities.contains(position),
            Expr::Column(column) => self.plain.contains(column) || self.lines.contains(column),
            // A property of an entity is a plain value too.
            Expr::Property(subject, _) => self.is_plain(subject) || !self.kinds_of(subject).meets(Kinds::MAP),
            Expr::Index(operands) => self.is_plain(&operands[0]),
            _ => false,
        }
    }

    pub fn kinds_of(&self, expr: &Expr) -> Kinds {
        match expr {
            Expr::Column(column) => self.kinds.get(column).copied().unwrap_or(Kinds::ANY),
            Expr::Constant(constant) => constant.kind(),
            Expr::Map(_) | Expr::MapProjection(..) => Kinds::MAP,
            Expr::List(_) => Kinds::LIST,
            _ => Kinds::ANY,
        }
    }
}

impl Footprint {
    pub fn of<'a>(operator: &'a Operator, facts: &'a ColumnFacts) -> Self {
        let mut survey = Survey {
            facts,
            footprint: Footprint::default(),
            arguments: BTreeMap::new(),
            new_entities: Columns::new(),
        };
        survey.operator(operator);
        operator.walk(&mut |part| match part {
            Part::Expr(expr) => survey.expression(expr),
            Part::Operators(operators) => operators.iter().for_each(|inner| survey.operator(inner)),
            Part::Reads(_) | Part::Fills(_) => {}
        });
        survey.footprint
    }

    /// Notes that the operator returns values of these types to the client, who gets all that a node or relationship has.
    pub fn add_result(&mut self, kinds: Kinds) {
        let containers = Kinds::MAP | Kinds::LIST | Kinds::PATH;
        if kinds.meets(Kinds::NODE | containers) {
            self.apparent
                .extend([(Access::ReadNodeKey, None), (Access::ReadLabel, None)]);
        }
        if kinds.meets(Kinds::EDGE | containers) {
            self.apparent.insert((Access::ReadEdgeKey, None));
        }
    }
}

/// Collects the footprint of one operator.
struct Survey<'a> {
    facts: &'a ColumnFacts,
    footprint: Footprint,
    /// The values of the arguments of built-in procedures.
    arguments: BTreeMap<Column, &'a Expr>,
    /// The entities that a procedure creates. Nothing else can have read or written them when it sets their properties.
    new_entities: Columns,
}

impl<'a> Survey<'a> {
    fn note(&mut self, access: Access, name: Option<&str>, is_apparent: bool) {
        let entry = (access, name.map(str::to_owned));
        if is_apparent {
            self.footprint.apparent.insert(entry.clone());
        }
        self.footprint.real.insert(entry);
    }

    fn is_apparent(&self, column: Column) -> bool {
        !self.facts.of_bodies.contains(&column)
    }

    fn has_apparent_subject(&self, subject: &Expr) -> bool {
        subject.needs().is_disjoint(&self.facts.of_bodies)
    }

    fn read_key(&mut self, subject: &Expr, key: Option<&str>) {
        let kinds = self.facts.kinds_of(subject);
        let is_line = subject
            .as_column()
            .is_some_and(|column| self.facts.lines.contains(&column));
        for (access, kind) in [(Access::ReadNodeKey, Kinds::NODE), (Access::ReadEdgeKey, Kinds::EDGE)] {
            if kinds.meets(kind) && !self.facts.is_plain(subject) {
                self.note(access, key, false);
            }
            if kinds.meets(kind | Kinds::MAP) && !is_line && self.has_apparent_subject(subject) {
                self.footprint.apparent.insert((access, key.map(str::to_owned)));
            }
        }
    }

    fn write_key(&mut self, subject: &Expr, key: Option<&str>) {
        let kinds = self.facts.kinds_of(subject);
        for (access, kind) in [(Access::WriteNodeKey, Kinds::NODE), (Access::WriteEdgeKey, Kinds::EDGE)] {
            if kinds.meets(kind) {
                self.note(access, key, self.has_apparent_subject(subject));
            }
        }
    }

    /// Returns the expressions from which a value comes. The value is one of them, or has some of their elements.
    fn sources(&self, expr: &'a Expr) -> Vec<&'a Expr> {
        match expr {
            Expr::Column(column) if let Some(argument) = self.arguments.get(column) => self.sources(argument),
            Expr::Coalesce(all) | Expr::List(all) => all.iter().flat_map(|one| self.sources(one)).collect(),
            Expr::Comprehension(over, None) => self.sources(&over.list),
            other => vec![other],
        }
    }

    /// Returns the names that a string or a list of strings can have. `None` stands for any name.
    fn names(&self, expr: &'a Expr) -> Vec<Option<&'a str>> {
        let names_of = |source: &'a Expr| match source {
            Expr::Constant(constant) => {
                Vec::from_iter(constant.as_elements().iter().filter_map(Datum::as_str).map(Some))
            }
            _ => vec![None],
        };
        self.sources(expr).into_iter().flat_map(names_of).collect()
    }

    /// Returns the keys that a map can have. `None` stands for any key.
    fn keys(&self, map: &'a Expr) -> Vec<Option<&'a str>> {
        let keys_of = |source: &'a Expr| match source {
            Expr::Map(entries) => Vec::from_iter(entries.iter().map(|(key, _)| Some(key.as_str()))),
            Expr::Constant(Datum::Null) => Vec::new(),
            _ => vec![None],
        };
        self.sources(map).into_iter().flat_map(keys_of).collect()
    }

    fn operator(&mut self, operator: &'a Operator) {
        match operator {
            Operator::Project(values) => {
                for (column, value) in values {
                    if self.facts.arguments.contains(column) {
                        self.arguments.insert(*column, value);
                    }
                }
            }
            Operator::Expand(Source::Match(graph)) => self.pattern(graph),
            Operator::Expand(Source::Call {
                procedure: Callee::Native { builtin, .. },
                arguments,
                ..
            }) => self.call(builtin, arguments),
            Operator::Update { update, .. } => self.update(update),
            _ => {}
        }
    }

    /// Notes the accesses of a procedure that is written in Rust.
    fn call(&mut self, builtin: &Builtin, arguments: &'a [Expr]) {
        let second = arguments.get(1).map(|name| self.names(name)).unwrap_or_default();
        let (accesses, names): (&[Access], _) = match builtin.name {
            "apoc.lock.all" | "apoc.lock.nodes" | "apoc.lock.rels" => return,
            "apoc.create.relationship" => (&[Access::CreateEdge], second),
            "db.create.setNodeVectorProperty" => (&[Access::WriteNodeKey], second),
            "db.create.setRelationshipVectorProperty" => (&[Access::WriteEdgeKey], second),
            name if name.starts_with("apoc.atomic.") && name != "apoc.atomic.update" => {
                (&[Access::WriteNodeKey, Access::WriteEdgeKey], second)
            }
            "kotoba.candidates" | "db.index.vector.queryNodes" | "db.index.fulltext.queryNodes" => {
                (&NODE_READS, vec![None])
            }
            "kotoba.searchVectors" if matches!(arguments[4], Expr::Constant(Datum::Boolean(false))) => {
                (&NODE_READS, vec![None])
            }
            // An algorithm reads a projection instead of the graph.
            _ if builtin.is_job() && builtin.mode == Mode::Read => return,
            _ => match builtin.mode {
                Mode::Function | Mode::Aggregate | Mode::Default | Mode::Dbms | Mode::Schema => return,
                Mode::Read => (&[NODE_READS.as_slice(), &EDGE_READS].concat(), vec![None]),
                Mode::Write => (&[NODE_READS.as_slice(), &EDGE_READS, &WRITES].concat(), vec![None]),
            },
        };
        for access in accesses {
            names.iter().for_each(|name| self.note(*access, *name, false));
        }
    }

    fn pattern(&mut self, graph: &QueryGraph) {
        for node in graph.nodes.iter().filter(|node| graph.columns.contains(node)) {
            let label = graph.conditions.iter().find_map(|condition| match condition {
                Expr::HasLabels(subject, labels) if subject.as_column() == Some(*node) => labels.name(),
                _ => None,
            });
            self.note(Access::MatchNode, label.as_deref(), self.is_apparent(*node));
        }
        for link in &graph.links {
            if let Some(repeated) = &link.repeated {
                self.pattern(&repeated.graph);
                continue;
            }
            let is_apparent = self.is_apparent(link.column);
            for name in &link.types {
                self.note(Access::MatchEdge, Some(name), is_apparent);
            }
            if link.types.is_empty() {
                self.note(Access::MatchEdge, None, is_apparent);
            }
        }
    }

    fn update(&mut self, update: &'a Update) {
        match update {
            Update::Create(creations) => creations.iter().for_each(|creation| self.creation(creation)),
            Update::Set(assignments) => assignments.iter().for_each(|assignment| self.assignment(assignment)),
            Update::Merge {
                create,
                on_create,
                on_match,
                ..
            } => {
                create.iter().for_each(|creation| self.creation(creation));
                for assignment in on_create.iter().chain(on_match) {
                    self.assignment(assignment);
                }
            }
            Update::Delete { targets, .. } => {
                for target in targets {
                    let is_apparent = self.has_apparent_subject(target);
                    self.note(Access::DeleteEdge, None, is_apparent);
                    if self.facts.kinds_of(target) != Kinds::EDGE {
                        self.note(Access::DeleteNode, None, is_apparent);
                    }
                }
            }
            Update::Subquery { .. } | Update::RowByRow(_) | Update::Batches(_) => {}
        }
    }

    fn creation(&mut self, creation: &'a Creation) {
        match creation {
            Creation::Node {
                column,
                labels,
                dynamic_labels,
                ..
            } => {
                let is_apparent = self.is_apparent(*column);
                for label in labels.iter().map(String::as_str).chain([NO_LABEL]) {
                    self.note(Access::CreateNode, Some(label), is_apparent);
                }
                for label in Vec::from_iter(dynamic_labels.iter().flat_map(|labels| self.names(labels))) {
                    self.note(Access::CreateNode, label, is_apparent);
                }
                self.new_entities.extend((!is_apparent).then_some(*column));
            }
            Creation::Edge {
                column,
                edge_type,
                dynamic_type,
                ..
            } => {
                let name = dynamic_type.is_none().then_some(edge_type.as_str());
                self.note(Access::CreateEdge, name, self.is_apparent(*column));
            }
            Creation::Path(..) => {}
        }
    }

    fn assignment(&mut self, assignment: &'a Assignment) {
        let target = &assignment.target;
        let is_new = target
            .as_column()
            .is_some_and(|column| self.new_entities.contains(&column));
        let keys = match &assignment.change {
            Change::Entries(entries) => entries.iter().flat_map(|(key, _)| self.names(key)).collect(),
            Change::Properties { values, replaces } => {
                self.copy_of_properties(values);
                if *replaces { vec![None] } else { self.keys(values) }
            }
            Change::Labels { labels, adds } => {
                let access = match (is_new, adds) {
                    (true, _) => Access::CreateNode,
                    (false, true) => Access::AddLabel,
                    (false, false) => Access::RemoveLabel,
                };
                for label in Vec::from_iter(labels.iter().flat_map(|label| self.names(label))) {
                    self.note(access, label, self.has_apparent_subject(target));
                }
                return;
            }
        };
        if !is_new {
            keys.into_iter().for_each(|key| self.write_key(target, key));
        }
    }

    /// `SET n = other` reads all properties of the other entity.
    fn copy_of_properties(&mut self, values: &'a Expr) {
        let is_apparent = self.has_apparent_subject(values);
        for source in self.sources(values) {
            let kinds = self.facts.kinds_of(source);
            for (access, kind) in [(Access::ReadNodeKey, Kinds::NODE), (Access::ReadEdgeKey, Kinds::EDGE)] {
                if kinds == kind {
                    self.note(access, None, is_apparent);
                }
            }
        }
    }

    fn expression(&mut self, expr: &'a Expr) {
        match expr {
            Expr::Property(subject, key) => self.read_key(subject, Some(key)),
            Expr::Index(operands) => {
                let [subject, index] = &**operands;
                if self.facts.kinds_of(index).meets(Kinds::STRING) {
                    self.names(index)
                        .into_iter()
                        .for_each(|key| self.read_key(subject, key));
                }
            }
            Expr::MapProjection(subject, takes_all, entries) => {
                for (key, _) in entries.iter().filter(|(_, value)| value.is_none()) {
                    self.read_key(subject, Some(key));
                }
                if *takes_all {
                    self.read_key(subject, None);
                }
            }
            Expr::Record(RecordPart::Labels, subject) => {
                self.note(Access::ReadLabel, None, self.has_apparent_subject(subject));
            }
            Expr::Record(_, subject) => self.read_key(subject, None),
            Expr::Function(function, arguments) => {
                for (argument, takes) in arguments.iter().zip(function.takes) {
                    if *takes == Kinds::KEYED
                        && self.facts.kinds_of(argument).meets(Kinds::ENTITY)
                        && !self.facts.is_plain(argument)
                    {
                        self.read_key(argument, None);
                    }
                }
            }
            Expr::HasLabels(subject, labels) => self.labels(labels, self.has_apparent_subject(subject)),
            _ => {}
        }
    }

    fn labels(&mut self, labels: &Labels, is_apparent: bool) {
        match labels {
            Labels::Name(name) => self.note(Access::ReadLabel, Some(name), is_apparent),
            Labels::Wildcard => self.note(Access::ReadLabel, None, is_apparent),
            Labels::Not(inner) => self.labels(inner, is_apparent),
            Labels::All(all) | Labels::Any(all) => all.iter().for_each(|inner| self.labels(inner, is_apparent)),
        }
    }
}
