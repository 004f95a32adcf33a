//! The patterns of a MATCH as a graph of columns with conditions on them. `order` makes steps of that.

use std::collections::BTreeSet;

use super::Binder;
use super::order::{Condition, Link, Search, Start};
use super::scope::{Type, Variable};
use crate::datum::Kinds;
use crate::error::{Error, Result, quoted};
use crate::plan::{Column, Expr, Iteration, Operator, Probe};
use crate::syntax::tree::{self, Comparison, EdgePattern, Element, ExprKind, Labels, Logic, Pattern, Quantifier, Test};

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
        let mut search = Search::new(first..self.columns);
        for (pattern, placed) in patterns.iter().zip(&placed) {
            let nodes = std::iter::once(&pattern.start).chain(pattern.hops.iter().map(|(_, node)| node));
            for (node, column) in nodes.zip(&placed.nodes) {
                self.node_conditions(node, *column, &mut search)?;
            }
            for (position, (edge, _)) in pattern.hops.iter().enumerate() {
                let ends = [placed.nodes[position], placed.nodes[position + 1]];
                let link = self.link(edge, placed.edges[position], ends, &mut search)?;
                let shortest = pattern.shortest.map(|kind| (kind, placed.name));
                search.links.push(Link { shortest, ..link });
            }
            search.paths.extend(
                placed
                    .name
                    .map(|column| (column, placed.nodes[0], placed.edges.clone())),
            );
        }
        filter.map(|filter| self.conjuncts(filter, &mut search)).transpose()?;
        self.spend(search.effort(), at)?;
        let steps = search.steps(self.schema, self.labels);
        self.weighs_labels |= search.weighs_labels;
        Ok((steps, placed))
    }

    fn place(&mut self, pattern: &'a Pattern, used_edges: &mut BTreeSet<Column>) -> Result<Placed> {
        let is_simple = |(edge, _): &(EdgePattern, Element)| edge.length.is_none_or(|length| length.min <= 1);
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
            let known = edge
                .length
                .map_or(Type::of(Kinds::EDGE), |_| Type::list_of(Kinds::EDGE));
            let column = self.element(&edge.element, known)?;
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

    /// Binds a condition, and notes which columns of the search it needs.
    pub(super) fn condition_of(
        &mut self,
        search: &Search,
        subject: Option<Column>,
        bind: impl FnOnce(&mut Self) -> Result<Expr>,
    ) -> Result<Condition> {
        let (since, random_calls) = (self.mentioned.len(), self.random_calls);
        let expr = bind(self)?;
        let needs = match self.random_calls > random_calls {
            // It is drawn once for each whole match.
            true => search.columns.clone().collect(),
            false => self.mentioned[since..]
                .iter()
                .copied()
                .chain(subject)
                .filter(|column| search.columns.contains(column))
                .collect(),
        };
        Ok(Condition { expr, needs })
    }

    fn node_conditions(&mut self, node: &'a Element, column: Column, search: &mut Search) -> Result<()> {
        let start = Start {
            column,
            is_filtered: node.properties.is_some() || node.filter.is_some(),
        };
        if !search.columns.contains(&column) {
            search
                .conditions
                .push(self.condition_of(search, None, |_| Ok(Expr::IsNode(column)))?);
        }
        for labels in node.labels.iter().flat_map(Labels::conjuncts) {
            let has_labels = Expr::HasLabels(Box::new(Expr::Column(column)), labels.clone());
            search
                .conditions
                .push(self.condition_of(search, Some(column), |_| Ok(has_labels))?);
        }
        search.starts.push(start);
        self.element_conditions(node, column, search)
    }

    fn element_conditions(&mut self, element: &'a Element, column: Column, search: &mut Search) -> Result<()> {
        for (key, value) in entries_of(element)? {
            search
                .conditions
                .push(self.condition_of(search, Some(column), |this| this.has_property(column, key, value))?);
            self.note_probe(column, key, Probe::Equal, Some(value), search)?;
        }
        element
            .filter
            .iter()
            .try_for_each(|filter| self.conjuncts(filter, search))
    }

    fn has_property(&mut self, column: Column, key: &str, value: &'a tree::Expr) -> Result<Expr> {
        Ok(Expr::equal(
            Expr::Property(Box::new(Expr::Column(column)), key.to_owned()),
            self.value(value)?,
        ))
    }

    fn link(&mut self, edge: &'a EdgePattern, column: Column, ends: [Column; 2], search: &mut Search) -> Result<Link> {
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
        };
        if edge.length.is_none() {
            if let Some(has_type) = has_type(column) {
                search
                    .conditions
                    .push(self.condition_of(search, Some(column), |_| Ok(has_type))?);
            }
            return self.element_conditions(&edge.element, column, search).map(|()| link);
        }
        let one = self.column();
        let Condition { expr, mut needs } = self.condition_of(search, None, |this| {
            let conditions = has_type(one)
                .into_iter()
                .chain(this.conditions_on_one(&edge.element, one)?);
            Ok(Expr::Logic(Logic::And, conditions.collect()))
        })?;
        if matches!(&expr, Expr::Logic(_, conditions) if conditions.is_empty()) {
            return Ok(link);
        }
        if needs.is_empty() && search.columns.contains(&column) {
            link.each = Some((one, expr));
            return Ok(link);
        }
        // It names what is found later, so whole trails are filtered.
        needs.extend(Some(column).filter(|column| search.columns.contains(column)));
        let over = Iteration {
            column: one,
            list: Expr::Column(column),
            filter: Some(expr),
            reads_records: true,
        };
        let expr = Expr::Quantifier(Quantifier::All, Box::new(over));
        search.conditions.push(Condition { expr, needs });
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

    fn conjuncts(&mut self, filter: &'a tree::Expr, search: &mut Search) -> Result<()> {
        if let ExprKind::Logic(Logic::And, operands) = &*filter.kind {
            return operands.iter().try_for_each(|operand| self.conjuncts(operand, search));
        }
        let condition = self.condition_of(search, None, |this| this.predicate(filter))?;
        search.conditions.push(condition);
        self.note_probes(filter, search)?;
        let (sides, is_list) = match &*filter.kind {
            ExprKind::Compare(left, rest) => match rest.as_slice() {
                [(Comparison::Equal, right)] => (vec![(left, right), (right, left)], false),
                _ => return Ok(()),
            },
            ExprKind::Test(Test::In, left, right) => (vec![(left, right)], true),
            _ => return Ok(()),
        };
        for (subject, ids) in sides {
            if let Some(column) = self
                .subject_of_id(subject)
                .filter(|column| search.columns.contains(column))
            {
                // The ids are bound twice, which must not double again with each subquery in them.
                self.spend(1_000, ids.at)?;
                let Condition { expr, needs } = self.condition_of(search, None, |this| this.value(ids))?;
                let expr = if is_list { expr } else { Expr::List(vec![expr]) };
                search.seeks.push((column, Condition { expr, needs }));
            }
        }
        Ok(())
    }

    /// The column of `n` in `id(n)` or `elementId(n)`.
    fn subject_of_id(&self, expr: &tree::Expr) -> Option<Column> {
        let ExprKind::Call {
            function, arguments, ..
        } = &*expr.kind
        else {
            return None;
        };
        match (function.as_str(), &*arguments.first()?.kind) {
            ("id" | "elementid", ExprKind::Variable(name)) => Some(self.scope.get(name)?.column),
            _ => None,
        }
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
