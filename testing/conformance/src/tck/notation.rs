//! Values as the TCK writes them. It has a reader of its own, so that no mistake of the language's parser can hide in both.

use std::collections::BTreeMap;

use kotoba_cypher::{Cell, EdgeCell, NodeCell, temporal_text};
use kotoba_graph::value::{Properties, Value};

pub enum Written {
    Scalar(Value),
    List(Vec<Written>),
    Map(BTreeMap<String, Written>),
    /// Its brackets, its labels or its type, and a map.
    Entity(&'static str, Vec<String>, Box<Written>),
    /// Nodes and edges, each with the arrow before it.
    Path(Vec<(&'static str, Written)>),
}

/// The tables of the TCK differ from `toString`: they omit seconds that are zero, and a fraction has 3, 6 or 9 digits.
fn temporal_notation(value: &Value) -> Option<String> {
    let text = temporal_text(value)?;
    let Some(colon) = text.find(':') else {
        return Some(text);
    };
    let (minutes, rest) = text.split_at(colon + ":MM".len());
    let (seconds, zone) = rest.split_at(rest.find(['Z', '+', '-']).unwrap_or(rest.len()));
    let seconds = match seconds.split_once('.') {
        Some((whole, digits)) => format!("{whole}.{digits:0<width$}", width = digits.len().next_multiple_of(3)),
        None => seconds.replace(":00", ""),
    };
    Some(format!("{minutes}{seconds}{zone}"))
}

impl Written {
    pub fn parse(text: &str) -> Self {
        let mut reader = Reader(text);
        let value = reader.value();
        assert_eq!(reader.0.trim(), "", "{text}");
        value
    }

    pub fn of(cell: &Cell) -> Self {
        let map = |properties: &Properties| Box::new(Written::of(&Value::Map(properties.clone()).into()));
        let node = |node: &NodeCell| Written::Entity("()", node.labels.clone(), map(&node.properties));
        let edge = |edge: &EdgeCell| Written::Entity("[]", vec![edge.edge_type.clone()], map(&edge.properties));
        match cell {
            Cell::Value(value) => {
                Written::Scalar(temporal_notation(value).map_or_else(|| value.clone(), Value::String))
            }
            Cell::List(cells) => Written::List(cells.iter().map(Written::of).collect()),
            Cell::Map(cells) => Written::Map(
                cells
                    .iter()
                    .map(|(key, cell)| (key.clone(), Written::of(cell)))
                    .collect(),
            ),
            Cell::Node(own) => node(own),
            Cell::Edge(own) => edge(own),
            Cell::Path(path) => {
                let hops = path.hops.iter().flat_map(|(over, to)| match over.target == to.id {
                    true => [("-", edge(over)), ("->", node(to))],
                    false => [("<-", edge(over)), ("-", node(to))],
                });
                Written::Path([("", node(&path.start))].into_iter().chain(hops).collect())
            }
        }
    }

    pub fn into_value(self) -> Value {
        match self {
            Written::Scalar(value) => value,
            Written::List(list) => Value::List(list.into_iter().map(Written::into_value).collect()),
            Written::Map(map) => Value::Map(map.into_iter().map(|(key, value)| (key, value.into_value())).collect()),
            Written::Entity(..) | Written::Path(_) => panic!("a parameter is no part of the graph"),
        }
    }

    /// Equal values have equal texts.
    pub fn text(&self, sorts_lists: bool) -> String {
        let joined = |mut parts: Vec<String>, sorts: bool, between: &str| {
            if sorts {
                parts.sort();
            }
            parts.join(between)
        };
        let inner = |value: &Written| value.text(sorts_lists);
        match self {
            Written::Scalar(Value::Null) => "null".to_owned(),
            Written::Scalar(Value::Boolean(boolean)) => boolean.to_string(),
            Written::Scalar(Value::Integer(integer)) => integer.to_string(),
            Written::Scalar(Value::Float(float)) => format!("{:?}", float + 0.0),
            Written::Scalar(Value::String(text)) => format!("'{text}'"),
            Written::Scalar(other) => format!("{other:?}"),
            Written::List(list) => format!("[{}]", joined(list.iter().map(inner).collect(), sorts_lists, ", ")),
            Written::Map(map) => {
                let entries = map.iter().map(|(key, value)| format!("{key}: {}", inner(value)));
                format!("{{{}}}", joined(entries.collect(), false, ", "))
            }
            Written::Entity(brackets, labels, map) => {
                let labels = joined(labels.iter().map(|label| format!(":{label}")).collect(), true, "");
                format!("{}{labels} {}{}", &brackets[..1], inner(map), &brackets[1..])
            }
            Written::Path(parts) => {
                format!(
                    "<{}>",
                    joined(
                        parts
                            .iter()
                            .map(|(arrow, part)| format!("{arrow}{}", inner(part)))
                            .collect(),
                        false,
                        ""
                    )
                )
            }
        }
    }
}

struct Reader<'a>(&'a str);

impl Reader<'_> {
    fn eat(&mut self, symbol: &str) -> bool {
        self.0
            .trim_start()
            .strip_prefix(symbol)
            .map(|rest| self.0 = rest)
            .is_some()
    }

    fn word(&mut self) -> String {
        let is_escaped = self.eat("`");
        let rest = self.0.trim_start();
        let end = rest
            .find(|c| if is_escaped { c == '`' } else { " ,:{}[]()".contains(c) })
            .unwrap_or(rest.len());
        self.0 = &rest[end + usize::from(is_escaped)..];
        rest[..end].to_owned()
    }

    fn until<T>(&mut self, bracket: &str, element: fn(&mut Self) -> T) -> Vec<T> {
        let mut all = Vec::new();
        while !self.eat(bracket) {
            assert!(all.is_empty() || self.eat(","), "{}", self.0);
            all.push(element(self));
        }
        all
    }

    fn value(&mut self) -> Written {
        if self.eat("'") {
            Written::Scalar(Value::String(self.string()))
        } else if self.eat("(") {
            self.entity("()")
        } else if self.0.trim_start().starts_with("[:") && self.eat("[") {
            self.entity("[]")
        } else if self.eat("[") {
            Written::List(self.until("]", Self::value))
        } else if self.eat("{") {
            Written::Map(
                self.until("}", |this| (this.word(), this.eat(":").then(|| this.value()).unwrap()))
                    .into_iter()
                    .collect(),
            )
        } else if self.eat("<") {
            let mut parts = vec![("", self.value())];
            while let Some(arrow) = ["<-", "->", "-"].into_iter().find(|arrow| self.eat(arrow)) {
                parts.push((arrow, self.value()));
            }
            assert!(self.eat(">"));
            Written::Path(parts)
        } else {
            Written::Scalar(match self.word().as_str() {
                "null" => Value::Null,
                word @ ("true" | "false") => Value::Boolean(word == "true"),
                number => number
                    .parse()
                    .map_or_else(|_| Value::Float(number.parse().expect(number)), Value::Integer),
            })
        }
    }

    fn entity(&mut self, brackets: &'static str) -> Written {
        let labels = std::iter::from_fn(|| self.eat(":").then(|| self.word())).collect();
        let has_map = self.0.trim_start().starts_with('{');
        let map = if has_map {
            self.value()
        } else {
            Written::Map(BTreeMap::new())
        };
        assert!(self.eat(&brackets[1..]), "{}", self.0);
        Written::Entity(brackets, labels, Box::new(map))
    }

    fn string(&mut self) -> String {
        let (mut text, mut characters) = (String::new(), self.0.chars());
        loop {
            match characters.next().unwrap() {
                '\'' => break,
                '\\' if characters.as_str().starts_with(['\'', '\\']) => text.extend(characters.next()),
                other => text.push(other),
            }
        }
        self.0 = characters.as_str();
        text
    }
}
