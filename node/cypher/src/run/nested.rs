//! Runs a statement that a procedure was given as a string. It shares the transaction, the memory and the fuel of its caller.

use super::Row;
use super::context::Context;
use super::pipeline::Pipeline;
use super::procedure::Invocation;
use crate::datum::{Map, MapShape};
use crate::error::Result;
use crate::plan::Nesting;
use crate::plan::Plan;
use crate::syntax::tree::Mode;
use crate::{MAX_PLAN_BYTES, Placement, Planning, Procedures, Rules, Statistics, compile_nested};

/// Each level takes some of the stack.
const MAX_DEPTH: usize = 4;
/// A text is compiled without a pause.
const MAX_TEXT_BYTES: usize = 64 << 10;
/// Compiling a short text takes about so many units of fuel.
const UNITS_OF_COMPILING: usize = 300;

pub struct Nested {
    pub plan: Plan,
}

pub struct NestedRows<'a> {
    plan: &'a Plan,
    pipeline: Pipeline<'a>,
}

impl Nested {
    /// The values of the variables and the parameters become constants of the plan.
    pub async fn compile(call: &Invocation<'_>, text: &str, variables: &Map, parameters: &Map) -> Result<Self> {
        let nested = Nested::compile_any(call, text, variables, parameters).await?;
        if nested.plan.command.is_some() {
            return Err(call.failure("the statement cannot be a command"));
        }
        Ok(nested)
    }

    /// Compiles a statement that must not write.
    pub async fn compile_reading(call: &Invocation<'_>, text: &str, parameters: &Map) -> Result<Self> {
        let nested = Nested::compile(call, text, &Map::new(), parameters).await?;
        if nested.plan.writes {
            let refusal = call.failure("the statement must not write");
            return Err(refusal.with_code("Neo.ClientError.Security.Forbidden"));
        }
        Ok(nested)
    }

    /// The statement may be a command, which has no rows and which the caller has to run.
    pub async fn compile_any(call: &Invocation<'_>, text: &str, variables: &Map, parameters: &Map) -> Result<Self> {
        if call.depth >= MAX_DEPTH {
            return Err(call.failure(format!("statements in strings nest at most {MAX_DEPTH} levels")));
        }
        if text.len() > MAX_TEXT_BYTES {
            return Err(call.failure(format!("the statement is longer than {} KiB", MAX_TEXT_BYTES >> 10)));
        }
        let context = call.context;
        context.work(UNITS_OF_COMPILING + 4 * text.len()).await;
        let planning = Planning {
            schema: &context.schema,
            statistics: &Statistics::default(),
            // The context remembers values by the addresses of expressions, and this plan ends before the context does.
            rules: Rules::without("reused_subqueries").expect("there is such a rule"),
            placement: Placement::default(),
            default_language: context.ambient.language,
            max_bytes: MAX_PLAN_BYTES.min(context.meter.limit()),
        };
        let nesting = Nesting {
            variables,
            parameters,
            depth: call.depth + 1,
        };
        let plan = compile_nested(text, &Procedures::default(), planning, Some(&nesting));
        let plan = plan
            .and_then(|plan| plan.check(&Default::default()).map(|()| plan))
            .and_then(|plan| plan.check_database(&context.database).map(|()| plan))
            .map_err(|error| {
                if error.is_of_system() {
                    error
                } else {
                    call.failure(error)
                }
            })?;
        if plan.has_batches || plan.mode != Mode::Run {
            return Err(call.failure("the statement cannot have batches, or begin with EXPLAIN or PROFILE"));
        }
        Ok(Nested { plan })
    }

    pub fn rows<'a>(&'a self, context: &'a Context) -> NestedRows<'a> {
        NestedRows {
            plan: &self.plan,
            pipeline: Pipeline::new(context, &self.plan.operators, &Row::default()),
        }
    }
}

impl NestedRows<'_> {
    /// Returns some rows by the names of their columns, or none at the end. A statement without `RETURN` has no rows.
    pub async fn next(&mut self) -> Result<Option<Vec<Map>>> {
        while let Some(batch) = self.pipeline.next().await? {
            // The rows share the names, which can be long.
            let shape = MapShape::of(self.plan.names.iter().take(self.plan.outputs.len()));
            let row = |position| shape.map(|entry| batch.value(self.plan.outputs[entry], position));
            if !self.plan.outputs.is_empty() {
                return Ok(Some((0..batch.len()).map(row).collect()));
            }
        }
        Ok(None)
    }
}
