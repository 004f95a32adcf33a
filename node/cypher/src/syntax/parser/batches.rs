//! The options of `CALL { } IN TRANSACTIONS`.

use super::Parser;
use crate::error::Result;
use crate::syntax::lexer::Kind;
use crate::syntax::tree::{Batches, Expr, ExprKind, OnError};

const REACTIONS: [(&str, OnError); 3] = [
    ("FAIL", OnError::Fail),
    ("CONTINUE", OnError::Continue),
    ("BREAK", OnError::Break),
];
/// This is Neo4j's default.
const DEFAULT_RETRY_SECONDS: i64 = 30;

impl Parser<'_> {
    pub(super) fn batches(&mut self) -> Result<Box<Batches>> {
        let has_count = !(self.peek().is("TRANSACTIONS") || self.peek().is("CONCURRENT"));
        let mut batches = Box::new(Batches {
            concurrency: has_count.then(|| self.expression()).transpose()?,
            is_concurrent: self.eat("CONCURRENT"),
            rows: None,
            disjoint_by: None,
            retry_seconds: None,
            on_error: OnError::Fail,
            status: None,
        });
        if has_count && !batches.is_concurrent {
            return Err(self.expected("CONCURRENT"));
        }
        self.expect("TRANSACTIONS")?;
        loop {
            if self.eat("OF") {
                batches.rows = Some(self.expression()?);
                if !self.eat("ROW") {
                    self.expect("ROWS")?;
                }
            } else if self.eat("ON ERROR RETRY") {
                batches.retry_seconds = Some(self.retry_seconds()?);
                batches.on_error = self.behind("THEN", Self::reaction)?.unwrap_or(OnError::Fail);
            } else if self.eat("ON ERROR") {
                batches.on_error = self.reaction()?;
            } else if self.eat("REPORT STATUS AS") {
                batches.status = Some(self.name()?);
            } else if self.eat("DISJOINT BY") {
                if !batches.is_concurrent {
                    return Err(self.error(
                        "InvalidClauseComposition",
                        "DISJOINT BY needs IN CONCURRENT TRANSACTIONS",
                    ));
                }
                batches.disjoint_by = self.disjoint_values()?;
            } else {
                return Ok(batches);
            }
        }
    }

    fn reaction(&mut self) -> Result<OnError> {
        let chosen = REACTIONS.into_iter().find(|(word, _)| self.eat(word));
        Ok(chosen.ok_or_else(|| self.expected("FAIL, CONTINUE or BREAK"))?.1)
    }

    fn retry_seconds(&mut self) -> Result<Expr> {
        // `FOR x IN list` is the next clause.
        let has_duration = (!self.ahead(2).is("IN") && self.eat("FOR"))
            || matches!(self.peek().kind, Kind::Integer | Kind::Float)
            || self.peek().is("$")
            || self.peek().is("(");
        if !has_duration {
            return Ok(ExprKind::Literal(DEFAULT_RETRY_SECONDS.into()).at(self.place()));
        }
        let seconds = self.expression()?;
        if !self.eat_one_of(&["SEC", "SECS", "SECOND"]) {
            self.expect("SECONDS")?;
        }
        Ok(seconds)
    }

    /// With `AUTO` and `NONE`, conflicts show which batches cannot overlap.
    fn disjoint_values(&mut self) -> Result<Option<Expr>> {
        if self.eat_one_of(&["AUTO", "NONE"]) {
            return Ok(None);
        }
        let at = self.place();
        self.expect("(")?;
        let values = self.several(Self::expression)?;
        self.expect(")")?;
        Ok(Some(ExprKind::List(values).at(at)))
    }
}
