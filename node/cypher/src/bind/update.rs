//! The clauses that write.

use std::collections::BTreeSet;
use std::mem;

use super::expression::Typed;
use super::pattern::Placed;
use super::scope::{Type, Variable};
use super::{Binder, Purpose};
use crate::datum::Kinds;
use crate::error::{Error, Result};
use crate::plan::{Assignment, Change, Column, Creation, Expr, Operator, Source, Update};
use crate::syntax::tree::{
    self, Clause, ClauseKind, Direction, EdgePattern, Element, ExprKind, Labels, Name, Pattern, Place,
};

pub(super) fn subquery(operators: Vec<Operator>, returns: bool, is_counted: bool) -> Operator {
    Operator::Update {
        update: Update::Subquery {
            operators,
            returns,
            is_counted,
        },
        prefetch: Vec::new(),
    }
}

/// The values that are computed for all rows before a clause writes, so that their subqueries see none of its writes.
struct Precomputed {
    /// The columns from this one on are filled by the clause itself.
    first_column: Column,
    values: Vec<(Column, Expr)>,
}

impl<'a> Binder<'a> {
    pub(super) fn update(&mut self, kind: &'a ClauseKind, at: Place, operators: &mut Vec<Operator>) -> Result<()> {
        self.updates += 1;
        let (columns, since) = (self.columns, self.dereferenced.len());
        let mut precomputed = Precomputed {
            first_column: columns,
            values: Vec::new(),
        };
        let update = match kind {
            ClauseKind::Create(patterns) => {
                let creations = patterns.iter().map(|pattern| self.create(pattern, &mut precomputed));
                Update::Create(creations.collect::<Result<Vec<_>>>()?.into_iter().flatten().collect())
            }
            ClauseKind::Merge {
                pattern,
                on_create,
                on_match,
            } => {
                let (search, create) = self.merge(pattern)?;
                Update::Merge {
                    search,
                    create,
                    on_create: self.assignments(on_create)?,
                    on_match: self.assignments(on_match)?,
                }
            }
            ClauseKind::Set(assignments) => Update::Set(self.assignments(assignments)?),
            ClauseKind::Delete { detach, targets } => Update::Delete {
                detach: *detach,
                targets: targets
                    .iter()
                    .map(|target| self.deleted(target))
                    .collect::<Result<_>>()?,
            },
            ClauseKind::Foreach(name, list, body) => self.foreach(name, list, body, at, &mut precomputed)?,
            _ => unreachable!("`clause` binds all other kinds"),
        };
        let outer = self.dereferenced[since..]
            .iter()
            .copied()
            .filter(|column| *column < columns);
        let prefetch = Vec::from_iter(outer.collect::<BTreeSet<_>>());
        if !precomputed.values.is_empty() {
            operators.push(Operator::Project(precomputed.values));
        }
        operators.push(Operator::Update { update, prefetch });
        Ok(())
    }

    /// Binds an expression, and moves it before the clause if it has a subquery and uses no variable of the clause.
    fn precompute(
        &mut self,
        precomputed: &mut Precomputed,
        bind: impl FnOnce(&mut Self) -> Result<Typed>,
    ) -> Result<Typed> {
        let own_columns = precomputed.first_column..self.columns;
        let since = self.mentioned.len();
        let read_before = mem::take(&mut self.reads);
        let (value, known) = bind(self)?;
        let has_subquery = self.reads;
        self.reads |= read_before;
        if !has_subquery
            || self.mentioned[since..]
                .iter()
                .any(|column| own_columns.contains(column))
        {
            return Ok((value, known));
        }
        let column = self.column();
        precomputed.values.push((column, value));
        Ok((Expr::Column(column), known))
    }

    fn created_properties(&mut self, element: &'a Element, precomputed: &mut Precomputed) -> Result<Option<Expr>> {
        let Some(properties) = &element.properties else {
            return Ok(None);
        };
        let (properties, _) = self.precompute(precomputed, |this| this.expression(properties))?;
        Ok(Some(properties))
    }

    fn create(&mut self, pattern: &'a Pattern, precomputed: &mut Precomputed) -> Result<Vec<Creation>> {
        check_creatable(pattern, true)?;
        self.check_single_is_new(pattern)?;
        let mut creations = Vec::new();
        let mut nodes = vec![self.created_node(&pattern.start, &mut creations, precomputed)?];
        let mut edges = Vec::new();
        for (position, (edge, node)) in pattern.hops.iter().enumerate() {
            let properties = self.created_properties(&edge.element, precomputed)?;
            nodes.push(self.created_node(node, &mut creations, precomputed)?);
            edges.push(match &edge.element.name {
                Some(name) => self.declare(name, Type::of(Kinds::EDGE))?,
                None => self.column(),
            });
            let ends = [nodes[position], nodes[position + 1]];
            creations.push(self.edge_creation(edge, edges[position], ends, properties)?);
        }
        if let Some(name) = &pattern.name {
            creations.push(Creation::Path(
                self.declare(name, Type::of(Kinds::PATH))?,
                Expr::Path(nodes[0], edges),
            ));
        }
        Ok(creations)
    }

    fn check_single_is_new(&self, pattern: &Pattern) -> Result<()> {
        let single = pattern.start.name.iter().filter(|_| pattern.hops.is_empty());
        let edges = pattern.hops.iter().filter_map(|(edge, _)| edge.element.name.as_ref());
        single
            .chain(edges)
            .try_for_each(|name| self.check_new(&name.text, name.at))
    }

    fn created_node(
        &mut self,
        node: &'a Element,
        creations: &mut Vec<Creation>,
        precomputed: &mut Precomputed,
    ) -> Result<Column> {
        let properties = self.created_properties(node, precomputed)?;
        let first_new = self.columns;
        let column = self.element(node, Type::of(Kinds::NODE))?;
        match column >= first_new {
            true => creations.push(self.node_creation(node, column, properties)?),
            false => check_bare(node)?,
        }
        Ok(column)
    }

    fn dynamic_labels(&mut self, element: &'a Element) -> Result<Vec<Expr>> {
        let all = element.dynamic_labels.iter();
        all.map(|dynamic| self.checked(&dynamic.names, "a label", Kinds::STRING | Kinds::LIST))
            .collect()
    }

    fn node_creation(&mut self, node: &'a Element, column: Column, properties: Option<Expr>) -> Result<Creation> {
        let labels = node.labels.iter().flat_map(Labels::conjuncts);
        Ok(Creation::Node {
            column,
            labels: labels.filter_map(Labels::name).collect(),
            dynamic_labels: self.dynamic_labels(node)?,
            properties,
        })
    }

    fn edge_creation(
        &mut self,
        edge: &'a EdgePattern,
        column: Column,
        [left, right]: [Column; 2],
        properties: Option<Expr>,
    ) -> Result<Creation> {
        Ok(Creation::Edge {
            column,
            edge_type: edge.element.labels.as_ref().and_then(Labels::name).unwrap_or_default(),
            dynamic_type: self.dynamic_labels(&edge.element)?.pop(),
            ends: if edge.direction == Direction::In {
                [right, left]
            } else {
                [left, right]
            },
            properties,
        })
    }

    fn properties(&mut self, element: &'a Element) -> Result<Option<Expr>> {
        element
            .properties
            .as_ref()
            .map(|properties| self.value(properties))
            .transpose()
    }

    /// The search and the creation fill the same columns.
    fn merge(&mut self, pattern: &'a Pattern) -> Result<(Vec<Operator>, Vec<Creation>)> {
        check_creatable(pattern, false)?;
        self.check_single_is_new(pattern)?;
        let first_new = self.columns;
        let (search, mut placed) = self.match_patterns(std::slice::from_ref(pattern), None)?;
        let placed: Placed = placed.remove(0);
        let (mut creations, mut created) = (Vec::new(), BTreeSet::new());
        let nodes = std::iter::once(&pattern.start).chain(pattern.hops.iter().map(|(_, node)| node));
        for (node, column) in nodes.zip(&placed.nodes) {
            match *column >= first_new && created.insert(*column) {
                true => {
                    let properties = self.properties(node)?;
                    creations.push(self.node_creation(node, *column, properties)?);
                }
                false => check_bare(node)?,
            }
        }
        for (position, (edge, _)) in pattern.hops.iter().enumerate() {
            let ends = [placed.nodes[position], placed.nodes[position + 1]];
            let properties = self.properties(&edge.element)?;
            creations.push(self.edge_creation(edge, placed.edges[position], ends, properties)?);
        }
        creations.extend(placed.name.map(|column| Creation::Path(column, placed.path())));
        Ok((search, creations))
    }

    fn assignments(&mut self, assignments: &'a [tree::Assignment]) -> Result<Vec<Assignment>> {
        assignments
            .iter()
            .map(|assignment| self.assignment(assignment))
            .collect()
    }

    fn assignment(&mut self, assignment: &'a tree::Assignment) -> Result<Assignment> {
        let (target, kinds, change) = match assignment {
            tree::Assignment::Entries(target, entries) => {
                let entries = entries
                    .iter()
                    .map(|(key, value)| Ok((self.checked(key, "a key", Kinds::STRING)?, self.value(value)?)));
                (target, Kinds::ENTITY, Change::Entries(entries.collect::<Result<_>>()?))
            }
            tree::Assignment::Properties {
                target,
                values,
                replaces,
            } => {
                let (values, replaces) = (self.checked(values, "SET", Kinds::KEYED)?, *replaces);
                (
                    target,
                    Kinds::ENTITY,
                    Change::Properties {
                        values: *self.dereference(values),
                        replaces,
                    },
                )
            }
            tree::Assignment::Labels { target, labels, adds } => {
                let labels = labels
                    .iter()
                    .map(|label| self.checked(label, "a label", Kinds::STRING | Kinds::LIST));
                let (labels, adds) = (labels.collect::<Result<_>>()?, *adds);
                (target, Kinds::NODE, Change::Labels { labels, adds })
            }
        };
        let target = self.checked(target, "SET", kinds)?;
        let target = *self.dereference(target);
        Ok(Assignment { target, change })
    }

    fn deleted(&mut self, target: &'a tree::Expr) -> Result<Expr> {
        if matches!(*target.kind, ExprKind::HasLabels(..)) {
            return Err(Error::syntax(
                target.at.0,
                "InvalidDelete",
                "DELETE takes no labels: use REMOVE",
            ));
        }
        self.checked(target, "DELETE", Kinds::ENTITY | Kinds::PATH)
    }

    fn foreach(
        &mut self,
        name: &'a Name,
        list: &'a tree::Expr,
        body: &'a [Clause],
        at: Place,
        precomputed: &mut Precomputed,
    ) -> Result<Update> {
        use ClauseKind::{Create, Delete, Foreach, Merge, Set};
        let writes = |clause: &&Clause| {
            matches!(
                clause.kind,
                Create(_) | Merge { .. } | Set(_) | Delete { .. } | Foreach(..)
            )
        };
        if let Some(clause) = body.iter().find(|clause| !writes(clause)) {
            return Err(Error::syntax(
                clause.at.0,
                "InvalidClauseComposition",
                "FOREACH takes only clauses that write",
            ));
        }
        let bind_list = |this: &mut Self| this.typed(list, "FOREACH", Kinds::LIST);
        // As in Neo4j, a CASE sees what earlier rows have written. Programs use it to create something unless it exists.
        let (list, known) = if matches!(*list.kind, ExprKind::Case { .. }) {
            bind_list(self)?
        } else {
            self.precompute(precomputed, bind_list)?
        };
        let (column, known) = (self.column(), known.element());
        let (body, _) = self.in_inner_scope(at, |this| {
            this.scope.insert(&name.text, Variable { column, known });
            this.clauses(body, Purpose::Call, true)
        })?;
        let body = self.with_writes_row_by_row(body, Kinds::NONE);
        Ok(Update::Subquery {
            operators: vec![
                Operator::Expand(Source::Unwind(column, list)),
                subquery(body, false, true),
            ],
            returns: false,
            is_counted: true,
        })
    }
}

/// MERGE takes an edge without a direction, and creates it from left to right.
fn check_creatable(pattern: &Pattern, needs_direction: bool) -> Result<()> {
    let refuse = |element: &Element, detail, message| Err(Error::syntax(element.at.0, detail, message));
    for node in std::iter::once(&pattern.start).chain(pattern.hops.iter().map(|(_, node)| node)) {
        let mut labels = node.labels.iter().flat_map(Labels::conjuncts);
        if pattern.shortest.is_some()
            || pattern.selector.is_some()
            || pattern.mode.is_some()
            || pattern.filter.is_some()
            || node.filter.is_some()
            || node.mixed_labels.is_some()
            || labels.any(|label| label.name().is_none())
            || node.dynamic_labels.iter().any(|dynamic| dynamic.is_any)
        {
            return refuse(
                node,
                "UnexpectedSyntax",
                "a node to be created can have only plain labels and properties, and no WHERE condition",
            );
        }
    }
    for (
        EdgePattern {
            element,
            direction,
            length,
            ..
        },
        _,
    ) in &pattern.hops
    {
        if length.is_some() || element.filter.is_some() {
            return refuse(
                element,
                "CreatingVarLength",
                "a relationship to be created cannot have a variable length or a WHERE condition",
            );
        }
        if !matches!(
            (&element.labels, element.dynamic_labels.len()),
            (Some(Labels::Name(_)), 0) | (None, 1)
        ) {
            return refuse(
                element,
                "NoSingleRelationshipType",
                "a relationship to be created must have exactly one type",
            );
        }
        if needs_direction && *direction == Direction::Both {
            return refuse(
                element,
                "RequiresDirectedRelationship",
                "a relationship to be created must have exactly one direction: use -> or <-",
            );
        }
    }
    Ok(())
}

/// Of a node that exists already.
fn check_bare(node: &Element) -> Result<()> {
    let message = "this node is already declared, so it cannot be given labels or properties here: use SET";
    match node.labels.is_none() && node.dynamic_labels.is_empty() && node.properties.is_none() {
        true => Ok(()),
        false => Err(Error::syntax(node.at.0, "VariableAlreadyBound", message)),
    }
}
