//! SHOW is a call of a procedure, a WITH for what it yields, and a RETURN.

use kotoba_graph::value::Value;

use super::Parser;
use crate::builtin::Builtin;
use crate::error::Result;
use crate::syntax::tree::{
    Call, Clause, ClauseKind, Expr, ExprKind, Item, Logic, Name, Place, Projection, Query, Test, Yields,
};

const SHOWN: [(&[&str], &str); 6] = [
    (&["INDEXES", "INDEX"], "db.indexes"),
    (&["CONSTRAINTS", "CONSTRAINT"], "db.constraints"),
    (&["DATABASES", "DATABASE"], "dbms.databases"),
    (&["PROCEDURES", "PROCEDURE"], "dbms.procedures"),
    (&["FUNCTIONS", "FUNCTION"], "dbms.functions"),
    (&["CURRENT USER"], "kotoba.currentUser"),
];
/// Words before INDEXES and CONSTRAINTS, each with the column that has to contain it.
const FILTERS: [(&str, &str); 15] = [
    ("RANGE", "type"),
    ("TEXT", "type"),
    ("POINT", "type"),
    ("VECTOR", "type"),
    ("FULLTEXT", "type"),
    ("LOOKUP", "type"),
    ("NODE", "entityType"),
    ("RELATIONSHIP", "entityType"),
    ("REL", "entityType"),
    ("PROPERTY", "type"),
    ("UNIQUE", "type"),
    ("UNIQUENESS", "type"),
    ("KEY", "type"),
    ("EXIST", "type"),
    ("EXISTENCE", "type"),
];

impl Parser<'_> {
    pub(super) fn show(&mut self) -> Result<Query> {
        let at = self.place();
        let _any = self.eat("ALL") || self.eat("HOME") || self.eat("DEFAULT");
        let contains = |(word, column): &(&str, &str)| {
            let word = ExprKind::Literal(Value::from(*word)).at(at);
            ExprKind::Test(Test::Contains, variable(column, at), word).at(at)
        };
        let filters = Vec::from_iter(FILTERS.iter().filter(|(word, _)| self.eat(word)).map(contains));
        let shown = SHOWN.iter().find(|(words, _)| words.iter().any(|word| self.eat(word)));
        let builtin = shown.and_then(|(_, procedure)| Builtin::named(procedure));
        let builtin = builtin.ok_or_else(|| {
            self.expected("INDEXES, CONSTRAINTS, DATABASES, PROCEDURES, FUNCTIONS, TRANSACTIONS or CURRENT USER")
        })?;
        let name = |text: &str| Name {
            text: text.to_owned(),
            at,
        };
        let call = Call {
            is_optional: false,
            procedure: name(builtin.name),
            arguments: Some(Vec::new()),
            yields: Yields::Named(builtin.outputs().map(|output| (name(output), None)).collect()),
            filter: (!filters.is_empty()).then(|| ExprKind::Logic(Logic::And, filters).at(at)),
        };
        let mut yielded = self
            .behind("YIELD", Self::projection)?
            .unwrap_or_else(|| columns(builtin.outputs(), at));
        yielded.filter = self.filter()?;
        let all = builtin
            .outputs()
            .map(|output| -> &str { output })
            .filter(|_| yielded.has_star);
        let all = columns(all.chain(yielded.items.iter().map(|item| item.name.as_str())), at);
        let returned = self.behind("RETURN", Self::projection)?.unwrap_or(all);
        let clauses = [
            ClauseKind::Call(Box::new(call)),
            ClauseKind::With(yielded),
            ClauseKind::Return(returned),
        ];
        Ok(Query {
            parts: vec![clauses.map(|kind| Clause { kind, at }).into()],
            is_distinct: false,
        })
    }
}

fn variable(name: &str, at: Place) -> Expr {
    ExprKind::Variable(name.to_owned()).at(at)
}

pub(super) fn columns<'n>(names: impl Iterator<Item = &'n str>, at: Place) -> Box<Projection> {
    let item = |name: &str| Item {
        value: variable(name, at),
        name: name.to_owned(),
        is_named: true,
        aggregates: false,
    };
    Box::new(Projection {
        is_distinct: false,
        has_star: false,
        items: names.map(item).collect(),
        order: Vec::new(),
        skip: None,
        limit: None,
        filter: None,
    })
}
