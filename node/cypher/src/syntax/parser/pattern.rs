//! Patterns of nodes and edges, and conditions on labels.

use std::mem;

use super::{DEPTH_OF_A_QUERY, Parser};
use crate::error::{Error, Result};
use crate::syntax::lexer::{self, Kind};
use crate::syntax::tree::{
    Direction, DynamicLabels, EdgePattern, Element, Expr, ExprKind, Labels, Length, MixedLabels, Name, PathMode,
    Pattern, Selector, Shortest,
};

const PATH_MODES: [(&str, PathMode); 3] = [
    ("WALK", PathMode::Walk),
    ("TRAIL", PathMode::Trail),
    ("ACYCLIC", PathMode::Acyclic),
];

impl Parser<'_> {
    /// Parses the match mode and the patterns of a MATCH.
    pub(super) fn patterns_to_match(&mut self) -> Result<Vec<Pattern>> {
        let is_repeatable = self.eat_one_of(&[
            "REPEATABLE ELEMENTS",
            "REPEATABLE ELEMENT BINDINGS",
            "REPEATABLE ELEMENT",
        ]);
        if !is_repeatable {
            self.eat_one_of(&[
                "DIFFERENT RELATIONSHIPS",
                "DIFFERENT RELATIONSHIP BINDINGS",
                "DIFFERENT RELATIONSHIP",
            ]);
        }
        let mut patterns = self.several(Self::pattern)?;
        for pattern in &mut patterns {
            if is_repeatable {
                allow_repeated_edges(pattern)?;
            } else if pattern.mode == Some(PathMode::Walk) {
                pattern.mode = Some(PathMode::Trail);
            }
        }
        Ok(patterns)
    }

    pub(super) fn pattern(&mut self) -> Result<Pattern> {
        let name = self.path_name()?;
        let (selector, mode) = self.path_prefix()?;
        let shortest = if self.eat("shortestPath (") {
            Some(Shortest::One)
        } else {
            self.eat("allShortestPaths (").then_some(Shortest::All)
        };
        let path = self.path()?;
        if shortest.is_some() {
            self.expect(")")?;
        }
        if name.is_some() && path.name.is_some() {
            return Err(self.error("UnsupportedFeature", "a path can have only one variable"));
        }
        Ok(Pattern {
            name: name.or(path.name),
            shortest,
            selector,
            mode,
            ..path
        })
    }

    fn path_name(&mut self) -> Result<Option<Name>> {
        let name = self.ahead(1).is("=").then(|| self.name()).transpose()?;
        self.position += usize::from(name.is_some());
        Ok(name)
    }

    /// Returns whether a match mode, a selector or a path mode comes next.
    pub(super) fn begins_prefix(&self) -> bool {
        let others = ["REPEATABLE", "DIFFERENT"].into_iter();
        self.begins_selector()
            || others
                .chain(PATH_MODES.map(|(word, _)| word))
                .any(|word| self.peek().is(word))
    }

    fn begins_selector(&self) -> bool {
        ["ALL", "ANY", "SHORTEST"].iter().any(|word| self.peek().is(word))
    }

    /// Parses words such as `SHORTEST 2 ACYCLIC PATHS`.
    fn path_prefix(&mut self) -> Result<(Option<Selector<Expr>>, Option<PathMode>)> {
        let keyword = self.begins_selector().then(|| self.take());
        let is = |word| keyword.is_some_and(|keyword| keyword.is(word));
        let is_shortest = (is("ALL") || is("ANY")) && self.eat("SHORTEST");
        let takes_count = is("SHORTEST") || (is("ANY") && !is_shortest);
        let has_count = takes_count && (self.peek().kind == Kind::Integer || self.peek().is("$"));
        let count = if has_count {
            self.atom()?
        } else {
            ExprKind::Literal(1.into()).at(self.place())
        };
        let mode = PATH_MODES
            .into_iter()
            .find_map(|(word, mode)| self.eat(word).then_some(mode));
        if keyword.is_some() || mode.is_some() {
            self.eat_one_of(&["PATH", "PATHS"]);
        }
        let of_groups = is("ALL") || (is("SHORTEST") && self.eat_one_of(&["GROUP", "GROUPS"]));
        if *count.kind == ExprKind::Literal(0.into()) || (is("SHORTEST") && !has_count && !of_groups) {
            return Err(self.error(
                "UnexpectedSyntax",
                "a selector needs a count of at least 1, as in SHORTEST 1",
            ));
        }
        Ok((
            (is_shortest || takes_count).then_some(Selector { count, of_groups }),
            mode,
        ))
    }

    /// Parses nodes, edges and quantified path patterns. It adds the nodes that the text omits beside the latter.
    fn path(&mut self) -> Result<Pattern> {
        let after_bracket = self.token(self.peek().last + 1);
        if self.begins_parenthesized_path() && !["+", "*", "{"].iter().any(|symbol| after_bracket.is(symbol)) {
            return self.nested(1, Self::parenthesized_path);
        }
        let start = if self.begins_parenthesized_path() {
            self.empty_element()
        } else {
            self.node()?
        };
        let mut hops = Vec::new();
        loop {
            if self.begins_edge(self.position) {
                hops.push((self.edge()?, self.node()?));
            } else if self.begins_parenthesized_path() {
                hops.push(self.quantified_path()?);
            } else {
                return Ok(Pattern {
                    name: None,
                    shortest: None,
                    selector: None,
                    mode: None,
                    filter: None,
                    start,
                    hops,
                });
            }
        }
    }

    fn begins_parenthesized_path(&self) -> bool {
        self.peek().is("(") && (self.ahead(1).is("(") || (self.ahead(1).is_name() && self.ahead(2).is("=")))
    }

    fn parenthesized_path(&mut self) -> Result<Pattern> {
        self.expect("(")?;
        let name = self.path_name()?;
        let path = self.path()?;
        let filter = if path.filter.is_some() {
            path.filter
        } else {
            self.filter()?
        };
        self.expect(")")?;
        Ok(Pattern {
            name: name.or(path.name),
            filter,
            ..path
        })
    }

    fn quantified_path(&mut self) -> Result<(EdgePattern, Element)> {
        let edge = EdgePattern {
            element: self.empty_element(),
            direction: Direction::Both,
            repeated: Some(Box::new(self.nested(DEPTH_OF_A_QUERY, Self::parenthesized_path)?)),
            length: Some(
                self.quantifier()?
                    .ok_or_else(|| self.expected("a quantifier, such as + or {1,3}"))?,
            ),
        };
        let has_node = self.peek().is("(") && !self.begins_parenthesized_path();
        Ok((edge, if has_node { self.node()? } else { self.empty_element() }))
    }

    /// Skips planner hints, which have no effect.
    pub(super) fn hints(&mut self) -> Result<()> {
        while self.eat("USING") {
            if self.eat("JOIN ON") {
                self.several(Self::name)?;
                continue;
            }
            let is_index = ["INDEX", "RANGE INDEX", "TEXT INDEX", "POINT INDEX"]
                .iter()
                .any(|words| self.eat(words));
            if !is_index && !self.eat("SCAN") {
                return Err(self.expected("INDEX, SCAN or JOIN ON"));
            }
            if is_index && !self.ahead(1).is(":") {
                self.expect("SEEK")?;
            }
            self.name()?;
            self.expect(":")?;
            self.name()?;
            if is_index {
                self.expect("(")?;
                self.until(")", Self::name)?;
            }
        }
        Ok(())
    }

    /// Whether a pattern with an edge begins at this position, and no expression in brackets.
    pub(super) fn begins_pattern(&self, position: usize) -> bool {
        let open = self.token(position);
        let behind_name = self.token(position + 1 + usize::from(self.token(position + 1).is_name()));
        let is_node = [")", ":", "{", "$", "WHERE", "IS"]
            .iter()
            .any(|word| behind_name.is(word));
        open.is("(") && is_node && self.begins_edge(open.last + 1) && self.ends_edge(open.last + 1)
    }

    fn begins_edge(&self, position: usize) -> bool {
        let dash = position + usize::from(self.token(position).is("<"));
        self.token(dash).is("-") && (self.token(dash + 1).is("-") || self.token(dash + 1).is("["))
    }

    fn ends_edge(&self, position: usize) -> bool {
        let mut dash = position + 1 + usize::from(self.token(position).is("<"));
        if self.token(dash).is("[") {
            dash = self.token(dash).last + 1;
        }
        self.token(dash).is("-") && (self.token(dash + 1).is("(") || self.token(dash + 1).is(">"))
    }

    fn node(&mut self) -> Result<Element> {
        self.expect("(")?;
        let mut node = self.element_head()?;
        self.element_tail(&mut node, ")")?;
        Ok(node)
    }

    fn edge(&mut self) -> Result<EdgePattern> {
        let points_left = self.eat("<");
        self.expect("-")?;
        let (element, mut length) = if self.eat("[") {
            let mut element = self.element_head()?;
            let length = self.behind("*", |this| this.bounds("..", 1))?;
            self.element_tail(&mut element, "]")?;
            (element, length)
        } else {
            (self.empty_element(), None)
        };
        self.expect("-")?;
        let direction = match (points_left, self.eat(">")) {
            (false, true) => Direction::Out,
            (true, false) => Direction::In,
            _ => Direction::Both,
        };
        if length.is_none() {
            length = self.quantifier()?;
        }
        Ok(EdgePattern {
            element,
            direction,
            length,
            repeated: None,
        })
    }

    /// `+`, `*` or `{1,3}` behind an edge.
    fn quantifier(&mut self) -> Result<Option<Length>> {
        let max = usize::MAX;
        if self.eat("+") {
            return Ok(Some(Length { min: 1, max }));
        }
        if self.eat("*") {
            return Ok(Some(Length { min: 0, max }));
        }
        self.behind("{", |this| {
            let length = this.bounds(",", 0)?;
            this.expect("}").map(|()| length)
        })
    }

    fn bounds(&mut self, between: &str, default_min: usize) -> Result<Length> {
        let min = self.bound()?;
        let max = if self.eat(between) { self.bound()? } else { min };
        Ok(Length {
            min: min.unwrap_or(default_min),
            max: max.unwrap_or(usize::MAX),
        })
    }

    fn bound(&mut self) -> Result<Option<usize>> {
        if self.peek().kind != Kind::Integer {
            return Ok(None);
        }
        Ok(usize::try_from(lexer::integer(self.take(), false)?).ok())
    }

    fn empty_element(&self) -> Element {
        Element {
            name: None,
            labels: None,
            dynamic_labels: Vec::new(),
            mixed_labels: None,
            properties: None,
            filter: None,
            at: self.place(),
        }
    }

    fn element_head(&mut self) -> Result<Element> {
        let mut element = self.empty_element();
        let begins_labels = self.peek().is("IS") && self.ahead(1).is_name() && !self.ahead(1).is("WHERE");
        if self.peek().is_name() && !self.peek().is("WHERE") && !begins_labels {
            element.name = Some(self.name()?);
        }
        if self.eat(":") || self.eat("IS") {
            let outer = (mem::take(&mut self.ends_at_bar), mem::take(&mut self.dynamic_labels));
            let labels = self.labels();
            self.ends_at_bar = outer.0;
            let dynamic_labels = mem::replace(&mut self.dynamic_labels, outer.1);
            set_labels(&mut element, labels?, dynamic_labels);
        }
        Ok(element)
    }

    /// Parses the labels of a condition.
    pub(super) fn label_test(&mut self, subject: Expr) -> Result<ExprKind> {
        let before = self.dynamic_labels.len();
        let labels = self.labels()?;
        let dynamic_labels = self.dynamic_labels.split_off(before);
        Ok(if dynamic_labels.is_empty() {
            ExprKind::HasLabels(subject, labels)
        } else {
            ExprKind::HasDynamicLabels(subject, MixedLabels { labels, dynamic_labels })
        })
    }

    /// In `[x IN list WHERE x:A|B | x.name]`, only the last bar ends the condition.
    pub(super) fn bar_continues_condition(&self) -> bool {
        /// The search for a later bar must not take quadratic time.
        const MAX_DISTANCE: usize = 256;
        let begins_value = [":", ".", "(", "{", "["].iter().any(|symbol| self.ahead(2).is(symbol));
        let mut later = self.positions_in_bracket().skip(1).take(MAX_DISTANCE);
        self.peek().is("|")
            && (!self.ends_at_bar || !begins_value && later.any(|position| self.token(position).is("|")))
    }

    fn element_tail(&mut self, element: &mut Element, bracket: &str) -> Result<()> {
        if self.peek().is("{") || self.peek().is("$") {
            element.properties = Some(self.nested(1, Self::atom)?);
        }
        element.filter = self.filter()?;
        self.expect(bracket)
    }

    /// What follows a colon.
    fn labels(&mut self) -> Result<Labels> {
        let mut any = vec![self.all_labels()?];
        while self.bar_continues_condition() && self.eat("|") {
            self.eat(":");
            any.push(self.all_labels()?);
        }
        Ok(joined(any, Labels::Any))
    }

    fn all_labels(&mut self) -> Result<Labels> {
        let mut all = vec![self.label()?];
        while self.eat("&") || (!self.ahead(1).is(":") && self.eat(":")) {
            all.push(self.label()?);
        }
        Ok(joined(all, Labels::All))
    }

    fn label(&mut self) -> Result<Labels> {
        if self.eat("!") {
            Ok(Labels::Not(Box::new(self.nested(1, Self::label)?)))
        } else if self.eat("%") {
            Ok(Labels::Wildcard)
        } else if self.eat("(") {
            let outer = mem::take(&mut self.ends_at_bar);
            let labels = self.nested(1, Self::labels)?;
            self.ends_at_bar = outer;
            self.expect(")").map(|()| labels)
        } else if self.eat("$") {
            let is_any = !self.eat("all") && self.eat("any");
            self.expect("(")?;
            let names = self.expression()?;
            self.dynamic_labels.push(DynamicLabels { names, is_any });
            self.expect(")").map(|()| Labels::DYNAMIC)
        } else {
            Ok(Labels::Name(self.name()?.text))
        }
    }
}

fn allow_repeated_edges(pattern: &mut Pattern) -> Result<()> {
    if *pattern.mode.get_or_insert(PathMode::Walk) != PathMode::Walk || pattern.shortest.is_some() {
        let message = "REPEATABLE ELEMENTS cannot be used with TRAIL, ACYCLIC or shortestPath()";
        return Err(Error::syntax(pattern.start.at.0, "InvalidClauseComposition", message));
    }
    for (edge, _) in &mut pattern.hops {
        if edge.length.is_some_and(|length| length.max == usize::MAX) {
            let message = "REPEATABLE ELEMENTS needs an upper bound on each quantifier, as in {1,5}";
            return Err(Error::syntax(edge.element.at.0, "InvalidRelationshipPattern", message));
        }
        if let Some(repeated) = &mut edge.repeated {
            allow_repeated_edges(repeated)?;
        }
    }
    Ok(())
}

fn joined(mut parts: Vec<Labels>, join: fn(Vec<Labels>) -> Labels) -> Labels {
    match parts.len() {
        1 => parts.remove(0),
        _ => join(parts),
    }
}

/// Separates the dynamic labels from the others if the element needs all of them, so that the planner can use the others.
fn set_labels(element: &mut Element, labels: Labels, dynamic_labels: Vec<DynamicLabels>) {
    if dynamic_labels.is_empty() {
        element.labels = Some(labels);
        return;
    }
    let conjuncts = match &labels {
        Labels::All(all) if !all.is_empty() => all.clone(),
        one => vec![one.clone()],
    };
    let (places, others): (Vec<_>, Vec<_>) = conjuncts.into_iter().partition(|labels| *labels == Labels::DYNAMIC);
    if places.len() < dynamic_labels.len() {
        element.mixed_labels = Some(Box::new(MixedLabels { labels, dynamic_labels }));
        return;
    }
    element.labels = (!others.is_empty()).then(|| joined(others, Labels::All));
    element.dynamic_labels = dynamic_labels;
}
