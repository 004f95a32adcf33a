//! The clauses of a query.

use kotoba_graph::value::Value;

use super::{DEPTH_OF_A_QUERY, Parser};
use crate::command::Argument;
use crate::error::{Error, Result};
use crate::syntax::tree::{
    Assignment, Call, Clause, ClauseKind, Expr, ExprKind, Imports, LoadCsv, Name, Search, Yields,
};

impl Parser<'_> {
    pub(super) fn clauses(&mut self) -> Result<Vec<Clause>> {
        self.use_clause()?;
        self.refuse_periodic_commit()?;
        let mut clauses = Vec::new();
        loop {
            let at = self.place();
            if self.peek().is("SHOW") || self.is_about_transactions() {
                clauses.extend(self.command_clauses()?.into_iter().map(|kind| Clause { kind, at }));
                continue;
            }
            match self.clause()? {
                Some(kind) => clauses.push(Clause { kind, at }),
                None if clauses.is_empty() => return Err(self.expected("a clause, such as MATCH, CREATE or RETURN")),
                None => return Ok(clauses),
            }
        }
    }

    fn clause(&mut self) -> Result<Option<ClauseKind>> {
        let is_optional = self.eat("OPTIONAL");
        Ok(Some(if self.eat("MATCH") {
            self.match_clause(is_optional)?
        } else if self.eat("CALL") {
            self.call(is_optional)?
        } else if is_optional {
            return Err(self.expected("MATCH or CALL"));
        } else if self.eat("UNWIND") {
            let list = self.expression()?;
            self.expect("AS")?;
            ClauseKind::Unwind(list, self.name()?)
        } else if self.eat("FOR") {
            let variable = self.name()?;
            self.expect("IN")?;
            ClauseKind::Unwind(self.expression()?, variable)
        } else if self.eat("LET") {
            ClauseKind::Let(self.several(Self::definition)?)
        } else if self.eat("FILTER") {
            self.eat("WHERE");
            ClauseKind::Filter(self.expression()?)
        } else if self.eat("WITH") {
            let mut projection = self.projection()?;
            projection.filter = self.filter()?;
            projection.modifiers_aggregate |= self.has_aggregate;
            ClauseKind::With(projection)
        } else if self.eat("RETURN") {
            ClauseKind::Return(self.projection()?)
        } else if self.eat("FINISH") {
            ClauseKind::Finish
        } else if self.eat("LOAD CSV") {
            self.load_csv()?
        } else if self.peek().is("ORDER") && self.ahead(1).is("BY")
            || ["SKIP", "OFFSET", "LIMIT"].iter().any(|word| self.peek().is(word))
        {
            ClauseKind::With(Box::new(self.modifiers()?))
        } else {
            return self.update();
        }))
    }

    fn definition(&mut self) -> Result<(Name, Expr)> {
        let variable = self.name()?;
        self.expect("=")?;
        Ok((variable, self.expression()?))
    }

    fn load_csv(&mut self) -> Result<ClauseKind> {
        let has_headers = self.eat("WITH HEADERS");
        self.expect("FROM")?;
        let url = self.expression()?;
        self.expect("AS")?;
        let variable = self.name()?;
        let delimiter = match self.behind("FIELDTERMINATOR", Self::atom)?.map(|text| *text.kind) {
            None => ",".to_owned(),
            Some(ExprKind::Literal(Value::String(text))) if text.len() == 1 => text,
            Some(_) => return Err(self.error("InvalidArgumentValue", "FIELDTERMINATOR takes one character of ASCII")),
        };
        Ok(ClauseKind::LoadCsv(Box::new(LoadCsv {
            has_headers,
            url,
            variable,
            delimiter,
        })))
    }

    pub(super) fn match_clause(&mut self, is_optional: bool) -> Result<ClauseKind> {
        let patterns = self.patterns_to_match()?;
        self.hints()?;
        let mut search = self.behind("SEARCH", Self::search)?;
        let filter = self.filter()?;
        if search.is_none() {
            search = self.behind("SEARCH", Self::search)?;
        }
        Ok(ClauseKind::Match {
            is_optional,
            patterns,
            search,
            filter,
        })
    }

    fn search(&mut self) -> Result<Box<Search>> {
        let variable = self.name()?;
        for words in ["IN", "(", "VECTOR INDEX"] {
            self.expect(words)?;
        }
        let at = self.place();
        let index = match self.name_argument()? {
            Argument::Literal(name) => ExprKind::Literal(name.as_str().into()),
            Argument::Parameter(name) => ExprKind::Parameter(name),
        };
        self.expect("FOR")?;
        let (vector, filter) = (self.expression()?, self.filter()?);
        self.expect("LIMIT")?;
        let limit = self.expression()?;
        self.expect(")")?;
        Ok(Box::new(Search {
            variable,
            index: index.at(at),
            vector,
            filter,
            limit,
            score: self.behind("SCORE AS", Self::name)?,
        }))
    }

    pub(super) fn filter(&mut self) -> Result<Option<Expr>> {
        self.behind("WHERE", Self::expression)
    }

    fn update(&mut self) -> Result<Option<ClauseKind>> {
        Ok(Some(if self.eat("CREATE") || self.eat("INSERT") {
            ClauseKind::Create(self.several(Self::pattern)?)
        } else if self.eat("MERGE") {
            self.merge()?
        } else if self.eat("SET") {
            ClauseKind::Set(self.set_items()?)
        } else if self.eat("REMOVE") {
            ClauseKind::Set(self.several(Self::remove_item)?)
        } else if self.eat("DETACH DELETE") {
            self.delete(true)?
        } else if self.eat("DELETE") || self.eat("NODETACH DELETE") {
            self.delete(false)?
        } else if self.eat("FOREACH (") {
            let variable = self.name()?;
            self.expect("IN")?;
            let list = self.expression_before_bar()?;
            self.expect("|")?;
            let body = self.nested(DEPTH_OF_A_QUERY, Self::clauses)?;
            self.expect(")")?;
            ClauseKind::Foreach(variable, list, body)
        } else {
            return Ok(None);
        }))
    }

    fn delete(&mut self, detach: bool) -> Result<ClauseKind> {
        let targets = self.several(Self::expression)?;
        Ok(ClauseKind::Delete { detach, targets })
    }

    fn merge(&mut self) -> Result<ClauseKind> {
        let pattern = self.pattern()?;
        let (mut on_create, mut on_match) = (Vec::new(), Vec::new());
        while self.eat("ON") {
            let assignments = if self.eat("CREATE SET") {
                &mut on_create
            } else if self.eat("MATCH SET") {
                &mut on_match
            } else {
                return Err(self.expected("CREATE SET or MATCH SET"));
            };
            assignments.extend(self.set_items()?);
        }
        Ok(ClauseKind::Merge {
            pattern: Box::new(pattern),
            on_create,
            on_match,
        })
    }

    /// Joins consecutive items that set named properties of one entity, so that `SET n.a = n.b, n.b = n.a` swaps them.
    fn set_items(&mut self) -> Result<Vec<Assignment>> {
        let has_literal_key = |entries: &[(Expr, Expr)]| matches!(*entries[0].0.kind, ExprKind::Literal(_));
        let mut joined: Vec<Assignment> = Vec::new();
        for item in self.several(Self::set_item)? {
            match (joined.last_mut(), item) {
                (Some(Assignment::Entries(entity, entries)), Assignment::Entries(next_entity, next_entries))
                    if *entity == next_entity && has_literal_key(entries) && has_literal_key(&next_entries) =>
                {
                    entries.extend(next_entries);
                }
                (_, item) => joined.push(item),
            }
        }
        Ok(joined)
    }

    fn set_item(&mut self) -> Result<Assignment> {
        if let Some(labels) = self.labels_item(true)? {
            return Ok(labels);
        }
        let target = self.nested(1, Self::postfix)?;
        let replaces = !self.eat("+=");
        if replaces {
            self.expect("=")?;
        }
        let values = self.expression()?;
        match replaces && !matches!(*target.kind, ExprKind::Variable(_)) {
            true => property_assignment(target, values),
            false => Ok(Assignment::Properties {
                target,
                values,
                replaces,
            }),
        }
    }

    fn remove_item(&mut self) -> Result<Assignment> {
        if let Some(labels) = self.labels_item(false)? {
            return Ok(labels);
        }
        let null = ExprKind::Literal(Value::Null).at(self.place());
        property_assignment(self.nested(1, Self::postfix)?, null)
    }

    fn labels_item(&mut self, adds: bool) -> Result<Option<Assignment>> {
        if !(self.ahead(1).is(":") || self.ahead(1).is("IS")) {
            return Ok(None);
        }
        let (variable, mut labels) = (self.name()?, Vec::new());
        while self.eat(":") || self.eat("IS") {
            labels.push(match self.eat("$ (") || self.eat("$ all (") {
                true => {
                    let computed = self.expression()?;
                    self.expect(")").map(|()| computed)?
                }
                false => ExprKind::Literal(Value::String(self.name()?.text)).at(variable.at),
            });
        }
        let target = ExprKind::Variable(variable.text).at(variable.at);
        Ok(Some(Assignment::Labels { target, labels, adds }))
    }

    fn call(&mut self, is_optional: bool) -> Result<ClauseKind> {
        let imports = if self.eat("( * )") {
            Imports::All
        } else if self.eat("(") {
            Imports::Named(self.until(")", Self::name)?)
        } else if self.peek().is("{") {
            Imports::ByWith
        } else {
            return self.procedure_call(is_optional);
        };
        self.expect("{")?;
        let query = self.nested(DEPTH_OF_A_QUERY, Self::query)?;
        self.expect("}")?;
        Ok(ClauseKind::Subquery {
            is_optional,
            imports,
            query,
            batches: self.behind("IN", Self::batches)?,
        })
    }

    fn procedure_call(&mut self, is_optional: bool) -> Result<ClauseKind> {
        let procedure = self.dotted_name()?;
        let arguments = self.behind("(", |this| this.until(")", Self::expression))?;
        let (yields, filter) = if self.eat("YIELD *") {
            (Yields::All, None)
        } else if self.eat("YIELD") {
            let named = self.several(|this| Ok((this.name()?, this.behind("AS", Self::name)?)))?;
            (Yields::Named(named), self.filter()?)
        } else {
            (Yields::Absent, None)
        };
        Ok(ClauseKind::Call(Box::new(Call {
            is_optional,
            procedure,
            arguments,
            yields,
            filter,
        })))
    }
}

fn property_assignment(target: Expr, value: Expr) -> Result<Assignment> {
    match *target.kind {
        ExprKind::Property(entity, key) => {
            let key = ExprKind::Literal(Value::String(key)).at(target.at);
            Ok(Assignment::Entries(entity, vec![(key, value)]))
        }
        ExprKind::Index(entity, key) => Ok(Assignment::Entries(entity, vec![(key, value)])),
        _ => Err(Error::syntax(
            target.at.0,
            "UnexpectedSyntax",
            "expected a property, as in n.name, or labels, as in n:Person",
        )),
    }
}
