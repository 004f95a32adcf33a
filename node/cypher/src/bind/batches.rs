//! `CALL { } IN TRANSACTIONS`.

use super::Binder;
use super::scope::Type;
use crate::datum::{Datum, Kinds};
use crate::error::{Error, Result};
use crate::plan::{Analysis, Batches, Expr, Operator, Update};
use crate::syntax::tree::{self, ClauseKind, OnError, Place};

/// Neo4j's.
const DEFAULT_ROWS: i64 = 1_000;
const DEFAULT_CONCURRENCY: i64 = 4;

impl<'a> Binder<'a> {
    /// Whether a query may end with it.
    pub(super) fn in_batches(
        &mut self,
        call: &'a ClauseKind,
        batches: &'a tree::Batches,
        at: Place,
        operators: &mut Vec<Operator>,
    ) -> Result<bool> {
        let refuse = |message| Err(Error::syntax(at.0, "InvalidClauseComposition", message));
        if self.updates > self.batched_updates {
            return refuse("IN TRANSACTIONS cannot follow a clause that writes");
        }
        if batches.status.is_some() && batches.on_error == OnError::Fail {
            return refuse("REPORT STATUS needs ON ERROR CONTINUE or ON ERROR BREAK");
        }
        let concurrency = match &batches.concurrency {
            Some(count) => self.row_count(count)?,
            None => Expr::Constant(Datum::Integer(if batches.is_concurrent {
                DEFAULT_CONCURRENCY
            } else {
                1
            })),
        };
        if matches!(concurrency, Expr::Constant(Datum::Integer(0))) {
            return refuse("the number of CONCURRENT TRANSACTIONS must be at least 1");
        }
        let rows = batches.rows.as_ref().map(|rows| self.row_count(rows)).transpose()?;
        let retry_seconds = batches
            .retry_seconds
            .as_ref()
            .map(|seconds| self.checked(seconds, "RETRY", Kinds::NUMBER))
            .transpose()?;
        if retry_seconds
            .as_ref()
            .is_some_and(|seconds| !seconds.needs().is_empty())
        {
            return refuse("the seconds of RETRY cannot depend on a variable");
        }
        let mut disjoint_by = None;
        if let Some(values) = &batches.disjoint_by {
            let values = self.value(values)?;
            if values.is_volatile() {
                return refuse("the values of DISJOINT BY cannot be random");
            }
            operators.push(Operator::Project(vec![(*disjoint_by.insert(self.column()), values)]));
        }
        let mut inner = Vec::new();
        let is_conclusive = self.clause(call, at, &mut inner)?;
        let subquery = match inner.pop() {
            Some(Operator::Update { update, .. }) => update,
            reading => Update::Subquery {
                operators: reading.into_iter().collect(),
                returns: true,
                is_counted: true,
            },
        };
        self.updates += 1;
        self.batched_updates = self.updates;
        let batches = Batches {
            subquery,
            concurrency,
            rows: rows.unwrap_or(Expr::Constant(Datum::Integer(DEFAULT_ROWS))),
            disjoint_by,
            retry_seconds,
            on_error: batches.on_error,
            status: batches
                .status
                .as_ref()
                .map(|name| self.declare(name, Type::of(Kinds::MAP)))
                .transpose()?,
        };
        operators.push(Operator::Update {
            update: Update::Batches(Box::new(batches)),
            prefetch: Vec::new(),
        });
        Ok(is_conclusive)
    }
}
