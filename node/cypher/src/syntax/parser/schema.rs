//! CREATE and DROP of indexes and constraints, and the procedures that wait for them.

use std::time::Duration;

use kotoba_graph::schema::{Definition, Kind, Search};
use kotoba_graph::value::Value;

use super::Parser;
use crate::command::{Argument, Command};
use crate::error::{Error, Result};
use crate::syntax::lexer;
use crate::syntax::tree::{ExprKind, Labels};

const INDEXES: [(&str, Kind); 4] = [
    ("CREATE INDEX", Kind::Range),
    ("CREATE RANGE INDEX", Kind::Range),
    ("CREATE TEXT INDEX", Kind::Text),
    ("CREATE POINT INDEX", Kind::Point),
];
/// Neo4j's default.
const AWAIT_SECONDS: i64 = 300;

impl Parser<'_> {
    pub(super) fn schema_command(&mut self) -> Result<Option<Command>> {
        // A path may have such a name.
        if self.ahead(2).is("=") {
            return Ok(None);
        }
        if let Some((_, kind)) = INDEXES.into_iter().find(|(words, _)| self.eat(words)) {
            return self.create_rule(Some(kind)).map(Some);
        }
        let start = self.position;
        Ok(Some(if self.eat("CREATE CONSTRAINT") {
            self.create_rule(None)?
        } else if self.eat("CREATE VECTOR INDEX") {
            self.create_search_index(Search::of_vectors())?
        } else if self.eat("CREATE FULLTEXT INDEX") {
            self.create_search_index(Search::of_texts())?
        } else if self.eat("CREATE LOOKUP INDEX") {
            self.create_lookup_index()?
        } else if self.eat("DROP") {
            let is_constraint = self.eat("CONSTRAINT");
            if !is_constraint {
                self.expect("INDEX")?;
            }
            self.refuse_drop_by_definition(is_constraint)?;
            Command::Drop {
                name: self.name_argument()?,
                is_constraint,
                if_exists: self.eat("IF EXISTS"),
            }
        } else if self.eat("CALL db . awaitIndexes") || self.eat("CALL db . awaitIndex") {
            // As a command, the wait is not bound by the time limit of a statement. Any other use is a call.
            let wait = self.wait(self.token(self.position - 1).is("awaitIndex"))?;
            if wait.is_none() {
                self.position = start;
            }
            return Ok(wait);
        } else if self.eat("CALL kotoba . repairIndex") {
            self.repair()?
        } else {
            return Ok(None);
        }))
    }

    fn rule_name(&mut self) -> Result<Option<Argument>> {
        let is_unnamed = ["FOR", "ON"].iter().any(|word| self.peek().is(word)) || self.ahead(1).is("NOT");
        (!is_unnamed).then(|| self.name_argument()).transpose()
    }

    fn create_lookup_index(&mut self) -> Result<Command> {
        self.rule_name()?;
        let if_not_exists = self.eat("IF NOT EXISTS");
        self.expect("FOR")?;
        self.pattern()?;
        self.expect("ON")?;
        self.eat("EACH");
        self.expression()?;
        let options = self.text_of_options()?;
        Ok(Command::CreateLookupIndex { options, if_not_exists })
    }

    fn text_of_options(&mut self) -> Result<Option<String>> {
        self.behind("OPTIONS", Self::text_of_expression)
    }

    pub(super) fn text_of_expression(&mut self) -> Result<String> {
        let start = self.peek().offset;
        self.expression()?;
        let last = self.token(self.position - 1);
        Ok(self.text[start..last.offset + last.text.len()].to_owned())
    }

    /// An index of a kind, or a constraint.
    fn create_rule(&mut self, index: Option<Kind>) -> Result<Command> {
        let name = self.rule_name()?;
        let if_not_exists = self.eat("IF NOT EXISTS");
        self.refuse_old_definition(index.is_none())?;
        self.expect("FOR")?;
        let (variable, label, of_edges) = self.subject(None)?;
        self.refuse_old_definition(index.is_none())?;
        self.expect(if index.is_some() { "ON" } else { "REQUIRE" })?;
        let property = |this: &mut Self| this.property_of(&variable);
        let properties = if self.eat("(") {
            self.until(")", property)?
        } else {
            vec![property(self)?]
        };
        let kind = index.map_or_else(|| self.requirement(), Ok)?;
        let options = self.text_of_options()?;
        let definition = Definition {
            kind,
            of_edges,
            label,
            properties,
        };
        Ok(Command::Create {
            name,
            definition,
            options,
            if_not_exists,
        })
    }

    fn create_search_index(&mut self, mut search: Search) -> Result<Command> {
        let name = self.rule_name()?;
        let if_not_exists = self.eat("IF NOT EXISTS");
        self.expect("FOR")?;
        let (variable, label, of_edges) = self.subject(Some(&mut search.more_labels))?;
        self.expect("ON")?;
        let property = |this: &mut Self| this.property_of(&variable);
        let mut properties = Vec::new();
        if search.is_of_vectors() {
            let has_parentheses = self.eat("(");
            properties.push(property(self)?);
            if has_parentheses {
                self.expect(")")?;
            }
        } else {
            self.expect("EACH")?;
        }
        if !search.is_of_vectors() || self.eat("WITH") {
            self.expect("[")?;
            properties.extend(self.until("]", property)?);
        }
        let options = self.text_of_options()?;
        let definition = Definition {
            kind: Kind::Search(Box::new(search)),
            of_edges,
            label,
            properties,
        };
        Ok(Command::Create {
            name,
            definition,
            options,
            if_not_exists,
        })
    }

    fn property_of(&mut self, variable: &str) -> Result<String> {
        let subject = self.name()?;
        if subject.text != variable {
            let message = "this variable must be the one that is declared after FOR";
            return Err(Error::syntax(subject.at.0, "UndefinedVariable", message));
        }
        self.expect(".")?;
        Ok(self.name()?.text)
    }

    /// Returns the variable, the label or type, and whether it is an edge's. Alternatives are allowed if they have a place.
    fn subject(&mut self, more_labels: Option<&mut Vec<String>>) -> Result<(String, String, bool)> {
        let (at, mut pattern) = (self.place(), self.pattern()?);
        let (element, of_edges) = match pattern.hops.pop() {
            None => (pattern.start, false),
            Some((edge, _)) => (edge.element, true),
        };
        let name_of = |labels| match labels {
            Labels::Name(name) => Some(name),
            _ => None,
        };
        let label = match (element.labels, more_labels) {
            (Some(Labels::Any(alternatives)), Some(more_labels)) => {
                let names: Option<Vec<String>> = alternatives.into_iter().map(name_of).collect();
                let mut names = names.into_iter().flatten();
                let first = names.next();
                more_labels.extend(names);
                first
            }
            (labels, _) => labels.and_then(name_of),
        };
        match (element.name, label) {
            (Some(name), Some(label))
                if pattern.hops.is_empty() && element.properties.is_none() && element.filter.is_none() =>
            {
                Ok((name.text, label, of_edges))
            }
            _ => Err(Error::syntax(
                at.0,
                "UnexpectedSyntax",
                "expected (n:Label) or ()-[r:TYPE]-()",
            )),
        }
    }

    fn requirement(&mut self) -> Result<Kind> {
        if self.eat_type_operator() {
            let message = "a property can be required to be a scalar, a LIST<scalar NOT NULL>, or a union of these";
            let types = self.value_type()?.to_property_types();
            return types
                .map(Kind::Typed)
                .ok_or_else(|| self.error("InvalidArgumentType", message));
        }
        self.expect("IS")?;
        let _entity = self.eat("NODE") || self.eat("RELATIONSHIP") || self.eat("REL");
        let kinds = [("UNIQUE", Kind::Unique), ("KEY", Kind::Key), ("NOT NULL", Kind::Exists)];
        let found = kinds.into_iter().find(|(words, _)| self.eat(words));
        found
            .map(|(_, kind)| kind)
            .ok_or_else(|| self.expected("UNIQUE, NODE KEY, NOT NULL, or :: and a type"))
    }

    /// An argument that is not a literal is returned as null.
    fn literal_arguments(&mut self) -> Result<Vec<Value>> {
        let arguments = self.behind("(", |this| this.until(")", Self::expression))?;
        let literals = arguments.iter().flatten().map(|argument| match &*argument.kind {
            ExprKind::Literal(value) => value.clone(),
            _ => Value::Null,
        });
        Ok(literals.collect())
    }

    fn repair(&mut self) -> Result<Command> {
        let at = self.place();
        match self.literal_arguments()?.as_slice() {
            [Value::String(name)] => Ok(Command::Repair { name: name.clone() }),
            _ => {
                let message = "write kotoba.repairIndex('name'), without parameters";
                Err(Error::syntax(at.0, "InvalidArgumentType", message))
            }
        }
    }

    fn wait(&mut self, is_named: bool) -> Result<Option<Command>> {
        let (name, seconds) = match (is_named, self.literal_arguments()?.as_slice()) {
            (false, []) => (None, AWAIT_SECONDS),
            (false, [Value::Integer(seconds)]) => (None, *seconds),
            (true, [Value::String(name)]) => (Some(name.clone()), AWAIT_SECONDS),
            (true, [Value::String(name), Value::Integer(seconds)]) => (Some(name.clone()), *seconds),
            _ => return Ok(None),
        };
        let within = Duration::from_secs(seconds.unsigned_abs());
        let is_alone = self.peek().kind == lexer::Kind::End || self.peek().is(";");
        Ok(is_alone.then_some(Command::Await { name, within }))
    }
}
