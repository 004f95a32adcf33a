//! `SHOW TRANSACTIONS` and `TERMINATE TRANSACTIONS`. Each becomes a call and a WITH, and several can follow each other.

use super::Parser;
use super::show::columns;
use crate::builtin::Builtin;
use crate::error::Result;
use crate::syntax::lexer::Kind;
use crate::syntax::tree::{Call, ClauseKind, Expr, ExprKind, Name, Yields};

/// Without YIELD, only the first columns are returned.
const DEFAULT_COLUMNS: usize = 10;
/// Each command repeats the columns of those before it.
const MAX_COMMANDS: usize = 8;

impl Parser<'_> {
    pub(super) fn is_about_transactions(&self) -> bool {
        (self.peek().is("SHOW") || self.peek().is("TERMINATE"))
            && (self.ahead(1).is("TRANSACTIONS") || self.ahead(1).is("TRANSACTION"))
    }

    pub(super) fn transaction_commands(&mut self) -> Result<Vec<ClauseKind>> {
        let at = self.place();
        let (mut clauses, mut names) = (Vec::new(), Vec::new());
        while self.is_about_transactions() && clauses.len() < 2 * MAX_COMMANDS {
            clauses.extend(self.transaction_command(&mut names)?);
        }
        let all = columns(names.iter().map(String::as_str), at);
        if self.is_at_end() {
            clauses.push(ClauseKind::Return(all));
        }
        Ok(clauses)
    }

    /// Parses a command up to its YIELD, and returns its procedure and the arguments.
    pub(super) fn transaction_call(&mut self) -> Result<(&'static Builtin, Vec<Expr>)> {
        let shows = self.take().is("SHOW");
        self.take();
        let procedure = if shows {
            "kotoba.transactions"
        } else {
            "kotoba.terminateTransactions"
        };
        let arguments = if shows && self.is_after_ids() {
            Vec::new()
        } else {
            vec![self.transaction_ids()?]
        };
        Ok((
            Builtin::procedure(procedure).expect("the procedure is built in"),
            arguments,
        ))
    }

    /// Adds the columns that the command yields to `names`.
    fn transaction_command(&mut self, names: &mut Vec<String>) -> Result<[ClauseKind; 2]> {
        let at = self.place();
        let (procedure, arguments) = self.transaction_call()?;
        let outputs = Vec::from_iter(
            procedure
                .output_names()
                .filter(|output| !names.iter().any(|name| name == output)),
        );
        let name = |text: &str| Name {
            text: text.to_owned(),
            at,
        };
        let call = Call {
            is_optional: false,
            procedure: name(procedure.name),
            arguments: Some(arguments),
            yields: Yields::Named(outputs.iter().map(|output| (name(output), None)).collect()),
            filter: None,
        };
        let by_default = columns(outputs.iter().copied().take(DEFAULT_COLUMNS), at);
        let mut yielded = self.behind("YIELD", Self::projection)?.unwrap_or(by_default);
        yielded.filter = self.filter()?;
        if std::mem::take(&mut yielded.has_star) {
            names.extend(outputs.into_iter().map(str::to_owned));
        }
        yielded
            .items
            .splice(..0, columns(names.iter().map(String::as_str), at).items);
        *names = yielded.items.iter().map(|item| item.name.clone()).collect();
        Ok([ClauseKind::Call(Box::new(call)), ClauseKind::With(yielded)])
    }

    pub(super) fn is_at_end(&self) -> bool {
        self.peek().kind == Kind::End || self.peek().is(";")
    }

    pub(super) fn is_after_ids(&self) -> bool {
        self.is_at_end() || ["YIELD", "WHERE", "RETURN"].iter().any(|word| self.peek().is(word))
    }

    pub(super) fn transaction_ids(&mut self) -> Result<Expr> {
        let at = self.place();
        let mut ids = self.several(Self::expression)?;
        Ok(if ids.len() == 1 {
            ids.remove(0)
        } else {
            ExprKind::List(ids).at(at)
        })
    }
}
