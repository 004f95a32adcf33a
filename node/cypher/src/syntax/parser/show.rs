//! SHOW is a call of a procedure, a WITH for what it yields, and a RETURN.

use kotoba_graph::value::Value;

use super::Parser;
use crate::builtin::Builtin;
use crate::command::Argument;
use crate::error::Result;
use crate::syntax::tree::{
    Arithmetic, Call, Clause, ClauseKind, Expr, ExprKind, Item, Logic, Name, Place, Projection, Query, Test, Yields,
};

const SHOWN: [(&[&str], &str); 8] = [
    (&["INDEXES", "INDEX"], "db.indexes"),
    (&["CONSTRAINTS", "CONSTRAINT"], "db.constraints"),
    (&["DATABASES", "DATABASE"], "dbms.databases"),
    (&["PROCEDURES", "PROCEDURE"], "dbms.procedures"),
    (&["FUNCTIONS", "FUNCTION"], "dbms.functions"),
    (&["CURRENT USER"], "kotoba.currentUser"),
    (&["USERS", "USER"], "kotoba.users"),
    (&["SETTINGS", "SETTING"], "kotoba.settings"),
];
/// SHOW DATABASES has further columns only with YIELD.
const DEFAULT_DATABASE_COLUMNS: usize = 13;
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
        self.eat("ALL");
        let contains = |(word, column): &(&str, &str)| {
            let word = ExprKind::Literal(Value::from(*word)).at(at);
            ExprKind::Test(Test::Contains, variable(column, at), word).at(at)
        };
        let mut filters = Vec::from_iter(FILTERS.iter().filter(|(word, _)| self.eat(word)).map(contains));
        if self.eat("HOME") || self.eat("DEFAULT") {
            filters.push(variable("default", at));
        } else if self.eat("BUILT IN") {
            filters.push(variable("isBuiltIn", at));
        } else if self.eat("USER DEFINED") {
            filters.push(ExprKind::Not(variable("isBuiltIn", at)).at(at));
        }
        let shown = SHOWN.iter().find(|(words, _)| words.iter().any(|word| self.eat(word)));
        let builtin = shown.and_then(|(_, procedure)| Builtin::procedure(procedure));
        let builtin = builtin.ok_or_else(|| {
            self.expected(
                "INDEXES, CONSTRAINTS, DATABASES, PROCEDURES, FUNCTIONS, SETTINGS, TRANSACTIONS, USERS or CURRENT USER",
            )
        })?;
        let mut arguments = Vec::new();
        match builtin.name {
            _ if self.is_after_ids() => {}
            "dbms.databases" => filters.push(self.is_database_named(at)?),
            "kotoba.settings" => arguments.push(self.transaction_ids()?),
            // Every user may call every procedure, and each checks its rights when it runs.
            "dbms.procedures" | "dbms.functions" => {
                self.expect("EXECUTABLE")?;
                if self.eat("BY") && !self.eat("CURRENT USER") {
                    self.name()?;
                }
            }
            _ => {}
        }
        let name = |text: &str| Name {
            text: text.to_owned(),
            at,
        };
        let call = Call {
            is_optional: false,
            procedure: name(builtin.name),
            arguments: Some(arguments),
            yields: Yields::Named(builtin.output_names().map(|output| (name(output), None)).collect()),
            filter: (!filters.is_empty()).then(|| ExprKind::Logic(Logic::And, filters).at(at)),
        };
        let default_count = match builtin.name {
            "dbms.databases" => DEFAULT_DATABASE_COLUMNS,
            _ => builtin.outputs.len(),
        };
        let mut yielded = self
            .behind("YIELD", Self::projection)?
            .unwrap_or_else(|| columns(builtin.output_names().take(default_count), at));
        yielded.filter = self.filter()?;
        let all = builtin
            .output_names()
            .map(|output| -> &str { output })
            .filter(|_| yielded.has_star);
        let all = columns(all.chain(yielded.items.iter().map(|item| item.name.as_str())), at);
        let returned = match self.behind("RETURN", Self::projection)? {
            // Here a star keeps the order of the yielded columns.
            Some(returned) if returned.has_star && returned.items.is_empty() => Box::new(Projection {
                has_star: false,
                items: all.items,
                ..*returned
            }),
            returned => returned.unwrap_or(all),
        };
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

    /// Parses the name of a database, and returns the condition that a row has this name or alias.
    fn is_database_named(&mut self, at: Place) -> Result<Expr> {
        let wanted = match self.name_argument()? {
            Argument::Literal(name) => ExprKind::Literal(name.to_lowercase().as_str().into()),
            Argument::Parameter(name) => ExprKind::Parameter(name),
        };
        let names = ExprKind::Arithmetic(variable("aliases", at), vec![(Arithmetic::Add, variable("name", at))]);
        Ok(ExprKind::Test(Test::In, wanted.at(at), names.at(at)).at(at))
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
