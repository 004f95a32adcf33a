//! Patterns of nodes and edges, and conditions on labels.

use super::Parser;
use crate::error::Result;
use crate::syntax::lexer::{self, Kind};
use crate::syntax::tree::{Direction, EdgePattern, Element, Labels, Length, Pattern, Shortest};

impl Parser<'_> {
    pub(super) fn pattern(&mut self) -> Result<Pattern> {
        let name = self.ahead(1).is("=").then(|| self.name()).transpose()?;
        self.position += usize::from(name.is_some());
        let shortest = if self.eat("shortestPath (") {
            Some(Shortest::One)
        } else {
            self.eat("allShortestPaths (").then_some(Shortest::All)
        };
        let mut brackets = usize::from(shortest.is_some());
        while self.peek().is("(") && self.ahead(1).is("(") {
            self.position += 1;
            brackets += 1;
        }
        let (start, mut hops) = (self.node()?, Vec::new());
        while self.begins_edge(self.position) || (brackets > 0 && !self.peek().is(")")) {
            hops.push((self.edge()?, self.node()?));
        }
        (0..brackets).try_for_each(|_| self.expect(")"))?;
        Ok(Pattern {
            name,
            shortest,
            start,
            hops,
        })
    }

    /// Whether a pattern with an edge begins at this position, and no expression in brackets.
    pub(super) fn begins_pattern(&self, position: usize) -> bool {
        let open = self.token(position);
        let behind_name = self.token(position + 1 + usize::from(self.token(position + 1).is_name()));
        let is_node = [")", ":", "{", "$", "WHERE"].iter().any(|word| behind_name.is(word));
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
            properties: None,
            filter: None,
            at: self.place(),
        }
    }

    fn element_head(&mut self) -> Result<Element> {
        let mut element = self.empty_element();
        if self.peek().is_name() && !self.peek().is("WHERE") {
            element.name = Some(self.name()?);
        }
        element.labels = self.behind(":", |this| this.labels(true))?;
        Ok(element)
    }

    fn element_tail(&mut self, element: &mut Element, bracket: &str) -> Result<()> {
        if self.peek().is("{") || self.peek().is("$") {
            element.properties = Some(self.nested(1, Self::atom)?);
        }
        element.filter = self.filter()?;
        self.expect(bracket)
    }

    /// What follows a colon.
    pub(super) fn labels(&mut self, takes_bar: bool) -> Result<Labels> {
        let mut any = vec![self.all_labels()?];
        while takes_bar && self.eat("|") {
            self.eat(":");
            any.push(self.all_labels()?);
        }
        Ok(joined(any, Labels::Any))
    }

    fn all_labels(&mut self) -> Result<Labels> {
        let mut all = vec![self.label()?];
        while self.eat("&") || self.eat(":") {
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
            let labels = self.nested(1, |this| this.labels(true))?;
            self.expect(")").map(|()| labels)
        } else {
            Ok(Labels::Name(self.name()?.text))
        }
    }
}

fn joined(mut parts: Vec<Labels>, join: fn(Vec<Labels>) -> Labels) -> Labels {
    match parts.len() {
        1 => parts.remove(0),
        _ => join(parts),
    }
}
