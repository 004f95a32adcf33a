//! Combines lists of clauses by `UNION`, `WHEN` and `NEXT`. `NEXT` binds most weakly, and braces group.

use super::{DEPTH_OF_A_QUERY, Parser};
use crate::error::Result;
use crate::syntax::tree::{ExprKind, Query};

impl Parser<'_> {
    pub(super) fn query(&mut self) -> Result<Query> {
        let mut steps = Vec::new();
        loop {
            steps.push(if self.peek().is("WHEN") {
                self.nested(DEPTH_OF_A_QUERY, Self::conditional)?
            } else {
                self.union()?
            });
            if !self.eat("NEXT") {
                return Ok(if steps.len() == 1 {
                    steps.remove(0)
                } else {
                    Query::Sequence(steps)
                });
            }
        }
    }

    fn conditional(&mut self) -> Result<Query> {
        let mut branches = Vec::new();
        while self.eat("WHEN") {
            let condition = self.expression()?;
            self.expect("THEN")?;
            branches.push((condition, self.query_part()?));
        }
        if self.eat("ELSE") {
            branches.push((ExprKind::Literal(true.into()).at(self.place()), self.query_part()?));
        }
        if self.peek().is("UNION") {
            let message = "WHEN and UNION cannot be mixed: put braces around one of them";
            return Err(self.error("InvalidClauseComposition", message));
        }
        Ok(Query::Conditional(branches))
    }

    fn union(&mut self) -> Result<Query> {
        let mut parts = vec![self.query_part()?];
        let mut is_distinct = None;
        while self.eat("UNION") {
            let this = self.eat("DISTINCT") || !self.eat("ALL");
            if *is_distinct.get_or_insert(this) != this {
                let message = "UNION and UNION ALL cannot be mixed: put braces around one of them";
                return Err(self.error("InvalidClauseComposition", message));
            }
            parts.push(self.query_part()?);
        }
        Ok(match is_distinct {
            Some(is_distinct) => Query::Union { parts, is_distinct },
            None => parts.remove(0),
        })
    }

    fn query_part(&mut self) -> Result<Query> {
        self.use_clause()?;
        if !self.eat("{") {
            return self.clauses().map(Query::Clauses);
        }
        let query = self.nested(DEPTH_OF_A_QUERY, Self::query)?;
        self.expect("}").map(|()| query)
    }
}
