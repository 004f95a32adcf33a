//! Binds the patterns of a MATCH into a query graph.

use std::collections::BTreeSet;

use super::Binder;

use super::function::with_value;
use super::scope::{Type, Variable};
use crate::datum::{BaseType, Datum, Kinds, ValueType};
use crate::error::{Error, Result, quoted};
use crate::function::{Function, HAS_DYNAMIC_LABELS, IS_ACYCLIC, RecordPart};
use crate::mention::Mentioned;
use crate::plan::{
    Analysis, Column, Columns, Expr, Iteration, Link, NamedPath, Operator, QueryGraph, Selection, Source, StepFilter,
};
use crate::syntax::tree::{
    self, DynamicLabels, EdgePattern, Element, ExprKind, Labels, Logic, MixedLabels, PathMode, Pattern, Quantifier,
    Selector,
};

/// A quantified pattern with at most so many repetitions is cheap enough to be searched without all its conditions.
const SHORT_REPETITION: usize = 4;

/// The columns of one pattern.
pub(super) struct Placed {
    pub name: Option<Column>,
    pub nodes: Vec<Column>,
    pub edges: Vec<Column>,
}

impl Placed {
    pub fn path(&self) -> Expr {
        Expr::Path(self.nodes[0], self.edges.clone())
    }
}

impl<'a> Binder<'a> {
    pub(super) fn match_patterns(
        &mut self,
        patterns: &'a [Pattern],
        filter: Option<&'a tree::Expr>,
    ) -> Result<(Vec<Operator>, Vec<Placed>)> {
        let (graph, placed) = self.query_graph(patterns, filter)?;
        Ok((vec![Operator::Expand(Source::Match(Box::new(graph)))], placed))
    }

    pub(super) fn query_graph(
        &mut self,
        patterns: &'a [Pattern],
        filter: Option<&'a tree::Expr>,
    ) -> Result<(QueryGraph, Vec<Placed>)> {
        self.reads = true;
        let (first, at) = (self.columns, patterns[0].start.at);
        // The least that ordering them takes: a pattern that is too long is refused before anything is built for it.
        let nodes: usize = patterns.iter().map(|pattern| pattern.hops.len() + 1).sum();
        self.spend(nodes * nodes, at)?;
        // Conditions may name variables to their right, so all are declared first.
        let mut edges = BTreeSet::new();
        let placed: Vec<Placed> = patterns
            .iter()
            .map(|pattern| self.place(pattern, &mut edges))
            .collect::<Result<_>>()?;
        let mut graph = QueryGraph {
            columns: (first..self.columns).collect(),
            ..QueryGraph::default()
        };
        let mut seen = Columns::new();
        graph.nodes.extend(
            placed
                .iter()
                .flat_map(|placed| &placed.nodes)
                .filter(|node| seen.insert(**node)),
        );
        let elements = patterns
            .iter()
            .zip(&placed)
            .flat_map(|(pattern, placed)| pattern.nodes().zip(&placed.nodes));
        let has_repetition = patterns
            .iter()
            .flat_map(|pattern| &pattern.hops)
            .any(|(edge, _)| edge.repeated.is_some());
        let narrowed = elements.filter(|(node, _)| has_repetition && is_narrowed(node, filter));
        let narrowed = Vec::from_iter(narrowed.map(|(_, column)| *column));
        for (pattern, placed) in patterns.iter().zip(&placed) {
            if pattern.selector.is_some() && (patterns.len() > 1 || pattern.shortest.is_some()) {
                let message =
                    "a pattern with SHORTEST or ANY must be the only one in its MATCH, and cannot use shortestPath()";
                return Err(Error::syntax(pattern.start.at.0, "InvalidClauseComposition", message));
            }
            self.add_pattern(pattern, placed, &narrowed, &mut graph)?;
        }
        self.add_conjuncts(filter, &mut graph)?;
        self.spend(nodes * graph.conditions.len(), at)?;
        Ok((graph, placed))
    }

    /// The `narrowed` nodes have conditions by which an index may find them.
    fn add_pattern(
        &mut self,
        pattern: &'a Pattern,
        placed: &Placed,
        narrowed: &[Column],
        graph: &mut QueryGraph,
    ) -> Result<()> {
        for (node, column) in pattern.nodes().zip(&placed.nodes) {
            self.node_conditions(node, *column, graph)?;
        }
        for (position, (edge, _)) in pattern.hops.iter().enumerate() {
            let ends = [placed.nodes[position], placed.nodes[position + 1]];
            let mut link = self.link(edge, placed.edges[position], ends, graph)?;
            link.shortest = pattern.shortest;
            link.mode = pattern.mode.unwrap_or_default();
            if let Some(name) = edge.element.name.as_ref().filter(|_| link.mode == PathMode::Walk) {
                let declared = self.variable(&name.text, name.at)?.column;
                if declared != link.column {
                    graph
                        .conditions
                        .push(Expr::equal(Expr::Column(declared), Expr::Column(link.column)));
                }
            }
            if let Some(inner) = &edge.repeated {
                let mut repeated = self.repeated(inner)?;
                // The planner can bind these nodes before it searches the repetitions.
                let early = match pattern.selector {
                    Some(_) => vec![placed.nodes[0], placed.nodes[pattern.hops.len()]],
                    // Finding another node first would take a scan. Only a long search is worth that.
                    None if edge.length.is_some_and(|length| length.max <= SHORT_REPETITION) => narrowed.to_vec(),
                    None => graph.nodes.clone(),
                };
                self.hoist_conditions(&mut repeated, link.column, &early, graph);
                link.repeated = Some(Box::new(repeated));
            }
            graph.links.push(link);
        }
        graph.paths.extend(placed.name.map(|column| NamedPath {
            column,
            start: placed.nodes[0],
            links: placed.edges.clone(),
        }));
        self.add_conjuncts(pattern.filter.as_ref(), graph)?;
        // A search avoids the cycles among the links that it follows. A condition finds those that span several searches.
        let is_one_repetition = matches!(&pattern.hops[..], [(edge, _)] if edge.length.is_some());
        let is_one_search = pattern.selector.is_some()
            || (is_one_repetition && pattern.shortest.is_none() && graph.columns.contains(&placed.edges[0]));
        if pattern.mode == Some(PathMode::Acyclic) && !is_one_search {
            graph.conditions.push(Expr::Function(&IS_ACYCLIC, vec![placed.path()]));
        }
        if let Some(selector) = pattern.selector.as_ref().filter(|_| !pattern.hops.is_empty()) {
            let selector = Selector {
                count: self.value(&selector.count)?,
                of_groups: selector.of_groups,
            };
            // A condition on the ends alone keeps all paths between two nodes or none, so it does not affect the selection.
            let interior = &graph.columns - &Columns::from(graph.ends());
            let conditions = graph
                .conditions
                .extract_if(.., |condition| !condition.needs().is_disjoint(&interior))
                .collect();
            graph.selection = Some(Selection { selector, conditions });
        }
        Ok(())
    }

    fn place(&mut self, pattern: &'a Pattern, used_edges: &mut BTreeSet<Column>) -> Result<Placed> {
        let is_simple = |(edge, _): &(EdgePattern, Element)| {
            edge.repeated.is_none() && edge.length.is_none_or(|length| length.min <= 1)
        };
        if pattern.shortest.is_some() && !matches!(pattern.hops.as_slice(), [hop] if is_simple(hop)) {
            let message = "a shortest path pattern must have exactly one relationship, with a minimum length of 0 or 1";
            return Err(Error::syntax(pattern.start.at.0, "InvalidRelationshipPattern", message));
        }
        let name = pattern
            .name
            .as_ref()
            .map(|name| self.declare(name, Type::of(Kinds::PATH)))
            .transpose()?;
        let (mut nodes, mut edges) = (vec![self.element(&pattern.start, Type::of(Kinds::NODE))?], Vec::new());
        for (edge, node) in &pattern.hops {
            if let Some(name) = edge.element.name.as_ref().filter(|_| pattern.shortest.is_some()) {
                self.check_new(&name.text, name.at)?;
            }
            self.declare_groups(edge)?;
            let known = edge
                .length
                .map_or(Type::of(Kinds::EDGE), |_| Type::list_of(Kinds::EDGE));
            let is_new = edge
                .element
                .name
                .as_ref()
                .is_none_or(|name| self.scope.get(&name.text).is_none());
            let mut column = self.element(&edge.element, known)?;
            // A walk can take a known edge again. It is searched in a column of its own, and a condition compares the two.
            if pattern.mode == Some(PathMode::Walk)
                && !is_new
                && (edge.length.is_some() || used_edges.contains(&column))
            {
                column = self.column();
            }
            if !used_edges.insert(column) && edge.element.name.is_some() {
                let message = "a MATCH cannot use the same relationship twice";
                return Err(Error::syntax(
                    edge.element.at.0,
                    "RelationshipUniquenessViolation",
                    message,
                ));
            }
            edges.push(column);
            nodes.push(self.element(node, Type::of(Kinds::NODE))?);
        }
        Ok(Placed { name, nodes, edges })
    }

    /// The column of a variable that is there already, or a new one.
    pub(super) fn element(&mut self, element: &'a Element, wanted: Type) -> Result<Column> {
        self.size.add_element(element)?;
        let Some(name) = &element.name else {
            return Ok(self.column());
        };
        match self.find(&name.text, name.at)? {
            None => self.declare(name, wanted),
            Some(Variable { column, known }) if known.kinds.meets(wanted.kinds) => Ok(column),
            Some(Variable { known, .. }) => {
                let message = format!(
                    "{} is {}, and cannot be {}",
                    quoted(&name.text),
                    known.kinds,
                    wanted.kinds
                );
                Err(Error::syntax(name.at.0, "VariableTypeConflict", message))
            }
        }
    }

    fn node_conditions(&mut self, node: &'a Element, column: Column, graph: &mut QueryGraph) -> Result<()> {
        if !graph.columns.contains(&column) {
            graph.conditions.push(Expr::IsNode(column));
        }
        for labels in node.labels.iter().flat_map(Labels::conjuncts) {
            graph
                .conditions
                .push(Expr::HasLabels(Box::new(Expr::Column(column)), labels.clone()));
        }
        node.labels
            .iter()
            .for_each(|labels| self.mention_labels(Mentioned::Label, labels, node.at));
        let labels = Expr::Record(RecordPart::Labels, Box::new(Expr::Column(column)));
        graph.conditions.extend(self.dynamic_conditions(node, column, &labels)?);
        self.element_conditions(node, column, graph)
    }

    /// `own` gives the labels or the type of the element.
    fn dynamic_conditions(&mut self, element: &'a Element, column: Column, own: &Expr) -> Result<Vec<Expr>> {
        let mixed = element.mixed_labels.as_ref();
        let conditions = self.dynamic_tests(
            mixed.map_or(&element.dynamic_labels, |mixed| &mixed.dynamic_labels),
            own,
        )?;
        Ok(match mixed {
            Some(mixed) => vec![mixed_condition(&mixed.labels, column, &mut conditions.into_iter())],
            None => conditions,
        })
    }

    fn dynamic_tests(&mut self, all: &'a [DynamicLabels], own: &Expr) -> Result<Vec<Expr>> {
        let mut conditions = Vec::new();
        for dynamic in all {
            let wanted = self.checked(&dynamic.names, "a label", Kinds::STRING | Kinds::LIST)?;
            let is_any = Expr::Constant(Datum::Boolean(dynamic.is_any));
            conditions.push(Expr::Function(&HAS_DYNAMIC_LABELS, vec![own.clone(), wanted, is_any]));
        }
        Ok(conditions)
    }

    /// Binds `subject:$(labels)` in an expression.
    pub(super) fn dynamic_label_test(&mut self, subject: &'a tree::Expr, mixed: &'a MixedLabels) -> Result<Expr> {
        let subject = self.checked(subject, "a test of labels", Kinds::ENTITY)?;
        let column = subject.as_column().unwrap_or_else(|| self.column());
        let entity = self.dereference(Expr::Column(column));
        let edges = ValueType {
            alternatives: vec![BaseType::Edge],
            has_null: false,
        };
        let own = Expr::Case {
            subject: None,
            branches: vec![(Expr::IsTyped(entity.clone(), Box::new(edges)), type_of(column))],
            otherwise: Box::new(Expr::Record(RecordPart::Labels, entity)),
        };
        let tests = self.dynamic_tests(&mixed.dynamic_labels, &own)?;
        let condition = mixed_condition(&mixed.labels, column, &mut tests.into_iter());
        Ok(match subject {
            Expr::Column(_) => condition,
            computed => with_value(column, computed, condition),
        })
    }

    fn dynamic_types(&mut self, edge: &'a Element, column: Column) -> Result<Vec<Expr>> {
        if edge.dynamic_labels.is_empty() && edge.mixed_labels.is_none() {
            return Ok(Vec::new());
        }
        self.dynamic_conditions(edge, column, &type_of(column))
    }

    fn element_conditions(&mut self, element: &'a Element, column: Column, graph: &mut QueryGraph) -> Result<()> {
        for (key, value) in entries_of(element)? {
            self.mention(Mentioned::PropertyKey, key, element.at);
            graph.conditions.push(self.has_property(column, key, value)?);
        }
        self.add_conjuncts(element.filter.as_ref(), graph)
    }

    fn has_property(&mut self, column: Column, key: &str, value: &'a tree::Expr) -> Result<Expr> {
        Ok(Expr::equal(
            Expr::Property(Box::new(Expr::Column(column)), key.to_owned()),
            self.value(value)?,
        ))
    }

    fn link(
        &mut self,
        edge: &'a EdgePattern,
        column: Column,
        ends: [Column; 2],
        graph: &mut QueryGraph,
    ) -> Result<Link> {
        if let Some(types) = &edge.element.labels {
            self.mention_labels(Mentioned::RelationshipType, types, edge.element.at);
        }
        let names = edge.element.labels.iter().flat_map(Labels::disjuncts).map(Labels::name);
        let types = names.collect::<Option<BTreeSet<String>>>();
        // The keys find edges by their types; any other condition on the type is a filter.
        let other_types = edge.element.labels.clone().filter(|_| types.is_none());
        let has_type = |column| other_types.map(|labels| Expr::HasLabels(Box::new(Expr::Column(column)), labels));
        let mut link = Link {
            column,
            ends,
            direction: edge.direction,
            types: types.into_iter().flatten().collect(),
            length: edge.length,
            each: None,
            shortest: None,
            repeated: None,
            mode: PathMode::Trail,
            clause: 0,
        };
        if edge.length.is_none() {
            graph.conditions.extend(has_type(column));
            graph.conditions.extend(self.dynamic_types(&edge.element, column)?);
            return self.element_conditions(&edge.element, column, graph).map(|()| link);
        }
        let one = self.column();
        let conditions = has_type(one)
            .into_iter()
            .chain(self.dynamic_types(&edge.element, one)?)
            .chain(self.conditions_on_one(&edge.element, one)?);
        let Some(condition) = Expr::all(conditions.collect()) else {
            return Ok(link);
        };
        if condition.needs().is_disjoint(&graph.columns) && !condition.is_volatile() && graph.columns.contains(&column)
        {
            link.each = Some(Box::new(StepFilter {
                edge: one,
                node: self.column(),
                condition,
            }));
            return Ok(link);
        }
        // It names what is found later, so whole trails are filtered.
        let over = Iteration {
            column: one,
            list: Expr::Column(column),
            filter: Some(condition),
            reads_records: true,
        };
        graph.conditions.push(Expr::Quantifier(Quantifier::All, Box::new(over)));
        Ok(link)
    }

    /// Inside the brackets of a trail its variable is one edge of it.
    fn conditions_on_one(&mut self, element: &'a Element, column: Column) -> Result<Vec<Expr>> {
        let entries = entries_of(element)?
            .iter()
            .map(|(key, value)| self.has_property(column, key, value));
        let mut conditions: Vec<Expr> = entries.collect::<Result<_>>()?;
        if let Some(filter) = &element.filter {
            let (name, known) = (
                element.name.as_ref().map_or("", |name| &name.text),
                Type::of(Kinds::EDGE),
            );
            conditions.push(self.with_local(name, Variable { column, known }, |this| this.predicate(filter))?);
        }
        Ok(conditions)
    }

    fn add_conjuncts(&mut self, filter: Option<&'a tree::Expr>, graph: &mut QueryGraph) -> Result<()> {
        if let Some(filter) = filter {
            graph.conditions.extend(self.predicate(filter)?.into_conjuncts());
        }
        Ok(())
    }
}

fn type_of(edge: Column) -> Expr {
    let function = Function::named("type").expect("the language has this function");
    Expr::Function(function, vec![Expr::Column(edge)])
}

/// Returns whether a node has conditions in its pattern, or whether the `WHERE` compares one of its properties or its id.
fn is_narrowed(node: &Element, filter: Option<&tree::Expr>) -> bool {
    let is_compared = node
        .name
        .as_ref()
        .zip(filter)
        .is_some_and(|(name, filter)| compares(filter, &name.text));
    node.properties.is_some() || node.filter.is_some() || is_compared
}

fn compares(condition: &tree::Expr, variable: &str) -> bool {
    let is_variable = |expr: &tree::Expr| matches!(&*expr.kind, ExprKind::Variable(name) if name == variable);
    let is_key = |expr: &tree::Expr| match &*expr.kind {
        ExprKind::Property(subject, _) => is_variable(subject),
        ExprKind::Call { arguments, .. } => arguments.iter().any(is_variable),
        _ => false,
    };
    match &*condition.kind {
        ExprKind::Logic(Logic::And, operands) => operands.iter().any(|operand| compares(operand, variable)),
        ExprKind::Compare(first, rest) => is_key(first) || rest.iter().any(|(_, operand)| is_key(operand)),
        ExprKind::Test(_, subject, _) => is_key(subject),
        _ => false,
    }
}

/// `dynamic` gives the conditions for the dynamic labels, in the order of the text.
fn mixed_condition(labels: &Labels, column: Column, dynamic: &mut dyn Iterator<Item = Expr>) -> Expr {
    let mut conditions =
        |all: &[Labels]| Vec::from_iter(all.iter().map(|inner| mixed_condition(inner, column, dynamic)));
    match labels {
        Labels::All(all) if all.is_empty() => dynamic.next().expect("each place has its dynamic label"),
        Labels::All(all) => Expr::Logic(Logic::And, conditions(all)),
        Labels::Any(any) => Expr::Logic(Logic::Or, conditions(any)),
        Labels::Not(inner) => Expr::Not(Box::new(mixed_condition(inner, column, dynamic))),
        Labels::Name(_) | Labels::Wildcard => Expr::HasLabels(Box::new(Expr::Column(column)), labels.clone()),
    }
}

fn entries_of(element: &Element) -> Result<&[(String, tree::Expr)]> {
    match element
        .properties
        .as_ref()
        .map(|properties| (&*properties.kind, properties.at))
    {
        None => Ok(&[]),
        Some((ExprKind::Map(entries), _)) => Ok(entries),
        Some((_, at)) => {
            let message =
                "a parameter cannot be the property map of a pattern to match: list the keys, as in {id: $node.id}";
            Err(Error::syntax(at.0, "InvalidParameterUse", message))
        }
    }
}
