//! SHOW is a call of a procedure, a WITH for what it yields, and a RETURN unless other clauses follow.

use kotoba_graph::value::Value;

use super::Parser;
use crate::builtin::Builtin;
use crate::command::Argument;
use crate::error::Result;
use crate::syntax::tree::{
    Arithmetic, Call, Clause, ClauseKind, Expr, ExprKind, Imports, Item, Logic, Name, Place, Projection, Query, Test,
    Yields,
};

const SHOWN: [(&[&str], &str); 10] = [
    (&["INDEXES", "INDEX"], "db.indexes"),
    (&["CONSTRAINTS", "CONSTRAINT"], "db.constraints"),
    (&["DATABASES", "DATABASE"], "dbms.databases"),
    (&["PROCEDURES", "PROCEDURE"], "dbms.procedures"),
    (&["FUNCTIONS", "FUNCTION"], "dbms.functions"),
    (&["CURRENT USER"], "kotoba.currentUser"),
    (&["USERS", "USER"], "kotoba.users"),
    (&["SETTINGS", "SETTING"], "kotoba.settings"),
    (&["JOBS", "JOB"], "kotoba.jobs"),
    (&["TRIGGERS", "TRIGGER"], "kotoba.triggers"),
];
/// SHOW DATABASES has further columns only with YIELD.
const DEFAULT_DATABASE_COLUMNS: usize = 13;
/// Without YIELD, SHOW USERS has the columns of Neo4j.
const DEFAULT_USER_COLUMNS: usize = 5;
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

/// `SHOW ROLE a, b PRIVILEGES` may have so many tokens before its last word.
const MAX_LISTED_TOKENS: usize = 256;

type ShownAccess = (&'static str, Vec<Expr>, Vec<&'static str>);

/// A command up to its YIELD.
struct Listing {
    builtin: &'static Builtin,
    arguments: Vec<Expr>,
    /// A listing has either arguments or filters.
    filters: Vec<Expr>,
    /// The result has these columns without YIELD.
    shown: Vec<&'static str>,
}

impl Listing {
    /// Returns the call that yields all outputs.
    fn into_call(self, at: Place) -> Box<Call> {
        let name = |text: &str| Name {
            text: text.to_owned(),
            at,
        };
        Box::new(Call {
            is_optional: false,
            procedure: name(self.builtin.name),
            arguments: Some(self.arguments),
            yields: Yields::Named(self.builtin.output_names().map(|output| (name(output), None)).collect()),
            filter: (!self.filters.is_empty()).then(|| ExprKind::Logic(Logic::And, self.filters).at(at)),
        })
    }
}

impl Parser<'_> {
    /// Parses a `SHOW` or a `TERMINATE`.
    pub(super) fn command_clauses(&mut self) -> Result<Vec<ClauseKind>> {
        let is_first = self.position == self.first_clause;
        let at = self.place();
        let listing = if !self.is_about_transactions() {
            self.expect("SHOW")?;
            self.listing()?
        } else if is_first {
            return self.transaction_commands();
        } else {
            let (builtin, arguments) = self.transaction_call()?;
            Listing {
                builtin,
                arguments,
                filters: Vec::new(),
                shown: Vec::new(),
            }
        };
        if is_first {
            self.first_outputs(listing, at)
        } else {
            self.later_outputs(listing, at)
        }
    }

    fn listing(&mut self) -> Result<Listing> {
        let at = self.place();
        self.eat("ALL");
        let contains = |(word, column): &(&str, &str)| {
            let word = ExprKind::Literal(Value::from(*word)).at(at);
            ExprKind::Test(Test::Contains, variable(column, at), word).at(at)
        };
        let mut words = Vec::from_iter(FILTERS.iter().filter(|(word, _)| self.eat(word)));
        // In Cypher 5, the types of unique constraints lack this word.
        if words.iter().any(|(word, _)| word.starts_with("UNIQUE")) {
            words.retain(|(word, _)| *word != "PROPERTY");
        }
        let mut filters = Vec::from_iter(words.into_iter().map(contains));
        if let Some((procedure, arguments, shown)) = self.shown_access(at)? {
            let builtin = Builtin::procedure(procedure).expect("the procedure is built in");
            return Ok(Listing {
                builtin,
                arguments,
                filters,
                shown,
            });
        }
        if self.eat("HOME") {
            filters.push(variable("home", at));
        } else if self.eat("DEFAULT") {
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
                "INDEXES, CONSTRAINTS, DATABASES, PROCEDURES, FUNCTIONS, SETTINGS, TRANSACTIONS, JOBS, TRIGGERS, USERS, CURRENT USER, ROLES or PRIVILEGES",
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
        let default_count = match builtin.name {
            "dbms.databases" => DEFAULT_DATABASE_COLUMNS,
            "kotoba.users" => DEFAULT_USER_COLUMNS,
            _ => builtin.outputs.len(),
        };
        let shown = builtin.output_names().take(default_count).collect();
        Ok(Listing {
            builtin,
            arguments,
            filters,
            shown,
        })
    }

    /// Parses what SHOW lists of roles or privileges. Returns the procedure, its arguments, and the columns without YIELD.
    fn shown_access(&mut self, at: Place) -> Result<Option<ShownAccess>> {
        let literal = |value: Value| ExprKind::Literal(value).at(at);
        let is_named = |word: &str| self.peek().is(word) || self.peek().is(&format!("{word}S"));
        let ends_list = |steps: &usize| {
            ["PRIVILEGE", "PRIVILEGES"]
                .iter()
                .any(|word| self.ahead(*steps).is(word))
        };
        let names_end = (1..MAX_LISTED_TOKENS)
            .take_while(|steps| !self.ahead(*steps).is("YIELD") && !self.ahead(*steps).is("WHERE"))
            .find(ends_list);
        let (of_users, mut names) = (is_named("USER"), Vec::new());
        if names_end.is_some() && (of_users || is_named("ROLE")) {
            self.take();
            if names_end != Some(1) {
                names = self.several(Self::name_argument)?;
            }
        }
        if self.eat_one_of(&["PRIVILEGES", "PRIVILEGE"]) {
            let verb = match self.eat("AS") {
                true if self.eat_one_of(&["REVOKE COMMANDS", "REVOKE COMMAND"]) => "revoke",
                true if self.eat_one_of(&["COMMANDS", "COMMAND"]) => "grant",
                true => return Err(self.expected("COMMANDS or REVOKE COMMANDS")),
                false => "",
            };
            let mut shown = vec!["access", "action", "resource", "graph", "segment", "role"];
            shown.extend(of_users.then_some("user").into_iter().chain(["immutable"]));
            let names = names.into_iter().map(|name| match name {
                Argument::Literal(name) => literal(Value::String(name)),
                Argument::Parameter(name) => ExprKind::Parameter(name).at(at),
            });
            let arguments = vec![
                literal(of_users.into()),
                ExprKind::List(names.collect()).at(at),
                literal(verb.into()),
            ];
            return Ok(Some((
                "kotoba.privileges",
                arguments,
                if verb.is_empty() { shown } else { vec!["command"] },
            )));
        }
        let is_populated = self.eat("POPULATED");
        if !self.eat_one_of(&["ROLES", "ROLE"]) {
            return if is_populated {
                Err(self.expected("ROLES"))
            } else {
                Ok(None)
            };
        }
        let with_users = self.eat_one_of(&["WITH USERS", "WITH USER"]);
        let shown = if with_users {
            vec!["role", "member"]
        } else {
            vec!["role"]
        };
        Ok(Some((
            "kotoba.roles",
            vec![literal(with_users.into()), literal(is_populated.into())],
            shown,
        )))
    }

    /// Parses the YIELD of a command that follows other clauses. It adds its columns to their variables.
    fn later_outputs(&mut self, listing: Listing, at: Place) -> Result<Vec<ClauseKind>> {
        self.expect("YIELD")?;
        let named = self.several(|this| Ok((this.name()?, this.behind("AS", Self::name)?)))?;
        let mut modifiers = Box::new(self.modifiers()?);
        modifiers.filter = self.filter()?;
        let mut call = listing.into_call(at);
        if call.filter.is_none() {
            call.yields = Yields::Named(named);
            return Ok(vec![ClauseKind::Call(call), ClauseKind::With(modifiers)]);
        }
        // The filter may need outputs that are not yielded. A subquery hides those.
        let mut returned = columns(named.iter().map(|(output, _)| output.text.as_str()), at);
        for (item, (output, alias)) in returned.items.iter_mut().zip(named) {
            item.name = alias.unwrap_or(output).text;
        }
        let clauses = [ClauseKind::Call(call), ClauseKind::Return(returned)];
        let subquery = ClauseKind::Subquery {
            is_optional: false,
            imports: Imports::Named(Vec::new()),
            query: Query::Clauses(clauses.map(|kind| Clause { kind, at }).into()),
            batches: None,
        };
        Ok(vec![subquery, ClauseKind::With(modifiers)])
    }

    /// Parses the YIELD, WHERE and RETURN of a command that begins its statement.
    fn first_outputs(&mut self, listing: Listing, at: Place) -> Result<Vec<ClauseKind>> {
        let mut yielded = self
            .behind("YIELD", Self::projection)?
            .unwrap_or_else(|| columns(listing.shown.iter().copied(), at));
        yielded.filter = self.filter()?;
        let all = listing
            .builtin
            .output_names()
            .map(|output| -> &str { output })
            .filter(|_| yielded.has_star);
        let all = columns(all.chain(yielded.items.iter().map(|item| item.name.as_str())), at);
        let returned = match self.behind("RETURN", Self::projection)? {
            // Here a star keeps the order of the yielded columns.
            Some(returned) if returned.has_star && returned.items.is_empty() => Some(Box::new(Projection {
                has_star: false,
                items: all.items,
                ..*returned
            })),
            returned => returned.or(self.is_at_end().then_some(all)),
        };
        let mut clauses = vec![ClauseKind::Call(listing.into_call(at)), ClauseKind::With(yielded)];
        clauses.extend(returned.map(ClauseKind::Return));
        Ok(clauses)
    }

    /// Parses the name of a database, and returns the condition that a row has this name or alias.
    fn is_database_named(&mut self, at: Place) -> Result<Expr> {
        let wanted = match self.database_argument()? {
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
        items: names.map(item).collect(),
        ..Projection::default()
    })
}
